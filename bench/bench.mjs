/**
 * `npm run bench`: compares sextet with the real servers on this machine and checks the thresholds.
 *
 * Beside Valkey 9.1 and Redis 8.8, which the first run downloads:
 *    whole-cluster      six new nodes with an AOF under one ioredis client, beside Valkey
 *    connect            COMMAND, INFO, CLUSTER SLOTS and CLUSTER INFO on six nodes, warm and at their first use
 *    applications       the workloads in applications/workloads.mjs, each profile beside its own server
 *    official           Redis' own benchmark suite, scaled down; needs memtier_benchmark and Python
 *    memory             memory per key                    slot-migration   atomic slot migration, beside Valkey
 *    search             indexing, and text, tag and numeric queries on 82,000 × --scale documents
 *    search-size        queries beside background work on 60,000 × --scale (17 for a million); 1,000 indexes
 *    vector-size        2,000 small vector indexes, a FLAT build and narrow HNSW queries, on generated vectors
 *    timeseries         speed, memory and stalls beside RedisTimeSeries
 *    arrays             speed, memory and stalls beside Redis 8.8
 *    vectors            FLAT and HNSW fields of Search    vector-sets      both on 20,000 × --scale embeddings
 *    durable            `durability quorum`, beside the plain mode and Valkey's WAIT
 *    hard-cases         expiry, eviction, memory, loading and blocking on old, skewed or huge data, beside Valkey
 *    shapes             how each cost grows from 50,000 × --scale keys to ten times that, beside Valkey
 *    everyday           a full cache, and saving and loading JSON, beside Valkey; the start of six nodes
 *    multi-key          MGET and MSET of keys of which 63% exist, on Node.js 20 and 24, beside Valkey
 * Beside Debian's Redis 7.0.15:
 *    throughput         the default tests                 scripts          EVALSHA
 *    lua                each function of Lua's library in a loop
 *    single, fresh, visits, aof, tls                      see latency/pairs.mjs
 *    start              the time to the first PONG        connections      10,000 idle clients
 *    first-use          each command on a new server      suites           three test suites, also beside the mocks
 *    cluster            npm start, and six idle nodes     saving           BGSAVE, AOF rewrite, loading
 *    sentinel           failover times                    modules          JSON and Bloom, beside the real modules
 *    proxy              beside nutcracker                 copy             beside a replica's full sync
 *    client             the CPU time of the redis-cli shim
 *    client-jobs        the modes of `sextet cli` on a small and a large input, beside redis-cli
 *    resharding         redis-cli --cluster on seven nodes: create, check, add-node, rebalance and del-node
 *    rebalance          `sextet rebalance` onto a fourth primary, beside redis-cli
 *    restart            `sextet up` on an existing directory, beside six restarted nodes of Redis
 *    reshard-clients    the errors and the longest wait of clients under both tools
 *    rest               the REST endpoint, beside a Node.js server that forwards through ioredis
 * Alone: embedded (the test API), stalls (event-loop stalls and their causes), field-expiry (the longest stall while a
 * million hash fields expire), explore (a search for faults over ten commands; needs Postgres).
 *
 * Ratios are sextet / the other server. The exit code is 1 if a threshold is missed or redis-server is missing. Wide
 * ranges indicate a busy machine.
 *
 *    --quick            fewer rounds, requests and keys: a smoke test only
 *    --p 1,16,64        pipeline depths       --only SET,GET     these default tests
 *    --rounds 5         an odd number         --parts a,b        these parts (--memory: only memory)
 *    --keys 4000000     for memory and saving --json             prints the results as JSON on the last line
 *    --scale 0.5        multiplies the number of requests
 *    --workloads a,b    these applications    --peers valkey     for applications: valkey, redis8, real (7.0) or none
 *    --cases a,b        these hard cases      --shapes a,b --operations a,b      these cells of shapes
 *    --specs a,b        the workloads of official whose names contain one of these
 *    --calls a,b        the rows of lua whose names contain one of these
 *    --baseline DIR     also runs this checkout in whole-cluster, connect, applications, official, everyday,
 *                       hard-cases, shapes, multi-key, lua and client-jobs
 *    --release DIR      everyday compares its start times with the build in this checkout
 *    --command "node x.js {port}"             benchmarks another server instead of sextet
 */
