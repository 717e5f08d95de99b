/**
 * One database: looks up, creates, resizes and removes keys. No other code writes key entries (layout: entry.ts).
 *
 *   directory (arena block)   │ table 0 │ table 1 │ … │ table 16383 │      a hash table per slot, 16 bytes each
 *   groups                    │ keys in slots 0–127 │ 128–255 │ …          lets a scan skip empty ranges
 *   volatileKeys, volatileHashes                                           what has a TTL (expiry-index.ts)
 *
 * The directory is allocated at the first write, so an unused database costs nothing.
 *
 * A handler calls `lookup` (reads; counts hits and misses), `lookupNoTouch` (the same, without updating the LRU clock)
 * or `find` (writes) and gets an entry or NONE. `lookupOf` and `findOf` also check the type and reply WRONGTYPE. After
 * a change the handler calls `wrote`. A method that may move the entry (`setString`, `resize`, `setExpire`) returns the
 * new address. The hash, slot and table of the last lookup are cached, so a lookup and a write hash the key once.
 *
 * HOT path (benchmarks: SET, GET, INCR). Variables: `e` is an entry address, `t` is a slot's hash table, `w` is the
 * segment's word array, and `i` is the index of the entry's first word in `w`. An address is valid until the next
 * write.
 */
import { copyBytes } from '../base/bytes.js';
import { ERRORS } from '../base/errors.js';
import type { ReplyWriter } from '../resp/writer.js';
import type { Request } from '../resp/request.js';
import { SLOT_COUNT } from '../slots/slot-set.js';
import type { Arena } from './arena.js';
import type { Engine } from './engine.js';
import {
  canHaveFieldTtls,
  EMITTED,
  EXTRA,
  FIELD_TTLS,
  HASH_LISTPACK,
  HASH_LISTPACK_TTL,
  HASH_TABLE_TTL,
  keyStart,
  type Kind,
  KIND_MASK,
  KIND_SHIFT,
  LENS,
  LONG,
  LONG_KEY,
  LONG_VALUE,
  META,
  MODULE,
  NO_EXPIRY,
  NONE,
  RECORD_BYTES,
  SEG_MASK,
  SEG_SHIFT,
  SEPARATE_BYTES,
  STRING,
  STRING_EMBSTR,
  STRING_RAW,
  TYPE_NAMES,
  TYPE_OF_KIND,
  TYPE_STRING,
  VALUE_LENGTH_MASK,
  type ValueType,
  WRONG,
} from './entry.js';
import type { Mover } from './memory/mover.js';
import { EVENT } from './events.js';
import { ExpiryIndex } from './expiry-index.js';
import { TABLE_BYTES } from './slot-table.js';
import { initRecord, recordOf } from './types/record.js';

/** Keys are also counted per group of slots, so that scanning a nearly empty keyspace takes few steps. */
export const GROUP_SHIFT = 7;
const GROUP_COUNT = SLOT_COUNT >> GROUP_SHIFT;

/** The size in bytes of a database's slot directory, which holds one hash table record per slot. */
export const DIRECTORY_BYTES = SLOT_COUNT * TABLE_BYTES;

/** The value of `snapshotIndex` for a database that is not part of a running snapshot. */
export const NO_SNAPSHOT = -1;
/** The value of `lastArg` after a lookup of a key that was not a request argument. */
const NO_ARGUMENT = -1;

const NO_BYTES = new Uint8Array(0);
const NO_VIEW = new DataView(NO_BYTES.buffer);
/**
 * Masks for `meta`. The LAST_USE bits are preserved when a value moves to another key. The INHERITED bits are preserved
 * when a key's entry is reallocated.
 */
const LAST_USE = ~0xff;
const INHERITED = LAST_USE | EMITTED;

/** A growing string doubles its capacity up to this length and then gains 1 MiB at a time, as an sds string does. */
const MAX_PREALLOC = 1 << 20;

export class Database {
  readonly arena: Arena;
  size = 0;
  /** `avg_ttl` in INFO, estimated from the samples of the active expiry cycle. */
  averageTtlMs = 0;
  readonly groups = new Int32Array(GROUP_COUNT);
  volatileKeys: ExpiryIndex;
  /** The hashes that have a field with a TTL. */
  volatileHashes: ExpiryIndex;
  private directory = 0;

  /**
   * The value of the EMITTED bit that means "the snapshot need not write this key". New entries are created with this
   * value. See snapshot-scan.ts.
   */
  mark = 0;
  /** The database number that the running snapshot uses for these keys, or NO_SNAPSHOT. */
  snapshotIndex = NO_SNAPSHOT;

  private hash = 0;
  private table = 0;
  private slot = 0;
  private lastArg = NO_ARGUMENT;
  private lastEntry = NONE;

  constructor(
    readonly engine: Engine,
    public index: number,
  ) {
    this.arena = engine.arena;
    this.volatileKeys = new ExpiryIndex(engine.arena, null);
    this.volatileHashes = new ExpiryIndex(engine.arena, engine.values.hashes.ttls);
  }

  get volatileCount(): number {
    return this.volatileKeys.size;
  }

  get volatileHashCount(): number {
    return this.volatileHashes.size;
  }

  // ── lookup ────────────────────────────────────────────────────────────────

  /** Looks up the key in argument `i` for a read. Counts a hit or miss and updates the LRU clock (`lookupKeyRead`). */
  lookup(request: Request, i: number): number {
    const e = this.lookupNoTouch(request, i);
    if (e !== NONE && this.engine.readsTouch) this.use(e);
    return e;
  }

  /** Like `lookup`, but does not update the LRU clock. Used by EXISTS, TTL, TYPE and OBJECT. */
  lookupNoTouch(request: Request, i: number): number {
    const { engine } = this;
    const e = this.peek(request, i);
    if (e !== NONE) {
      engine.hits++;
      return e;
    }
    engine.misses++;
    if (engine.observer !== null) engine.observer.keyMissed?.(this.index, request.buf, request.off[i], request.len[i]);
    return NONE;
  }

