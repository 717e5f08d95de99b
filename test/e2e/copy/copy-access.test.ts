/** `sextet copy` with TLS, passwords, a Sentinel group and module values. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startSentinel, startServer } from '../../../src/package/start.js';
import { runCli, startCli } from '../../conformance/copy/deployments.mjs';

test('a follower reads a Sentinel group over TLS with a password, through a failover', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'sextet-copy-test-'));
  const group = await startSentinel({ password: 'p@ss', tls: true, data: { before: '1' } });
  const target = await startServer({ password: 'other' });
  writeFileSync(join(cwd, 'ca.pem'), group.tls?.ca ?? '');
  const sentinels = group.addresses.map(({ host, port }) => `${host}:${port}`);
  const url = `rediss+sentinel://:p%40ss@${sentinels}/${group.name}?cacert=ca.pem&sentinel-password=p%40ss`;
  const run = startCli(['copy', url, String(target.port), '--follow'], {
    cwd,
    env: { SEXTET_TARGET_PASSWORD: 'other' },
  });
  onTestFinished(async () => {
    run.child.kill('SIGKILL');
    await Promise.all([run.ended, group.close(), target.close()]);
    rmSync(cwd, { recursive: true, force: true, maxRetries: 10 });
  });
  await expect.poll(async () => (await target.command('GET', 'before')) ?? run.output).toBe('1');
  const old = group.primary;
  old.kill();
  await group.settle();
  expect(group.primary).not.toBe(old);
  await group.primary.command('RENAME', 'before', 'after');
  await expect.poll(() => target.command('MGET', 'before', 'after')).toEqual([null, '1']);
  expect(run.output).not.toMatch(/p@ss|p%40ss/);
});

test('JSON documents and Bloom filters are copied and compared', async () => {
  const [source, target] = await Promise.all([0, 1].map(() => startServer({ modules: ['json', 'bloom'] })));
  onTestFinished(async () => void (await Promise.all([source.close(), target.close()])));
  await source.command('JSON.SET', 'document', '$', '{"a":[1,1.0]}');
  await source.command('BF.ADD', 'filter', 'item');
  const ports = [source, target].map(({ port }) => String(port));
  expect(await runCli('copy', ...ports, '--scan', '--type', 'ReJSON-RL,MBbloom--')).toMatchObject({ code: 0 });
  expect(await target.command('JSON.GET', 'document')).toBe('{"a":[1,1.0]}');
  expect(await target.command('BF.EXISTS', 'filter', 'item')).toBe(1);
  await target.command('JSON.NUMINCRBY', 'document', '$.a[0]', '1');
  const compared = await runCli('compare', ...ports, '--rechecks', '0');
  expect(compared).toMatchObject({ code: 1, output: expect.stringMatching(/other value +document.*1 difference/s) });
});
