/** The option `leaks` of explore(). The part `leaks` tries it on published packages. */
import { Cluster, Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { explore, startCluster, startServer } from '../../src/package/start.js';
import { captureReports } from './explore-output.js';

captureReports();

async function setUp(options = {}) {
  const server = await startServer({ data: { settings: 'kept' }, ...options });
  onTestFinished(() => server.close());
  const connect = (options = {}) => {
    const client = new Redis(server.url, options).on('error', () => {});
    onTestFinished(() => client.disconnect());
    return client;
  };
  const client = connect();
  await client.ping();
  const report = (step, options = {}) => {
    let n = 0;
    return explore(server, () => step(++n), { leaks: true, timeoutMs: 60_000, ...options }).then(
      ({ text }) => text,
      ({ code, message }) => `${code}: ${message}`,
    );
  };
  return { server, client, connect, report };
}

test('keys, subscriptions and connections are reported by pattern, and the data stays', async () => {
  const { server, connect, report } = await setUp();
  const text = await report(async (n) => {
    const client = connect({ db: 3 });
    await client.set(`cart:${n}\u001b:items`, 1);
    await client.set(`session:${n}`, 1, 'EX', 600);
    await client.psubscribe('news.*');
    await client.subscribe('alerts');
  });
  expect(text.match(/^.*(?=: 12, 18, 24, 30$)/gm)).toEqual([
    'Keys without a TTL (cart:*:items)',
    'Subscriptions (alerts)',
    'Subscriptions (PSUBSCRIBE)',
    'Connections (last command: SUBSCRIBE)',
  ]);
  expect(text).toMatch(/^EXPLORE_FAILED: .* found 4 leaks/);
  expect(text).not.toContain('\u001b');
  expect(await server.command('INFO', 'keyspace')).toContain('db3:keys=60');
});

test('a rule accepts only its pattern, and IDs that look like words are counted together', async () => {
  const { client, report } = await setUp();
  const step = (n) => client.mset(`order:${n}`, 1, `user:${'a'.repeat(n)}:cart`, 1);
  const text = await report(step, { leaks: 10, accept: ['keys order:*', 'keys other:*'] });
  expect(text).toMatch(/found 1 leak\..*\(user:\*:\*\): 4, 6, 8, 10\n {2}Example: user:a+:cart/s);
  expect(text).toContain("No leak matches 'keys other:*'");
  await client.flushall();
  expect(await report(step, { leaks: 10, accept: ['keys order:*', 'keys user:*:*'] })).toMatch(/no leak.*Accepted/s);
});

test('growth that ends at a limit passes with twice as many runs', async () => {
  const { client, report } = await setUp();
  expect(await report((n) => client.set(`job:${n % 50}`, 1), { leaks: 100 })).toContain('found no leak');
});

test('the connections of a fixed pool are no leak', async () => {
  const { connect, report } = await setUp();
  const pool = Array.from({ length: 6 }, () => connect());
  await Promise.all(pool.map((client) => client.ping()));
  expect(await report((n) => pool[n].get('a'), { leaks: 5 })).toContain('found no leak');
});

test('a cleanup that the function does not await is no leak', async () => {
  const { server, client, report } = await setUp();
  const step = async (n) => {
    await client.set(`job:${n}`, 1);
    if (n === 30) setTimeout(() => server.command('FLUSHALL'), 100);
  };
  expect(await report(step)).toContain('found no leak');
});

test('a cluster counts each key once', async () => {
  const cluster = await startCluster({ replicas: 1 });
  onTestFinished(() => cluster.close());
  const client = new Cluster(cluster.addresses);
  onTestFinished(() => client.disconnect());
  let n = 0;
  const search = explore(cluster, () => client.set(`job:${n++}`, 1), { leaks: true, timeoutMs: 60_000 });
  await expect(search).rejects.toThrow('(job:*): 12, 18, 24, 30');
});

test('a search that cannot find a leak says why', async () => {
  const { client, report } = await setUp();
  expect(await report(() => client.set('job:1', 1))).toContain('only if each run uses new IDs');
  expect(await report(() => {})).toMatch(/^EXPLORE_FAILED: .* sent no command/);
  expect(await report(async () => expect(await client.incr('n')).toBe(1))).toMatch(/failed in run 2.*earlier ones/);
  for (const options of [{ faults: ['lost-reply'] }, { check() {} }, { leaks: 4 }, { accept: ['job:*'] }])
    expect(await report(() => {}, options)).toMatch(/^INVALID_OPTION/);
});

test('keys that are one word each are counted together', async () => {
  const { client, report } = await setUp();
  expect(await report((n) => client.set('a'.repeat(n), 1), { leaks: 10 })).toMatch(/\(\*\): 5, 7, 9, 11\n.*: a+\n/);
});

test('a growing collection is a leak, unless it is trimmed or expires', async () => {
  const { client, report } = await setUp();
  const step = async (n) => {
    await client.multi().hset('hash', n, 1).rpush('list', n).sadd('set', n).zadd('zset', n, n).exec();
    await client.multi().lpush('recent', n).ltrim('recent', 0, 9).sadd('today', n).expire('today', 600).exec();
    await client.multi().xadd('events', 'MAXLEN', 1000, '*', 'n', n).hset(`order:${n}`, 'total', 1).exec();
  };
  const text = await report(step, { accept: ['keys order:*', 'elements zset'] });
  expect(text).toMatch(/found 3 leaks.*Accepted 'elements zset'/s);
  for (const key of ['hash', 'list', 'set']) expect(text).toContain(`of keys without a TTL (${key}): 12, 18, 24, 30`);
});

/** Runs every program, each on the key that has its name, and returns the keys that are reported. */
async function leakingKeys(programs: Record<string, (n: number) => string[]>) {
  const { client, report } = await setUp({ compat: 'redis-8', modules: 'all' });
  const text = await report(async (n) => {
    for (const [key, program] of Object.entries(programs))
      for (const line of program(n)) await client.call(...line.split(' ').map((word) => (word === 'K' ? key : word)));
  });
  expect(text).toMatch(/ran the function 30 times/);
  return [...text.matchAll(/ without a TTL \((.*)\):/g)].map(([, key]) => key).sort();
}

const withGroup = (n: number, ...lines: string[]) => [...(n === 1 ? ['XGROUP CREATE K g $ MKSTREAM'] : []), ...lines];
const numbers = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i);
/** Reaches a new maximum between any two samples, as random numbers do in one search of 60. */
const randomLooking = (n: number) => (n % 5 === 0 ? n * 100 : n);