  /** Looks up the key in argument `i` for a write, and updates the LRU clock (`lookupKeyWrite`). */
  find(request: Request, i: number): number {
    const e = this.peek(request, i);
    if (e !== NONE) {
      this.willChange(e);
      this.use(e);
    } else if (!this.engine.mayExpire) this.removeHidden(request, i);
    return e;
  }

  /**
   * Updates the clock of a key that a command modifies after `lookup`. Only the LRM policies need this, because
   * `lookup` has left the clock alone there (`updateLRM`).
   */
  touchModified(e: number): void {
    if (!this.engine.readsTouch && e !== NONE) this.use(e);
  }

  private use(e: number): void {
    const { engine } = this;
    const w = this.arena.i32[e >>> SEG_SHIFT];
    const at = ((e & SEG_MASK) << 1) + META;
    if (engine.touchMode === 'lru') w[at] = (w[at] & 0xff) | engine.usageBits;
    else if (engine.touchMode === 'lfu') w[at] = (w[at] & 0xff) | engine.usageClock.touchLfu(w[at] & ~0xff, engine.now);
  }

  /** Looks up the key in argument `i` without updating statistics or the LRU clock. */
  peek(request: Request, i: number): number {
    if (i === 1 && request.hashed) {
      this.hash = request.hash;
      this.slot = request.slot;
    } else this.hashArgument(request, i);
    this.lastArg = i;
    return this.seek(request.buf, request.view, request.off[i], request.len[i]);
  }

  private hashArgument(request: Request, i: number): void {
    const { hasher } = this.engine;
    const at = request.hashIndexOf(i);
    this.hash = at < 0 ? hasher.hash(request.buf, request.view, request.off[i], request.len[i]) : request.keyHashes[at];
    this.slot = at < 0 ? hasher.slot : request.keyHashes[at + 1];
  }

  /** Like `peek`, for a key given as `n` bytes at `off`. */
  peekBytes(buf: Uint8Array, view: DataView, off: number, n: number): number {
    const { hasher } = this.engine;
    this.hash = hasher.hash(buf, view, off, n);
    this.slot = hasher.slot;
    this.lastArg = NO_ARGUMENT;
    return this.seek(buf, view, off, n);
  }

  /** Returns the entry of a key, even an expired one, or NONE. Changes nothing, not even the cached lookup. */
  entryOf(buf: Uint8Array, view: DataView, off: number, n: number): number {
    const { hasher, tables } = this.engine;
    const hash = hasher.hash(buf, view, off, n);
    return this.directory === 0 ? NONE : tables.find(this.slotTable(hasher.slot), hash, buf, view, off, n);
  }

  private seek(buf: Uint8Array, view: DataView, off: number, n: number): number {
    const t = (this.table = this.slotTable(this.slot));
    if (t === NONE) return (this.lastEntry = NONE);
    const e = this.engine.tables.find(t, this.hash, buf, view, off, n);
    if (e !== NONE && this.volatileKeys.size !== 0 && this.isExpired(e)) {
      if (this.engine.mayExpire) this.expireNow(e, t);
      return (this.lastEntry = NONE);
    }
    return (this.lastEntry = e);
  }

  /** True if the entry has expired. A key is still valid during the millisecond of its expire time. */
  isExpired(e: number): boolean {
    return this.expireAt(e) < this.engine.expiredBefore;
  }

  /**
   * Deletes the key in argument `i` if it has expired. A replica normally only hides expired keys, so a write would
   * otherwise create a second entry for the same key.
   */
  private removeHidden(request: Request, i: number): void {
    const hidden = this.peekIncludingExpired(request, i);
    if (hidden !== NONE) this.expireNow(hidden, this.table);
  }

  /** Like `peek`, but also returns an expired key. For callers that overwrite the key without reading it. */
  peekIncludingExpired(request: Request, i: number): number {
    // `withExpiredKeys` would allocate a closure for each RESTORE.
    const { engine } = this;
    const { isExpirySuspended } = engine;
    engine.suspendExpiry(true);
    const e = this.peek(request, i);
    engine.suspendExpiry(isExpirySuspended);
    return e;
  }

  lookupOf(request: Request, i: number, type: ValueType, reply: ReplyWriter): number {
    const e = this.lookup(request, i);
    return e === NONE || TYPE_OF_KIND[this.kind(e)] === type ? e : replyWrongType(reply);
  }

  findOf(request: Request, i: number, type: ValueType, reply: ReplyWriter): number {
    const e = this.find(request, i);
    return e === NONE || TYPE_OF_KIND[this.kind(e)] === type ? e : replyWrongType(reply);
  }

  // ── creating keys ─────────────────────────────────────────────────────────

  /**
   * Creates the key in argument `k`, which must not exist, with space for a string of `n` bytes. For a collection, `n`
   * is ignored and the collection's fixed-size record (see entry.ts) is zeroed.
   */
  create(request: Request, k: number, kind: Kind, n: number): number {
    return this.createWithExpiry(request, k, kind, n, NO_EXPIRY);
  }

  private createWithExpiry(request: Request, k: number, kind: Kind, n: number, at: number): number {
    if (this.lastArg !== k) this.peek(request, k);
    const e = this.newEntry(request.buf, request.view, request.off[k], request.len[k], kind, at, n);
    this.link(e);
    const { observer, feed } = this.engine;
    if (feed !== null) feed.written(this, request.buf, request.view, request.off[k], request.len[k], EVENT.new);
    if (observer !== null) observer.keyChanged(this.index, request.buf, request.off[k], request.len[k], EVENT.new);
    return e;
  }

  // ── strings ───────────────────────────────────────────────────────────────

