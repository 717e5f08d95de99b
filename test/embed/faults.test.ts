/** Fault injection: pause(), disturb() and cut(). */
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { setImmediate as turn } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { afterEach, expect, test } from 'vitest';
import { startCluster, startServer } from '../../src/package/start.js';

const open: { close(): unknown }[] = [];

function closeAfterTest<T extends { close(): unknown }>(resource: T): T {
  open.unshift(resource);
  return resource;
}

function connect(port: number): Redis {
  const client = new Redis(port);
  closeAfterTest({ close: () => client.disconnect() });
  return client;
}

afterEach(async () => {
  for (const each of open.splice(0)) await each.close();
});

test('a paused server sends no replies and does not time out blocked commands until resume() is called', async () => {
  const server = closeAfterTest(await startServer());
  const [old, other] = [connect(server.port), connect(server.port)];
  await old.blpop('none', 0.001);
  await other.set('k', 'v');
  const blocked = old.blpop('queue', 1);
  await other.ping();
  const replied: string[] = [];
  server.pause();
  const requests = [other.get('k'), connect(server.port).get('k'), server.command('GET', 'k'), blocked];
  for (const [i, each] of requests.entries()) void each.then(() => replied.push(String(i)));
  await server.advance(60_000);
  expect(replied).toEqual([]);
  expect(server.isRunning).toBe(true);
  server.resume();
  expect(await Promise.all(requests)).toEqual(['v', 'v', 'v', null]);
});

test('restart() and kill() work on a paused server', async () => {
  const server = closeAfterTest(await startServer());
  await server.command('SET', 'k', 'v');
  server.pause();
  await server.restart();
  expect(await server.command('GET', 'k')).toBe('v');
  server.pause();
  const requests = server.command('GET', 'k');
  server.kill();
  await expect(requests).rejects.toThrow('The server has stopped');
});

test('a paused primary is replaced by its replica, and becomes a replica after resume()', async () => {
  const cluster = closeAfterTest(await startCluster({ replicas: 1 }));
  const stopped = cluster.primaryOf('k');
  const [promoted] = cluster.replicasOf(stopped);
  stopped.pause();
  await cluster.settle();
  expect(cluster.primaryOf('k')).toBe(promoted);
  expect(await promoted?.command('SET', 'k', 'new')).toBe('OK');
  stopped.resume();
  await cluster.settle();
  expect([stopped.role, cluster.primaryOf('k')]).toEqual(['replica', promoted]);
});

test('disturb() makes the next calls of a command fail and does not affect other commands', async () => {
  const server = closeAfterTest(await startServer());
  const client = connect(server.port);
  const error = 'LOADING Redis is loading the dataset in memory';
  server.disturb('INCR', { error, times: 2 });
  await expect(client.incr('n')).rejects.toThrow(error);
  expect(await client.set('n', 5)).toBe('OK');
  await expect(client.multi().incr('n').get('n').exec()).rejects.toThrow('EXECABORT');
  expect(await client.incr('n')).toBe(6);
  server.disturb('CONFIG GET', { error: 'ERR no' });
  await expect(client.config('GET', 'port')).rejects.toThrow('ERR no');
  expect(() => server.disturb('GTE', {})).toThrow("unknown command 'GTE'");
});

test('disturb() holds back a reply, and later replies on that connection, until virtual time has advanced', async () => {
  const server = closeAfterTest(await startServer());
  const [slow, quick] = [connect(server.port), connect(server.port)];
  await slow.ping(); // once connected, ioredis sends commands immediately
  const replied: unknown[] = [];
  server.disturb('EXEC', { delayMs: 60_000 });
  const late = slow.multi().incr('n').exec();
  const next = slow.incr('n');
  for (const each of [late, next]) void each.then((reply) => replied.push(reply));
  await slow.duplicate().quit(); // after this round trip, the server has received both requests
  expect(await quick.get('n')).toBe('2');
  await server.advance(59_000);
  expect(replied).toEqual([]);
  await server.advance(1000);
  await next;
  expect(await late).toEqual([[null, 1]]);
  expect(replied).toContain(2);
});

test('monitor() records the commands that a client sends', async () => {
  const server = closeAfterTest(await startServer());
  const client = connect(server.port);
  await client.ping();
  const recorded = await server.monitor();
  await client.set('k', 'a "word"');
  expect(recorded).toEqual(['"set" "k" "a \\"word\\""']);
});

test('cutting the link from a replica to its primary with cut() stops replication without a failover', async () => {
  const cluster = closeAfterTest(await startCluster({ replicas: 1 }));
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

test.each(['pause', 'kill'] as const)('no request of many busy clients runs after %s()', async (method) => {
  let runs = 0;
  const server = closeAfterTest(await startServer({ onLog: ({ message }) => message === 'script ran' && runs++ }));
  const sockets = Array.from({ length: 30 }, () => createConnection(server.port, server.host).on('error', () => {}));
  for (const socket of sockets) {
    closeAfterTest({ close: () => socket.destroy() });
    socket.write('PING\r\n');
    await once(socket, 'data');
  }
  for (const _ of sockets) await turn(); // ends the burst of connections
  for (const socket of sockets) socket.write(`EVAL "for i = 1, 2e5 do end redis.log(3, 'script ran')" 0\r\n`);
  while (runs === 0) await turn();
  server[method]();
  const runsBefore = runs;
  for (const _ of sockets) await turn();
  expect(runs).toBe(runsBefore);
});

test.each(['ERR injected', 'LOADING injected'])('EXEC that fails with %s ends MULTI and WATCH', async (error) => {
  const server = closeAfterTest(await startServer());
  server.disturb('EXEC', { error });
  for (const line of ['WATCH w', 'MULTI', 'SET k v']) await server.command(...line.split(' '));
  await expect(server.command('EXEC')).rejects.toThrow(error);
  expect(await server.command('GET', 'k')).toBeNull();
  for (const line of ['SET w 1', 'MULTI']) await server.command(...line.split(' '));
  expect(await server.command('EXEC')).toEqual([]);
});

test('an injected refusal aborts a transaction as a real one does, and another error fails one command', async () => {
  const server = closeAfterTest(await startServer());
  const client = connect(server.port);
  const transact = () =>
    client
      .multi()
      .get('k')
      .set('k', 'v')
      .exec()
      .catch((error) => error);
  await server.command('CONFIG', 'SET', 'min-replicas-to-write', 1);
  const real = await transact();
  await server.command('CONFIG', 'SET', 'min-replicas-to-write', 0);
  server.disturb('SET', { error: real.previousErrors[0].message, skip: 1 });
  expect((await transact())[1]).toEqual([null, 'OK']);
  expect(await transact()).toMatchObject({ message: real.message, previousErrors: real.previousErrors });
  server.disturb('SET', { error: 'WRONGTYPE injected' });
  expect(await transact()).toMatchObject([[null, 'v'], [{ message: 'WRONGTYPE injected' }]]);
});
