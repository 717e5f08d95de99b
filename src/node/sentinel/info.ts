/** The INFO reply of a sentinel, which has the sections Server, Clients, Stats, CPU and Sentinel. */
import { SEXTET_VERSION } from '../../base/version.js';
import { infoFields } from '../../sentinel/operator/reports.js';
import type { SentinelServer } from './server.js';

type Field = readonly [name: string, value: string | number];

const SECTIONS: readonly (readonly [title: string, fields: (server: SentinelServer) => readonly Field[]])[] = [
  ['Server', serverFields],
  ['Clients', clientFields],
  ['Stats', statsFields],
  ['CPU', cpuFields],
  ['Sentinel', ({ core }) => infoFields(core.state)],
];

/** `requested` holds section names in lower case. */
export function sentinelInfo(server: SentinelServer, requested: readonly string[]): string {
  const isAll = requested.length === 0 || requested.some((name) => ['all', 'default', 'everything'].includes(name));
  const format = ([name, value]: Field): string => `${name}:${String(value).replace(/[\r\n]/g, ' ')}\r\n`;
  return SECTIONS.filter(([title]) => isAll || requested.includes(title.toLowerCase()))
    .map(([title, fields]) => `# ${title}\r\n${fields(server).map(format).join('')}`)
    .join('\r\n');
}

function serverFields({ host, config, profile, identity, supervisor, startedAt }: SentinelServer): Field[] {
  const isValkey = profile.server === 'valkey';
  const uptime = Math.floor((host.monotonicMs() - startedAt) / 1000);
  return Object.entries({
    redis_version: profile.redisVersion,
    server_name: isValkey ? profile.server : 'sextet',
    ...(isValkey ? { valkey_version: profile.version, valkey_release_stage: 'ga' } : {}),
    sextet_version: SEXTET_VERSION,
    redis_git_sha1: '00000000',
    redis_git_dirty: 0,
    redis_build_id: 0,
    [identity.server === 'valkey' ? 'server_mode' : 'redis_mode']: 'sentinel',
    os: host.process.os,
    arch_bits: host.process.archBits,
    monotonic_clock: 'POSIX clock_gettime',
    multiplexing_api: 'libuv',
    ...(isValkey ? {} : { atomicvar_api: 'none' }),
    gcc_version: '0.0.0',
    process_id: host.process.pid,
    process_supervised: supervisor.kind,
    run_id: host.process.runId,
    tcp_port: config.port || config.tlsPort,
    server_time_usec: host.wallMs() * 1000,
    uptime_in_seconds: uptime,
    uptime_in_days: Math.floor(uptime / 86_400),
    hz: config.hz,
    configured_hz: config.hz,
    lru_clock: Math.floor(host.wallMs() / 1000) & 0xffffff,
    executable: host.process.executable,
    config_file: config.file ?? '',
    io_threads_active: 0,
  });
}

function clientFields({ clients, config }: SentinelServer): Field[] {
  const all = [...clients.all.values()];
  return Object.entries({
    connected_clients: clients.size,
    cluster_connections: 0,
    maxclients: config.maxclients,
    client_recent_max_input_buffer: all.reduce((max, { parser }) => Math.max(max, parser?.capacity ?? 0), 0),
    client_recent_max_output_buffer: all.reduce((max, { link }) => Math.max(max, link.queuedBytes()), 0),
    blocked_clients: all.filter(({ waiting }) => waiting).length,
    tracking_clients: all.filter(({ tracking }) => tracking !== null).length,
    clients_in_timeout_table: 0,
  });
}

/** The fields that Redis prints for a sentinel. Those about keys, replication and forks are always 0. */
const STATS_NAMES = `total_connections_received total_commands_processed instantaneous_ops_per_sec total_net_input_bytes
  total_net_output_bytes total_net_repl_input_bytes total_net_repl_output_bytes instantaneous_input_kbps
  instantaneous_output_kbps instantaneous_input_repl_kbps instantaneous_output_repl_kbps rejected_connections sync_full
  sync_partial_ok sync_partial_err expired_keys expired_stale_perc expired_time_cap_reached_count
  expire_cycle_cpu_milliseconds evicted_keys evicted_clients total_eviction_exceeded_time current_eviction_exceeded_time
  keyspace_hits keyspace_misses pubsub_channels pubsub_patterns pubsubshard_channels latest_fork_usec total_forks
  migrate_cached_sockets slave_expires_tracked_keys active_defrag_hits active_defrag_misses active_defrag_key_hits
  active_defrag_key_misses total_active_defrag_time current_active_defrag_time tracking_total_keys tracking_total_items
  tracking_total_prefixes unexpected_error_replies total_error_replies dump_payload_sanitizations total_reads_processed
  total_writes_processed io_threaded_reads_processed io_threaded_writes_processed reply_buffer_shrinks
  reply_buffer_expands`;

function statsFields(server: SentinelServer): Field[] {
  const { clients, requestHandler, replyQueue, pubsub, rates } = server;
  const values: Record<string, number> = {
    total_connections_received: clients.received,
    total_commands_processed: server.dispatcher.processed,
    instantaneous_ops_per_sec: Math.floor(rates.commands.perSecond()),
    total_net_input_bytes: requestHandler.receivedBytes,
    total_net_output_bytes: replyQueue.sentBytes,
    instantaneous_input_kbps: rates.input.perSecond() / 1024,
    instantaneous_output_kbps: rates.output.perSecond() / 1024,
    rejected_connections: clients.rejected,
    evicted_clients: server.clientEviction.evicted,
    pubsub_channels: pubsub.topicCount('channel'),
    pubsub_patterns: pubsub.topicCount('pattern'),
    total_error_replies: server.out.errorCount,
    total_reads_processed: requestHandler.reads,
    total_writes_processed: replyQueue.writes,
  };
  return STATS_NAMES.split(/\s+/).map((name) => [name, (values[name] ?? 0).toFixed(/(kbps|perc)$/.test(name) ? 2 : 0)]);
}

function cpuFields({ host }: SentinelServer): Field[] {
  const { user, system, childrenUser, childrenSystem } = host.process.cpu();
  return Object.entries({
    used_cpu_sys: system,
    used_cpu_user: user,
    used_cpu_sys_children: childrenSystem,
    used_cpu_user_children: childrenUser,
    used_cpu_sys_main_thread: system,
    used_cpu_user_main_thread: user,
  }).map(([name, seconds]) => [name, seconds.toFixed(6)]);
}
