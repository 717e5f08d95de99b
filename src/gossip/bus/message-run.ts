/**
 * Recognizes received pub/sub packets that have the same header as the packet before them.
 *
 *   one socket read   │ PUBLISH │ PUBLISH │ PUBLISH │ PING │ PUBLISH │ PUBLISH │
 *                       decoded   ╰── the same run ─╯        decoded   ╰ run ╯
 *
 * A repeated header tells the cluster core nothing new, so these packets only need to be delivered and counted. A
 * packet with any other header, or with invalid lengths, ends the run and is decoded as usual.
 *
 * HOT path (benchmark: `publish`).
 */
import { sameBytes } from '../../base/bytes.js';
import { LIGHT_HEADER_SIZE } from './light-packet.js';
import { PREFIX_SIZE, PUBLISH_HEAD_SIZE } from './packet-layout.js';
import { readNumber } from './record.js';

export class MessageRun {
  private readonly header: Buffer;

  /** `first` is a valid pub/sub packet, which must not change while the run is used. */
  constructor(
    first: Uint8Array,
    private readonly headerSize: number,
  ) {
    this.header = Buffer.from(first.buffer, first.byteOffset, headerSize);
  }

  /** `packet` is a complete packet from the splitter, which has checked its signature and length field. */
  includes(packet: Uint8Array): boolean {
    const { header, headerSize } = this;
    if (packet.length < headerSize + PUBLISH_HEAD_SIZE) return false;
    if (packet.length !== this.channelEnd(packet) + readNumber(packet, headerSize + 4, 4)) return false;
    return headerSize === LIGHT_HEADER_SIZE
      ? sameBytes(header, PREFIX_SIZE, packet, PREFIX_SIZE, headerSize - PREFIX_SIZE)
      : header.compare(packet, PREFIX_SIZE, headerSize, PREFIX_SIZE) === 0;
  }

  channelOf(packet: Uint8Array): Uint8Array {
    return packet.subarray(this.headerSize + PUBLISH_HEAD_SIZE, this.channelEnd(packet));
  }

  messageOf(packet: Uint8Array): Uint8Array {
    return packet.subarray(this.channelEnd(packet));
  }

  private channelEnd(packet: Uint8Array): number {
    return this.headerSize + PUBLISH_HEAD_SIZE + readNumber(packet, this.headerSize, 4);
  }
}
