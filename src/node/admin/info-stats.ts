/**
 * The persistence and stats sections of INFO.
 *
 * All fields of Redis 7.0.15 are present; those for features that sextet lacks are zero. The copy-on-write fields
 * report the memory held by a snapshot: copies of keys that were modified before the snapshot reached them.
 */
import type { Node } from '../node.js';
import type { Administration } from './administration.js';
import type { Aof } from '../persistence/aof/aof.js';
import type { Loading } from '../replication/sync-loader.js';
import type { Field } from './info.js';

const NO_SNAPSHOT = { keys: 0, keysAtBegin: 0, peakBytes: 0 };

export function persistenceFields({ config, engine, server, storage, replication }: Node): readonly Field[] {
  const { loading } = replication;
  const { aof, saving } = storage;
  const { rewriting } = aof;
  const { snapshot } = engine;
  const { keys, keysAtBegin, peakBytes } = snapshot?.progress ?? NO_SNAPSHOT;
  return [
    ['loading', loading === null || loading.isAsync ? 0 : 1],
    ['async_loading', loading?.isAsync ? 1 : 0],
    ['current_cow_peak', peakBytes],
    ['current_cow_size', snapshot?.heldBytes ?? 0],
    ['current_cow_size_age', 0],
    ['current_fork_perc', ((keys / Math.max(1, keysAtBegin)) * 100).toFixed(2)],
    ['current_save_keys_processed', keys],
    ['current_save_keys_total', keysAtBegin],
    ['rdb_changes_since_last_save', engine.dirty],
    ['rdb_bgsave_in_progress', saving.isSaving ? 1 : 0],
    ['rdb_last_save_time', saving.lastSaveAt],
    ['rdb_last_bgsave_status', saving.status],
    ['rdb_last_bgsave_time_sec', saving.lastSeconds],
    ['rdb_current_bgsave_time_sec', saving.currentSeconds],
    ['rdb_saves', saving.count],
    ['rdb_last_cow_size', 0],
    ['rdb_last_load_keys_expired', saving.lastLoad.keysExpired],
    ['rdb_last_load_keys_loaded', saving.lastLoad.keysLoaded],
    ['aof_enabled', aof.state === 'off' ? 0 : 1],
    ['aof_rewrite_in_progress', rewriting.isRunning ? 1 : 0],
    ['aof_rewrite_scheduled', rewriting.isScheduled ? 1 : 0],
    ['aof_last_rewrite_time_sec', rewriting.lastSeconds],
    ['aof_current_rewrite_time_sec', rewriting.currentSeconds],
    ['aof_last_bgrewrite_status', rewriting.status],
    ['aof_rewrites', rewriting.count],
    ['aof_rewrites_consecutive_failures', rewriting.limit.failures],
    ['aof_last_write_status', aof.log.error === null ? 'ok' : 'err'],
    ['aof_last_cow_size', 0],
    ['module_fork_in_progress', 0],
    ['module_fork_last_cow_size', 0],
    ...(config.appendonly ? aofFields(aof) : []),
    ...(loading === null ? [] : loadingFields(loading, server)),
  ];
}

function aofFields({ log, rewriting }: Aof): readonly Field[] {
  return [
    ['aof_current_size', log.totalBytes],
    ['aof_base_size', rewriting.baseBytes],
    ['aof_pending_rewrite', rewriting.isScheduled ? 1 : 0],
    ['aof_buffer_length', log.bufferedBytes],
    ['aof_pending_bio_fsync', log.pendingFsyncs],
    ['aof_delayed_fsync', log.delayedSyncs],
  ];
}

/** Returns the progress fields that are present only while a dataset is loading. */
function loadingFields(loading: Loading, { clock, saving }: Administration): readonly Field[] {
  const { startedAt, totalBytes, loadedBytes } = loading;
  const share = totalBytes === 0 ? 0 : loadedBytes / totalBytes;
  const elapsed = Math.floor(clock.wallMs() / 1000) - startedAt;
  return [
    ['loading_start_time', startedAt],
    ['loading_total_bytes', totalBytes],
    ['loading_rdb_used_mem', saving.lastLoad.usedMemBytes],
    ['loading_loaded_bytes', loadedBytes],
    ['loading_loaded_perc', (share * 100).toFixed(2)],
    ['loading_eta_seconds', share === 0 ? 1 : Math.floor((elapsed * (1 - share)) / share)],
  ];
}

