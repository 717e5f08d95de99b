/**
 * Broken and fixed programs, with the verdict that a search must reach. Evidence of a bug fails a search. A search that
 * could not have seen one warns, and is not complete. A failure that only the search's own timing caused is no race.
 *
 * A row's `search` takes a context and the name of a variant. A variant has a verdict, and may have a pattern for the
 * report. explore-oracle.test.ts runs the rows without `isSlow`, and test/integration/verdicts runs all.
 *
 * A row with `strict` also runs with that option of `explorePairs`. The object has the variants that then differ.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';

const INCREMENT = "if redis.call('INCR', KEYS[1]) == 1 then redis.call('EXPIRE', KEYS[1], 600) end";
const LOST_TTL = /has lost its TTL/;

/** `verify` gets the count and whether the key lacks a TTL. */
const limiter =
  (verify, newKey = () => 'hits') =>
  ({ server, clients, explore }, variant) =>
    explore(async ({ together }) => {
      const key = newKey();
      const hit = {
        broken: async (redis) => ((await redis.exists(key)) ? redis.incr(key) : redis.set(key, 1, 'EX', 600)),
        fixed: (redis) => redis.eval(INCREMENT, 1, key),
      }[variant];
      await server.command('SET', key, 5, 'EX', 600);
      await together(...clients.map((redis) => () => hit(redis)));
      verify(await server.command('GET', key), (await server.command('TTL', key)) === -1);
    });

/** Races two requests, whose `select` sends SELECTs on a table that never changes. */
async function withSelects({ clients, postgres, explore }, request, verify) {
  const db = await postgres();
  await db.query(`DROP TABLE IF EXISTS settings, stock CASCADE;
    CREATE TABLE stock (n int); INSERT INTO stock VALUES (0);
    CREATE VIEW shelf AS SELECT n FROM stock; CREATE TABLE settings AS SELECT generate_series(1, 8) AS id`);
  async function select(count = 4) {
    for (let id = 1; id <= count; id++) await db.query('SELECT id FROM settings WHERE id = $1', [id]);
  }
  return explore(async ({ together }) => {
    await db.query('UPDATE stock SET n = 0');
    const shared = { owners: 0 };
    await together(...clients.map((redis) => () => request({ redis, db, select, shared })));
    await verify?.((await db.query('SELECT n FROM stock')).rows[0].n);
  });
}

/** Each adds 1 to a value in two steps. No result and no state shows it. */
const LOST_UPDATES = {
  string: [/key n: 1, serially 2/, (r) => r.get('n'), (r, n) => r.set('n', n, 'EX', 60)],
  'JSON text': [
    /key doc\.n: 1, serially 2/,
    async (r) => JSON.parse(await r.get('doc'))?.n,
    (r, n) => r.set('doc', JSON.stringify({ n, id: randomUUID() })),
  ],
  hash: [/key h \(n\): 1, serially 2/, (r) => r.hget('h', 'n'), (r, n) => r.hset('h', { n, [randomUUID()]: 1 })],
  list: [/key l\[\]: 1, 1, serially 1, 2/, (r) => r.llen('l'), (r, n) => r.rpush('l', n)],
  set: [/key s \(2\): not written, serially 2/, (r) => r.scard('s'), (r, n) => r.sadd('s', n)],
  'sorted set': [/key z \(a\)\.score: 1, serially 2/, (r) => r.zscore('z', 'a'), (r, n) => r.zadd('z', n, 'a')],
  stream: [/key x\.n: 1, 1, serially 1, 2/, (r) => r.xlen('x'), (r, n) => r.xadd('x', '*', 'n', n)],
};

/** Races `act` with itself. The state shows only that it has run. */
const unseen = ({ clients: [redis], explorePairs }, act, options) =>
  explorePairs({
    actions: { act: () => redis.set('ran', 1).then(() => act(redis)) },
    state: () => redis.get('ran'),
    depth: 1,
    ...options,
  });

