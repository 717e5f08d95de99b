/**
 * The gaps of the cluster protocol for which the simulator has an allowance (see allowances.ts). Each check plays the
 * same events on sextet and on the real server of each profile, and expects the same unwelcome outcome.
 *
 * A partition is played by running one side at a time. Replicas stand for election only when a check tells
 * them to, so that the order of failovers is fixed.
 *
 *   node test/conformance/cluster/gaps.mjs [--only GAP] [--cases N --seed S, for N of the profiles]
 */
import { join } from 'node:path';
import { expectSame } from '../../support/checks.mjs';
import { callOnce } from '../../support/client.mjs';
import { startServer } from '../../support/launcher.mjs';
import { REFERENCE_OF } from '../../support/programs.mjs';
import { until } from '../../support/until.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { runSuites } from '../../support/suites.mjs';
import { clusterInfo, clusterNodes, untilOk, withTempDir } from './nodes.mjs';

const WAIT_MS = 30_000;
const CONFIG = {
  'cluster-enabled': 'yes',
  'cluster-node-timeout': 5000,
  'cluster-require-full-coverage': 'no',
  'cluster-replica-no-failover': 'yes',
  'repl-diskless-sync-delay': 0,
  loglevel: 'notice',
};
const RANGES = [
  [0, 5460],
  [5461, 10_922],
  [10_923, 16_383],
];
/** In the first range. */
const KEY = 'b';
const SLOT = 3300;

/**
 * Returns a suite that plays one gap. `profiles` are those in which sextet has the gap too. `play` also gets the name
 * of the real server, or 'ours'.
 */
function gap(title, play, profiles = Object.keys(REFERENCE_OF)) {
  return async (checks, _kind, slice) => {
    checks.heading(title);
    for (const [profile, reference] of sliceOf(Object.entries(REFERENCE_OF), slice)) {
      await checks.check(`${profile}, real`, () => withCluster({ kind: reference }, play));
      if (!profiles.includes(profile)) continue;
      await checks.check(`${profile}, ours`, () => withCluster({ kind: 'ours', config: { compat: profile } }, play));
    }
  };
}

async function winOneEpochTwice([a, b, c], [replicaOfA, replicaOfB, replicaOfC]) {
  const [here, there] = [
    [replicaOfA, b, replicaOfB],
    [a, c, replicaOfC],
  ];
  await killAll(there);
  await replicaOfA.promote('TAKEOVER');
  await waitFor(async () => (await replicaOfB.rowOf(replicaOfA)).slots.length > 0);
  await waitFor(async () => (await b.rowOf(replicaOfA)).slots.length > 0);
  const first = await replicaOfB.promote('FORCE', replicaOfA, b);
  await killAll(here);

  // On this side, `a` still votes. Both sides use up one epoch before their election.
  await Promise.all(there.map((node) => node.start()));
  await a.call('CLUSTER', 'BUMPEPOCH');
  await waitFor(async () => Number((await clusterInfo(replicaOfC.port)).cluster_current_epoch) === first - 1);
  expectSame(await replicaOfC.promote('FORCE', a, c), first, 'the epoch of the second winner');
}

async function writeBesideTakeover([old, b, c], [promoted, replicaOfB, replicaOfC]) {
  await killAll([old, replicaOfB]);
  await promoted.promote('FORCE', b, c);
  await killAll([promoted, b, c, replicaOfC]);
  await Promise.all([old.start(), replicaOfB.start()]);
  await replicaOfB.promote('TAKEOVER');
  await expectLateWrite(old, c);
}

async function writeBesideUnknownWinner([old, b, c], [promoted, ...replicas]) {
  const voters = [b, c];
  const signal = (nodes, name) => nodes.map(({ server }) => server.process.kill(name));
  const hasSent = async ({ port }, type) => (await clusterInfo(port))[`cluster_stats_messages_${type}_sent`] > 0;
  await killAll([old, ...replicas]);
  await promoted.untilElectable(voters);
  signal(voters, 'SIGSTOP');
  await promoted.call('CLUSTER', 'FAILOVER', 'FORCE');
  await waitFor(() => hasSent(promoted, 'auth-req'));
  await promoted.call('PING'); // a packet is counted before it is written
  signal([promoted], 'SIGSTOP');
  signal(voters, 'SIGCONT');
  for (const voter of voters) await waitFor(() => hasSent(voter, 'auth-ack'));
  for (const voter of voters) await voter.call('CLUSTER', 'SAVECONFIG');
  await killAll(voters);
  signal([promoted], 'SIGCONT');
  await waitFor(async () => (await promoted.rowOf(promoted)).slots.length > 0);
  await killAll([promoted]);
  await Promise.all([old, b, c].map((node) => node.start()));
  await expectLateWrite(old, promoted);
}

/** Writes once `absent` has timed out. Until then, a restarted primary counts every node as reachable. */
async function expectLateWrite(primary, absent) {
  await waitFor(async () => String((await primary.rowOf(absent)).flags).includes('fail'));
  await waitFor(async () => (await clusterInfo(primary.port)).cluster_state === 'ok');
  expectSame(String(await primary.call('SET', KEY, 'late')), 'OK', 'the reply of the replaced primary');
}

