/**
 * Converts INFO output to Prometheus' text format, with the metric names and labels of redis_exporter, so that existing
 * dashboards and alerts work. A field that a server does not report gives no metric.
 */
import { inSyncNodesOf, isDurable } from '../../parsers/durability.js';
import { type Fields, parseInfo, parsePairs } from '../../parsers/info.js';
import { SHARD_STATES } from '../../gossip/durable/report.js';
import { COUNTERS, GAUGES } from './metric-names.js';

type Labels = Readonly<Record<string, string | undefined>>;
type MetricType = 'gauge' | 'counter' | 'summary';

function partsOf(value: string): Labels {
  return Object.fromEntries(parsePairs(value));
}

const STATUS_VALUES = new Map(Object.entries({ ok: 1, up: 1, err: 0, fail: 0, down: 0 }));

function seriesOf(name: string, labels: Labels): string {
  const pairs = Object.entries(labels).map(([label, text = '']) => `${label}="${text.replaceAll(/["\\]/g, '\\$&')}"`);
  return `redis_${name}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`}`;
}

/** Collects samples by metric, because the format requires all samples of a metric to be adjacent. */
class Exposition {
  private readonly families = new Map<string, string[]>();
  private readonly series = new Set<string>();

  has(name: string, labels: Labels): boolean {
    return this.series.has(seriesOf(name, labels));
  }

  add(
    type: MetricType,
    name: string,
    help: string,
    value: string | number | undefined,
    labels: Labels = {},
    suffix = '',
  ): void {
    const number = STATUS_VALUES.get(String(value)) ?? Number(value);
    const series = seriesOf(name + suffix, labels);
    if (!Number.isFinite(number) || this.series.has(series)) return;
    this.series.add(series);
    const lines = this.families.get(name) ?? [`# HELP redis_${name} ${help}`, `# TYPE redis_${name} ${type}`];
    lines.push(`${series} ${number}`);
    this.families.set(name, lines);
  }

  toString(): string {
    return `${[...this.families.values()].flat().join('\n')}\n`;
  }
}

export function metricsOf(info: string): string {
  const fields = parseInfo(info);
  const out = new Exposition();
  for (const [type, table] of [
    ['counter', COUNTERS],
    ['gauge', GAUGES],
  ] as const) {
    for (const entry of table.trim().split(/\s+/)) {
      const [field = '', name = field] = entry.split('=');
      out.add(type, name, `The value of ${field}`, fields.get(field));
    }
  }
  addInstance(out, fields);
  if (isDurable(fields)) addDurability(out, fields);
  if (fields.has('master_host')) addPrimaryLink(out, fields);
  for (const [field, value] of fields) {
    for (const [pattern, add] of LIST_FIELDS) {
      const subject = pattern.exec(field)?.[1];
      if (subject !== undefined) add(out, subject, partsOf(value), fields);
    }
  }
  return out.toString();
}

const INSTANCE_LABELS = 'maxmemory_policy os process_id redis_build_id redis_mode redis_version role run_id tcp_port';

function addInstance(out: Exposition, fields: Fields): void {
  const labels = Object.fromEntries(INSTANCE_LABELS.split(' ').map((name) => [name, fields.get(name)]));
  labels.redis_mode ??= fields.get('server_mode'); // Valkey's name
  const startedAt = Math.floor(Number(fields.get('server_time_usec')) / 1e6) - Number(fields.get('uptime_in_seconds'));
  out.add('gauge', 'up', 'The server is running', 1);
  out.add('gauge', 'instance_info', 'Facts about the server', 1, labels);
  out.add('gauge', 'start_time_seconds', 'The Unix time at which the server started', startedAt);
  out.add(
    'gauge',
    'latest_fork_seconds',
    'The duration of the last fork',
    Number(fields.get('latest_fork_usec')) / 1e6,
  );
}

function addPrimaryLink(out: Exposition, fields: Fields): void {
  const labels = { master_host: fields.get('master_host'), master_port: fields.get('master_port') };
  out.add('gauge', 'slave_info', 'Facts about the replica', 1, { ...labels, read_only: fields.get('slave_read_only') });
  out.add('gauge', 'master_link_up', 'The link to the primary is up', fields.get('master_link_status'), labels);
  for (const name of ['master_last_io_seconds_ago', 'master_sync_in_progress', 'slave_repl_offset'])
    out.add('gauge', name, `The value of ${name}`, fields.get(name), labels);
}