  /** SET: stores argument `v` under the key in argument `k`, with expire time `at`. `e` is the result of `find`. */
  setString(e: number, request: Request, k: number, v: number, at: number): number {
    const n = request.len[v];
    let to = e;
    if (e === NONE) to = this.createWithExpiry(request, k, STRING, n, at);
    else {
      if (this.engine.observer !== null) this.overwrote(request, k, this.type(e), TYPE_STRING);
      if (this.canOverwrite(e, request.len[k], n, at !== NO_EXPIRY)) {
        this.putLength(e, n);
        if (at !== NO_EXPIRY) this.changeExpire(e, at);
      } else {
        to = this.move(e, STRING, at, n);
        this.discard(e, this.engine.lazily.serverDelete);
      }
    }
    this.putBytes(to, 0, request.buf, request.view, request.off[v], n);
    return to;
  }

  /** True if SET can store `n` bytes in the existing entry `e`, without changing its layout or wasting its block. */
  private canOverwrite(e: number, keyLength: number, n: number, isVolatile: boolean): boolean {
    const flags = this.meta(e) & ~(LAST_USE | EMITTED);
    if ((flags & ~LONG) !== (isVolatile ? STRING | EXTRA : STRING)) return false;
    if ((flags & LONG) !== 0 && this.engine.snapshot?.isOpenString(e)) return false;
    return (n < LONG_VALUE || (flags & LONG) !== 0) && this.arena.fits(e, keyStart(flags) + keyLength + n);
  }

  /**
   * Stores a string of `n` bytes, filled in by `write`, under the key in argument `k`. `e` is the result of `find`. The
   * old value remains readable while `write` runs. With `mayReuse`, `write` can get the old entry itself, because the
   * page faults of a new large block cost more than computing its content.
   */
  replaceString(
    e: number,
    request: Request,
    k: number,
    n: number,
    mayReuse: boolean,
    write: (to: number) => void,
  ): void {
    if (e === NONE) return write(this.create(request, k, STRING_RAW, n));
    const to = mayReuse && this.canReuse(e, n) ? e : this.move(e, STRING_RAW, NO_EXPIRY, n);
    write(to);
    this.overwrote(request, k, this.type(e), TYPE_STRING);
    if (to !== e) this.discard(e, this.engine.lazily.serverDelete);
  }

  /** True if `e` looks like a new entry for a raw string of `n` bytes, and no snapshot still reads it. */
  private canReuse(e: number, n: number): boolean {
    const meta = this.meta(e);
    if (this.kind(e) !== STRING_RAW || (meta & EXTRA) !== 0 || this.valueLength(e) !== n) return false;
    return this.arena.fitsExactly(e, keyStart(meta) + this.keyLength(e) + n) && !this.engine.snapshot?.isOpenString(e);
  }

  /** Stores `bytes` under the key in argument `k` and keeps its TTL. `e` is the result of `find`. */
  setBytes(e: number, request: Request, k: number, kind: Kind, bytes: Uint8Array): number {
    const to = e === NONE ? this.create(request, k, kind, bytes.length) : this.resize(e, bytes.length);
    this.setKind(to, kind);
    this.bytes(to).set(bytes, this.valueOffset(to));
    return to;
  }

  /** Resizes a string to `n` bytes. Added bytes are uninitialized. Returns the entry, which may have moved. */
  resize(e: number, n: number): number {
    const { arena } = this;
    const before = this.valueLength(e);
    const size = keyStart(this.meta(e)) + this.keyLength(e) + n;
    const fits = n > before ? size <= arena.capacity(e) : arena.fits(e, size);
    if (fits && (n < LONG_VALUE || (this.meta(e) & LONG) !== 0)) {
      this.putLength(e, n);
      return e;
    }
    const capacity = n > before && before > 0 ? n + Math.min(n, MAX_PREALLOC) : n;
    const fresh = this.move(e, this.kind(e), this.expireAt(e), capacity);
    this.putLength(fresh, n);
    this.putBytes(fresh, 0, this.bytes(e), this.view(e), this.valueOffset(e), Math.min(before, n));
    this.freeMoved(e);
    return fresh;
  }

  // ── deleting and moving keys ──────────────────────────────────────────────

  /** Deletes a key and frees its value. `t` is the key's hash table, if the caller knows it. */
  remove(e: number, t = this.tableOf(e)): void {
    this.unlink(e, t);
    this.discard(e, this.engine.lazily.serverDelete);
  }

  /** Deletes the key in argument `i` if its collection has become empty. */
  removeIfEmpty(request: Request, i: number, e: number): void {
    if (this.engine.values.count(this.kind(e), this.record(e)) > 0) return;
    this.remove(e);
    this.wrote(request, i, EVENT.del, 0);
  }

  /** Deletes a key at a client's request (DEL, GETDEL), honouring lazyfree-lazy-user-del. */
  removeForUser(e: number): void {
    this.unlink(e, this.tableOf(e));
    this.discard(e, this.engine.lazily.userDelete);
  }

  /** Deletes a key now and frees its value in the background (UNLINK). */
  removeLazily(e: number, t = this.tableOf(e)): void {
    this.unlink(e, t);
    this.discard(e, true);
  }

  /** Deletes an expired key, notifies the observer and propagates the deletion. */
  expireNow(e: number, t: number): void {
    const { engine } = this;
    engine.expiredKeys++;
    this.unlink(e, t);
    const { observer } = engine;
    if (observer !== null) observer.keyExpired(this.index, this.bytes(e), this.keyOffset(e), this.keyLength(e));
    this.propagateDeletion(e, engine.lazily.expire);
    const { stopwatch } = engine;
    stopwatch?.start();
    // As in Redis, even a huge value is freed synchronously unless lazyfree-lazy-expire is set. LATENCY reports it.
    if (engine.lazily.expire) this.discard(e, true);
    else if (!engine.snapshot?.keeps(e, this.kind(e), this.record(e))) this.release(e);
    stopwatch?.stop('expire-del');
  }

