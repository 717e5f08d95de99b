/** The published tables. Each replaces the text between `<!-- table NAME -->` and `<!-- /table -->`. */
import { PEERS } from '../applications/applications.mjs';
import { SPANS } from '../applications/whole-cluster.mjs';
import { WORKLOADS } from '../applications/workloads.mjs';
import { fixed, geoMean, median, significant, thousands } from '../numbers.mjs';

export const PAGES = ['docs/reference/PERFORMANCE.md', 'bench/RESULTS.md'];
const REGION = /^(<!-- table (\S+) -->)$.*?^(<!-- \/table -->)$/gms;

/** MGET and MSET count once each, in the variant with missing keys. */
const PUBLISHED_WORKLOADS = Object.keys(WORKLOADS).filter((name) => name !== 'mget' && name !== 'mset');

/** The parts that the pages show, and their options. */
export const PUBLISHED = {
  'whole-cluster': '',
  connect: '',
  applications: `--workloads ${PUBLISHED_WORKLOADS.join(',')}`, // at full length: shorter runs flatter MGET and MSET
  official: '--rounds 3',
  suites: '',
  'first-use': '',
  fresh: '',
  start: '',
  embedded: '',
  everyday: '',
  client: '',
  explore: '',
  cluster: '',
  throughput: '--p 1,16 --rounds 3 --scale 0.15',
  visits: '',
  memory: '--keys 1500000',
  saving: '--keys 2000000 --rounds 3',
  'hard-cases': '',
  shapes: '',
  search: '--rounds 3',
  vectors: '--rounds 3',
  modules: '--rounds 3 --scale 0.5 --keys 1000000',
  durable: '--rounds 3 --scale 0.5',
  proxy: '--rounds 3 --scale 0.3',
  copy: '--keys 2000000 --rounds 1',
  resharding: '--rounds 3',
  rebalance: '--rounds 3',
  restart: '--rounds 5',
  'reshard-clients': '',
  'client-jobs': '',
  lua: '',
};

/** The tables that can be measured alone, and their parts. `applications` includes `applications/cpu` and its like. */
export const SEPARATE_TABLES = {
  'whole-cluster': ['whole-cluster'],
  connect: ['connect'],
  official: ['official'],
  suites: ['suites'],
  everyday: ['everyday', 'client'],
  explore: ['explore'],
  applications: ['applications'],
  memory: ['memory'],
  saving: ['saving'],
  'hard-cases': ['hard-cases'],
  shapes: ['shapes'],
  search: ['search', 'vectors'],
  resharding: ['resharding'],
  changes: ['rebalance', 'restart'],
  'reshard-clients': ['reshard-clients'],
  jobs: ['client-jobs', 'lua'],
};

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

function wholeCluster({ 'whole-cluster': { figures } }) {
  const titles = { perSecond: 'Visits per second', cpuUs: 'CPU µs of all nodes per visit' };
  const rowOf = (name, [span, [from, to]]) => [
    `${titles[name]}, ${from === to ? `round ${from}` : `rounds ${from} to ${to}`}`,
    thousands(figures.ours[span][name].value),
    thousands(figures.valkey[span][name].value),
    marked(figures.ours[span][name].ratio, name === 'cpuUs'),
  ];
  return table(
    ['Measurement', 'sextet', 'Valkey 9.1', 'Ratio'],
    Object.keys(titles).flatMap((name) => Object.entries(SPANS).map((span) => rowOf(name, span))),
  );
}

/** The row for sextet's CPU time is that of `valkey-9` in RESP2, as is Valkey's. */
function connect({ connect: { figures } }) {
  const { valkey, 'ours valkey-9': ours } = figures;
  const commands = Object.keys(valkey.firstMs);
  const profiles = Object.keys(figures).flatMap((name) => (name.startsWith('ours') ? figures[name] : []));
  const coldRatiosOf = (command) => profiles.map(({ coldUs }) => coldUs[command] / valkey.coldUs[command]);
  const ratiosOf = (command) =>
    profiles.flatMap(({ us }) =>
      Object.keys(us).map((protocol) => us[protocol][command] / valkey.us[protocol][command]),
    );
  const rowOf = (title, cellOf) => [title, ...commands.map(cellOf)];
  return table(
    ['Measurement', ...commands],
    [
      rowOf('Cold, CPU µs, sextet', (command) => significant(ours.coldUs[command])),
      rowOf('Cold, CPU µs, Valkey 9.1', (command) => significant(valkey.coldUs[command])),
      rowOf('Cold, ratio in three profiles', (command) => range(coldRatiosOf(command))),
      rowOf('Warm, ratio in three profiles and both protocols', (command) => range(ratiosOf(command))),
      rowOf('First use, ms, sextet', (command) => ms(ours.firstMs[command])),
      rowOf('First use, ms, Valkey 9.1', (command) => ms(valkey.firstMs[command])),
    ],
  );
}

