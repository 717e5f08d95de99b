/** `sextet up --sentinel`, with `status` and `doctor`. */
import { expect, test } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { CliRunner } from '../cli/cli-runner.js';

const cli = new CliRunner();

test('up --sentinel starts six processes, status and doctor name a stale sentinel, and up restarts it', async () => {
  const { code, out } = cli.run('up', '--sentinel', '--detach', '--port', '0');
  expect([code, out]).toEqual([0, expect.stringContaining("new Redis({ name: 'mymaster', sentinels })")]);
  const [first = 0, , third = 0] = [...out.matchAll(/sentinel-\d +127.0.0.1:(\d+)/g)].map(([, port]) => Number(port));
  const roles = (): string[] => cli.status().nodes.map(({ role }) => role);
  await expect.poll(() => roles().sort()).toEqual(['primary', 'replica', 'replica']);
  expect(cli.run('failover', 'node-2').err).toContain('SENTINEL FAILOVER mymaster');

  // A stall of a busy machine must not start a long TILT mode, in which no instance is flagged as down.
  await callOnce(first, 'SENTINEL', 'DEBUG', 'tilt-period', '1');
  await callOnce(third, 'SHUTDOWN').catch(() => {});
  const flags = async (): Promise<string> => String(await callOnce(first, 'SENTINEL', 'SENTINELS', 'mymaster'));
  await expect.poll(flags, { interval: 200 }).toMatch(new RegExp(`${third},runid,\\w+,flags,s_down`));
  const stale = `has a stale entry for the sentinel 127.0.0.1:${third} of mymaster`;
  await expect
    .poll(() => cli.run('doctor', String(first)))
    .toMatchObject({ code: 1, out: expect.stringContaining(stale) });
  expect(cli.status()).toMatchObject({ mode: 'sentinel', state: 'degraded' });
  await expect.poll(() => cli.status().problems.join()).toContain(stale);

  expect(cli.run('up', '--detach').err).toContain('Restarted sentinel-3');
  expect(await callOnce(third, 'ROLE')).toEqual(['sentinel', ['mymaster']]);
});
