/**
 * The MEMORY subcommands.
 *
 * MEMORY USAGE estimates the size of a large collection by sampling its elements. With SAMPLES 0 the result is exact,
 * because the arena records the size of every block.
 */
import { ERRORS } from '../../base/errors.js';
import { NONE, STRING_EMBSTR } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';
import { helpHandler } from '../help.js';

/** One field in the MEMORY STATS reply. A ratio is sent as a double. */
export type MemoryStat = readonly [name: string, value: number, form: 'integer' | 'ratio'];

/** The MEMORY STATS reply: single values, and named groups of values such as `db.0`. */
export type MemoryStats = readonly (MemoryStat | readonly [name: string, figures: readonly MemoryStat[]])[];

export interface MemoryApi {
  stats(): MemoryStats;
  /** Returns the MEMORY DOCTOR report. */
  diagnosis(): string;
  /** Starts a compaction in the background. */
  compact(): void;
}

/** The default for SAMPLES, as in Redis. A small sample keeps the command cheap for tools that query every key. */
const DEFAULT_SAMPLES = 5;
const ALL = Number.POSITIVE_INFINITY;
/** A key's share of its slot's table, which has about one 32-bit bucket per key. */
const BUCKET_BYTES = 4;

export const memoryUsage: Handler = (request, reply, db) => {
  const samples = readSamples(request, reply);
  if (Number.isNaN(samples)) return;
  const e = db.peekIncludingExpired(request, 2); // an expired key still uses memory
  if (e === NONE) reply.nil();
  else reply.integer(bytesOf(db, e, samples));
};

/** Parses [SAMPLES count]. Replies with an error and returns NaN if it is invalid. */
function readSamples(request: Request, reply: ReplyWriter): number {
  let samples = DEFAULT_SAMPLES;
  for (let i = 3; i < request.argc; i += 2) {
    if (i + 1 === request.argc || !request.is(i, 'samples')) {
      reply.error(ERRORS.SYNTAX);
      return Number.NaN;
    }
    samples = readInteger(request, i + 1, reply);
    if (Number.isNaN(samples)) return samples;
    if (samples >= 0) continue;
    reply.error(ERRORS.SYNTAX);
    return Number.NaN;
  }
  return samples === 0 ? ALL : samples;
}

/** Returns the arena bytes used by a key. For a large collection with limited samples, this is an estimate. */
export function bytesOf(db: Database, e: number, samples = ALL): number {
  const kind = db.kind(e);
  const own = db.arena.capacity(e) + BUCKET_BYTES;
  return kind <= STRING_EMBSTR ? own : own + db.engine.values.memory(kind, db.record(e), samples);
}

export const memoryStats: Handler = (_request, reply, _db, session) => {
  const stats = session.node.server.memory.stats();
  reply.mapHeader(stats.length);
  for (const row of stats) {
    if (row.length === 3) {
      writeStat(reply, row);
      continue;
    }
    reply.bulkText(row[0]);
    reply.mapHeader(row[1].length);
    for (const figure of row[1]) writeStat(reply, figure);
  }
};

function writeStat(reply: ReplyWriter, [name, value, form]: MemoryStat): void {
  reply.bulkText(name);
  if (form === 'integer') reply.integer(value);
  else reply.double(value);
}

export const memoryDoctor: Handler = (_request, reply, _db, session) => {
  reply.verbatim(session.node.server.memory.diagnosis());
};

export const memoryMallocStats: Handler = (_request, reply) => {
  reply.bulkText('sextet allocates its keys in an arena. See MEMORY STATS.');
};

/** MEMORY PURGE releases empty arena segments immediately, and sparse ones in the background. */
export const memoryPurge: Handler = (_request, reply, db, session) => {
  db.engine.lazyFree.freeDeferred();
  db.engine.arena.purge();
  session.node.server.memory.compact();
  reply.ok();
};

const HELP = [
  'MEMORY <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'DOCTOR',
  '    Look for wasted memory and suggest remedies.',
  'MALLOC-STATS',
  '    Accepted for compatibility. STATS has the figures.',
  'PURGE',
  '    Release empty arena segments now, and compact sparse ones in the background.',
  'STATS',
  '    Break the used memory down into data, buffers and other overhead.',
  'USAGE <key> [SAMPLES <count>]',
  "    Estimate a key's bytes from <count> of its elements, normally 5. SAMPLES 0 is exact.",
];

export const memoryHelp = helpHandler(HELP);
