/**
 * Writes a stream in the RDB encoding that the output's format asks for: type 19, 21 or 27.
 *
 *   nodes: ID, listpack …  │ length, last ID, first ID, max deleted ID, entries added │ groups … │ IDMP²⁷
 *
 *   group      │ name │ last ID │ entries read │ pending: ID, delivery time, count … │ consumers … │ released IDs²⁷ …
 *   consumer   │ name │ seen time │ active time²¹ │ IDs of its pending entries …
 *   IDMP       │ duration │ max size │ producers: name, { idempotent ID, stream ID } … │ added │ duplicates
 *
 * Each list is prefixed with its length.
 *
 * HOT path. The variable names are explained in stream-format.ts.
 */
import { Slice } from '../../base/slice.js';
import type { StreamType } from '../../keyspace/types/stream.js';
import { StreamId } from '../../keyspace/types/stream-id.js';
import type { RdbOutput } from '../rdb-output.js';
import type { StreamFormat } from './stream-format.js';
import { TYPE } from '../rdb-layout.js';
import { MAX_DELIVERIES } from '../../keyspace/types/stream-pending.js';

const ID_BYTES = 16;
const WORD_MAX = 0xffffffff;

export class RdbStream implements StreamFormat {
  readonly listsPendingPerConsumer = true;
  private readonly id = new StreamId();
  private readonly text = new Slice();
  private readonly idBytes = Slice.of(new Uint8Array(ID_BYTES));

  constructor(
    private readonly out: RdbOutput,
    private readonly streams: StreamType,
  ) {}

  begin(e: number): void {
    this.out.length(this.streams.nodeCount(e));
  }

  node(id: StreamId, listpack: Slice): void {
    const { idBytes, out } = this;
    id.write(idBytes.view, 0);
    out.slice(idBytes);
    out.slice(listpack);
  }

  metadata(e: number): void {
    const { id, out, streams } = this;
    out.length(streams.length(e));
    this.writeId(streams.lastId(e, id));
    this.writeId(streams.firstId(e, id));
    this.writeId(streams.maxDeletedId(e, id));
    out.length(streams.entriesAdded(e));
    out.length(streams.groups.count(e));
  }

  private writeId(id: StreamId): void {
    this.out.length64(id.msHigh, id.msLow);
    this.out.length64(id.seqHigh, id.seqLow);
  }

  group(g: number): void {
    const { id, out, text } = this;
    const { groups } = this.streams;
    groups.name(g, text);
    out.slice(text);
    this.writeId(groups.lastDelivered(g, id));
    const read = groups.entriesRead(g);
    if (read >= 0) out.length(read);
    else out.length64(WORD_MAX, WORD_MAX); // −1 means that the count is unknown
    out.length(groups.pendingCount(g));
  }

  pending(p: number): void {
    const { out } = this;
    const { groups } = this.streams;
    this.rawId(p);
    out.int64(groups.deliveredAt(p));
    if (groups.deliveries(p) === MAX_DELIVERIES) out.length64(WORD_MAX >>> 1, WORD_MAX);
    else out.length(groups.deliveries(p));
  }

  private rawId(p: number): void {
    const { id, idBytes, out, streams } = this;
    streams.groups.pendingId(p, id).write(idBytes.view, 0);
    out.raw(idBytes.u8, idBytes.view, 0, ID_BYTES);
  }

  consumers(g: number): void {
    this.out.length(this.streams.groups.consumerCount(g));
  }

  consumer(_g: number, c: number): void {
    const { out, text } = this;
    const { groups } = this.streams;
    groups.name(c, text);
    out.slice(text);
    out.int64(groups.seenAt(c));
    if (out.format.streamType !== TYPE.STREAM_LISTPACKS_2) out.int64(groups.activeAt(c));
    out.length(groups.pendingCount(c));
  }

  owned(_g: number, p: number): void {
    this.rawId(p);
  }

  released(g: number): void {
    const entries = this.streams.groups.released(g);
    if (!this.holdsExtras(entries.length > 0)) return;
    this.out.length(entries.length);
    for (const p of entries) this.rawId(p);
  }

  producers(e: number): void {
    const { id, out, text } = this;
    const { producers } = this.streams;
    if (!this.holdsExtras(producers.hasState(e))) return;
    out.length(producers.get(e, 'durationSeconds'));
    out.length(producers.get(e, 'maxSize'));
    out.length(producers.count(e));
    for (const p of producers.producers(e)) {
      out.slice(producers.name(p, text));
      out.length(producers.recordCount(p));
      for (const m of producers.records(p)) {
        out.slice(producers.name(m, text));
        this.writeId(producers.idOf(m, id));
      }
    }
    out.length(producers.get(e, 'added'));
    out.length(producers.get(e, 'duplicates'));
  }

  private holdsExtras(isNeeded: boolean): boolean {
    const { streamType, version } = this.out.format;
    if (streamType === TYPE.STREAM_LISTPACKS_5) return true;
    if (isNeeded) throw new Error(`RDB version ${version} cannot hold XNACK or IDMP state`);
    return false;
  }

  end(): void {}
}
