/**
 * Every test runner of the project, with the slice that `.ci/run` runs and the full-length form that
 * `npm run test:long` runs. `scripts/run-parts.mjs` executes this table.
 *
 * A command is the arguments of `node`, optionally after `NAME=value` environment variables. It must exit with 0 on
 * success, and end with the line `N passed, N failed` or with vitest's summary.
 *
 * Parts run side by side in CI, so they must not use fixed ports. `{a|b}` and `{1..8}` in a slice stand for one of
 * these values, which changes with the commit (scripts/rotation.mjs).
 *
 * @typedef {object} Part
 * @property {string} name
 * @property {string} about
 * @property {string[]} long the full-length commands
 * @property {{ seconds: number, commands: string[] }} [ci] the slice, and its mean duration beside another part
 * @property {number} [longestSeconds] the duration of the slice's longest share, if that is far above the mean
 * @property {boolean} [runsAlone] true if the slice must not share the machine with another part
 * @property {string} [noSlice] the reason why CI does not run the part
 */

/** One command per argument string. */
const commands = (program, variants) => variants.map((args) => `${program} ${args}`.trim());

/**
 * @param {{ ci?: [seconds: number, ...args: string[]], noSlice?: string, long?: string[] }} forms
 * @returns {Part}
 */
function part(name, about, program, { ci, noSlice, long = [''] } = {}) {
  const row = { name, about, long: commands(program, long) };
  if (ci === undefined) return { ...row, noSlice };
  const [seconds, ...variants] = ci;
  return { ...row, ci: { seconds, commands: commands(program, variants) } };
}

/** A part that runs an official suite. Its shares differ widely, because a unit cannot be split. */
const suite = (...args) => ({ ...part(...args), longestSeconds: 600 });
/** Up to twenty nodes with a node timeout of seconds. Beside another part they would fail over by themselves. */
const clusterSuite = (...args) => ({ ...suite(...args), runsAlone: true });

const VITEST = 'node_modules/vitest/vitest.mjs run';
const js = (path) => `test/conformance/${path}`;
const ts = (path) => `--import tsx test/conformance/${path}`;

/** Units of the profiles' suites whose tests are all in skip.txt. Their setup code would still run. */
const SKIPPED_UNITS = ['dual-channel-replication', 'replication-rdbchannel', 'replication-iothreads']
  .map((unit) => `integration/${unit}`)
  .join(',');
const forced = (program) => `SEXTET_FORCE_COMPACTION=1 ${program}`;
const NEWER_PROFILES = ['--profile valkey-9', '--profile redis-8'];