import { join } from 'node:path';
import { Missing, needPrograms } from '../scripts/apt.mjs';
import { exitWithUsageError, parseCommandLine } from '../scripts/command-line.mjs';
import { nodeOfLine } from '../test/platforms/npm-cache.mjs';
import { SEXTET_SERVER, startServer, stopAll } from '../test/support/launcher.mjs';
import { Verdicts } from './thresholds.mjs';
import { measureApplications, PEERS } from './applications/applications.mjs';
import { measureWholeCluster } from './applications/whole-cluster.mjs';
import { WORKLOADS } from './applications/workloads.mjs';
import { measureCluster } from './cluster/cluster.mjs';
import { measureFirstUse } from './cold/first-use.mjs';
import { measureSuites } from './cold/suites.mjs';
import { measureCopy } from './cli/copy.mjs';
import { measureDurable } from './cluster/durable.mjs';
import { measureEmbedded } from './embedded/embedded.mjs';
import { measureExplore } from './embedded/explore.mjs';
import { measureEveryday } from './server/everyday.mjs';
import { measureAof, measureFresh, measureSingle, measureTls, measureVisits } from './latency/pairs.mjs';
import { measureFieldExpiry } from './latency/field-expiry.mjs';
import { measureStalls } from './latency/stalls.mjs';
import { measureLua } from './lua/library.mjs';
import { measureConnections, measureKeys } from './server/memory.mjs';
import { measureConnect } from './cluster/connect.mjs';
import { measureClient } from './cli/client.mjs';
import { measureClientJobs } from './cli/client-jobs.mjs';
import { measureStart } from './server/start.mjs';
import { measureModules } from './modules/modules.mjs';
import { measureOfficial, needMemtier } from './official/official.mjs';
import { measureProxy } from './cluster/proxy.mjs';
import { measureRest } from './rest/rest.mjs';
import { measureSaving } from './server/saving.mjs';
import { SCRIPT_PLAN } from './lua/scripts.mjs';
import { measureSentinel } from './cluster/sentinel.mjs';
import { HARD_CASES, measureHardCases } from './shapes/hard-cases.mjs';
import { measureShapes, OPERATIONS, SHAPES } from './shapes/shapes.mjs';
import { measureRebalance } from './cluster/rebalance.mjs';
import { measureRestart } from './cluster/restart.mjs';
import { measureReshardClients } from './cluster/reshard-clients.mjs';
import { measureResharding } from './cluster/resharding.mjs';
import { measureSlotMigration } from './cluster/slot-migration.mjs';
import { measureThroughput, TESTS } from './server/throughput.mjs';
import { measureSearchSize } from './wordnet/size.mjs';
import { measureSearch } from './wordnet/text.mjs';
import { measureVectorSize } from './wordnet/vector-size.mjs';
import { measureTimeSeries } from './modules/timeseries.mjs';
import { measureArrays } from './modules/arrays.mjs';
import { measureVectorFields, measureVectorSets } from './wordnet/vectors.mjs';

const { values: options } = parseCommandLine(import.meta.filename, {
  options: {
    quick: { type: 'boolean', default: false },
    p: { type: 'string', default: '1,16,64' },
    only: { type: 'string', default: TESTS.join(',') },
    rounds: { type: 'string' },
    parts: { type: 'string' },
    memory: { type: 'boolean', default: false },
    keys: { type: 'string' },
    json: { type: 'boolean', default: false },
    command: { type: 'string' },
    scale: { type: 'string' },
    workloads: { type: 'string', default: Object.keys(WORKLOADS).join(',') },
    peers: { type: 'string', default: Object.keys(PEERS).join(',') },
    cases: { type: 'string', default: Object.keys(HARD_CASES).join(',') },
    shapes: { type: 'string', default: Object.keys(SHAPES).join(',') },
    operations: { type: 'string', default: Object.keys(OPERATIONS).join(',') },
    specs: { type: 'string' },
    calls: { type: 'string' },
    baseline: { type: 'string' },
    release: { type: 'string' },
  },
});
for (const name of ['p', 'rounds', 'keys', 'scale']) {
  const values = name === 'p' ? options.p.split(',') : [options[name] ?? 1];
  if (!values.every((value) => Number(value) > 0)) exitWithUsageError(`--${name} must be a positive number`);
}

/** The size of the run. Quick results are noisy and only show that everything works. */
const size = options.quick
  ? { rounds: 1, scale: 0.2, keys: 400_000, connections: 2_000, starts: 2, idleMs: 3_000 }
  : { rounds: 5, scale: 1, keys: 4_000_000, connections: 10_000, starts: 5, idleMs: 20_000 };
size.scale = Number(options.scale ?? size.scale);
const rounds = Number(options.rounds ?? size.rounds);

function start(kind, config, dir) {
  return startServer({ kind, config, dir, command: kind === 'ours' ? options.command?.split(' ') : undefined });
}

