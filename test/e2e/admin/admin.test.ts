/** Runs `add-node`, `remove-node`, `rebalance`, `failover`, `logs` and `status` against real processes. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { startServer } from '../../support/launcher.mjs';
import { LONG } from '../../support/tries.js';
import { CliRunner, isWindows, type Status } from '../cli/cli-runner.js';
import { needProgram } from '../../support/programs.mjs';

const cli = new CliRunner();
const TIMEOUT_MS = 600_000;

/** Runs a subcommand without blocking this process, and returns its output. The exit code must be 0. */
async function succeed(command: string, ...args: string[]): Promise<string> {
  const running = cli.start(command, ...args);
  expect(await running.ended, running.err).toBe(0);
  return running.out;
}

const slotCounts = ({ nodes }: Status) =>
  nodes.map(({ slots }) => slots.reduce((sum, [from, to]) => sum + to - from + 1, 0));

test('clients see a replica of an idle primary as soon as add-node returns', { timeout: TIMEOUT_MS }, async () => {
  await cli.up('--port', '0', '--nodes', '1', '--replicas', '0');
  const client = new Redis(cli.status().nodes[0]!.port);
  onTestFinished(() => client.disconnect());
  await client.config('SET', 'repl-ping-replica-period', 3600);
  await succeed('add-node', '--replica');
  expect((await client.cluster('SLOTS'))[0]).toHaveLength(4);
  // Membership is read from the files, so both joins must have been saved before the next step.
  expect(await client.info('commandstats')).toContain('cmdstat_cluster|saveconfig:calls=2,');
});

test('a local cluster grows, rebalances, fails over and shrinks without losing keys', {
  timeout: TIMEOUT_MS,
}, async () => {
  cli.dir = cli.newDir('growing');
  const foreground = await cli.up('--port', '0', '--nodes', '1', '--replicas', '0', '--password', 'p w');
  const client = new Redis({ port: cli.status().nodes[0]!.port, password: 'p w' });
  onTestFinished(() => client.disconnect());
  const keys = Array.from({ length: 1000 }, (_, i) => Buffer.from([0xff, i >> 8, i & 255]));
  await Promise.all(keys.map((key) => client.set(key, 'v')));
  client.disconnect();

  expect(cli.run('add-node', '1', '--cluster', String(cli.status().nodes[0]!.port))).toMatchObject({
    code: 1,
    err: expect.stringContaining('To add other servers, start a cluster with "up --dir"'),
  });
  expect(await succeed('add-node')).toMatch(/Added node-2 on port \d+ as a primary without slots/);
  await foreground.waitForOutput('Started node-2.');
  expect(await succeed('rebalance', '--weight', 'node-1=63')).toContain('node-1 → node-2: 256 slots (16128-16383)');
  expect(await succeed('add-node', '--replica-of', 'node-2')).toContain('as a replica of node-2');
  expect(cli.run('rebalance', '--weight', 'node-2=2', '--weight', 'node-3=1')).toMatchObject({
    code: 1,
    err: expect.stringContaining('node-2=2 and node-3=1 both apply to the shard of node-2'),
  });
  const grown = cli.status();
  expect(slotCounts(grown)).toEqual([16128, 256, 0]);
  expect(grown.nodes[1]!.keys).toBeGreaterThan(0);
  expect(grown.nodes[2]).toMatchObject({ keys: grown.nodes[1]!.keys, lagBytes: expect.any(Number) });

  expect(await succeed('failover', 'node-2')).toBe('node-3 took over from node-2.\n');
  expect(await succeed('remove-node', String(grown.nodes[2]!.port))).toContain('Removed node-3');
  expect(existsSync(join(cli.dir, 'node-3'))).toBe(false);
  expect(cli.status()).toMatchObject({
    state: 'ok',
    nodes: [
      { name: 'node-1', keys: 1000, slots: [[0, 16383]] },
      { name: 'node-2', primary: 'node-1' },
    ],
  });
  expect(cli.run('remove-node', 'node-1')).toMatchObject({ code: 1, err: expect.stringContaining('only primary') });
});

test.skipIf(isWindows)(
  'a new primary gets the functions, and a dead replica is replaced',
  { timeout: TIMEOUT_MS },
  async () => {
    cli.dir = cli.newDir('replacing');
    await succeed('up', '--detach', '--port', '0', '--nodes', '2', '--replicas', '1');
    const [primary, replica] = cli.status().nodes;
    await callOnce(
      primary!.port,
      'FUNCTION',
      'LOAD',
      "#!lua name=app\nredis.register_function('one', function() return 1 end)",
    );
    process.kill(replica!.pid!, 'SIGKILL');
    await succeed('add-node');
    expect(await callOnce(cli.status().nodes[2]!.port, 'FCALL', 'one', 0)).toBe(1);
    // The name of a node completes its addition, and starts no other.
    expect(await succeed('add-node', 'node-3', '--replica')).toMatch(/^Added node-3 .* as a replica of node-1/);
    expect(['node-1', 'redis'].map((name) => cli.run('add-node', name).code)).toEqual([2, 2]);
    await succeed('remove-node', 'node-2');
    expect(cli.status()).toMatchObject({
      state: 'ok',
      nodes: [{ name: 'node-1' }, { name: 'node-3', primary: 'node-1' }],
    });
  },
);

