/**
 * Parses the data received from clients and executes the commands in it.
 *
 *   socket ──▶ shared read buffer ──▶ parser ──▶ up to 64 requests ──▶ prefetch ──▶ dispatcher ──▶ reply queue
 *                                        └ an incomplete request moves to the client's own parser
 *
 * HOT path (benchmarks: all). The data from one socket read is fully processed before the next read starts.
 */
import type { Profile } from '../../base/profiles.js';
import type { Dispatcher } from '../../commands/dispatch.js';
import { PROTOCOL_ERROR, type RequestLimits, RequestParser } from '../../resp/reader.js';
import type { Request } from '../../resp/request.js';
import { BufferPool } from '../../resp/buffer-pool.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { BaseClient } from './base-client.js';
import { STATIC_REPLY_BYTES } from './clients.js';
import type { ReplyQueue } from './reply-queue.js';
import type { ClientLimits } from './client-limits.js';

const READ_BUFFER_BYTES = 64 * 1024;
/** A request of this size may need more memory than the keyspace keeps in reserve (keyspace/arena.ts). */
const LARGE_REQUEST_BYTES = 1024 * 1024;
/** If the pending replies exceed this size, they are sent before the remaining pipelined requests are executed. */
const FLUSH_THRESHOLD = 192 * 1024;

export interface InputLimits extends RequestLimits {
  readonly profile?: Profile;
  readonly clientQueryBufferLimit: number;
  readonly clientOutputBufferLimit: { readonly normal: { readonly hard: number } };
}

export interface RequestOwner<C extends BaseClient> {
  readonly dispatcher: Dispatcher<C>;
  execute(request: Request, client: C): void;
  /** Called before and after serving a request that may need more memory than the keyspace reserves. */
  setLargeRequest(isLarge: boolean): void;
  /** Called after a socket read in which at least one command ran. */
  afterCommands(client: C): void;
  close(client: C): void;
  ended(client: C): void;
  disconnected(client: C): void;
}

export class RequestHandler<C extends BaseClient> {
  /** The read buffer shared by all clients. The transport fills it from offset 0 and then calls `received`. */
  readonly readBuffer: Buffer = Buffer.allocUnsafeSlow(READ_BUFFER_BYTES);
  /** The number of bytes read from clients (part of `total_net_input_bytes` in INFO). */
  receivedBytes = 0;
  /** The number of socket reads (`total_reads_processed` in INFO). */
  reads = 0;
  /** The number of times that a client's commands ran, the number of those commands, and their duration. */
  readonly pipelines = { count: 0, commands: 0, ms: 0 };
  /** The number of input bytes being processed, including any left over from the client's previous socket read. */
  currentReadBytes = 0;
  /** The client whose requests are being served. */
  currentClient: C | null = null;
  /** The number of processed commands when the current socket read began. */
  private processedBefore = 0;
  /** Reusable buffers for requests that span several socket reads, and for the replication stream. */
  readonly bufferPool = new BufferPool();
  private readonly parser: RequestParser;

  constructor(
    private readonly out: ReplyWriter,
    private readonly replyQueue: ReplyQueue,
    private readonly limits: InputLimits,
    private readonly clientLimits: ClientLimits<C>,
    private readonly owner: RequestOwner<C>,
  ) {
    this.parser = new RequestParser(this.readBuffer, limits, this.bufferPool);
    out.maySpill = (bytes) => this.currentClient === null || clientLimits.checkOutput(this.currentClient, bytes);
    out.canAllocate = (bytes) => clientLimits.canAllocate(bytes);
    out.onOutOfMemory = () =>
      this.currentClient !== null && clientLimits.outOfMemory(this.currentClient, 'its replies');
  }

  resetStatistics(): void {
    this.receivedBytes = this.reads = 0;
    Object.assign(this.pipelines, { count: 0, commands: 0, ms: 0 });
  }

  /** Processes `length` bytes received from the client. The bytes are at the start of `readBuffer`. */
  received(client: C, length: number): void {
    if (client.closing || client.gone) return;
    this.receivedBytes += length;
    this.reads++;
    client.receivedBytes += length;
    client.readCount++;
    const own = client.parser;
    if (own !== null) {
      const grown = own.capacityFor(length);
      if (grown > LARGE_REQUEST_BYTES && !this.clientLimits.canAllocate(grown))
        return this.clientLimits.outOfMemory(client, 'its request');
      if (!own.append(this.readBuffer, length)) return this.clientLimits.queryBufferExceeded(client, own);
      if (client.waiting || this.limits.profile?.limitsWholeRequest) this.checkLimit(client, own);
      if (client.waiting || client.gone) return;
      this.currentReadBytes = own.pendingBytes;
      this.runAll(client, own);
    } else if (client.waiting) {
      this.parser.feed(length);
      this.checkLimit(client, (client.parser = this.parser.carryOver()));
    } else {
      this.parser.feed(length);
      this.currentReadBytes = length;
      this.runAll(client, this.parser);
    }
  }

