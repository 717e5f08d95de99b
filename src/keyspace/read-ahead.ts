/**
 * Prefetches the memory that the lookups of a batch of requests will need, before the first request executes.
 *
 *   hash all keys ─▶ all tables ─▶ all bucket heads ─▶ all first entries ─▶ all second entries
 *                                                      and, for a new key, the bucket that inserting it will split
 *   then the same one level down, for the members of large sets, hashes and sorted sets
 *
 * The loads within a stage are independent, so the CPU overlaps their cache misses: 15 ns each, instead of 193 ns when
 * lookups run one after another. The overlap is greatest with few instructions between loads, so hashing is a separate
 * stage. Prefetching does not affect results. Only the hashes and the slot are kept, in the request.
 *
 * HOT path (benchmarks: SET, GET and ZADD with pipelines of 16 and 64 commands).
 */
import { BATCH } from '../resp/reader.js';
import type { Request } from '../resp/request.js';
import type { Engine } from './engine.js';
import { HASH, hasMembers, LENS, NEXT, NONE, SEG_MASK, SEG_SHIFT } from './entry.js';
import type { Database } from './database.js';

/**
 * Describes how a command uses argument 1: it is not a key (`no`), a key that is looked up (`read`), or a key that may
 * be created (`create`). With `declared`, the keys follow a numkeys argument, as in EVAL, and only the first key is
 * prefetched.
 */
export const KEYED = { no: 0, read: 1, create: 2, declared: 3 } as const;
const CREATE = KEYED.create;
const DECLARED = KEYED.declared;
export const FIRST_DECLARED = 3;

export class ReadAhead {
  /** Accumulates the prefetched words, so that V8 does not optimise the memory loads away. */
  sum = 0;
  /**
   * Parallel arrays with one element per key being prefetched. `at` holds the next address to load, `hashes` holds the
   * key's hash, and `growing` holds the hash table that may grow if the key is inserted.
   */
  private readonly at = new Int32Array(BATCH);
  private readonly hashes = new Int32Array(BATCH);
  private readonly growing = new Int32Array(BATCH);

  constructor(private readonly engine: Engine) {}

  /** Prefetches the keys of a batch of requests. `keyed` has a KEYED value for each command. */
  keys(reqs: readonly Request[], n: number, keyed: Uint8Array, db: Database): void {
    const { at, hashes, growing } = this;
    const { hasher } = this.engine;
    let previous: Request | null = null;
    for (let k = 0; k < n; k++) {
      const request = reqs[k];
      at[k] = growing[k] = NONE;
      if (request.command < 0 || keyed[request.command] === 0 || request.argc < 2) continue;
      if (keyed[request.command] === DECLARED) {
        if (request.argc > FIRST_DECLARED) this.startAt(k, request, FIRST_DECLARED, db);
        growing[k] = at[k];
        continue;
      }
      request.hashed = true;
      if (previous !== null && request.sameAs(previous, 1)) {
        request.hash = previous.hash; // the same key as in the previous request: already prefetched
        request.slot = previous.slot;
        continue;
      }
      previous = request;
      hashes[k] = request.hash = hasher.hash(request.buf, request.view, request.off[1], request.len[1]);
      request.slot = hasher.slot;
      at[k] = db.slotTable(request.slot);
      if (keyed[request.command] === CREATE) growing[k] = at[k];
    }
    this.touch(n);
  }

  /**
   * Prefetches up to BATCH keys of a multi-key command such as MSET, MGET or DEL. The keys are the arguments at `from`,
   * `from + step` and so on.
   */
  keysOf(request: Request, from: number, step: number, db: Database, mayCreate = false): void {
    const { at, growing } = this;
    if (db.size === 0) return;
    let n = 0;
    for (let i = from; i < request.argc && n < BATCH; i += step) {
      this.startAt(n, request, i, db);
      growing[n] = mayCreate ? at[n] : NONE;
      n++;
    }
    this.touch(n);
  }

  /**
   * Hashes the key in argument `i`. Stores the hash in `hashes[k]` and the address of the slot's hash table in `at[k]`.
   */
  private startAt(k: number, request: Request, i: number, db: Database): void {
    const { hasher } = this.engine;
    this.hashes[k] = hasher.hash(request.buf, request.view, request.off[i], request.len[i]);
    this.at[k] = db.slotTable(hasher.slot);
  }

  /** Prefetches the members that a batch will look up in large sets, hashes and sorted sets. */
  members(reqs: readonly Request[], n: number, memberArg: Uint8Array, db: Database): void {
    const { at, hashes, growing } = this;
    const { hasher, tables } = this.engine;
    let found = 0;
    let e = NONE;
    let hash = 0; // the hash of the key of `e`; a collision only wastes a prefetch
    for (let k = 0; k < n; k++) {
      const request = reqs[k];
      const arg = request.command < 0 ? 0 : memberArg[request.command];
      at[k] = growing[k] = NONE;
      if (arg === 0 || request.argc <= arg || !request.hashed || db.size === 0) continue;
      if (e === NONE || request.hash !== hash) {
        hash = request.hash;
        const t = db.slotTable(request.slot);
        e = tables.find(t, hash, request.buf, request.view, request.off[1], request.len[1]);
        if (e === NONE) continue;
      }
      if (!hasMembers(db.kind(e))) continue;
      hashes[k] = request.memberHash = hasher.hash(request.buf, request.view, request.off[arg], request.len[arg]);
      request.memberArg = arg;
      at[k] = growing[k] = db.record(e);
      found++;
    }
    if (found > 0) this.touch(n);
  }

  /** Runs the prefetch stages shown in the file header, starting from the hash tables whose addresses are in `at`. */
  private touch(n: number): void {
    const { at, hashes, growing } = this;
    const { tables, arena } = this.engine;
    const { i32 } = arena;
    let sum = 0;
    for (let k = 0; k < n; k++) if (at[k] !== NONE) sum ^= tables.count(at[k]);
    for (let k = 0; k < n; k++) if (at[k] !== NONE) at[k] = tables.firstOf(at[k], hashes[k]);
    for (let k = 0; k < n; k++) {
      const e = at[k];
      if (e === NONE) continue;
      const w = i32[e >>> SEG_SHIFT];
      const i = (e & SEG_MASK) << 1;
      sum ^= w[i + LENS];
      at[k] = w[i + NEXT];
      if (w[i + HASH] === hashes[k]) at[k] = growing[k] = NONE;
    }
    let splits = 0;
    for (let k = 0; k < n; k++) {
      const e = at[k];
      if (e !== NONE) sum ^= i32[e >>> SEG_SHIFT][((e & SEG_MASK) << 1) + HASH];
      else if (growing[k] !== NONE) at[splits++] = tables.nextSplit(growing[k]);
    }
    for (let depth = 0; depth < 2; depth++) {
      for (let k = 0; k < splits; k++) {
        const e = at[k];
        if (e !== NONE) at[k] = i32[e >>> SEG_SHIFT][((e & SEG_MASK) << 1) + NEXT];
      }
    }
    this.sum = sum;
  }
}
