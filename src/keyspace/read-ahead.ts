/**
 * Prefetches the memory that the lookups of a batch of requests will need, before the first request executes.
 *
 *   hash all keys ─▶ all tables ─▶ all bucket heads ─▶ all first entries ─▶ all second entries ─▶ …
 *                                                      a key that is found: the end of its entry
 *                                                      a new key: the bucket that inserting it will split
 *   then the same one level down, for the members of large sets, hashes, sorted sets and vector sets
 *
 * The loads within a stage are independent, so the CPU overlaps their cache misses: 15 ns each, instead of 193 ns when
 * lookups run one after another. The overlap is greatest with few instructions between loads and no branch on a loaded
 * value, so each stage first only loads. Prefetching does not affect results. Only the hashes and the slots are kept,
 * in the request. Prefetching more, such as further buckets or whole entries, gains nothing and slows ZINCRBY and
 * eviction.
 *
 * HOT path (benchmarks: SET, GET and ZADD with pipelines of 16 and 64 commands; --workloads mget,mset).
 */
import { BATCH } from '../resp/reader.js';
import { NO_SLOT, type Request } from '../resp/request.js';
import type { Engine } from './engine.js';
import { HASH, hasMembers, keyStart, LENS, META, MODULE, NEXT, NONE, SEG_MASK, SEG_SHIFT } from './entry.js';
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

/** With more lookups at a time, the first entries would leave the CPU's caches before they are used. */
const MAX_LOOKUPS = 1024;
/** Chains are followed for this many stages. Longer chains are rare. */
const MAX_DEPTH = 6;

export class ReadAhead {
  /** Accumulates the prefetched words, so that V8 does not optimise the memory loads away. */
  sum = 0;
  /**
   * Parallel arrays with one element for each of the `count` pending lookups. `at` holds the next address to load,
   * `hashes` holds the key's hash, and `growing` holds the hash table that may grow if the key is inserted.
   */
  private readonly at = new Int32Array(MAX_LOOKUPS);
  private readonly hashes = new Int32Array(MAX_LOOKUPS);
  private readonly growing = new Int32Array(MAX_LOOKUPS);
  private count = 0;
  /** Addresses that are only loaded: first those of the buckets, later those of the ends of the entries found. */
  private readonly extra = new Int32Array(MAX_LOOKUPS);
  private foundCount = 0;
  /** The hash tables of the keys that may be created and were not found. */
  private readonly missing = new Int32Array(MAX_LOOKUPS);
  private missingCount = 0;

  constructor(private readonly engine: Engine) {}

  /**
   * Prefetches the keys of a batch of requests. `keyed` has a KEYED value for each command. `steps` has the distance
   * between the keys of a command such as MGET or MSET, whose keys run from argument 1 to the end, and 0 for others.
   */
  keys(reqs: readonly Request[], n: number, keyed: Uint8Array, steps: Uint8Array, db: Database): void {
    const { hasher } = this.engine;
    let previous: Request | null = null;
    for (let k = 0; k < n; k++) {
      const request = reqs[k];
      const { command, buf, view, off, len } = request;
      if (command < 0 || keyed[command] === 0 || request.argc < 2) continue;
      if (keyed[command] === DECLARED) {
        if (request.argc <= FIRST_DECLARED) continue;
        const hash = hasher.hash(buf, view, off[FIRST_DECLARED], len[FIRST_DECLARED]);
        this.add(db.slotTable(hasher.slot), hash, true);
      } else if (steps[command] !== 0) {
        if (this.count + BATCH > MAX_LOOKUPS) continue; // the handler calls `keysOf`
        request.commonSlot = this.addKeys(request, 1, steps[command], db, keyed[command] === CREATE);
      } else if (previous !== null && request.sameAs(previous, 1)) {
        request.hashed = true;
        request.hash = previous.hash; // the same key as in the previous request: already prefetched
        request.slot = previous.slot;
      } else {
        previous = request;
        request.hashed = true;
        request.hash = hasher.hash(buf, view, off[1], len[1]);
        request.slot = hasher.slot;
        this.add(db.slotTable(request.slot), request.hash, keyed[command] === CREATE);
      }
    }
    this.run();
    if (this.missingCount > 1 && db.volatileCount * 2 > db.size) this.expiryIndex(db);
  }

  /** Prefetches the nodes of the expiry index that the new keys will be appended to if they have a TTL. */
  private expiryIndex(db: Database): void {
    const { at, missing, missingCount: n } = this;
    const { volatileKeys } = db;
    for (let k = 0; k < n; k++) missing[k] = db.slotOfTable(missing[k]);
    for (let k = 0; k < n; k++) at[k] = volatileKeys.countIn(missing[k]);
    for (let height = 1; height >= 0; height--) {
      for (let k = 0; k < n; k++) at[k] = volatileKeys.endOf(missing[k], height);
      this.load(at, n);
    }
  }

  /**
   * Prefetches up to BATCH keys of a multi-key command such as MSET, MGET or DEL, unless `keys` has done so. The keys
   * are the arguments at `from`, `from + step` and so on.
   */
  keysOf(request: Request, from: number, step: number, db: Database, mayCreate = false): void {
    if (db.size === 0 || request.hashIndexOf(from) >= 0) return;
    this.addKeys(request, from, step, db, mayCreate);
    this.run();
  }

