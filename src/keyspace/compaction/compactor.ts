/**
 * Empties sparse segments of the arena, so that their memory returns to the OS (active defragmentation in Redis).
 *
 *   one pass:   measure each segment ─▶ close the sparsest ─▶ walk all keys, and move ─▶ reopen those that
 *                                       to allocation         the blocks in them         are not empty
 *
 * A block does not know its owner, so a pass visits all keys (key-walk.ts). It runs in steps, only between commands,
 * and draws no random numbers. node/compaction.ts decides when.
 *
 * Code that keeps an arena address from one command to the next must be in this table:
 *
 *   holder                                         handling
 *   ─────────────────────────────────────────────  ───────────────────────────────────────────────────────────────────
 *   slot tables, expiry indexes, the last lookup   updated by `Database.relocate` and `relocateDirectory`
 *   pointers within a value                        updated by the `relocate` of its kind (types/values.ts)
 *   hashes that share field names                  change to a copy one by one; the last one frees the old names
 *   BGSAVE, AOF rewrite, full sync, and the sweep  keep entries and open values (persistence/open-*.ts):
 *     after an aborted one                           compaction waits (`mustWait`)
 *   loading, BulkInserter, temporary databases     keep unlinked entries: compaction waits (node/node.ts)
 *   suspended scripts and transactions             a command is in progress: compaction waits (node/node.ts)
 *   lazy freeing, flushed databases, slot trims    own entries that no key reaches, which therefore never move
 *   eviction pool                                  looks for a candidate in its table first, and drops a moved one
 *   the values of modules                          only the key's entry moves, as in RENAME; other blocks stay
 *   the walk itself                                a list node, which the list keeps valid (structures/list-mover.ts)
 *
 * These keep no address:
 *
 *   SCAN cursors, slot exports, index scans        bucket numbers
 *   active expiry, eviction samples                slots and positions
 *   unsent replies, replication and AOF buffers,   copies of the bytes
 *     MIGRATE, Lua values, embedded `snapshot()`
 *   WATCH, blocked clients, the key feed           names of keys and groups
 *   search indexes, client tracking                names or numbers, in arenas of their own
 *   prefetching, the types' cursors and slices     reset by each command; a request keeps only hashes
 */
import type { Engine } from '../engine.js';
import { Mover } from '../memory/mover.js';
import { OutOfMemoryError, SEG_BYTES } from '../memory/segment-pool.js';
import { KeyWalk } from './key-walk.js';

/** The bytes that a segment is expected to hold. The ends of slabs and short runs of pages stay unused. */
const FILLED_BYTES = SEG_BYTES * 0.98;
/** A forced step moves a small dataset completely, and interrupts any larger value. */
const FORCED_STEP_BLOCKS = 150;

/** Yields between steps, and receives the number of blocks that the next step may visit. */
type Steps<Result> = Generator<void, Result, number>;

export class Compactor {
  readonly mover: Mover;
  readonly walk: KeyWalk;
  /** The number of segments that the last pass emptied, less those that the arena added meanwhile. */
  gainedSegments = 0;
  private pass: Steps<void> | null = null;

  constructor(private readonly engine: Engine) {
    this.mover = new Mover(engine.arena);
    this.walk = new KeyWalk(engine, this.mover);
  }

  get isRunning(): boolean {
    return this.pass !== null;
  }

  get mustWait(): boolean {
    return this.engine.snapshot !== null || this.engine.mustSweep;
  }

  begin(): void {
    this.stop();
    this.pass = this.run();
  }

  /** Abandons the pass, if there is one. */
  stop(): void {
    this.pass = null;
    this.gainedSegments = 0;
    this.engine.arena.reopenAll();
    this.walk.restart();
  }

  /** Does one step of the pass, which visits about `blocks` blocks or one segment's pages. */
  step(blocks: number): void {
    if (this.mustWait) return;
    try {
      if (this.pass === null) this.walk.step(blocks);
      else if (this.pass.next(blocks).done) this.pass = null;
    } catch (error) {
      if (!(error instanceof OutOfMemoryError)) throw error;
      this.stop();
    }
  }

  /** Does one step of the test mode, which needs no pass: every visited block moves. */
  forceStep(): void {
    this.engine.arena.movesEverything = true;
    this.step(FORCED_STEP_BLOCKS);
  }

  private *run(): Steps<void> {
    const { arena } = this.engine;
    const before = arena.sharedSegments().length;
    const pinned = yield* this.emptySegments(new Set());
    // A segment with an immovable block stays in any case, so it can take the data of others.
    if (pinned.size > 0) yield* this.emptySegments(pinned);
    this.gainedSegments = before - arena.sharedSegments().length;
  }

  /** Returns the chosen segments that still have blocks after the walk. */
  private *emptySegments(excluded: ReadonlySet<number>): Steps<Set<number>> {
    const { arena } = this.engine;
    for (const segment of yield* this.chooseSegments(excluded)) {
      arena.close(segment);
      yield;
    }
    this.walk.restart();
    while (arena.closed.length > 0 && !this.walk.step(yield));
    this.walk.restart();
    const pinned = new Set(arena.closed);
    while (arena.reopenLast()) yield;
    return pinned;
  }

  /** Returns the segments whose contents should fit into the others, the sparsest first. */
  private *chooseSegments(excluded: ReadonlySet<number>): Steps<number[]> {
    const { arena } = this.engine;
    const segments = arena.sharedSegments();
    const measured: { segment: number; bytes: number }[] = [];
    let total = 0;
    for (const segment of segments) {
      const bytes = arena.usedIn(segment);
      total += bytes;
      if (!excluded.has(segment)) measured.push({ segment, bytes });
      yield;
    }
    const spare = Math.max(0, segments.length - Math.ceil(total / FILLED_BYTES));
    measured.sort((a, b) => a.bytes - b.bytes);
    return measured.slice(0, spare).map(({ segment }) => segment);
  }
}
