/** Runs `sextet up` through `bin/` with real node processes: start, use, stop and restart. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { expect, test } from 'vitest';
import { isAlive } from '../../../src/deploy/up/launch.js';
import { isWindows, CliRunner } from '../cli/cli-runner.js';

const cli = new CliRunner();
const onPosix = test.skipIf(isWindows);

onPosix('up starts six nodes that serve keys, stops them on Ctrl-C, and restarts them with the same IDs', async () => {
  const first = await cli.up('--port', '0');
  expect(first.out).toContain('The cluster is ready: 6 nodes, 3 primaries, all 16384 slots');
  const before = cli.status();
  expect(before).toMatchObject({ state: 'ok', slotsCovered: 16384, problems: [] });
  expect(before.nodes.map(({ role }) => role)).toEqual([...Array(3).fill('primary'), ...Array(3).fill('replica')]);
  expect(before.nodes.map(({ primary }) => primary)).toEqual([null, null, null, 'node-1', 'node-2', 'node-3']);
  expect(before.nodes.flatMap(({ slots }) => slots)).toEqual([
    [0, 5460],
    [5461, 10922],
    [10923, 16383],
  ]);

  await writeAndReadKeys(before.nodes[0]!.port, 1000);

  first.child.kill('SIGINT');
  expect(await first.ended).toBe(0);
  expect(before.nodes.filter(({ pid }) => isAlive(pid!))).toEqual([]);
  expect(existsSync(join(cli.dir, 'running.json'))).toBe(false);

  const second = await cli.up();
  expect(second.out).toContain('The cluster is running again');
  const after = cli.status();
  expect(after.state).toBe('ok');
  expect(after.nodes.map(({ id, port }) => ({ id, port }))).toEqual(before.nodes.map(({ id, port }) => ({ id, port })));

  expect(cli.run('up')).toMatchObject({ code: 1, err: expect.stringContaining('already running') });
  expect(cli.run('down')).toMatchObject({ code: 0, out: expect.stringContaining('Stopped 6 nodes') });
  expect(await second.ended).toBe(0); // the foreground process exits when all nodes have shut down
  expect(cli.run('status').code).toBe(1);
});

/** Writes and reads keys with a cluster client that discovers the topology from one node. */
async function writeAndReadKeys(port: number, count: number): Promise<void> {
  const cluster = new Cluster([{ host: '127.0.0.1', port }], { clusterRetryStrategy: () => null });
  cluster.on('error', () => {}); // failed commands reject with the same errors
  try {
    expect((await cluster.cluster('SLOTS')).map(({ length }) => length)).toEqual([4, 4, 4]); // with the replicas
    const keys = Array.from({ length: count }, (_, i) => `key:${i}`);
    expect(await Promise.all(keys.map((key) => cluster.set(key, `value of ${key}`)))).toEqual(Array(count).fill('OK'));
    expect(await Promise.all(keys.map((key) => cluster.get(key)))).toEqual(keys.map((key) => `value of ${key}`));
    expect(cluster.nodes('master')).toHaveLength(3);
  } finally {
    cluster.disconnect();
  }
}

onPosix('up reports a killed node and its failover, and a second up restarts the node', async () => {
  const foreground = await cli.up('--port', '0');
  const [victim] = cli.status().nodes;
  process.kill(victim!.pid!, 'SIGKILL');
  await foreground.waitForOutput(`node-1 on port ${victim!.port} exited (signal SIGKILL). Run "`);
  expect(foreground.err).not.toContain('Last lines of its log');
  expect(cli.status()).toMatchObject({
    state: 'degraded',
    problems: expect.arrayContaining([expect.stringContaining('node-1')]),
  });
  await foreground.waitForOutput(`took over slots 0-5460 from node-1.`);

  const again = cli.run('up');
  expect(again).toMatchObject({ code: 0, err: expect.stringContaining('Restarted node-1') });
  await foreground.waitForOutput('Restarted node-1.');
  const after = cli.status();
  expect(after).toMatchObject({ state: 'ok', problems: [] });
  expect(after.nodes[0]).toMatchObject({ id: victim!.id, port: victim!.port, role: 'replica' });

  foreground.child.kill('SIGTERM');
  expect(await foreground.ended).toBe(1);
  expect(after.nodes.filter(({ pid }) => isAlive(pid!))).toEqual([]); // including the restarted node
});

test('up --detach starts a password-protected cluster on free ports', () => {
  cli.dir = cli.newDir('detached');
  const started = cli.run(
    'up',
    '--port',
    '0',
    '--nodes',
    '3',
    '--replicas',
    '0',
    '--detach',
    '--config',
    'requirepass=secret',
  );
  expect(started).toMatchObject({ code: 0, out: expect.stringContaining('--askpass') });
  expect(cli.status()).toMatchObject({ state: 'ok', slotsCovered: 16384 });
  expect(cli.run('up', '--detach').code).toBe(0); // already running
  expect(cli.run('down').code).toBe(0);
});

test('up fails on an unknown directive and leaves no directory behind', () => {
  cli.dir = cli.newDir('mistyped');
  const started = cli.run('up', '--port', '0', '--config', 'maxmory=64mb', '--detach');
  expect(started.code).toBe(1);
  expect(started.err).toContain("'maxmory 64mb'");
  expect(existsSync(cli.dir)).toBe(false);
});

test('the log of a node starts with the Redis startup line', () => {
  cli.dir = cli.newDir('one');
  cli.run('up', '--port', '0', '--nodes', '1', '--replicas', '0', '--detach');
  cli.run('down');
  expect(readFileSync(join(cli.dir, 'node-1', 'node.log'), 'utf8').split('\n')[0]).toMatch(
    /^\d+:[MC] \d\d \w{3} \d{4} \d\d:\d\d:\d\d\.\d{3} # oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo$/,
  );
});
