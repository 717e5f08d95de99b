/**
 * An allocator for memory outside the JavaScript heap, so that the garbage collector never visits a key.
 *
 *   address (int32 bit pattern, unit 8 bytes -> 32 GiB; 0 = null)
 *   31           21 20                  9 8            0
 *   +--------------+---------------------+--------------+
 *   | segment (11) |  page 4 KiB (12)    | unit (9)     |
 *   +--------------+---------------------+--------------+
 *
 *   segment 16 MiB | page | page | page | ... 4096 pages, mapped lazily by the system
 *                  \_ slab: 1..8 pages of ONE size class __/ \_ run: > 14 KiB _/
 *   slab           | obj | obj | free -> next free | ... | never used yet |
 *
 * Small blocks (up to 14 KiB) come from slabs of one size (memory/size-classes.ts). Medium blocks are runs of whole
 * pages. A block above 4 MiB gets its own segment, which may be longer than 16 MiB. There are 2048 segment numbers;
 * once an eighth is in use, only blocks longer than a segment get their own. The first segment is short, because V8
 * counts reserved memory and would collect garbage more often in a nearly empty server. An empty slab releases its
 * pages at once, adjacent free pages merge (memory/free-runs.ts), and an empty segment returns to the pool
 * (memory/segment-pool.ts).
 *
 * Allocation fails when the OS refuses memory or no segment number is left. A command must not fail half-way, so one
 * segment is kept in reserve. While there is no reserve, a command is refused unless free pages can hold its request
 * (node/memory.ts). Call `canAllocate` before allocating more than the reserve; otherwise `OutOfMemoryError` is thrown.
 *
 * Compaction (compaction/compactor.ts) closes sparse segments. The slabs and free runs of a closed segment are in no
 * list, so it only loses blocks. The arena reopens closed segments rather than grow much or run out of memory.
 *
 * HOT path (benchmark: SET). An address is valid until its block is freed or reallocated. A segment's typed array is
 * valid until the next `alloc`. Page metadata is stored in typed arrays indexed by the global page number
 * (address >>> 9).
 */
import { copyBytes } from '../base/bytes.js';
import { filledFrom, FreeRuns } from './memory/free-runs.js';
import {
  CLASS_BYTES,
  CLASS_CAP,
  CLASS_OF,
  CLASS_PAGES,
  CLASSES,
  PAGE_BYTES,
  SMALL_MAX,
} from './memory/size-classes.js';
import { NO_ADDRESSES, NO_MEMORY, OutOfMemoryError, SEG_BYTES, SegmentPool } from './memory/segment-pool.js';

const SEG_SHIFT = 21,
  SEG_MASK = 0x1fffff,
  FIRST_SEG_BYTES = 1 << 20;
const PAGE_SHIFT = 9,
  SEG_PAGES = 4096,
  MAX_SEGS = 2048;
const LARGE_MIN = 4 * 1024 * 1024;
const CLASS_RUN = 254,
  CLASS_LARGE = 255,
  CLASS_FREE = 0;

/** Segment numbers that large blocks may not use, so that small allocations can continue. */
const SPARE_SEGS = 2;
/** A segment with this many free pages (8 MiB) can be used in place of the reserve segment. */
const ENOUGH_PAGES = SEG_PAGES / 2;
/** The page tables grow from the first of these sizes straight to the second (10 MiB, for 2 GiB of data). */
const FEW_PAGES = 3 * SEG_PAGES,
  MANY_PAGES = 128 * SEG_PAGES;

/** While segments are closed, the arena may grow by one segment and this share of its size. */
const GROWTH_WHILE_CLOSED = 1 / 128;
/** As an address, a word of these bytes is in a segment that does not exist. */
const POISON = 0xdb;

const NO_I32 = new Int32Array(0),
  NO_U8 = new Uint8Array(0),
  NO_F64 = new Float64Array(0);
const NO_VIEW = new DataView(new ArrayBuffer(0));

const segmentOfPage = (page: number): number => page >>> (SEG_SHIFT - PAGE_SHIFT);

function roundUpToPages(bytes: number): number {
  return Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES;
}

