/** Breaks a running cluster, applies the fix that `sextet doctor` prints, and checks what a client then gets. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, describe, expect, test } from 'vitest';
import { requireLease } from '../../../src/admin/lease.js';
import { withSurvey } from '../../../src/admin/survey.js';
import { diagnose } from '../../../src/admin/doctor/diagnose.js';
import { inspectAll } from '../../../src/admin/doctor/inspect.js';
import { startCluster, startNodes, untilAgreed } from '../../support/cluster.mjs';
import { PROJECT, stopAll } from '../../support/launcher.mjs';
import { needProgram } from '../../support/programs.mjs';
import { until } from '../../support/until.mjs';

const TIMEOUT = { timeout: 120_000 };
const ENVIRONMENT = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('SEXTET_')));
const libraryOf = (result: number) =>
  `#!lua name=billing\nredis.register_function('one', function() return ${result} end)`;
/** Keys of the first and of the last shard. */
const [FIRST_KEY, LAST_KEY] = ['b', 'a'];
const directories: string[] = [];

afterEach(async () => {
  await stopAll();
  for (const dir of directories.splice(0)) rmSync(dir, { recursive: true, force: true });
});

function newDirectory(): string {
  directories.push(mkdtempSync(join(tmpdir(), 'sextet-test-')));
  return directories.at(-1)!;
}

function endpointOf({ port }) {
  return { address: { host: '127.0.0.1', port }, key: { user: null, password: null, tls: null } };
}

async function findingsAt(node) {
  return diagnose(await inspectAll([endpointOf(node)]));
}

/** Waits until the doctor reports a finding. */
function findingAt(node, what: RegExp) {
  return until(async () => (await findingsAt(node)).find((one) => what.test(one.what)), {
    intervalMs: 100,
    describe: async () => JSON.stringify(await findingsAt(node), null, 1),
  });
}

/** These small clusters have a primary without a replica. */
async function untilCured(node): Promise<void> {
  const problems = async () =>
    (await findingsAt(node)).filter(({ rank, what }) => rank === 'wrong' && !what.startsWith('has no replica'));
  await until(async () => (await problems()).length === 0, {
    intervalMs: 100,
    describe: async () => JSON.stringify(await problems(), null, 1),
  });
}

/** Runs the first `sextet` command that a fix quotes. */
async function follow({ remedy }): Promise<void> {
  const args = /"sextet ([^"]+)"/.exec(remedy)![1]!.split(' ');
  await promisify(execFile)(process.execPath, [join(PROJECT, 'bin', 'sextet.js'), ...args], { env: ENVIRONMENT });
}

describe.each(['ours', 'real'])('on %s servers', (kind) => {
  const start = (context, layout, options = {}) => {
    if (kind === 'real') needProgram(context, 'redis-server');
    return startCluster({ kind, layout, ...options });
  };

  test('the fixes for settings that differ between running nodes work', TIMEOUT, async (context) => {
    const { nodes, shards } = await start(context, [[{}, {}], [{}]]);
    const [[first, replica], [last]] = shards;
    await untilCured(first);

    await first.call('CONFIG', 'SET', 'cluster-preferred-endpoint-type', 'hostname');
    expect(String(await first.client.tryCall('GET', LAST_KEY))).toContain(' ?:');
    expect((await findingAt(first, /host "\?"/)).remedy).toContain('CONFIG SET cluster-announce-hostname');
    for (const node of nodes) await node.call('CONFIG', 'SET', 'cluster-announce-hostname', 'localhost');
    await untilCured(first);
    expect(String(await first.client.tryCall('GET', LAST_KEY))).toContain(' localhost:');

    await first.call('FUNCTION', 'LOAD', libraryOf(1));
    await findingAt(first, /library "billing" differs: variant 1 .* missing/);
    await last.call('FUNCTION', 'LOAD', libraryOf(2));
    expect((await findingAt(first, /variant 1 .* variant 2/)).remedy).toContain('FUNCTION LOAD REPLACE');
    for (const node of [first, last]) await node.call('FUNCTION', 'LOAD', 'REPLACE', libraryOf(2));
    await untilCured(first);

    await first.call('ACL', 'SETUSER', 'shop', 'on', '>current', '~*', '+@all');
    await replica.call('ACL', 'SETUSER', 'shop', 'on', '>former', '~*', '+@all');
    expect((await findingAt(first, /rejects a login of the ACL user "shop"/)).remedy).toContain('ACL SETUSER');
    expect((await findingAt(first, /lacks the ACL user "shop"/)).at).toEqual([`127.0.0.1:${last.port}`]);
    const [, , ...rules] = (await first.call('ACL', 'LIST')).find((line) => line.includes('shop')).split(' ');
    for (const node of [replica, last]) await node.call('ACL', 'SETUSER', 'shop', 'reset', ...rules);
    await untilCured(first);
    for (const node of nodes) expect(await node.call('AUTH', 'shop', 'current')).toBe('OK');

    await last.call('CONFIG', 'SET', 'cluster-announce-port', replica.port);
    const { at, remedy } = await findingAt(first, /another server answers there/);
    expect([at, remedy]).toEqual([[`127.0.0.1:${replica.port}`], expect.stringContaining('cluster-announce-port')]);
    await last.call('CONFIG', 'SET', 'cluster-announce-port', last.port);
    await untilCured(first);
  });

  test(
    'rebalance succeeds after the fixes for a full primary and for a command that hangs',
    TIMEOUT,
    async (context) => {
      const { nodes } = await start(context, [[{}], [{}]]);
      const [first, last] = nodes;
      const rebalance = { remedy: `"sextet rebalance 127.0.0.1:${first.port} --weight ${last.port}=1.001"` };
      await first.call('SET', '7ho', 'value'); // slot 8191
      await last.call(
        'CONFIG',
        'SET',
        'maxmemory-policy',
        'allkeys-lru',
        'maxmemory',
        await last.field('memory', 'used_memory'),
      );
      expect((await findingAt(first, /has no room for more slots/)).remedy).toContain('raise maxmemory');
      await expect(follow(rebalance)).rejects.toThrow('maxmemory');
      await last.call('CONFIG', 'SET', 'maxmemory', '100mb');

      const hanging = await withSurvey(endpointOf(first), async ({ nodes: surveyed }) => {
        await requireLease(surveyed, 'remove-node');
        return findingAt(first, /is changing the cluster/);
      });
      expect(hanging.what).toMatch(/remove-node, connected from 127\.0\.0\.1:\d+/);
      await follow(rebalance);
      expect(await last.call('GET', '7ho')).toBe('value');
      expect((await findingsAt(first)).filter(({ what }) => /no room|is changing/.test(what))).toEqual([]);
    },
  );

  test('a replica that has never synchronized gets the data after the fix', TIMEOUT, async (context) => {
    const { shards } = await start(context, [[{}], [{}]]);
    const [[primary]] = shards;
    await primary.call('SET', FIRST_KEY, 'value');
    const [replica] = await startNodes([{ config: { masteruser: 'nobody', masterauth: 'wrong' } }], { kind });
    await replica.meet(primary);
    await until(async () => (await replica.client.tryCall('CLUSTER', 'REPLICATE', primary.id)) === 'OK');
    expect((await findingAt(primary, /has none of the data/)).remedy).toContain('masterauth');
    await replica.call('CONFIG', 'SET', 'masteruser', '', 'masterauth', '');
    await untilCured(primary);
    await until(async () => (await replica.call('DBSIZE')) === 1);
  });
});

