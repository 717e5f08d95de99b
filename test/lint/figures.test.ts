/** Compares the figures that the README repeats with the tables that `npm run bench:publish` has written. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CHART, drawChart } from '../../bench/publish/chart.mjs';
import { PAGES, readTables, TABLES, writeSomeTables } from '../../bench/publish/tables.mjs';

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

const pages = PAGES.map(read).join('\n');
const tables = readTables(pages);
const readme = read('README.md').replace(/\s+/g, ' ');

const numbersIn = (cell: string): number[] =>
  (cell.match(/\d[\d,]*(\.\d+)?/g) ?? []).map((text) => Number(text.replace(',', '')));
/** The numbers of each cell after the first, in the row that starts with `title`. */
const rowOf = (table: string, title: string): number[][] =>
  tables[table]
    .find(([first]) => first.startsWith(title))
    .slice(1)
    .map(numbersIn);

function clusterFigures(): string[] {
  const [warm, first, cpu] = tables['whole-cluster'].slice(1).map((row) => numbersIn(row[3])[0].toFixed(2));
  return [`reach ${warm} of Valkey's throughput with ${cpu} times its CPU, and ${first} in the first round`];
}

function warmFigures(): string[] {
  const [valkey, first, redis8, , redis7] = rowOf('applications', 'Geometric mean').map(([mean]) => mean.toFixed(2));
  const counted = tables.applications.slice(
    1,
    tables.applications.findIndex(([title]) => title === 'Geometric mean'),
  );
  const lowest = Math.min(...counted.flatMap((row) => [1, 3, 5].flatMap((i) => numbersIn(row[i]))));
  return [
    `On ${counted.length} application workloads`,
    `${valkey} times that of Valkey 9.1`,
    `In the first round of each workload, the mean is ${first} of Valkey's`,
    `${redis7} times that of Redis 7.0 and ${redis8} times that of Redis 8.8`,
    `reaches ${lowest.toFixed(2)} of the real server's throughput`,
  ];
}

function coldFigures(): string[] {
  const suites = tables.suites.slice(1).map(([, uncached, , real]) => numbersIn(uncached)[0] / numbersIn(real)[0]);
  const [, [ours], [real]] = rowOf('cold', 'CPU for the first 10,000');
  const [[first], [firstCached], , [mock]] = rowOf('cold', 'The first SET');
  const [[uncached], [cached]] = rowOf('cold', '`startCluster');
  return [
    `${Math.min(...suites).toFixed(1)} to ${Math.max(...suites).toFixed(1)} times as long as with Redis`,
    `${(ours / real).toFixed(1)} times Redis' CPU`,
    `after ${first} ms (ioredis-mock: ${mock} ms)`,
    `six nodes start in ${uncached} ms`,
    `a code cache makes these ${firstCached} and ${cached} ms`,
  ];
}

function memoryFigures(): string[] {
  const [server, node] = ['Server', 'Cluster node, after 5'].map((title) => rowOf('idle', title)[0][0]);
  return [`An idle server uses about ${server} MB and a new cluster node ${node} MB`];
}

test('the pages have every table, and name the commit', () => {
  expect(Object.keys(tables).sort()).toEqual(Object.keys(TABLES).sort());
  expect(tables.method[0]).toEqual(['Commit', expect.stringMatching(/^`[0-9a-f]{8,}`$/)]);
});

test('a cell has one figure or one range', () => {
  const { method: _, ...measured } = tables;
  const cells = Object.values(measured).flatMap((rows) => rows.slice(1).flatMap((row) => row.slice(1)));
  expect(cells.filter((cell) => /\d/.test(cell) && !/^\**[\d,.]+( to [\d.]+|%)?\**$/.test(cell))).toEqual([]);
});

test('publishing one table names its commit and keeps the others', () => {
  const machine = { commit: 'abcdef12', node: '20.0.0', cores: 2, cpu: 'CPU' };
  const figures = { Case: { baseline: 3, ours: 1, valkey: 2 } };
  const page = writeSomeTables(pages, { machine, 'hard-cases': { figures } }, ['hard-cases']);
  expect(readTables(page)).toEqual({ ...tables, 'hard-cases': [tables['hard-cases'][0], ['Case', '1', '2']] });
  expect(page).toContain('Measured at `abcdef12`');
});

test.each(['MGET', 'MSET'])('the pages have one throughput for %s', (workload) => {
  const { 'applications/cpu': _cpu, 'applications/latency': _latency, shapes: _shapes, ...others } = tables;
  const rows = Object.values(others).flat();
  expect(rows.filter(([title]) => title.includes(workload))).toHaveLength(1);
});

test('the chart shows the published table', () => {
  expect(read(CHART)).toBe(drawChart(tables.applications));
});

test('the chart puts half and twice the throughput equally far from 1', () => {
  const svg = drawChart([['Workload'], ['a <b>', '2.00', '**0.50**'], ['Geometric mean', '1.00', '1.00']]);
  const [half, twice, one] = [...svg.matchAll(/cx="(\d+)"/g)].slice(-4).map(([, x]) => Number(x));
  expect(twice).toBeGreaterThan(one);
  expect(twice - one).toBe(one - half);
  expect(svg).toContain('a &lt;b>');
});

const PHRASES = [...clusterFigures(), ...warmFigures(), ...coldFigures(), ...memoryFigures()];

test.each(PHRASES)('the README says "%s"', (phrase) => {
  expect(readme.includes(phrase)).toBe(true);
});