export class Arena {
  /** Typed arrays over the memory of every segment, in four element types. */
  readonly i32: Int32Array[] = [];
  readonly u8: Uint8Array[] = [];
  readonly f64: Float64Array[] = [];
  readonly view: DataView[] = [];
  /**
   * `used` counts the allocated bytes, rounded up to size classes. `reserved` is the total size of the segments in use.
   */
  used = 0;
  reserved = 0;
  /** True while commands that allocate must be refused. `tryRecover` clears it once memory is available again. */
  isShort = false;
  /** While this is false, every command must pass `canAllocate`. It is also true until a reserve is first needed. */
  hasReserve = true;
  onReserveLost: () => void = () => {};
  /** Called once by the next `reset`, for owners of other memory that they have added to `used` and `reserved`. */
  readonly resetListeners: (() => void)[] = [];
  /** The maximum number of segments. Tests set a lower limit. */
  segmentLimit = MAX_SEGS;
  /** The test mode of compaction: every block should move, and its old place is overwritten. */
  movesEverything = false;
  /** The closed segments, in the order in which they were closed. */
  readonly closed: number[] = [];

  private inSlab = new Uint8Array(0); // page of a slab -> its index in the slab; first page of a run -> 0
  private runLen = new Uint16Array(0); // first page of a slab or run, both ends of a free run -> pages
  private cls = new Uint8Array(0); // page of a slab, both ends of a run or free run -> size class, CLASS_RUN, ...
  private freeObj = new Int32Array(0); // slab -> first free object (address)
  private inUse = new Uint16Array(0); // slab -> objects in use
  private fresh = new Uint16Array(0); // slab -> objects allocated at least once
  private next = new Int32Array(0); // slab -> next/prev partly filled slab of its class
  private prev = new Int32Array(0);
  private partial = new Int32Array(CLASSES);
  private segFree: number[] = []; // segment -> free pages (-1: large or gone)
  private readonly freeRuns = new FreeRuns();
  private readonly isClosed: boolean[] = []; // by segment
  private reopenAt = 0; // the value of `reserved` from which closed segments are reopened
  private unusedSegs: number[] = [];
  readonly pool = new SegmentPool();
  private reservedWhenRefused = 0;
  private shortCount = 0;

  /** `shortSegments` are the sizes of the first segments. An owner of many arenas makes them smaller. */
  constructor(private readonly shortSegments: readonly number[] = [FIRST_SEG_BYTES]) {}

  alloc(bytes: number): number {
    if (bytes > SMALL_MAX) return this.isLarge(bytes) ? this.allocLarge(bytes) : this.allocRun(bytes);
    const c = CLASS_OF[(bytes + 7) >>> 3];
    let s = this.partial[c];
    if (s === 0) s = this.newSlab(c);
    let addr = this.freeObj[s];
    if (addr !== 0) this.freeObj[s] = this.i32[addr >>> SEG_SHIFT][(addr & SEG_MASK) << 1];
    else addr = ((s << PAGE_SHIFT) + this.fresh[s]++ * (CLASS_BYTES[c] >> 3)) | 0;
    if (++this.inUse[s] === CLASS_CAP[c]) this.unlink(s, c);
    this.used += CLASS_BYTES[c];
    return addr;
  }

  free(addr: number): void {
    const page = addr >>> PAGE_SHIFT,
      s = page - this.inSlab[page],
      c = this.cls[s];
    if (c >= CLASS_RUN) {
      this.freeRunOrLarge(s, c);
      return;
    }
    this.used -= CLASS_BYTES[c];
    this.i32[addr >>> SEG_SHIFT][(addr & SEG_MASK) << 1] = this.freeObj[s];
    this.freeObj[s] = addr;
    const left = --this.inUse[s];
    if (left === 0 || left === CLASS_CAP[c] - 1) this.relist(s, c, left);
  }

  /** Handles a slab that has become empty, or is no longer full. */
  private relist(s: number, c: number, left: number): void {
    if (this.isClosed[segmentOfPage(s)]) {
      if (left === 0) this.releasePages(s);
      return;
    }
    if (left === CLASS_CAP[c] - 1) this.link(s, c);
    // Keep the last slab of a size class. Otherwise alternating `alloc` and `free` calls would create and release a
    // slab each time.
    if (left === 0 && (this.next[s] !== 0 || this.prev[s] !== 0)) {
      this.unlink(s, c);
      this.releasePages(s);
    }
  }

