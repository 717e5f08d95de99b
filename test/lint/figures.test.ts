/** Compares the figures that the README repeats with the tables that `npm run bench:publish` has written. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CHART, drawChart } from '../../bench/publish/chart.mjs';
import { PAGES, readTables, TABLES, writeSomeTables, writeTables } from '../../bench/publish/tables.mjs';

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

function readmePhrases(): string[] {
  const [, , [warm]] = rowOf('whole-cluster', 'Visits per second, rounds 7');
  const [, , [first]] = rowOf('whole-cluster', 'Visits per second, round 1');
  const [[coldMs]] = rowOf('cold', 'The first SET');
  return [
    `from ${/Node.js \d+/.exec(tables.method[1][1])}`,
    `reaches ${warm.toFixed(2)} of Valkey's throughput`,
    `reaches ${first.toFixed(2)} of it in the first round of requests`,
    `in a CI job takes ${coldMs} ms`,
  ];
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

test('a table that is left out names the commit at which it was measured, once', () => {
  const old = '<!-- table saving -->\n\n| a |\n\n<!-- /table -->';
  const method = (commit: string) => [
    ['Commit', commit],
    ['Machine', 'a CPU'],
  ];
  const page = writeTables(old, {}, ['saving'], method('`abc`'));
  expect(page).toBe(old.replace('| a |', '| a |\n\nMeasured at `abc` on a CPU.'));
  expect(writeTables(page, {}, ['saving'], method('`def`'))).toBe(page);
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

test.each(readmePhrases())('the README says "%s"', (phrase) => {
  expect(readme.includes(phrase)).toBe(true);
});
