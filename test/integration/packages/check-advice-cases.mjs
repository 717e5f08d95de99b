/**
 * Programs before and after following the advice of the cluster check. check-advice.mjs runs them.
 *
 * A program gets a client, and two keys that are on different shards. With the advice `tag`, the second run gets the
 * keys that the report suggests. `after` defaults to `before`.
 */
export const KEYS = ['user:1:name', 'user:1:cart'];

const each = (redis, commands) => Promise.all(commands.map((args) => redis.call(args)));
const increments = (keys) => keys.map((key) => ['INCRBY', key, '1']);
const INCREMENT_BOTH = "return {redis.call('INCR', KEYS[1]), redis.call('INCR', KEYS[2] or ARGV[1])}";
const script = (declaredCount) => (redis, keys) => redis.call(['EVAL', INCREMENT_BOTH, `${declaredCount}`, ...keys]);
const transaction = (redis, keys) => redis.batch(increments(keys), true);
const separately = (redis, keys) => each(redis, increments(keys));

/** The cases of a command that treats each key separately. Writes are compared by what `read` returns. */
function splittable(name, { values = [], last = [], write = ['SET', '7'], read = 'GET', server } = {}) {
  const program = (partsOf) => async (redis, keys) => {
    await each(
      redis,
      keys.map((key) => write.toSpliced(1, 0, key)),
    );
    const commandOf = (part) => [name, ...part.flatMap((key) => [key, ...values]), ...last];
    const replies = await each(redis, partsOf(keys).map(commandOf));
    const merged = typeof replies[0] === 'number' ? replies.reduce((a, b) => a + b) : [...new Set(replies.flat())];
    return [
      merged,
      await each(
        redis,
        keys.map((key) => [read, key]),
      ),
    ];
  };
  const before = program((keys) => [keys]);
  return [
    { name, advice: ['tag'], server, before },
    { name, advice: ['split'], server, before, after: program((keys) => keys.map((key) => [key])) },
  ];
}

const sorting = (prefix, sort) => async (redis) => {
  await redis.call(['RPUSH', `${prefix}:ids`, 'a', 'b']);
  await redis.call(['SET', `${prefix}:a`, '2']);
  await redis.call(['SET', `${prefix}:b`, '1']);
  return sort(redis, prefix);
};
const inServer = (redis, prefix) => redis.call(['SORT', `${prefix}:ids`, 'BY', `${prefix}:*`]);

async function inClient(redis, prefix) {
  const ids = await redis.call(['LRANGE', `${prefix}:ids`, '0', '-1']);
  const weights = await each(
    redis,
    ids.map((id) => ['GET', `${prefix}:${id}`]),
  );
  return ids.toSorted((a, b) => weights[ids.indexOf(a)] - weights[ids.indexOf(b)]);
}

const listing = (list) => async (redis, keys) => {
  await separately(redis, keys);
  return (await list(redis)).flat().sort();
};

/** A script that fails halfway has already written its first key, so the retry increments that key twice. */
const whileMigrating =
  (run) =>
  async (redis, _, { moveKey, endMigration }) => {
    const keys = ['{q}:a', '{q}:b'];
    await separately(redis, keys);
    await moveKey(keys[1]);
    const result = await run(redis, keys).catch(() => null);
    await endMigration();
    return result ?? run(redis, keys);
  };

async function inSecondDatabase(redis, keys) {
  await separately(redis, keys);
  return each(
    redis,
    keys.map((key) => ['MOVE', key, '0']),
  );
}

const JSON_KEYS = { write: ['JSON.SET', '$', '7'], read: 'JSON.GET', server: 'redis-8' };

export const CASES = [
  ...['MGET', 'DEL', 'UNLINK', 'EXISTS', 'TOUCH'].flatMap((name) => splittable(name)),
  ...splittable('MSET', { values: ['8'] }),
  ...splittable('JSON.MGET', { ...JSON_KEYS, last: ['$'] }),
  ...splittable('JSON.MSET', { ...JSON_KEYS, values: ['$', '8'] }),
  ...splittable('TS.MADD', { write: ['TS.CREATE'], read: 'TS.GET', values: ['1', '8'], server: 'redis-8' }),
  { name: 'MULTI', advice: ['tag'], before: transaction },
  { name: 'MULTI', advice: ['separate'], before: transaction, after: separately },
  {
    name: 'WATCH',
    advice: ['tag'],
    async before(redis, [a, b]) {
      await redis.batch(increments([b]), true, a);
      // If the first EXEC went to another node, `a` is still watched, and this write aborts the next transaction.
      await separately(redis, [a]);
      return transaction(redis, [a]);
    },
  },
  { name: 'EVAL', advice: ['tag'], before: script(2) },
  { name: 'a key in ARGV', advice: ['declare', 'tag'], before: script(1), after: script(2) },
  { name: 'an open slot', advice: ['declare'], before: whileMigrating(script(1)), after: whileMigrating(script(2)) },
  {
    name: 'a pipeline',
    advice: ['concurrent'],
    before: (redis, keys) => redis.batch(increments(keys), false),
    after: separately,
    worksWith: 'redis-py',
    reportedOnlyWith: 'ioredis',
  },
  { name: 'SORT', advice: ['sort-in-client'], before: sorting('s', inServer), after: sorting('s', inClient) },
  ...['valkey-9', 'redis-8'].map((server) => ({
    name: 'SORT',
    advice: ['sort-tag'],
    server,
    before: sorting('s', inServer),
    after: sorting('{s}', inServer),
  })),
  {
    name: 'a second database',
    advice: ['key-prefix'],
    async before(redis, keys) {
      await separately(redis, keys);
      await redis.call(['SELECT', '1']);
      return separately(redis, keys);
    },
    after: (redis, keys) =>
      separately(redis, keys).then(() =>
        separately(
          redis,
          keys.map((key) => `one:${key}`),
        ),
      ),
  },
  {
    name: 'a second database',
    advice: ['cluster-databases'],
    server: 'valkey-9',
    before: (redis, keys) => redis.call(['SELECT', '1']).then(() => inSecondDatabase(redis, keys)),
    after: inSecondDatabase,
    afterOn: { server: 'valkey-9 with two databases', database: 1 },
    refusedBy: 'redis-py',
  },
  {
    name: 'a no-cluster script',
    advice: ['standalone'],
    before: (redis, [key]) => redis.call(['EVAL', '#!lua flags=no-cluster\nreturn 1', '1', key]),
    afterOn: { server: 'standalone' },
  },
  {
    name: 'KEYS',
    advice: ['every-primary'],
    before: listing((redis) => redis.call(['KEYS', '*'])),
    after: listing((redis) => redis.primaries(['KEYS', '*'])),
  },
];
