/** A program that uses `sextet/ioredis`. fixtures.test.ts and test/platforms/ioredis.mjs run it in a project. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import actual from 'ioredis';
import Redis, { Cluster, closeAll, clusterOf, configure, ReplyError, serverOf } from 'sextet/ioredis';

const imported = await import('sextet/ioredis');
for (const name of Object.keys(actual).filter((key) => key.endsWith('Error'))) assert.ok(imported[name], name);

const data = {
  user: { name: 'Ann' },
  tags: new Set(['a']),
  board: new Map([['ann', { score: 3, value: 'ann' }]]),
  events: [['1-0', ['kind', 'login']]],
  'stream:events:1-0': { polled: false },
};
const redis = new Redis({ data, keyPrefix: 'app:', db: 2, password: 'secret', tls: {} });
assert.ok(redis instanceof actual && redis.duplicate() instanceof Redis);
assert.equal(await redis.zscore('board', 'ann'), '3');
assert.deepEqual(await redis.xrange('events', '-', '+'), data.events);
await assert.rejects(redis.incr('tags'), ReplyError);

const sameServer = new Redis('redis://127.0.0.1:6379/2', { data: { 'app:user': { age: 30 } } });
assert.deepEqual(await redis.hgetall('user'), { age: '30' });
assert.equal(await sameServer.dbsize(), 4);
assert.equal(await new Redis(6380, { db: 2 }).dbsize(), 0);
assert.throws(() => new Redis({ data: { k: undefined } }), { code: 'INVALID_ARGUMENT' });

// SUBSCRIBE is sent while the subscriber is still in its handshake.
const [publisher, subscriber] = [new Redis(6381), new Redis(6381)];
subscriber.on('error', assert.fail);
await publisher.ping();
await subscriber.subscribe('c');
assert.deepEqual(await Promise.all([once(subscriber, 'message'), publisher.publish('c', 'm')]), [['c', 'm'], 1]);
for (let iterations = 0; iterations < 10; iterations++) {
  const client = new Redis(6381).on('error', assert.fail);
  for (let i = 0; i < iterations; i++) await setImmediate();
  await client.subscribe(`c${iterations}`);
  if (client.status !== 'ready') await once(client, 'ready');
  await Promise.all([once(client, 'message'), publisher.publish(`c${iterations}`, 'm')]);
}
assert.deepEqual(await publisher.multi().set('k', 1).incr('k').exec(), [
  [null, 'OK'],
  [null, 2],
]);

const lazy = new Redis({ lazyConnect: true });
assert.equal(lazy.status, 'wait');
await lazy.subscribe('news');
const [[, message]] = await Promise.all([once(lazy, 'message'), redis.publish('news', 'hello')]);
assert.equal(message, 'hello');
assert.equal(await redis.blpop('none', 0.01), null);
assert.equal(await redis.eval('return 1', 0), 1);
await Promise.all([once(sameServer, 'end'), sameServer.quit(), once(lazy, 'end'), lazy.disconnect()]);

const seeds = [{ host: 'node.invalid', port: 7000 }];
const cluster = new Cluster(seeds, { redisOptions: { password: 'secret', data: { a: 1, b: 2 } } });
assert.deepEqual([await cluster.get('a'), await cluster.duplicate().get('b')], ['1', '2']);
assert.equal(cluster.nodes('master').length, 3);

const options = { enableOfflineQueue: false };
await assert.rejects(new Redis({ ...options, lazyConnect: true }).ping(), /enableOfflineQueue/);
for (const create of [() => new Redis(6381, options), () => new Cluster(seeds, options)]) {
  assert.equal(await create().set('early', 1), 'OK');
  assert.deepEqual(await create().duplicate().pipeline().get('early').exec(), [[null, '1']]);
  assert.deepEqual(await create().multi().incr('early').exec(), [[null, 2]]);
}

const nodes = await clusterOf(cluster);
await nodes.moveSlot('a', nodes.primaryOf('b'));
assert.equal(await cluster.get('a'), '1');

await assert.rejects(serverOf(), /choose among localhost:6379, localhost:6380/);
await assert.rejects(serverOf(cluster), { code: 'INVALID_ARGUMENT' });
assert.equal(await serverOf(publisher), await serverOf(6381));
assert.throws(() => configure({ compat: 'redis-8' }), /localhost:6379 has already started/);
assert.throws(() => new Redis({ modules: ['json'] }), /has already started/);
assert.throws(() => configure({ module: [] }), /Did you mean 'modules'/);
assert.equal(await new Redis(6382, { modules: ['bloom'] }).duplicate().call('BF.ADD', 'seen', 'ann'), 1);

await closeAll();
configure({ compat: 'redis-8', modules: ['json'] });
const modern = new Redis('redis://cache', { data: { user: { name: 'Ann' } } }).on('error', () => {});
assert.deepEqual(await modern.call('HEXPIRE', 'user', 60, 'FIELDS', 1, 'name'), [1]);
const server = await serverOf();
await server.advance(60_000);
server.disturb('EXISTS', { error: 'ERR unavailable' });
await assert.rejects(modern.exists('user'), /unavailable/);
assert.equal(await modern.exists('user'), 0);
const failsFast = modern.duplicate({ enableOfflineQueue: false }).on('error', () => {});
await failsFast.ping();
server.kill();
await once(failsFast, 'reconnecting');
await assert.rejects(failsFast.ping(), /enableOfflineQueue/);
failsFast.disconnect();
assert.equal((await once(modern, 'error'))[0].code, 'ECONNREFUSED');
await server.restart();
assert.equal(await modern.call('JSON.SET', 'cart', '$', '[]'), 'OK');
assert.equal(await server.dropConnections(), 1);
assert.equal(await modern.call('JSON.GET', 'cart'), '[]');
assert.equal(await new Cluster(seeds).call('JSON.GET', 'cart'), null);

assert.equal(await new Redis({ db: 2 }).dbsize(), 0);
assert.equal(await new Cluster(seeds).get('a'), null);

// With a frozen `Date.now()`, a blocking command times out only on the real clock.
assert.throws(() => configure({ clock: 'real' }), /has already started/);
assert.throws(() => configure({ clock: 'fake' }), /'clock' of configure\(\) must be/);
await closeAll();
const { now } = Date;
Date.now = () => 1_000_000;
configure({});
assert.equal((await new Redis().time())[0], '1000');
assert.equal((await new Redis(6380, { clock: () => 2_000_000 }).duplicate().time())[0], '2000');
await closeAll();
configure({ clock: 'real' });
for (const client of [new Redis(), new Cluster(seeds)]) assert.equal(await client.blpop('none', 0.01), null);
Date.now = now;
console.log('done');
