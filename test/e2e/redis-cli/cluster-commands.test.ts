/** Runs each `cli --cluster` command, and the commands that manage nodes by address. The nodes confirm each effect. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { prepareEpochs } from '../../../src/admin/handoff.js';
import { findNode, requireReachable } from '../../../src/admin/operations.js';
import { withSurvey } from '../../../src/admin/survey.js';
import { callOnce } from '../../support/client.mjs';
import { formCluster } from '../../support/cluster.mjs';
import { type Server, startServer, stopAll } from '../../support/launcher.mjs';
import { CLI_PATH, RunningProcess } from '../cli/cli-runner.js';

const config = { 'cluster-enabled': 'yes', 'repl-diskless-sync-delay': 0 };
const KEY_IN_SLOT_0 = '{06S}';

afterEach(stopAll);

const startNodes = (length: number) => Promise.all(Array.from({ length }, () => startServer({ config })));
const at = ({ port }: Server) => `127.0.0.1:${port}`;
const ask = async ({ port }: Server, line: string) => String(await callOnce(port, ...line.split(' ')));
const start = (line: string) => new RunningProcess(process.execPath, [CLI_PATH, ...line.split(' ')]);

async function sextet(line: string, { code = 0, input = '' } = {}): Promise<string> {
  const running = start(line);
  running.child.stdin?.end(input);
  expect(await running.ended, `${line}\n${running.out}${running.err}`).toBe(code);
  return running.out + running.err;
}

test('each --cluster command has its effect on the nodes', async () => {
  const nodes = await startNodes(6);
  const [a, b, c, replica] = nodes;
  const [idOfA, idOfB, , idOfReplica] = await Promise.all(nodes.map((node) => ask(node, 'CLUSTER MYID')));
  const cluster = (line: string, options = {}) => sextet(`cli --cluster ${line} --cluster-yes`, options);

  await cluster(`create ${nodes.map(at).join(' ')} --cluster-replicas 1`);
  for (const node of nodes) {
    expect(await ask(node, 'ROLE')).toMatch([a, b, c].includes(node) ? /^master/ : /^slave/);
    await expect.poll(() => ask(node, 'CLUSTER INFO')).toContain('cluster_state:ok');
  }
  await ask(a, `SET ${KEY_IN_SLOT_0} value`);
  expect(await cluster(`info ${at(a)}`)).toContain('[OK] 1 keys in 3 ');

  await cluster(`reshard ${at(a)} --cluster-from ${idOfA} --cluster-to ${idOfB} --cluster-slots 4`);
  expect(await ask(b, 'KEYS *')).toBe(KEY_IN_SLOT_0);
  await cluster(`rebalance ${at(a)} --cluster-threshold 0.01 --cluster-simulate`);
  expect(await ask(b, 'KEYS *')).toBe(KEY_IN_SLOT_0);
  await cluster(`rebalance ${at(a)} --cluster-threshold 0.01`);
  expect(await ask(a, 'KEYS *')).toBe(KEY_IN_SLOT_0);

  await cluster(`call ${at(a)} CONFIG SET maxclients 77 --cluster-only-replicas`);
  await cluster(`set-timeout ${at(a)} 54321`);
  for (const node of nodes) {
    expect((await ask(node, 'CONFIG GET maxclients')) === 'maxclients,77').toBe(![a, b, c].includes(node));
    expect(readFileSync(join(node.dir, 'redis.conf'), 'utf8')).toContain('cluster-node-timeout 54321');
  }

  await cluster(`del-node ${at(a)} ${idOfReplica}`);
  expect(await ask(b, 'CLUSTER NODES')).not.toContain(idOfReplica);
  expect(await ask(replica, 'CLUSTER NODES')).not.toContain(idOfA);
  await ask(replica, 'CLUSTER RESET HARD'); // the others ignore its old ID for a minute
  await cluster(`add-node ${at(replica)} ${at(a)} --cluster-slave --cluster-master-id ${idOfB}`);
  expect(await ask(replica, 'ROLE')).toContain(`slave,127.0.0.1,${b.port},`);
});

test('--cluster check fails for an unassigned or open slot, and --cluster fix repairs it', async () => {
  const [a, b] = await startNodes(2);
  await ask(a, 'CLUSTER ADDSLOTSRANGE 0 16382');
  await sextet(`cli --cluster check ${at(a)}`, { code: 1 });
  await sextet(`cli --cluster fix ${at(a)}`, { input: 'yes\n' });
  expect(await ask(a, 'CLUSTER INFO')).toContain('cluster_slots_assigned:16384');

  await sextet(`cli --cluster add-node ${at(b)} ${at(a)}`);
  await ask(a, `CLUSTER SETSLOT 0 MIGRATING ${await ask(b, 'CLUSTER MYID')}`);
  await sextet(`cli --cluster check ${at(a)}`, { code: 1 });
  await sextet(`cli --cluster fix ${at(a)}`);
  expect(await ask(a, 'CLUSTER NODES')).not.toContain('[0->-');
  await sextet(`cli --cluster check ${at(a)}`);
});

test('nodes are added, removed and promoted by address, and a dry run moves no slot', async () => {
  const [primary, empty, replica] = await startNodes(3);
  await ask(primary, 'CLUSTER ADDSLOTSRANGE 0 16383');
  await sextet(`add-node ${at(empty)} --cluster ${at(primary)}`);
  expect(await sextet(`rebalance ${at(primary)} --weight ${at(primary)}=4095 --dry-run`)).toContain(
    'Would move 4 slots',
  );
  expect(await ask(primary, 'CLUSTER NODES')).toContain(' 0-16383');
  await sextet(`remove-node ${at(empty)}`);
  expect(await ask(primary, 'CLUSTER NODES')).not.toContain(`${at(empty)}@`);

  await sextet(`add-node ${at(replica)} --cluster ${at(primary)} --replica`);
  expect(await ask(replica, 'ROLE')).toContain(`slave,127.0.0.1,${primary.port},`);
  await primary.stop('SIGKILL');
  expect(await sextet(`status ${at(replica)}`, { code: 1 })).toContain('degraded');
  await sextet(`failover ${at(replica)} --takeover`);
  expect(await ask(replica, 'CLUSTER NODES')).toMatch(/myself,master .* 0-16383/);
});

test('a removed node returns with a new ID, so that the gossip about its ban does not remove it again', async () => {
  const startNode = () => startServer({ config: { ...config, compat: 'redis-8' } });
  const [a, b, replica] = await Promise.all([startNode(), startNode(), startNode()]);
  await formCluster([[a, replica], [b]]);
  const bannedId = await ask(replica, 'CLUSTER MYID');
  await sextet(`remove-node ${at(replica)}`);
  await sextet(`add-node ${at(replica)} --cluster ${at(a)} --replica`);
  const id = await ask(replica, 'CLUSTER MYID');
  expect(id).not.toBe(bannedId);
  for (const node of [a, b]) expect(await ask(node, 'CLUSTER NODES')).toContain(id);
});

test('a key-by-key move does not wait for the epoch of a source that has become a replica', async () => {
  const [primary, replica, target] = await startNodes(3);
  await formCluster([[primary, replica], [target]]);
  const entry = { address: { host: '127.0.0.1', port: target.port }, key: { user: null, password: null, tls: null } };
  const preparing = withSurvey(entry, (survey) => {
    const [from, to] = [replica, target].map((node) => requireReachable(findNode(survey, at(node))));
    return prepareEpochs({ from, to, slots: [0] });
  });
  await expect(preparing).rejects.toThrow(`${at(replica)} has become a replica`);
});

/** The source of slot 0 has crashed after its key has moved, and its replica has replaced it. */
async function startAfterCrashOfSource() {
  const [source, target, successor] = await startNodes(3);
  await formCluster([[source, successor], [target]]);
  await ask(target, `CLUSTER SETSLOT 0 IMPORTING ${await ask(source, 'CLUSTER MYID')}`);
  await ask(source, `CLUSTER SETSLOT 0 MIGRATING ${await ask(target, 'CLUSTER MYID')}`);
  const client = await target.connect();
  await Promise.all([client.call('ASKING'), client.call('SET', KEY_IN_SLOT_0, 'value')]);
  await source.stop('SIGKILL');
  await ask(successor, 'CLUSTER FAILOVER TAKEOVER');
  await expect.poll(() => ask(target, 'CLUSTER NODES')).toContain(' 1-8191');
  return { source, target, successor };
}