  /** Frees an unlinked entry, immediately or lazily. */
  private discard(e: number, lazily: boolean): void {
    const { lazyFree, snapshot } = this.engine;
    if (snapshot?.keeps(e, this.kind(e), this.record(e))) return;
    if (lazily) lazyFree.take(e, this.kind(e), this.record(e));
    else if (!lazyFree.deferIfHuge(e, this.kind(e), this.record(e))) this.release(e);
  }

  /** Frees all keys and the directory, without events for individual keys. */
  clear(): void {
    const { tables } = this.engine;
    for (let slot = 0; slot < SLOT_COUNT && this.size > 0; slot++) {
      const count = this.keysInSlot(slot);
      if (count === 0) continue;
      tables.each(this.slotTable(slot), (e) => this.release(e));
      tables.drop(this.slotTable(slot));
      this.volatileKeys.clearSlot(slot);
      this.volatileHashes.clearSlot(slot);
      this.size -= count;
    }
    this.freeDirectory();
  }

  /** Frees an entry whose value has moved to another entry. */
  private freeMoved(e: number): void {
    if (this.engine.snapshot?.isOpenString(e)) this.discard(e, false);
    else this.arena.free(e);
  }

  /** Frees an unlinked entry and its value. */
  release(e: number): void {
    const kind = this.kind(e);
    if (kind > STRING_EMBSTR) this.engine.values.free(kind, this.record(e));
    this.arena.free(e);
  }

  /** Moves the value of the unlinked entry `e`, from any database, to the key in argument `k`, which must not exist. */
  adopt(e: number, request: Request, k: number, at: number): number {
    this.peek(request, k);
    const kind = this.kind(e);
    const fresh = this.createWithExpiry(request, k, kind, kind > STRING_EMBSTR ? 0 : this.valueLength(e), at);
    this.inherit(fresh, e, LAST_USE);
    this.moveValue(e, fresh);
    this.freeMoved(e);
    return fresh;
  }

  /**
   * Stores a temporary value under the key in argument `k`, replacing any old value. If the temporary value is empty,
   * the old key is deleted instead, even if it has expired. The call counts as one change, or as one change per element
   * if `countsEach` is true.
   * @returns the number of elements
   */
  store(temporary: number, request: Request, k: number, event: number, countsEach = false): number {
    const count = this.engine.values.count(this.kind(temporary), this.record(temporary));
    const before = count > 0 ? this.find(request, k) : this.peekIncludingExpired(request, k);
    if (count > 0) {
      if (before === NONE) this.adopt(temporary, request, k, NO_EXPIRY);
      else {
        const oldType = this.type(before);
        const newType = this.type(temporary);
        this.replaceBy(temporary, before);
        this.overwrote(request, k, oldType, newType);
      }
      this.wrote(request, k, event, countsEach ? count : 1);
      return count;
    }
    this.release(temporary);
    if (before !== NONE) {
      this.remove(before);
      this.wrote(request, k, EVENT.del, 1);
    }
    return 0;
  }

  /** Moves the value of `temporary` to the existing key `before`. No `new` keyspace event is emitted. */
  private replaceBy(temporary: number, before: number): void {
    const fresh = this.move(before, this.kind(temporary), NO_EXPIRY, 0);
    this.moveValue(temporary, fresh);
    this.arena.free(temporary);
    this.discard(before, this.engine.lazily.serverDelete);
  }

  /** Copies the value of `e`, from any database, to the key in argument `k`, replacing `old`. */
  copyFrom(e: number, old: number, request: Request, k: number, at: number): void {
    const kind = this.kind(e);
    const isString = kind <= STRING_EMBSTR;
    let temporary = NONE;
    if (isString) this.arena.claim(this.valueLength(e));
    else temporary = this.buildTemporary(kind, (to) => this.engine.values.copy(kind, this.record(e), this.record(to)));
    if (old !== NONE) this.remove(old);
    if (!isString) this.adopt(temporary, request, k, at);
    else {
      this.peek(request, k);
      this.moveValue(e, this.createWithExpiry(request, k, kind, this.valueLength(e), at));
    }
  }

  // ── expire times ──────────────────────────────────────────────────────────

  /**
   * Sets the expire time, or removes it if `at` is NO_EXPIRY. Adding or removing an expire time reallocates the entry,
   * so use the returned address.
   */
  setExpire(e: number, at: number): number {
    this.willChange(e);
    const has = (this.meta(e) & EXTRA) !== 0;
    if (has === (at !== NO_EXPIRY)) {
      if (has) this.changeExpire(e, at);
      return e;
    }
    const kind = this.kind(e);
    const fresh = this.move(e, kind, at, kind > STRING_EMBSTR ? 0 : this.valueLength(e));
    this.moveValue(e, fresh);
    this.freeMoved(e);
    return fresh;
  }

  /** Changes the expire time of a key that has one. */
  private changeExpire(e: number, at: number): void {
    const times = this.arena.f64[e >>> SEG_SHIFT];
    const isEarlier = at < times[(e & SEG_MASK) + 2];
    times[(e & SEG_MASK) + 2] = at;
    if (isEarlier) this.volatileKeys.shortened(this.slotOfTable(this.tableOf(e)), e);
  }

  // ── field TTLs ────────────────────────────────────────────────────────────

  /** True if at least one field of the hash has a TTL. */
  hasFieldTtls(e: number): boolean {
    return (this.meta(e) & FIELD_TTLS) !== 0;
  }

