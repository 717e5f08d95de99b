/**
 * Writes the commands that recreate a stream, in the same order as rewriteStreamObject in Redis.
 *
 *   XADD k 1-1 f v ▸ …                                     an empty stream: XADD k MAXLEN 0 0-1 x y
 *   XSETID k 5-3 ENTRIESADDED 9 MAXDELETEDID 4-0
 *   XGROUP CREATE k group 5-1 ENTRIESREAD 7
 *     XGROUP CREATECONSUMER k group idle                   a consumer without pending entries
 *     XCLAIM k group busy 0 5-1 TIME … RETRYCOUNT 2 JUSTID FORCE ▸ …
 *     XNACK k group FAIL IDS 1 5-2 RETRYCOUNT 2 FORCE ▸ …  released entries
 *   XCFGSET k IDMP-DURATION 100 IDMP-MAXSIZE 100 ▸ XIDMPRECORD k producer iid 5-3 ▸ …
 *
 * A pending entry that was deleted from the stream is written like any other. sextet restores it, and Redis skips it.
 *
 * HOT path. The variable names are explained in streams/stream-format.ts.
 */
import { Slice } from '../../base/slice.js';
import type { Engine } from '../../keyspace/engine.js';
import type { StreamType } from '../../keyspace/types/stream.js';
import { StreamId } from '../../keyspace/types/stream-id.js';
import { MAX_HEADER_BYTES, type ReplyWriter } from '../../resp/writer.js';
import { ENTRY, NodeReader } from '../streams/node-reader.js';
import type { StreamFormat } from '../streams/stream-format.js';
import type { SizeCheck } from './size-check.js';
import { formatDeliveries } from '../../keyspace/types/stream-pending.js';

export class StreamCommands implements StreamFormat {
  readonly listsPendingPerConsumer = false;
  private readonly streams: StreamType;
  private readonly id = new StreamId();
  private readonly deletedId = new StreamId();
  /** The state of the stream, from `metadata`. */
  private readonly lastId = new StreamId();
  private entriesAdded = 0;
  private readonly name = new Slice();
  private readonly value = new Slice();
  private readonly reader = new NodeReader();
  /** The size of the current command's strings so far. */
  private commandBytes = 0;

  /**
   * `key` must stay valid until the stream has been written. The `end` callback runs after the stream's last command
   * and writes the key's expiry time.
   */
  constructor(
    private readonly out: ReplyWriter,
    private readonly sizes: SizeCheck,
    private readonly engine: Engine,
    private readonly key: Slice,
    readonly end: () => void,
  ) {
    this.streams = engine.values.streams;
  }

  begin(): void {}

  node(id: StreamId, listpack: Slice): void {
    const { name, reader, value } = this;
    reader.begin(listpack, id);
    while (reader.next() === ENTRY) {
      if (reader.isDeleted) continue;
      this.command(3 + 2 * reader.fieldCount, 'XADD');
      this.writeId(reader.id);
      for (let n = reader.fieldCount; n > 0; n--) {
        reader.field(name, value);
        this.bulk(name);
        this.bulk(value);
      }
    }
  }

  metadata(e: number): void {
    const { lastId, out, streams } = this;
    this.entriesAdded = streams.entriesAdded(e);
    if (streams.length(e) === 0) {
      this.command(7, 'XADD');
      for (const arg of ['MAXLEN', '0', '0-1', 'x', 'y']) out.bulkText(arg);
    }
    // XSETID can lower the last ID below the highest deleted one, but one command cannot state both.
    const isLowered = streams.lastId(e, lastId).compare(streams.maxDeletedId(e, this.deletedId)) < 0;
    this.command(7, 'XSETID');
    this.writeId(isLowered ? this.deletedId : lastId);
    out.bulkText('ENTRIESADDED');
    out.bulkInteger(this.entriesAdded);
    out.bulkText('MAXDELETEDID');
    this.writeId(this.deletedId);
    if (!isLowered) return;
    this.command(3, 'XSETID');
    this.writeId(lastId);
  }

