/**
 * The writes of the soak. Every key stays small, so that growing memory means a leak.
 *
 * A ledger is a key to which each write adds a unique ID with a command that is not idempotent. An ID that occurs twice
 * was applied twice. The other writes cover the remaining types, and the commands that a primary rewrites for replicas.
 */

const list = { read: (key) => ['LRANGE', key, 0, -1], idsOf: (reply) => reply };
const repeated = (pairs) => pairs.flatMap((id, i) => (i % 2 === 0 ? Array(Number(pairs[i + 1])).fill(id) : []));

const LEDGERS = {
  list: { ...list, write: (key, id) => [['RPUSH', key, id]] },
  script: { ...list, write: (key, id) => [['EVAL', "return redis.call('LPUSH', KEYS[1], ARGV[1])", 1, key, id]] },
  multi: { ...list, write: (key, id) => [['MULTI'], ['RPUSH', key, id], ['EXPIRE', key, 86_400], ['EXEC']] },
  string: {
    write: (key, id) => [['APPEND', key, `${id} `]],
    read: (key) => ['GET', key],
    idsOf: (reply) => reply.trim().split(' '),
  },
  hash: { write: (key, id) => [['HINCRBY', key, id, 1]], read: (key) => ['HGETALL', key], idsOf: repeated },
  zset: {
    write: (key, id) => [['ZINCRBY', key, 1, id]],
    read: (key) => ['ZRANGE', key, 0, -1, 'WITHSCORES'],
    idsOf: repeated,
  },
  stream: {
    write: (key, id) => [['XADD', key, '*', 'id', id]],
    read: (key) => ['XRANGE', key, '-', '+'],
    idsOf: (entries) => entries.map(([, [, id]]) => id),
  },
};

/** The most recent generations of each ledger are kept, so that a fault also meets older writes. */
export const GENERATIONS = 3;

export function ledgersOf(tag, generation) {
  return Object.entries(LEDGERS).map(([name, ledger]) => ({ ...ledger, key: `${tag}ledger:${name}:${generation}` }));
}

const atomic = (...commands) => [['MULTI'], ...commands, ['EXEC']];
const text = (r, max) => `${'v'.repeat(r(max))}${r(1000)}`;
const FIELDS = ['f0', 'f1', 'f2', 'f3'];

// `t` is a hash tag, and `r(n)` draws an integer below n. A row that creates its key first may get an error for that.
// biome-ignore format: a table
const CORE = [
  (t, r) => [['SET', `${t}string`, text(r, 20_000), 'EX', 3600 + r(1000)]],
  (t, r) => [['SET', `${t}volatile${r(4)}`, text(r, 50), 'PX', 1 + r(300)]],
  (t, r) => [['SETRANGE', `${t}string`, r(300), 'xyz']],
  (t, r) => [['MSET', `${t}counter`, r(1000), `${t}float`, r(10)]],
  (t) => [['INCR', `${t}counter`]],
  (t) => [['INCRBYFLOAT', `${t}float`, '0.1']],
  (t, r) => [['SETBIT', `${t}bits`, r(4000), r(2)]],
  (t, r) => [['BITFIELD', `${t}bits`, 'INCRBY', 'u8', r(4000), 3]],
  (t, r) => [['PFADD', `${t}hll`, r(5000), r(5000)]],
  (t, r) => [['GEOADD', `${t}geo`, r(170), r(80), `place${r(20)}`]],
  (t, r) => atomic(['LPUSH', `${t}list`, text(r, 1000), r(100)], ['LTRIM', `${t}list`, 0, 30]),
  (t) => [['LMOVE', `${t}list`, `${t}list`, 'LEFT', 'RIGHT']],
  (t) => [['BLPOP', `${t}list`, '0.01']],
  (t, r) => [['HSET', `${t}hash`, `f${r(50)}`, text(r, 70)]],
  (t, r) => [['HDEL', `${t}hash`, `f${r(50)}`]],
  (t, r) => [['SADD', `${t}set`, `m${r(50)}`, r(50), r(50)]],
  (t, r) => [['SPOP', `${t}set`, 1 + r(2)]],
  (t, r) => [['ZADD', `${t}zset`, r(1000) / 8, `m${r(50)}`, r(10), 'm'.repeat(60 + r(6))]],
  (t) => [['ZPOPMIN', `${t}zset`]],
  (t) => [['ZUNIONSTORE', `${t}union`, 2, `${t}zset`, `${t}set`]],
  (t) => [['COPY', `${t}hash`, `${t}copy`, 'REPLACE']],
  (t, r) => atomic(
    ['XGROUP', 'CREATE', `${t}stream`, 'group', 0, 'MKSTREAM'],
    ['XADD', `${t}stream`, 'MAXLEN', 20, '*', 'f', text(r, 50)],
    ['XREADGROUP', 'GROUP', 'group', `c${r(3)}`, 'STREAMS', `${t}stream`, '>'],
    ['XAUTOCLAIM', `${t}stream`, 'group', `c${r(3)}`, 0, 0, 'COUNT', 3],
  ),
  (t, r) => [['PEXPIRE', `${t}${['copy', 'union', 'geo'][r(3)]}`, 1 + r(300)]],
  (t, r) => [['UNLINK', `${t}${['string', 'list', 'hash', 'set', 'zset', 'bits', 'hll'][r(7)]}`]],
];