async function takeSlotsBack([old, b, c], [promoted, ...replicas]) {
  const others = [promoted, b, c, ...replicas];
  await killAll([old]);
  const epoch = await promoted.promote('FORCE', b, c);
  await waitFor(async () => (await clusterInfo(promoted.port)).cluster_state === 'ok');
  await promoted.call('SET', KEY, 'acknowledged');
  for (const { server } of others) server.process.kill('SIGSTOP');
  try {
    // An operator who can reach the old primary finishes the migration of a slot to it.
    await old.start();
    await old.call('CLUSTER', 'SETSLOT', 16_383, 'IMPORTING', c.id);
    await old.call('CLUSTER', 'SETSLOT', 16_383, 'NODE', old.id);
    expectSame(Number((await old.rowOf(old)).epoch), epoch, 'the epoch of the old primary');
  } finally {
    for (const { server } of others) server.process.kill('SIGCONT');
  }
  // The smaller ID resolves the collision by taking the next epoch.
  await waitFor(async () => (await promoted.rowOf(promoted)).primary === old.id);
  await waitFor(async () => (await clusterInfo(old.port)).cluster_state === 'ok');
  expectSame(await old.call('GET', KEY), null, 'the acknowledged write');
}

async function keepMovedKeys([source, target], [replica], kind) {
  await waitFor(async () => (await clusterInfo(source.port)).cluster_state === 'ok');
  await source.call('SET', KEY, 'outdated');
  await waitFor(async () => Number(await replica.call('DBSIZE')) === 1);
  await replica.call('SAVE');
  await target.call('CLUSTER', 'SETSLOT', SLOT, 'IMPORTING', source.id);
  await source.call('CLUSTER', 'SETSLOT', SLOT, 'MIGRATING', target.id);
  expectSame(String(await source.call('MIGRATE', '127.0.0.1', target.port, KEY, 0, WAIT_MS)), 'OK', 'MIGRATE');
  for (const node of [target, source]) await node.call('CLUSTER', 'SETSLOT', SLOT, 'NODE', target.id);
  await waitFor(async () => (await replica.rowOf(target)).slots.length === 2);
  await waitFor(async () => Number(await replica.call('DBSIZE')) === 0);
  await replica.call('CLUSTER', 'SAVECONFIG');
  await killAll([source, replica]);
  await replica.start();
  await replica.promote('TAKEOVER');
  await waitFor(async () => (await target.rowOf(replica)).slots.length > 0);
  // Redis 8 hides the keys until the slot is importing.
  await replica.call('CLUSTER', 'SETSLOT', SLOT, 'IMPORTING', target.id);
  const kept = kind === REFERENCE_OF['valkey-9'] ? 0 : 1; // only the real Valkey deletes them at a promotion
  expectSame(Number(await replica.call('CLUSTER', 'COUNTKEYSINSLOT', SLOT)), kept, 'the keys of the moved slot');
  await waitFor(async () => (await clusterInfo(target.port)).cluster_state === 'ok');
  expectSame(Number(await target.call('DEL', KEY)), 1, 'the deletion by the owner');
  for (const node of [replica, target]) await node.call('CLUSTER', 'SETSLOT', SLOT, 'NODE', replica.id);
  await waitFor(async () => (await clusterInfo(replica.port)).cluster_state === 'ok');
  expectSame(Number(await replica.call('EXISTS', KEY)), kept, 'the deleted key after the slot has come back');
}

/** The replica cannot know that the keys are only copies. */
async function keepImportedKeys([source, target], [, replica]) {
  await waitFor(async () => (await clusterInfo(source.port)).cluster_state === 'ok');
  await source.call('SET', KEY, 'copied');
  await target.call('CLUSTER', 'SETSLOT', SLOT, 'IMPORTING', source.id);
  expectSame(String(await source.call('MIGRATE', '127.0.0.1', target.port, KEY, 0, WAIT_MS, 'COPY')), 'OK', 'MIGRATE');
  // In Redis 8, DBSIZE does not count the key.
  await waitFor(async () => String(await replica.call('INFO', 'keyspace')).includes('keys=1,'));
  await killAll([target]);
  await replica.promote('TAKEOVER');
  // Redis 8 hides the keys until the slot is importing.
  await replica.call('CLUSTER', 'SETSLOT', SLOT, 'IMPORTING', source.id);
  expectSame(Number(await replica.call('CLUSTER', 'COUNTKEYSINSLOT', SLOT)), 1, 'the keys of the imported slot');
}

