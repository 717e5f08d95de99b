/**
 * Finds the record and the kind of a collection, given the entry of its key.
 *
 *   entry  │ header, [f64] │ key │ pad │ record │
 *          │ header, [f64], long │ record │ key │                 for a key of 255 bytes or more
 *
 * Most collections are small, so the record of a listpack or intset has only 8 bytes. The record of a hash table or
 * tree is larger. It is a separate block, and those 8 bytes hold its address:
 *
 *   entry  │ header, [f64] │ key │ pad │ address │ ──▶ │ record │
 *
 * A conversion therefore never moves the entry, but it does change the address of the record. The first field TTL of a
 * hash moves the entry (`Database.allowFieldTtls`).
 *
 * HOT path (benchmark: HSET). Variables: `e` is an entry address. A record address is valid until the entry moves or
 * its encoding changes.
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
  RECORD_BYTES,
  SEG_MASK,
  SEG_SHIFT,
  SEPARATE_BYTES,
} from '../entry.js';

/** The address of the part of an entry that holds the record, or the address of a separate record. */
function inlineRecordOf(e: number, meta: number, lens: number): number {
  const start = keyStart(meta);
  return e + ((meta & LONG) !== 0 ? start >>> 3 : (start + (lens & 255) + 7) >>> 3);
}

export function recordOf(arena: Arena, e: number): number {
  const w = arena.i32[e >>> SEG_SHIFT];
  const i = (e & SEG_MASK) << 1;
  const meta = w[i + META];
  const r = inlineRecordOf(e, meta, w[i + LENS]);
  return SEPARATE_BYTES[(meta >>> KIND_SHIFT) & KIND_MASK] === 0 ? r : w[(r & SEG_MASK) << 1];
}

/** Gives a new entry, whose header is already written, a zeroed record. */
export function initRecord(arena: Arena, e: number, kind: Kind): void {
  if (SEPARATE_BYTES[kind] !== 0) attachRecord(arena, e, kind, newRecord(arena, kind));
  else zero(arena, recordOf(arena, e), RECORD_BYTES[kind]);
}

/** Allocates a zeroed record for a kind whose record is a separate block. */
export function newRecord(arena: Arena, kind: Kind): number {
  const r = arena.alloc(SEPARATE_BYTES[kind]);
  zero(arena, r, SEPARATE_BYTES[kind]);
  return r;
}

/** Changes the kind of an entry and gives it a record from `newRecord`. The old record must own no memory. */
export function attachRecord(arena: Arena, e: number, kind: Kind, r: number): void {
  const w = arena.i32[e >>> SEG_SHIFT];
  const i = (e & SEG_MASK) << 1;
  w[(inlineRecordOf(e, w[i + META], w[i + LENS]) & SEG_MASK) << 1] = r;
  setKind(arena, e, kind);
}

function zero(arena: Arena, r: number, bytes: number): void {
  const w = arena.i32[r >>> SEG_SHIFT];
  const i = (r & SEG_MASK) << 1;
  for (let x = (bytes >> 2) - 1; x >= 0; x--) w[i + x] = 0;
}

export function kindOf(arena: Arena, e: number): Kind {
  return ((arena.i32[e >>> SEG_SHIFT][((e & SEG_MASK) << 1) + META] >>> KIND_SHIFT) & KIND_MASK) as Kind;
}

export function setKind(arena: Arena, e: number, kind: Kind): void {
  const w = arena.i32[e >>> SEG_SHIFT];
  const i = ((e & SEG_MASK) << 1) + META;
  w[i] = (w[i] & ~(KIND_MASK << KIND_SHIFT)) | (kind << KIND_SHIFT);
}