/** @type {Part[]} */
export const PARTS = [
  part('vitest', 'all Vitest files with all seeds and sizes', `SEXTET_LONG=1 ${VITEST}`, {
    // These files have tests that run only at full size.
    ci: [20, 'test/{e2e/cli/recovery|e2e/cli/up|e2e/embed/processes|sim/known}'],
  }),
  part('slow-unit', 'the simulations that `npm test` leaves out', `${VITEST} --project slow-unit`, {
    ci: [49, '--maxWorkers 1 --shard {1..6}/6'],
  }),
  part('kept-seeds', 'the seeds that once found a fault', `${VITEST} --project kept-seeds`, {
    // By the last digit of the seed.
    ci: [28, '-t seed.\\d*{0|1|2|3|4|5|6|7|8|9}\\b'],
  }),
  part('slow-e2e', 'the tools and clusters that `npm test` leaves out', `${VITEST} --project slow-e2e`, {
    ci: [33, '--shard {1..8}/8'],
  }),

  suite('official-spawned', 'the official suite starts its own servers', js('run.mjs --spawned'), {
    ci: [60, '--beyond-external --shard {1..40}/40'],
  }),
  suite('official-cluster-mode', 'the official suite against a one-node cluster', js('run.mjs --cluster-mode'), {
    ci: [17, '--shard {1..30}/30 --jobs 1'],
  }),
  clusterSuite('official-runtest-cluster', 'the official cluster suite, on twenty nodes', js('instances.mjs'), {
    ci: [45, '--server {ours|alternate} --shard {1..29}/29'],
    long: ['', '--server alternate'],
  }),
  suite('official-external', 'the official suite in external mode', js('run.mjs'), {
    ci: [16, '--shard {1..20}/20'],
  }),
  suite('official-sentinel', 'the official Sentinel suite, alone and mixed with Redis', js('sentinel/suite.mjs'), {
    ci: [25, '--shard {1..13}/13'],
    long: ['', '--sentinel alternate --server alternate', '--server real', '--tls'],
  }),
  part('official-tls', 'the official suite over TLS (needs tcl-tls)', js('run.mjs --spawned --tls'), {
    ci: [11, '--unit unit/tls,unit/auth --jobs 1'],
  }),
  part('harness-recovery', 'each official harness reports a failure and continues', js('harness-recovery.mjs'), {
    ci: [12, ''],
  }),

  suite('profile-official-external', 'the suites of Valkey and Redis 8 (downloads them)', js('profiles/run.mjs'), {
    ci: [18, '--profile {valkey-9|redis-8} --shard {1..30}/30'],
    long: NEWER_PROFILES,
  }),
  suite(
    'profile-official-spawned',
    'those suites start their own servers',
    js(`profiles/run.mjs --mode spawned --except ${SKIPPED_UNITS}`),
    {
      ci: [80, '--profile {valkey-9|redis-8} --shard {1..30}/30 --jobs 1'],
      long: NEWER_PROFILES,
    },
  ),
  clusterSuite('profile-official-cluster', 'their cluster units', js('profiles/run.mjs --mode cluster --jobs 1'), {
    ci: [80, '--profile valkey-9 --shard {1..30}/30', '--profile redis-8 --shard {1..14}/14'],
    long: NEWER_PROFILES,
  }),
  clusterSuite('profile-official-runtest-cluster', "Redis 8's cluster suite", js('instances.mjs --profile redis-8'), {
    ci: [45, '--shard {1..26}/26'],
  }),
  suite('profile-official-sentinel', 'the Sentinel suites of Valkey and Redis 8', js('sentinel/suite.mjs'), {
    ci: [25, '--profile {valkey-9|redis-8} --shard {1..15}/15'],
    long: NEWER_PROFILES,
  }),
  part('profile-diff', 'a million random commands against Valkey and Redis 8', js('differential/run.mjs'), {
    ci: [
      4,
      '--profile valkey-9 --cases 15',
      '--profile redis-8 --cases 15',
      '--profile valkey-9 --cases 10 --only SADD,SREM,SMEMBERS,SUNIONSTORE',
    ],
    long: ['--profile valkey-9 --cases 6667', '--profile redis-8 --cases 6667'],
  }),

  part('diff-commands', 'random commands: replies and keys', js('differential/run.mjs'), {
    ci: [6, '--cases 40', '--cases 20 --cluster'],
    long: ['--cases 2000', '--cases 1000 --cluster'],
  }),
  part('diff-stories', 'random sessions of several clients', js('differential/scenarios.mjs'), {
    ci: [14, '--cases 100'],
  }),
  part('diff-scripts', 'random Lua scripts', js('differential/scripts.mjs'), {
    // Seed 900000234 crashes Redis, so the case after it needs new servers.
    ci: [25, '--cases 50', '--seed 900000234 --cases 2'],
    long: ['--cases 2000 --limit 7200'],
  }),
  part('diff-refusals', 'scripts on replicas, out of memory, with the cluster down', js('differential/refusals.mjs'), {
    ci: [3, '--cases 4'],
  }),
  part('diff-endless', 'scripts that never end', js('differential/endless.mjs'), { ci: [2, '--cases 2'] }),
  part('diff-libraries', 'random values through cjson, cmsgpack, struct and bit', js('differential/libraries.mjs'), {
    ci: [2, '--cases 500'],
  }),
  part('diff-protocol', 'random and malformed RESP streams', js('streams.mjs'), { ci: [2, '--count 200'] }),

  part(
    'modules-probabilistic',
    'random BF, CF, CMS, TOPK and TDIGEST commands (downloads RedisBloom)',
    js('modules/probabilistic.mjs'),
    { ci: [2, '--cases 30'] },
  ),

  part('compaction-models', 'the model tests while all data keeps moving', forced(`${VITEST} --maxWorkers 1`), {
    ci: [20, 'test/keyspace/{types/s|types/hash types/list keyspace/database keyspace/expiry-index}'],
    long: ['test/keyspace/types keyspace/database keyspace/expiry-index test/persistence'],
  }),
  part('compaction-sim', 'the simulator while all data keeps moving', forced(VITEST), {
    ci: [20, 'test/sim/seeds/part-{1..4}'],
    long: ['test/sim/seeds test/sim/atomic-migration'],
  }),
  part('compaction-diff', 'random commands while all data keeps moving', forced(js('differential/run.mjs')), {
    ci: [6, '--cases 30 {--cluster|--profile valkey-9|--profile redis-8}'],
    long: ['--cluster', ...NEWER_PROFILES].map((args) => `--cases 1000 ${args}`),
  }),
  part('compaction-official', 'the official suite while all data keeps moving', forced(js('run.mjs')), {
    ci: [14, '--unit unit/{type/hash|type/stream-cgroups|type/set|multi|scan}'],
    // unit/type/incr asserts that a value keeps its address.
    long: ['--except unit/type/incr', '--spawned --except unit/type/incr'],
  }),

  part('rdb-round-trip', 'RDB files to redis-server and back', ts('rdb/round-trip.ts'), { ci: [6, '1'] }),
  part('rdb-libraries', 'function libraries in RDB files', ts('rdb/libraries.ts'), { ci: [4, ''] }),
  part('rdb-restore', 'forged RESTORE payloads: which server accepts which', ts('rdb/differential.ts'), {
    ci: [2, '1000'],
  }),
  part('rdb-fuzz', 'damaged RDB files, nodes.conf files and payloads', ts('rdb/fuzz.ts'), {
    ci: [7, 'file 500', 'conf 500', 'restore 500'],
    long: ['file 100000', 'conf 100000', 'restore 100000'],
  }),
  part('rdb-memory', 'the estimates of `sextet rdb` against MEMORY USAGE', ts('rdb/memory.ts'), { ci: [7, ''] }),

  part('aof-round-trip', 'append-only files to redis-server and back', ts('aof/round-trip.ts'), { ci: [13, '1'] }),
  part('aof-both-ways', 'the same between processes, with redis-check-aof', ts('aof/both-ways.mjs'), {
    ci: [7, '1'],
  }),
  part('aof-kills', 'SIGKILL under writers', js('aof/kills.mjs'), {
    ci: [3, '--rounds 2'],
    long: ['', '--fsync everysec'],
  }),
  part('up-stories', '`sextet up` after kills, copies, and removed or replaced files', js('up/run.mjs'), {
    ci: [
      25,
      '--story {kill,dump-rdb,git|kill-rdb,copy,user-off|nodes-conf,aof-switch,lagging|kill-standalone,dump,copy-quorum|successor,moved|dump-running,slow-disk,include,quiet-log,launcher|long-load,dump-empty}',
      '--macos --story frozen,orphans,foreground',
    ],
    long: ['--story all', '--macos --story all'],
  }),
  part('up-random', 'the same in random order, on each shape of `sextet up`', js('up/run.mjs'), {
    ci: [25, '--rounds 5 --shape {cluster|rdb|primaries|tls|quorum|standalone|replicated|sentinel}'],
    long: ['', '--seed 2 --macos'],
  }),
  part('aof-disk-full', 'a full tmpfs (needs permission to mount)', js('aof/disk-full.mjs'), { ci: [4, ''] }),

  part('replication-pairs', 'sextet and redis-server replicate each other', js('replication/run.mjs'), {
    ci: [26, '--only {pairs|chains,libraries|errands,moves}'],
  }),
  part('replication-stream', 'the replication stream of random commands', js('replication/stream-diff.mjs'), {
    ci: [15, '{--cases 8|--cases 2 --volatile}'],
    long: ['', '--volatile'],
  }),

  part('cluster-mixed', 'clusters of sextet and redis-server, managed with redis-cli', js('cluster/run.mjs'), {
    ci: [25, '--only {create,by-hand|mixed|moves|mend}'],
  }),
  part('cluster-cli', '`sextet cli --cluster` against redis-cli (Linux)', ts('cluster-cli/run.mjs'), {
    ci: [
      25,
      '--only {hosts|layouts,plans|repairs|reports|passwords,tls|safety|questions,claims,databases} ' +
        '--nodes {ours|real} --cases 6 --seed {1..3}',
    ],
    long: ['', '--nodes real', '--nodes real --profile valkey-9 --only safety'],
  }),
  part('cluster-gaps', 'gaps of the protocol that real servers share (downloads them)', js('cluster/gaps.mjs'), {
    ci: [14, '--cases 1 --only {voters|takeover|winner|epoch|retry|leftovers|imports}'],
  }),
  part('cluster-failovers', 'failovers under writers, accounting for each write', js('cluster/failovers/rounds.mjs'), {
    ci: [8, '--rounds 1'],
    long: ['', '--how failover', '--rounds 20 --tls --users'],
  }),
  part('cluster-workers', 'consumer groups while primaries are killed', js('cluster/failovers/workers.mjs'), {
    ci: [9, '--seconds 3'],
    long: ['', '--how failover'],
  }),
  part('cluster-resharding', 'slots move under writers', js('cluster/under-load.mjs'), {
    ci: [4, '--slots 30 --keys 200'],
    long: ['', '--kills'],
  }),
  part('cluster-modern', 'migration and replacement beside Valkey and Redis 8', js('cluster/modern/run.mjs'), {
    ci: [9, '--only {passwords --family valkey-9|bus --family redis-8}'],
  }),
  part('cluster-speed', 'the duration of `redis-cli --cluster reshard`', js('cluster/speed.mjs'), {
    ci: [5, '--slots 20 --keys 5 --rounds 1'],
    long: ['--keys 20'],
  }),
  part('linearizability', 'Porcupine checks histories of processes under faults (Go)', js('linearizability/run.mjs'), {
    ci: [20, '--rounds 3 --profile {valkey-9|redis-8}', '--rounds 1 --durability async'],
    long: ['--profile redis-7.0', '--profile valkey-9', '--profile redis-8', '--durability async'],
  }),
  part('soak', 'six processes under kills, pauses, partitions and slot migrations (Linux)', js('soak/run.mjs'), {
    ci: [35, '--rounds 4 --server mixed --seed 7 --profile {redis-7.0|valkey-9|redis-8}'],
    long: ['redis-7.0', 'valkey-9', 'redis-8'].flatMap((name) => [
      `--profile ${name}`,
      `--profile ${name} --server mixed`,
    ]),
  }),

  part('proxy-counters', 'counters through the proxy during failovers and a reshard', js('proxy/counters.mjs'), {
    ci: [10, '--failovers 1 --slots 20'],
    long: ['', '--server real --failovers 10 --threads 2'],
  }),
  part('proxy-sim', 'the proxy in the simulator, with clients that leave', 'bin/sextet.js sim --proxy', {
    ci: [12, '--seeds 6 --jobs 1'],
    long: ['--seeds 1500'],
  }),
  part('proxy-diff', 'the commands that the proxy parses or combines, and one server', js('proxy/differential.mjs'), {
    ci: [8, '--profile redis-7.0 --rounds 1 --shard {1..8}/8'],
    long: ['', '--server real --seed 2'],
  }),
  part('proxy-redis-py', "redis-py's standalone tests through the proxy (downloads them)", js('proxy/redis-py.mjs'), {
    ci: [21, '--profile redis-8 --protocol 3 --only acl,slowlog,client_,scan,zunion,zinter,config_,script'],
  }),
  part('containers', 'clients behind NAT, in network namespaces (Linux)', js('containers/nat.mjs'), {
    ci: [7, '--only compose --clients redis-cli'],
  }),
  part('metrics', 'the metrics port against promtool and redis_exporter', js('containers/metrics.mjs'), {
    ci: [9, ''],
  }),

  part('limits-memory', 'huge requests to a server with little memory', js('limits/run.mjs'), {
    ci: [3, '--rounds 1 --requests 400 --seed 2'],
  }),
  part('limits-many', '150,000 repetitions of each repeatable argument', js('limits/many.mjs'), {
    ci: [13, '--cases 6'],
  }),
  part('limits-heap', 'commands on large values with a small JavaScript heap', js('limits/heap.mjs'), {
    ci: [10, '--heap 32 --size 400000 --only {GEO|WATCH|SETUSER|DROPINDEX}'],
  }),

  part('sentinel-live', 'sentinels with client libraries, Redis and Valkey (downloads it)', js('sentinel/live.mjs'), {
    ci: [20, '--only handover,login,tie'],
    long: ['', '--only valkey'],
  }),
  part('sentinel-sim', 'Sentinel deployments in the simulator', 'bin/sextet.js sim --sentinel', {
    ci: [11, '--from 41 --seeds 20 --jobs 1'],
    long: ['--seeds 1000'],
  }),

  part('copy-matrix', '`sextet copy` between all kinds of servers (downloads them)', js('copy/matrix.mjs'), {
    ci: [9, '--servers real'],
    long: ['--huge', '--huge --scan'],
  }),
  part('copy-sim', '`sextet copy` in the simulator, against its six guarantees', 'bin/sextet.js sim --copy', {
    ci: [17, '--from {11|19} --seeds 8 --jobs 1'],
    long: ['--seeds 1000'],
  }),
  part('copy-guarantees', 'the six guarantees of `sextet copy`, with real servers', ts('copy/guarantees.mjs'), {
    ci: [16, '--only {1-f,1-same-b,1-key,2-,3-,4-r|5-no-events-acl,5-silent,6-fail,6-shut,second,delayed,read-}'],
    long: ['real', 'valkey', 'redis8', 'ours'].map((kind) => `--server ${kind}`),
  }),
  part('copy-memory', 'the memory of copy, compare, backup and restore with huge keys', js('copy/memory.mjs'), {
    ci: [9, '--mb 192 --limit 192 --types list --only PSYNC'],
  }),
  part('copy-follow', '`sextet copy --follow` under writers, kills, failovers and reshards', js('copy/follow.mjs'), {
    ci: [17, '--rounds 3'],
    long: ['', '--rounds 30 --source ours --target ours'],
  }),

  part('tutorials', 'public tutorials, followed with redis-cli', js('tutorials.mjs'), {
    ci: [28, '--only {passwords|pitfalls|terminals|guide}'],
  }),
  part('drop-in', 'launch scripts and tutorials with only the shims of an installed package', js('drop-in/run.mjs'), {
    ci: [45, '--only script', '--only {wheel|create-cluster|tutorials} --cases 1 --seed {1..5}'],
  }),
  part('packages', 'BullMQ, Celery, Redlock and others (downloads them)', js('packages/run.mjs'), {
    ci: [30, '--only {bullmq,redlock,rq|cluster|check-commands,check-jobs}'],
  }),
  part('check-advice', "the cluster check's advice, followed on three real shards", js('packages/check-advice.mjs'), {
    ci: [15, '--only {ioredis|node-redis|redis-py}'],
  }),
  part('explore', 'the verdicts of explore(), beside Redis behind a relay', js('explore/run.mjs'), {
    ci: [
      20,
      '--only {ioredis|node-redis|redis-py --cases 1|cluster --cases 1}',
      '--only {lasting|lasting-cluster --cases 1|exec --cases 1|alone --cases 2}',
    ],
  }),
  part('leaks', 'the search for leaks, on published packages before and after their fixes', js('leaks/run.mjs'), {
    ci: [12, '--only {pairs --cases 2|correct --cases 4|rq}'],
  }),
  part('races', '`together` on packages before and after their fixes, and on correct programs', js('races/run.mjs'), {
    ci: [20, '--only pairs,correct --cases 1 --seed {1..11}'],
  }),
  part('explore-processes', 'exec --explore, and searches that a runner ends', js('explore/processes/run.mjs'), {
    ci: [20, '--only {node,cluster|python|go|vitest,node-test|jest,mocha|pytest}'],
  }),
  part('runners', 'an installed package in Vitest, Jest, node:test, Mocha and pytest', js('runners/run.mjs'), {
    ci: [79, '--only slice'],
    long: ['--only tarball,git'],
  }),
  part('browser', 'the lab in Chromium', `SEXTET_BROWSER=1 ${VITEST}`, {
    // Of one file, the titles of one pattern; and one lesson on one screen.
    ci: [
      42,
      'test/e2e/lab/{page -t link|page -t ^(?!.*link).*the.*the|page -t ^(?!.*link)(?!.*the.*the)|exercise -t keyboard|exercise -t ^(?!.*keyboard)}',
      'test/e2e/lab/layout -t lesson.{1..16}.at.{1366|390}',
    ],
    long: ['test/e2e/lab/ test/e2e/cli/lab'],
  }),

  // These download the real modules or redis-py's source package.
  part('modules-json', 'random JSON commands and dumps, beside RedisJSON', js('modules/json-differential.mjs'), {
    ci: [4, '--commands 3000'],
  }),
  part('modules-redis-py', "redis-py's tests of JSON and the probabilistic types", js('modules/redis-py.mjs'), {
    ci: [10, '--protocol 3'],
  }),
  part('modules-vectors', 'random arrays, series, vectors, shapes, beside Redis 8.8', js('vectors/differential.mjs'), {
    ci: [5, '--cases 12 --seed 101'],
  }),
  part(
    'modules-vector-recall',
    'HNSW finds as much as in the real module, on many kinds of data',
    js('vectors/recall.mjs'),
    {
      ci: [8, '--shard {1..40}/40'],
    },
  ),
  part('modules-vector-interop', 'vector sets and arrays move to and from Redis 8.8', js('vectors/interop.mjs'), {
    ci: [14, ''],
  }),
  part('modules-timeseries', 'time series move to and from the real module', js('modules/timeseries.mjs'), {
    ci: [12, ''],
  }),
  part('modules-suites', "other projects' tests of Redis 8's types (downloads them)", js('modules/suites.mjs'), {
    ci: [18, '--sources redis-py'],
  }),
  part('modules-node-redis', "node-redis' JSON and Bloom clients during a failover", js('modules/node-redis.mjs'), {
    ci: [9, ''],
  }),

  part('formats', 'files, payloads and replication with Valkey and Redis 8', js('formats/exchange.mjs'), {
    ci: [8, '--rounds 1 --commands 300 --own-profile --servers {redis8|valkey}'],
  }),
  part('reference-servers', 'the launcher starts Valkey and Redis 8 (downloads them)', js('servers.mjs'), {
    ci: [2, ''],
  }),
  part('mutations-unit', 'the unit tests catch each seeded fault', 'test/mutation/faults.mjs', {
    ci: [23, '--shard {1..60}/60'],
  }),
  part('mutations-profiles', 'a test fails for each profile row that is set back', 'test/mutation/profiles.mjs', {
    ci: [16, '--shard {1..3}/3'],
  }),
  part('mutations-sim', 'the simulator catches each seeded fault', 'test/mutation/mutations.mjs', {
    ci: [12, '--shard {1..30}/30'],
  }),
  part('mutations-proxy', 'the simulator catches each seeded fault of the proxy', 'test/mutation/proxy-sim.mjs', {
    ci: [9, '--shard {1..8}/8'],
  }),
  part('mutations-search', 'the simulator catches each seeded fault of Search', 'test/mutation/search-sim.mjs', {
    ci: [12, '--shard {1..6}/6'],
  }),
  part('mutations-features', 'drawn seeds catch the faults of feature pairs', 'test/mutation/features-sim.mjs', {
    ci: [15, '--shard {1..9}/9'],
  }),
  part(
    'mutations-durable',
    'the simulator catches each removed rule of `durability quorum`',
    'test/mutation/durable-sim.mjs',
    {
      ci: [7, '--shard {1..27}/27'],
    },
  ),
  part('mutations-copy', 'the simulator catches each removed safeguard of `sextet copy`', 'test/mutation/copy.mjs', {
    ci: [18, '--shard {1..10}/10'],
  }),
  part('allocations', 'commands allocate nothing on the JavaScript heap', 'bench/allocations.mjs', {
    ci: [5, '--until INCR'],
  }),
  part('platform-macos', 'tests with real processes in an imitation of a Mac', 'test/platforms/macos.mjs', {
    ci: [35, `${VITEST} --project e2e --project rest-e2e --shard {1..6}/6`],
    long: [`${VITEST} --project unit --project e2e --project rest-e2e`, js('drop-in/run.mjs --only script')],
  }),
  part('platform-wine', 'smoke test with Node for Windows under Wine', 'test/platforms/smoke.mjs wine', {
    noSlice: 'Wine is too large to install on every run. test/server/windows-files.test.ts imitates the file system.',
  }),
  part('platform-runtimes', 'smoke test on Node 20 to 26, Bun and Deno (downloads them)', 'test/platforms/smoke.mjs', {
    ci: [14, 'runtimes --quick {node@22.6.0|bun@1.5.0|deno@2.9.6}'],
    long: ['runtimes'],
  }),
  part('platform-ioredis', 'sextet/ioredis with ioredis 4, 5 and 6 (downloads them)', 'test/platforms/ioredis.mjs', {
    ci: [6, '{4.31.0|5.2.4|6.2.0}'],
  }),
  part('platform-newest-node', 'smoke test with the newest Node', 'test/platforms/smoke.mjs newest-node', {
    ci: [11, '--quick'],
  }),
  part('pytest-plugin', 'the wheel of the pytest plugin in a fresh virtual environment', js('pytest/run.mjs'), {
    ci: [14, '--only {example|plugin|api|faults|together|recipes|command}'],
  }),
  part('python-lint', 'ruff on all Python files, and mypy on the package', js('pytest/lint.mjs'), { ci: [15, ''] }),
  part('release', 'a release to registries on loopback, and installs by name', ts('release/run.mjs'), {
    ci: [95, '--only {npm|pypi|site}'],
  }),
  part('words', 'only listed text equals that of the real programs (Linux x86-64)', js('words/run.mjs'), {
    ci: [12, ''],
  }),
  part('matched-lines', 'sextet and Redis 7.0 print what launchers look for', js('words/matched-lines.mjs'), {
    ci: [6, ''],
  }),
  part('guides', 'the examples of the manual print what it shows', ts('guides/run.mjs'), {
    ci: [20, '--cases 9 --seed {1..30}'],
  }),
  part('platform-types', 'the types of each module match its JavaScript (downloads attw)', 'test/platforms/types.mjs', {
    ci: [7, ''],
  }),
  part('upstash', "Upstash's and Vercel's clients on the REST endpoint (downloads them)", js('upstash/run.mjs'), {
    ci: [5, ''],
  }),
  part('examples', 'the projects in examples/, with the tarball or the wheel', js('examples/run.mjs'), {
    ci: [30, '--only {node|django|go|nextjs-dev}'],
  }),
  part('site', 'the site has no dead link and works in Chromium (downloads VitePress)', js('site.mjs'), {
    ci: [50, ''],
  }),
  part('search', 'random schemas, writes and searches beside RediSearch', js('search/differential.mjs'), {
    ci: [10, '--rounds 100'],
  }),
  part(
    'search-language',
    'random queries and aggregations, beside the real module',
    js('modules/search-language.mjs'),
    {
      ci: [7, '--commands 1500'],
    },
  ),
  part('search-cluster', 'a cluster answers Search commands like one server', js('search/cluster.mjs'), {
    ci: [11, '--rounds 4 --reshard 100'],
    long: ['--compat redis-7.0', '--compat valkey-9', '--compat redis-8'],
  }),
  part('durable-sim', '`durability quorum` in a simulated cluster', 'bin/sextet.js sim --durability quorum', {
    ci: [10, '--seeds 8 --jobs 1'],
    long: ['--seeds 2000'],
  }),
  part('hunt', 'the simulations and fuzzers in turn, from a fixed seed', '--import tsx scripts/hunt.mjs', {
    ci: [18, '--only sim,diff-commands --from {1..12}000 --seeds 6 --jobs 1'],
    long: ['--from 1000000 --seeds 600'],
  }),
  part('search-sim', 'Search in a simulated cluster', 'bin/sextet.js sim --search', {
    ci: [13, '--seeds 3 --jobs 1'],
    long: ['--seeds 300'],
  }),
  part('modules-search-storage', 'search indexes move to and from RediSearch', js('modules/search-storage.mjs'), {
    ci: [15, ''],
  }),
  part('search-suites', "redis-py's and RedisVL's tests of Search (downloads them)", js('search/suites/run.mjs'), {
    ci: [30, '--only {redis-py-resp2|redis-py-resp3|redisvl}'],
  }),
  part('search-frameworks', 'Redis OM, LangChain.js and LangGraph (downloads them)', js('examples/run.mjs'), {
    ci: [20, '--only search'],
    long: ['--only search'],
  }),
];

