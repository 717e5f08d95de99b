/**
 * The parts of a serialized stream, in the order shared by RDB (rdb-stream.ts) and AOF (aof/stream-commands.ts).
 *
 *   begin ▸ node … ▸ metadata ▸ { group ▸ pending … ▸ consumers ▸ { consumer ▸ owned … } … ▸ released } …
 *         ▸ producers ▸ end
 *
 * HOT path. Variables: `e` is the entry of a key, `g` is a group, `c` is a consumer, and `p` is a pending entry. All
 * are addresses.
 */
import { Slice } from '../../base/slice.js';
import type { StreamType } from '../../keyspace/types/stream.js';
import { PendingCursor } from '../../keyspace/types/stream-groups.js';
import { StreamId } from '../../keyspace/types/stream-id.js';

export interface StreamFormat {
  /**
   * True if the format requires a consumer's pending entries to follow that consumer directly. If false, they may be
   * written anywhere within the group.
   */
  readonly listsPendingPerConsumer: boolean;
  begin(e: number): void;
  /** Writes a node: its master ID and its listpack. */
  node(id: StreamId, listpack: Slice): void;
  /** Writes the length, IDs and counters of the stream. */
  metadata(e: number): void;
  group(g: number): void;
  pending(p: number): void;
  /** Writes the header of a group's consumer list. */
  consumers(g: number): void;
  consumer(g: number, c: number): void;
  /** Writes a pending entry as part of its consumer's pending entries list (PEL). */
  owned(g: number, p: number): void;
  /** Writes the entries that XNACK has released. `pending` has listed them too. */
  released(g: number): void;
  /** Writes the IDMP state. */
  producers(e: number): void;
  end(): void;
}

/** Writes a complete stream in one call. */
export class StreamWriter {
  private readonly id = new StreamId();
  private readonly listpack = new Slice();
  private readonly cursor = new PendingCursor();

  constructor(
    private readonly streams: StreamType,
    private readonly format: StreamFormat,
  ) {}

  write(e: number): void {
    const { format, id, listpack, streams } = this;
    const { groups } = streams;
    format.begin(e);
    for (let node = streams.firstNode(e); node !== 0; node = streams.nextNode(node)) {
      streams.nodeListpack(node, listpack);
      format.node(streams.nodeId(node, id), listpack);
    }
    format.metadata(e);
    for (let g = groups.first(e); g !== 0; g = groups.next(e, g)) this.writeGroup(g);
    format.producers(e);
    format.end();
  }

  private writeGroup(g: number): void {
    const { cursor, format, id } = this;
    const { groups } = this.streams;
    format.group(g);
    for (let p = groups.seekPending(g, id.min(), cursor); p !== 0; p = groups.nextPending(cursor)) format.pending(p);
    format.consumers(g);
    for (let c = groups.firstConsumer(g); c !== 0; c = groups.nextConsumer(g, c)) {
      format.consumer(g, c);
      for (let p = groups.seekPending(c, id.min(), cursor); p !== 0; p = groups.nextPending(cursor)) format.owned(g, p);
    }
    format.released(g);
  }
}
