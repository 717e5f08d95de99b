/** Scenario: a server reaches maxmemory with the noeviction policy. */
import { expect, test } from 'vitest';
import { startTestServer, ioredis, nodeRedis } from './helpers.js';

test('at maxmemory, writes and transactions fail while reads and DEL succeed', async () => {
  const server = await startTestServer();
  const [client, other] = [ioredis(server), await nodeRedis(server)];
  await client.set('old', 'x');
  await server.command('CONFIG', 'SET', 'maxmemory', 1);

  await expect(client.set('new', 'x')).rejects.toThrow("OOM command not allowed when used memory > 'maxmemory'.");
  expect(await client.get('old')).toBe('x');
  await expect(client.multi().del('old').set('new', 'x').exec()).rejects.toThrow('EXECABORT');
  await expect(other.multi().del('old').set('new', 'x').exec()).rejects.toThrow('OOM');
  expect(await client.del('old')).toBe(1);

  await server.command('CONFIG', 'SET', 'maxmemory', '100mb');
  expect(await client.set('new', 'x')).toBe('OK');
});
