/**
 * The fuzzers of `npm run hunt`. Each row is one batch of a few seconds, as the arguments of `node`, with
 * SEED in the place of its first seed. A batch uses fewer than `SEEDS_PER_BATCH` seeds.
 */
export const SEEDS_PER_BATCH = 10_000;

const js = (path, args) => `test/conformance/${path}.mjs ${args} --seed SEED`;
const ts = (path, args) => `--import tsx test/conformance/${path}.ts ${args} SEED`;

/** @type {Record<string, string>} */
export const FUZZERS = {
  'diff-commands': js('differential/run', '--cases 60'),
  'diff-cluster': js('differential/run', '--cases 40 --cluster'),
  'diff-valkey-9': js('differential/run', '--cases 60 --profile valkey-9'),
  'diff-redis-8': js('differential/run', '--cases 60 --profile redis-8'),
  'diff-stories': js('differential/scenarios', '--cases 40'),
  'diff-scripts': js('differential/scripts', '--cases 25'),
  'diff-libraries': js('differential/libraries', '--cases 1000'),
  'diff-protocol': js('streams', '--count 400'),
  'diff-proxy': js('proxy/differential', '--profile redis-7.0 --rounds 1'),
  'diff-replication': js('replication/stream-diff', '--cases 2'),
  'diff-formats': js('formats/exchange', '--rounds 1 --commands 300 --own-profile'),
  'diff-restore': ts('rdb/differential', '2000'),
  'diff-rdb': ts('rdb/round-trip', '1'),
  'diff-aof': ts('aof/round-trip', '1'),
  'diff-json': js('modules/json-differential', '--commands 5000'),
  'diff-probabilistic': js('modules/probabilistic', '--cases 60'),
  'diff-vectors': js('vectors/differential', '--cases 12'),
  'diff-search': js('search/differential', '--rounds 60'),
  'diff-search-language': js('modules/search-language', '--commands 1000'),
  'diff-search-cluster': js('search/cluster', '--rounds 3 --reshard 100'),
  'api-calls': js('api/random-calls', '--runs 12'),
  'api-calls-process': js('api/random-calls', '--runs 1 --steps 8 --isolation process'),
};
