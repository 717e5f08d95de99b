/** Each other feature that opens sockets in the test's process. What stays open must not keep the process alive. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Cluster, Redis } from 'ioredis';
import { startCluster, startSentinel, startServer } from 'sextet';
import { redisUrl } from 'sextet/dev';
import Mock from 'sextet/ioredis';

function closing(t, client) {
  t.after(() => client.disconnect());
  return client.on('error', () => {}); // a failover causes some
}

for (const options of [{}, { tls: true, password: 'secret' }, { isolation: 'process' }])
  test(`a failover with ${JSON.stringify(options)}`, async (t) => {
    const cluster = await startCluster({ ...options, replicas: 1, config: { 'cluster-node-timeout': 2000 } });
    t.after(() => cluster.close());
    const redisOptions = { password: cluster.password, tls: cluster.tls };
    assert.equal(await closing(t, new Cluster(cluster.addresses, { redisOptions })).set('k', 'v'), 'OK');
    const primary = cluster.primaryOf('k');
    await cluster.settle();
    primary.kill();
    await cluster.settle();
    assert.notEqual(cluster.primaryOf('k'), primary);
    assert.equal(await cluster.primaryOf('k').command('GET', 'k'), 'v');
    await primary.start();
    await cluster.settle();
    assert.equal(primary.role, 'replica');
  });

for (const options of [{ warmUp: true }, { isolation: 'process' }])
  test(`a restart on a fixed port with ${JSON.stringify(options)}`, async (t) => {
    const first = await startServer(options);
    await assert.rejects(startServer({ ...options, port: first.port }), /in use/);
    await first.close();
    const server = await startServer({ ...options, port: first.port });
    t.after(() => server.close());
    server.kill();
    await server.start();
    assert.equal(await server.command('PING'), 'PONG');
  });

test('Sentinel promotes a replica', async (t) => {
  const group = await startSentinel();
  const { primary, name, addresses } = group;
  await closing(t, new Redis({ sentinels: addresses, name }))
    .multi()
    .set('k', 'v')
    .exec();
  await group.settle();
  primary.kill();
  await group.settle();
  assert.notEqual(group.primary, primary);
  assert.equal(await group.primary.command('GET', 'k'), 'v');
});

test('the proxy serves keys of several slots, also after a failover', async (t) => {
  const cluster = await startCluster({ proxy: true, replicas: 1 });
  const client = closing(t, new Redis(cluster.proxy.url));
  await client.mset('a', 1, 'b', 2);
  await cluster.settle();
  cluster.primaryOf('a').kill();
  await cluster.settle();
  assert.deepEqual(await client.mget('a', 'b'), ['1', '2']);
});

test('a link to a closed port never counts as connected', async () => {
  const [server, stopped] = [await startServer({ data: { k: 'v' } }), await startServer()];
  await stopped.close();
  await assert.rejects(server.command('MIGRATE', stopped.host, stopped.port, 'k', 0, 1000), /IOERR .* writing/);
});

test('sextet/ioredis', async () => {
  assert.equal(await new Mock({ data: { k: 'v' } }).get('k'), 'v');
  assert.equal(await new Mock.Cluster(['redis://node.invalid:7000']).set('k', 'v'), 'OK');
});

test('development mode starts its server again', async (t) => {
  const client = closing(t, new Redis(await redisUrl({ dir: `dev-${process.pid}` }), { maxRetriesPerRequest: null }));
  await client.set('k', 'v');
  process.kill(Number(/process_id:(\d+)/.exec(await client.info('server'))[1]), 'SIGKILL');
  await once(client, 'close').catch(() => {});
  assert.equal(await client.get('k'), 'v');
});
