/**
 * The owners of the parts of the output buffer, and the moment when these are sent.
 *
 *   buf  |replies of A|replies of B|replies of C......|
 *                     ^ends[0]     ^from = ends[1]    ^pos
 *
 * Nothing is sent before the turn of the event loop ends (`Host.endOfIteration` runs after all reads of a turn). A write
 * wakes the client that waits for it: sent one by one, each write pays for a wake-up and the clients come back one by
 * one; sent together, the first one pays, and the next turn finds many requests (measured: 4–16 % less CPU per request
 * at 50 clients without pipelining). With one client per turn the replies leave at once; every 64th read looks again.
 *
 * A reply acknowledges a change, so the change leaves first: append-only file, then replicas, then replies. A process
 * that is killed between two writes has then told no client of a change that its replicas were not sent.
 *
 * If the system did not take all of a part, the buffer itself is handed over to the link and a new one takes its
 * place; while that backlog lasts, the client gets exact copies (one big buffer per slow client).
 *
 * HOT. bench: all, at P = 1
 */
import type { Host } from '../../base/host.js';
import { BASE_SIZE, type ReplyWriter } from '../../resp/writer.js';

const SEND_AT = 64 * 1024;
const PROBE = 63;
const ALONE_AFTER = 16;
/** Each pushed Buffer is a heap object, and one command can cause millions. Small ones are merged in such batches. */
const MERGE_COUNT = 1024;
/** Less than any batch of messages takes, so that a merged batch is not merged again. */
const SMALL_MESSAGE_BYTES = 4096;

/** The receiver of replies: a connection, as far as the outbox needs it. */
export interface Addressee {
  readonly link: ReplyLink;
  /** Called after each write that the system did not take in full, with the number of bytes that wait. */
  onBacklog(bytes: number): void;
  /** Whole messages that answer none of this connection's requests (MONITOR, PUBLISH); sent behind its replies. */
  pushed: Buffer[] | null;
  pushedBytes: number;
  readonly closing: boolean;
}

export interface ReplyLink {
  /** Hands bytes to the system. They must not change before they were taken. */
  write(bytes: Buffer): void;
  queuedBytes(): number;
  /** Closes once everything written has been taken. */
  end(): void;
  close(): void;
}

export class ReplyQueue {
  /** Bytes sent so far: INFO total_net_output_bytes. */
  sentBytes = 0;
  /** INFO total_writes_processed. */
  writes = 0;
  /** Called once, before anything is sent: it writes the turn's changes into the append-only file. */
  before: (() => void) | null = null;
  /** Called once, after `before` and before anything is sent: it writes the turn's changes to the replicas. */
  replicate: (() => void) | null = null;
  private readonly addressees: (Addressee | undefined)[] = [];
  private readonly ends: number[] = [];
  private readonly pushTargets: Addressee[] = [];
  private queued = 0;
  private armed = false; // endOfIteration will be called
  private handedOver = false; // a link keeps a part of the buffer
  private alone = false; // one client per turn: waiting for the end of it would only cost
  private quiet = 0; // turns in a row with one client
  private reads = 0;

  constructor(
    private readonly out: ReplyWriter,
    private readonly host: Pick<Host, 'endOfIteration'>,
  ) {}

  /** CONFIG RESETSTAT. */
  resetStatistics(): void {
    this.sentBytes = this.writes = 0;
  }

  /** Called when the replies to one read are complete: they are sent when the turn of the event loop ends. */
  flush(to: Addressee): void {
    const { out } = this;
    if (out.spilledBytes > 0) return this.sendSpilled(to);
    if (out.pos === out.from) return;
    if (this.alone && !this.armed && (++this.reads & PROBE) !== 0) return this.sendNow(to);
    this.queue(to);
    if (out.pos > SEND_AT) this.sendAll();
    else this.arm();
  }

  /** Sends all replies at once, including those to the current read. */
  sendNow(to: Addressee): void {
    if (this.out.spilledBytes > 0) this.sendSpilled(to);
    else if (this.queued > 0) {
      this.queue(to);
      this.sendAll();
    } else if (this.out.pos > 0) {
      this.send(to, 0, this.out.pos);
      this.restart();
    }
  }