  /** The usable size of the block at `addr`. */
  capacity(addr: number): number {
    const page = addr >>> PAGE_SHIFT,
      c = this.cls[page];
    if (c < CLASS_RUN) return CLASS_BYTES[c];
    return c === CLASS_RUN ? this.runLen[page] * PAGE_BYTES : this.u8[addr >>> SEG_SHIFT].length;
  }

  /** True if `bytes` bytes fit in the block at `addr` without wasting more than half of the block. */
  fits(addr: number, bytes: number): boolean {
    const cap = this.capacity(addr);
    return bytes <= cap && (bytes * 2 >= cap || cap <= 32);
  }

  /** True if the block at `addr` has the size that `alloc` would choose for `bytes` bytes. */
  fitsExactly(addr: number, bytes: number): boolean {
    return (
      this.capacity(addr) === (bytes > SMALL_MAX ? roundUpToPages(bytes) : CLASS_BYTES[CLASS_OF[(bytes + 7) >>> 3]])
    );
  }

  /** Allocates a block of `bytes` bytes, copies the first `keep` bytes from `addr` into it, and frees `addr`. */
  realloc(addr: number, bytes: number, keep: number): number {
    const fresh = this.alloc(bytes);
    this.copy(addr, fresh, keep);
    this.free(addr);
    return fresh;
  }

  private copy(addr: number, fresh: number, bytes: number): void {
    const { u8, view } = this;
    const to = fresh >>> SEG_SHIFT;
    const from = addr >>> SEG_SHIFT;
    copyBytes(u8[to], view[to], (fresh & SEG_MASK) << 3, u8[from], view[from], (addr & SEG_MASK) << 3, bytes);
  }

  /** The total size of all segments in bytes, including the idle segments in the pool. */
  get held(): number {
    return this.reserved + this.pool.heldBytes;
  }

  /** Frees all blocks at once. */
  reset(): void {
    for (const listener of this.resetListeners.splice(0)) listener();
    for (const { buffer } of this.u8) this.pool.release(buffer);
    this.i32.length = this.u8.length = this.f64.length = this.view.length = 0;
    this.segFree.length = this.unusedSegs.length = this.closed.length = this.isClosed.length = 0;
    this.freeRuns.clear();
    this.partial.fill(0);
    this.used = this.reserved = this.shortCount = 0;
    if (this.isShort) this.tryRecover();
  }

  // ---- available memory --------------------------------------------------

  /**
   * Returns true if a command may allocate `bytes`, in blocks of any size. The guarantee holds until the next `trim`.
   */
  canAllocate(bytes: number): boolean {
    if (!this.hasReserve && !this.tryRecover()) return false;
    if (bytes <= SEG_BYTES / 2 && !this.isLarge(bytes)) return this.hasReserve || this.hasFreeRun(bytes);
    if (this.freeSegments - SPARE_SEGS < Math.ceil((bytes * 2) / SEG_BYTES)) return false;
    return this.pool.preallocate(roundUpToPages(bytes));
  }

  /** The free pages that substitute for the reserve may be scattered. */
  private hasFreeRun(bytes: number): boolean {
    const pages = Math.ceil(bytes / PAGE_BYTES);
    while (this.reopensFor(pages));
    return this.freeRuns.find(pages) !== 0;
  }

  /**
   * Throws `OutOfMemoryError` unless `bytes` can be allocated. A command that deletes data before it writes calls this
   * first, so that it cannot fail half-way.
   */
  claim(bytes: number): void {
    if (!this.canAllocate(bytes)) throw new OutOfMemoryError(this.shortage);
  }

  /**
   * Returns true if memory is available again. Retries the OS allocation only if memory has been freed since the last
   * failure.
   */
  tryRecover(): boolean {
    if (this.pool.hasIdle || this.reserved < this.reservedWhenRefused) this.refillReserve();
    else this.updateShortage();
    return !this.isShort;
  }

  private refillReserve(): void {
    const hadReserve = this.hasReserve;
    const hasReserve = this.pool.ensureReserve();
    if (!hasReserve) this.reservedWhenRefused = this.reserved;
    this.hasReserve = hasReserve && this.freeSegments >= SPARE_SEGS;
    this.updateShortage();
    if (hadReserve && !this.hasReserve) this.onReserveLost();
  }

