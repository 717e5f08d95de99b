/**
 * Finds the record and the kind of a collection, given the entry of its key.
 *
 *   entry  │ header, [f64] │ key │ pad │ record │
 *          │ header, [f64], long │ record │ key │                 for a key of 255 bytes or more
 *
 * All encodings of a type have the same record size, so a conversion rewrites the record in place and changes the kind.
 * The exception is the first field TTL of a hash, which moves the entry (`Database.allowFieldTtls`).
 *
 * HOT path (benchmark: HSET). Variables: `e` is an entry address. A record address is valid until the entry moves.
 */
import type { Arena } from '../arena.js';
import {
  keyStart,
  type Kind,
  KIND_MASK,
  KIND_SHIFT,
  LENS,
  LONG,
  META,
  SEG_MASK,
  SEG_SHIFT,
} from '../entry.js';

export function recordOf(arena: Arena, e: number): number {
  const w = arena.i32[e >>> SEG_SHIFT];
  const i = (e & SEG_MASK) << 1;
  const m = w[i + META];
  const start = keyStart(m);
  return e + ((m & LONG) !== 0 ? start >>> 3 : (start + (w[i + LENS] & 255) + 7) >>> 3);
}

export function kindOf(arena: Arena, e: number): Kind {
  return ((arena.i32[e >>> SEG_SHIFT][((e & SEG_MASK) << 1) + META] >>> KIND_SHIFT) & KIND_MASK) as Kind;
}

export function setKind(arena: Arena, e: number, kind: Kind): void {
  const w = arena.i32[e >>> SEG_SHIFT];
  const i = ((e & SEG_MASK) << 1) + META;
  w[i] = (w[i] & ~(KIND_MASK << KIND_SHIFT)) | (kind << KIND_SHIFT);
}
