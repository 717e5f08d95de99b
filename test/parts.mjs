/**
 * Every test runner of the project. `.ci/run` runs the `ci` commands of each part, the same ones on every commit.
 * A release also requires the `release` commands. `npm run test:long` runs both and the `long` commands, on demand.
 * `scripts/run-parts.mjs` executes this table.
 *
 * A command is the arguments of `node`, optionally after `NAME=value` environment variables. It must exit with 0 on
 * success, and end with the line `N passed, N failed` or with vitest's summary.
 *
 * Long series of seeds belong to `npm run hunt`, which draws new ones. Repeating thousands here would cost hours.
 *
 * Parts run side by side, so they must not use fixed ports. They start in the order of the table, so a long part near
 * its end would leave a core idle. A part does one thing at a time, unless it is declared `withWorkers`.
 *
 * The gate must stay below 20 minutes on two cores. A new check goes into `release`, unless it is the only check of
 * its feature. A runner that nothing runs soon stops working, so a slow part gets a short form in `release`, or a row
 * in `fuzzers.mjs`. Each part belongs to an area of `areas.mjs`.
 *
 * @typedef {object} Part
 * @property {string} name
 * @property {string} about
 * @property {string[]} ci
 * @property {string[]} release
 * @property {string[]} long
 * @property {string} [workersOption] the option that sets its number of workers; the runner adds it to each command
 * @property {number} [maxWorkers] limits that number
 * @property {boolean} [hasUnits] true for an official suite
 * @property {boolean} [hasNoSummary] true if the exit code is the only result
 */
import { availableParallelism } from 'node:os';

/** `ci`, `release` and `long` have one string of arguments for each run of the program. */
function part(name, about, program, { ci = [], release = [], long = [''] } = {}) {
  const commands = (variants) => variants.map((args) => `${program} ${args}`.trim());
  return { name, about, ci: commands(ci), release: commands(release), long: commands(long) };
}

const withWorkers = (...args) => ({ ...part(...args), workersOption: '--jobs' });
const vitest = (...args) => ({ ...part(...args), workersOption: '--maxWorkers' });
const suite = (...args) => ({ ...withWorkers(...args), hasUnits: true });
/** Twenty nodes can fill a core. With more workers they stall, and fail over while a unit forms its cluster. */
const clusterSuite = (...args) => ({ ...suite(...args), maxWorkers: availableParallelism() });
const tool = (...args) => ({ ...part(...args, { ci: [''] }), hasNoSummary: true });

const VITEST = 'node_modules/vitest/vitest.mjs run';
const ts = (path) => `--import tsx ${path}`;

/** Units of the profiles' suites whose tests are all in skip.txt. Their setup code would still run. */
const SKIPPED_UNITS = ['dual-channel-replication', 'replication-rdbchannel', 'replication-iothreads']
  .map((unit) => `integration/${unit}`)
  .join(',');
/** These take almost half of the external suite's time. A release runs their tests in the spawned suite. */
const SLOW_UNITS = 'unit/hyperloglog,unit/geo,unit/type/list-3,integration/redis-cli';
/** A release runs these under Redis 7.0 only. Under the two newer profiles they take another 50 minutes. */
const SLOWEST_UNITS = 'integration/replication,integration/replication-psync,unit/maxmemory';
const TLS_UNITS = [
  'unit/tls,unit/auth,unit/acl,unit/acl-v2,unit/wait,integration/failover,integration/psync2',
  ...['', '-2', '-3', '-4', '-buffer', '-psync'].map((suffix) => `integration/replication${suffix}`),
].join(',');
const forced = (program) => `SEXTET_FORCE_COMPACTION=1 ${program}`;
const NEWER_PROFILES = ['--profile valkey-9', '--profile redis-8'];
/** The runner of each simulation's mutations, and one row that its first seed catches. */
const MUTATION_SAMPLES = {
  'mutations.mjs': 'second-vote',
  'proxy-sim.mjs': 'P6-recovery-never-ends',
  'search-sim.mjs': 'F4-cover-never-full',
  'features-sim.mjs': 'E1-eviction-not-replicated',
  'durable-sim.mjs': 'D2-only-writes-held',
  'copy.mjs': 'G2-prunes-every-key',
  'admin.mjs': 'C2-no-functions',
};

