/**
 * From bytes to commands: every read of every client goes through here.
 *
 *   socket ──▶ shared read buffer ──▶ parser ──▶ up to 64 requests ──▶ read ahead ──▶ dispatcher ──▶ outbox
 *                                        └ the rest of a split command: a parser of the client's own
 *
 * HOT. One client's read is served to its end before the next one starts. bench: all
 */
import type { Dispatcher } from '../../commands/dispatch.js';
import { PROTOCOL_ERROR, type RequestLimits, RequestParser } from '../../resp/reader.js';
import type { Request } from '../../resp/request.js';
import { BufferPool } from '../../resp/spares.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { BaseClient } from './base-client.js';
import { UNLIMITED_BYTES } from './clients.js';
import type { ReplyQueue } from './reply-queue.js';
import type { ClientLimits } from './client-limits.js';

const READ_BUFFER = 64 * 1024;
/** Size from which on a request may take more memory than is always available (keyspace/arena.ts). */
const LONG_FROM = 1024 * 1024;
/** Replies of one read that pass this are sent before the read is finished. */
const FLUSH_AT = 192 * 1024;

export interface InputLimits extends RequestLimits {
  readonly clientQueryBufferLimit: number;
  readonly clientOutputBufferLimit: { readonly normal: { readonly hard: number } };
}

export interface RequestOwner<C extends BaseClient> {
  readonly dispatcher: Dispatcher<C>;
  execute(request: Request, client: C): void;
  /** Called before and after serving a request that may need more memory than the keyspace reserves. */
  servesLong(isLong: boolean): void;
  /** Called after a read in which at least one command ran. */
  hasServed(client: C): void;
  close(client: C): void;
}

export class RequestHandler<C extends BaseClient> {
  /** The buffer for every read: the host fills it from its start, then calls `received`. */
  readonly shared: Buffer = Buffer.allocUnsafeSlow(READ_BUFFER);
  /** INFO total_net_input_bytes. */
  receivedBytes = 0;
  /** INFO total_reads_processed. */
  reads = 0;
  /** Size of the read that is being served, with what was left of the one before. */
  presentBytes = 0;
  /** The client whose requests are being served. */
  served: C | null = null;
  /** Number of commands that had run before this read. */
  private ranBefore = 0;
  /** Buffers for requests that come in several reads, and for the stream of replication. */
  readonly spares = new BufferPool();
  private readonly parser: RequestParser;

  constructor(
    private readonly out: ReplyWriter,
    private readonly replyQueue: ReplyQueue,
    private readonly limits: InputLimits,
    private readonly clientLimits: ClientLimits<C>,
    private readonly owner: RequestOwner<C>,
  ) {
    this.parser = new RequestParser(this.shared, limits, this.spares);
    out.maySpill = (bytes) => this.served === null || clientLimits.mayHold(this.served, bytes);
    out.mayTake = (bytes) => clientLimits.mayTake(bytes);
    out.onNoMemory = () => this.served !== null && clientLimits.noMemory(this.served, 'its replies');
  }

  /** CONFIG RESETSTAT. */
  resetStatistics(): void {
    this.receivedBytes = this.reads = 0;
  }

  /** `length` bytes for this client stand at the start of `shared`; `now` is the wall clock in ms. */
  received(client: C, length: number): void {
    if (client.closing || client.gone) return;
    this.receivedBytes += length;
    this.reads++;
    const own = client.parser;
    if (own !== null) {
      const grown = own.roomFor(length);
      if (grown > LONG_FROM && !this.clientLimits.mayTake(grown))
        return this.clientLimits.noMemory(client, 'its request');
      if (!own.append(this.shared, length)) return this.clientLimits.queryBufferExceeded(client, own);
      if (client.waiting) return this.checkLimit(client, own);
      this.presentBytes = own.pendingBytes;
      this.runAll(client, own);
    } else if (client.waiting) {
      this.parser.feed(length);
      this.checkLimit(client, (client.parser = this.parser.carryOver()));
    } else {
      this.parser.feed(length);
      this.presentBytes = length;
      this.runAll(client, this.parser);
    }
  }

