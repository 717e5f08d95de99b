/** The proxy during resharding and failover. `b`, `c` and `a` are keys of the first, second and third primary. */
import { expect, test } from 'vitest';
import { clusterCommand } from '../../src/sim/simulation/formation.js';
import { ProxyStage } from './simulated-proxy.js';

const containing = (text: string) => expect.stringContaining(text);
const LIBRARY = "#!lua name=lib\nredis.register_function('one', function() return 1 end)";

test('commands, transactions, blocked clients and shard channels follow a slot migration', () => {
  const stage = new ProxyStage();
  const [client, blocked, subscriber, watcher] = [stage.connect(), stage.connect(), stage.connect(), stage.connect()];
  client.call('MSET {a}1 1 {a}2 2');
  blocked.send('BLPOP {a}list 0');
  subscriber.call('SSUBSCRIBE a');
  watcher.call('WATCH {a}absent');
  const move = stage.beginMove('a', stage.ownerOf('b'));
  move.migrate('{a}1');
  expect(client.pipeline('INCR {a}1', 'INCR {a}2', 'MULTI', 'INCR {a}1', 'EXEC')).toEqual([2, 3, 'OK', 'QUEUED', [3]]);
  // The node answers MGET with TRYAGAIN and runs INCR. Repeating MGET would show it the later write.
  expect(client.pipeline('MGET {a}1 {a}2', 'INCR {a}2')).toEqual([containing('-TRYAGAIN The command was not'), 4]);
  client.send('MGET {a}1 {a}2');
  stage.sim.pass(300);
  move.finish();
  expect(client.take()).toEqual([['3', '4']]);
  expect(watcher.pipeline('MULTI', 'SET {a}absent 1', 'EXEC')).toEqual(['OK', 'QUEUED', null]);
  client.call('RPUSH {a}list x');
  expect(blocked.take()).toEqual([['{a}list', 'x']]);
  stage.until(() => client.call('SPUBLISH a hi') === 1);
  expect(subscriber.take()).toEqual([['smessage', 'a', 'hi']]);
});

test('SCAN finds a key that moves to a primary which it has already visited', () => {
  const stage = new ProxyStage();
  const client = stage.connect();
  client.pipeline('SET a 1', 'SET c 1');
  // The key on the second primary ends the first call, before it has visited the third.
  let [cursor, found] = client.call('SCAN 0 COUNT 1') as [string, string[]];
  expect(found).toEqual(['c']);
  stage.beginMove('a', stage.ownerOf('b')).finish();
  while (cursor !== '0') {
    const [next, keys] = client.call(`SCAN ${cursor} COUNT 100000`) as [string, string[]];
    [cursor, found] = [next, [...found, ...keys]];
  }
  expect(new Set(found)).toEqual(new Set(['a', 'c']));
});

test('a new primary gets the scripts, the functions and the subscriptions to keyspace events', () => {
  const stage = new ProxyStage({ hasScripts: true, conf: ['notify-keyspace-events E$'] });
  const [client, listener] = [stage.connect(), stage.connect()];
  const [sha] = client.pipeline(['SCRIPT', 'LOAD', 'return 2'], ['FUNCTION', 'LOAD', LIBRARY]);
  listener.call('SUBSCRIBE __keyevent@0__:set');
  const added = stage.sim.addMachine(7004, ['cluster-node-timeout 2000', 'notify-keyspace-events E$']);
  added.boot();
  clusterCommand(added, 'MEET', '10.0.0.1', '7001');
  stage.untilStable();
  stage.beginMove('a', added).finish();
  expect(client.pipeline('FCALL one 1 a', `EVALSHA ${sha} 1 a`)).toEqual([1, 2]);
  stage.until(() => client.call('SET a 1') === 'OK' && listener.frames.length > 0);
});

test('after a primary is killed, reads are repeated, writes are not, and all clients stay connected', () => {
  const stage = new ProxyStage({ replicasEach: 1 });
  stage.untilStable();
  const [reader, writer, subscriber, cache] = [stage.connect(), stage.connect(), stage.connect(), stage.connect()];
  expect(writer.pipeline('SET b 1', 'WAIT 1 0', 'SET c 1', 'WAIT 2 50')).toEqual(['OK', 1, 'OK', 1]);
  subscriber.call('SUBSCRIBE news');
  cache.pipeline('HELLO 3', 'CLIENT TRACKING on', 'GET b');
  reader.call('GET b');
  reader.send('GET b');
  writer.send('INCR b');
  stage.ownerOf('b').kill('test');
  expect(writer.take()).toEqual([containing('-UNKNOWNOUTCOME')]);
  expect(stage.connect().call('INFO server')).toContain('redis_version');
  expect(writer.pipeline('WAIT 1 10', 'INCR {b}2')).toEqual([0, 1]);
  expect(reader.take()).toEqual(['1']);
  expect(cache.take()).toEqual([['invalidate', null]]);
  writer.call('PUBLISH news hi');
  expect(subscriber.take()).toEqual([['message', 'news', 'hi']]);
});

