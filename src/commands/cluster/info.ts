/**
 * CLUSTER INFO: the cluster state and the bus message counters.
 *
 * Tools parse this output, so field names and order match Redis. A message type is listed only if its count is not 0.
 */
import type { Profile } from '../../base/profiles.js';
import type { ClusterView, MessageCount } from '../../gossip/operator/views.js';
import { clusterRulesOf } from '../../gossip/rules.js';
import type { Handler } from '../handler.js';
import type { ClusterApi } from './api.js';
import { inCluster } from './in-cluster.js';

export const info: Handler = inCluster(({ reply, cluster, session }) => {
  const { profile } = session.node;
  const lines = linesOf(cluster.describe(), profile);
  if (profile.slotMigration === 'redis') lines.push(...migrationLines(cluster));
  reply.verbatim(lines.map(([name, value]) => `${name}:${value}\r\n`).join(''));
});

export function linesOf(view: ClusterView, profile: Profile): [string, string | number][] {
  const { extendedInfo } = clusterRulesOf(profile);
  return [
    ['cluster_state', view.health.state],
    ['cluster_slots_assigned', view.slots.assigned],
    ['cluster_slots_ok', view.slots.ok],
    ['cluster_slots_pfail', view.slots.suspected],
    ['cluster_slots_fail', view.slots.failed],
    ...(extendedInfo ? failingNodeLines(view) : []),
    ['cluster_known_nodes', view.nodes.length],
    ['cluster_size', view.size],
    ['cluster_current_epoch', view.currentEpoch],
    ['cluster_my_epoch', view.myEpoch],
    ...messageLines(view.sent, 'sent'),
    ...messageLines(view.received, 'received'),
    ...(extendedInfo ? byteLines(view) : []),
    ['total_cluster_links_buffer_limit_exceeded', view.linksOverLimit],
  ];
}

function migrationLines({ migrations, trimmer: { running, stats } }: ClusterApi): [string, number][] {
  return Object.entries({
    active_tasks: migrations.records().filter(({ isActive, isOnPrimary }) => isActive && !isOnPrimary).length,
    active_trim_running: running,
    active_trim_current_job_keys: stats.jobKeys,
    active_trim_current_job_trimmed: stats.jobTrimmed,
    stats_active_trim_started: stats.started,
    stats_active_trim_completed: stats.completed,
    stats_active_trim_cancelled: stats.cancelled,
  }).map(([name, value]) => [`cluster_slot_migration_${name}`, value]);
}

function failingNodeLines({ nodes }: ClusterView): [string, number][] {
  const voters = nodes.filter((node) => node.role === 'primary' && node.slots.length > 0);
  return [['nodes', nodes] as const, ['voting_nodes', voters] as const].flatMap(([name, list]): [string, number][] => [
    [`cluster_${name}_pfail`, list.filter(({ health }) => health === 'suspected').length],
    [`cluster_${name}_fail`, list.filter(({ health }) => health === 'failed').length],
  ]);
}

function byteLines({ sentBytes, receivedBytes }: ClusterView): [string, number][] {
  const sum = (counts: readonly MessageCount[], prefix: string): number =>
    counts.reduce((total, { name, count }) => total + (name.startsWith(prefix) ? count : 0), 0);
  return Object.entries({ '': '', pubsub_: 'publish', module_: 'module' }).flatMap(
    ([label, prefix]): [string, number][] => [
      [`cluster_stats_${label}bytes_sent`, sum(sentBytes, prefix)],
      [`cluster_stats_${label}bytes_received`, sum(receivedBytes, prefix)],
    ],
  );
}

/** Returns one line for each message type with a nonzero count, followed by the total. */
function messageLines(counts: readonly MessageCount[], way: 'sent' | 'received'): [string, number][] {
  const sum = counts.reduce((total, { count }) => total + count, 0);
  const lines = counts.map(({ name, count }): [string, number] => [`cluster_stats_messages_${name}_${way}`, count]);
  return [...lines, [`cluster_stats_messages_${way}`, sum]];
}