/** Splits the value of a list option, and rejects unknown names. */
function namesIn(option, known) {
  const names = options[option] === 'none' ? [] : options[option].split(',');
  const unknown = names.filter((name) => !known.includes(name));
  if (unknown.length > 0) throw new Missing(`--${option} has no ${unknown.join(', ')}; use ${known.join(', ')}`);
  return names;
}

const AS_VALKEY = { compat: 'valkey-9' };

const baselineCommand = (node = process.execPath) => [node, join(options.baseline, 'bin/sextet-server.js'), '{conf}'];

/** The functions that start the baseline, this build and Valkey. They take the options of `startServer`. */
function besideValkey() {
  const sextet = (command) => (rest) => startServer({ ...rest, command, config: { ...AS_VALKEY, ...rest.config } });
  return {
    ...(options.baseline !== undefined && { baseline: sextet(baselineCommand()) }),
    ours: sextet(options.command?.split(' ')),
    valkey: (rest) => startServer({ ...rest, kind: 'valkey' }),
  };
}

function hardCases(verdicts) {
  const names = namesIn('cases', Object.keys(HARD_CASES));
  return measureHardCases({ names, servers: besideValkey(), scale: size.scale }, verdicts);
}

function shapes(verdicts) {
  const cells = {
    shapes: namesIn('shapes', Object.keys(SHAPES)),
    names: namesIn('operations', Object.keys(OPERATIONS)),
  };
  return measureShapes({ ...cells, servers: besideValkey(), scale: size.scale }, verdicts);
}

async function multiKey(verdicts) {
  const results = {};
  for (const line of ['20', '24']) {
    const node = nodeOfLine(line);
    const sextet = (command) => (config) => startServer({ command, config: { ...AS_VALKEY, ...config } });
    const servers = {
      ours: sextet([node, SEXTET_SERVER, '{conf}']),
      ...(options.baseline !== undefined && { baseline: sextet(baselineCommand(node)) }),
      valkey: (config) => start('valkey', config),
    };
    console.log(`\nNode.js ${line}`);
    const plan = { names: ['mget-partial', 'mset-partial'], ...AS_VALKEY, servers, rounds, scale: size.scale };
    results[line] = await measureApplications(plan, verdicts);
  }
  return results;
}

function official(verdicts) {
  const config = { compat: 'redis-8' };
  const servers = {
    redis8: () => start('redis8'),
    ...(options.baseline !== undefined && { baseline: () => startServer({ command: baselineCommand(), config }) }),
    ours: () => start('ours', config),
  };
  return measureOfficial({ servers, only: options.specs?.split(','), rounds, scale: size.scale }, verdicts);
}

/** Runs redis-benchmark beside Redis 7.0. */
async function throughput(plan, verdicts) {
  const [ours, real] = [await start('ours'), await start('real')];
  const result = await measureThroughput({ ours, real, rounds, scale: size.scale, ...plan }, verdicts);
  await Promise.all([ours.stop(), real.stop()]);
  return result;
}

async function applications(verdicts) {
  const names = namesIn('workloads', Object.keys(WORKLOADS));
  const peers = namesIn('peers', Object.keys(PEERS));
  const results = {};
  for (const peer of peers.length > 0 ? peers : ['valkey']) {
    const { compat, ours, baseline } = PEERS[peer];
    const servers = { [ours]: (config) => start('ours', { compat, ...config }) };
    if (options.baseline !== undefined) {
      const command = baselineCommand();
      servers[baseline] = (config) => startServer({ command, config: { compat, ...config } });
    }
    if (peers.length > 0) servers[peer] = (config) => start(peer, config);
    const rows = await measureApplications({ names, compat, servers, rounds, scale: size.scale }, verdicts);
    for (const name of names) results[name] = { ...results[name], ...rows[name] };
  }
  return results;
}

function scripts(verdicts) {
  const tests = Object.keys(SCRIPT_PLAN.calls);
  return throughput({ ...SCRIPT_PLAN, tests, depths: [1, 16], scale: size.scale / 4, bars: 'scripts ' }, verdicts);
}

function lua(verdicts) {
  const servers = {
    redis: () => start('real'),
    ...(options.baseline !== undefined && { baseline: () => startServer({ command: baselineCommand() }) }),
    ours: () => start('ours'),
  };
  return measureLua({ servers, only: options.calls?.split(','), rounds, scale: size.scale }, verdicts);
}

