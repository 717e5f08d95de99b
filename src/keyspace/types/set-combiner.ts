/**
 * Iterates over one set, looks its members up in other sets, and adds them to a result: the steps of SINTER, SUNION and
 * SDIFF. The result has the encoding and the order that `SetType.add` would give it.
 *
 * A member keeps its stored form for as long as possible. An integer goes from one intset to another without becoming
 * text, and a member of a hash table is not hashed again.
 *
 * HOT path (benchmark: official). Only the result may change during an iteration.
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { type Kind, SET_INTSET, SET_LISTPACK } from '../entry.js';
import { NumberList } from '../scratch.js';
import { kindOf, recordOf } from './record.js';
import type { SetCursor, SetType } from './set.js';
import { type Intsets, widthOf } from './structures/intset.js';
import { EACH, type Listpacks } from './structures/listpack-block.js';
import { ListpackValue } from './structures/listpack.js';

/** Indexing a listpack costs about as much as this many searches. */
const INDEXED_FROM = 16;
const BUCKET_BITS = 9;
const GOLDEN_RATIO = 0x9e3779b1;

interface Operand {
  readonly kind: Kind;
  readonly r: number;
  /** In an intset, the index at which the next search starts. */
  from: number;
}

export class SetCombiner {
  private readonly cursor: SetCursor;
  /** The current member of an intset. */
  private readonly integer = new ListpackValue();
  private hasText = false;
  private others: Operand[] = [];
  private wantsCommon = false;
  /** Working memory of `addIntegers` and `index`. */
  private readonly added = new NumberList();
  private starts: Int32Array | null = null;
  private readonly entry = new Slice();

  constructor(
    private readonly arena: Arena,
    private readonly sets: SetType,
    private readonly intsets: Intsets,
    private readonly listpacks: Listpacks,
  ) {
    this.cursor = sets.cursor;
  }

  /** Starts iterating over the members of `e` that are in all or in none of `others`. */
  select(e: number, condition: 'in all' | 'in none', others: readonly number[]): void {
    const { arena } = this;
    this.sets.start(e, this.cursor);
    this.wantsCommon = condition === 'in all';
    this.others = [];
    for (const other of others) this.others.push({ kind: kindOf(arena, other), r: recordOf(arena, other), from: 0 });
  }

  /** Moves to the next selected member. Returns false at the end. */
  next(): boolean {
    const { others, wantsCommon } = this;
    while (this.advance()) {
      let passed = 0;
      while (passed < others.length && (this.isIn(others[passed]) ? wantsCommon : !wantsCommon)) passed++;
      if (passed === others.length) return true;
    }
    this.others = []; // a command can have very many sources
    return false;
  }

  private advance(): boolean {
    const { cursor, intsets } = this;
    this.hasText = cursor.kind !== SET_INTSET;
    if (this.hasText) return this.sets.next(cursor);
    if (cursor.index === intsets.count(cursor.r)) return false;
    intsets.readInteger(cursor.r, cursor.index++, this.integer);
    return true;
  }

  private isIn(other: Operand): boolean {
    if (other.kind !== SET_INTSET || this.cursor.kind !== SET_INTSET)
      return this.sets.hasIn(other.kind, other.r, this.member());
    const isFound = this.intsets.has(other.r, this.integer, other.from);
    other.from = this.intsets.index + (isFound ? 1 : 0);
    return isFound;
  }

  /** The current member. */
  member(): Slice {
    if (!this.hasText) this.cursor.member.int64(this.integer.hi, this.integer.lo);
    this.hasText = true;
    return this.cursor.member;
  }

  /** Adds the selected members to the set `result`, with one loop for each encoding that it passes through. */
  addTo(result: number): void {
    const { arena, sets } = this;
    const wasEmpty = sets.count(result) === 0;
    const fewest = this.fewestSelected();
    if (kindOf(arena, result) === SET_INTSET && this.cursor.kind === SET_INTSET) this.addIntegers(result);
    while (kindOf(arena, result) === SET_INTSET && this.next()) sets.add(result, this.member());
    if (kindOf(arena, result) === SET_LISTPACK) {
      if (sets.fitsListpack(fewest, 0)) this.addToListpack(result, wasEmpty);
      else sets.convertToTable(result);
    }
    while (this.next()) sets.add(result, this.member());
  }

  /** A lower bound of the number of selected members. */
  private fewestSelected(): number {
    const { cursor, sets } = this;
    if (this.wantsCommon) return 0;
    return this.others.reduce((left, { kind, r }) => left - sets.countOf(kind, r), sets.countOf(cursor.kind, cursor.r));
  }

  /** Adds the members of an intset to another one, until that is full. */
  private addIntegers(result: number): void {
    const { added, integer, intsets } = this;
    const r = recordOf(this.arena, result);
    const count = intsets.count(r);
    let room = this.sets.maxIntsetEntries - count;
    let widest = 0;
    let at = 0;
    added.clear();
    while (room > 0 && this.next()) {
      if (at < count) {
        const exists = intsets.has(r, integer, at);
        at = intsets.index + (exists ? 1 : 0);
        if (exists) continue;
      }
      added.push(at);
      added.push(integer.hi);
      added.push(integer.lo);
      widest = Math.max(widest, widthOf(integer));
      room--;
    }
    intsets.addAll(r, added, widest);
    added.clear();
  }

  /** The members of one set are distinct, so only members of earlier sources can repeat. */
  private addToListpack(result: number, wasEmpty: boolean): void {
    const { cursor, listpacks, sets } = this;
    const r = recordOf(this.arena, result);
    const starts = !wasEmpty && sets.countOf(cursor.kind, cursor.r) >= INDEXED_FROM ? this.index(r) : null;
    while (this.next()) {
      const member = this.member();
      const from = starts === null ? 0 : starts[bucketOf(member)];
      if (!wasEmpty && from >= 0 && listpacks.find(r, member, EACH, from) >= 0) continue;
      if (!sets.fitsListpack(listpacks.count(r) + 1, member.len)) {
        sets.add(result, member); // converts the result
        return;
      }
      listpacks.push(r, member);
    }
    listpacks.trim(r);
  }

  /** Returns the offset of the first listpack entry in each bucket, or −1. A search can start there. */
  private index(r: number): Int32Array {
    const { entry, listpacks } = this;
    const starts = (this.starts ??= new Int32Array(1 << BUCKET_BITS)).fill(-1);
    for (let p = 0, end = listpacks.end(r); p < end; ) {
      const next = listpacks.read(r, p, entry);
      const bucket = bucketOf(entry);
      if (starts[bucket] < 0) starts[bucket] = p;
      p = next;
    }
    return starts;
  }
}

/** This hash needs no secret key, because collisions at worst lead to a search of the whole listpack. */
function bucketOf({ u8, view, off, len }: Slice): number {
  let hash = 0;
  let i = 0;
  for (; i + 4 <= len; i += 4) hash = Math.imul(hash ^ view.getInt32(off + i), GOLDEN_RATIO);
  for (; i < len; i++) hash = Math.imul(hash ^ u8[off + i], GOLDEN_RATIO);
  return hash >>> (32 - BUCKET_BITS);
}