/** The parts of one row check related things, so CI runs one of them per commit. */
export const TURNS = [
  ['release', 'runners', 'site'],
  ['packages', 'check-advice', 'examples', 'leaks', 'races'],
  ['search-suites', 'search-frameworks'],
  ['proxy-redis-py', 'modules-suites'],
  ['proxy-sim', 'durable-sim', 'search-sim'],
  ['sentinel-sim', 'copy-sim'],
  ['mutations-copy', 'mutations-features'],
  ['mutations-profiles', 'mutations-search'],
  ['mutations-proxy', 'mutations-durable'],
  ['vitest', 'slow-e2e'],
  ['official-cluster-mode', 'official-external'],
  ['sentinel-live', 'official-sentinel'],
  ['profile-official-runtest-cluster', 'profile-official-cluster'],
  ['diff-stories', 'diff-scripts'],
  ['compaction-models', 'compaction-sim'],
  ['aof-both-ways', 'aof-round-trip'],
  ['cluster-failovers', 'cluster-workers'],
  ['soak', 'linearizability'],
  ['containers', 'metrics'],
  ['limits-heap', 'limits-many'],
  ['copy-matrix', 'copy-memory'],
  ['copy-guarantees', 'copy-follow'],
  ['tutorials', 'guides'],
  ['explore', 'explore-processes', 'pytest-plugin'],
  ['modules-timeseries', 'modules-search-storage', 'modules-vector-interop'],
  ['platform-runtimes', 'platform-newest-node'],
  ['platform-ioredis', 'platform-types'],
];