export const ORACLE = [
  ...Object.entries(LOST_UPDATES).map(([type, [pattern, read, write]]) => ({
    name: `a pair that loses an update of a ${type}`,
    variants: { broken: ['incomplete', pattern] },
    strict: { broken: ['fails', pattern] },
    search: (context) =>
      unseen(context, async (redis) => void (await write(redis, Number((await read(redis)) ?? 0) + 1))),
    isSlow: type !== 'JSON text',
  })),
  {
    name: 'a pair that loses a debit in database 1',
    variants: {
      broken: ['incomplete', /database 1, key user:7 \(balance\): 70, serially 40/],
      fixed: ['complete'],
      'ignore user:*': ['complete'],
      'ignore balance': ['complete'],
      'accept * (assertion: act+act wrong value)': ['complete', /accepted/],
    },
    strict: { broken: ['fails', /'\* \(assertion: act\+act wrong value\)'/] },
    async search(context, variant) {
      const redis = context.connect({ db: 1 });
      await redis.hset('user:7', { balance: 100, name: 'ann' });
      async function debit() {
        if (variant === 'fixed') await redis.hincrby('user:7', 'balance', -30);
        else await redis.hset('user:7', 'balance', (await redis.hget('user:7', 'balance')) - 30);
      }
      const [, option, value] = /(\w+) (.*)/.exec(variant) ?? [];
      return unseen(context, debit, option && { [option]: [value] });
    },
    isSlow: true,
  },
  {
    name: 'a pair that leaves two keys as after different orders',
    variants: { broken: ['incomplete', /key (status|copy): '\w+', serially/], fixed: ['complete'] },
    strict: { broken: ['fails', /wrong value/] },
    search(context, variant) {
      const decide = (redis, to) => async () => {
        await redis.set('ran', 1);
        if (variant === 'fixed') await redis.mset('status', to, 'copy', to);
        else await redis.set('status', to).then(() => redis.set('copy', to));
      };
      const [a, b] = context.clients;
      return unseen(context, null, { actions: { approve: decide(a, 'yes'), reject: decide(b, 'no') } });
    },
    isSlow: true,
  },
  {
    name: 'a correct pair',
    variants: {
      'with a clock that ticks during the search': ['complete', /stored values that vary: .*key order:\* \(at\)/],
      'after FLUSHALL': ['complete'],
      'with a long list': ['incomplete', /Did not compare the values of: key log \(too large\)/],
    },
    strict: {},
    async search(context, variant) {
      const { server, clients } = context;
      await server.command('RPUSH', 'log', ...Array(variant.includes('long') ? 10_001 : 1).fill('x'));
      let runs = 0;
      const setup = () => ++runs && variant.includes('FLUSHALL') && clients[1].flushall();
      async function order(redis) {
        await redis.hset(`order:${randomUUID()}`, { n: await redis.incr('orders'), at: Math.floor(runs / 8) });
        await redis.rpush('log', randomUUID());
        // Only a race makes the two callers fall into different windows.
        const lag = (await redis.llen('log')) - (await redis.incr('done'));
        await redis.set(`limit:${1e9 + 100 * runs + lag}`, 1, 'EX', 60);
      }
      return unseen(context, order, { setup });
    },
  },
  {
    name: 'a pair in which both callers get the number 1',
    variants: { ticket: ['fails', /second winner/], invoice: ['warns'], remaining: ['warns'], cached: ['warns'] },
    strict: Object.fromEntries(['invoice', 'remaining', 'cached'].map((name) => [name, ['fails', /second winner/]])),
    search: (context, field) =>
      unseen(context, async (redis) => ({ [field]: Number(await redis.get('n').finally(() => redis.incr('n'))) + 1 })),
    isSlow: true,
  },
  {
    name: 'a pair that fails in a race',
    variants: { once: ['incomplete', /failed once, but did not replay/], always: ['fails', /error: changed/] },
    strict: {},
    search(context, variant) {
      let failures = 0;
      return unseen(context, async (redis) => {
        const isStale = Number(await redis.get('n')) + 1 !== (await redis.incr('n'));
        if (isStale && (variant === 'always' || failures++ === 0)) throw new Error('changed');
      });
    },
  },
  {
    name: 'a pair in which both callers get a one-time token',
    variants: { broken: ['fails', /redeem\+redeem returned/], fixed: ['complete'] },
    strict: {},
    search: ({ clients: [redis], explorePairs }, variant) =>
      explorePairs({
        setup: () => redis.set('token', randomUUID()),
        actions: {
          redeem: () =>
            variant === 'fixed' ? redis.getdel('token') : redis.get('token').finally(() => redis.del('token')),
        },
        state: () => redis.exists('token'),
      }),
  },
  {
    name: 'a pair that sends HINCRBY and returns HGETALL',
    variants: {
      broken: ['fails', /'\* \(assertion: add\+add wrong state\)'/],
      fixed: ['warns', /A\.n: '2', serially '1'/],
      '* (assertion: add+add odd reply)': ['complete'],
      '* (assertion: add+add returned)': ['complete', /^(?!.*No failed case)/s],
    },
    strict: {},
    search({ clients: [redis], explorePairs }, variant) {
      const state = () => redis.hgetall('cart');
      const write = async () =>
        variant === 'broken'
          ? redis.hset('cart', 'n', Number((await state()).n ?? 0) + 1)
          : redis.hincrby('cart', 'n', 1);
      const accept = variant.startsWith('*') ? [variant] : [];
      return explorePairs({ actions: { add: () => write().then(state) }, state, accept, depth: 1 });
    },
  },
  ...['busy', false, { status: 409 }].map((refusal) => ({
    name: `a pair whose lock answers ${JSON.stringify(refusal)}`,
    variants: { broken: ['fails', /wrong state/], fixed: ['warns', /odd reply/] },
    strict: {},
    search({ clients: [redis], explorePairs }, variant) {
      async function buy() {
        if (variant === 'broken') await redis.incr('sold');
        if (!(await redis.set('lock', 1, 'NX'))) return refusal;
        await redis.multi().incr('sold').del('lock').exec();
        return 'bought';
      }
      return explorePairs({ actions: { buy }, state: () => redis.get('sold'), depth: 1 });
    },
  })),
  {
    name: 'a pair in which both callers find what they delete',
    variants: { userLogout: ['warns'], unfollow: ['warns'], 'read and delete': ['fails', /second winner/] },
    strict: { userLogout: ['fails', /second winner/], unfollow: ['fails', /second winner/] },
    search: ({ clients: [redis], explorePairs }, name) =>
      explorePairs({
        setup: () => redis.set('key', 'value'),
        actions: { [name]: () => redis.get('key').finally(() => redis.del('key')) },
        state: () => redis.exists('key'),
        depth: 1,
      }),
  },
  {
    name: 'a pair whose wrong state is accepted',
    variants: { 'with a new exception': ['fails', /add\+add error: changed\)/], alone: ['complete', /accepted/] },
    strict: {},
    search({ clients: [redis], explorePairs }, variant) {
      async function add() {
        const before = await redis.get('n');
        if ((await redis.getset('n', Number(before) + 1)) !== before && variant !== 'alone') throw new Error('changed');
      }
      const accept = ['* (assertion: add+add wrong state)'];
      return explorePairs({ actions: { add }, state: () => redis.get('n'), accept, depth: 1 });
    },
  },
  {
    name: 'a pair whose state reads the wrong key',
    variants: { broken: ['incomplete', /No action changed 'state'/], fixed: ['complete'] },
    strict: {},
    search: ({ clients: [redis], explorePairs }, variant) =>
      explorePairs({
        actions: { toggle: () => redis.bitfield('flag', 'INCRBY', 'u1', 0, 1) },
        state: () => redis.getbit(variant === 'fixed' ? 'flag' : 'other', 0),
      }),
  },
  {
    name: 'EXISTS then INCR, asserting the TTL and then the count',
    variants: { broken: ['fails', /no TTL/], fixed: ['complete', /Left out/] },
    search: limiter((count, lacksTtl) => {
      assert(!lacksTtl, 'no TTL');
      assert.equal(count, '7');
    }),
  },
  {
    name: 'EXISTS then INCR, asserting only the count',
    variants: { broken: ['fails', LOST_TTL], fixed: ['complete'] },
    search: limiter((count) => assert(count === '7', 'wrong count')),
  },
  {
    name: 'EXISTS then INCR on a random key, with one assertion for both',
    variants: { broken: ['fails'], fixed: ['complete'] },
    search: limiter((...state) => assert.deepEqual(state, ['7', false]), randomUUID),
  },
  {
    name: 'EXISTS then INCR, without an assertion',
    variants: { broken: ['fails', LOST_TTL], fixed: ['complete'] },
    search: limiter(() => {}),
  },
  {
    name: 'GET then GET of a cache, asserting the values and then the hits',
    variants: { broken: ['fails', /no value/], fixed: ['complete', /Left out/] },
    async search({ server, clients: [redis], explore }, variant) {
      await server.command('SET', 'page', 'cached', 'EX', 600);
      const read = {
        broken: async () => ((await redis.get('page')) ? redis.get('page') : 'loaded'),
        fixed: async () => (await redis.get('page')) ?? 'loaded',
      }[variant];
      return explore(async ({ together }) => {
        const [pages] = await together(async () => [await read(), await read()]);
        assert(!pages.includes(null), 'no value');
        assert.equal(pages[0], 'cached');
        assert.equal(pages[1], 'cached');
      });
    },
  },
  {
    name: 'a TTL that one of the serial orders removes',
    variants: { fixed: ['complete'] },
    search: ({ clients: [a, b], explore }) =>
      explore(({ together }) =>
        together(
          () => a.set('k', 1),
          () => b.set('k', 1, 'EX', 60),
        ),
      ),
  },
  {
    name: 'requests that read and renew a session',
    variants: { broken: ['fails', /null/], fixed: ['complete', /Left out/] },
    async search({ server, clients, explore }, variant) {
      await server.command('SET', 'session', 'ann', 'EX', 86_400);
      const request = (redis) => async () => {
        if (!(await redis.exists('session'))) return 401;
        if (variant === 'broken') (await redis.get('session')).trim();
        await redis.expire('session', 86_400);
        return 200;
      };
      return explore(async ({ together }) => {
        const [a, b] = await together(...clients.map(request));
        assert.equal(a, 200);
        assert.equal(b, 200);
      });
    },
  },
  {
    name: 'a session that the assertions need too',
    variants: { fixed: ['complete', /Left out expiry@2, expiry@3/] },
    async search({ server, clients: [redis], explore }) {
      await server.command('SET', 'session', 'ann', 'EX', 86_400);
      const request = async () => (await redis.get('session')) && redis.expire('session', 86_400).then(() => 200);
      return explore(async ({ together }) => {
        assert.deepEqual(await together(request), [200]);
        assert.equal(await request(), 200);
      });
    },
  },
  {
    name: 'results that no serial order gives, without an assertion',
    variants: { broken: ['warns', /add an assertion/], accepted: ['complete'], fixed: ['complete'] },
    search({ clients, explore }, variant) {
      const claim = (redis) => async () =>
        variant === 'fixed' ? redis.set('k', 1, 'NX') : (await redis.exists('k')) || redis.set('k', 1);
      const accept = variant === 'accepted' ? ['race (assertion: unusual end)'] : [];
      return explore(({ together }) => together(...clients.map(claim)), { accept });
    },
  },
  {
    name: 'a search that cannot see a bug',
    variants: {
      'bypassed relay': ['incomplete', /No actor used the relay/],
      'state that is not reset': ['incomplete', /runs differ/],
      'fault without a case': ['incomplete', /'expiry' applies to none/],
      'skipped assertions': ['incomplete', /skipped the assertions/],
    },
    async search({ server, clients: [redis], connect, explore }, variant) {
      if (variant === 'skipped assertions')
        return explore(() => connect({ retryStrategy: null }).incr('n'), { mayFail: true });
      if (variant === 'bypassed relay') await server.relay({ host: '127.0.0.1', port: server.port });
      let runs = 0;
      const actor = () => (variant === 'state that is not reset' && runs++ === 0 ? redis.get('n') : redis.incr('n'));
      const options = variant === 'fault without a case' ? { faults: ['race', 'expiry'] } : {};
      return explore(({ together }) => together(actor), options);
    },
  },
  {
    name: 'an actor that sleeps 50 ms for a subscriber',
    variants: { sleeps: ['fails', /Z \(worker\).*wait for the effect/s] },
    async search({ clients: [redis, listener], explore }) {
      let hasHeard = false;
      await listener.on('message', () => (hasHeard = true)).subscribe('news');
      const announce = () =>
        redis
          .publish('news', 1)
          .then(() => sleep(50))
          .then(() => hasHeard);
      return explore(async ({ together }) => {
        hasHeard = false;
        assert.deepEqual(await together(announce), [true]);
      });
    },
    isSlow: true,
  },
  ...[40, 500].map((ms) => ({
    name: `a subscriber whose job waits ${ms} ms`,
    variants: { fixed: ['complete'], ...(ms > 40 && { 'in memory': ['complete'], broken: ['fails', /came back/] }) },
    async search({ server, clients: [redis, listener], connect, explore }, variant) {
      const worker = connect();
      let sent;
      async function job() {
        const order = await worker.get('order');
        await sleep(ms);
        if (variant === 'in memory') sent = order;
        else await worker.set('mail', order);
      }
      await listener.on('message', () => job().catch(() => {})).subscribe('jobs');
      const steps = [() => redis.set('order', 1), () => redis.publish('jobs', 1)];
      if (variant === 'broken') steps.reverse();
      return explore(
        async ({ together }) => {
          sent = null;
          await together(() => steps[0]().then(steps[1]));
          assert.equal(sent ?? (await server.command('GET', 'mail')), '1');
        },
        { depth: 1 },
      );
    },
    isSlow: ms > 40,
  })),
  {
    name: 'a pair whose jobs wait 450 ms',
    variants: { fixed: ['complete'] },
    strict: {},
    async search({ clients: [redis, listener], connect, explorePairs }) {
      const worker = connect();
      const job = () => sleep(450).then(() => worker.incr('sent'));
      await listener.on('message', () => job().catch(() => {})).subscribe('jobs');
      const actions = { order: () => redis.publish('jobs', 1) };
      return explorePairs({ actions, state: () => redis.get('sent'), depth: 1 });
    },
    isSlow: true,
  },
  {
    name: 'BullMQ with concurrency 5, and a job that waits 40 ms',
    variants: { broken: ['fails', /Z \(worker\).*'1' !== '2'/s], fixed: ['passes'] },
    async search({ server, clients, connect, load, atEnd, explore }, variant) {
      const { Queue, Worker } = load('bullmq');
      const redis = connect();
      async function job() {
        const count = Number(await redis.get('sent'));
        await sleep(40);
        await (variant === 'fixed' ? redis.incr('sent') : redis.set('sent', count + 1));
      }
      const worker = new Worker('mail', job, { connection: connect({ maxRetriesPerRequest: null }), concurrency: 5 });
      atEnd(() => worker.close(true));
      const queues = clients.map((connection) => new Queue('mail', { connection }));
      await Promise.all([worker, ...queues].map((each) => each.waitUntilReady()));
      return explore(
        async ({ together }) => {
          await together(...queues.map((queue) => async () => void (await queue.add('mail', {}))));
          assert.equal(await server.command('GET', 'sent'), '2');
        },
        { depth: 1 },
      );
    },
    isSlow: true,
  },
  {
    name: "Celery's prefork worker, in Python",
    variants: { broken: ['fails', /Z \(worker\).*no order/s], fixed: ['passes'] },
    search: ({ python }, variant) => python('celery_job', variant),
    isSlow: true,
  },
  {
    name: 'EXISTS then INCR, in Python',
    variants: { broken: ['fails', LOST_TTL], fixed: ['complete'], 'bypassed relay': ['incomplete'] },
    search: ({ python }, variant) => python('limiter', variant),
    isSlow: true,
  },
  {
    name: 'only SQL, with eight unrelated SELECTs around the read of a view',
    variants: { broken: ['fails', /\nrace@11B: /], fixed: ['complete', /Skipped/] },
    search: (context, variant) =>
      withSelects(
        context,
        async ({ db, select }) => {
          await select();
          const [{ n }] = (await db.query('SELECT n FROM shelf')).rows;
          await select();
          await db.query(`UPDATE stock SET n = ${variant === 'fixed' ? 'n' : n} + 1`);
        },
        (n) => assert.equal(n, 2),
      ),
    isSlow: true,
  },
  {
    name: 'eight unrelated SELECTs before four commands',
    variants: { fixed: ['complete', /ran [1-4]\d\d cases/] },
    search: (context) =>
      withSelects(context, async ({ redis, select }) => {
        await select(8);
        for (const key of 'abcd') await redis.incr(key);
      }),
    isSlow: true,
  },
  {
    name: 'skipped orders, whose outcomes all occur in the other orders',
    variants: { fixed: ['complete', /Skipped/] },
    async search(context) {
      async function outcomesOf(column) {
        const [outcomes, seen] = [new Set(), []];
        async function request({ redis, db, select }) {
          const read = async (table) => (await db.query(`SELECT ${column} AS n FROM ${table}`)).rows[0].n;
          const first = await read('shelf');
          await (column === 'n' ? select(1) : read('(SELECT 1 AS n) AS one'));
          await db.query('UPDATE stock SET n = $1', [first + 1]);
          seen[context.clients.indexOf(redis)] = [first, await redis.incr('turn'), await read('stock')];
        }
        return { ...(await withSelects(context, request, (n) => outcomes.add(`${seen} ${n}`))), outcomes };
      }
      // A SELECT with an unknown function is never skipped.
      const [all, some] = [await outcomesOf('abs(n)'), await outcomesOf('n')];
      assert(some.cases < all.cases);
      assert.deepEqual(some.outcomes, all.outcomes);
      return some;
    },
    isSlow: true,
  },
  {
    name: 'a lock whose owners are counted in a variable, between SELECTs',
    variants: { broken: ['fails', /\nrace@3B,race@10A: /], fixed: ['complete'] },
    search: (context, variant) =>
      withSelects(context, async ({ redis, select, shared }) => {
        if (await redis.exists('lock')) return;
        if (!(await redis.set('lock', 1, 'NX')) && variant === 'fixed') return;
        await select(2);
        assert.equal(++shared.owners, 1);
        await select(1);
        shared.owners--;
        await select(2);
        await redis.del('lock');
      }),
    isSlow: true,
  },
];