  /** Updates `isShort`. A segment with at least ENOUGH_PAGES free pages can substitute for the reserve segment. */
  private updateShortage(): void {
    this.isShort = !this.hasReserve && !this.segFree.some((pages) => pages >= ENOUGH_PAGES);
  }

  /** A message that explains why `isShort` is true. */
  get shortage(): string {
    return this.freeSegments < SPARE_SEGS ? NO_ADDRESSES : NO_MEMORY;
  }

  private get freeSegments(): number {
    return this.segmentLimit - this.u8.length + this.unusedSegs.length;
  }

  private isLarge(bytes: number): boolean {
    return bytes >= SEG_BYTES || (bytes >= LARGE_MIN && this.u8.length < this.segmentLimit / 8);
  }

  // ---- compaction --------------------------------------------------------

  /** The segments that compaction can release: all but the short ones and those of large blocks. */
  sharedSegments(): number[] {
    return [...this.u8.keys()].filter((seg) => this.isShared(seg));
  }

  private isShared(seg: number): boolean {
    return this.segFree[seg] >= 0 && this.u8[seg].length === SEG_BYTES;
  }

  /** The allocated bytes in a shared segment, or 0 if it has been released. */
  usedIn(seg: number): number {
    let bytes = 0;
    if (!this.isShared(seg)) return 0;
    this.eachRun(seg, (p, c) => {
      if (c === CLASS_RUN) bytes += this.runLen[p] * PAGE_BYTES;
      else if (c !== CLASS_FREE) bytes += this.inUse[p] * CLASS_BYTES[c];
    });
    return bytes;
  }

  /** Stops allocating from a shared segment, unless it has been released. */
  close(seg: number): void {
    if (!this.isShared(seg) || this.isClosed[seg]) return;
    if (this.closed.length === 0) this.reopenAt = this.reserved * (1 + GROWTH_WHILE_CLOSED);
    this.closed.push(seg);
    this.isClosed[seg] = true;
    const emptySlabs: number[] = [];
    this.eachRun(seg, (p, c) => {
      if (c === CLASS_FREE) this.freeRuns.remove(p, this.runLen[p]);
      else if (c !== CLASS_RUN && this.inUse[p] < CLASS_CAP[c]) {
        this.unlink(p, c);
        if (this.inUse[p] === 0) emptySlabs.push(p);
      }
    });
    for (const p of emptySlabs) this.releasePages(p);
  }

  /** Allocates from the segment that was closed last again. Returns false if none is closed. */
  reopenLast(): boolean {
    const seg = this.closed.pop();
    if (seg === undefined) return false;
    this.isClosed[seg] = false;
    this.eachRun(seg, (p, c) => {
      if (c === CLASS_FREE) this.freeRuns.add(p, this.runLen[p]);
      else if (c !== CLASS_RUN && this.inUse[p] < CLASS_CAP[c]) this.link(p, c);
    });
    return true;
  }

  reopenAll(): void {
    while (this.reopenLast());
  }

  /** Reopens one segment if `n` pages would otherwise need a new segment that the arena should not add. */
  private reopensFor(n: number): boolean {
    if (this.closed.length === 0 || (this.hasReserve && this.reserved < this.reopenAt)) return false;
    return this.freeRuns.find(n) === 0 && this.reopenLast();
  }

  private eachRun(seg: number, visit: (page: number, c: number) => void): void {
    for (let p = seg * SEG_PAGES; p < (seg + 1) * SEG_PAGES; p += this.runLen[p]) visit(p, this.cls[p]);
  }

  shouldMove(addr: number): boolean {
    return this.isClosed[addr >>> SEG_SHIFT] || (this.movesEverything && this.segFree[addr >>> SEG_SHIFT] >= 0);
  }

  /** Copies a block that should move. The copy has exactly the same capacity, on which some layouts depend. */
  clone(addr: number): number {
    const bytes = this.capacity(addr);
    const fresh = bytes > SMALL_MAX ? this.allocRun(bytes) : this.alloc(bytes);
    this.copy(addr, fresh, bytes);
    return fresh;
  }

  /** Frees the old place of a block that has moved. */
  freeMoved(addr: number): void {
    const from = (addr & SEG_MASK) << 3;
    if (this.movesEverything) this.u8[addr >>> SEG_SHIFT].fill(POISON, from, from + this.capacity(addr));
    this.free(addr);
  }