  /**
   * Adds the lookups of up to BATCH keys, and stores their hashes in the request. Returns the slot of the keys, or
   * NO_SLOT if they are in several slots or if more keys follow.
   */
  private addKeys(request: Request, from: number, step: number, db: Database, mayCreate: boolean): number {
    const { hasher } = this.engine;
    const { buf, view, off, len } = request;
    const to = Math.min(request.argc, from + BATCH * step);
    const stored = request.reserveHashes(from, to);
    let differences = 0;
    for (let i = from; i < to; i += step) {
      const hash = hasher.hash(buf, view, off[i], len[i]);
      const { slot } = hasher;
      stored[(i - from) * 2] = hash;
      stored[(i - from) * 2 + 1] = slot;
      differences |= slot ^ stored[1];
      this.add(db.slotTable(slot), hash, mayCreate);
    }
    return differences === 0 && to === request.argc ? stored[1] : NO_SLOT;
  }

  /** Prefetches the members that a batch will look up in large collections. */
  members(reqs: readonly Request[], n: number, memberArg: Uint8Array, db: Database): void {
    const { hasher, tables } = this.engine;
    let e = NONE;
    let members = NONE;
    let hash = 0; // the hash of the key of `e`; a collision only wastes a prefetch
    for (let k = 0; k < n; k++) {
      const request = reqs[k];
      const arg = request.command < 0 ? 0 : memberArg[request.command];
      if (arg === 0 || request.argc <= arg || !request.hashed || db.size === 0) continue;
      if (e === NONE || request.hash !== hash) {
        hash = request.hash;
        const t = db.slotTable(request.slot);
        e = tables.find(t, hash, request.buf, request.view, request.off[1], request.len[1]);
        if (e === NONE) continue;
        members = this.memberTable(db, e);
      }
      if (members === NONE) continue;
      request.memberHash = hasher.hashMember(request.buf, request.view, request.off[arg], request.len[arg]);
      request.memberArg = arg;
      this.add(members, request.memberHash, true);
    }
    this.run();
  }

  private memberTable(db: Database, e: number): number {
    const kind = db.kind(e);
    if (kind !== MODULE) return hasMembers(kind) ? db.record(e) : NONE;
    const r = db.record(e);
    return this.engine.values.modules.typeAt(r).memberTable?.(r) ?? NONE;
  }

  /** Adds a lookup of `hash` in hash table `t`. Call `run` before anything changes. */
  add(t: number, hash: number, mayCreate: boolean): void {
    const k = this.count;
    if (t === NONE || k === MAX_LOOKUPS) return;
    this.at[k] = t;
    this.hashes[k] = hash;
    this.growing[k] = mayCreate ? t : NONE;
    this.count = k + 1;
  }

  /** Runs the stages shown in the file header for the lookups that were added. */
  run(): void {
    const { at, hashes, extra } = this;
    const { tables } = this.engine;
    let n = this.count;
    this.count = this.foundCount = this.missingCount = 0;
    this.load(at, n);
    for (let k = 0; k < n; k++) extra[k] = tables.bucketAddress(at[k], hashes[k]);
    this.load(extra, n);
    for (let k = 0; k < n; k++) at[k] = tables.firstOf(at[k], hashes[k]);
    for (let depth = 0; depth < MAX_DEPTH && n > 0; depth++) {
      this.load(at, n);
      n = this.advance(n);
    }
    this.load(extra, this.foundCount);
  }

  /**
   * Loads the first `n` addresses, and may overwrite the rest. NONE is readable too, because it is the unused start of
   * the first segment. Each iteration loads four addresses, because V8 repeats its checks in every iteration and fewer
   * cache misses would then overlap. Eight are no faster.
   */
  load(at: Int32Array, n: number): void {
    const { i32 } = this.engine.arena;
    let { sum } = this;
    for (let k = n; (k & 3) !== 0; k++) at[k] = NONE;
    for (let k = 0; k < n; k += 4) {
      const a = at[k];
      const b = at[k + 1];
      const c = at[k + 2];
      const d = at[k + 3];
      sum ^=
        i32[a >>> SEG_SHIFT][(a & SEG_MASK) << 1] ^
        i32[b >>> SEG_SHIFT][(b & SEG_MASK) << 1] ^
        i32[c >>> SEG_SHIFT][(c & SEG_MASK) << 1] ^
        i32[d >>> SEG_SHIFT][(d & SEG_MASK) << 1];
    }
    this.sum = sum;
  }

  /** Moves each of `n` lookups to its next entry, and removes those that have ended. Returns how many are left. */
  private advance(n: number): number {
    const { at, hashes, growing } = this;
    const { tables, arena } = this.engine;
    let left = 0;
    for (let k = 0; k < n; k++) {
      const e = at[k];
      let t = growing[k];
      let next = NONE;
      if (e !== NONE) {
        const w = arena.i32[e >>> SEG_SHIFT];
        const i = (e & SEG_MASK) << 1;
        if (w[i + HASH] === hashes[k]) {
          const bytes = keyStart(w[i + META]) + (w[i + LENS] & 255) + ((w[i + LENS] >>> 8) & 255);
          this.extra[this.foundCount++] = e + ((bytes - 1) >> 3);
          continue;
        }
        next = w[i + NEXT];
      }
      if (next === NONE) {
        if (t === NONE) continue;
        this.missing[this.missingCount++] = t;
        next = tables.nextSplit(t);
        t = NONE;
      }
      at[left] = next;
      hashes[left] = hashes[k];
      growing[left++] = t;
    }
    return left;
  }
}
