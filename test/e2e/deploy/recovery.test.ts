/** Tests recovery after an unclean stop: a killed `sextet up`, parent process or node, or a removed directory. */
import { type ChildProcess, spawnSync } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { isAlive } from '../../../src/deploy/up/launch.js';
import { until } from '../../../src/system/wait.js';
import { ENVIRONMENT, isWindows, ROOT, RunningProcess, CliRunner, CLI_PATH } from '../cli/cli-runner.js';

const cli = new CliRunner();
const onPosix = test.skipIf(isWindows);
const SMALL = ['--port', '0', '--nodes', '3', '--replicas', '0'];
const POLLING = { everyMs: 50, atMostMs: 20_000 };

function pidsOf(): number[] {
  return cli.status().nodes.map(({ pid }) => pid!);
}

/** Resolves to an empty list when all processes have exited, or to null on timeout. */
function waitForExit(pids: readonly number[]): Promise<readonly number[] | null> {
  return until(async () => (pids.some(isAlive) ? null : []), POLLING);
}

function kill(child: ChildProcess): void {
  child.kill('SIGKILL');
}

onPosix('the nodes exit when up is killed, and the next up restarts the cluster', async () => {
  const foreground = await cli.up(...SMALL);
  const pids = pidsOf();
  kill(foreground.child);
  const next = await cli.up(); // immediately, while some nodes are still running
  expect(next.out).toContain('The cluster is running again');
  expect(pids.filter(isAlive)).toEqual([]);
  kill(next.child);
  expect(await waitForExit(pidsOf())).toEqual([]);
});

onPosix('the nodes exit when the parent process of up is killed', async () => {
  const args = [process.execPath, CLI_PATH, 'up', '--dir', cli.dir].map((word) => `'${word}'`).join(' ');
  const shell = new RunningProcess('/bin/sh', ['-c', `${args}; true`]);
  await shell.waitForOutput('stops all nodes');
  const pids = pidsOf();
  kill(shell.child);
  expect(await waitForExit(pids)).toEqual([]);
});

onPosix('status reports nodes whose directory was removed, and up and down stop them', () => {
  const start = () => cli.run('up', ...SMALL, '--detach', '--config', 'save=""');
  expect(start().code).toBe(0);
  const before = pidsOf();
  rmSync(cli.dir, { recursive: true });
  expect(cli.run('status')).toMatchObject({
    code: 1,
    err: expect.stringMatching(/was removed, but \d (node is|nodes are) still running/),
  });
  expect(start()).toMatchObject({ code: 0, err: expect.stringContaining('was removed while its nodes were running') });
  expect(before.filter(isAlive)).toEqual([]);

  const after = pidsOf();
  rmSync(cli.dir, { recursive: true });
  expect(cli.run('down')).toMatchObject({ code: 0, out: expect.stringContaining('whose directory was removed') });
  expect(after.filter(isAlive)).toEqual([]);
});

onPosix('a foreground up whose directory was removed gives way to a new up', async () => {
  const foreground = await cli.up(...SMALL);
  rmSync(cli.dir, { recursive: true });
  const next = await cli.up(...SMALL);
  expect(next.out).toContain('The cluster is ready');
  expect(await foreground.ended).toBe(1);
  next.child.kill('SIGINT');
  expect(await next.ended).toBe(0);
});

onPosix('up restarts a killed node of a detached cluster in the background', () => {
  expect(cli.run('up', ...SMALL, '--detach').code).toBe(0);
  const [first, ...others] = cli.status().nodes;
  process.kill(first!.pid!, 'SIGKILL');
  expect(cli.run('up')).toMatchObject({ code: 0, err: expect.stringContaining('Restarted node-1') });
  const [back, ...same] = cli.status().nodes;
  expect(back).toMatchObject({ id: first!.id, slots: first!.slots });
  expect(same).toEqual(others);
});

onPosix('down on a copy of the directory does not stop the original cluster', () => {
  expect(cli.run('up', ...SMALL, '--detach').code).toBe(0);
  const copy = cli.newDir('copy');
  cpSync(cli.dir, copy, { recursive: true });
  expect(cli.run('down', '--dir', copy).out).toContain('No nodes are running in');
  expect(cli.status().state).toBe('ok');
});

onPosix('the redis.conf of a node starts that node from any working directory', () => {
  expect(cli.run('up', ...SMALL, '--detach').code).toBe(0);
  const [, second] = cli.status().nodes;
  process.kill(second!.pid!, 'SIGKILL');
  const server = join(ROOT, 'bin', 'sextet-server.js');
  const conf = join(cli.dir, 'node-2', 'redis.conf');
  const options = ['--daemonize', 'yes', '--logfile', 'by-hand.log'];
  spawnSync(process.execPath, [server, conf, ...options], { cwd: tmpdir(), env: ENVIRONMENT });
  return until(async () => (cli.status().nodes[1]?.id === second!.id ? true : null), POLLING).then((found) => {
    expect(found).toBe(true);
    expect(cli.run('down').out).toContain('Stopped 3 nodes');
  });
});

onPosix('up replaces a node whose directory was removed, and the other nodes forget the old ID', () => {
  cli.dir = cli.newDir('replaced');
  expect(cli.run('up', '--port', '0', '--nodes', '2', '--replicas', '1', '--detach').code).toBe(0);
  const [primary, replica] = cli.status().nodes;
  process.kill(replica!.pid!, 'SIGKILL');
  rmSync(join(cli.dir, 'node-2'), { recursive: true });
  expect(cli.run('up').code).toBe(0);
  const after = cli.status();
  expect(after).toMatchObject({ state: 'ok', problems: [] });
  expect(after.nodes[0]).toEqual(primary);
  expect(after.nodes[1]).toMatchObject({ role: 'replica', primary: 'node-1', port: replica!.port });
  expect(after.nodes[1]!.id).not.toBe(replica!.id);
});
