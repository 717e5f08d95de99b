/**
 * An outbound RESP2 or RESP3 connection, used by MIGRATE and the replica handshake.
 *
 * The state goes from `connecting` to `open` to `closed`. The connection never reconnects or retries a request.
 *
 * Each request's callback is called exactly once, in request order: with the reply, or with the ConnectionError that
 * closed the connection. Invalid or missing replies never cause an exception. The address determines whether TLS is
 * used.
 */
import type { ByteLink, Host, StreamAddress, Timer } from '../base/host.js';
import { afterSilence } from '../base/silence.js';
import { Pipeline } from './pipeline.js';
import { type Reply, ReplyParser } from './reply-parser.js';

const DEFAULT_MAX_REPLY_BYTES = 1024 * 1024;

/** The reason why a connection closed. Pending requests may or may not have been executed. */
export class ConnectionError {
  constructor(
    readonly kind: 'closed' | 'timeout' | 'protocol',
    /** The operation that was in progress when the connection closed. */
    readonly phase: 'connecting' | 'writing' | 'reading',
    /** The error message from the operating system or the parser, or '' if there is none. */
    readonly reason: string,
  ) {}
}

export type ReplyCallback = (reply: Reply | ConnectionError) => void;

export interface RespConnectionOptions {
  /** Whether to accept RESP3 replies. The caller is responsible for sending HELLO 3. Default: false. */
  readonly resp3?: boolean;
  /** The maximum size of one reply. A larger reply closes the connection. Default: 1 MiB. */
  readonly maxReplyBytes?: number;
  onConnect?(): void;
  /**
   * Receives RESP3 pushes, and replies that arrive while no request is pending, such as RESP2 Pub/Sub messages. Without
   * this handler they are protocol errors.
   */
  onPush?(message: Reply): void;
  /** Called once when the connection closes, after all pending requests have received the error. */
  onClose?(error: ConnectionError): void;
  /**
   * Receives the raw input in place of the reply parser. Use this if the peer also sends data that is not a reply. The
   * handler must pass replies to `parseReply`. The bytes are only valid during the call.
   */
  onData?(bytes: Buffer): void;
}

export class RespConnection {
  state: 'connecting' | 'open' | 'closed' = 'connecting';
  readonly link: ByteLink;
  private readonly requests = new Pipeline((bytes) => this.link.write(bytes));
  private readonly parser: ReplyParser;
  /**
   * The callbacks at index `answered` and above are still waiting for a reply. An index is used because calling `shift`
   * would take quadratic time for a long pipeline.
   */
  private callbacks: ReplyCallback[] = [];
  private answered = 0;
  private hasNewReplies = false;
  private error: ConnectionError | null = null;
  private timeoutMs = 0;
  private timer: Timer | null = null;
  /** The number of bytes in the link's write queue when the timer was started. */
  private queuedBefore = 0;

  constructor(
    private readonly host: Pick<Host, 'connect' | 'after' | 'endOfIteration'>,
    address: StreamAddress,
    private readonly options: RespConnectionOptions = {},
  ) {
    const { resp3 = false, maxReplyBytes = DEFAULT_MAX_REPLY_BYTES } = options;
    this.parser = new ReplyParser({ resp3, maxReplyBytes });
    this.link = host.connect(address, {
      onUp: () => this.onUp(),
      onBytes: (bytes) => this.onBytes(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)),
      onDown: (reason) => this.end(this.errorOf('closed', reason), false),
    });
  }

  get pendingCount(): number {
    return this.callbacks.length - this.answered;
  }

  get isInsideReply(): boolean {
    return this.parser.isInsideReply;
  }

  /**
   * Closes the connection if it makes no progress for `ms` milliseconds. Progress means that the connection is
   * established, a complete reply arrives, or the write queue shrinks. An idle connection does not time out. Default:
   * 0, which disables the timeout.
   */
  setTimeout(ms: number): void {
    this.timeoutMs = ms;
    this.restartTimer();
  }

  /**
   * Queues a request until the next `flush`. String arguments are encoded as latin1. Omit the callback for a command
   * such as SUBSCRIBE, whose output goes to `onPush`. If the connection is closed, the callback is called immediately
   * with the error.
   */
  send(args: readonly (string | Uint8Array)[], callback?: ReplyCallback): void {
    if (this.error !== null) return callback?.(this.error);
    if (callback !== undefined) this.callbacks.push(callback);
    this.requests.add(args);
  }

  /** Sends the queued requests. May be called before the connection is established. */
  flush(): void {
    if (this.error !== null) return;
    this.requests.flush();
    if (this.timer === null) this.restartTimer();
  }

  /** Closes the connection immediately and fails the pending requests. */
  close(): void {
    this.end(this.errorOf('closed', ''), true);
  }

  /**
   * Parses and delivers at most one reply, starting at offset `start`. Returns the offset of the first unconsumed byte.
   */
  parseReply(bytes: Buffer, start = 0): number {
    if (this.error !== null) return bytes.length;
    const result = this.parser.parse(bytes, start);
    if (result.kind === 'invalid') this.end(this.errorOf('protocol', result.reason), true);
    if (result.kind === 'invalid' || result.kind === 'incomplete') return bytes.length;
    if (result.kind === 'reply' && this.pendingCount > 0) this.nextCallback()(result.value);
    else if (this.options.onPush !== undefined) this.options.onPush(result.value);
    else this.end(this.errorOf('protocol', 'Protocol error, got a reply without a request'), true);
    return result.end;
  }

  private nextCallback(): ReplyCallback {
    const callback = this.callbacks[this.answered++];
    if (this.answered * 2 >= this.callbacks.length) {
      this.callbacks = this.callbacks.slice(this.answered);
      this.answered = 0;
    }
    this.hasNewReplies = true;
    return callback;
  }

  private onUp(): void {
    if (this.state !== 'connecting') return;
    this.state = 'open';
    this.options.onConnect?.();
    this.restartTimer();
  }

  private onBytes(bytes: Buffer): void {
    if (this.error !== null) return;
    if (this.options.onData !== undefined) this.options.onData(bytes);
    else for (let at = 0; at < bytes.length; ) at = this.parseReply(bytes, at);
    if (this.hasNewReplies) this.restartTimer();
    this.hasNewReplies = false;
  }

  private restartTimer(): void {
    this.timer?.cancel();
    this.timer = null;
    if (this.error !== null) return;
    this.queuedBefore = this.link.queuedBytes();
    if (this.timeoutMs > 0 && (this.state === 'connecting' || this.pendingCount > 0))
      this.timer = afterSilence(this.host, this.timeoutMs, () => this.onTimeout());
  }

  private onTimeout(): void {
    const queued = this.link.queuedBytes();
    if (queued > 0 && queued < this.queuedBefore) return this.restartTimer(); // the peer is reading, but slowly
    this.queuedBefore = queued;
    this.end(this.errorOf('timeout', ''), true);
  }

  private errorOf(kind: ConnectionError['kind'], reason: string): ConnectionError {
    if (this.state === 'connecting') return new ConnectionError(kind, 'connecting', reason);
    return new ConnectionError(kind, this.queuedBefore > 0 ? 'writing' : 'reading', reason);
  }

  private end(error: ConnectionError, closesLink: boolean): void {
    if (this.error !== null) return;
    this.error = error;
    this.state = 'closed';
    this.timer?.cancel();
    if (closesLink) this.link.close();
    while (this.pendingCount > 0) this.nextCallback()(error);
    this.options.onClose?.(error);
  }
}
