/**
 * Writes a consumer group of a huge stream into a snapshot while clients keep changing the group (see open-stream.ts).
 *
 *   IDs   0 ─────────── position ──────────────── last ────▶
 *              written    │ not yet, except `early`   │ newer: skipped
 *
 * A pending entry ahead of the scan is written just before it is changed or removed. Those entries, and new ones with
 * an ID in the remaining range, are recorded in `early` and skipped later. An RDB file also lists each pending ID under
 * its consumer, so those 16 bytes are buffered until the scan ends.
 *
 * HOT path. Variables: `g` is the group, `c` is a consumer, and `p` is a pending entry. All three are addresses that do
 * not change.
 */
import { IntegerSet } from '../../keyspace/scratch.js';
import type { StreamGroups } from '../../keyspace/types/stream-groups.js';
import { PendingCursor } from '../../keyspace/types/stream-groups.js';
import { StreamId } from '../../keyspace/types/stream-id.js';
import { viewOf } from '../../base/bytes.js';
import type { KeyWriter } from '../key-writer.js';
import { DeferredBytes, type ByteCounter } from './deferred-bytes.js';
import type { StreamFormat } from './stream-format.js';

const ID_BYTES = 16;
/**
 * Each visited entry counts as VISIT_BYTES against the byte budget of a step. A step may always visit MIN_VISITS
 * entries, however small its budget is.
 */
const VISIT_BYTES = 8;
const MIN_VISITS = 64;

export class OpenGroup {
  isDone = false;
  /**
   * True if the group was destroyed before it was fully written. Freeing the group is deferred until the stream has
   * been written.
   */
  isOrphan = false;
  /**
   * The group header, and the pending entries that were written early because they changed. These bytes are output
   * before the entries that the scan finds.
   */
  private readonly leading: DeferredBytes;
  /** Maps each consumer that existed when writing began to a buffer with the consumer's header and pending IDs. */
  readonly consumers = new Map<number, DeferredBytes>();
  private readonly trailing: DeferredBytes[] = [];
  private readonly early = new IntegerSet();
  private readonly position = new StreamId();
  private readonly last = new StreamId();
  private readonly id = new StreamId();
  private readonly idBytes = new Uint8Array(ID_BYTES);
  private readonly idView = viewOf(this.idBytes);
  private readonly cursor = new PendingCursor();
  private isScanned: boolean;

  constructor(
    readonly g: number,
    private readonly groups: StreamGroups,
    private readonly format: StreamFormat,
    private readonly writer: KeyWriter,
    counter: ByteCounter,
  ) {
    const hold = (): DeferredBytes => {
      const held = new DeferredBytes(counter);
      held.add(writer.lend());
      return held;
    };
    format.group(g);
    this.leading = hold();
    format.consumers(g);
    this.trailing.push(hold());
    for (let c = groups.firstConsumer(g); c !== 0; c = groups.nextConsumer(g, c)) {
      format.consumer(g, c);
      const held = hold();
      this.trailing.push(held);
      this.consumers.set(c, held);
    }
    format.released(g);
    this.trailing.push(hold());
    const p = groups.lastPending(g, this.cursor);
    this.isScanned = p === 0;
    if (p !== 0) groups.pendingId(p, this.last);
  }

  /** Writes about `bytes` more bytes. */
  writeChunk(bytes: number): void {
    const { leading, trailing, writer } = this;
    const target = writer.pendingBytes + bytes;
    if (!leading.flushTo(writer, bytes)) return;
    if (!this.isScanned) this.scan(target, Math.max(MIN_VISITS, bytes / VISIT_BYTES));
    if (!this.isScanned) return;
    while (trailing.length > 0) {
      if (!(trailing[0] as DeferredBytes).flushTo(writer, target - writer.pendingBytes)) return;
      trailing.shift();
    }
    this.isDone = true;
  }

  private scan(target: number, visits: number): void {
    const { cursor, groups, id, last, position, writer } = this;
    let p = groups.seekPending(this.g, position, cursor);
    for (; p !== 0 && groups.pendingId(p, id).compare(last) <= 0; p = groups.nextPending(cursor)) {
      position.setFrom(id);
      if (writer.pendingBytes >= target || --visits < 0) return;
      if (!this.early.delete(p)) this.write(p);
    }
    this.isScanned = true;
  }

  private write(p: number): void {
    const { format, groups, g, idBytes, idView } = this;
    format.pending(p);
    if (groups.isReleased(p)) return;
    if (!format.listsPendingPerConsumer) return format.owned(g, p);
    groups.pendingId(p, this.id).write(idView, 0);
    this.consumers.get(groups.owner(p))?.add(idBytes);
  }

  private isAhead(p: number): boolean {
    const id = this.groups.pendingId(p, this.id);
    return !this.isScanned && id.compare(this.position) >= 0 && id.compare(this.last) <= 0;
  }

  /** Called before a pending entry is modified. The writer's buffer is always empty at that point. */
  changing(p: number): void {
    if (!this.isAhead(p) || this.early.has(p)) return;
    this.write(p);
    this.leading.add(this.writer.lend());
    this.early.add(p);
  }

  added(p: number): void {
    if (this.isAhead(p)) this.early.add(p);
  }

  removing(p: number): void {
    this.changing(p);
    this.early.delete(p);
  }

  /** Called before the group is removed from the stream. Returns true if the caller must not free the group yet. */
  groupRemoving(): boolean {
    this.isOrphan = !this.isDone;
    return this.isOrphan;
  }
}