/** @type {Part[]} */
// biome-ignore format: a table
export const PARTS = [
  tool('types', '`npm run types`', 'node_modules/typescript/bin/tsc -b'),
  tool('lint', '`npm run lint`', 'node_modules/@biomejs/biome/bin/biome check . --error-on-warnings'),
  // It runs alone, so it may rebuild dist/, as it does for a user.
  vitest('vitest-quick', '`npm test` on Node.js 24', 'SEXTET_SKIP_BUILD= test/platforms/with-node.mjs 24 npm test --', {
    ci: [''],
  }),
  vitest('platform-node-lines', '`npm test` on Node.js 20, and at full length on the other supported lines', '', {
    release: [`${VITEST} --project unit --project e2e`],
    long: ['22 npm test', '24 npm run test:rest', '26 npm test'].map((run) => `test/platforms/with-node.mjs ${run} --`),
  }),
  vitest('vitest-rest-unit', 'the slower unit tests', `${VITEST} --project rest-unit`, { ci: [''] }),
  vitest('vitest-samples', 'a few tests of the next two parts', `${VITEST} --mode samples`, { ci: [''], long: [] }),
  vitest('vitest-rest-slow', 'the slowest unit tests', `${VITEST} --project rest-slow`, { release: [''] }),
  vitest('vitest-rest-e2e', 'the slower tests with real processes', `${VITEST} --project rest-e2e`, { release: [''] }),
  vitest('vitest-long', 'all Vitest files with all seeds and sizes', `SEXTET_LONG=1 SEXTET_BROWSER=1 ${VITEST}`, {
    release: ['test/keyspace/database test/modules/json/containers test/scripting/scripts'],
  }),
  part('found-seeds', 'every seed that has found a fault', `SEXTET_LONG=1 ${VITEST} --maxWorkers 1`, {
    release: ['test/sim/seeds/found'],
    long: [],
  }),
  part('browser', 'the lab in Chromium', `SEXTET_BROWSER=1 ${VITEST} --maxWorkers 1`, {
    // One checksum, one lesson and one edit. test/learn/lessons and test/learn/lab play every lesson without a browser.
    ci: [
      'e2e/learn/lab/runs e2e/learn/lab/answers e2e/learn/lab/editor -t seed.1.gives|each.wrong.answer|Undo.takes.back',
    ],
    release: ['test/e2e/learn/lab'],
    long: [],
  }),
  part('browser-firefox', 'a lesson and an exercise in Firefox (downloads it)',
    ts('test/integration/firefox/run.mjs'), {
    release: [''],
    long: [],
  }),

  part('project-reference', 'the reference solution passes the course project, and the starters fail',
    'test/integration/project/run.mjs', {
    ci: ['--only reference,starters,rules'],
    release: ['--only partition'],
    long: [],
  }),
  withWorkers('project-grader', "the course project's grader, on real servers and on mistakes",
    'test/integration/project/run.mjs', {
    release: [
      '--only real,ours,mistakes,broken,among-real,own-cluster,own-clients,own-mistakes,variants',
      '--only partition-real,partition-mistakes',
    ],
    long: [
      '--only valkey,redis8,other-mistakes,among-valkey',
      '--only own-other-servers,own-other-clients,own-other-mistakes,variants-other-stages',
      '--only partition-other-servers,partition-other-mistakes',
    ],
  }),
  part('relay', 'races in an Express application, and drivers of Postgres and MariaDB',
    'test/integration/relay/run.mjs', {
    ci: ['--only races --cases 1'],
    release: ['--only races,command', '--only stores,fixes,postgres,mariadb --cases 1'],
  }),
  part('pytest-plugin', 'the wheel of the pytest plugin in a fresh virtual environment',
    'test/integration/pytest/run.mjs', {
    ci: ['--only example'],
    release: ['--only tests,recipes'],
    long: [],
  }),
  part('guides', 'the examples of the manual print what it shows', ts('test/release/guides/run.mjs'), {
    ci: ['--only GETTING-STARTED,LOCAL-CLUSTER,FAULTS,DROP-IN,REPLACE-DOCKER'],
    release: [''],
  }),
  part('examples', 'the projects in examples/, with the tarball or the wheel', 'test/integration/examples/run.mjs', {
    release: ['--only node,fastapi,go'],
  }),
  withWorkers('up-stories', '`sextet up` after kills, copies, and removed or replaced files',
    'test/conformance/up/run.mjs', {
    release: ['--story all', '--macos --story frozen,orphans,foreground'],
    long: ['--macos --story all'],
  }),
  withWorkers('up-random', 'the same in random order, on each shape of `sextet up`', 'test/conformance/up/run.mjs', {
    release: ['--rounds 4'],
    long: ['', '--seed 2 --macos'],
  }),
  part('up-oracle', '`sextet up` keeps every write that Redis keeps after the same actions',
    'test/conformance/up/run.mjs', {
    ci: [
      '--oracle cluster --actions flushall,del-node,reshard,down,ctrl-c,add-node,failover,restore-both,forget,cut-aof',
    ],
    release: ['--oracle all --rounds 6'],
    long: ['--oracle all --rounds 20'],
  }),

  suite('official-external', 'the official suite in external mode', 'test/conformance/official/run.mjs', {
    ci: [`--except ${SLOW_UNITS}`],
    long: [`--unit ${SLOW_UNITS}`],
  }),
  suite('official-spawned', 'the official suite starts its own servers',
    'test/conformance/official/run.mjs --spawned', {
    release: [''],
    long: [],
  }),
  suite('official-cluster-mode', 'the official suite against a one-node cluster',
    'test/conformance/official/run.mjs --cluster-mode', { release: ['--unit unit/multi,unit/keyspace,unit/pubsub'] }),
  clusterSuite('official-runtest-cluster', 'the official cluster suite, on twenty nodes',
    'test/conformance/official/instances.mjs', {
    release: [''],
    long: ['--server alternate'],
  }),
  suite('official-sentinel', 'the official Sentinel suite, alone and mixed with Redis',
    'test/conformance/sentinel/suite.mjs', {
    release: [''],
    long: ['--sentinel alternate --server alternate', '--server real', '--tls'],
  }),
  withWorkers('official-tls', 'its units on TLS, authentication and replication, over TLS',
    'test/conformance/official/run.mjs --spawned --tls', {
    release: ['--unit unit/tls,unit/wait'],
    long: [`--unit ${TLS_UNITS}`],
  }),
  part('harness-recovery', 'each official harness reports a failure and continues',
    'test/conformance/official/harness-recovery.mjs', { release: [''] }),

  suite('profile-official-spawned', 'the suites of Valkey and Redis 8 (downloads them)',
    'test/conformance/official/profiles/run.mjs --mode spawned', {
    release: NEWER_PROFILES.map((profile) => `${profile} --except ${SKIPPED_UNITS},${SLOWEST_UNITS}`),
    long: NEWER_PROFILES.map((profile) => `${profile} --unit ${SLOWEST_UNITS}`),
  }),
  // Valkey's failover2 and replica-migration-slow each need two cores.
  suite('profile-official-cluster', 'their cluster units',
    'test/conformance/official/profiles/run.mjs --mode cluster --jobs 1', {
    release: [
      '--profile valkey-9 --unit unit/cluster/half-migrated-slot,unit/cluster/multi-slot-operations',
      '--profile redis-8 --unit unit/cluster/announced-endpoints',
    ],
    long: NEWER_PROFILES,
  }),
  clusterSuite('profile-official-runtest-cluster', "Redis 8's cluster suite",
    'test/conformance/official/instances.mjs --profile redis-8', { release: ['--unit 16'] }),
  suite('profile-official-sentinel', 'the Sentinel suites of Valkey and Redis 8',
    'test/conformance/sentinel/suite.mjs', {
    release: ['--profile valkey-9 --unit 17'],
    long: NEWER_PROFILES,
  }),
  part('profile-diff', 'random commands against Valkey and Redis 8', 'test/conformance/differential/run.mjs', {
    ci: [
      '--profile valkey-9 --cases 15',
      '--profile redis-8 --cases 15',
      '--profile valkey-9 --cases 10 --only SADD,SREM,SMEMBERS,SUNIONSTORE',
    ],
    long: ['--profile valkey-9 --cases 1000', '--profile redis-8 --cases 1000'],
  }),

  part('diff-commands', 'random commands: replies and keys', 'test/conformance/differential/run.mjs', {
    ci: ['--cases 40', '--cases 20 --cluster'],
    long: ['--cases 2000', '--cases 1000 --cluster'],
  }),
  part('diff-stories', 'random sessions of several clients', 'test/conformance/differential/scenarios.mjs', {
    release: ['--cases 20'],
  }),
  part('diff-scripts', 'random Lua scripts', 'test/conformance/differential/scripts.mjs', {
    ci: ['--cases 10'],
    // Seed 900000234 crashes Redis, so the case after it needs new servers.
    long: ['--seed 900000234 --cases 2', '--cases 300 --limit 7200'],
  }),
  part('diff-refusals', 'scripts on replicas, out of memory, with the cluster down',
    'test/conformance/differential/refusals.mjs', {
    release: ['--cases 4'],
  }),
  part('diff-endless', 'scripts that never end', 'test/conformance/differential/endless.mjs', {
    release: ['--cases 2'],
  }),
  part('diff-libraries', 'random values through cjson, cmsgpack, struct and bit',
    'test/conformance/differential/libraries.mjs', {
    release: ['--cases 500'],
  }),
  part('diff-protocol', 'random and malformed RESP streams', 'test/conformance/differential/streams.mjs', {
    ci: ['--count 200'],
  }),

  part('modules-probabilistic', 'random BF, CF, CMS, TOPK and TDIGEST commands (downloads RedisBloom)',
    'test/conformance/modules/probabilistic.mjs', { release: ['--cases 30'] }),

  vitest('compaction-vitest', 'the model tests and the simulator while all data keeps moving', forced(VITEST), {
    release: ['keyspace/database keyspace/expiry-index'],
    long: ['test/keyspace/types test/persistence', 'test/sim/seeds test/sim/atomic-migration'],
  }),
  part('compaction-diff', 'random commands while all data keeps moving',
    forced('test/conformance/differential/run.mjs'), {
    ci: ['--cases 30 --profile redis-8'],
    long: ['--cluster', ...NEWER_PROFILES].map((args) => `--cases 1000 ${args}`),
  }),
  withWorkers('compaction-official', 'the official suite while all data keeps moving',
    forced('test/conformance/official/run.mjs'), {
    release: ['--unit unit/type/hash,unit/keyspace'],
    // unit/type/incr asserts that a value keeps its address.
    long: ['--except unit/type/incr', '--spawned --except unit/type/incr'],
  }),

  part('rdb-round-trip', 'RDB files to redis-server and back', ts('test/conformance/rdb/round-trip.ts'), { ci: ['1'] }),
  part('rdb-libraries', 'function libraries in RDB files', ts('test/conformance/rdb/libraries.ts'), { release: [''] }),
  part('rdb-restore', 'forged RESTORE payloads: which server accepts which',
    ts('test/conformance/rdb/differential.ts'), {
    release: ['1000'],
  }),
  part('rdb-fuzz', 'damaged RDB files, nodes.conf files and payloads', ts('test/conformance/rdb/fuzz.ts'), {
    release: ['file 5000', 'conf 5000', 'restore 5000'],
    long: ['file 100000', 'conf 100000', 'restore 100000'],
  }),
  part('rdb-memory', 'the estimates of `sextet rdb` against MEMORY USAGE', ts('test/conformance/rdb/memory.ts'), {
    release: [''],
  }),

  part('aof-round-trip', 'append-only files to redis-server and back', ts('test/conformance/aof/round-trip.ts')),
  part('aof-both-ways', 'the same between processes, with redis-check-aof', ts('test/conformance/aof/both-ways.mjs'), {
    ci: ['1'],
  }),
  part('aof-kills', 'SIGKILL under writers', 'test/conformance/aof/kills.mjs', {
    release: ['--rounds 2'],
    long: ['', '--fsync everysec'],
  }),
  part('aof-disk-full', 'a full tmpfs (needs permission to mount)', 'test/conformance/aof/disk-full.mjs', {
    release: [''],
  }),

  part('replication-pairs', 'sextet and redis-server replicate each other', 'test/conformance/replication/run.mjs', {
    ci: ['--only pairs --cases 1'],
  }),
  part('replication-kills', "a replica has its killed primary's writes",
    'test/conformance/replication/killed-primary.mjs', {
    release: ['--rounds 2'],
  }),
  part('replication-stream', 'the replication stream of random commands',
    'test/conformance/replication/stream-diff.mjs', {
    ci: ['--cases 4'],
    long: ['', '--volatile'],
  }),

  part('cluster-mixed', 'clusters of sextet and redis-server, managed with redis-cli',
    'test/conformance/cluster/run.mjs', {
    ci: ['--only mixed --cases 1'],
    release: ['--only by-hand,import,python'],
  }),
  part('cli-conformance', '`npm run conformance:cli`: each mode of the three real clients',
    'test/conformance/redis-cli/run.mjs', {
    ci: ['--only commands,resp2,resp3,transactions,pubsub,pipe,redirects,create'],
    release: ['', '--client valkey-9', '--client redis-8'],
    long: ['--server real', '--server real --client valkey-9', '--server real --client redis-8'],
  }),
  part('cli-conformance-faults', 'it fails wrong servers, ends, and cleans up',
    'test/conformance/redis-cli/self-check.mjs', {
    ci: ['--only quick'],
    release: ['--only url,programs'],
    long: ['--only faults,endings'],
  }),
  part('cluster-cli', '`sextet cli --cluster` against redis-cli (Linux)', ts('test/conformance/shim-cluster/run.mjs'), {
    release: ['--cases 2'],
    long: ['', '--nodes real', '--nodes real --profile valkey-9 --only safety'],
  }),
  part('cluster-operator', "an operator's commands, beside real nodes", 'test/conformance/cluster/operator/run.mjs', {
    ci: ['--steps reuse:2 --steps forget:1:0 --steps del-node:4 --steps del-node:3,meet:4:3'],
    release: ['--cases 40', ...NEWER_PROFILES.map((profile) => `${profile} --cases 12`)],
    long: ['--profile redis-7.0', ...NEWER_PROFILES].map((profile) => `${profile} --cases 120`),
  }),
  part('cluster-gaps', 'gaps of the protocol that real servers share (downloads them)',
    'test/conformance/cluster/gaps.mjs', { release: ['--only voters,leftovers --cases 1'] }),
  part('cluster-failovers', 'failovers under writers, accounting for each write',
    'test/conformance/cluster/failovers/rounds.mjs', {
    ci: ['--rounds 1'],
    long: ['', '--how failover', '--rounds 20 --tls --users'],
  }),
  part('cluster-workers', 'consumer groups while primaries are killed',
    'test/conformance/cluster/failovers/workers.mjs', {
    release: ['--seconds 5'],
    long: ['', '--how failover'],
  }),
  part('cluster-resharding', 'slots move under writers', 'test/conformance/cluster/under-load.mjs', {
    release: ['--slots 30 --keys 200'],
    long: ['', '--kills'],
  }),
  part('cluster-mistakes', "changes of a cluster beside an operator's mistakes",
    'test/conformance/cluster/mistakes.mjs', {
    ci: ['--servers real --cases forced,little,copies'],
    release: ['--servers ours,real', '--servers redis8 --cases min-replicas'],
    long: ['--servers ours,real,valkey,redis8'],
  }),
  part('cluster-changes', 'rebalance and remove-node after kills, crashes and failovers',
    'test/conformance/cluster/changes.mjs', {
    ci: ['--servers real,valkey --operations remove-node --faults failover-source'],
    release: ['--servers ours,valkey --operations remove-node', '--servers real'],
    long: ['--servers ours,real,valkey,redis8 --rounds 2'],
  }),
  part('cluster-modern', 'migration and replacement beside Valkey and Redis 8',
    'test/conformance/cluster/modern/run.mjs', {
    release: ['--only passwords --family valkey-9'],
  }),
  part('linearizability', 'Porcupine checks histories of processes under faults (Go)',
    'test/integration/linearizability/run.mjs', {
    release: ['--rounds 2 --profile valkey-9', '--rounds 1 --durability async'],
    long: ['--profile redis-7.0', '--profile valkey-9', '--profile redis-8', '--durability async'],
  }),
  part('soak', 'six processes under kills, pauses, partitions and slot migrations (Linux)',
    'test/integration/soak/run.mjs', {
    release: ['--server mixed --rounds 1'],
    long: ['--profile redis-7.0', ...NEWER_PROFILES].map((profile) => `${profile} --server mixed --rounds 8`),
  }),

  part('up-faults-control', '`sextet fault` against Valkey behind nftables (root)',
    'test/conformance/faults/control/run.mjs', {
    release: [''],
    long: [],
  }),
  part('up-faults-reports', 'public bugs of cluster clients (downloads them)',
    'test/conformance/faults/reports/run.mjs', {
    release: [''],
    long: [],
  }),

  part('proxy-counters', 'counters through the proxy during failovers and a reshard',
    'test/conformance/proxy/counters.mjs', {
    release: ['--failovers 2 --slots 50'],
    long: ['', '--server real --failovers 10 --threads 2'],
  }),
  part('proxy-diff', 'the commands that the proxy parses or combines, and one server',
    'test/conformance/proxy/differential.mjs', {
    ci: ['--profile redis-7.0 --rounds 1 --shard 1/16'],
    release: ['--rounds 2 --shard 2/8'],
    long: ['', '--server real --seed 2'],
  }),
  part('proxy-redis-py', "redis-py's standalone tests through the proxy (downloads them)",
    'test/conformance/proxy/redis-py.mjs', { release: ['--profile redis-8 --protocol 3 --only scan,pipeline'] }),
  part('containers', 'clients behind NAT, in network namespaces (Linux)', 'test/integration/containers/nat.mjs', {
    release: ['--only compose --clients redis-cli'],
  }),
  part('metrics', 'the metrics port against promtool and redis_exporter', 'test/integration/containers/metrics.mjs', {
    release: [''],
  }),

  part('limits-memory', 'huge requests to a server with little memory', 'test/integration/limits/run.mjs', {
    release: ['--rounds 1 --requests 400 --seed 2', '--rounds 1'],
  }),
  part('limits-many', '150,000 repetitions of each repeatable argument', 'test/integration/limits/many.mjs', {
    release: ['--cases 6'],
  }),
  part('limits-heap', 'commands on large values with a small JavaScript heap', 'test/integration/limits/heap.mjs', {
    release: ['--heap 32 --size 400000 --cases 4'],
  }),

  part('sentinel-live', 'sentinels with client libraries, Redis and Valkey (downloads it)',
    'test/conformance/sentinel/live.mjs', {
    release: ['--only handover'],
    long: ['', '--only valkey'],
  }),

  part('copy-matrix', '`sextet copy` between all kinds of servers (downloads them)',
    'test/conformance/copy/matrix.mjs', {
    release: ['--pairs real:ours,ours:valkey,redis8:ours'],
    long: ['--huge', '--huge --scan'],
  }),
  part('copy-guarantees', 'the six guarantees of `sextet copy`, with real servers',
    ts('test/conformance/copy/guarantees.mjs'), {
    ci: ['--only 1-f'],
    release: ['--only 2-foreign,3-eviction,4-replica,5-silent,6-failover'],
    long: ['real', 'valkey', 'redis8', 'ours'].map((kind) => `--server ${kind}`),
  }),
  part('copy-memory', 'the memory of copy, compare, backup and restore with huge keys',
    'test/conformance/copy/memory.mjs', { release: ['--types string --only PSYNC'] }),
  part('copy-follow', '`sextet copy --follow` under writers, kills, failovers and reshards',
    'test/conformance/copy/follow.mjs', {
    release: ['--rounds 2'],
    long: ['', '--rounds 30 --source ours --target ours'],
  }),

  part('cli-lines', 'generated command lines with the shim and with three real clients',
    'test/conformance/shim/compare.mjs', {
    ci: ['--cases 60'],
    long: ['--client real', '--client valkey', '--client redis8'],
  }),
  part('cli-official', "the official suite's unit on redis-cli, with the shim", 'test/conformance/shim/official.mjs', {
    release: [''],
  }),
  withWorkers('tutorials', 'public tutorials, followed with redis-cli', 'test/conformance/tutorials/run.mjs', {
    release: ['--only terminals'],
  }),
  part('drop-in', 'launch scripts and tutorials with only the shims of an installed package',
    'test/integration/drop-in/run.mjs', {
    release: ['--only script'],
  }),
  // The README names these libraries, so a release runs all of them.
  part('packages', 'BullMQ, Celery, Redlock and others (downloads them)', 'test/integration/packages/run.mjs', {
    release: [''],
  }),
  part('check-advice', "the cluster check's advice, followed on three real shards",
    'test/integration/packages/check-advice.mjs', { release: ['--only ioredis'] }),
  part('api-calls', 'random calls that change a test cluster, and a model of its keys',
    'test/integration/api/random-calls.mjs', {
    ci: ['--seed 2 --runs 4 --steps 8'],
    release: ['--runs 60', '--runs 6 --steps 8 --isolation process'],
    long: ['--runs 300 --steps 20', '--runs 24 --isolation process'],
  }),
  part('explore', 'the verdicts of explore(), beside Redis behind a relay', 'test/integration/explore/run.mjs', {
    release: ['--only ioredis,lasting --cases 1'],
  }),
  part('leaks', 'the search for leaks, on published packages before and after their fixes',
    'test/integration/leaks/run.mjs', { release: ['--only pairs,correct --cases 1'] }),
  part('races', '`together` on packages before and after their fixes, and on correct programs',
    'test/integration/races/run.mjs', { release: ['--only pairs,correct --cases 1'] }),
  part('verdicts', 'the verdicts of explore() and race on broken and fixed programs',
    'test/integration/verdicts/run.mjs', {
    ci: ['--only http --cases 1 --seed 10'],
    release: ['--only http --cases 1 --seed 2'],
  }),
  part('explore-processes', 'exec --explore, and searches that a runner ends',
    'test/integration/explore/processes/run.mjs', {
    release: ['--only node'],
  }),
  part('runners', 'an installed package in Vitest, Jest, node:test, Mocha and pytest',
    'test/integration/runners/run.mjs', {
    release: ['--only tarball,git'],
    long: [],
  }),
  part('patched', 'the API for tests beside nock, msw and others that patch Node.js',
    'test/integration/patched/run.mjs', {
    ci: ['--only nock,msw'],
    release: ['--only features,unhooked,others'],
    long: [],
  }),

  // These download the real modules or redis-py's source package.
  part('modules-json', 'random JSON commands and dumps, beside RedisJSON',
    'test/conformance/modules/json-differential.mjs', {
    release: ['--commands 3000'],
  }),
  part('modules-redis-py', "redis-py's tests of JSON and the probabilistic types",
    'test/conformance/modules/redis-py.mjs', { release: ['--protocol 3'] }),
  part('modules-vectors', 'random arrays, series, vectors, shapes, beside Redis 8.8',
    'test/conformance/vectors/differential.mjs', {
    release: ['--cases 6 --seed 101'],
  }),
  part('modules-vector-recall', 'HNSW finds as much as in the real module, on many kinds of data',
    'test/conformance/vectors/recall.mjs', { release: ['--shard 1/16 --count 2000'] }),
  part('modules-vector-interop', 'vector sets and arrays move to and from Redis 8.8',
    'test/conformance/vectors/interop.mjs', { release: [''] }),
  part('modules-timeseries', 'time series move to and from the real module',
    'test/conformance/modules/timeseries.mjs', {
    release: [''],
  }),
  part('modules-suites', "other projects' tests of Redis 8's types (downloads them)",
    'test/conformance/modules/suites.mjs', { release: ['--sources redis-py --types timeseries,arrays'] }),
  part('modules-node-redis', "node-redis' JSON and Bloom clients during a failover",
    'test/conformance/modules/node-redis.mjs', { release: [''] }),

  part('formats', 'files, payloads and replication with Valkey and Redis 8', 'test/conformance/formats/exchange.mjs', {
    ci: ['--rounds 1 --commands 300 --own-profile'],
  }),
  part('mutations-profiles', 'a test fails for each profile row that is set back', 'test/mutation/profiles.mjs', {
    release: ['--shard 1/40'],
  }),
  part('mutations-sim', 'each simulation catches the faults that are seeded for it', '', {
    release: Object.entries(MUTATION_SAMPLES).map(([runner, row]) => `test/mutation/${runner} ${row}`),
    long: Object.keys(MUTATION_SAMPLES).map((runner) => `test/mutation/${runner}`),
  }),
  part('allocations', 'commands allocate nothing on the JavaScript heap', 'bench/server/allocations.mjs', {
    ci: ['--until INCR'],
  }),
  part('platform-macos', 'a launch script and the tests in an imitation of a Mac', 'test/platforms/macos.mjs', {
    release: ['test/integration/drop-in/run.mjs --only script'],
    long: [`${VITEST} --maxWorkers 1 --project unit --project e2e --project rest-e2e`],
  }),
  part('platform-runtimes', 'smoke test on Node 20 to 26, Bun and Deno (downloads them), and under Wine',
    'test/platforms/smoke.mjs', {
    release: ['runtimes'],
    long: ['wine'],
  }),
  part('platform-ioredis', 'sextet/ioredis with ioredis 4, 5 and 6 (downloads them)', 'test/platforms/ioredis.mjs', {
    release: ['4.28.5 5 6'],
  }),
  part('python-lint', 'ruff on all Python files, and mypy on the package', 'test/integration/pytest/lint.mjs', {
    ci: [''],
  }),
  part('release', 'a release to registries on loopback, and installs by name', ts('test/release/rehearsal/run.mjs'), {
    release: [''],
  }),
  part('words', 'only listed text equals that of the real programs (Linux x86-64)', 'test/release/words/run.mjs', {
    release: [''],
  }),
  part('matched-lines', 'sextet and Redis 7.0 print what launchers look for', 'test/release/words/matched-lines.mjs', {
    release: [''],
  }),
  part('platform-types', 'the types of each module match its JavaScript (downloads attw)', 'test/platforms/types.mjs', {
    release: [''],
  }),
  part('managed', 'public reports about ElastiCache, with their libraries (downloads them)',
    'test/integration/managed/run.mjs', {
    release: [''],
    long: [],
  }),
  part('upstash', "Upstash's and Vercel's clients on the REST endpoint (downloads them)",
    'test/integration/upstash/run.mjs', {
    release: [''],
  }),
  part('site', 'the site has no dead link and works in Chromium (downloads VitePress)', 'test/release/site.mjs', {
    release: [''],
  }),
  part('search', 'random schemas, writes and searches beside RediSearch', 'test/conformance/search/differential.mjs', {
    release: ['--rounds 40'],
  }),
  part('search-language', 'random queries and aggregations, beside the real module',
    'test/conformance/modules/search-language.mjs', { release: ['--commands 1500'] }),
  part('search-cluster', 'a cluster answers Search commands like one server', 'test/conformance/search/cluster.mjs', {
    long: ['--compat redis-7.0', '--compat valkey-9', '--compat redis-8'],
  }),
  part('hunt', 'a few seeds of each simulation, through `npm run hunt`', '--import tsx scripts/hunt.mjs', {
    release: ['--only sim --from 1000 --seeds 6 --jobs 1'],
    long: [],
  }),
  part('modules-search-storage', 'search indexes move to and from RediSearch',
    'test/conformance/modules/search-storage.mjs', { release: [''] }),
  part('search-suites', "redis-py's and RedisVL's tests of Search (downloads them)",
    'test/conformance/search/suites/run.mjs', { release: ['--only redis-py-resp3'] }),
];
