/**
 * The replication section of INFO.
 *
 * The field names use `master` and `slave` because clients parse them. `master_link_error` is a sextet extension that
 * reports why a replica cannot sync, such as a wrong password.
 */
import type { ReplicationHalt } from '../../gossip/failover/election.js';
import type { PrimaryLinkState } from '../../commands/server/time-role.js';
import { type ReplicaState, lagSeconds } from '../../replication/primary.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import type { Field } from './info.js';

/** Maps a replica's sync stage to the state name that INFO reports. */
const STATES = {
  none: '',
  waiting: 'wait_bgsave',
  loading: 'wait_bgsave',
  sending: 'send_bulk',
  sent: 'online',
  online: 'online',
} as const;

/** The offset that Redis reports on a replica that cannot attempt a partial resync. */
const NOTHING_APPLIED = 1;

export function replicationFields(node: Node): readonly Field[] {
  const { config, replication } = node;
  const { history, backlog, replicas } = replication;
  const role = node.server.role();
  return [
    ['role', role.is === 'primary' ? 'master' : 'slave'],
    ...(role.is === 'replica' ? replicaFields(node, role.host, role.port, role.feed) : []),
    ['connected_slaves', replicas.size],
    ...goodReplicas(node),
    ...[...replicas.clients].map((client, i): Field => [`slave${i}`, replicaLine(node, client)]),
    ...(node.durable?.infoFields ?? []),
    ['master_failover_state', replication.failover.state],
    ['master_replid', history.id],
    ['master_replid2', history.secondId],
    ['master_repl_offset', history.offset],
    ['second_repl_offset', history.secondOffset],
    ['repl_backlog_active', backlog === null ? 0 : 1],
    ['repl_backlog_size', config.replBacklogSize],
    ['repl_backlog_first_byte_offset', backlog === null ? 0 : backlog.first + 1],
    ['repl_backlog_histlen', backlog?.length ?? 0],
  ];
}

function replicaFields(node: Node, host: string, port: number, feed: PrimaryLinkState): readonly Field[] {
  const { config } = node;
  const { primaryLink, history } = node.replication;
  const now = node.host.monotonicMs();
  const isUp = feed === 'connected';
  const applied = primaryLink.canResume ? history.offset : NOTHING_APPLIED;
  // Only the cluster state has a halt from before a restart. It learns of a recovery a moment after the link does.
  const halt = primaryLink.halt ?? (primaryLink.isSynced ? null : (node.membership?.cluster.view.halt ?? null));
  return [
    ['master_host', host],
    ['master_port', port],
    ['master_link_status', isUp ? 'up' : 'down'],
    ['master_last_io_seconds_ago', isUp ? secondsSince(primaryLink.lastIoAt, now) : -1],
    ['master_sync_in_progress', feed === 'sync' ? 1 : 0],
    ['slave_read_repl_offset', primaryLink.stream?.received ?? applied],
    ['slave_repl_offset', applied],
    ...syncFields(node, now),
    ...(isUp ? [] : downFields(node, now)),
    ...haltFields(halt),
    // Sentinel never promotes a replica with priority 0, so a halted replica reports 0.
    ['slave_priority', halt === null ? config.replicaPriority : 0],
    ['slave_read_only', config.replicaReadOnly ? 1 : 0],
    ['replica_announced', config.replicaAnnounced ? 1 : 0],
  ];
}

/** Returns the fields of Redis 8 about connection attempts and interruptions. */
export function linkHistoryFields({ replication: { primaryLink, isConnected }, host }: Node): readonly Field[] {
  const { attempts } = primaryLink.follower;
  const whileUp: readonly Field[] = [
    ['master_link_up_since_seconds', secondsSince(primaryLink.upAt, host.monotonicMs())],
    ['master_client_io_thread', 0],
  ];
  return [
    ['master_current_sync_attempts', attempts.current],
    ['master_total_sync_attempts', attempts.total],
    ...(isConnected ? whileUp : []),
    ['total_disconnect_time_sec', Math.floor(primaryLink.disconnectedMs / 1000)],
  ];
}

function syncFields({ replication }: Node, now: number): readonly Field[] {
  const { loader } = replication.primaryLink;
  if (loader === null) return [];
  const { totalBytes, readBytes, lastIoAt } = loader;
  const percent = totalBytes < 0 ? '-0.00' : totalBytes === 0 ? '0.00' : ((readBytes * 100) / totalBytes).toFixed(2);
  return [
    ['master_sync_total_bytes', totalBytes],
    ['master_sync_read_bytes', readBytes],
    ['master_sync_left_bytes', totalBytes - readBytes],
    ['master_sync_perc', percent],
    ['master_sync_last_io_seconds_ago', secondsSince(lastIoAt, now)],
  ];
}

function downFields({ replication }: Node, now: number): readonly Field[] {
  const { downAt, follower } = replication.primaryLink;
  const since: Field = ['master_link_down_since_seconds', downAt === null ? -1 : secondsSince(downAt, now)];
  const fields = [since];
  if (follower.lastError !== '') fields.push(['master_link_error', follower.lastError]);
  if (follower.retryAt > now) fields.push(['master_sync_retry_in_seconds', Math.ceil((follower.retryAt - now) / 1000)]);
  return fields;
}

function haltFields(halt: ReplicationHalt | null): readonly Field[] {
  if (halt === null) return [];
  return [
    ['slave_halted_command', halt.command],
    ['slave_halted_error', halt.error],
    ['slave_halted_offset', halt.offset],
  ];
}

function goodReplicas({ config, replication }: Node): readonly Field[] {
  const isEnabled = config.minReplicasToWrite > 0 && config.minReplicasMaxLag > 0;
  return isEnabled ? [['min_slaves_good_slaves', replication.replicas.goodCount]] : [];
}

function replicaLine({ replication, host, profile }: Node, client: Client): string {
  const { replicaState } = client;
  if (replicaState === null) return '';
  const lag =
    replicaState.stage === 'online' || replicaState.stage === 'sent' ? lagSeconds(replicaState, host.monotonicMs()) : 0;
  const place = `ip=${replication.replicas.hostOf(client)},port=${replicaState.listeningPort}`;
  return `${place},state=${stateOf(replicaState)},offset=${replicaState.ackedOffset},lag=${lag}${profile.replicaInfoSuffix}`;
}

/** Returns a replica's state name, as used in INFO and in the log. */
export function stateOf({ stage }: ReplicaState): string {
  return STATES[stage];
}

function secondsSince(at: number, now: number): number {
  return Math.floor((now - at) / 1000);
}