  group(g: number): void {
    const { id, out } = this;
    const { groups } = this.streams;
    // A client has given a wrong counter, which XGROUP would lower to the number of added entries.
    const isCapped = this.engine.profile.capsEntriesRead && groups.entriesRead(g) > this.entriesAdded;
    if (isCapped) this.setEntriesAdded(groups.entriesRead(g));
    this.header(7);
    out.bulkText('XGROUP');
    out.bulkText('CREATE');
    this.bulk(this.key);
    this.writeName(g);
    this.writeId(groups.lastDelivered(g, id));
    out.bulkText('ENTRIESREAD');
    out.bulkInteger(groups.entriesRead(g));
    if (isCapped) this.setEntriesAdded(this.entriesAdded);
  }

  private setEntriesAdded(count: number): void {
    this.command(5, 'XSETID');
    this.writeId(this.lastId);
    this.out.bulkText('ENTRIESADDED');
    this.out.bulkInteger(count);
  }

  pending(): void {}

  consumers(): void {}

  consumer(g: number, c: number): void {
    const { out } = this;
    if (this.streams.groups.pendingCount(c) > 0) return;
    this.header(5);
    out.bulkText('XGROUP');
    out.bulkText('CREATECONSUMER');
    this.bulk(this.key);
    this.writeName(g);
    this.writeName(c);
  }

  owned(g: number, p: number): void {
    const { id, out } = this;
    const { groups } = this.streams;
    this.command(12, 'XCLAIM');
    this.writeName(g);
    this.writeName(groups.owner(p));
    out.bulkText('0');
    this.writeId(groups.pendingId(p, id));
    out.bulkText('TIME');
    out.bulkInteger(groups.deliveredAt(p));
    out.bulkText('RETRYCOUNT');
    out.bulkText(formatDeliveries(groups.deliveries(p)));
    out.bulkText('JUSTID');
    out.bulkText('FORCE');
  }

  released(g: number): void {
    const { id, out } = this;
    const { groups } = this.streams;
    for (const p of groups.released(g)) {
      this.command(10, 'XNACK');
      this.writeName(g);
      for (const arg of ['FAIL', 'IDS', '1']) out.bulkText(arg);
      this.writeId(groups.pendingId(p, id));
      for (const arg of ['RETRYCOUNT', formatDeliveries(groups.deliveries(p)), 'FORCE']) out.bulkText(arg);
    }
  }

  producers(e: number): void {
    const { id, name, out } = this;
    const { producers } = this.streams;
    if (!producers.hasState(e)) return;
    this.command(6, 'XCFGSET');
    out.bulkText('IDMP-DURATION');
    out.bulkInteger(producers.get(e, 'durationSeconds'));
    out.bulkText('IDMP-MAXSIZE');
    out.bulkInteger(producers.get(e, 'maxSize'));
    for (const p of producers.producers(e)) {
      for (const m of producers.records(p)) {
        this.command(5, 'XIDMPRECORD');
        this.bulk(producers.name(p, name));
        this.bulk(producers.name(m, name));
        this.writeId(producers.idOf(m, id));
      }
    }
  }

  private header(argc: number): void {
    this.commandBytes = 0;
    this.out.arrayHeader(argc);
  }

  private command(argc: number, name: string): void {
    this.header(argc);
    this.out.bulkText(name);
    this.bulk(this.key);
  }

  private writeName(gOrC: number): void {
    this.streams.groups.name(gOrC, this.name);
    this.bulk(this.name);
  }

  private writeId(id: StreamId): void {
    this.bulk(id.text(this.value));
  }

  private bulk({ u8, view, off, len }: Slice): void {
    this.commandBytes += len + MAX_HEADER_BYTES;
    this.sizes.command(this.commandBytes);
    this.out.bulk(u8, view, off, len);
  }
}