  /**
   * Converts a hash to a kind whose fields can have a TTL. That kind has a larger record, so use the returned entry.
   */
  allowFieldTtls(e: number): number {
    const { profile, values } = this.engine;
    if (canHaveFieldTtls(this.kind(e))) return e;
    if (!profile.listpackHashTtls) values.hashes.convertIfTooLong(e, Number.POSITIVE_INFINITY);
    const isListpack = this.kind(e) === HASH_LISTPACK;
    const fresh = this.move(e, isListpack ? HASH_LISTPACK_TTL : HASH_TABLE_TTL, this.expireAt(e), 0);
    this.moveRecord(e, fresh);
    this.arena.free(e);
    if (isListpack) values.hashes.addTtlColumn(this.record(fresh));
    return fresh;
  }

  /** Updates the index of volatile hashes. Call this after a field TTL may have been added, changed or removed. */
  trackFieldTtls(e: number): void {
    if (!canHaveFieldTtls(this.kind(e))) return;
    const isVolatile = this.engine.values.hashes.ttls.earliest(e) !== NO_EXPIRY;
    if (isVolatile !== this.hasFieldTtls(e)) this.toggleFieldTtls(this.tableOf(e), e);
    else if (isVolatile) this.volatileHashes.shortened(this.slotOfTable(this.tableOf(e)), e);
  }

  private toggleFieldTtls(t: number, e: number): void {
    if (this.hasFieldTtls(e)) this.volatileHashes.remove(this.slotOfTable(t), e);
    else this.volatileHashes.add(this.slotOfTable(t), e);
    this.arena.i32[e >>> SEG_SHIFT][((e & SEG_MASK) << 1) + META] ^= FIELD_TTLS;
  }

  // ── propagation and events ────────────────────────────────────────────────

  /** Propagates the deletion of an expired or evicted key. The entry is unlinked but not yet freed. */
  propagateDeletion(e: number, lazily: boolean): void {
    const { changes } = this.engine;
    if (changes === null) return;
    changes.removed(this.index, this.bytes(e), this.view(e), this.keyOffset(e), this.keyLength(e), lazily);
  }

  /** Propagates DEL or UNLINK of the key in argument `i` instead of the current command. */
  propagateAsDeletion(request: Request, i: number, lazily: boolean): void {
    const { changes } = this.engine;
    if (changes !== null)
      changes
        .instead(this.index, 2)
        .text(lazily ? 'UNLINK' : 'DEL')
        .argument(request, i);
  }

  /** Adds `changes` to the dirty counter and emits a keyspace event (events.ts) for the key in argument `i`. */
  wrote(request: Request, i: number, event: number, changes: number): void {
    const { engine } = this;
    engine.dirty += changes;
    if (engine.feed !== null)
      engine.feed.written(this, request.buf, request.view, request.off[i], request.len[i], event);
    if (engine.observer !== null)
      engine.observer.keyChanged(this.index, request.buf, request.off[i], request.len[i], event);
  }

  /**
   * Like `wrote`, for a change that has no keyspace event and does not abort WATCH, such as the delivery of a stream
   * entry. Clients can still read the change, so their caches are invalidated.
   */
  wroteSilently(request: Request, i: number, changes: number): void {
    const { engine } = this;
    engine.dirty += changes;
    engine.observer?.keyChangedSilently?.(this.index, request.buf, request.off[i], request.len[i]);
  }

  /** Emits a keyspace event for a key that the command has changed but does not name. */
  wroteEntry(e: number, event: number): void {
    const { feed, observer } = this.engine;
    feed?.written(this, this.bytes(e), this.view(e), this.keyOffset(e), this.keyLength(e), event);
    observer?.keyChanged(this.index, this.bytes(e), this.keyOffset(e), this.keyLength(e), event);
  }

  /** Emits Redis 8's events for a value that replaces the one of the key in argument `i`. */
  overwrote(request: Request, i: number, oldType: ValueType, newType: ValueType): void {
    if (!this.engine.profile.overwriteEvents) return;
    this.wrote(request, i, EVENT.overwritten, 0);
    if (oldType !== newType) this.wrote(request, i, EVENT.type_changed, 0);
  }

  // ── fields of an entry ────────────────────────────────────────────────────

  meta(e: number): number {
    return this.arena.i32[e >>> SEG_SHIFT][((e & SEG_MASK) << 1) + META];
  }

  kind(e: number): Kind {
    return ((this.meta(e) >>> KIND_SHIFT) & KIND_MASK) as Kind;
  }

  type(e: number): ValueType {
    return TYPE_OF_KIND[this.kind(e)];
  }

  /** The name that the TYPE command returns. */
  typeName(e: number): string {
    if (this.kind(e) !== MODULE) return TYPE_NAMES[this.type(e)];
    return this.engine.values.modules.infoAt(this.record(e)).name;
  }

  setKind(e: number, kind: Kind): void {
    const w = this.arena.i32[e >>> SEG_SHIFT];
    const at = ((e & SEG_MASK) << 1) + META;
    w[at] = (w[at] & ~(KIND_MASK << KIND_SHIFT)) | (kind << KIND_SHIFT);
  }

  /** Stores the LRU or LFU clock of an entry. `bits` is already shifted to bits 8–31 (maintenance/usage.ts). */
  setUsage(e: number, bits: number): void {
    const w = this.arena.i32[e >>> SEG_SHIFT];
    const at = ((e & SEG_MASK) << 1) + META;
    w[at] = (w[at] & 0xff) | bits;
  }

  /** Returns the bytes of the segment that contains `e`. `keyOffset` and `valueOffset` are offsets into this array. */
  bytes(e: number): Uint8Array {
    return this.arena.u8[e >>> SEG_SHIFT];
  }

  view(e: number): DataView {
    return this.arena.view[e >>> SEG_SHIFT];
  }

  keyOffset(e: number): number {
    const m = this.meta(e);
    const start = ((e & SEG_MASK) << 3) + keyStart(m);
    return (m & LONG) === 0 ? start : start + RECORD_BYTES[(m >>> KIND_SHIFT) & KIND_MASK];
  }

