/** Argument parsers and replies shared by the commands of the bloom module. */
import { parseDouble } from '../../../base/numbers.js';
import type { Slice } from '../../../base/slice.js';
import type { Database } from '../../../keyspace/database.js';
import { EVENT } from '../../../keyspace/events.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { propagateWithout } from '../../module-keys.js';

export const NOT_FOUND = 'ERR not found';
export const ITEM_EXISTS = 'ERR item exists';
export const NO_MEMORY = 'ERR Insufficient memory to create filter';
/** The most bytes that BF.SCANDUMP and CF.SCANDUMP return at once. */
export const MAX_CHUNK_BYTES = 16 * 1024 * 1024;

/** Parses argument i as a double. Returns NaN if it is invalid. */
export function doubleAt(request: Request, i: number): number {
  return parseDouble(request.buf, request.off[i], request.len[i]);
}

/** Returns the index of the first argument from `from` on that is `keyword`, or -1. */
export function indexOfKeyword(request: Request, from: number, keyword: string): number {
  for (let i = from; i < request.argc; i++) if (request.is(i, keyword)) return i;
  return -1;
}

/** Returns a letter of argument i in lower case. RedisBloom recognizes some options by a single letter. */
export function letterAt(request: Request, i: number, position: number): string {
  return position < request.len[i] ? String.fromCharCode(request.buf[request.off[i] + position]).toLowerCase() : '';
}

/** Returns argument i as a slice that is valid until the next call. */
export function itemAt(request: Request, i: number, db: Database): Slice {
  return db.engine.values.modules.argument.argument(request, i);
}

/** Records a write to the key in argument 1. The module replicates every write and publishes no keyspace events. */
export function wrote(request: Request, db: Database): void {
  db.wrote(request, 1, EVENT.none, 1);
}

/**
 * Propagates the creation of a filter as a RESERVE with every parameter, because a replica or a later AOF load may have
 * other defaults, and its filter could fill up earlier. A command that adds items then calls `wroteItems`.
 */
export function propagateReserve(
  request: Request,
  db: Database,
  command: string,
  args: readonly (string | number)[],
): void {
  const { changes, profile } = db.engine;
  if (changes === null || !profile.newerModules) return;
  const reserve = changes.instead(db.index, 2 + args.length);
  reserve.text(command).argument(request, 1);
  for (const arg of args) reserve.text(String(arg));
}

/**
 * Records a command that has added the items from argument `from` on, to a filter that `isNew` or not. The `refused`
 * items are not propagated: a replica could store them, or would take the refusal for a lost write.
 */
export function wroteItems(
  request: Request,
  db: Database,
  isNew: boolean,
  from: number,
  refused: ReadonlySet<number> | null,
): void {
  if (refused?.size === request.argc - from) return; // a new filter takes its first item
  if (refused !== null || (isNew && db.engine.profile.newerModules)) propagateWithout(request, db, refused);
  wrote(request, db);
}

/** Writes the map of an INFO command. */
export function writeIntegerFields(reply: ReplyWriter, fields: Readonly<Record<string, number>>): void {
  reply.mapHeader(Object.keys(fields).length);
  for (const [name, value] of Object.entries(fields)) {
    reply.simple(name);
    reply.integer(value);
  }
}