test('standalone servers keep their roles after a failover and a restart on other ports', {
  timeout: TIMEOUT_MS,
}, async () => {
  cli.dir = cli.newDir('standalone');
  expect(await succeed('up', '--standalone', '--replicas', '1', '--port', '0', '--detach')).toContain(
    'The server is ready: standalone, 1 replica',
  );
  const [first] = cli.status().nodes;
  const client = new Redis(first!.port);
  onTestFinished(() => client.disconnect());
  await client.set('key', 'value');
  client.disconnect();
  expect(await succeed('failover', 'node-2')).toBe('node-2 took over from node-1.\n');
  await succeed('down');
  await succeed('up', '--detach', '--port', String(first!.port + 50));
  const status = cli.status();
  expect(status).toMatchObject({ state: 'ok', mode: 'standalone' });
  expect(status.nodes).toMatchObject([
    { primary: 'node-2', keys: 1 },
    { role: 'primary', keys: 1 },
  ]);
  const byAddress = cli.status(String(status.nodes[0]!.port), '--dir', cli.newDir('empty'));
  expect(byAddress.nodes.map(({ primary }) => primary)).toEqual([`127.0.0.1:${status.nodes[1]!.port}`, null]);
  expect(await succeed('logs', '--lines', '1000')).toMatch(/^node-2 \| .* Ready to accept connections/m);
});

test.each(['redis-7.0', 'valkey-9'])(
  'a half-migrated slot stays readable after failovers of both sides under %s',
  { timeout: TIMEOUT_MS },
  async (compat) => {
    cli.dir = cli.newDir(`half-migrated-${compat}`);
    await cli.up('--port', '0', '--nodes', '2', '--replicas', '0', '--config', `compat=${compat}`);
    const [source, target] = cli.status().nodes;
    const [from, to] = [new Redis(source!.port), new Redis(target!.port)];
    const client = new Cluster([{ host: '127.0.0.1', port: source!.port }]);
    onTestFinished(() => [from, to, client].forEach((each) => void each.disconnect()));
    const keys = Array.from({ length: 100 }, (_, i) => `{b}${i}`);
    const readAll = () => Promise.all(keys.map((key) => client.get(key)));
    await from.mset(keys.flatMap((key) => [key, key]));
    await to.call('CLUSTER', 'SETSLOT', 3300, 'IMPORTING', await from.cluster('MYID'));
    await from.call('CLUSTER', 'SETSLOT', 3300, 'MIGRATING', await to.cluster('MYID'));
    await from.call('MIGRATE', '127.0.0.1', target!.port, '', 0, 60_000, 'KEYS', ...keys.slice(50));

    let output = '';
    for (const name of ['node-2', 'node-1']) {
      await succeed('add-node', '--replica-of', name);
      output = await succeed('failover', name);
      expect(await readAll()).toEqual(keys);
      expect(output).toContain('unfinished migration of these slots: 3300.');
    }
    await succeed('cli', ...output.match(/"sextet cli (.*)"/)![1]!.split(' '));
    expect(await readAll()).toEqual(keys);
    expect(cli.status().nodes).toContainEqual(expect.objectContaining({ role: 'primary', keys: 100 }));
  },
);

test.skipIf(!LONG || isWindows).for(['ours', 'real'] as const)(
  'a cluster of %s servers is managed by address while a client writes',
  { timeout: TIMEOUT_MS },
  async (kind, context) => {
    if (kind === 'real') needProgram(context, 'redis-server');
    cli.dir = cli.newDir('none');
    const config = {
      'cluster-enabled': 'yes',
      requirepass: 'secret',
      masterauth: 'secret',
      'repl-diskless-sync-delay': 0,
    };
    const servers = await Promise.all([0, 1, 2].map(() => startServer({ kind, config })));
    onTestFinished(async () => void (await Promise.all(servers.map((server) => server.stop()))));
    const [a = '', b = '', c = ''] = servers.map(({ port }) => `redis://:secret@127.0.0.1:${port}`);
    const admin = new Redis(a);
    onTestFinished(() => admin.disconnect());
    await admin.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
    await expect.poll(() => cli.status(a).state, { timeout: 20_000 }).toBe('ok');
    await succeed('add-node', b, '--cluster', a);

    const client = new Cluster([{ host: '127.0.0.1', port: servers[0]!.port }], {
      redisOptions: { password: 'secret' },
    });
    onTestFinished(() => client.disconnect());
    let [writes, isWriting] = [0, true];
    const writing = (async () => {
      while (isWriting) await client.set(`key:${writes++}`, 'v');
    })();
    const interrupted = cli.start('rebalance', a);
    await interrupted.waitForOutput('moving slots 25%');
    interrupted.child.kill('SIGKILL');
    await interrupted.ended;
    await succeed('rebalance', a);
    isWriting = false;
    await writing;
    expect(slotCounts(cli.status(a))).toEqual([8192, 8192]);
    expect(await succeed('rebalance', a)).toContain('already balanced');

    await succeed('add-node', c, '--cluster', a, '--replica-of', String(servers[1]!.port));
    await succeed('failover', c);
    await succeed('remove-node', c);
    await succeed('remove-node', b);
    expect(cli.status(a)).toMatchObject({ state: 'ok', nodes: [{ keys: writes }] });
  },
);