  keyLength(e: number): number {
    const w = this.arena.i32[e >>> SEG_SHIFT];
    const i = (e & SEG_MASK) << 1;
    return (w[i + META] & LONG) === 0 ? w[i + LENS] & 255 : w[i + 4 + ((w[i + META] & EXTRA) >> 2)];
  }

  /**
   * Returns the key as a subarray that is valid until the next write. This allocates an object, so avoid it on the hot
   * path.
   */
  keyBytes(e: number): Uint8Array {
    const from = this.keyOffset(e);
    return this.bytes(e).subarray(from, from + this.keyLength(e));
  }

  /** The offset of a string value within `bytes(e)`. */
  valueOffset(e: number): number {
    const w = this.arena.i32[e >>> SEG_SHIFT];
    const i = (e & SEG_MASK) << 1;
    const meta = w[i + META];
    return (i << 2) + keyStart(meta) + ((meta & LONG) === 0 ? w[i + LENS] & 255 : w[i + 4 + ((meta & EXTRA) >> 2)]);
  }

  /** The length of a string value in bytes. */
  valueLength(e: number): number {
    const w = this.arena.i32[e >>> SEG_SHIFT];
    const i = (e & SEG_MASK) << 1;
    return (w[i + META] & LONG) === 0 ? (w[i + LENS] >>> 8) & 255 : w[i + 5 + ((w[i + META] & EXTRA) >> 2)];
  }

  /** The address of a collection's fixed-size record (types/record.ts). */
  record(e: number): number {
    return recordOf(this.arena, e);
  }

  writeKey(e: number, reply: ReplyWriter): void {
    reply.bulk(this.bytes(e), this.view(e), this.keyOffset(e), this.keyLength(e));
  }

  /** Writes a string value as a bulk reply. */
  writeValue(e: number, reply: ReplyWriter): void {
    reply.bulk(this.bytes(e), this.view(e), this.valueOffset(e), this.valueLength(e));
  }

  /** The expire time as a Unix timestamp in ms, or Infinity. */
  expireAt(e: number): number {
    return (this.meta(e) & EXTRA) !== 0
      ? this.arena.f64[e >>> SEG_SHIFT][(e & SEG_MASK) + 2]
      : Number.POSITIVE_INFINITY;
  }

  private putLength(e: number, n: number): void {
    const w = this.arena.i32[e >>> SEG_SHIFT];
    const i = (e & SEG_MASK) << 1;
    if ((w[i + META] & LONG) === 0) w[i + LENS] = (w[i + LENS] & ~VALUE_LENGTH_MASK) | (n << 8);
    else w[i + 5 + ((w[i + META] & EXTRA) >> 2)] = n;
  }

  /** Moves a collection from entry `e` to the new entry `fresh`. The caller frees `e`. */
  private moveRecord(e: number, fresh: number): void {
    const kind = this.kind(e);
    const from = this.record(e);
    const to = this.record(fresh);
    const source = this.arena.i32[from >>> SEG_SHIFT];
    const target = this.arena.i32[to >>> SEG_SHIFT];
    const a = (from & SEG_MASK) << 1;
    const b = (to & SEG_MASK) << 1;
    for (let x = ((SEPARATE_BYTES[kind] || RECORD_BYTES[kind]) >> 2) - 1; x >= 0; x--) target[b + x] = source[a + x];
    this.engine.snapshot?.recordMoved(from, to);
    if (SEPARATE_BYTES[kind] !== 0) this.arena.free(from);
  }

  // ── slot tables ───────────────────────────────────────────────────────────

  /** The address of a slot's hash table, or 0 if the database has not been written to yet. */
  slotTable(slot: number): number {
    return this.directory === 0 ? 0 : this.directory + slot * 2;
  }

  slotOfTable(t: number): number {
    return (t - this.directory) >> 1;
  }

  /** The memory used by the slot directory in bytes, excluding buckets and entries. */
  get directoryBytes(): number {
    return this.directory === 0 ? 0 : this.arena.capacity(this.directory);
  }

  keysInSlot(slot: number): number {
    return this.directory === 0 ? 0 : this.engine.tables.count(this.directory + slot * 2);
  }

  /** Returns the hash table that contains `e`. Hashes the key again unless `e` is the result of the last lookup. */
  tableOf(e: number): number {
    if (e === this.lastEntry) return this.table;
    const { hasher } = this.engine;
    hasher.hash(this.bytes(e), this.view(e), this.keyOffset(e), this.keyLength(e));
    return this.directory + hasher.slot * 2;
  }

  /** The value type of the most recently found or inserted entry. */
  get lastType(): number {
    return TYPE_OF_KIND[this.kind(this.lastEntry)];
  }

  /** Inserts an entry into the hash table, using the hash and slot of the last lookup. The key must not exist yet. */
  private link(e: number): void {
    if (this.directory === 0) this.makeDirectory();
    const t = this.table;
    this.engine.tables.insert(t, e, this.hash);
    this.putMark(e); // the entry may have been allocated before the snapshot started
    this.size++;
    this.groups[this.slotOfTable(t) >> GROUP_SHIFT]++;
    if ((this.meta(e) & EXTRA) !== 0) this.volatileKeys.add(this.slotOfTable(t), e);
    this.lastEntry = e;
  }

  /** Inserts an entry from `newEntry`. Returns false if its key already exists. Used when loading. */
  insert(e: number): boolean {
    const { hasher } = this.engine;
    const hash = hasher.hash(this.bytes(e), this.view(e), this.keyOffset(e), this.keyLength(e));
    return this.insertAt(e, hash, hasher.slot);
  }

  /** Like `insert`, for an entry whose hash and slot are already known. */
  insertAt(e: number, hash: number, slot: number): boolean {
    this.hash = hash;
    this.slot = slot;
    this.lastArg = NO_ARGUMENT;
    this.lastEntry = NONE;
    const t = (this.table = this.slotTable(slot));
    if (t !== 0) {
      const { tables } = this.engine;
      const old = tables.find(t, hash, this.bytes(e), this.view(e), this.keyOffset(e), this.keyLength(e));
      if (old !== NONE) return false;
    }
    this.link(e);
    this.trackFieldTtls(e);
    this.engine.feed?.changed(this, e, EVENT.none);
    return true;
  }

