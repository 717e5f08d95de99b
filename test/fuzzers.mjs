/**
 * The fuzzers of `npm run hunt`. Each row is one batch of a few seconds, as the arguments of `node`, with
 * SEED in the place of its first seed. A batch uses fewer than `SEEDS_PER_BATCH` seeds.
 */
export const SEEDS_PER_BATCH = 10_000;

const js = (path, args) => `${path} ${args} --seed SEED`;
const ts = (path, args) => `--import tsx ${path} ${args} SEED`;

/** @type {Record<string, string>} */
export const FUZZERS = {
  'diff-commands': js('test/conformance/differential/run.mjs', '--cases 60'),
  'diff-cluster': js('test/conformance/differential/run.mjs', '--cases 40 --cluster'),
  'diff-valkey-9': js('test/conformance/differential/run.mjs', '--cases 60 --profile valkey-9'),
  'diff-redis-8': js('test/conformance/differential/run.mjs', '--cases 60 --profile redis-8'),
  'diff-stories': js('test/conformance/differential/scenarios.mjs', '--cases 40'),
  'diff-scripts': js('test/conformance/differential/scripts.mjs', '--cases 25'),
  'diff-libraries': js('test/conformance/differential/libraries.mjs', '--cases 1000'),
  'diff-protocol': js('test/conformance/differential/streams.mjs', '--count 400'),
  'diff-proxy': js('test/conformance/proxy/differential.mjs', '--profile redis-7.0 --rounds 1'),
  'diff-replication': js('test/conformance/replication/stream-diff.mjs', '--cases 2'),
  'diff-formats': js('test/conformance/formats/exchange.mjs', '--rounds 1 --commands 300 --own-profile'),
  'diff-restore': ts('test/conformance/rdb/differential.ts', '2000'),
  'diff-rdb': ts('test/conformance/rdb/round-trip.ts', '1'),
  'diff-aof': ts('test/conformance/aof/round-trip.ts', '1'),
  'diff-json': js('test/conformance/modules/json-differential.mjs', '--commands 5000'),
  'diff-probabilistic': js('test/conformance/modules/probabilistic.mjs', '--cases 60'),
  'diff-vectors': js('test/conformance/vectors/differential.mjs', '--cases 12'),
  'diff-search': js('test/conformance/search/differential.mjs', '--rounds 60'),
  'diff-search-language': js('test/conformance/modules/search-language.mjs', '--commands 1000'),
  'diff-search-cluster': js('test/conformance/search/cluster.mjs', '--rounds 3 --reshard 100'),
  'api-calls': js('test/integration/api/random-calls.mjs', '--runs 12'),
  'api-calls-process': js('test/integration/api/random-calls.mjs', '--runs 1 --steps 8 --isolation process'),
};
