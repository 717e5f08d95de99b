/**
 * A group of a huge stream that is written while it changes (open-stream.ts).
 *
 *   ids   0 ─────────── place ─────────────── last ────▶
 *              written    │ not yet, but for `early` │ newer: left out
 *
 * A pending entry that is about to be changed or to leave is written at once, ahead of the walk; those, and new ones
 * among the old, are `early` and left out when the walk comes to them. In an RDB file each stands again, by its id,
 * behind its consumer: those 16 bytes are held until the walk is over.
 *
 * HOT. `g` is the group, `c` a consumer, `p` a pending entry: addresses that stay.
 */
import { IntegerSet } from '../../keyspace/scratch.js';
import type { StreamGroups } from '../../keyspace/types/stream-groups.js';
import { PendingCursor } from '../../keyspace/types/stream-groups.js';
import { StreamId } from '../../keyspace/types/stream-id.js';
import { viewOf } from '../../base/bytes.js';
import type { KeyWriter } from '../key-writer.js';
import { HeldBytes, type HeldSum } from './held-bytes.js';
import type { StreamForm } from './stream-form.js';

const ID_BYTES = 16;
/** Entries that are left out cost as much of a piece as this many bytes each. Some are looked at in any case. */
const LOOK_BYTES = 8;
const LOOKS_AT_LEAST = 64;

export class OpenGroup {
  isDone = false;
  /** Whether the stream has the group no more: it is given back when all is written. */
  isOrphan = false;
  /** All that stands in front of the pending entries that the walk will meet. */
  private readonly ahead: HeldBytes;
  /** The consumers, as they were: each with the ids that it owns. */
  readonly consumers = new Map<number, HeldBytes>();
  private readonly behind: HeldBytes[] = [];
  private readonly early = new IntegerSet();
  private readonly place = new StreamId();
  private readonly last = new StreamId();
  private readonly id = new StreamId();
  private readonly idBytes = new Uint8Array(ID_BYTES);
  private readonly idView = viewOf(this.idBytes);
  private readonly cursor = new PendingCursor();
  private isWalked: boolean;

  constructor(
    readonly g: number,
    private readonly groups: StreamGroups,
    private readonly form: StreamForm,
    private readonly writer: KeyWriter,
    sum: HeldSum,
  ) {
    const hold = (): HeldBytes => {
      const held = new HeldBytes(sum);
      held.add(writer.lend());
      return held;
    };
    form.group(g);
    this.ahead = hold();
    form.consumers(g);
    this.behind.push(hold());
    for (let c = groups.firstConsumer(g); c !== 0; c = groups.nextConsumer(g, c)) {
      form.consumer(g, c);
      const held = hold();
      this.behind.push(held);
      this.consumers.set(c, held);
    }
    const p = groups.lastPending(g, this.cursor);
    this.isWalked = p === 0;
    if (p !== 0) groups.pendingId(p, this.last);
  }

  /** Writes about so many bytes more. */
  piece(bytes: number): void {
    const { ahead, behind, writer } = this;
    const enough = writer.pendingBytes + bytes;
    if (!ahead.pass(writer, bytes)) return;
    if (!this.isWalked) this.walk(enough, Math.max(LOOKS_AT_LEAST, bytes / LOOK_BYTES));
    if (!this.isWalked) return;
    while (behind.length > 0) {
      if (!(behind[0] as HeldBytes).pass(writer, enough - writer.pendingBytes)) return;
      behind.shift();
    }
    this.isDone = true;
  }

  private walk(enough: number, looks: number): void {
    const { cursor, groups, id, last, place, writer } = this;
    let p = groups.seekPending(this.g, place, cursor);
    for (; p !== 0 && groups.pendingId(p, id).compare(last) <= 0; p = groups.nextPending(cursor)) {
      place.setFrom(id);
      if (writer.pendingBytes >= enough || --looks < 0) return;
      if (!this.early.delete(p)) this.write(p);
    }
    this.isWalked = true;
  }

  private write(p: number): void {
    const { form, groups, g, idBytes, idView } = this;
    form.pending(p);
    if (!form.ownedStandTogether) return form.owned(g, p);
    groups.pendingId(p, this.id).write(idView, 0);
    this.consumers.get(groups.owner(p))?.add(idBytes);
  }

  private isAhead(p: number): boolean {
    const id = this.groups.pendingId(p, this.id);
    return !this.isWalked && id.compare(this.place) >= 0 && id.compare(this.last) <= 0;
  }

  /** Called before a pending entry changes: nothing waits in the writer then. */
  changing(p: number): void {
    if (!this.isAhead(p) || this.early.has(p)) return;
    this.write(p);
    this.ahead.add(this.writer.lend());
    this.early.add(p);
  }

  added(p: number): void {
    if (this.isAhead(p)) this.early.add(p);
  }

  removing(p: number): void {
    this.changing(p);
    this.early.delete(p);
  }

  /** Called before the stream lets the group go: true if it is still needed. */
  leaving(): boolean {
    this.isOrphan = !this.isDone;
    return this.isOrphan;
  }
}