test('after a manual failover, WAIT does not confirm earlier writes, and confirms later ones', () => {
  const stage = new ProxyStage({ replicasEach: 1 });
  stage.untilStable();
  const client = stage.connect();
  const replica = stage.replicaOf(stage.ownerOf('a'));
  client.call('SET a 1');
  replica.command('CLUSTER', 'FAILOVER');
  stage.until(() => stage.proxy.map.primaries.some((node) => node.description.port === replica.port));
  stage.untilStable();
  expect(client.pipeline('WAIT 1 10', 'SET a 2', 'WAIT 1 0')).toEqual([0, 'OK', 1]);
});

test('after a manual failover, BCAST reports a write once, and NOLOOP still holds', () => {
  const stage = new ProxyStage({ replicasEach: 1 });
  stage.untilStable();
  const [listener, writer] = [stage.connect(), stage.connect()];
  const replica = stage.replicaOf(stage.ownerOf('a'));
  listener.pipeline('HELLO 3', 'CLIENT TRACKING on BCAST NOLOOP');
  replica.command('CLUSTER', 'FAILOVER');
  stage.until(() => stage.proxy.map.primaries.some((node) => node.description.port === replica.port));
  stage.untilStable();
  stage.until(() => stage.proxy.map.primaries.length === 3); // one view can show the old primary without slots
  listener.send('SET {a}own 1');
  writer.call('SET {a}other 1');
  stage.sim.pass(1000);
  expect(listener.frames.join('').match(/\{a\}\w+/g)).toEqual(['{a}other']);
});

test('a request fails after retry-timeout if its slot stays down, and a silent node times out', () => {
  const settings = { 'retry-timeout': 500, 'reply-timeout': 300, 'enable-cross-slot': true };
  const stage = new ProxyStage({ settings, conf: ['cluster-require-full-coverage no'] });
  const client = stage.connect();
  client.call('GET a');
  stage.ownerOf('a').losePower();
  expect(client.pipeline('SET a 1', 'SET b 1')).toEqual([containing('no reply for'), 'OK']);
  expect(client.call('SET a 1')).toContain('-CLUSTERDOWN The command was not executed');
  expect(client.call('DBSIZE')).toContain('-CLUSTERDOWN');
  expect(client.call('MSET a 1 b 2')).toContain('-UNKNOWNOUTCOME The command succeeded in only 1 of 2 slots');
});

test('--read-from-replicas reads from the replica, except after a write or when the replica is down', () => {
  const stage = new ProxyStage({ replicasEach: 1, settings: { 'read-from-replicas': true } });
  stage.untilStable();
  const client = stage.connect();
  const replica = stage.replicaOf(stage.ownerOf('a'));
  expect(client.pipeline('SET a 1', 'GET a', 'WAIT 1 0')).toEqual(['OK', '1', 1]);
  expect(client.pipeline('GET a', 'SET a 2')).toEqual(['1', 'OK']);
  expect(stage.on(replica, 'INFO', 'commandstats')).toContain('cmdstat_get:calls=1,');
  replica.kill('test');
  expect(client.call('GET a')).toBe('2');
});

test('spare private links are opened after the first one, up to the size of the pool', () => {
  const stage = new ProxyStage({ settings: { 'connections-pool-size': 3, 'connections-pool-min-size': 2 } });
  stage.connect().call('WATCH a');
  stage.sim.pass(1000);
  expect(stage.proxy.links.open.size).toBe(4);
  stage.connect().call('WATCH a');
  stage.sim.pass(1000);
  expect(stage.proxy.links.open.size).toBe(4);
});

test('a blocked command survives the probes of its link, and fails once its node has restarted unnoticed', () => {
  const stage = new ProxyStage({ settings: { 'reply-timeout': 300 } });
  const [client, owner] = [stage.connect(), stage.ownerOf('a')];
  client.send('BLPOP a 1', 'BLPOP a 0');
  expect(client.take()).toEqual([null]);
  stage.sim.pass(50);
  owner.losePower();
  owner.boot();
  expect(client.take()).toEqual([expect.stringMatching(/^-UNKNOWNOUTCOME/)]);
});
