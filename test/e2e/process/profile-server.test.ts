/** The parts of the newer profiles that need a real process. */
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { startServer } from '../../support/launcher.mjs';

test.skipIf(process.platform === 'win32')('valkey-9 sets unixsocketgroup and measures its event loop', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-'));
  const unixsocket = join(dir, 's');
  const group = process.getuid?.() === 0 ? 1 : process.getgroups?.().at(-1);
  const server = await startServer({
    config: { compat: 'valkey-9', loglevel: 'notice', unixsocket, unixsocketgroup: String(group) },
  });
  onTestFinished(async () => {
    await server.stop();
    rmSync(dir, { recursive: true });
  });
  await expect.poll(() => server.log(), { timeout: 60_000 }).toContain('Ready to accept connections unix');
  expect(statSync(unixsocket).gid).toBe(group);
  expect(await callOnce(server.port, 'INFO', 'stats')).toMatch(
    /eventloop_cycles:[1-9]\d*\r\neventloop_duration_sum:[1-9]/,
  );
});
