/**
 * Splits the byte stream of one link into complete packets.
 *
 *   chunks   ├──────┼───────────┼──┼──────────────┤
 *   packets  ├────────────┼──────────────┼────────┤     the remainder is buffered in `pending`
 *
 * After a wrong signature the packet boundaries are lost. The splitter then stays `broken`, and the caller must close
 * the link.
 *
 * The length field is not trusted: the buffer grows only with the bytes received, and a packet that exceeds its
 * sender's limit breaks the stream within its first fourteen bytes.
 */

import { SLOT_COUNT } from '../../slots/slot-set.js';
import {
  GOSSIP_ENTRY_SIZE,
  HEADER_SIZE,
  MESSAGES,
  PREFIX_SIZE,
  SIGNATURE_WORD,
  LENGTH_AT,
  TYPE_AT,
} from './packet-layout.js';
import { LIGHT_BIT, LIGHT_HEADER_SIZE } from './light-packet.js';
import { readNumber } from './record.js';

/** `member` once the peer has been identified as a known node. Known nodes may send larger packets. */
export type PeerKind = 'unknown' | 'member';

/**
 * The size limit for a known node's heartbeat: one gossip entry per slot, since a cluster cannot have more primaries
 * than slots. That is 1.8 MB and decodes in under 30 ms. Without this limit, a peer could make us buffer 1 GB.
 */
const GOSSIP_MAX = HEADER_SIZE + SLOT_COUNT * GOSSIP_ENTRY_SIZE + 64 * 1024;

/**
 * Packet size limits. An unknown peer only needs to send MEET: a header, some extensions, and gossip about up to 1,000
 * nodes (the largest cluster that Redis recommends, of which a heartbeat lists a tenth). A known node may forward
 * anything that a client can PUBLISH: a 512 MiB channel name and a 512 MiB message.
 */
export const PACKET_LIMIT: Record<PeerKind, { gossip: number; message: number }> = {
  unknown: { gossip: HEADER_SIZE + 1000 * GOSSIP_ENTRY_SIZE + 64 * 1024, message: GOSSIP_MAX },
  member: { gossip: GOSSIP_MAX, message: HEADER_SIZE + 2 * 512 * 1024 * 1024 + 1024 },
};

export type BrokenStream =
  | { why: 'wrong-signature' }
  | { why: 'length-below-header'; stated: number }
  | { why: 'length-above-limit'; stated: number; limit: number };

/** The number of header bytes up to and including the type field. The size limit depends on the packet type. */
const PREFIX_WITH_TYPE = 14;
/** Indexed by type number: true for the packets that carry client data and therefore have the larger size limit. */
const IS_MESSAGE = MESSAGES.map(([, kind]) => kind === 'publish' || kind === 'module');
const FIRST_CAPACITY = 4096;
const NO_BYTES = new Uint8Array(0);
const NO_PACKETS: readonly Uint8Array[] = [];

export class PacketSplitter {
  broken: BrokenStream | null = null;
  private limits = PACKET_LIMIT.unknown;
  private pending = NO_BYTES;
  private pendingLength = 0;

  /** `readsLight` allows packets with Valkey's light header even before `trust`. */
  constructor(private readsLight = false) {}

  /** Raises the size limits permanently, once the peer is identified as a known node. */
  trust(): void {
    this.limits = PACKET_LIMIT.member;
    this.readsLight = true;
  }

  /** The number of bytes currently allocated for buffering an incomplete packet. */
  get heldBytes(): number {
    return this.pending.length;
  }

  /**
   * Returns the packets that this chunk completes. They are not copied, so they are valid only until the chunk is
   * reused or `push` is called again.
   */
  push(chunk: Uint8Array): readonly Uint8Array[] {
    if (this.broken) return NO_PACKETS;
    const packets: Uint8Array[] = [];
    let at = 0;
    if (this.pendingLength > 0) {
      at = this.complete(chunk, packets);
      if (this.broken || this.pendingLength > 0) return packets;
    }
    while (chunk.length - at >= PREFIX_SIZE) {
      const length = this.lengthAt(chunk, at, chunk.length - at);
      if (this.broken) return packets;
      if (chunk.length - at < length) break;
      packets.push(chunk.subarray(at, at + length));
      at += length;
    }
    if (at < chunk.length) this.hold(chunk, at, chunk.length);
    return packets;
  }

  /** Appends bytes from `chunk` to the pending packet. Returns the number of bytes consumed. */
  private complete(chunk: Uint8Array, packets: Uint8Array[]): number {
    let taken = 0;
    if (this.pendingLength < PREFIX_SIZE) {
      taken = Math.min(PREFIX_SIZE - this.pendingLength, chunk.length);
      this.hold(chunk, 0, taken);
      if (this.pendingLength < PREFIX_SIZE) return taken;
    }
    const length = this.lengthAt(this.pending, 0, this.pendingLength);
    if (this.broken) return taken;
    const end = Math.min(taken + length - this.pendingLength, chunk.length);
    this.hold(chunk, taken, end);
    if (this.pendingLength === length) {
      packets.push(this.pending.subarray(0, length));
      this.pending = NO_BYTES; // The caller holds a view of this buffer, so allocate a new one.
      this.pendingLength = 0;
    } else this.lengthAt(this.pending, 0, this.pendingLength); // Recheck, as the type may now be known.
    return end;
  }

  private hold(chunk: Uint8Array, from: number, to: number): void {
    const length = this.pendingLength + to - from;
    if (length > this.pending.length) {
      const larger = new Uint8Array(
        Math.max(FIRST_CAPACITY, length, Math.min(this.pending.length * 2, this.limits.message)),
      );
      larger.set(this.pending.subarray(0, this.pendingLength));
      this.pending = larger;
    }
    this.pending.set(chunk.subarray(from, to), this.pendingLength);
    this.pendingLength = length;
  }

  /** Returns the length field of the packet at `at`, and sets `broken` if the available bytes are invalid. */
  private lengthAt(bytes: Uint8Array, at: number, available: number): number {
    const stated = readNumber(bytes, at + LENGTH_AT, 4);
    const type = available < PREFIX_WITH_TYPE ? null : readNumber(bytes, at + TYPE_AT, 2);
    const isLight = this.readsLight && (type === null || (type & LIGHT_BIT) !== 0);
    const isMessage = type === null || IS_MESSAGE[isLight ? type & ~LIGHT_BIT : type];
    const limit = isMessage ? this.limits.message : this.limits.gossip;
    if (readNumber(bytes, at, 4) !== SIGNATURE_WORD) this.broken = { why: 'wrong-signature' };
    else if (stated < (isLight ? LIGHT_HEADER_SIZE : HEADER_SIZE)) this.broken = { why: 'length-below-header', stated };
    else if (stated > limit) this.broken = { why: 'length-above-limit', stated, limit };
    return stated;
  }
}

export function describeBroken(broken: BrokenStream): string {
  if (broken.why !== 'length-above-limit') return 'A peer sent bytes that do not start a cluster bus packet.';
  return `Bad message length received from Cluster bus: ${broken.stated} bytes, where ${broken.limit} are allowed.`;
}