  // ---- slabs -------------------------------------------------------------

  private newSlab(c: number): number {
    while (this.reopensFor(CLASS_PAGES[c])) if (this.partial[c] !== 0) return this.partial[c];
    const s = this.takePages(CLASS_PAGES[c], c);
    for (let i = 1; i < CLASS_PAGES[c]; i++) {
      this.inSlab[s + i] = i;
      this.cls[s + i] = c;
    }
    this.freeObj[s] = this.inUse[s] = this.fresh[s] = 0;
    this.link(s, c);
    return s;
  }

  private link(s: number, c: number): void {
    const first = this.partial[c];
    this.next[s] = first;
    this.prev[s] = 0;
    if (first !== 0) this.prev[first] = s;
    this.partial[c] = s;
  }

  private unlink(s: number, c: number): void {
    const n = this.next[s],
      p = this.prev[s];
    if (p !== 0) this.next[p] = n;
    else this.partial[c] = n;
    if (n !== 0) this.prev[n] = p;
    this.next[s] = this.prev[s] = 0;
  }

  // ---- runs of pages -----------------------------------------------------

  private allocRun(bytes: number): number {
    const pages = Math.ceil(bytes / PAGE_BYTES);
    while (this.reopensFor(pages));
    const s = this.takePages(pages, CLASS_RUN);
    this.used += pages * PAGE_BYTES;
    return (s << PAGE_SHIFT) | 0;
  }

  /** Allocates `n` contiguous pages from the shortest free run that is long enough. Adds a segment if there is none. */
  private takePages(n: number, c: number): number {
    let p: number;
    while ((p = this.freeRuns.find(n)) === 0) this.addSegment(); // ends, as only the first segments can be too short
    const length = this.runLen[p];
    this.freeRuns.remove(p, length);
    if (length > n) this.addFreeRun(p + n, length - n);
    this.runLen[p] = n;
    this.inSlab[p] = 0;
    this.cls[p] = this.cls[p + n - 1] = c;
    this.segFree[segmentOfPage(p)] -= n;
    if (!this.hasReserve) this.updateShortage();
    return p;
  }

  /** Both ends of a free run are marked, so that the runs on either side can merge with it. */
  private addFreeRun(p: number, n: number): void {
    this.cls[p] = this.cls[p + n - 1] = CLASS_FREE;
    this.runLen[p] = this.runLen[p + n - 1] = n;
    if (!this.isClosed[segmentOfPage(p)]) this.freeRuns.add(p, n);
  }

  private releasePages(p: number): void {
    const { cls, runLen } = this;
    const seg = segmentOfPage(p);
    const end = p + runLen[p];
    const before = p % SEG_PAGES !== 0 && cls[p - 1] === CLASS_FREE ? runLen[p - 1] : 0;
    const after = end % SEG_PAGES !== 0 && cls[end] === CLASS_FREE ? runLen[end] : 0;
    if (before > 0 && !this.isClosed[seg]) this.freeRuns.remove(p - before, before);
    if (after > 0 && !this.isClosed[seg]) this.freeRuns.remove(end, after);
    this.segFree[seg] += runLen[p];
    if (this.segFree[seg] === SEG_PAGES) this.dropSegment(seg, SEG_BYTES);
    else this.addFreeRun(p - before, before + runLen[p] + after);
  }

  private freeRunOrLarge(p: number, c: number): void {
    const seg = segmentOfPage(p);
    if (c === CLASS_RUN) {
      this.used -= this.runLen[p] * PAGE_BYTES;
      this.releasePages(p);
    } else {
      const bytes = this.u8[seg].length;
      this.used -= bytes;
      this.dropSegment(seg, bytes);
    }
  }

  // ---- segments ----------------------------------------------------------

  /**
   * Adds a segment as one free run of pages. In the first segment, page 0 is skipped because address 0 means null. In a
   * short segment, the page numbers past its end are marked as allocated.
   */
  private addSegment(): void {
    const isFirst = this.u8.length === 0;
    const isShort = this.shortCount < this.shortSegments.length;
    const bytes = isShort ? this.shortSegments[this.shortCount] : SEG_BYTES;
    const seg = this.newSegment(bytes, isShort ? bytes / PAGE_BYTES + 1 : SEG_PAGES);
    const begin = seg * SEG_PAGES + (isFirst ? 1 : 0);
    const end = seg * SEG_PAGES + bytes / PAGE_BYTES;
    if (isFirst) this.cls[0] = CLASS_RUN;
    this.segFree[seg] = end - begin;
    this.freeRuns.allowLength(end - begin);
    this.addFreeRun(begin, end - begin);
    if (!isShort) return this.refillReserve();
    this.shortCount++;
    this.cls[end] = CLASS_RUN;
    this.runLen[end] = SEG_PAGES - bytes / PAGE_BYTES;
  }