/** To a candidate, a vote that went to a rival is the same as one that never came. */
async function retryWithOldData([old, b, c], [candidate]) {
  const setValidity = (factor) => candidate.call('CONFIG', 'SET', 'cluster-replica-validity-factor', factor);
  for (const node of [candidate, b, c])
    await node.call('CONFIG', 'SET', 'cluster-node-timeout', 1000, 'repl-ping-replica-period', 1);
  await setValidity(0); // so that a slow machine has the first election too
  await candidate.untilElectable([b, c]);
  await killAll([old]);
  await waitFor(async () => (await candidate.rowOf(old)).flags.includes('fail'));
  await killAll([c]);
  await candidate.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'no');
  await waitFor(async () => (await clusterInfo(b.port))['cluster_stats_messages_auth-ack_sent'] > 0);
  await setValidity(2);
  await c.start();
  await waitFor(() => candidate.server.log().includes('for longer than allowed'));
  await candidate.untilElectable([b, c]);
  expectSame((await candidate.rowOf(candidate)).primary, old.id, 'the primary of the candidate');
  await setValidity(0);
  await waitFor(async () => (await candidate.rowOf(candidate)).slots.length > 0);
}

/** Runs `play` with three primaries and their replicas. The first primary has the smallest ID. */
function withCluster(server, play) {
  return withTempDir(async (folder) => {
    const nodes = Array.from({ length: 6 }, (_, i) => new RestartableNode(server, join(folder, String(i))));
    try {
      await Promise.all(nodes.map((node) => node.start()));
      nodes.sort((x, y) => (x.id < y.id ? -1 : 1));
      const [primaries, replicas] = [nodes.slice(0, 3), nodes.slice(3)];
      for (const [i, node] of nodes.entries()) await node.call('CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
      for (const [i, node] of primaries.entries()) await node.call('CLUSTER', 'ADDSLOTSRANGE', ...RANGES[i]);
      for (const [i, node] of nodes.entries())
        for (const { port } of nodes.slice(0, i)) await node.call('CLUSTER', 'MEET', '127.0.0.1', port);
      await untilOk(nodes, WAIT_MS);
      for (const [i, node] of replicas.entries()) await node.call('CLUSTER', 'REPLICATE', primaries[i].id);
      for (const node of replicas)
        await waitFor(async () => String(await node.call('INFO', 'replication')).includes('master_link_status:up'));
      for (const { port } of nodes)
        await waitFor(async () => (await clusterNodes(port)).filter(({ primary }) => primary !== '-').length === 3);
      for (const node of nodes) await node.call('CLUSTER', 'SAVECONFIG');
      await play(primaries, replicas, server.kind);
    } finally {
      await killAll(nodes);
    }
  });
}

class RestartableNode {
  constructor({ kind, config }, dir) {
    this.options = { kind, dir, config: { ...config, ...CONFIG } };
  }

  async start() {
    this.server = await startServer({ ...this.options, port: this.port });
    this.port = this.server.port;
    this.id = String(await this.call('CLUSTER', 'MYID'));
  }

  call(...args) {
    return callOnce({ port: this.port }, ...args);
  }

  async rowOf({ id }) {
    return (await clusterNodes(this.port)).find((row) => row.id === id);
  }

  /** A request or a vote is lost if its link is down. */
  async untilElectable(voters) {
    const isLinked = async (from, to) => (await from.rowOf(to)).link === 'connected';
    for (const voter of voters) await waitFor(async () => (await isLinked(this, voter)) && isLinked(voter, this));
    // Valkey does not vote right after a start.
    for (const { port } of voters) await waitFor(async () => (await clusterInfo(port)).cluster_state === 'ok');
  }

  /** Returns the config epoch that the node has as a primary. */
  async promote(how, ...voters) {
    await this.untilElectable(voters);
    await this.call('CLUSTER', 'FAILOVER', how);
    const describe = () => [this, ...voters].map(({ server }) => server.logTail()).join('\n\n');
    await until(async () => (await this.rowOf(this)).slots.length > 0, { timeoutMs: WAIT_MS, describe });
    return Number((await this.rowOf(this)).epoch);
  }
}

const killAll = (nodes) => Promise.all(nodes.map(({ server }) => server?.stop('SIGKILL')));
const waitFor = (holds) => until(holds, { timeoutMs: WAIT_MS, describe: () => String(holds) });

await runSuites('gaps', ['redis-server', 'redis-cli'], {
  voters: gap('two replicas win one epoch if one of them has missed a change of the voters', winOneEpochTwice),
  takeover: gap('a replaced primary accepts writes if TAKEOVER gives it a majority', writeBesideTakeover),
  winner: gap('a replaced primary accepts writes if no voter hears of the winner', writeBesideUnknownWinner),
  // In the newer profiles, sextet's own rule for equal epochs may let the elected replica win.
  epoch: gap('an epoch without a vote takes slots and writes from an elected replica', takeSlotsBack, ['redis-7.0']),
  retry: gap('a replica that lacks one vote has too old data for its next election', retryWithOldData),
  leftovers: gap("except in Valkey, a replica promoted before it syncs keeps a moved slot's keys", keepMovedKeys),
  imports: gap('in Valkey too, a promoted replica keeps the keys of an open import', keepImportedKeys),
});
