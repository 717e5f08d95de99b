/**
 * `sextet up` as a person uses it: six processes in front, keys through a client, Ctrl-C, and the same cluster again.
 * The programs are those of `bin/`.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { expect, test } from 'vitest';
import { isAlive } from '../../src/tools/launch.js';
import { isWindows, Toolbox } from './toolbox/toolbox.js';

const toolbox = new Toolbox();
const onPosix = test.skipIf(isWindows);

onPosix('six nodes come up, keep keys, go with Ctrl-C, and come back as the same nodes', async () => {
  const first = await toolbox.up('--port', '0');
  expect(first.out).toContain('The cluster is ready: 6 nodes, 3 primaries, all 16384 slots');
  const before = toolbox.status();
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
  expect(existsSync(join(toolbox.dir, 'running.json'))).toBe(false);

  const second = await toolbox.up();
  expect(second.out).toContain('The cluster is back');
  const after = toolbox.status();
  expect(after.state).toBe('ok');
  expect(after.nodes.map(({ id, port }) => ({ id, port }))).toEqual(before.nodes.map(({ id, port }) => ({ id, port })));

  expect(toolbox.run('up')).toMatchObject({ code: 1, err: expect.stringContaining('already runs') });
  expect(toolbox.run('down')).toMatchObject({ code: 0, out: expect.stringContaining('Stopped 6 nodes') });
  expect(await second.ended).toBe(0); // it has seen all of them shut down
  expect(toolbox.run('status').code).toBe(1);
});

/** Through a client that finds its way by itself, from one node. */
async function writeAndReadKeys(port: number, count: number): Promise<void> {
  const cluster = new Cluster([{ host: '127.0.0.1', port }], { clusterRetryStrategy: () => null });
  cluster.on('error', () => {}); // the commands tell it, too
  try {
    const keys = Array.from({ length: count }, (_, i) => `key:${i}`);
    expect(await Promise.all(keys.map((key) => cluster.set(key, `value of ${key}`)))).toEqual(Array(count).fill('OK'));
    expect(await Promise.all(keys.map((key) => cluster.get(key)))).toEqual(keys.map((key) => `value of ${key}`));
    expect(cluster.nodes('master')).toHaveLength(3);
  } finally {
    cluster.disconnect();
  }
}

onPosix('a node that dies: who took over, what starts it again, and that it is back', async () => {
  const front = await toolbox.up('--port', '0');
  const [victim] = toolbox.status().nodes;
  process.kill(victim!.pid!, 'SIGKILL');
  await front.says(`node-1 on port ${victim!.port} ended (signal SIGKILL). "`);
  expect(front.err).not.toContain('Its last lines');
  expect(toolbox.status()).toMatchObject({
    state: 'degraded',
    problems: expect.arrayContaining([expect.stringContaining('node-1')]),
  });
  await front.says(`took over slots 0-5460 of node-1.`);

  const again = toolbox.run('up');
  expect(again).toMatchObject({ code: 0, err: expect.stringContaining('Started node-1 again') });
  await front.says('node-1 is back.');
  const after = toolbox.status();
  expect(after).toMatchObject({ state: 'ok', problems: [] });
  expect(after.nodes[0]).toMatchObject({ id: victim!.id, port: victim!.port, role: 'replica' });

  front.child.kill('SIGTERM');
  expect(await front.ended).toBe(1);
  expect(after.nodes.filter(({ pid }) => isAlive(pid!))).toEqual([]); // the one that is back, too
});

test('in the background, on the ports that are free, with a password', () => {
  toolbox.dir = toolbox.another('detached');
  const started = toolbox.run(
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
  expect(toolbox.status()).toMatchObject({ state: 'ok', slotsCovered: 16384 });
  expect(toolbox.run('up', '--detach').code).toBe(0); // there already
  expect(toolbox.run('down').code).toBe(0);
});

test('a mistyped setting leaves nothing behind', () => {
  toolbox.dir = toolbox.another('mistyped');
  const started = toolbox.run('up', '--port', '0', '--config', 'maxmory=64mb', '--detach');
  expect(started.code).toBe(1);
  expect(started.err).toContain("'maxmory 64mb'");
  expect(existsSync(toolbox.dir)).toBe(false);
});

test('the log of a node opens in the words of redis, with nothing before them', () => {
  toolbox.dir = toolbox.another('one');
  toolbox.run('up', '--port', '0', '--nodes', '1', '--replicas', '0', '--detach');
  toolbox.run('down');
  expect(readFileSync(join(toolbox.dir, 'node-1', 'node.log'), 'utf8').split('\n')[0]).toMatch(
    /^\d+:[MC] \d\d \w{3} \d{4} \d\d:\d\d:\d\d\.\d{3} # oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo$/,
  );
});