// biome-ignore format: a table
const FIELD_TTLS = [
  (t, r) => [['HSETEX', `${t}fields`, 'EX', 3600 + r(1000), 'FIELDS', 1, FIELDS[r(4)], text(r, 70)]],
  (t, r) => [['HPEXPIRE', `${t}fields`, 1 + r(300), 'FIELDS', 1, FIELDS[r(4)]]],
  (t, r) => [['HSET', `${t}fields`, FIELDS[r(4)], r(100)]],
];

// biome-ignore format: a table
const MODULES = [
  (t, r) => atomic(
    ['JSON.SET', `${t}json`, '$', '{"n":0,"list":[]}', 'NX'],
    ['JSON.NUMINCRBY', `${t}json`, '$.n', 1],
    ['JSON.ARRINSERT', `${t}json`, '$.list', 0, r(1000)],
    ['JSON.ARRTRIM', `${t}json`, '$.list', 0, 20],
  ),
  (t, r) => [['BF.ADD', `${t}bloom`, r(500)]],
  (t, r) => [['CF.ADDNX', `${t}cuckoo`, r(200)]],
  (t, r) => atomic(['CMS.INITBYDIM', `${t}cms`, 50, 3], ['CMS.INCRBY', `${t}cms`, r(100), 1]),
  // With a decay below 1, each node would draw its own random numbers.
  (t, r) => atomic(['TOPK.RESERVE', `${t}topk`, 3, 8, 7, 1], ['TOPK.ADD', `${t}topk`, r(20)]),
  (t, r) => atomic(['TDIGEST.CREATE', `${t}tdigest`], ['TDIGEST.ADD', `${t}tdigest`, r(1000)]),
];

export function writesOf({ profile, hasModules }) {
  return [...CORE, ...(profile === 'redis-7.0' ? [] : FIELD_TTLS), ...(hasModules ? MODULES : [])];
}

/** The reads that compare two copies of a key. A digest omits expiry times, consumer groups and module values. */
export function readsOf(key) {
  const name = key.slice(key.indexOf('}') + 1);
  const digest = ['DEBUG', 'DIGEST-VALUE', key];
  // biome-ignore format: a table
  const special = {
    stream: [digest, ['XPENDING', key, 'group']],
    fields: [['HMGET', key, ...FIELDS], ['HPEXPIRETIME', key, 'FIELDS', FIELDS.length, ...FIELDS]],
    json: [['JSON.GET', key]],
    bloom: [['DUMP', key]],
    cuckoo: [['DUMP', key]],
    cms: [['DUMP', key]],
    topk: [['TOPK.LIST', key, 'WITHCOUNT']],
    tdigest: [['TDIGEST.RANK', key, 1000], ['TDIGEST.MAX', key]],
  };
  return [['PEXPIRETIME', key], ...(special[name] ?? [digest])];
}
