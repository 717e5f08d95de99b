/**
 * A connection to a bus port that carries the requests of one module instead of bus packets, so that no heartbeat
 * waits behind an answer. It has the TLS of the bus, and cannot be reached through the client port.
 *
 *   coordinator ── tag, handshake.ts ── [id, request] … ──▶ shard
 *               ◀────────────────────── [id, response] … ──
 *
 * The tag cannot start a bus packet. Redis, Valkey and a node without the module log that and close the connection.
 */
import { latin1Of } from '../../base/bytes.js';
import type { ByteLink, Host, LinkEvents } from '../../base/host.js';
import { Decoder, Encoder } from './codec.js';
import type { Login } from './credentials.js';
import type { Handshake, SendLine } from './handshake.js';

export const MAX_MESSAGE_MIB = 64;
/** Leaves room for the envelope, and for the keys of open slots. */
const MAX_HELD_BYTES = (2 * MAX_MESSAGE_MIB) << 20;
const MAX_LINE_BYTES = 2048;
const MAX_QUEUED_BYTES = 4 << 20;
const DRAIN_POLL_MS = 1;

export interface ChannelEvents {
  handshake(send: SendLine): Handshake;
  received(id: number, message: object): void;
  closed(reason: string): void;
}

export class Channel implements LinkEvents {
  isUp = false;
  isClosed = false;
  hasReceived = false;
  private readonly link: ByteLink;
  private readonly encoder = new Encoder();
  private readonly decoder = new Decoder();
  private line = '';
  private readonly handshake: Handshake;
  private login: Login | null = null;

  constructor(
    private readonly host: Host,
    open: (events: LinkEvents) => ByteLink,
    private readonly events: ChannelEvents,
  ) {
    this.link = open(this);
    this.handshake = events.handshake((line) => this.write(`${line}\n`));
    this.handshake.next();
  }

  closeIfRevoked(): void {
    if (this.login?.isValid() === false) this.close('the passwords have changed');
  }

  private write(text: string): void {
    this.link.write(Buffer.from(text, 'latin1'));
  }

  send(id: number, message: object): void {
    const wasIdle = this.encoder.isEmpty;
    this.encoder.add([id, message]);
    if (wasIdle) this.flush();
  }

  private readonly flush = (): void => {
    if (this.isClosed || this.login === null || this.encoder.isEmpty) return;
    if (this.link.queuedBytes() > MAX_QUEUED_BYTES) return void this.host.after(DRAIN_POLL_MS, this.flush);
    this.write(this.encoder.nextChunk());
    if (!this.encoder.isEmpty) this.host.endOfIteration(this.flush);
  };

  onUp(): void {
    this.isUp = true;
  }

  onBytes(bytes: Uint8Array): void {
    this.hasReceived = true;
    this.closeIfRevoked();
    let text = latin1Of(bytes, 0, bytes.length);
    while (this.login === null && !this.isClosed && text !== '') text = this.readHandshake(text);
    if (this.isClosed) return;
    this.onChunk(text);
    const held = this.decoder.bytes;
    if (held > MAX_HELD_BYTES) this.close('its message is too large');
    else if (held > 0 && this.host.process.heap?.isShort()) this.close('its message does not fit into the heap');
  }

  /** Returns what follows the first line. */
  private readHandshake(text: string): string {
    const end = text.indexOf('\n');
    this.line += end < 0 ? text : text.slice(0, end);
    if (this.line.length > MAX_LINE_BYTES) this.close('its handshake is malformed');
    if (end < 0 || this.isClosed) return '';
    const { done, value } = this.handshake.next(this.line);
    this.line = '';
    if (typeof value === 'string') this.close(value);
    else if (done) this.login = value;
    this.flush();
    return text.slice(end + 1);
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
