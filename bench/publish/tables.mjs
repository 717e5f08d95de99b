/** The tables of docs/PERFORMANCE.md. Each replaces the text between `<!-- table NAME -->` and `<!-- /table -->`. */
import { PEERS } from '../applications/applications.mjs';
import { WORKLOADS } from '../applications/workloads.mjs';
import { fixed, geoMean, median, significant, thousands } from '../numbers.mjs';

export const PAGE = 'docs/PERFORMANCE.md';
const REGION = /^(<!-- table (\S+) -->)$.*?^(<!-- \/table -->)$/gms;

/** The parts that the page shows, and their options. */
export const PUBLISHED = {
  applications: '--scale 0.5',
  suites: '',
  'first-use': '',
  fresh: '',
  start: '',
  embedded: '',
  cluster: '',
  throughput: '--p 1,16 --rounds 3 --scale 0.15',
  visits: '',
  memory: '--keys 1500000',
  saving: '--keys 2000000 --rounds 3',
  'hard-cases': '',
  shapes: '',
  'multi-key': '--rounds 3',
  search: '--rounds 3',
  vectors: '--rounds 3',
  modules: '--rounds 3 --scale 0.5 --keys 1000000',
  durable: '--rounds 3 --scale 0.5',
  proxy: '--rounds 3 --scale 0.3',
  copy: '--keys 2000000 --rounds 1',
};

/** The tables that need only the part of the same name. */
export const SEPARATE_TABLES = ['suites', 'applications', 'memory', 'saving', 'hard-cases', 'shapes', 'multi-key'];

const ms = (value) => (value < 10 ? fixed(value, 1) : thousands(value));
const capitalized = (text) => text[0].toUpperCase() + text.slice(1);
const row = (cells) => `| ${cells.join(' | ')} |`;
const table = (header, rows) => [row(header), `|${'---|'.repeat(header.length)}`, ...rows.map(row)].join('\n');
const barsOf = ({ bars }, name) => bars.filter((bar) => bar.name === name);

function range(values) {
  const [lowest, highest] = [fixed(Math.min(...values)), fixed(Math.max(...values))];
  return lowest === highest ? lowest : `${lowest} to ${highest}`;
}

/** Marks a ratio that is behind as it is printed, so that no bold figure reads 1.00. */
function marked(ratio, isLowerBetter = false) {
  const shown = Number(fixed(ratio));
  return (isLowerBetter ? shown > 1 : shown < 1) ? `**${fixed(ratio)}**` : fixed(ratio);
}

const describeMachine = ({ node, cores, cpu }) => `${cores} cores (${cpu.trim()}), Node.js ${node}`;

function method({ machine }) {
  return table(['Commit', `\`${machine.commit}\``], [['Machine', describeMachine(machine)]]);
}

function applications({ applications: { figures } }) {
  const cellsOf = (ratioOf) =>
    Object.keys(PEERS).map((peer) => {
      const tail = ratioOf(peer, 'tailMs');
      const rates = ['perSecond', 'perCpuSecond'].map((figure) => marked(ratioOf(peer, figure)));
      return [...rates, ...(tail ? [marked(tail, true)] : [])].join(', ');
    });
  const rowOf = (name) => [
    capitalized(WORKLOADS[name].about),
    ...cellsOf((peer, figure) => figures[name][peer][figure].ratio),
  ];
  const names = Object.keys(WORKLOADS).filter((name) => name in figures); // a run may predate a workload
  const counted = names.filter((name) => !WORKLOADS[name].isOutsideMean);
  const mean = (peer, figure) => geoMean(counted.flatMap((name) => figures[name][peer][figure].ratio ?? []));
  return table(
    ['Workload', '`valkey-9` / Valkey 9.1', '`redis-8` / Redis 8.8', 'default / Redis 7.0'],
    [
      ...counted.map(rowOf),
      ['Geometric mean', ...cellsOf(mean)],
      ...names.filter((name) => !counted.includes(name)).map(rowOf),
    ],
  );
}

function suites({ suites: { figures } }) {
  const titles = { jobs: 'BullMQ jobs', limiter: 'Rate limits', pytest: 'A shop, in pytest' };
  return table(
    ['Suite', 'sextet, no code cache', 'sextet', 'Redis', 'Mock'],
    Object.entries(figures).map(([name, { uncached, cached, real, mock }]) => [
      titles[name],
      ...[uncached, cached, real].map(ms),
      mock === undefined ? 'cannot run it' : ms(mock),
    ]),
  );
}