test.each<Record<string, (n: number) => string[]>>([
  {
    stream: () => ['XADD K * maxlen 5'],
    unacknowledged: (n) => withGroup(n, 'XADD K MAXLEN 3 * a 1', 'XREADGROUP GROUP g c STREAMS K >'),
    consumers: (n) => withGroup(n, `XGROUP CREATECONSUMER K g c${n}`),
    groups: (n) => [`XGROUP CREATE K g${n} $ MKSTREAM`],
    appended: () => ['APPEND K 1'],
    rewritten: (n) => [`SET K ${numbers(0, n)}`],
    sometimes: (n) => (n % 3 === 0 ? ['APPEND K line'] : []),
    bitmap: (n) => [`SETBIT K ${n * 100} 1`],
    uneven: (n) => [`APPEND K ${'x'.repeat(n === 15 ? 5000 : 40)}`],
  },
  {
    json: (n) => ['JSON.SET K $ {"a":[]} NX', `JSON.ARRAPPEND K $.a ${n}`],
    series: (n) => [`TS.ADD K ${n} 1`],
    bloom: (n) => [`BF.ADD K ${n}`],
    cuckoo: (n) => [`CF.ADD K ${n}`],
    vectors: (n) => [`VADD K VALUES 2 1 ${n} e${n}`],
    suggestions: (n) => [`FT.SUGADD K word${n} 1`],
    array: (n) => [`ARSET K ${n} v`],
  },
  {
    field: (n) => [`HSET K name ann history ${numbers(0, n)}`],
    besideExpiring: (n) => [`HSET K history ${numbers(0, n)}`, `HSETEX K EX 600 FIELDS 1 f${n} 1`],
    listElement: (n) => ['DEL K', `RPUSH K head ${numbers(0, n)}`],
    member: (n) => ['DEL K', `SADD K ${numbers(0, n)}`],
    scored: (n) => ['DEL K', `ZADD K 1 ${numbers(0, n)}`],
    arrayElement: (n) => [`ARSET K 500 ${numbers(0, n)}`],
    entry: (n) => [`XADD K MAXLEN 1 * history ${numbers(0, n)}`],
    trimmedFirst: (n) => ['XADD K * a 1', ...(n === 1 ? ['XTRIM K MAXLEN 0'] : [])],
    trimmedLater: (n) => ['XADD K * a 1', ...(n === 20 ? ['XTRIM K MAXLEN 1000'] : [])],
    noLongerTrimmed: (n) => [`XADD K ${n < 15 ? 'MAXLEN 1000 ' : ''}* a 1`],
  },
])('a growing value of any type is a leak %#', async (programs) => {
  expect(await leakingKeys(programs)).toEqual(Object.keys(programs).sort());
});

test.each(['redis-8', 'valkey-9'])(
  'hash fields with a TTL are no leak under %s, but the others are',
  async (compat) => {
    const { client, report } = await setUp({ compat });
    const setExpiring = (key, field) => client.call('HSETEX', key, 'EX', 600, 'FIELDS', 1, field, 1);
    const text = await report(async (n) => {
      await client.hset('sessions', 'version', 1);
      for (const key of ['sessions', 'mixed', `user:${n}`]) await setExpiring(key, n);
      await client.hset('mixed', `kept${n}`, 1);
    });
    expect(text).toMatch(/found 1 leak.*\(mixed\): 12, 18, 24, 30/s);
  },
);

