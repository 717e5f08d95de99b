/**
 * Computes the memory breakdown for INFO memory and MEMORY STATS: sextet's own accounting, and the process's RSS.
 *
 *   used = base + clients, replication, bus, AOF, scripts, functions + arena
 *          └────────────────────── overhead ──────────────────────┘   └─ hash tables and entry headers: overhead
 *                                                                        keys and values: dataset
 *
 * All replicas share one replication buffer. Up to `repl-backlog-size` it counts as backlog, and the rest counts as
 * replica output buffers.
 */
import { HEADER_BYTES } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import type { Node } from '../node.js';

/** The number of bytes that an expiry time adds to a key: 8 in its entry and 5 in the expiry index. */
const EXPIRE_BYTES = 13;

export interface DatabaseOverhead {
  readonly index: number;
  /** Bytes used by the per-slot hash tables and the entry headers. */
  readonly main: number;
  /** Bytes used by expiry times. */
  readonly expires: number;
}

export interface MemoryReport {
  readonly used: number;
  readonly peak: number;
  readonly startup: number;
  readonly clients: number;
  readonly backlog: number;
  /** Bytes of the replication buffer that are retained only for lagging replicas. */
  readonly replicas: number;
  readonly busLinks: number;
  readonly appendLog: number;
  readonly scripts: number;
  /** Bytes used by function libraries. */
  readonly libraries: number;
  readonly overhead: number;
  readonly dataset: number;
  readonly datasetPercent: number;
  readonly peakPercent: number;
  readonly keyCount: number;
  readonly databases: readonly DatabaseOverhead[];
  readonly rss: number;
  /** Bytes in use. The `active` field is this amount plus the free space in the arena's segments. */
  readonly allocated: number;
  readonly active: number;
  /** The RSS, but at least `active`, as with any allocator. The RSS lacks the pages that were never written. */
  readonly resident: number;
}

export function reportMemory(node: Node): MemoryReport {
  const { engine, memory } = node;
  const used = memory.usedBytes();
  const clients = memory.clientBytes();
  const startup = memory.baseBytes;
  const parts = partsOf(node);
  const { backlog, replicas, busLinks, appendLog, scripts, libraries } = parts;
  const databases = overheads(node);
  const nonData =
    startup + clients + backlog + replicas + busLinks + appendLog + scripts + libraries + memory.usageOf.migrations();
  const overhead = databases.reduce((sum, { main, expires }) => sum + main + expires, nonData);
  const dataset = Math.max(0, used - overhead);
  const rss = node.host.process.rssBytes();
  const active = used + Math.max(0, engine.arena.reserved - engine.arena.used);
  const net = Math.max(1, used - startup);
  return {
    used,
    peak: memory.peakBytes,
    startup,
    clients,
    ...parts,
    overhead,
    dataset,
    datasetPercent: Math.min(100, (dataset * 100) / net),
    peakPercent: (used * 100) / memory.peakBytes,
    keyCount: engine.size,
    databases,
    rss,
    allocated: used,
    active,
    resident: Math.max(rss, active),
  };
}

type Parts = Pick<MemoryReport, 'backlog' | 'replicas' | 'busLinks' | 'appendLog' | 'scripts' | 'libraries'>;

function partsOf({ config, memory, replication }: Node): Parts {
  const { usageOf } = memory;
  const stream = usageOf.backlog();
  const replicas = replication.replicas.size === 0 ? 0 : Math.max(0, stream - config.replBacklogSize);
  return {
    backlog: stream - replicas,
    replicas,
    busLinks: usageOf.busLinks(),
    appendLog: usageOf.appendLog(),
    scripts: usageOf.scripts(),
    libraries: usageOf.libraries(),
  };
}

function overheads({ engine }: Node): DatabaseOverhead[] {
  const found: DatabaseOverhead[] = [];
  for (let i = 0; i < engine.databaseCount; i++) {
    const db = engine.database(i);
    if (db.size > 0) found.push({ index: i, main: mainBytes(db), expires: expireBytes(db) });
  }
  return found;
}

function mainBytes(db: Database): number {
  return db.directoryBytes + db.size * HEADER_BYTES;
}

function expireBytes(db: Database): number {
  return db.volatileCount === 0 ? 0 : db.volatileCount * EXPIRE_BYTES;
}

const UNITS = ['K', 'M', 'G', 'T', 'P'] as const;

/** Formats a size like INFO's `_human` fields: 1.09M. */
export function humanBytes(bytes: number): string {
  if (bytes < 1024) return `${bytes}B`;
  let size = bytes / 1024;
  let unit = 0;
  while (size >= 1024 && unit < UNITS.length - 1) {
    size /= 1024;
    unit++;
  }
  return `${size.toFixed(2)}${UNITS[unit]}`;
}

/** Formats the ratio of two sizes. The ratio is 0 if the divisor is 0. */
export function ratio(part: number, total: number): string {
  return (total === 0 ? 0 : part / total).toFixed(2);
}
