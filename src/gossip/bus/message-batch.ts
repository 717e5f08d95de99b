/**
 * Pub/sub messages of one type that are sent to the cluster bus together.
 *
 *   batch          │ light header │ body │ light header │ body │ …      for peers that read the light header
 *   full headers   │ full header     │ body │ full header     │ body │ …      for the others
 *
 * Each message is still a packet of its own. The batch is stored as light packets, which have the same body as full
 * packets. The full header is encoded once and copied, because only its length field differs between the packets.
 *
 * HOT path: `add` (benchmark: `publish`).
 */
import { copyBytes, viewOf } from '../../base/bytes.js';
import { LIGHT_HEADER_SIZE, type MessageType, writeLightHeader } from './light-packet.js';
import { encodePacket, type Sender } from './packet-codec.js';
import { HEADER_SIZE, LENGTH_AT, PUBLISH_HEAD_SIZE } from './packet-layout.js';

export interface MessageBatch {
  readonly type: MessageType;
  readonly count: number;
  /** The messages as consecutive light packets. */
  readonly packets: Uint8Array;
}

/** The arguments of PUBLISH or SPUBLISH, as ranges of one buffer. */
export interface PublishArguments {
  readonly buf: Uint8Array;
  readonly view: DataView;
  readonly off: Int32Array;
  readonly len: Int32Array;
}

const [CHANNEL, MESSAGE] = [1, 2];
const NO_BYTES = new Uint8Array(0);

export function lightSizeOf({ len }: PublishArguments): number {
  return LIGHT_HEADER_SIZE + PUBLISH_HEAD_SIZE + len[CHANNEL]! + len[MESSAGE]!;
}

export class BatchBuilder {
  count = 0;
  length = 0;
  private type: MessageType = 'PUBLISH';
  private readonly bytes: Buffer;
  private readonly view: DataView;

  constructor(capacity: number) {
    this.bytes = Buffer.allocUnsafe(capacity);
    this.view = viewOf(this.bytes);
  }

  /** Appends a message. Returns false if it does not fit, or if the batch has messages of the other type. */
  add(type: MessageType, args: PublishArguments): boolean {
    const { bytes, view, length: start } = this;
    const size = lightSizeOf(args);
    if (start + size > bytes.length || (start > 0 && type !== this.type)) return false;
    const channelLength = args.len[CHANNEL]!;
    const messageLength = args.len[MESSAGE]!;
    const head = start + LIGHT_HEADER_SIZE;
    const channel = head + PUBLISH_HEAD_SIZE;
    writeLightHeader(view, start, type, size);
    view.setUint32(head, channelLength);
    view.setUint32(head + 4, messageLength);
    copyBytes(bytes, view, channel, args.buf, args.view, args.off[CHANNEL]!, channelLength);
    copyBytes(bytes, view, channel + channelLength, args.buf, args.view, args.off[MESSAGE]!, messageLength);
    this.type = type;
    this.length += size;
    this.count++;
    return true;
  }

  /** Returns a copy of the batch and starts a new one. */
  take(): MessageBatch {
    const batch = { type: this.type, count: this.count, packets: Buffer.from(this.bytes.subarray(0, this.length)) };
    this.count = this.length = 0;
    return batch;
  }

  static single(type: MessageType, args: PublishArguments): MessageBatch {
    const builder = new BatchBuilder(lightSizeOf(args));
    builder.add(type, args);
    return { type, count: 1, packets: builder.bytes };
  }
}

/** The size of the batch on the wire. `sender` is null for light headers. */
export function batchSize({ count, packets }: MessageBatch, sender: Sender | null): number {
  return packets.length + (sender === null ? 0 : count * (HEADER_SIZE - LIGHT_HEADER_SIZE));
}

/** Returns the packets with the sender's full header, or with light headers if `sender` is null. */
export function encodeBatch(batch: MessageBatch, sender: Sender | null): Uint8Array {
  const { type, packets } = batch;
  if (sender === null) return packets;
  const body = { kind: 'publish', channel: NO_BYTES, message: NO_BYTES } as const;
  const header = encodePacket({ type, sender, body }).subarray(0, HEADER_SIZE);
  const bytes = Buffer.allocUnsafe(batchSize(batch, sender));
  const view = viewOf(bytes);
  const light = viewOf(packets);
  for (let from = 0, to = 0; from < packets.length; ) {
    const bodySize = light.getUint32(from + LENGTH_AT) - LIGHT_HEADER_SIZE;
    bytes.set(header, to);
    view.setUint32(to + LENGTH_AT, HEADER_SIZE + bodySize);
    copyBytes(bytes, view, to + HEADER_SIZE, packets, light, from + LIGHT_HEADER_SIZE, bodySize);
    from += LIGHT_HEADER_SIZE + bodySize;
    to += HEADER_SIZE + bodySize;
  }
  return bytes;
}