  /** Removes entry `e` from hash table `t` without freeing the entry. */
  unlink(e: number, t: number): void {
    this.willChange(e);
    this.engine.feed?.removed(this, e);
    if ((this.meta(e) & (EXTRA | FIELD_TTLS)) !== 0) this.reindex(t, e, NONE);
    this.engine.tables.remove(t, e);
    this.size--;
    this.groups[this.slotOfTable(t) >> GROUP_SHIFT]--;
    if (this.lastEntry === e) this.lastEntry = NONE;
  }

  /**
   * Unlinks and returns an arbitrary entry from a non-empty slot. The slot's table and indexes only shrink and can no
   * longer be searched, so use this only on a flushed database.
   */
  takeAny(slot: number): number {
    const { tables } = this.engine;
    const t = this.slotTable(slot);
    const e = tables.takeLast(t);
    this.volatileKeys.pop(slot);
    this.volatileHashes.pop(slot);
    this.size--;
    this.groups[slot >> GROUP_SHIFT]--;
    if (tables.count(t) === 0) tables.drop(t);
    return e;
  }

  /** Replaces `e` with `fresh` in table `t`. The caller frees `e`. */
  private replace(e: number, fresh: number, t: number): void {
    if (((this.meta(e) | this.meta(fresh)) & (EXTRA | FIELD_TTLS)) !== 0) this.reindex(t, e, fresh);
    this.engine.tables.replace(t, e, fresh);
    if (this.lastEntry === e) this.lastEntry = fresh;
  }

  /**
   * Notifies the running snapshot before a key changes, so that the snapshot can write the old value first. `find` and
   * the methods that remove keys call this.
   */
  willChange(e: number): void {
    const { snapshot, feed } = this.engine;
    if (snapshot !== null && e !== NONE) snapshot.willChange(this, e);
    if (feed !== null && e !== NONE) feed.willChange(this, e);
  }

  isMarked(e: number): boolean {
    return (this.meta(e) & EMITTED) === this.mark;
  }

  putMark(e: number): void {
    const w = this.arena.i32[e >>> SEG_SHIFT];
    const i = ((e & SEG_MASK) << 1) + META;
    w[i] = (w[i] & ~EMITTED) | this.mark;
  }

  /**
   * Updates the expiry indexes when `fresh`, which may be NONE, takes the place of `e`. A fresh hash has no fields yet,
   * so `moveValue` indexes it later.
   */
  private reindex(t: number, e: number, fresh: number): void {
    const slot = this.slotOfTable(t);
    const wasVolatile = (this.meta(e) & EXTRA) !== 0;
    const isVolatile = fresh !== NONE && (this.meta(fresh) & EXTRA) !== 0;
    if (wasVolatile && isVolatile) this.volatileKeys.replace(slot, e, fresh);
    else if (wasVolatile) this.volatileKeys.remove(slot, e);
    else if (isVolatile) this.volatileKeys.add(slot, fresh);
    if (this.hasFieldTtls(e)) this.toggleFieldTtls(t, e);
  }

  private makeDirectory(): void {
    const { arena } = this;
    this.directory = arena.alloc(DIRECTORY_BYTES);
    const w = (this.directory & SEG_MASK) << 1;
    arena.i32[this.directory >>> SEG_SHIFT].fill(0, w, w + SLOT_COUNT * (TABLE_BYTES >> 2));
    this.table = this.slotTable(this.slot);
  }

  relocateDirectory(mover: Mover): void {
    this.directory = mover.move(this.directory);
    this.clearLookupCache();
  }

  private clearLookupCache(): void {
    this.lastEntry = NONE;
    this.lastArg = NO_ARGUMENT;
  }

  /** Frees the slot directory. All hash tables in it must be empty. */
  freeDirectory(): void {
    if (this.directory !== 0) this.arena.free(this.directory);
    this.reset();
  }

  /** Resets the database to empty without freeing anything, after the arena has been reset. */
  reset(): void {
    this.directory = this.size = 0;
    this.volatileKeys.reset();
    this.volatileHashes.reset();
    this.averageTtlMs = 0;
    this.snapshotIndex = NO_SNAPSHOT;
    this.groups.fill(0);
    this.clearLookupCache();
  }

  /** Moves all keys of a slot to a detached database in constant time. The slot must be empty there. */
  moveSlotTo(slot: number, to: Database): void {
    if (to.directory === 0) to.makeDirectory();
    this.engine.feed?.slotDropped(this, slot);
    const count = this.keysInSlot(slot);
    this.engine.tables.moveTo(this.slotTable(slot), to.slotTable(slot));
    this.size -= count;
    this.groups[slot >> GROUP_SHIFT] -= count;
    to.size += count;
    to.groups[slot >> GROUP_SHIFT] += count;
    this.volatileKeys.moveSlotTo(slot, to.volatileKeys);
    this.volatileHashes.moveSlotTo(slot, to.volatileHashes);
    this.clearLookupCache();
  }

  /** Exchanges all keys with another database. */
  exchange(other: Database): void {
    const mine = this.contents();
    this.take(other.contents());
    other.take(mine);
  }

  private contents(): Contents {
    const { directory, size, volatileKeys, volatileHashes, averageTtlMs, mark, snapshotIndex } = this;
    const groups = this.groups.slice();
    return { directory, size, volatileKeys, volatileHashes, averageTtlMs, mark, snapshotIndex, groups };
  }

