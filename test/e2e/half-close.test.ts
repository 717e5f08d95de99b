/**
 * The commands of a client that has closed its side, as `printf 'SET b v\r\n' | nc -N` does. The tests also pass with
 * `kind: 'real'`, which is Redis 7.0.15.
 */
import { afterEach, expect, test } from 'vitest';
import { startServer, stopAll } from '../support/launcher.mjs';
import { until } from '../support/until.mjs';

afterEach(stopAll);

/** Runs for several time slices, and announces its start. */
const SLOW = "EVAL \"redis.call('PUBLISH','started','') local t = 0 for i = 1, 3e7 do t = t + i end return 1\" 0";

async function start(config = {}) {
  const server = await startServer({ config: { 'busy-reply-threshold': 0, ...config } });
  /** Sends the commands, closes this side, and returns all replies. */
  const sendLast = async (...commands: string[]): Promise<string> => {
    const client = await server.connect();
    client.socket.end(commands.map((command) => `${command}\r\n`).join(''));
    return String(await client.readToEnd());
  };
  return { server, sendLast, admin: await server.connect() };
}

test('commands after a long script run, also in a transaction', async () => {
  const { sendLast } = await start();
  expect(await sendLast(SLOW, 'INCR n')).toBe(':1\r\n:1\r\n');
  expect(await sendLast('MULTI', SLOW, 'EXEC', 'INCR n')).toBe('+OK\r\n+QUEUED\r\n*1\r\n:1\r\n:2\r\n');
});

test("commands that wait for another client's script run, up to one that blocks", async () => {
  const { sendLast, admin } = await start();
  await admin.call('SUBSCRIBE', 'started');
  const script = sendLast(SLOW);
  await admin.read();
  expect(await sendLast('INCR n', 'BLPOP list 0', 'INCR n')).toBe(':1\r\n');
  expect([await script, await sendLast('INCR n')]).toEqual([':1\r\n', ':2\r\n']);
});

test('commands after a long script run although the connection was reset', async () => {
  const { server, sendLast, admin } = await start();
  await admin.call('SUBSCRIBE', 'started');
  const client = await server.connect();
  await client.write(`${SLOW}\r\nINCR n\r\n`);
  await admin.read();
  client.socket.resetAndDestroy();
  await until(async () => (await sendLast('INFO clients')).includes('connected_clients:2\r\n'));
  expect(await sendLast('GET n')).toBe('$1\r\n1\r\n');
});

test('MIGRATE replies, and the commands after it run', async () => {
  const [{ sendLast }, target] = await Promise.all([start(), startServer()]);
  const migrate = `MIGRATE 127.0.0.1 ${target.port} a 0 60000`;
  expect(await sendLast('SET a 1', migrate, 'EXISTS a')).toBe('+OK\r\n+OK\r\n:0\r\n');
});

test('a cluster command whose reply waits for nodes.conf replies, and the commands after it run', async () => {
  const { sendLast } = await start({ 'cluster-enabled': 'yes' });
  const commands = ['CLUSTER ADDSLOTS 1', 'CLUSTER SET-CONFIG-EPOCH 5', 'CLUSTER RESET HARD', 'PING'];
  expect(await sendLast(...commands)).toBe('+OK\r\n+OK\r\n+OK\r\n+PONG\r\n');
});

test('a command that CLIENT PAUSE has postponed does not run', async () => {
  const { sendLast, admin } = await start();
  await admin.call('CLIENT', 'PAUSE', 600_000, 'WRITE');
  expect(await sendLast('PING', 'SET a 1')).toBe('+PONG\r\n');
  await admin.call('CLIENT', 'UNPAUSE');
  expect(await admin.call('GET', 'a')).toBeNull();
});