const WORST_ROWS = 5;

/** The means, and the workloads of data commands that are worst or above their target. */
function official({ official: { figures } }) {
  const ratioOf = ({ us }) => us.ours / us.redis8;
  const sorted = figures.toSorted((a, b) => ratioOf(b) - ratioOf(a));
  const worst = sorted.filter(({ isData }) => isData).filter((each, i) => i < WORST_ROWS || ratioOf(each) > 1.5);
  const rowOf = (title, each) => [title, significant(each.us.ours), significant(each.us.redis8), fixed(ratioOf(each))];
  const pipelined = figures.filter(({ isPipelined }) => isPipelined);
  const other = sorted.find(({ isData }) => !isData);
  return table(
    ['Workload', 'sextet, µs', 'Redis 8.8, µs', 'Ratio'],
    [
      [`Geometric mean of ${figures.length} workloads`, '', '', fixed(geoMean(figures.map(ratioOf)))],
      [`Geometric mean of the ${pipelined.length} pipelined ones`, '', '', fixed(geoMean(pipelined.map(ratioOf)))],
      ...worst.map((each) => rowOf(`\`${each.name}\``, each)),
      rowOf(`The worst of the others, \`${other.name}\``, other),
    ],
  );
}

const PEER_NAMES = { valkey: 'Valkey 9.1', redis8: 'Redis 8.8', real: 'Redis 7.0' };

/** Returns a function that builds a table with these measures for each peer. The values extend the columns' titles. */
function applicationsBy(measures) {
  const columns = Object.keys(PEERS).flatMap((peer) => Object.keys(measures).map((measure) => ({ peer, measure })));
  const cell = (ratio, { measure }) => (ratio ? marked(ratio, measure === 'tailMs') : 'not measured');
  const rowOf = (title, ratioIn) => [title, ...columns.map((column) => cell(ratioIn(column), column))];
  return ({ applications: { figures } }) => {
    const ratioOf = (name, { peer, measure }) => figures[name][peer][measure].ratio;
    const workload = (name) => rowOf(capitalized(WORKLOADS[name].about), (column) => ratioOf(name, column));
    const names = PUBLISHED_WORKLOADS.filter((name) => name in figures); // a run may predate a workload
    const counted = names.filter((name) => !WORKLOADS[name].isOutsideMean);
    return table(
      ['Workload', ...columns.map(({ peer, measure }) => PEER_NAMES[peer] + measures[measure])],
      [
        ...counted.map(workload),
        rowOf('Geometric mean', (column) => geoMean(counted.flatMap((name) => ratioOf(name, column) ?? []))),
        ...names.filter((name) => !counted.includes(name)).map(workload),
      ],
    );
  };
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
  const rows = [
    ['Start of `sextet-server`, until its first PONG', start.uncached, start.ours, start.real],
    ['The first SET in a test, with loading the modules', sextet.uncached, sextet.first, spawned.first, mock.first],
    ['A second server in that test', null, sextet.further, spawned.further, mock.further],
    ['Resetting 1,000 keys after ten changes', null, sextet.reset, spawned.reset, mock.reset],
    ['`startCluster({ replicas: 1 })` in a new process', embedded.uncachedSix, embedded.firstSix],
    ['`npm start`, until six nodes are ready', null, cluster.upMs],
    [
      `The first use of ${first.commands} commands, 0.3 s after the start`,
      first.ours.totalMs,
      null,
      first.real.totalMs,
    ],
    [
      `The slowest of those commands (in sextet, ${first.ours.slowest})`,
      first.ours.slowestMs,
      null,
      first.real.slowestMs,
    ],
    ['CPU for the first 10,000 SETs', null, fresh.cpu.ours * 10, fresh.cpu.real * 10],
  ];
  const columns = ['sextet, no code cache', 'sextet', 'Redis', 'ioredis-mock'];
  return table(
    ['Operation', ...columns],
    rows.map(([title, ...times]) => [title, ...columns.map((_, i) => (times[i] ? ms(times[i]) : ''))]),
  );
}