  /** Unblocks a client: queues the reply that was written for it and serves the requests it sent while blocked. */
  resume(client: C): void {
    client.waiting = client.postponed = client.isHeld = false;
    if (client.parser !== null && !client.closing) this.runAll(client, client.parser);
    else this.replyQueue.flush(client);
    if (client.deferredEnd !== null && !client.gone) this.owner[client.deferredEnd](client);
  }

  private runAll(client: C, parser: RequestParser): void {
    this.currentClient = client;
    this.processedBefore = this.owner.dispatcher.processed;
    const beganAt = this.owner.dispatcher.startedMs;
    if (client.pushed !== null) this.replyQueue.inlinePushes(client);
    const status =
      parser.pendingBytes < LARGE_REQUEST_BYTES ? this.serve(client, parser) : this.serveLarge(client, parser);
    this.currentClient = null;
    if (this.hasRunCommands) this.afterCommands(client, beganAt);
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
    // A suspended EXEC must finish before the client is closed.
    if (client.closing && !client.gone && !client.waiting) this.owner.close(client);
  }

  private afterCommands(client: C, beganAt: number): void {
    const { pipelines, commandsInRead } = this;
    client.commandCount += commandsInRead;
    pipelines.count++;
    pipelines.commands += commandsInRead;
    pipelines.ms += this.owner.dispatcher.startedMs - beganAt; // the dispatcher read the clock after the last command
    this.owner.afterCommands(client);
  }

  private serveLarge(client: C, parser: RequestParser): number {
    this.owner.setLargeRequest(true);
    try {
      return this.serve(client, parser);
    } finally {
      this.owner.setLargeRequest(false);
    }
  }

  /** Whether a command has completed since the current socket read began. */
  get hasRunCommands(): boolean {
    return this.owner.dispatcher.processed !== this.processedBefore;
  }

  /** The number of commands that have completed since the current socket read began. */
  get commandsInRead(): number {
    return Math.max(0, this.owner.dispatcher.processed - this.processedBefore); // CONFIG RESETSTAT lowers the total
  }

  private abandon(parser: RequestParser): void {
    this.dropReplies();
    parser.reset();
  }

  /** Discards the replies to a disconnected client, so that the next client does not receive them. */
  dropReplies(): void {
    this.out.dropFrom(0);
    this.out.isOverLimit = false;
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

  /** Runs the complete requests until the client blocks or closes. Returns the parser's status. */
  private serve(client: C, parser: RequestParser): number {
    const { owner, out } = this;
    const { dispatcher } = owner;
    const isLimited = !client.authenticated || this.limits.clientOutputBufferLimit.normal.hard > 0;
    const threshold = isLimited ? STATIC_REPLY_BYTES : FLUSH_THRESHOLD;
    for (;;) {
      parser.unauthenticated = !client.authenticated;
      const n = parser.batch();
      dispatcher.prepare(parser.reqs, n, client);
      for (let k = 0; k < n; k++) {
        owner.execute(parser.reqs[k]!, client);
        if (out.pos + out.spilledBytes > threshold && !client.gone) this.onLargeOutput(client);
        if (client.waiting || client.closing || client.gone) {
          parser.rewind(client.postponed ? k : k + 1);
          dispatcher.flushTimings();
          return parser.status;
        }
      }
      if (parser.status === 1) continue;
      // Timings are flushed once per socket read, not per batch. Each inline request is its own batch, and executing it
      // costs less than reading the clock.
      dispatcher.flushTimings();
      return parser.status;
    }
  }

  /**
   * Called when the buffered replies grow large. Sends them early, unless an output limit applies, in which case their
   * total size is checked against the limit.
   */
  private onLargeOutput(client: C): void {
    const { out } = this;
    if (client.authenticated && this.limits.clientOutputBufferLimit.normal.hard === 0) this.replyQueue.sendNow(client);
    else if (out.mark() > STATIC_REPLY_BYTES) this.clientLimits.checkOutput(client, out.mark());
  }
}