/** `passes` is for workers whose own timers shift the steps, so that the search may be complete or not. */
const VERDICTS = {
  fails: ({ failures }) => failures?.length > 0,
  complete: ({ complete, text, hasWarned }) => complete && /was complete/.test(text) && !hasWarned,
  warns: ({ complete, text, hasWarned }) => complete && /was complete/.test(text) && hasWarned,
  incomplete: ({ complete, text, hasWarned }) => complete === false && /was incomplete/.test(text) && hasWarned,
  passes: (result) => VERDICTS.complete(result) || (result.text !== undefined && result.hasWarned),
};

/** Returns each variant of a row, and then each one again with `strict`. */
export function casesOf(row) {
  return [false, ...(row.strict ? [true] : [])].flatMap((strict) =>
    Object.entries(row.variants).map(([variant, usual]) => {
      const [verdict, pattern = /./] = (strict && row.strict[variant]) || usual;
      return {
        row,
        variant,
        strict,
        verdict,
        pattern,
        title: `${row.name} (${variant}${strict ? ', strict' : ''}): ${verdict}`,
      };
    }),
  );
}

/** Asserts the verdict of one case, and returns the report. `extras` supplies what the slow rows need. */
export async function checkVerdict(sextet, { row, variant, strict, verdict, pattern }, extras = () => ({})) {
  const server = await sextet.startServer();
  const cleanups = [() => server.close()];
  const atEnd = (cleanup) => cleanups.unshift(cleanup);
  function connect(options = {}) {
    const client = new Redis(server.url, options).on('error', () => {});
    atEnd(() => client.disconnect());
    return client;
  }
  const context = {
    server,
    atEnd,
    connect,
    clients: [connect(), connect()],
    explore: (test, options) => sextet.explore(server, test, { timeoutMs: 30_000, ...options }),
    explorePairs: (options) => sextet.explorePairs(server, { timeoutMs: 30_000, strict, ...options }),
  };
  const { emitWarning } = process;
  let hasWarned = false;
  process.emitWarning = (_, type) => void (hasWarned ||= type === 'SextetWarning');
  try {
    const result = await row.search({ ...context, ...extras(context) }, variant).then(
      (summary) => ({ hasWarned, ...summary }),
      (error) => error,
    );
    const report = result.text ?? result.message;
    assert(VERDICTS[verdict](result) && pattern.test(report), `Expected '${verdict}' and ${pattern}:\n${report}`);
    return report;
  } finally {
    process.emitWarning = emitWarning;
    for (const cleanup of cleanups) await cleanup();
  }
}