  /**
   * Lets a client go on: an answer that was written for it is sent, and the requests that it sent while it waited are
   * served.
   */
  resume(client: C): void {
    client.waiting = client.postponed = false;
    if (client.parser !== null && !client.closing) this.runAll(client, client.parser);
    else this.replyQueue.flush(client);
  }

  private runAll(client: C, parser: RequestParser): void {
    this.served = client;
    this.ranBefore = this.owner.dispatcher.processed;
    if (client.pushed !== null) this.replyQueue.pushFirst(client);
    const status = parser.pendingBytes < LONG_FROM ? this.serve(client, parser) : this.serveLong(client, parser);
    this.served = null;
    if (this.hasRunSome) this.owner.hasServed(client);
    if (client.gone) return this.abandon(parser);
    if (status === PROTOCOL_ERROR) {
      this.clientLimits.protocolError(client, parser);
      this.forget(client, parser);
    } else if (client.closing) this.forget(client, parser);
    else if (parser === this.parser) {
      if (!parser.idle) this.checkLimit(client, (client.parser = parser.carryOver()));
    } else if (parser.idle && !client.waiting) {
      client.parser = null;
      parser.release();
    } else this.checkLimit(client, parser);
    if (client.gone) return this.abandon(parser);
    this.replyQueue.flush(client);
    if (client.closing && !client.gone && !client.waiting) this.owner.close(client); // a suspended EXEC ends first
  }

  private serveLong(client: C, parser: RequestParser): number {
    this.owner.servesLong(true);
    try {
      return this.serve(client, parser);
    } finally {
      this.owner.servesLong(false);
    }
  }

  /** True if commands have run since the current read began; the one that is running does not count. */
  get hasRunSome(): boolean {
    return this.owner.dispatcher.processed !== this.ranBefore;
  }

  private abandon(parser: RequestParser): void {
    this.dropReplies();
    parser.reset();
  }

  /** Drops the replies to a client that is gone: no other client may get them. */
  dropReplies(): void {
    this.out.dropFrom(0);
    this.out.isTooMuch = false;
  }

  private forget(client: C, parser: RequestParser): void {
    client.closing = true;
    client.parser = null;
    parser.reset();
  }

  private checkLimit(client: C, parser: RequestParser): void {
    if (parser.unparsedBytes > this.limits.clientQueryBufferLimit)
      this.clientLimits.queryBufferExceeded(client, parser);
  }

  /** Runs all complete requests; returns the parser's status, or that it was stopped. */
  private serve(client: C, parser: RequestParser): number {
    const { owner, out } = this;
    const { dispatcher } = owner;
    const isLimited = !client.authenticated || this.limits.clientOutputBufferLimit.normal.hard > 0;
    const lookAt = isLimited ? UNLIMITED_BYTES : FLUSH_AT;
    for (;;) {
      parser.unauthenticated = !client.authenticated;
      const n = parser.batch();
      dispatcher.prepare(parser.reqs, n, client);
      for (let k = 0; k < n; k++) {
        owner.execute(parser.reqs[k]!, client);
        if (out.pos + out.spilledBytes > lookAt && !client.gone) this.easeOutput(client);
        if (client.waiting || client.closing || client.gone) {
          parser.takeBack(client.postponed ? k : k + 1);
          dispatcher.flushTimings();
          return parser.status;
        }
      }
      if (parser.status === 1) continue;
      dispatcher.flushTimings(); // not for each batch: an inline request is one by itself, and quicker than the clock
      return parser.status;
    }
  }

  /** Long replies leave before the read is finished, except where a limit holds: all of them count then. */
  private easeOutput(client: C): void {
    const { out } = this;
    if (client.authenticated && this.limits.clientOutputBufferLimit.normal.hard === 0) this.replyQueue.sendNow(client);
    else if (out.mark() > UNLIMITED_BYTES) this.clientLimits.mayHold(client, out.mark());
  }
}