function everyday({ everyday: { figures }, client: { figures: client } }) {
  // `cold` has the starts.
  const rows = Object.entries(figures).filter(([title]) => !/startCluster|up --detach/.test(title));
  return table(
    ['Measurement', 'sextet', 'Valkey', 'The smallest Node.js client'],
    [
      ...rows.map(([title, { ours, valkey }]) => [title, significant(ours), valkey ? significant(valkey) : '', '']),
      ['CPU time of `redis-cli ping` through the shim, ms', significant(client.ours), '', significant(client.smallest)],
    ],
  );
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
    ['Data', 'Bytes per key', 'sextet / Valkey', 'sextet / Valkey, with a TTL'],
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
      ['Cluster node, after 5 s', fixed(figures.early, 0), ''],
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
  const cells = (shape, name) => {
    const { ours, valkey } = figures[shape][name];
    const text = fixed(ours.growth, 1);
    const { isMet } = bars.find(({ subject }) => subject === `${shape} ${name}`);
    return [isMet ? text : `**${text}**`, fixed(valkey.growth, 1)];
  };
  const columns = Object.keys(figures);
  return table(
    ['Operation', ...columns.map(capitalized).flatMap((shape) => [`${shape}, sextet`, `${shape}, Valkey`])],
    Object.keys(figures[columns[0]]).map((name) => [name, ...columns.flatMap((shape) => cells(shape, name))]),
  );
}

function search({ search: text, vectors }) {
  const rates = barsOf(text, 'search');
  const isWrite = ({ subject }) => subject.startsWith('HSET');
  const queries = rates.filter((bar) => !isWrite(bar)).sort((a, b) => a.value - b.value);
  const titled = (bars, titles) => titles.map((title, i) => [title, fixed(bars[i].value)]);
  const buildTime = (kind) => {
    const { ours, real } = vectors.figures[`${kind} build, µs per vector`];
    return [`Time to build the ${kind} index`, fixed(ours / real)];
  };
  const recalls = [10, 50, 200].map((ef) => `Rate of HNSW queries at the recall that RediSearch has with EF ${ef}`);
  return table(
    ['Measurement', 'sextet / RediSearch'],
    [
      ...titled(rates.filter(isWrite), ['Rate of indexing new documents', 'Rate of indexing changed documents']),
      [`Median rate of ${queries.length} kinds of query`, fixed(median(queries.map(({ value }) => value)))],
      [`Lowest of those rates (${queries[0].subject})`, fixed(queries[0].value)],
      [`Highest of those rates (${queries.at(-1).subject})`, fixed(queries.at(-1).value)],
      ...titled(barsOf(text, 'search memory'), ['`used_memory`', 'Growth of resident memory']),
      ...titled(barsOf(vectors, 'vector command'), ['Rate of FLAT queries']),
      ...titled(barsOf(vectors, 'graph search'), recalls),
      ...['FLAT', 'HNSW'].map(buildTime),
      ['Memory for vectors', range(barsOf(vectors, 'memory of a type').map(({ value }) => value))],
    ],
  );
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
  const addedUs = (name) => proxy.figures.latency.find((each) => each.name === name).addedUs;
  return table(
    ['Measurement', 'Compared with', 'Ratio'],
    [
      ['Throughput of JSON commands at depth 16', 'RedisJSON', range(rates('JSON'))],
      ['Throughput of Bloom filters at depth 16', 'RedisBloom', range(rates('BF'))],
      ['Resident memory of a JSON document', 'RedisJSON', range(modules.figures.memory.map(({ ratio }) => ratio))],
      ['Throughput of the proxy at depth 1', 'nutcracker', range(proxied('P=1'))],
      ['Throughput of the proxy at depth 16', 'nutcracker', range(proxied('P=16'))],
      ['Latency that the proxy adds for one client', 'nutcracker', fixed(addedUs('sextet') / addedUs('nutcracker'))],
      [
        `Time of \`sextet copy\`, which uses ${fixed(copy.peakMB, 0)} MB`,
        "a replica's full sync",
        fixed(copy.copySeconds / copy.syncSeconds),
      ],
    ],
  );
}

function resharding({ resharding: { figures } }) {
  const cells = (title, { ours, real }) => [title, significant(ours), significant(real), fixed(ours / real)];
  const sizes = Object.entries(figures).map(([keys, times]) => [`${thousands(Number(keys))} keys`, times]);
  const [, largest] = sizes.at(-1);
  return table(
    ['Seconds', 'sextet', 'Redis', 'Ratio'],
    [
      ...sizes.map(([size, times]) => cells(`\`rebalance\`, ${size}`, times.rebalance)),
      ...sizes.map(([size, times]) => cells(`CPU time of all nodes, ${size}`, times.CPU)),
      ...['create', 'check', 'add-node', 'del-node'].map((name) => cells(`\`${name}\``, largest[name])),
    ],
  );
}

function changes({ rebalance, restart }) {
  const cells = (title, { ours, real }, unit = 1) => [
    title,
    fixed(ours / unit),
    fixed(real / unit),
    fixed(ours / real),
  ];
  return table(
    ['Seconds', 'sextet', 'Redis and redis-cli', 'Ratio'],
    [
      ...Object.entries(rebalance.figures).map(([keys, times]) =>
        cells(`\`rebalance\` onto a fourth primary, ${thousands(Number(keys))} keys`, times),
      ),
      cells('`up` on the directory of six stopped nodes', restart.figures, 1000),
    ],
  );
}

