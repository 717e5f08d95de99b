/**
 * A huge stream that is written while it changes: node by node, then group by group (open-group.ts), as it was when it
 * was opened.
 *
 *   ids   0 ─────────── written ─────────────── last ────▶
 *                          │ not yet: as they are, or  │ newer: left out
 *                          │ as they were, in `copies` or `kept`
 *
 * What is small is written at the beginning and held: counters, names, when consumers were seen. A node that is about
 * to be changed is copied, and one that is about to leave is kept, until its turn has come.
 *
 * HOT. `node` is the address of a node, which stays.
 */
import { viewOf } from '../../base/bytes.js';
import { Slice } from '../../base/slice.js';
import type { Engine } from '../../keyspace/engine.js';
import { NONE, STREAM } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { IntegerSet } from '../../keyspace/scratch.js';
import type { StreamType } from '../../keyspace/types/stream.js';
import { StreamId } from '../../keyspace/types/stream-id.js';
import type { KeyWriter } from '../key-writer.js';
import { HeldBytes, HeldSum } from './held-bytes.js';
import { OpenGroup } from './open-group.js';
import type { StreamForm } from './stream-form.js';

/** Bytes that are read for each one that is written, at most: what packs well takes as long as other data. */
const READ_PER_BYTE = 16;

export class OpenStream {
  /** The record of the stream: it moves with the entry of its key. */
  record: number;
  /** The entry, if no key has it any more: it is freed when all is written. */
  orphan = NONE;
  isDone = false;
  private readonly streams: StreamType;
  private readonly form: StreamForm;
  private readonly sum = new HeldSum();
  /** Parts that stand in front of the nodes, behind them, and behind the groups. */
  private readonly head: HeldBytes;
  private readonly facts: HeldBytes;
  private readonly end: HeldBytes;
  readonly groups: OpenGroup[] = [];
  private groupsWritten = 0;

  /** The next node that the stream still has, 0 behind the last one of that moment. */
  private next: number;
  private readonly copies = new Map<number, Uint8Array>();
  /** Nodes that the stream no longer has, by their ids; those before `keptFrom` are written. */
  private readonly kept: number[] = [];
  private keptFrom = 0;
  /** New nodes among the old: a stream whose last id was set back has such. */
  private readonly newer = new IntegerSet();
  private readonly written = new StreamId();
  private readonly last = new StreamId();
  private readonly id = new StreamId();
  private readonly other = new StreamId();
  private readonly listpack = new Slice();

  constructor(
    private readonly engine: Engine,
    db: Database,
    e: number,
    /** The index of its database. */
    readonly index: number,
    readonly writer: KeyWriter,
  ) {
    const streams = (this.streams = engine.values.streams);
    const { groups } = streams;
    this.record = db.record(e);
    const form = (this.form = writer.startStream(db, e));
    form.begin(e);
    this.head = this.hold();
    form.facts(e);
    this.facts = this.hold();
    form.end();
    this.end = this.hold();
    for (let g = groups.first(e); g !== 0; g = groups.next(e, g))
      this.groups.push(new OpenGroup(g, groups, form, writer, this.sum));
    this.next = streams.firstNode(e);
    const tail = streams.lastNode(e);
    if (tail !== 0) streams.nodeId(tail, this.last);
  }

  /** Takes what was just written aside. */
  private hold(): HeldBytes {
    const held = new HeldBytes(this.sum);
    held.add(this.writer.lend());
    return held;
  }

  get heldBytes(): number {
    return this.sum.bytes + this.writer.pendingBytes;
  }

  /** Writes about so many bytes more. */
  piece(bytes: number): void {
    const { groups, writer } = this;
    const enough = writer.pendingBytes + bytes;
    this.head.pass(writer, Number.POSITIVE_INFINITY);
    let read = 0;
    for (let n = 1; n > 0; read += n) {
      if (writer.pendingBytes >= enough || read > bytes * READ_PER_BYTE) return;
      n = this.writeNode();
    }
    this.facts.pass(writer, Number.POSITIVE_INFINITY);
    for (let group = groups[this.groupsWritten]; group !== undefined; group = groups[++this.groupsWritten]) {
      group.piece(enough - writer.pendingBytes);
      if (!group.isDone) return;
    }
    this.end.pass(writer, Number.POSITIVE_INFINITY);
    this.isDone = true;
  }

  /** Gives back all that was kept for it: it is written, or no longer wanted. */
  close(): void {
    for (const { g, isOrphan } of this.groups) if (isOrphan) this.release(g);
    for (const node of this.kept.slice(this.keptFrom)) this.streams.nodes.release(node);
  }

  /** Frees a group that its stream let go, little by little where it is big. */
  private release(g: number): void {
    const { engine, streams } = this;
    const db = engine.database(0);
    const draft = db.temporary(STREAM);
    streams.groups.adopt(draft, g);
    engine.lazyFree.take(draft, STREAM, db.record(draft));
  }

  // ── nodes ───────────────────────────────────────────────────────────────────

  /**
   * Writes the node with the lowest id, of those that are there and those that are kept; returns its size, 0 if there
   * is none.
   */
  private writeNode(): number {
    const { copies, form, id, listpack, streams, written } = this;
    const live = this.liveNode();
    const gone = this.kept[this.keptFrom] ?? 0;
    if (live === 0 && gone === 0) return 0;
    const isLive = gone === 0 || (live !== 0 && this.isBefore(live, gone));
    const node = isLive ? live : gone;
    const copy = copies.get(node);
    if (copy === undefined) streams.nodeListpack(node, listpack);
    else listpack.set(copy, viewOf(copy), 0, copy.length);
    form.node(streams.nodeId(node, id), listpack);
    const size = listpack.len;
    written.setFrom(id);
    if (copy !== undefined) this.sum.bytes -= copy.length;
    copies.delete(node);
    if (isLive) this.next = streams.nextNode(node);
    else {
      this.keptFrom++;
      streams.nodes.release(node);
    }
    return size;
  }

  private liveNode(): number {
    const { id, last, newer, streams } = this;
    while (newer.delete(this.next)) this.next = streams.nextNode(this.next);
    if (this.next !== 0 && streams.nodeId(this.next, id).compare(last) > 0) this.next = 0;
    return this.next;
  }

  private isBefore(a: number, b: number): boolean {
    return this.streams.nodeId(a, this.id).compare(this.streams.nodeId(b, this.other)) < 0;
  }

  private isAhead(node: number): boolean {
    const id = this.streams.nodeId(node, this.id);
    return id.compare(this.written) > 0 && id.compare(this.last) <= 0 && !this.newer.has(node);
  }

  nodeAdded(node: number): void {
    if (this.isAhead(node)) this.newer.add(node);
  }

  /** Called before a node changes. */
  nodeChanging(node: number): void {
    const { copies, listpack, streams, sum } = this;
    if (!this.isAhead(node) || copies.has(node)) return;
    streams.nodeListpack(node, listpack);
    copies.set(node, listpack.copy());
    sum.bytes += listpack.len;
  }

  /** Called before the stream lets a node go: true if it is still needed. */
  nodeRemoving(node: number): boolean {
    const { kept } = this;
    if (node === this.next) this.next = this.streams.nextNode(node);
    if (this.newer.delete(node) || !this.isAhead(node)) return false;
    let low = this.keptFrom;
    for (let high = kept.length; low < high; ) {
      const mid = (low + high) >>> 1;
      if (this.isBefore(kept[mid] as number, node)) low = mid + 1;
      else high = mid;
    }
    kept.splice(low, 0, node);
    return true;
  }
}