const measure = {
  'whole-cluster': (verdicts) => measureWholeCluster({ servers: besideValkey(), rounds, scale: size.scale }, verdicts),
  connect: (verdicts) => measureConnect({ servers: besideValkey(), rounds, scale: size.scale }, verdicts),
  applications,
  official,
  throughput: (verdicts) =>
    throughput({ tests: namesIn('only', TESTS), depths: options.p.split(',').map(Number) }, verdicts),
  scripts,
  lua,
  modules: (verdicts) =>
    measureModules({ rounds, scale: size.scale, keys: Number(options.keys ?? size.keys) }, verdicts),
  search: (verdicts) => measureSearch({ rounds, scale: size.scale }, verdicts),
  'search-size': (verdicts) => measureSearchSize(size, verdicts),
  'vector-size': (verdicts) => measureVectorSize({ rounds, scale: size.scale }, verdicts),
  timeseries: (verdicts) => measureTimeSeries({ rounds, scale: size.scale }, verdicts),
  arrays: (verdicts) => measureArrays({ rounds, scale: size.scale }, verdicts),
  vectors: (verdicts) => measureVectorFields({ rounds, scale: size.scale }, verdicts),
  'vector-sets': (verdicts) => measureVectorSets({ rounds, scale: size.scale }, verdicts),
  durable: (verdicts) => measureDurable({ rounds, scale: size.scale }, verdicts),
  everyday: (verdicts) => measureEveryday({ ...options, servers: besideValkey(), rounds, scale: size.scale }, verdicts),
  'hard-cases': hardCases,
  shapes,
  'multi-key': multiKey,
  single: () => measureSingle({ rounds, scale: size.scale, start }),
  fresh: (verdicts) => measureFresh({ rounds, start }, verdicts),
  visits: (verdicts) => measureVisits({ rounds, start }, verdicts),
  aof: (verdicts) => measureAof({ rounds, scale: size.scale, start }, verdicts),
  tls: (verdicts) => measureTls({ rounds, scale: size.scale, start }, verdicts),
  proxy: (verdicts) => measureProxy({ rounds, scale: size.scale }, verdicts),
  rest: (verdicts) => measureRest({ rounds, scale: size.scale, start }, verdicts),
  stalls: () => measureStalls(size),
  'field-expiry': (verdicts) => measureFieldExpiry({ scale: size.scale, start }, verdicts),
  start: (verdicts) => measureStart({ rounds: size.starts, start }, verdicts),
  client: (verdicts) => measureClient({ rounds: size.starts, start }, verdicts),
  'client-jobs': (verdicts) =>
    measureClientJobs({ ...options, rounds: Number(options.rounds ?? 3), scale: size.scale, start }, verdicts),
  'first-use': (verdicts) => measureFirstUse({ rounds: size.starts }, verdicts),
  suites: () => measureSuites({ rounds: size.starts }),
  connections: (verdicts) => measureConnections({ count: size.connections, start }, verdicts),
  cluster: (verdicts) => measureCluster({ idleMs: size.idleMs }, verdicts),
  restart: (verdicts) => measureRestart({ rounds }, verdicts),
  explore: (verdicts) => measureExplore({ rounds: size.starts }, verdicts),
  embedded: (verdicts) => measureEmbedded({ rounds: size.starts, start }, verdicts),
  sentinel: (verdicts) => measureSentinel({ rounds }, verdicts),
  memory: (verdicts) => measureKeys({ keys: Number(options.keys ?? size.keys), start }, verdicts),
  rebalance: (verdicts) => measureRebalance({ rounds }, verdicts),
  'reshard-clients': () => measureReshardClients(),
  resharding: (verdicts) => measureResharding({ rounds }, verdicts),
  'slot-migration': (verdicts) => measureSlotMigration({ keys: Number(options.keys ?? size.keys), rounds }, verdicts),
  copy: (verdicts) => measureCopy({ keys: Number(options.keys ?? size.keys), rounds }, verdicts),
  saving: (verdicts) => measureSaving({ keys: Number(options.keys ?? size.keys), rounds, start }, verdicts),
};

const PARTS = Object.keys(measure);

async function main() {
  needPrograms('redis-server', 'redis-benchmark');
  const parts = options.memory ? ['memory'] : (options.parts?.split(',') ?? PARTS);
  if (parts.includes('official')) needMemtier();
  const verdicts = new Verdicts();
  const figures = {};
  for (const part of parts) {
    if (!PARTS.includes(part)) throw new Missing(`unknown part ${part}; use one of ${PARTS.join(', ')}`);
    figures[part] = await measure[part](verdicts);
  }
  verdicts.print();
  if (options.json) console.log(JSON.stringify({ figures, bars: verdicts.rows }));
  return verdicts.short.length === 0 ? 0 : 1;
}

process.once('SIGINT', () => stopAll().then(() => process.exit(130)));
try {
  process.exitCode = await main();
} catch (failure) {
  console.error(failure instanceof Missing ? `bench: ${failure.message}` : failure);
  process.exitCode = 1;
} finally {
  await stopAll();
}