test('the slots of a Redis primary that has returned empty are served after the fix', TIMEOUT, async (context) => {
  needProgram(context, 'redis-server');
  const { shards } = await startCluster({ kind: 'real', layout: [[{}, {}], [{}], [{}]] });
  const [[primary, replica], [other]] = shards;
  await primary.kill();
  await primary.start();
  await follow(await findingAt(other, /slots 0-5460 are not served/));
  expect(await replica.call('SET', FIRST_KEY, 'value')).toBe('OK');
  await follow(await findingAt(other, /has no known address/));
  await untilCured(other);
});

// Only Linux has more than one loopback address by default.
test.runIf(process.platform === 'linux')('Redis learns its new address from the fix', TIMEOUT, async (context) => {
  needProgram(context, 'redis-server');
  const { nodes } = await startCluster({ kind: 'real', primaries: 2, dir: newDirectory() });
  const [moved, other] = nodes;
  await moved.call('CLUSTER', 'SAVECONFIG');
  await moved.kill();
  moved.config = { bind: '127.0.0.2 127.0.0.1', 'bind-source-addr': '127.0.0.2', 'protected-mode': 'no' };
  await moved.start();
  const finding = await findingAt(other, /gives clients 127.0.0.1 as its own address, .* at 127.0.0.2/);
  await follow(finding);
  await until(async () => JSON.stringify(await moved.call('CLUSTER', 'SLOTS')).includes('127.0.0.2'));
  expect((await findingsAt(other)).map(({ what }) => what)).not.toContain(finding.what);
});

test('a Valkey replica that has missed the end of a migration closes the slot after the fix', TIMEOUT, async () => {
  const kind = process.env.SEXTET_VALKEY_SERVER ? 'valkey' : 'ours';
  const { nodes, shards } = await startCluster({
    kind,
    profile: 'valkey-9',
    layout: [[{}, {}], [{}]],
    dir: newDirectory(),
  });
  const [[source, replica], [target]] = shards;
  await target.call('CLUSTER', 'SETSLOT', 5, 'IMPORTING', source.id);
  await source.call('CLUSTER', 'SETSLOT', 5, 'MIGRATING', target.id);
  await replica.call('CLUSTER', 'SAVECONFIG');
  await replica.kill();
  await until(async () => (await source.field('replication', 'connected_slaves')) === '0');
  for (const node of [source, target]) await node.call('CLUSTER', 'SETSLOT', 5, 'STABLE');
  await replica.start();
  await replica.untilSynced(source);
  await follow(await findingAt(source, /has missed the end of a migration/));
  await untilCured(source);
  await untilAgreed(nodes);
});