function cold(results) {
  const [first, fresh, start, embedded, cluster] = ['first-use', 'fresh', 'start', 'embedded', 'cluster'].map(
    (part) => results[part].figures,
  );
  const { sextet, 'ioredis-mock': mock, 'redis-memory-server': spawned } = embedded.others;
  const beside = (figure) => `ioredis-mock ${ms(mock[figure])}, redis-memory-server ${ms(spawned[figure])}`;
  const pair = (cached, uncached) => `${ms(cached)} (${ms(uncached)})`;
  const slowest = ({ slowest: name, slowestMs }) => `${ms(slowestMs)}, ${name}`;
  // biome-ignore format: a table
  return table(['Operation', 'sextet', 'Others'], [
    ['`sextet-server` until its first PONG',              pair(start.ours, start.uncached), `Redis ${ms(start.real)}, an empty Node.js process ${ms(start.empty)}`],
    ['The first SET in a test, with loading the modules', pair(sextet.first, sextet.uncached), beside('first')],
    ['A second server',                                   ms(sextet.further), beside('further')],
    ['Resetting 1,000 keys after ten changes',            ms(sextet.reset), beside('reset')],
    ['`startCluster({ replicas: 1 })` in a new process',  pair(embedded.firstSix, embedded.uncachedSix), ''],
    ['`npm start` until six nodes are ready',             ms(cluster.upMs), ''],
    [`The first use of ${first.commands} commands, 0.3 s after the start`, `(${ms(first.ours.totalMs)})`, `Redis ${ms(first.real.totalMs)}`],
    ['The slowest of them',                               `(${slowest(first.ours)})`, `Redis ${slowest(first.real)}`],
    ['CPU for the first 10,000 SETs',                     ms(fresh.cpu.ours * 10), `Redis ${ms(fresh.cpu.real * 10)}`],
  ]);
}

function defaults({ throughput, visits }) {
  const means = (rows) => ['ratio', 'cpu', 'tail'].map((figure) => fixed(geoMean(rows.map((each) => each[figure]))));
  const { speed, cpu, tail } = visits.figures.later;
  return table(
    ['Load', 'Throughput', 'CPU per request', 'p99.9 latency'],
    [
      ...Object.entries(throughput.figures).map(([depth, rows]) => [`Depth ${depth.slice(2)}`, ...means(rows)]),
      ['A new connection for each request', ...[speed, cpu, tail].map(({ ratio }) => fixed(ratio))],
    ],
  );
}

function memory({ memory: { figures } }) {
  const withTtl = (what) => figures.cluster.find((shape) => shape.what === `${what}, with a TTL`);
  return table(
    ['Data', 'Bytes per key', 'Beside Valkey', 'With a TTL'],
    figures.cluster
      .filter(({ what }) => withTtl(what))
      .map(({ what, bytes, ratio }) => [
        capitalized(what),
        thousands(bytes.ours),
        ...[ratio, withTtl(what).ratio].map((each) => fixed(each)),
      ]),
  );
}

function idle({ start, cluster: { figures } }) {
  return table(
    ['Idle process', 'Resident MB', 'Share of a core'],
    [
      ['Server', fixed(start.figures.idleMb, 0), ''],
      ['Cluster node, after 25 s', fixed(Math.max(...figures.memory), 0), `${fixed(Math.max(...figures.idle), 1)}%`],
    ],
  );
}

function saving({ saving: { figures } }) {
  const each = (of, format) => ['ours', 'real'].map((kind) => format(median(figures.taken.map((it) => of(it[kind])))));
  const percent = (share) => `${fixed(share * 100, 0)}%`;
  const keptShare = ({ before, during }) => during.perSecond / before.perSecond;
  const extraMemory = ({ baseKiB, peakKiB }) => Math.max(0, peakKiB / baseKiB - 1);
  // biome-ignore format: a table
  return table(['Measurement', 'sextet', 'Redis'], [
    ['BGSAVE, ms',                        ...each(({ saveMs }) => saveMs, ms)],
    ['Throughput kept during BGSAVE',     ...each(keptShare, percent)],
    ['p99.9 latency during BGSAVE, ms',   ...each(({ during }) => during.tailMs, ms)],
    ['Extra memory during BGSAVE',        ...each(extraMemory, percent)],
    ['Loading at the start, ms',          ms(figures.ours.loadMs), ms(figures.real.loadMs)],
  ]);
}

function hardCases({ 'hard-cases': { figures } }) {
  return table(
    ['Case', 'sextet', 'Valkey'],
    Object.entries(figures).map(([title, { ours, valkey }]) => [title, significant(ours), significant(valkey)]),
  );
}

function shapes({ shapes: { figures, bars } }) {
  const cell = (shape, name) => {
    const { ours, valkey } = figures[shape][name];
    const text = `${fixed(ours.growth, 1)} (${fixed(valkey.growth, 1)})`;
    return bars.find(({ subject }) => subject === `${shape} ${name}`).isMet ? text : `**${text}**`;
  };
  const columns = Object.keys(figures);
  return table(
    ['Operation', ...columns.map(capitalized)],
    Object.keys(figures[columns[0]]).map((name) => [name, ...columns.map((shape) => cell(shape, name))]),
  );
}

