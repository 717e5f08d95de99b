/** Helpers for the tests of the value types. */
import { viewOf } from '../../../src/base/bytes.js';
import { type Arguments, Slice } from '../../../src/base/slice.js';
import { Arena } from '../../../src/keyspace/arena.js';
import { KeyHasher } from '../../../src/keyspace/hash.js';
import { Mover, Position } from '../../../src/keyspace/memory/mover.js';
import { TableOps } from '../../../src/keyspace/slot-table.js';
import { initRecord, kindOf, recordOf } from '../../../src/keyspace/types/record.js';
import type { TypeLimits } from '../../../src/keyspace/types/limits.js';
import { StreamId } from '../../../src/keyspace/types/stream-id.js';
import { TypeValues } from '../../../src/keyspace/types/values.js';
import { keyStart, type Kind, KIND_SHIFT, RECORD_BYTES } from '../../../src/keyspace/entry.js';
import { seeded } from '../../golden/seeded.mjs';
import { FORCES_COMPACTION } from '../../support/tries.js';

/** Allocates an unlinked entry with a key of `keyLength` bytes and a zeroed record, as Database does. */
export function newEntry(arena: Arena, kind: number, keyLength = 3): number {
  const start = (keyStart(0) + keyLength + 7) & ~7;
  const e = arena.alloc(start + (RECORD_BYTES[kind] ?? 0));
  const w = arena.i32[e >>> 21]!;
  const i = (e & 0x1fffff) << 1;
  w.fill(0, i, i + ((start + (RECORD_BYTES[kind] ?? 0)) >> 2));
  w[i + 2] = kind << KIND_SHIFT;
  w[i + 3] = keyLength;
  initRecord(arena, e, kind as Kind);
  return e;
}

export function slice(text: string | Uint8Array): Slice {
  return Slice.of(text);
}

/** Creates an arena and the value types on top of it. */
export function newParts(seed = 1): {
  arena: Arena;
  values: TypeValues;
  limits: TypeLimits;
  random: () => number;
} {
  const arena = new Arena();
  arena.alloc(8); // allocate the first page now, because tests compare memory usage
  const values = new TypeValues(arena, new TableOps(arena), new KeyHasher(seed, ~seed));
  return { arena, values, limits: values.limits, random: seeded(seed) };
}

/** Frees the value of an entry, but not the entry itself. */
export function freeValue(arena: Arena, values: TypeValues, e: number): void {
  values.free(kindOf(arena, e), recordOf(arena, e));
}

/** Under SEXTET_FORCE_COMPACTION=1, moves all blocks of a value in short steps and overwrites their old places. */
export function moveIfForced({ arena, values }: { arena: Arena; values: TypeValues }, e: number): void {
  if (!FORCES_COMPACTION) return;
  arena.movesEverything = true;
  const [mover, position] = [new Mover(arena), new Position()];
  do mover.budget = 20;
  while (!values.relocate(e, mover, position));
}

/** A sink that collects elements as Latin-1 strings. */
export class Collected {
  readonly all: string[] = [];
  bulk(u8: Uint8Array, _view: DataView, off: number, len: number): void {
    this.all.push(Buffer.from(u8.buffer, u8.byteOffset + off, len).toString('latin1'));
  }
}

/** Builds a request with these arguments. */
export function request(...args: string[]): Arguments {
  const buf = Buffer.from(args.join(''), 'latin1');
  const len = Int32Array.from(args, (word) => word.length);
  const off = len.map((_, i) => len.subarray(0, i).reduce((sum, n) => sum + n, 0));
  return { buf, view: viewOf(buf), off, len, memberArg: 0, memberHash: 0 };
}

const WORD = 0xffffffffn;

/** Converts a 128-bit number to a stream ID. */
export function idOf(n: bigint): StreamId {
  return new StreamId().set(Number(n >> 96n), Number((n >> 64n) & WORD), Number((n >> 32n) & WORD), Number(n & WORD));
}

export function numberOf(id: StreamId): bigint {
  return (BigInt(id.msHigh) << 96n) | (BigInt(id.msLow) << 64n) | (BigInt(id.seqHigh) << 32n) | BigInt(id.seqLow);
}
