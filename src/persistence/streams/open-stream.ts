/**
 * Writes a huge stream into a snapshot while clients keep changing it: first node by node, then group by group
 * (open-group.ts). The output contains the stream as it was when this object was created.
 *
 *   IDs   0 ─────────── written ─────────────── last ────▶
 *                          │ not yet: unchanged, or    │ newer: skipped
 *                          │ preserved in `copies` or `kept`
 *
 * Small parts (counters, names and the seen times of consumers) are serialized at the start and buffered. A node that
 * has not been written yet is copied before it changes. If such a node is removed, it is not freed until it has been
 * written.
 *
 * HOT path. Variables: `node` is the address of a stream node, which does not change.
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
import { DeferredBytes, ByteCounter } from './deferred-bytes.js';
import { OpenGroup } from './open-group.js';
import type { StreamFormat } from './stream-format.js';

/**
 * A step reads at most this many input bytes per byte of its output budget. Without this limit, highly compressible
 * data would make a step take too long.
 */
const READ_PER_BYTE = 16;

export class OpenStream {
  /** The address of the stream's header record. The address changes when the key's entry moves in memory. */
  record: number;
  /**
   * If the key has been deleted or overwritten, this is its old entry, which is freed once the stream has been written.
   * Otherwise NONE.
   */
  orphan = NONE;
  isDone = false;
  private readonly streams: StreamType;
  private readonly format: StreamFormat;
  private readonly counter = new ByteCounter();
  /**
   * Output that is serialized up front: `head` precedes the nodes, `metadata` follows the nodes, and `end` follows the
   * groups.
   */
  private readonly head: DeferredBytes;
  private readonly metadata: DeferredBytes;
  private readonly end: DeferredBytes;
  readonly groups: OpenGroup[] = [];
  private groupsWritten = 0;

  /** The next node to write among those still in the stream, or 0 if there is none. */
  private next: number;
  private readonly copies = new Map<number, Uint8Array>();
  /**
   * Nodes that were removed from the stream before they were written, sorted by ID. The nodes before index `keptFrom`
   * have since been written.
   */
  private readonly kept: number[] = [];
  private keptFrom = 0;
  /**
   * Nodes that were added later but have an ID in the snapshot's range, and must be skipped. Such nodes can appear
   * after XSETID has lowered the last ID.
   */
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
    /** The database index. */
    readonly index: number,
    readonly writer: KeyWriter,
  ) {
    const streams = (this.streams = engine.values.streams);
    const { groups } = streams;
    this.record = db.record(e);
    const format = (this.format = writer.startStream(db, e));
    format.begin(e);
    this.head = this.hold();
    format.metadata(e);
    this.metadata = this.hold();
    format.producers(e);
    format.end();
    this.end = this.hold();
    for (let g = groups.first(e); g !== 0; g = groups.next(e, g))
      this.groups.push(new OpenGroup(g, groups, format, writer, this.counter));
    this.next = streams.firstNode(e);
    const tail = streams.lastNode(e);
    if (tail !== 0) streams.nodeId(tail, this.last);
  }

  /** Moves the writer's pending bytes into a new buffer. */
  private hold(): DeferredBytes {
    const held = new DeferredBytes(this.counter);
    held.add(this.writer.lend());
    return held;
  }

  get heldBytes(): number {
    return this.counter.bytes + this.writer.pendingBytes;
  }

  /** Writes about `bytes` more bytes. */
  writeChunk(bytes: number): void {
    const { groups, writer } = this;
    const target = writer.pendingBytes + bytes;
    this.head.flushTo(writer, Number.POSITIVE_INFINITY);
    let read = 0;
    for (let n = 1; n > 0; read += n) {
      if (writer.pendingBytes >= target || read > bytes * READ_PER_BYTE) return;
      n = this.writeNode();
    }
    this.metadata.flushTo(writer, Number.POSITIVE_INFINITY);
    for (let group = groups[this.groupsWritten]; group !== undefined; group = groups[++this.groupsWritten]) {
      group.writeChunk(target - writer.pendingBytes);
      if (!group.isDone) return;
    }
    this.end.flushTo(writer, Number.POSITIVE_INFINITY);
    this.isDone = true;
  }

  /**
   * Frees the removed nodes and groups that were kept for the snapshot. Called after the stream has been written or the
   * snapshot has been cancelled.
   */
  close(): void {
    for (const { g, isOrphan } of this.groups) if (isOrphan) this.release(g);
    for (const node of this.kept.slice(this.keptFrom)) this.streams.nodes.release(node);
  }

  /** Frees a removed group, lazily if it is large. */
  private release(g: number): void {
    const { engine, streams } = this;
    const db = engine.database(0);
    const temporary = db.temporary(STREAM);
    streams.groups.adopt(temporary, g);
    engine.lazyFree.take(temporary, STREAM, db.record(temporary));
  }

  // ── nodes ───────────────────────────────────────────────────────────────────

  /**
   * Writes the unwritten node with the lowest ID, whether it is still in the stream or in `kept`. Returns the node's
   * size in bytes, or 0 if no node is left.
   */
  private writeNode(): number {
    const { copies, format, id, listpack, streams, written } = this;
    const live = this.liveNode();
    const gone = this.kept[this.keptFrom] ?? 0;
    if (live === 0 && gone === 0) return 0;
    const isLive = gone === 0 || (live !== 0 && this.isBefore(live, gone));
    const node = isLive ? live : gone;
    const copy = copies.get(node);
    if (copy === undefined) streams.nodeListpack(node, listpack);
    else listpack.set(copy, viewOf(copy), 0, copy.length);
    format.node(streams.nodeId(node, id), listpack);
    const size = listpack.len;
    written.setFrom(id);
    if (copy !== undefined) this.counter.bytes -= copy.length;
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
    const { copies, listpack, streams, counter } = this;
    if (!this.isAhead(node) || copies.has(node)) return;
    streams.nodeListpack(node, listpack);
    copies.set(node, listpack.copy());
    counter.bytes += listpack.len;
  }

  /** Called before a node is removed from the stream. Returns true if the caller must not free the node yet. */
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
