/**
 * The OBJECT subcommands. They do not update a key's LRU/LFU data.
 *
 * A string's encoding (int, embstr or raw) is derived from the string's bytes, unless a command has set the encoding
 * explicitly in the entry's `kind` field (keyspace/entry.ts).
 */
import { ERRORS } from '../../base/errors.js';
import { parseInt64, parseInteger } from '../../base/numbers.js';
import { KINDS, MODULE, NO_EXPIRY, NONE, SET_TABLE, STRING, STRING_EMBSTR, STRING_RAW } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { helpHandler } from '../help.js';

/** The longest string that Redis stores with the embstr encoding. */
const EMBSTR_MAX = 44;
const EMBSTR_MAX_WITH_KEY = 41;
/** The object header, the value's sds header and the terminators of key and value in Valkey. */
const VALKEY_OVERHEAD = 14;
/** Redis shares the objects for integers below this limit and reports their refcount as INT_MAX. */
const SHARED_INTEGERS = 10_000;
const SHARED_COUNT = 0x7fffffff;

const HELP = [
  'OBJECT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'ENCODING <key>',
  "    Name the value's encoding, such as listpack or hashtable.",
  'FREQ <key>',
  '    Show the LFU counter, from 0 to 255. Needs an LFU maxmemory-policy.',
  'IDLETIME <key>',
  '    Show how many seconds ago the key was used. Fails under an LFU maxmemory-policy.',
  'REFCOUNT <key>',
  '    Reply 1, except for the small integers that Redis would share between keys.',
];

/** Like `lookupNoTouch`, but without the keymiss event. */
function lookupQuietly(request: Request, db: Database): number {
  const e = db.peek(request, 2);
  if (e === NONE) db.engine.misses++;
  else db.engine.hits++;
  return e;
}

export const objectHelp = helpHandler(HELP);

export function objectEncoding(request: Request, reply: ReplyWriter, db: Database): void {
  const e = lookupQuietly(request, db);
  if (e === NONE) reply.nil();
  else reply.bulkText(encodingOf(db, e));
}

export function encodingOf(db: Database, e: number): string {
  const kind = db.kind(e);
  if (kind === MODULE) return db.engine.values.modules.infoAt(db.record(e)).native?.encoding ?? KINDS[kind].encoding;
  if (db.engine.values.sets.emulatesTable(e)) return KINDS[SET_TABLE].encoding;
  if (kind > STRING_EMBSTR) return KINDS[kind].encoding;
  if (kind === STRING_RAW) return 'raw';
  if (kind === STRING && parseInt64(db.bytes(e), db.valueOffset(e), db.valueLength(e)) !== null) return 'int';
  return isEmbedded(db, e) ? 'embstr' : 'raw';
}

/** Later versions keep the key and a short value in one allocation, so the key's length counts too. */
function isEmbedded(db: Database, e: number): boolean {
  const { embstrRule } = db.engine.profile;
  const length = db.valueLength(e);
  if (embstrRule === 'value') return length <= EMBSTR_MAX;
  const keyLength = db.keyLength(e);
  if (embstrRule === '64 bytes') return keyLength + length <= EMBSTR_MAX_WITH_KEY;
  const keyHeader = keyLength < 32 ? 1 : 3;
  return VALKEY_OVERHEAD + keyHeader + keyLength + length + (db.expireAt(e) === NO_EXPIRY ? 0 : 8) <= 128;
}

export function objectRefcount(request: Request, reply: ReplyWriter, db: Database): void {
  const e = lookupQuietly(request, db);
  if (e === NONE) reply.nil();
  else reply.integer(refcountOf(db, e));
}

/**
 * Returns the refcount that Redis would report. Redis shares small integer objects unless the eviction policy needs
 * LRU/LFU data for each value.
 */
export function refcountOf(db: Database, e: number): number {
  const n = db.kind(e) === STRING ? parseInteger(db.bytes(e), db.valueOffset(e), db.valueLength(e)) : Number.NaN;
  return n >= 0 && n < SHARED_INTEGERS && db.engine.sharesIntegers && db.engine.profile.sharedIntegers
    ? SHARED_COUNT
    : 1;
}

export function objectIdletime(request: Request, reply: ReplyWriter, db: Database): void {
  const e = lookupQuietly(request, db);
  if (e === NONE) return reply.nil();
  const { engine } = db;
  if (engine.usage === 'lfu') return reply.error(ERRORS.NO_IDLETIME);
  reply.integer(engine.usageClock.idleSeconds(db.meta(e), engine.now));
}

export function objectFreq(request: Request, reply: ReplyWriter, db: Database): void {
  const e = lookupQuietly(request, db);
  if (e === NONE) return reply.nil();
  const { engine } = db;
  if (engine.usage === 'lru') return reply.error(ERRORS.NO_FREQUENCY);
  reply.integer(engine.usageClock.frequency(db.meta(e), engine.now));
}