function reshardClients({ 'reshard-clients': { figures } }) {
  const rows = Object.entries(figures).flatMap(([scenario, { sextet, 'redis-cli': real }]) =>
    Object.keys(sextet.clients).map((client) => {
      const both = [sextet, real].map(({ clients }) => clients[client]);
      const values = ['errors', 'longestMs'].flatMap((name) => both.map((one) => thousands(one[name])));
      return [`${capitalized(scenario)}: ${client}`, ...values];
    }),
  );
  return table(['Case and client', 'Errors, sextet', 'redis-cli', 'Longest wait in ms, sextet', 'redis-cli'], rows);
}

function explore({ explore: { figures } }) {
  return table(
    ['Search', 'Milliseconds'],
    [
      ['The default faults for ten commands, on a server', ms(figures.server)],
      ['The same with a client that reconnects at once', ms(figures['server, immediate reconnect'])],
      ['The default faults for ten commands, on six nodes', ms(figures.cluster)],
      ['The orders of two actors with five commands each', ms(figures['two actors'])],
      ['The same with one command and a Postgres transaction that locks a row', ms(figures['row lock'])],
    ],
  );
}

function jobs({ 'client-jobs': { figures }, lua: { figures: calls } }) {
  const job = (title, unit, ...names) => {
    // Each job has a small input, and then a large one.
    const rows = names.map((name) => figures.rows.findLast((each) => each.name === name));
    return [`${title}, ${thousands(rows[0].size)} ${unit}`, range(rows.map(({ ratio }) => ratio))];
  };
  const ratiosOf = (pattern) =>
    Object.entries(calls).flatMap(([name, { ours, redis }]) => (pattern.test(name) ? [ours / redis] : []));
  return table(
    ['Job', 'Time, compared with redis-cli or Redis'],
    [
      job('`--scan`, `--bigkeys`, `--memkeys`, `--hotkeys`', 'keys', '--scan', '--bigkeys', '--memkeys', '--hotkeys'),
      job('GET on stdin or with `-r`', 'commands', 'GET lines', '-r GET'),
      job('SET on stdin, or INCR with `-r`', 'commands', 'SET lines', '-r INCR'),
      job('SET on stdin with `-c` and three primaries', 'commands', 'SET lines, -c, 3 nodes'),
      job('`--pipe`', 'commands', '--pipe'),
      job('`KEYS *`', 'keys', 'KEYS *'),
      ["Lua's library, geometric mean of all functions", fixed(geoMean(ratiosOf(/./)))],
      ["Lua's `pcall`", range(ratiosOf(/^pcall$/))],
      ["Lua's `xpcall` and coroutines", range(ratiosOf(/^(xpcall|coroutine)/))],
    ],
  );
}

export const TABLES = {
  method,
  'whole-cluster': wholeCluster,
  connect,
  official,
  suites,
  cold,
  everyday,
  explore,
  applications: applicationsBy({ perSecond: ', warm', firstPerSecond: ', first' }),
  'applications/cpu': applicationsBy({ perCpuSecond: '' }),
  'applications/latency': applicationsBy({ tailMs: '' }),
  defaults,
  memory,
  idle,
  saving,
  'hard-cases': hardCases,
  shapes,
  search,
  durability,
  changes,
  resharding,
  'reshard-clients': reshardClients,
  others,
  jobs,
};

/**
 * Returns the page with its tables replaced. `results` has the output of each part, and `machine`. A table in `except`
 * stays, and names the commit and machine of `method`, the previous table of that name, unless it names others.
 */
export function writeTables(page, results, except = [], method = []) {
  return page.replace(REGION, (region, start, name, end) => {
    if (!except.includes(name.split('/')[0])) return [start, TABLES[name](results), end].join('\n\n');
    const [[, commit], [, machine]] = method;
    return region.includes('Measured at')
      ? region
      : region.replace(end, `Measured at ${commit} on ${machine}.\n\n${end}`);
  });
}

/** Like `writeTables`, for some tables. Each names its commit and machine, which may differ from those of the page. */
export function writeSomeTables(page, results, names) {
  const source = `Measured at \`${results.machine.commit}\` on ${describeMachine(results.machine)}.`;
  return page.replace(REGION, (region, start, name, end) =>
    names.includes(name.split('/')[0]) ? [start, TABLES[name](results), source, end].join('\n\n') : region,
  );
}

/** Returns the rows of each table of the page as arrays of cells, with the header first. */
export function readTables(page) {
  const rowsOf = (text) => (text.match(/^\| .*/gm) ?? []).map((line) => line.slice(2, -2).split(' | '));
  return Object.fromEntries([...page.matchAll(REGION)].map(([text, , name]) => [name, rowsOf(text)]));
}