  private take(contents: Contents): void {
    this.directory = contents.directory;
    this.size = contents.size;
    this.volatileKeys = contents.volatileKeys;
    this.volatileHashes = contents.volatileHashes;
    this.averageTtlMs = contents.averageTtlMs;
    this.groups.set(contents.groups);
    this.mark = contents.mark;
    this.snapshotIndex = contents.snapshotIndex;
    this.clearLookupCache();
  }

  // ── allocating entries ────────────────────────────────────────────────────

  /**
   * Allocates an entry without adding it to a hash table. Pass the entry to `insert` or `link`, or free it with
   * `release`.
   */
  newEntry(
    src: Uint8Array,
    view: DataView,
    off: number,
    keyLength: number,
    kind: Kind,
    at: number,
    capacity: number,
  ): number {
    const { arena } = this;
    const recordBytes = RECORD_BYTES[kind];
    const n = recordBytes === 0 ? capacity : 0;
    const extra = at === NO_EXPIRY ? 0 : EXTRA;
    const long = keyLength >= LONG_KEY || n >= LONG_VALUE ? LONG : 0;
    const keyAt = keyStart(extra | long) + (long === 0 ? 0 : recordBytes);
    const keyEnd = keyStart(extra | long) + keyLength;
    const e = arena.alloc(recordBytes === 0 ? keyEnd + n : ((keyEnd + 7) & ~7) + recordBytes);
    const seg = e >>> SEG_SHIFT;
    const w = arena.i32[seg];
    const i = (e & SEG_MASK) << 1;
    w[i + META] = extra | long | (kind << KIND_SHIFT) | this.engine.usageBits;
    w[i + LENS] = keyLength < LONG_KEY ? keyLength | (long !== 0 ? 0 : n << 8) : LONG_KEY;
    if (long !== 0) {
      w[i + 4 + (extra >> 2)] = keyLength;
      w[i + 5 + (extra >> 2)] = n;
    }
    if (extra !== 0) arena.f64[seg][(e & SEG_MASK) + 2] = at;
    copyBytes(arena.u8[seg], arena.view[seg], (i << 2) + keyAt, src, view, off, keyLength);
    if (recordBytes !== 0) initRecord(arena, e, kind);
    return e;
  }

  /** Replaces `e` with a new entry for the same key, to change its size or add or remove its expire time. */
  private move(e: number, kind: Kind, at: number, n: number): number {
    const t = this.tableOf(e);
    const fresh = this.newEntry(this.bytes(e), this.view(e), this.keyOffset(e), this.keyLength(e), kind, at, n);
    this.inherit(fresh, e, INHERITED);
    this.replace(e, fresh, t);
    return fresh;
  }

  /**
   * Copies a key's entry to a new block of the same size, frees the old block and returns the new address. Clients
   * cannot observe the move. `t` is the key's hash table, if the caller knows it.
   */
  relocate(e: number, t = this.tableOf(e)): number {
    const { arena, engine } = this;
    const size = arena.capacity(e);
    const fresh = arena.alloc(size);
    const from = (e & SEG_MASK) << 3;
    copyBytes(this.bytes(fresh), this.view(fresh), (fresh & SEG_MASK) << 3, this.bytes(e), this.view(e), from, size);
    engine.tables.replace(t, e, fresh);
    if ((this.meta(e) & EXTRA) !== 0) this.volatileKeys.replace(this.slotOfTable(t), e, fresh);
    if (this.hasFieldTtls(e)) this.volatileHashes.replace(this.slotOfTable(t), e, fresh);
    if (this.lastEntry === e) this.lastEntry = fresh;
    const kind = this.kind(e);
    if (kind > STRING_EMBSTR && SEPARATE_BYTES[kind] === 0)
      engine.snapshot?.recordMoved(this.record(e), this.record(fresh));
    arena.freeMoved(e);
    return fresh;
  }

  /** Creates a temporary value and lets `fill` populate it. Frees the value if `fill` runs out of memory. */
  buildTemporary(kind: Kind, fill: (temporary: number) => void): number {
    const temporary = this.temporary(kind);
    try {
      fill(temporary);
    } catch (error) {
      this.engine.values.free(this.kind(temporary), this.record(temporary));
      this.arena.free(temporary);
      throw error;
    }
    return temporary;
  }

  private inherit(fresh: number, e: number, bits: number): void {
    const w = this.arena.i32[fresh >>> SEG_SHIFT];
    const i = ((fresh & SEG_MASK) << 1) + META;
    w[i] = (w[i] & ~bits) | (this.meta(e) & bits);
  }

  /** Creates an empty temporary collection, for building a result. Pass it to `adopt`, `store` or `release`. */
  temporary(kind: Kind): number {
    return this.newEntry(NO_BYTES, NO_VIEW, 0, 0, kind, NO_EXPIRY, 0);
  }

  /** Moves a value to another entry: copies a string's bytes, or transfers ownership of a collection's memory. */
  private moveValue(e: number, fresh: number): void {
    if (this.kind(e) > STRING_EMBSTR) {
      this.moveRecord(e, fresh);
      this.trackFieldTtls(fresh);
    } else this.putBytes(fresh, 0, this.bytes(e), this.view(e), this.valueOffset(e), this.valueLength(e));
  }

  /** Copies `n` bytes into a string at offset `from`. The range must be within the string's length. */
  putBytes(e: number, from: number, src: Uint8Array, view: DataView, off: number, n: number): void {
    copyBytes(this.bytes(e), this.view(e), this.valueOffset(e) + from, src, view, off, n);
  }
}

/** The fields that `exchange` swaps between two databases. */
interface Contents {
  readonly directory: number;
  readonly size: number;
  readonly volatileKeys: ExpiryIndex;
  readonly volatileHashes: ExpiryIndex;
  readonly averageTtlMs: number;
  readonly mark: number;
  readonly snapshotIndex: number;
  readonly groups: Int32Array;
}

function replyWrongType(reply: ReplyWriter): number {
  reply.error(ERRORS.WRONGTYPE);
  return WRONG;
}
