/**
 * A connection to a bus port that carries the requests of one module instead of bus packets, so that no heartbeat
 * waits behind an answer. It has the trust and the TLS of the bus, and cannot be reached through the client port.
 *
 *   coordinator ── tag, version, own ID, peer's ID ── [id, request] … ──▶ shard
 *               ◀─────────────────────────────────── [id, response] … ──
 *
 * The tag cannot start a bus packet. Redis, Valkey and a node without the module log that and close the connection.
 */
import { latin1Of } from '../../base/bytes.js';
import type { ByteLink, Host, LinkEvents } from '../../base/host.js';
import { Decoder, Encoder } from './codec.js';

export const MAX_MESSAGE_MIB = 64;
/** Leaves room for the envelope, and for the keys of open slots. */
const MAX_HELD_BYTES = (2 * MAX_MESSAGE_MIB) << 20;
const MAX_GREETING_BYTES = 128;
const MAX_QUEUED_BYTES = 4 << 20;
const DRAIN_POLL_MS = 1;

export interface ChannelEvents {
  /** Checks the first line. Absent on the side that sends it. */
  greeted?(line: string): boolean;
  received(id: number, message: object): void;
  closed(reason: string): void;
}

export class Channel implements LinkEvents {
  isUp = false;
  isClosed = false;
  private readonly link: ByteLink;
  private readonly encoder = new Encoder();
  private readonly decoder = new Decoder();
  private line = '';
  private awaitsGreeting: boolean;

  constructor(
    private readonly host: Host,
    open: (events: LinkEvents) => ByteLink,
    private readonly events: ChannelEvents,
  ) {
    this.awaitsGreeting = events.greeted !== undefined;
    this.link = open(this);
  }

  write(text: string): void {
    this.link.write(Buffer.from(text, 'latin1'));
  }

  send(id: number, message: object): void {
    const wasIdle = this.encoder.isEmpty;
    this.encoder.add([id, message]);
    if (wasIdle) this.flush();
  }

  private readonly flush = (): void => {
    if (this.isClosed) return;
    if (this.link.queuedBytes() > MAX_QUEUED_BYTES) return void this.host.after(DRAIN_POLL_MS, this.flush);
    this.write(this.encoder.nextChunk());
    if (!this.encoder.isEmpty) this.host.endOfIteration(this.flush);
  };

  onUp(): void {
    this.isUp = true;
  }

  onBytes(bytes: Uint8Array): void {
    if (this.isClosed) return;
    const text = latin1Of(bytes, 0, bytes.length);
    this.onChunk(this.awaitsGreeting ? this.readGreeting(text) : text);
    const held = this.decoder.bytes;
    if (held > MAX_HELD_BYTES) this.close('its message is too large');
    else if (held > 0 && this.host.process.heap?.isShort()) this.close('its message does not fit into the heap');
  }

  /** Returns what follows a valid greeting. */
  private readGreeting(text: string): string {
    const end = text.indexOf('\n');
    this.line += end < 0 ? text : text.slice(0, end);
    if (end < 0 && this.line.length <= MAX_GREETING_BYTES) return '';
    this.awaitsGreeting = false;
    if (!this.events.greeted?.(this.line)) this.close('it is not a member of the cluster');
    return this.isClosed ? '' : text.slice(end + 1);
  }

  private onChunk(text: string): void {
    for (const value of this.decoder.read(text) ?? [null]) {
      const [id, message] = Array.isArray(value) ? value : [];
      if (typeof id !== 'number' || typeof message?.kind !== 'string') return this.close('its message is malformed');
      this.events.received(id, message);
    }
  }

  onDown(reason: string): void {
    this.close(reason || 'it closed the connection');
  }

  close(reason: string): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.link.close();
    this.events.closed(reason);
  }
}
