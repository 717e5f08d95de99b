/** The `reader` and `writer` members of redis-shake's status document, and the reader's part of its log line. */
import { resolve } from 'node:path';
import { formatAddress } from '../../parsers/address.js';
import type { Report } from '../job.js';
import { ShardProgress } from '../progress.js';
import type { ShakeConfig } from './config.js';

const PHASES: Record<ShardProgress['phase'], string> = {
  handshake: 'hand shaking',
  waiting: 'waiting bgsave',
  snapshot: 'syncing rdb',
  stream: 'syncing aof',
};
/** redis-shake shows the sizes of files in powers of 1000, and those of a replication link in powers of 1024. */
const UNITS = { 1000: ['B', 'kB', 'MB', 'GB', 'TB'], 1024: ['B', 'KiB', 'MiB', 'GiB', 'TiB'] } as const;

function human(bytes: number, base: keyof typeof UNITS): string {
  const power = Math.min(Math.floor(Math.log(Math.max(1, bytes)) / Math.log(base)), UNITS[base].length - 1);
  const value = bytes / base ** power;
  return `${value.toFixed(power > 0 && value < 10 ? 1 : 0)} ${UNITS[base][power]}`;
}

function sizeFields(name: string, bytes: number, base: keyof typeof UNITS): object {
  return { [`${name}_bytes`]: bytes, [`${name}_human`]: human(bytes, base) };
}

function percent(part: number, whole: number): string {
  return `${(whole === 0 ? 0 : Math.min(100, (100 * part) / whole)).toFixed(2)}%`;
}

function scanPercent({ scan }: ShardProgress): string {
  return scan.isFinished ? percent(1, 1) : percent(scan.keys, scan.expected);
}

function nameOf(role: 'reader' | 'writer', address: string): string {
  return `${role}_${address.replaceAll(':', '_')}`;
}

/** A cluster has an array with one object per shard. */
function perShard(isCluster: boolean, objects: readonly object[]): object {
  return isCluster || objects.length > 1 ? objects : (objects[0] as object);
}

/** Before the first connection, the configured address stands for the whole source. */
function shardsOf({ progress }: Report, address: string): ShardProgress[] {
  return progress.shards.length > 0 ? progress.shards : [Object.assign(new ShardProgress(), { address })];
}

export function readerFields(config: ShakeConfig, report: Report): object {
  const { reader } = config;
  const { bytes, read } = report.progress.files;
  if (reader === 'rdb_reader')
    return {
      name: reader,
      status: readerText(config, report),
      filepath: resolve(config[reader].filepath),
      ...sizeFields('file_size', bytes, 1000),
      ...sizeFields('file_sent', read, 1000),
      percent: percent(read, bytes),
    };
  if (reader === 'aof_reader')
    return {
      aof_name: reader,
      aof_status: readerText(config, report),
      aof_file_path: resolve(config[reader].filepath),
      ...sizeFields('aof_file_size', bytes, 1000),
      ...sizeFields('aof_file_sent', read, 1000),
      aof_percent: percent(read, bytes),
      aof_time_stamp: config[reader].timestamp,
    };
  const shards = shardsOf(report, config[reader].address).map((shard) => ({
    name: nameOf('reader', shard.address),
    ...(reader === 'scan_reader' ? scanFields(shard) : syncFields(shard, resolve(config.advanced.dir))),
  }));
  return perShard(config[reader].cluster, shards);
}

function syncFields({ address, phase, snapshot, stream }: ShardProgress, dir: string): object {
  return {
    address,
    dir,
    status: PHASES[phase],
    ...sizeFields('rdb_file_size', snapshot.bytes, 1024),
    ...sizeFields('rdb_received', snapshot.received, 1024),
    ...sizeFields('rdb_sent', snapshot.sent, 1024),
    aof_received_offset: stream.received,
    aof_sent_offset: stream.sent,
    ...sizeFields('aof_received', stream.bytes, 1024),
  };
}

function scanFields(shard: ShardProgress): object {
  return {
    scan_finished: shard.scan.isFinished,
    scan_dbId: shard.scan.database,
    scan_cursor: Number(shard.scan.cursor),
    scan_percent: scanPercent(shard),
    need_update_count: shard.pendingKeys,
  };
}

export function readerText(config: ShakeConfig, report: Report): string {
  const { reader } = config;
  const { bytes, read } = report.progress.files;
  if (reader === 'rdb_reader' || reader === 'aof_reader')
    return `[${reader}] ${reader.slice(0, 3)} file synced: ${percent(read, bytes)}`;
  const texts = shardsOf(report, '').map(reader === 'scan_reader' ? scanText : syncText);
  return texts.map((text, i) => (texts.length > 1 ? `src-${i}, ${text}` : text)).join('; ');
}

function syncText({ phase, snapshot, stream }: ShardProgress): string {
  if (phase === 'stream') return `${PHASES[phase]}, diff=[${stream.received - stream.sent}]`;
  if (phase !== 'snapshot') return PHASES[phase];
  return `${PHASES[phase]}, size=[${human(snapshot.sent, 1024)}/${human(snapshot.bytes || snapshot.received, 1024)}]`;
}

function scanText(shard: ShardProgress): string {
  const pending = `need_update_count=[${shard.pendingKeys}]`;
  if (shard.scan.isFinished) return pending;
  return `scan_dbid=[${shard.scan.database}], scan_percent=[${scanPercent(shard)}], ${pending}`;
}

/** `written` is the number of commands that have been written. */
export function writerFields(config: ShakeConfig, { target }: Report, written: number): object {
  if (config.writer === 'file_writer') return { name: config.writer, entry_count: written };
  const names = target?.primaries.map(formatAddress) ?? [config.redis_writer.address];
  const nodes = names.map((name) => {
    const { bytes, commands } = target?.unanswered(name) ?? { bytes: 0, commands: 0 };
    return { name: nameOf('writer', name), unanswered_bytes: bytes, unanswered_entries: commands };
  });
  return perShard(config.redis_writer.cluster, nodes);
}