test('a value of any type that has a limit is no leak', async () => {
  const leaking = await leakingKeys({
    capped: () => ['XADD K NOMKSTREAM MAXLEN ~ 10000 * a 1', 'XADD K maxlen ~ 10000 * a 1'],
    trimmed: () => ['XADD K * a 1', 'XTRIM K MINID ~ 5'],
    trimmedSometimes: (n) => ['XADD K * a 1', ...(n % 13 === 0 ? ['XTRIM K MAXLEN 1000'] : [])],
    fieldCounters: (n) => numbers(0, 20).map((i) => `HINCRBY K f${i} ${Math.round(1.5 ** n)}`),
    listCounters: (n) => [
      'DEL K',
      `RPUSH K ${Array(20)
        .fill(Math.round(1.5 ** n))
        .join(' ')}`,
    ],
    replacedField: (n) => [`HSET K f ${'x'.repeat(n % 2 === 0 ? n * 10 : 5)}`],
    expiringField: (n) => ['HSET K kept 1', `HSETEX K EX 600 FIELDS 1 history ${numbers(0, n)}`],
    lastMessages: (n) => [`LPUSH K ${'x'.repeat(n % 3 === 0 ? n * 10 : 5)}`, 'LTRIM K 0 4'],
    longerIds: (n) => [...numbers(7 * n, 7 * n + 7).map((id) => `LPUSH K order:${id}`), 'LTRIM K 0 79'],
    longerEntries: (n) => numbers(7 * n, 7 * n + 7).map((id) => `XADD K MAXLEN 80 * order order:${id}`),
    seats: (n) => [...(n === 1 ? [`RPUSH K${' free'.repeat(100)}`] : []), `LSET K ${n} taken-by-customer-${n}`],
    names: (n) => [...(n === 1 ? [`RPUSH K${' -'.repeat(100)}`] : []), `LSET K ${n} ${'x'.repeat(randomLooking(n))}`],
    inScript: () => [`EVAL redis.call('xadd',KEYS[1],'MAXLEN','~',1e4,'*','a',1) 1 K`],
    consumed: (n) =>
      withGroup(n, `XADD K ${n} a 1`, 'XREADGROUP GROUP g c STREAMS K >', `XACK K g ${n}`, `XDEL K ${n}`),
    counter: (n) => [`INCRBY K ${Math.round(1.5 ** n)}`],
    float: () => ['INCRBYFLOAT K 0.1'],
    counters: (n) => [`SET K ${[n * 4, n * 5, n * 7]}`],
    replaced: (n) => [`SET K ${'x'.repeat(n % 2 === 0 ? n * 10 : 5)}`],
    lastTwenty: (n) => [`SET K ${numbers(Math.max(0, n - 20), n).map((id) => `event-number-${id}`)}`],
    active: (n) => [`SETBIT K ${randomLooking(n)} 1`],
    levels: (n) => [`BITFIELD K SET u8 #${randomLooking(n)} 1`],
    expiring: () => ['APPEND K line', 'EXPIRE K 600'],
    visitors: (n) => [`PFADD K ${n}`],
    json: () => ['JSON.SET K $ {"n":0} NX', 'JSON.NUMINCRBY K $.n 7'],
    series: (n) => [`TS.ADD K ${n} 1 RETENTION 60000`],
    bloom: (n) => [`BF.INSERT K CAPACITY 1000 NONSCALING ITEMS ${n}`],
    cuckoo: (n) => [`CF.ADD K ${n}`, `CF.DEL K ${n}`],
    top: (n) => [...(n === 1 ? ['TOPK.RESERVE K 100'] : []), `TOPK.ADD K ${n}`],
    digest: (n) => [...(n === 1 ? ['TDIGEST.CREATE K'] : []), `TDIGEST.ADD K ${n}`],
  });
  expect(leaking).toEqual([]);
});

test.each([
  ['keeps shrinking is no leak', 1000, /found no leak.*'elements jobs' grew, but was still shrinking/s],
  ['stops shrinking is a leak', 1, /found 1 leak/],
])('a backlog that %s', { timeout: 60_000 }, async (_, pops, expected) => {
  const { server, client, report } = await setUp();
  let worker: NodeJS.Timeout;
  let left = pops;
  onTestFinished(() => clearInterval(worker));
  const step = async (n) => {
    await client.rpush('jobs', ...Array(1000).fill(n));
    if (n === 5) worker = setInterval(() => left-- > 0 && server.command('LPOP', 'jobs'), 100);
  };
  expect(await report(step, { leaks: 5 })).toMatch(expected);
});
