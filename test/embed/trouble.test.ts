/** Fault injection: pause(), disturb() and cut(). */
import { Redis } from 'ioredis';
import { afterEach, expect, test } from 'vitest';
import { startCluster, startServer } from '../../src/embed/start.js';

const open: { close(): unknown }[] = [];

function left<T extends { close(): unknown }>(one: T): T {
  open.unshift(one);
  return one;
}

function connect(port: number): Redis {
  const client = new Redis(port);
  left({ close: () => client.disconnect() });
  return client;
}

afterEach(async () => {
  for (const each of open.splice(0)) await each.close();
});

test('a paused server replies to no client and fires no timeout until resume()', async () => {
  const server = left(await startServer());
  const [old, other] = [connect(server.port), connect(server.port)];
  await old.blpop('none', 0.001);
  await other.set('k', 'v');
  const waits = old.blpop('queue', 1);
  await other.ping();
  const answered: string[] = [];
  server.pause();
  const asked = [other.get('k'), connect(server.port).get('k'), server.command('GET', 'k'), waits];
  for (const [i, each] of asked.entries()) void each.then(() => answered.push(String(i)));
  await server.advance(60_000);
  expect(answered).toEqual([]);
  expect(server.isRunning).toBe(true);
  server.resume();
  expect(await Promise.all(asked)).toEqual(['v', 'v', 'v', null]);
});

test('a paused server can be restarted and killed', async () => {
  const server = left(await startServer());
  await server.command('SET', 'k', 'v');
  server.pause();
  await server.restart();
  expect(await server.command('GET', 'k')).toBe('v');
  server.pause();
  const asked = server.command('GET', 'k');
  server.kill();
  await expect(asked).rejects.toThrow('The server has stopped');
});

test('a paused primary is failed over and becomes a replica after resume()', async () => {
  const cluster = left(await startCluster({ replicas: 1 }));
  const stopped = cluster.primaryOf('k');
  const [heir] = cluster.replicasOf(stopped);
  stopped.pause();
  await cluster.settle();
  expect(cluster.primaryOf('k')).toBe(heir);
  expect(await heir?.command('SET', 'k', 'new')).toBe('OK');
  stopped.resume();
  await cluster.settle();
  expect([stopped.role, cluster.primaryOf('k')]).toEqual(['replica', heir]);
});

test('disturb() fails the given number of calls of one command only', async () => {
  const server = left(await startServer());
  const client = connect(server.port);
  const error = 'LOADING Redis is loading the dataset in memory';
  server.disturb('INCR', { error, times: 2 });
  await expect(client.incr('n')).rejects.toThrow(error);
  expect(await client.set('n', 5)).toBe('OK');
  expect(await client.multi().incr('n').get('n').exec()).toMatchObject([[{ message: error }], [null, '5']]);
  expect(await client.incr('n')).toBe(6);
  server.disturb('CONFIG GET', { error: 'ERR no' });
  await expect(client.config('GET', 'port')).rejects.toThrow('ERR no');
  expect(() => server.disturb('GTE', {})).toThrow("unknown command 'GTE'");
});

test('disturb() delays a reply on the virtual clock, along with later replies on that connection', async () => {
  const server = left(await startServer());
  const [slow, quick] = [connect(server.port), connect(server.port)];
  await slow.ping(); // once connected, ioredis sends commands immediately
  const answered: unknown[] = [];
  server.disturb('EXEC', { delayMs: 60_000 });
  const late = slow.multi().incr('n').exec();
  const behind = slow.incr('n');
  for (const each of [late, behind]) void each.then((answer) => answered.push(answer));
  await slow.duplicate().quit(); // a round trip, so the server has received both
  expect(await quick.get('n')).toBe('2');
  await server.advance(59_000);
  expect(answered).toEqual([]);
  await server.advance(1000);
  await behind;
  expect(await late).toEqual([[null, 1]]);
  expect(answered).toContain(2);
});

test('monitor() records the commands that a client sends', async () => {
  const server = left(await startServer());
  const client = connect(server.port);
  await client.ping();
  const said = await server.monitor();
  await client.set('k', 'a "word"');
  expect(said).toEqual(['"set" "k" "a \\"word\\""']);
});

test('cut() from a replica to its primary stops replication without a failover', async () => {
  const cluster = left(await startCluster({ replicas: 1 }));
  const primary = cluster.primaryOf('k');
  const [replica = primary] = cluster.replicasOf(primary);
  cluster.cut(replica, primary);
  await primary.command('SET', 'k', 'v');
  await cluster.advance(60_000);
  expect(cluster.primaryOf('k')).toBe(primary);
  expect(await replica.command('DBSIZE')).toBe(0);
  cluster.heal();
  await cluster.settle();
  expect(await replica.command('DBSIZE')).toBe(1);
});