  private allocLarge(bytes: number): number {
    if (this.u8.length === 0) this.addSegment();
    if (this.freeSegments <= SPARE_SEGS) throw new OutOfMemoryError(NO_ADDRESSES);
    const seg = this.newSegment(roundUpToPages(bytes), SEG_PAGES);
    const rounded = this.u8[seg].length;
    const p = seg * SEG_PAGES;
    this.segFree[seg] = -1;
    this.cls[p] = CLASS_LARGE;
    this.inSlab[p] = 0;
    this.used += rounded;
    this.refillReserve();
    return (seg << SEG_SHIFT) | 0;
  }

  /** The page tables get room for `pages` pages of the segment. */
  private newSegment(wanted: number, pages: number): number {
    if (this.freeSegments === 0) throw new OutOfMemoryError(NO_ADDRESSES);
    const memory = wanted === SEG_BYTES ? this.pool.takeSegment() : this.pool.takeLarge(wanted);
    if (memory === null) throw new OutOfMemoryError(NO_MEMORY);
    const bytes = memory.byteLength;
    const seg = this.unusedSegs.pop() ?? this.u8.length;
    this.i32[seg] = new Int32Array(memory);
    this.u8[seg] = new Uint8Array(memory);
    this.f64[seg] = new Float64Array(memory);
    this.view[seg] = new DataView(memory);
    this.isClosed[seg] = false;
    this.reserved += bytes;
    if (seg * SEG_PAGES + pages > this.cls.length) this.growPageTables(seg * SEG_PAGES + pages);
    return seg;
  }

  /** Releases pooled memory that has been unused since the previous call. Called periodically. */
  trim(): void {
    this.pool.trim(this.isNearlyEmpty);
    if (!this.hasReserve) this.refillReserve();
  }

  private get isNearlyEmpty(): boolean {
    return this.reserved <= FIRST_SEG_BYTES;
  }

  /** Returns all unused memory to the OS. */
  purge(): void {
    this.pool.purge(this.isNearlyEmpty);
  }

  private dropSegment(seg: number, bytes: number): void {
    this.pool.release(this.u8[seg].buffer);
    this.i32[seg] = NO_I32;
    this.u8[seg] = NO_U8;
    this.f64[seg] = NO_F64;
    this.view[seg] = NO_VIEW;
    this.segFree[seg] = -1;
    if (this.isClosed[seg]) this.closed.splice(this.closed.indexOf(seg), 1);
    this.reserved -= bytes;
    this.unusedSegs.push(seg);
  }

  /**
   * Small arrays come from the C heap, where each outgrown copy stays resident. The tables therefore share one buffer,
   * which soon becomes large enough to be mapped separately. Its unused part then takes no memory.
   */
  private growPageTables(pages: number): void {
    const n = pages <= FEW_PAGES ? pages : Math.max(MANY_PAGES, this.cls.length * 2);
    const memory = new ArrayBuffer(20 * n);
    this.freeObj = filledFrom(this.freeObj, new Int32Array(memory, 0, n));
    this.next = this.freeRuns.next = filledFrom(this.next, new Int32Array(memory, 4 * n, n));
    this.prev = this.freeRuns.prev = filledFrom(this.prev, new Int32Array(memory, 8 * n, n));
    this.runLen = filledFrom(this.runLen, new Uint16Array(memory, 12 * n, n));
    this.inUse = filledFrom(this.inUse, new Uint16Array(memory, 14 * n, n));
    this.fresh = filledFrom(this.fresh, new Uint16Array(memory, 16 * n, n));
    this.inSlab = filledFrom(this.inSlab, new Uint8Array(memory, 18 * n, n));
    this.cls = filledFrom(this.cls, new Uint8Array(memory, 19 * n, n));
  }
}
