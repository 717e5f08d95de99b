/** BITOP AND, OR, XOR and NOT. Shorter strings are padded with zeros. The destination may also be a source. */
import { ERRORS } from '../../base/errors.js';
import { NONE, TYPE_STRING, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { CHUNK_BYTES, getKernel } from './kernel.js';

type Operation = 'and' | 'or' | 'xor' | 'not';

const OPERATIONS: readonly Operation[] = ['and', 'or', 'xor', 'not'];
const FIRST_SOURCE = 3;

/** BITOP operation destkey key … */
export function bitop(request: Request, reply: ReplyWriter, db: Database): void {
  const operation = OPERATIONS.find((name) => request.is(1, name));
  if (operation === undefined) return reply.error(ERRORS.SYNTAX);
  if (operation === 'not' && request.argc !== FIRST_SOURCE + 1) return reply.error(ERRORS.BITOP_NOT);
  const sources: number[] = [];
  let length = 0;
  for (let i = FIRST_SOURCE; i < request.argc; i++) {
    const e = db.lookupOf(request, i, TYPE_STRING, reply);
    if (e === WRONG) return;
    sources.push(e);
    if (e !== NONE) length = Math.max(length, db.valueLength(e));
  }
  const before = db.find(request, 2);
  if (length > 0) {
    db.replaceString(before, request, 2, length, (to) => combine(operation, db, sources, to, length));
    db.wrote(request, 2, EVENT.set, 1);
  } else if (before !== NONE) {
    db.remove(before);
    db.wrote(request, 2, EVENT.del, 1);
  }
  reply.integer(length);
}

/** Computes the result one chunk at a time. */
function combine(operation: Operation, db: Database, sources: readonly number[], to: number, length: number): void {
  const bits = getKernel();
  const result = db.bytes(to);
  const first = db.valueOffset(to);
  for (let at = 0; at < length; at += CHUNK_BYTES) {
    const size = Math.min(CHUNK_BYTES, length - at);
    readChunk(db, sources[0], at, size, bits.into);
    if (operation === 'not') {
      bits.from.fill(0xff, 0, size);
      bits.xor(size);
    } else
      for (let i = 1; i < sources.length; i++) {
        readChunk(db, sources[i], at, size, bits.from);
        bits[operation](size);
      }
    result.set(size < CHUNK_BYTES ? bits.into.subarray(0, size) : bits.into, first + at);
  }
}

/** Copies `size` bytes of a string from offset `at`, padding with zeros past its end. */
function readChunk(db: Database, e: number, at: number, size: number, chunk: Uint8Array): void {
  const n = e === NONE ? 0 : Math.max(0, Math.min(size, db.valueLength(e) - at));
  if (n > 0) chunk.set(db.bytes(e).subarray(db.valueOffset(e) + at, db.valueOffset(e) + at + n));
  if (n < size) chunk.fill(0, n, size);
}
