/** `sextet node` under a detached and a foreground `sextet up`. */
import { expect, test } from 'vitest';
import { isPaused } from '../../../src/system/processes.js';
import { ClusterDirectory } from '../../../src/deploy/directory/cluster-directory.js';
import { isAlive } from '../../../src/deploy/up/launch.js';
import { callOnce } from '../../support/client.mjs';
import { LONG } from '../../support/tries.js';
import { CliRunner, isWindows } from '../cli/cli-runner.js';

const cli = new CliRunner();
const SLOW = { timeout: 120_000 };

function node(line: string): string {
  const { code, out, err } = cli.run('node', ...line.split(' '));
  expect(code, err).toBe(0);
  return out;
}

function refusal(line: string): string {
  const { code, err } = cli.run('node', ...line.split(' '));
  return `${code} ${err}`;
}

test('a foreground up outlives the stop of its only node, until down', SLOW, async () => {
  cli.dir = cli.newDir('foreground');
  const up = await cli.up('--standalone', '--port', '0');
  const { port, pid } = cli.status().nodes[0]!;
  await callOnce(port, 'SET', 'key', 'kept');
  expect(node('kill')).toBe(`Killed node-1 on port ${port}.\n`);
  expect(isAlive(pid!)).toBe(false);
  expect(node('stop node-1')).toContain('is not running');
  expect(refusal('pause')).toMatch(/^1 .*Cannot pause node-1: it is not running/);
  expect(node(`start ${port}`)).toContain('Started node-1');
  expect(await callOnce(port, 'GET', 'key')).toBe('kept');
  expect(node('start')).toContain('is already running');
  expect(node('stop')).toContain('Stopped node-1');
  expect(cli.run('down').code).toBe(0);
  expect(await up.ended).toBe(0);
  expect(refusal('start')).toMatch(/^1 .*are down/);
});

const KINDS = [
  ['--nodes 3 --replicas 0 --detach', 'node-2', 'node-3'],
  ['--nodes 3 --replicas 0', 'node-2', 'node-3'],
  ['--standalone --replicas 2 --password x --detach', 'node-2', 'node-3'],
  ['--sentinel --tls --detach', 'sentinel-1', 'node-3'],
  ['--sentinel', 'node-2', 'sentinel-2'],
];

test.skipIf(isWindows).each(KINDS.slice(0, LONG ? undefined : 1))('up %s', SLOW, async (options, second, third) => {
  cli.dir = cli.newDir(options.replaceAll(' ', ''));
  const up = cli.start('up', '--port', '0', ...options.split(' '));
  await up.waitForOutput(options.includes('--detach') ? 'in the background' : 'stops all nodes');
  const pidOf = (name: string) => new ClusterDirectory(cli.dir).running()?.pids[name] ?? 0;
  const states = () =>
    ['node-1', second, third].map(pidOf).map((pid) => (!isAlive(pid) ? 'stopped' : isPaused(pid) ? 'paused' : 'up'));

  expect(refusal('kill node-1 node-9')).toMatch(/^1 .*No node matches "node-9". Choose from node-1, /);
  expect(refusal('kill')).toMatch(/^2 .*name the node/);
  expect(refusal('reboot node-1')).toMatch(/^2 .*must be one of stop, kill/);
  node(`kill ${second} ${third}`);
  node('pause node-1');
  expect(node('pause node-1')).toContain('is already paused');
  expect(states()).toEqual(['paused', 'stopped', 'stopped']);
  expect(cli.run('status').out).toContain('is paused. Run "sextet node resume node-1"');
  expect(refusal('start node-1')).toMatch(/^1 .*is paused/);
  node(`start ${second}`);
  expect(states()).toEqual(['paused', 'up', 'stopped']);
  node('resume node-1');
  expect(node('resume node-1')).toContain('is not paused');
  node(`pause ${second}`);
  expect(cli.run('up', '--detach')).toMatchObject({ code: 0, err: expect.stringContaining(`Resumed ${second}`) });
  expect(states()).toEqual(['up', 'up', 'up']);
  const pids = ['node-1', second, third].map(pidOf);
  node('pause node-1');
  expect(cli.run('down').code).toBe(0);
  expect(pids.filter(isAlive)).toEqual([]);
  expect(await up.ended).toBe(0);
});

test.runIf(LONG && !isWindows)('a primary without an AOF does not start empty beside its replica', SLOW, async () => {
  cli.dir = cli.newDir('no-aof');
  cli.run('up', ...'--detach --port 0 --standalone --replicas 1 --config appendonly=no'.split(' '));
  const [primary, replica] = cli.status().nodes;
  await callOnce(primary!.port, 'SET', 'key', 'kept');
  await expect.poll(() => callOnce(replica!.port, 'GET', 'key'), { timeout: 60_000 }).toBe('kept');
  node('kill node-1');
  node('pause node-2');
  expect(refusal('start node-1')).toMatch(/^1 .*node-2 on port \d+ is paused/s);
  node('stop node-2');
  node('start node-1');
  expect(await callOnce(primary!.port, 'GET', 'key')).toBe('kept');
});

test.runIf(LONG && !isWindows)('up waits until a resumed primary follows its successor', SLOW, async () => {
  cli.dir = cli.newDir('failover');
  cli.run('up', ...'--detach --port 0 --config cluster-node-timeout=1000'.split(' '));
  const nodeOf = (name: string) => cli.status().nodes.find((one) => one.name === name);
  node('pause node-1');
  await expect.poll(() => nodeOf('node-4')?.role, { timeout: 60_000 }).toBe('primary');
  const { code, out } = cli.run('up', '--detach');
  expect(code, out).toBe(0);
  expect(out).toMatch(/node-1 .* replica of node-4/);
});
