/** Checks a cluster with `durability quorum`. */
import { inSyncNodesOf, isDurable, isOutOfSync, isShardWaiting } from '../../parsers/durability.js';
import { count, field } from '../../parsers/info.js';
import { type ClusterReport, forEach, hint, type Rule, shownAt, wrong } from './finding.js';

/** With fewer voters, the loss of one leaves no majority. */
const VOTERS_FOR_FAILOVER = 3;
const RESTORE_MAJORITY = 'restart or reconnect nodes until a majority of all nodes, including replicas, is reachable';

// biome-ignore format: a table
const REMEDIES: Readonly<Record<string, string>> = {
  'loading':          'wait until it has loaded its data',
  'awaiting-replica': 'check the replica; its primary removes it from the in-sync set after half the node timeout',
  'no-leader':        'restart an in-sync node with its data; if none is left, run "sextet cli <host:port> CLUSTER FAILOVER TAKEOVER" for the node of the shard that has the most data',
  'slots-contested':  'decide which of the two primaries keeps the slots',
};

function withAddresses(text: string, report: ClusterReport): string {
  const { members, unqueried } = report.topology;
  return [...members.values(), ...unqueried].reduce(
    (all, line) => all.replaceAll(line.id, shownAt(line, report)),
    text,
  );
}

export const waitingShard: Rule = forEach(({ info, shardExplanation }, report) => {
  if (!isShardWaiting(info)) return null;
  const state = field(info, 'durability_state');
  const what = `is in a shard that cannot reply (${state}; in sync: ${inSyncNodesOf(info).join(', ')})`;
  const text = shardExplanation ? `${what}: ${shardExplanation}` : what;
  return wrong(withAddresses(text, report), REMEDIES[state] ?? RESTORE_MAJORITY);
});

export const outOfSync: Rule = forEach(({ info, view }, report) => {
  const inSync = inSyncNodesOf(info);
  if (view === null || !isOutOfSync(info, view.viewer) || inSync.includes(view.viewer)) return null;
  return wrong(
    `is not in the in-sync set (${withAddresses(inSync.join(', '), report)}), so it cannot be elected`,
    'it joins once it has caught up with its primary and a majority of all nodes is reachable',
  );
});

export const tooFewVoters: Rule = forEach(({ info }) => {
  if (count(info, 'in_sync_replicas') === 0 || count(info, 'durability_voters') >= VOTERS_FOR_FAILOVER) return null;
  return hint('is in a shard with two voters, which stops if either one fails', 'use at least three nodes');
});

export const copyNotOnDisk: Rule = forEach(({ info, settings }) => {
  const isOnDisk = field(settings, 'appendonly') === 'yes' && field(settings, 'appendfsync') === 'always';
  if (!isDurable(info) || !settings.has('appendonly') || isOnDisk) return null;
  return hint(
    'does not fsync each write, so its shard stays down if all of its in-sync nodes crash',
    'run CONFIG SET appendonly yes appendfsync always, then CONFIG REWRITE',
  );
});
