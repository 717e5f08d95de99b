/**
 * Reports where memory goes, for INFO memory and MEMORY STATS: our own accounting, beside what the process really
 * takes.
 *
 *   used = base + clients, stream, bus, log, scripts, functions + arena
 *          └─────────────────── overhead ───────────────────┘   └─ directories and headers of keys: overhead
 *                                                                  what they hold: dataset
 *
 * The stream for replicas is one for all: up to `repl-backlog-size` it is the backlog, and what is beyond it is kept
 * for replicas that lag.
 */
import { HEADER_BYTES } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import type { Node } from '../node.js';

/** Size of the expiry time in an entry. */
const EXPIRE_BYTES = 8;

export interface DatabaseOverhead {
  readonly index: number;
  /** Memory of slot tables and of the heads of entries. */
  readonly main: number;
  /** Memory of expiry times, and of their counts per slot. */
  readonly expires: number;
}

export interface MemoryReport {
  readonly used: number;
  readonly peak: number;
  readonly startup: number;
  readonly clients: number;
  readonly backlog: number;
  /** Memory of the stream, for replicas that lag. */
  readonly replicas: number;
  readonly busLinks: number;
  readonly appendLog: number;
  readonly scripts: number;
  /** Libraries of functions. */
  readonly libraries: number;
  readonly overhead: number;
  readonly dataset: number;
  readonly datasetPercent: number;
  readonly peakPercent: number;
  readonly keyCount: number;
  readonly databases: readonly DatabaseOverhead[];
  readonly rss: number;
  /** Memory given to the accounts above, and memory taken from the system for them. */
  readonly allocated: number;
  readonly active: number;
}

export function reportMemory(node: Node): MemoryReport {
  const { engine, memory } = node;
  const used = memory.usedBytes();
  const clients = memory.clientBytes();
  const startup = memory.baseBytes;
  const parts = partsOf(node);
  const { backlog, replicas, busLinks, appendLog, scripts, libraries } = parts;
  const databases = overheads(node);
  const beside = startup + clients + backlog + replicas + busLinks + appendLog + scripts + libraries;
  const overhead = databases.reduce((sum, { main, expires }) => sum + main + expires, beside);
  const dataset = Math.max(0, used - overhead);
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
    rss: node.host.process.rssBytes(),
    allocated: used,
    active: beside + Math.max(engine.arena.reserved, engine.arena.used),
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

/** A size as in INFO's `_human` fields: 1.09M. */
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

/** Ratio of two sizes, as text; 0 if there is nothing to compare with. */
export function ratio(part: number, whole: number): string {
  return (whole === 0 ? 0 : part / whole).toFixed(2);
}
