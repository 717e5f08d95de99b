import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { PROJECT, startServer } from '../support/launcher.mjs';

test('a running server keeps its modules when the package is replaced, and survives a missing one', async () => {
  const copy = mkdtempSync(join(tmpdir(), 'sextet-upgrade-'));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  for (const path of ['package.json', 'bin', 'dist/loader.cjs', 'dist/server.cjs', 'dist/modules'])
    cpSync(join(PROJECT, path), join(copy, path), { recursive: true });
  const start = async () => {
    const command = [process.execPath, join(copy, 'bin/sextet-server.js'), '{conf}'];
    const server = await startServer({ command, config: { compat: 'redis-8' } });
    onTestFinished(() => server.stop());
    return server.connect();
  };
  const add = ['VADD', 'v', 'VALUES', '1', '1', 'a'];
  const before = await start();
  rmSync(join(copy, 'dist/modules'), { recursive: true });
  expect(await before.call(...add)).toBe(1);
  const after = await start();
  await expect(after.call(...add)).rejects.toThrow(/^ERR /);
  expect(await after.call('DBSIZE')).toBe(0);
});
