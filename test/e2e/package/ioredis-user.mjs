/** A program that uses `sextet/ioredis`. fixtures.test.ts runs it in a project that has installed the package. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import actual from 'ioredis';
import Redis, { Cluster, closeAll, ReplyError } from 'sextet/ioredis';

const data = {
  user: { name: 'Ann' },
  tags: new Set(['a']),
  board: new Map([['ann', { score: 3, value: 'ann' }]]),
  events: [['1-0', ['kind', 'login']]],
  'stream:events:1-0': { polled: false },
};
const redis = new Redis({ data, keyPrefix: 'app:', db: 2, password: 'secret', tls: {} });
assert.ok(redis instanceof actual.Redis && redis.duplicate() instanceof Redis);
assert.equal(await redis.zscore('board', 'ann'), '3');
assert.deepEqual(await redis.xrange('events', '-', '+'), data.events);
await assert.rejects(redis.incr('tags'), ReplyError);

const sameServer = new Redis('redis://127.0.0.1:6379/2', { data: { 'app:user': { age: 30 } } });
assert.deepEqual(await redis.hgetall('user'), { age: '30' });
assert.equal(await sameServer.dbsize(), 4);
assert.equal(await new Redis(6380, { db: 2 }).dbsize(), 0);
assert.throws(() => new Redis({ data: { k: undefined } }), { code: 'INVALID_ARGUMENT' });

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

await closeAll();
assert.equal(await new Redis({ db: 2 }).dbsize(), 0);
assert.equal(await new Cluster(seeds).get('a'), null);
console.log('done');
