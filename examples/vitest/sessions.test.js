import { Redis } from 'ioredis';
import { testWith } from 'sextet/vitest';
import { expect } from 'vitest';
import { logIn, visit } from './sessions.js';

const test = testWith({ client: (server) => new Redis(server.url) });

test('a session expires after an idle hour', async ({ server, client }) => {
  const token = await logIn(client, 'alice');
  await server.advance(30 * 60_000);
  expect(await visit(client, token)).toBe('alice');
  await server.advance(61 * 60_000);
  expect(await visit(client, token)).toBeNull();
});

test('a login fails if Redis refuses the write', async ({ server, client }) => {
  server.disturb('SET', { error: 'OOM command not allowed' });
  await expect(logIn(client, 'alice')).rejects.toThrow('OOM');
});