const DURABILITY_GAUGES =
  'durability_term durability_voters durability_handoffs durability_held_bytes in_sync_replicas';

function addDurability(out: Exposition, fields: Fields): void {
  for (const name of DURABILITY_GAUGES.split(' ')) out.add('gauge', name, `The value of ${name}`, fields.get(name));
  const current = fields.get('durability_state');
  for (const state of SHARD_STATES)
    out.add('gauge', 'durability_state', 'The shard is in this state', Number(state === current), { state });
  for (const node of inSyncNodesOf(fields))
    out.add('gauge', 'in_sync_node', 'The node has every acknowledged write of the shard', 1, { node });
}

type ListField = readonly [
  pattern: RegExp,
  add: (out: Exposition, subject: string, parts: Labels, fields: Fields) => void,
];

/** The fields that occur once per database, command, error, replica or monitored primary. */
const LIST_FIELDS: readonly ListField[] = [
  [/^(db\d+)$/, addDatabase],
  [/^cmdstat_(.+)$/, addCommand],
  [/^latency_percentiles_usec_(.+)$/, addLatency],
  [/^errorstat_(.+)$/, (out, err, { count }) => out.add('counter', 'errors_total', 'Error replies', count, { err })],
  [/^slave(\d+)$/, addReplica],
  [/^master(\d+)$/, addMonitoredPrimary],
];

function addDatabase(out: Exposition, db: string, parts: Labels): void {
  out.add('gauge', 'db_keys', 'Keys in the database', parts.keys, { db });
  out.add('gauge', 'db_keys_expiring', 'Keys with an expiry time', parts.expires, { db });
  out.add('gauge', 'db_avg_ttl_seconds', 'The average time to live', Number(parts.avg_ttl) / 1000, { db });
}

function addCommand(out: Exposition, cmd: string, parts: Labels): void {
  out.add('counter', 'commands_total', 'Calls of the command', parts.calls, { cmd });
  out.add('counter', 'commands_duration_seconds_total', 'Time spent in the command', Number(parts.usec) / 1e6, { cmd });
  out.add('counter', 'commands_rejected_calls_total', 'Calls that were not executed', parts.rejected_calls, { cmd });
  out.add('counter', 'commands_failed_calls_total', 'Calls that ended in an error', parts.failed_calls, { cmd });
}

function addLatency(out: Exposition, cmd: string, parts: Labels, fields: Fields): void {
  const add = (value: string | undefined, labels: Labels, suffix?: string) =>
    out.add('summary', 'latency_percentiles_usec', 'The latency of the command', value, { cmd, ...labels }, suffix);
  for (const [percentile, value] of Object.entries(parts)) add(value, { quantile: percentile.slice(1) });
  const { usec, calls } = partsOf(fields.get(`cmdstat_${cmd}`) ?? '');
  add(usec, {}, '_sum');
  add(calls, {}, '_count');
}

/** Replicas can share an address: `sextet copy --follow` has no port. Prometheus rejects a series that occurs twice. */
function addReplica(out: Exposition, index: string, parts: Labels): void {
  const address = { slave_ip: parts.ip, slave_port: parts.port, slave_state: parts.state };
  const labels = out.has('connected_slave_offset_bytes', address) ? { ...address, slave_index: index } : address;
  out.add('gauge', 'connected_slave_offset_bytes', 'The acknowledged offset of the replica', parts.offset, labels);
  out.add('gauge', 'connected_slave_lag_seconds', 'The time since its last acknowledgment', parts.lag, labels);
}

function addMonitoredPrimary(out: Exposition, _index: string, parts: Labels): void {
  const labels = { master_address: parts.address, master_name: parts.name };
  const status = { ...labels, master_status: parts.status };
  out.add('gauge', 'sentinel_master_status', 'The primary is up', parts.status === 'ok' ? 1 : 0, status);
  for (const name of ['slaves', 'sentinels'])
    out.add('gauge', `sentinel_master_${name}`, `Known ${name} of the primary`, parts[name], labels);
}
