/**
 * The lists of field names that small hashes share (shared-hashes.ts).
 *
 *   list   │ entry header │ references │ bytes │ name │ name │ … │      the names are listpack entries
 *
 * A list is a member of one hash table in the arena, with two words in place of a score. It never changes, and is freed
 * with its last reference. A list with a single user would waste memory, so a list is created only after its names have
 * been seen several times.
 *
 * A list does not know its hashes, so compaction cannot move it at once. The list is retired instead: it leaves the
 * table, and each hash changes to a new list with the same names when compaction reaches that hash.
 *
 * HOT path (benchmarks: HSET, --memory). Variables: `list` is the address of a list.
 */
import { Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import { HASH_TABLE, keyStart, META, NONE, SEG_MASK, SEG_SHIFT } from '../../entry.js';
import type { Mover } from '../../memory/mover.js';
import { newRecord } from '../record.js';
import { type Members, SCORED } from './members.js';

/** Indexes of the two words. */
const REFERENCES = 4;
const BYTES = 5;
/** A bit of `meta` that only the entries of keys use otherwise. */
const RETIRED = 1;

/** A list is created when its names are seen for this many times. It must be a power of two. */
export const MIN_USES = 8;
const CANDIDATES = 4096;

export class NameLists {
  private table = NONE;
  private readonly names = new Slice();
  /** Names without a list, indexed by their hash: its upper bits, and the number of uses in the lowest bits. */
  private candidates: Int32Array | null = null;

  constructor(
    private readonly arena: Arena,
    private readonly members: Members,
  ) {}

  /** Returns the list with these names, or NONE. Stores their hash in the slice, for `admit`. */
  find(names: Slice): number {
    names.hash = this.members.hashOf(names);
    names.hashed = true;
    return this.table === NONE ? NONE : this.members.find(this.table, names);
  }

  /** Counts a use of names that `find` did not find. Returns NONE, or a new list that the caller must retain. */
  admit(names: Slice): number {
    const candidates = (this.candidates ??= new Int32Array(CANDIDATES));
    const i = names.hash & (CANDIDATES - 1);
    const tag = names.hash & -MIN_USES;
    const seen = (candidates[i] & -MIN_USES) === tag ? candidates[i] - tag + 1 : 1;
    candidates[i] = tag | (seen % MIN_USES);
    return seen < MIN_USES ? NONE : this.create(names);
  }

  private create(names: Slice): number {
    const { arena, members } = this;
    if (this.table === NONE) this.table = newRecord(arena, HASH_TABLE);
    members.find(this.table, names); // `add` takes the hash from this call
    const list = members.add(this.table, names, 0, SCORED);
    const w = arena.i32[list >>> SEG_SHIFT];
    const i = (list & SEG_MASK) << 1;
    w[i + REFERENCES] = 0;
    w[i + BYTES] = names.len;
    return list;
  }

  retain(list: number): void {
    this.arena.i32[list >>> SEG_SHIFT][((list & SEG_MASK) << 1) + REFERENCES]++;
  }

  release(list: number): void {
    if (--this.arena.i32[list >>> SEG_SHIFT][((list & SEG_MASK) << 1) + REFERENCES] > 0) return;
    if (this.isRetired(list)) return this.arena.freeMoved(list);
    this.unlink(list);
    this.arena.free(list);
  }

  private unlink(list: number): void {
    this.members.tables.remove(this.table, list);
    if (this.members.count(this.table) > 0) return;
    this.arena.free(this.table);
    this.table = NONE;
  }

  private isRetired(list: number): boolean {
    return (this.word(list, META) & RETIRED) !== 0;
  }

  /** Moves one reference to a list, and returns the list that the hash must use from now on. */
  relocate(list: number, mover: Mover): number {
    if (this.arena.isShort) return list; // `create` must not fail half-way
    if (!this.isRetired(list)) {
      if (!mover.wants(list)) return list;
      this.unlink(list);
      this.arena.i32[list >>> SEG_SHIFT][((list & SEG_MASK) << 1) + META] |= RETIRED;
    }
    this.members.key(list, this.names);
    const fresh = this.find(this.names) || this.create(this.names);
    this.retain(fresh);
    this.release(list);
    return fresh;
  }

  relocateTable(mover: Mover): void {
    this.table = mover.move(this.table);
    if (this.table !== NONE) this.members.tables.relocateBuckets(this.table, mover);
  }

  /** The offset of the first name in the list's segment. */
  start(list: number): number {
    return ((list & SEG_MASK) << 3) + keyStart(this.word(list, META));
  }

  /** The total size of the names. */
  bytes(list: number): number {
    return this.word(list, BYTES);
  }

  /** The bytes of a list that MEMORY USAGE attributes to each of its hashes. */
  memoryPerHash(list: number): number {
    return Math.round(this.arena.capacity(list) / this.word(list, REFERENCES));
  }

  private word(list: number, index: number): number {
    return this.arena.i32[list >>> SEG_SHIFT][((list & SEG_MASK) << 1) + index];
  }

  /** Forgets all lists, after the arena has been reset. */
  reset(): void {
    this.table = NONE;
    this.candidates?.fill(0);
  }
}
