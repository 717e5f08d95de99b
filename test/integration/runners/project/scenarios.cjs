/**
 * The tests that every JavaScript runner executes. With FAKE_TIMERS set, the runner's fake timers are installed before
 * sextet is loaded, and stay installed.
 */
const assert = require('node:assert/strict');

const HAS_FAKE_TIMERS = process.env.FAKE_TIMERS === 'yes';

/** `runner` has `describe`, `test`, `spyOn`, `useFakeTimers`, `advanceTimers`, and `fixtures`, a module name. */
module.exports = (runner) => {
  if (HAS_FAKE_TIMERS) runner.useFakeTimers();
  const tools = { ...runner, ...require('sextet'), ...require(runner.fixtures), ...require('ioredis') };
  runner.describe('a server', () => serverTests(tools));
  runner.describe('a cluster', () => clusterTests(tools));
  runner.describe('explore', () => exploreTests(tools));
  runner.describe('sextet/ioredis', () => mockTests(tools));
  if (HAS_FAKE_TIMERS) runner.describe('the fake clock', () => fakeClockTests(tools));
};

function serverTests({ test, spyOn, useServer, useClient, expiring, startServer, SextetError, Redis }) {
  const data = { tags: new Set(['a']), cart: new Map([['tea', 2]]), session: expiring('ann', 60_000) };
  const server = useServer({ clock: 'manual', data, seed: (server) => server.command('SET', 'seeded', 1) });
  const client = useClient(() => new Redis(server.url));

  for (const round of [1, 2])
    test(`starts from the same state, round ${round}`, async () => {
      assert.equal(String((await client.keys('*')).sort()), 'cart,seeded,session,tags');
      assert.equal(await server.command('PTTL', 'session'), 60_000);
      assert.equal(String(await client.acl('USERS')), 'default');
      assert.equal((await client.config('GET', 'maxmemory'))[1], '0');
      await server.advance(60_000);
      assert.equal(await client.get('session'), null);
      await client.acl('SETUSER', 'bob');
      await client.config('SET', 'maxmemory', '1gb');
      await server.command('SELECT', 2);
      void server.command('BLPOP', 'jobs', 0);
    });

  test('the client is an instance of its class and can be spied on', async () => {
    assert.ok(client instanceof Redis);
    const countCalls = spyOn(client, 'get');
    assert.equal(await client.get('seeded'), '1');
    assert.equal(countCalls(), 1);
  });

  test('errors are instances of Error and SextetError', async () => {
    const error = await server.advance('200').catch((error) => error);
    assert.ok(error instanceof Error && error instanceof SextetError);
    assert.match(error.stack, /scenarios\.cjs/);
  });

  test('a child process starts, and restores a snapshot', async () => {
    const child = await startServer({ isolation: 'process', password: 'secret', tls: true, data: { k: 'v' } });
    await child.snapshot();
    await child.command('DEL', 'k');
    await child.restore();
    assert.equal(await child.command('GET', 'k'), 'v');
    await child.close();
  });
}

function clusterTests({ test, useCluster }) {
  const cluster = useCluster({ replicas: 1, data: { stock: 9 }, config: { 'cluster-node-timeout': 2000 } });

  for (const round of [1, 2])
    test(`fails over, round ${round}`, async () => {
      const primary = cluster.primaryOf('stock');
      assert.equal(primary, cluster.nodes[0]);
      primary.kill();
      await cluster.settle();
      assert.equal(await cluster.command('DECR', 'stock'), 8);
    });
}

function exploreTests({ test, advanceTimers, explore, useServer, useClient, SextetError, Redis }) {
  const server = useServer();
  const client = useClient(() => {
    const redis = new Redis(server.url);
    // ioredis reconnects on a timer.
    if (HAS_FAKE_TIMERS) redis.on('reconnecting', (delayMs) => advanceTimers(delayMs));
    return redis;
  });

  test('finds the lost reply that doubles an INCR, and accepts an SADD', async () => {
    const error = await explore(server, async () => {
      await client.incr('visits');
      assert.equal(await server.command('GET', 'visits'), '1');
    }).catch((error) => error);
    assert.ok(error instanceof SextetError);
    assert.equal(String(error.failures.map((failure) => failure.case)), 'lost-reply@1');

    const summary = await explore(server, async () => {
      await client.sadd('visitors', 'ann');
      assert.equal(await server.command('SCARD', 'visitors'), 1);
    });
    assert.equal(summary.cases, 2);
  });
}

function mockTests({ test, advanceTimers }) {
  const Redis = require('sextet/ioredis');

  test('clients of one address share their data, and are never closed', async () => {
    const first = new Redis({ host: 'cache', data: { user: { name: 'Ann' } } });
    assert.equal(await new Redis('redis://:secret@cache:6379').hget('user', 'name'), 'Ann');
    assert.equal(await new Redis(6380, 'cache').exists('user'), 0);
    if (!HAS_FAKE_TIMERS) return;
    await first.expire('user', 10);
    advanceTimers(10_000);
    assert.equal(await first.exists('user'), 0);
  });
}

function fakeClockTests({ test, advanceTimers, useServer, useClient, Redis }) {
  const { Queue, Worker } = require('bullmq');
  const server = useServer({ clock: () => Date.now() });
  const client = useClient(() => new Redis(server.port, { maxRetriesPerRequest: null }));

  test('one step expires a key and releases a delayed BullMQ job', async () => {
    const queue = new Queue('mail', { connection: client });
    await client.set('session', 'ann', 'EX', 5);
    await queue.add('reminder', {}, { delay: 5000 });
    let worker;
    const processedAt = new Promise((resolve) => {
      worker = new Worker('mail', async () => resolve(Date.now()), { connection: client });
    });
    while (!(await client.info('clients')).includes('blocked_clients:1'));
    const startedAt = Date.now();
    advanceTimers(5000);
    assert.equal(await client.get('session'), null);
    assert.equal(await processedAt, startedAt + 5000);
    await worker.close();
    await queue.close();
  });
}
