import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { callOnce } from '../support/client.mjs';
import { startServer } from '../support/launcher.mjs';
import { encode } from '../support/resp.mjs';

test('as in Valkey, the first client does not count the keys and fields that have expired in the AOF', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-expiry-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const commands = ['SET k v PXAT 1', 'HSET h kept v gone v', 'HPEXPIREAT h 1 FIELDS 1 gone'];
  writeFileSync(join(dir, 'appendonly.aof'), commands.map((line) => encode(...line.split(' '))).join(''));
  // The first tick would otherwise race with the client.
  const env = { NODE_OPTIONS: '--import=data:text/javascript,globalThis.setInterval=()=>{}' };
  const server = await startServer({ kind: 'ours', dir, env, config: { compat: 'valkey-9', appendonly: 'yes' } });
  onTestFinished(() => server.stop('SIGKILL'));
  expect(await Promise.all([callOnce(server.port, 'DBSIZE'), callOnce(server.port, 'HLEN', 'h')])).toEqual([1, 1]);
});