test('remove-node removes a crashed source that has been replaced, and completes its open slot', async () => {
  const { source, target } = await startAfterCrashOfSource();
  await sextet(`remove-node ${at(source)} --cluster ${at(target)}`);
  expect(await ask(target, `GET ${KEY_IN_SLOT_0}`)).toBe('value');
  expect(await ask(target, 'CLUSTER NODES')).not.toContain(`${at(source)}@`);
});

test('rebalance says where the weight of a replaced primary belongs', async () => {
  const { source, target } = await startAfterCrashOfSource();
  const rebalance = (weight: number, code: number) =>
    sextet(`rebalance ${at(target)} --weight ${at(source)}=${weight} --dry-run`, { code });
  for (const output of [await rebalance(2, 1), await rebalance(0, 0)])
    expect(output).toContain('If a replica has replaced it, give its weight to that node');
});

test('rebalance names an empty primary that is down', async () => {
  const [owner, empty] = await startNodes(2);
  await formCluster([[owner], [empty]], { owners: 1 });
  await empty.stop('SIGKILL');
  expect(await sextet(`rebalance ${at(owner)}`)).toMatch(new RegExp(`${at(empty)} .*\nThis primary gets no slots`));
});

test('remove-node --allow-eviction reports the keys that a full target evicts', async () => {
  const [source, target] = await startNodes(2);
  await formCluster([[source], [target]]);
  const value = 'x'.repeat(100_000);
  for (let i = 0; i < 30; i++) await ask(source, `SET ${KEY_IN_SLOT_0}${i} ${value}`);
  const usedBytes = Number(/used_memory:(\d+)/.exec(await ask(target, 'INFO memory'))?.[1]);
  await ask(target, `CONFIG SET maxmemory ${usedBytes + 1_000_000} maxmemory-policy allkeys-lru`);
  expect(await sextet(`remove-node ${at(source)}`, { code: 1 })).toContain('pass --allow-eviction');
  const output = await sextet(`remove-node ${at(source)} --allow-eviction`);
  expect(output).toContain(`${at(target)} has reached maxmemory, and evicted`);
});

test('failover promotes the replica of a dead server only with --force, and logs --follow prints new lines', async () => {
  const primary = await startServer({ config: { 'repl-diskless-sync-delay': 0 } });
  const replica = await startServer({
    config: { replicaof: `127.0.0.1 ${primary.port}`, logfile: 'server.log', loglevel: 'notice' },
  });
  const logs = start(`logs --follow --lines 1000 ${at(replica)}`);
  onTestFinished(() => void logs.child.kill());
  await logs.waitForOutput('Finished with success');
  await primary.stop('SIGKILL');
  await sextet(`failover ${at(replica)}`, { code: 1 });
  await sextet(`failover ${at(replica)} --force`);
  expect(await ask(replica, 'ROLE')).toMatch(/^master/);
  await ask(replica, 'SAVE');
  await expect.poll(() => logs.out).toContain('DB saved on disk');
});