  /** Sends long replies in the parts in which they were written, after all complete replies. */
  private sendSpilled(to: Addressee): void {
    const parts = this.out.takeSpilled();
    this.sendAll();
    for (const part of parts) this.write(to, part);
  }

  private queue(to: Addressee): void {
    const { out } = this;
    const last = this.queued - 1;
    if (last >= 0 && this.addressees[last] === to) this.ends[last] = out.pos;
    else {
      this.addressees[this.queued] = to;
      this.ends[this.queued++] = out.pos;
    }
    out.from = out.pos;
  }

  /** Sends a message that answers no request at the end of the turn, behind the replies. */
  push(to: Addressee, message: Buffer): void {
    if (to.pushed === null) {
      to.pushed = [];
      this.pushTargets.push(to);
    }
    const batchStart = to.pushed.push(message) - MERGE_COUNT;
    if (batchStart >= 0 && to.pushed[batchStart]!.length < SMALL_MESSAGE_BYTES)
      to.pushed.push(Buffer.concat(to.pushed.splice(batchStart)));
    to.pushedBytes += message.length;
    this.arm();
  }

  /** Puts messages that were pushed before in front of the replies, when the client is served. */
  pushFirst(to: Addressee): void {
    for (const message of to.pushed ?? []) this.out.rawBytes(message);
    to.pushed = null;
    to.pushedBytes = 0;
  }

  private arm(): void {
    if (this.armed) return;
    this.armed = true;
    this.host.endOfIteration(this.endOfIteration);
  }

  /** Sends all replies that are complete, then what was pushed. */
  sendAll(): void {
    const { addressees, ends, queued } = this;
    if (queued > 1) this.quiet = 0;
    this.queued = 0;
    for (let i = 0, start = 0; i < queued; i++) {
      const end = ends[i] as number;
      this.send(addressees[i] as Addressee, start, end);
      addressees[i] = undefined;
      start = end;
    }
    if (queued > 0) this.restart();
    if (this.pushTargets.length > 0) this.sendPushed();
  }

  private sendPushed(): void {
    for (const to of this.pushTargets) {
      const messages = to.pushed ?? [];
      to.pushed = null;
      to.pushedBytes = 0;
      if (messages.length > 0)
        this.write(to, messages.length === 1 ? (messages[0] as Buffer) : Buffer.concat(messages));
    }
    this.pushTargets.length = 0;
  }

  private readonly endOfIteration = (): void => {
    this.armed = false;
    this.quiet++;
    this.sendAll();
    this.alone = this.quiet > ALONE_AFTER;
  };

  private send(to: Addressee, start: number, end: number): void {
    if (start === end) return;
    const part = this.out.buf.subarray(start, end);
    if (to.link.queuedBytes() > 0)
      this.write(to, Buffer.from(part)); // a slow client already: an exact copy
    else if (this.write(to, part) > 0) this.handedOver = true;
  }

  /** Runs `before` and `replicate`. A part of the node that writes to a link by itself calls this first. */
  prepare(): void {
    const { before, replicate } = this;
    this.before = this.replicate = null;
    before?.();
    replicate?.();
  }

  private write(to: Addressee, bytes: Buffer): number {
    if (this.before !== null || this.replicate !== null) this.prepare();
    this.sentBytes += bytes.length;
    this.writes++;
    to.link.write(bytes);
    const waiting = to.link.queuedBytes();
    if (waiting > 0) to.onBacklog(waiting);
    return waiting;
  }

  /** Empties the buffer after all complete replies were sent; those to the current read move to the front. */
  private restart(): void {
    const { out } = this;
    const rest = out.pos - out.from;
    const open = rest > 0 && out.from > 0 ? Buffer.from(out.buf.subarray(out.from, out.pos)) : null;
    if (this.handedOver || out.buf.length > BASE_SIZE) {
      this.handedOver = false;
      out.replaceBuffer();
    }
    out.pos = out.from = 0;
    if (open !== null) out.rawBytes(open);
  }
}
