/** What signals do to `sextet up`, and to keys that only the final save would keep. */
import { existsSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { isAlive, sendSignal } from '../../../src/deploy/up/launch.js';
import { callOnce } from '../../support/client.mjs';
import { until } from '../../support/until.mjs';
import { CliRunner, isWindows } from '../cli/cli-runner.js';

const cli = new CliRunner();

async function upWithKey(name: string, ...options: string[]) {
  cli.dir = cli.newDir(name);
  const up = await cli.up('--standalone', '--port', '0', '--config', 'appendonly=no', ...options);
  const { nodes } = cli.status();
  await callOnce(nodes[0]!.port, 'SET', 'precious', '1');
  return { up, nodes };
}

function isSaved(dir = cli.dir): boolean {
  const path = join(dir, 'node-1', 'dump.rdb');
  return existsSync(path) && readFileSync(path).includes('precious');
}

describe.skipIf(isWindows)('up', () => {
  test('finishes the save after Ctrl-C, although its output closes and SIGHUP and SIGTERM follow', async () => {
    const { up } = await upWithKey('hangup', '--config', 'rdb-key-save-delay=3000000');
    up.child.kill('SIGINT');
    await up.waitForOutput('is saving');
    for (const stream of [up.child.stdout, up.child.stderr]) stream?.destroy();
    for (const signal of ['SIGHUP', 'SIGTERM'] as const) up.child.kill(signal);
    expect([await up.ended, isSaved()]).toEqual([0, true]);
  });

  test('kills the nodes at the second Ctrl-C', async () => {
    const { up, nodes } = await upWithKey('twice', '--config', 'rdb-key-save-delay=60000000');
    up.child.kill('SIGINT');
    await up.waitForOutput('is saving');
    up.child.kill('SIGINT');
    expect(await up.ended).toBe(1);
    await until(() => !isAlive(nodes[0]!.pid!));
  });

  test('lets the nodes save in a directory that was renamed', async () => {
    const { up } = await upWithKey('before');
    const renamed = cli.newDir('after');
    renameSync(cli.dir, renamed);
    up.child.kill('SIGINT');
    expect([await up.ended, isSaved(renamed)]).toEqual([0, true]);
  });

  test('is killed, and a primary saves although its replica never catches up', { timeout: 60_000 }, async () => {
    const { up, nodes } = await upWithKey('killed', '--replicas', '1');
    const [primary, replica] = nodes;
    process.kill(replica!.pid!, 'SIGSTOP');
    onTestFinished(() => sendSignal(replica!.pid!, 'SIGKILL'));
    await callOnce(primary!.port, 'SET', 'precious', '2');
    up.child.kill('SIGKILL');
    await expect.poll(() => isAlive(primary!.pid!), { timeout: 40_000 }).toBe(false);
    expect(isSaved()).toBe(true);
  });

  test('--detach exits with 1 if it is interrupted', async () => {
    await upWithKey('interrupted');
    cli.run('down');
    const up = cli.start('up', '--detach', '--config', 'key-load-delay=2000000');
    await up.waitForOutput('starting');
    up.child.kill('SIGINT');
    expect([await up.ended, cli.run('status').code]).toEqual([1, 1]);
    expect(up.err).toContain('Startup was interrupted');
  });
});