function multiKey({ 'multi-key': { figures } }) {
  const lines = Object.keys(figures);
  const cell = ({ valkey }) => `${marked(valkey.perSecond.ratio)}, ${marked(valkey.perCpuSecond.ratio)}`;
  return table(
    ['Workload', ...lines.map((line) => `Node.js ${line}`)],
    Object.keys(figures[lines[0]]).map((name) => [
      WORKLOADS[name].about,
      ...lines.map((line) => cell(figures[line][name])),
    ]),
  );
}

function search({ search: text, vectors }) {
  const rates = barsOf(text, 'search');
  const isWrite = ({ subject }) => subject.startsWith('HSET');
  const queries = rates.filter((bar) => !isWrite(bar)).sort((a, b) => a.value - b.value);
  const named = ({ subject, value }) => `${fixed(value)} (${subject})`;
  const middle = fixed(median(queries.map(({ value }) => value)));
  const spread = `${named(queries[0])} to ${named(queries.at(-1))}, median ${middle}`;
  const cost = (name) => fixed(vectors.figures[name].ours / vectors.figures[name].real);
  const values = (bars) => bars.map(({ value }) => fixed(value)).join(', ');
  // biome-ignore format: a table
  return table(['Measurement', 'Result'], [
    ['Rate of indexing new and changed documents',    values(rates.filter(isWrite))],
    [`Rate of ${queries.length} kinds of query`,      spread],
    ['`used_memory` and growth of resident memory',   values(barsOf(text, 'search memory'))],
    ['Rate of FLAT queries',                          values(barsOf(vectors, 'vector command'))],
    ['Rate of HNSW queries at the recall of EF 10, 50 and 200', values(barsOf(vectors, 'graph search'))],
    ['Time to build a FLAT and an HNSW index',        ['FLAT', 'HNSW'].map((kind) => cost(`${kind} build, µs per vector`)).join(', ')],
    ['Memory for vectors',                            range(barsOf(vectors, 'memory of a type').map(({ value }) => value))],
  ]);
}

function durability({ durable: { figures } }) {
  return table(
    ['Measurement', 'quorum', 'plain', 'Valkey, SET and WAIT'],
    Object.entries(figures).map(([label, values]) => [
      capitalized(label.replace(' P=', ' at depth ')),
      ...values.map(thousands),
    ]),
  );
}

function others({ modules, proxy, copy: { figures: copy } }) {
  const rates = (prefix) => modules.figures['P=16'].filter(({ test }) => test.startsWith(prefix)).map((it) => it.ratio);
  const proxied = (depth) =>
    barsOf(proxy, 'proxy').flatMap(({ subject, value }) => (subject.endsWith(depth) ? value : []));
  const addedUs = (name) => fixed(proxy.figures.latency.find((each) => each.name === name).addedUs, 0);
  // biome-ignore format: a table
  return table(['Measurement', 'Result'], [
    ['JSON commands at depth 16 / RedisJSON',         range(rates('JSON'))],
    ['Bloom filters at depth 16 / RedisBloom',        range(rates('BF'))],
    ['Resident memory of a JSON document / RedisJSON', range(modules.figures.memory.map(({ ratio }) => ratio))],
    ['Throughput of the proxy / nutcracker',          `${range(proxied('P=1'))} at depth 1, ${range(proxied('P=16'))} at depth 16`],
    ['Latency that the proxy adds for one client',    `${addedUs('sextet')} µs (nutcracker: ${addedUs('nutcracker')})`],
    ["Time of `sextet copy` / a replica's full sync", `${fixed(copy.copySeconds / copy.syncSeconds)}, in ${fixed(copy.peakMB, 0)} MB`],
  ]);
}

export const TABLES = {
  method,
  suites,
  cold,
  applications,
  defaults,
  memory,
  idle,
  saving,
  'hard-cases': hardCases,
  shapes,
  'multi-key': multiKey,
  search,
  durability,
  others,
};

/** Returns the page with every table replaced. `results` has the output of each part, and `machine`. */
export function writeTables(page, results) {
  return page.replace(REGION, (_, start, name, end) => [start, TABLES[name](results), end].join('\n\n'));
}

/** Like `writeTables`, for some tables. Each names its commit and machine, which may differ from those of the page. */
export function writeSomeTables(page, results, names) {
  const source = `Measured at \`${results.machine.commit}\` on ${describeMachine(results.machine)}.`;
  return page.replace(REGION, (region, start, name, end) =>
    names.includes(name) ? [start, TABLES[name](results), source, end].join('\n\n') : region,
  );
}

/** Returns the rows of each table of the page as arrays of cells, with the header first. */
export function readTables(page) {
  const rowsOf = (text) => text.match(/^\| .*/gm).map((line) => line.slice(2, -2).split(' | '));
  return Object.fromEntries([...page.matchAll(REGION)].map(([text, , name]) => [name, rowsOf(text)]));
}