export function statsFields(node: Node): readonly Field[] {
  const { clientEviction, clients, dispatcher, engine, requestHandler, memory, migration, replyQueue, pubsub } = node;
  const { server, replication, tracking } = node;
  const { rates } = server;
  return [
    ['total_connections_received', clients.received],
    ['total_commands_processed', dispatcher.processed],
    ['instantaneous_ops_per_sec', Math.floor(rates.commands.perSecond())],
    ['total_net_input_bytes', requestHandler.receivedBytes + replication.traffic.received],
    ['total_net_output_bytes', replyQueue.sentBytes + replication.traffic.sent],
    ['total_net_repl_input_bytes', replication.traffic.received],
    ['total_net_repl_output_bytes', replication.traffic.sent],
    ['instantaneous_input_kbps', (rates.input.perSecond() / 1024).toFixed(2)],
    ['instantaneous_output_kbps', (rates.output.perSecond() / 1024).toFixed(2)],
    ['instantaneous_input_repl_kbps', (rates.replicationInput.perSecond() / 1024).toFixed(2)],
    ['instantaneous_output_repl_kbps', (rates.replicationOutput.perSecond() / 1024).toFixed(2)],
    ['rejected_connections', clients.rejected],
    ['sync_full', replication.scheduler.counts.full],
    ['sync_partial_ok', replication.scheduler.counts.partial],
    ['sync_partial_err', replication.scheduler.counts.refused],
    ['expired_keys', engine.expiredKeys],
    ['expired_stale_perc', memory.expiry.stalePercent.toFixed(2)],
    ['expired_time_cap_reached_count', memory.expiry.timeCapReached],
    ['expire_cycle_cpu_milliseconds', Math.floor(memory.expiryMs)],
    ['evicted_keys', engine.evictedKeys],
    ['evicted_clients', clientEviction.evicted],
    ['total_eviction_exceeded_time', Math.floor(memory.exceeded.total)],
    ['current_eviction_exceeded_time', Math.floor(memory.exceeded.current)],
    ['keyspace_hits', engine.hits],
    ['keyspace_misses', engine.misses],
    ['pubsub_channels', pubsub.topicCount('channel')],
    ['pubsub_patterns', pubsub.topicCount('pattern')],
    ['pubsubshard_channels', pubsub.topicCount('shard')],
    ['latest_fork_usec', 0],
    ['total_forks', engine.snapshotCount],
    ['migrate_cached_sockets', migration.targets.count],
    ['slave_expires_tracked_keys', node.keyEvents.replicaExpiry?.size ?? 0],
    ['active_defrag_hits', engine.compactor.mover.hits],
    ['active_defrag_misses', engine.compactor.mover.misses],
    ['active_defrag_key_hits', engine.compactor.walk.keyHits],
    ['active_defrag_key_misses', engine.compactor.walk.keyMisses],
    ['total_active_defrag_time', Math.floor(node.compaction.duration.total)],
    ['current_active_defrag_time', Math.floor(node.compaction.duration.current)],
    ['tracking_total_keys', tracking.readKeys.count],
    ['tracking_total_items', tracking.readKeys.itemCount],
    ['tracking_total_prefixes', tracking.broadcasts.count],
    ['unexpected_error_replies', replication.unexpectedErrors],
    ['total_error_replies', server.errorReplies],
    ['dump_payload_sanitizations', node.dumps.sanitized],
    ['total_reads_processed', requestHandler.reads],
    ['total_writes_processed', replyQueue.writes],
    ['io_threaded_reads_processed', 0],
    ['io_threaded_writes_processed', 0],
    ['reply_buffer_shrinks', 0],
    ['reply_buffer_expands', 0],
  ];
}
