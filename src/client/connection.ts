/**
 * The connection of every tool to one server, with optional TLS and a login. It pipelines requests, never reconnects
 * and never repeats a request whose reply was lost. Losing the connection rejects all pending requests.
 *
 *   ask        one command; an error reply is a value
 *   call       one command; an error reply is thrown
 *   exchange   a batch of encoded commands, with one promise for all replies
 *   detach     ends the decoding; the caller then pulls bytes with `read`, for a replication stream or RESP3
 */
import type { Timer } from '../base/host.js';
import { OWN_CONNECTION_MARK, RENAMES_FIELD, SERVICE_FIELD } from '../base/services/own-connection.js';
import type { Address } from '../parsers/address.js';
import { type Fields, parseInfo } from '../parsers/info.js';
import { encodeRequest } from '../resp/encode-request.js';
import { type Reply, ReplyError } from '../resp/reply-parser.js';
import { type Tls, TlsError } from './tls.js';
import { UserError } from '../system/user-error.js';
import {
  type ClientHost,
  labelOf,
  REAL_HOST,
  runningMsOf,
  type ServerAddress,
  sleep,
  type Transport,
} from './client-host.js';
import { errorOf, Interrupted, NoReply, NotRedisError } from './errors.js';
import { ReplyDecoder, releaseAll, type SpooledReply } from './reply-decoder.js';

/** The password and TLS settings for a node. Without a user, the default user logs in. */
export interface Login {
  readonly user?: string | null;
  readonly password: string | null;
  readonly tls: Tls | null;
  /** True for a node that sextet has launched, or that imitates a managed service. See `markAsOwn`. */
  readonly hasService?: boolean;
  /** Goes before everything else, to name the connection's opener (faults/openers.ts). */
  readonly mark?: string;
  /** True if the tool stands in for a user's client, such as redis-cli, so that such a node's rules must bind it. */
  readonly isUserClient?: boolean;
}

export interface Credentials extends Login {
  readonly user: string | null;
}

export interface ConnectionOptions<Where extends ServerAddress = ServerAddress> {
  readonly host?: ClientHost;
  /** The time for which the server may be silent or loading while it owes a reply. Default: no limit. */
  readonly silenceMs?: number;
  /**
   * The deadline for every step up to a usable connection: TCP, TLS, the login and `prepare`. The connection closes
   * when it passes. Default: 10 seconds.
   */
  readonly connectTimeoutMs?: number;
  /** The first requests, such as a check of the server's identity. The connection closes if this rejects. */
  prepare?(connection: Connection<Where>): Promise<unknown>;
}

/** A string is sent as UTF-8. */
type Argument = string | number | Uint8Array;

interface Exchange {
  readonly bytes: number;
  readonly count: number;
  readonly spools: boolean;
  readonly replies: SpooledReply[];
  resolve(replies: SpooledReply[]): void;
  reject(error: Error): void;
}

/** The reason in the error of a connection that either side has closed. */
export const CLOSED = 'the connection was closed';
const TIMED_OUT = 'the connection timed out';
const CONNECT_TIMEOUT_MS = 10_000;
/** The retry interval after -LOADING. A replica usually loads its primary's snapshot within milliseconds. */
const LOADING_RETRY_MS = 20;

export class Connection<Where extends ServerAddress = Address> {
  /** The address, for messages. */
  readonly name: string;
  readonly host: ClientHost;
  /** The expiry time of the server's certificate, or null without TLS. */
  certificateExpiresAt: number | null = null;
  /** True once the server has sent anything. */
  hasReplied = false;
  /** True if the server has no password, and has therefore refused the login. */
  needsNoLogin = false;
  /** See `markAsOwn`. */
  isMarked = false;
  /** Receives messages that are not replies to a command, such as MONITOR output. */
  onMessage: ((message: Reply) => void) | null = null;
  /** Receives the raw bytes before they are parsed. */
  onBytes: (bytes: Buffer) => void = () => {};
  /** Called once if the connection fails. `close` does not call it. */
  onLost: (error: Error) => void = () => {};
  private lost: Error | null = null;
  private readonly transport: Transport;
  private readonly decoder = new ReplyDecoder({
    onReply: (reply) => this.deliver(reply),
    spools: () => this.exchanges[0]?.spools === true,
  });
  private readonly exchanges: Exchange[] = [];
  /** After `detach`: the chunks that have not been read, and the caller that waits for one. */
  private unread: Buffer[] | null = null;
  private wakeReader: (() => void) | null = null;
  private silenceMs: number;
  private readonly deadline: Timer | null;
  private timer: Timer | null = null;
  private heardAt = 0;
  private isUp = false;
  private pendingMark = '';

  private constructor(
    readonly address: Where,
    readonly tls: Tls | null,
    {
      host = REAL_HOST,
      silenceMs = Number.POSITIVE_INFINITY,
      connectTimeoutMs = CONNECT_TIMEOUT_MS,
    }: Omit<ConnectionOptions, 'prepare'>,
    onUp: () => void,
  ) {
    this.name = labelOf(address);
    this.host = host;
    this.silenceMs = silenceMs;
    this.transport = host.dial(address, tls, {
      onUp: (certificateExpiresAt) => {
        Object.assign(this, { isUp: true, certificateExpiresAt });
        onUp();
      },
      onBytes: (bytes) => this.receive(bytes),
      onDown: (error) => this.onDown(error),
    });
    const expire = (): void =>
      this.isUp ? this.fail(new NoReply(this.name, connectTimeoutMs)) : this.onDown(new Error(TIMED_OUT));
    this.deadline = Number.isFinite(connectTimeoutMs) ? host.after(connectTimeoutMs, expire) : null;
  }

  /** Connects without authenticating. Rejects with a `TlsError` if TLS is the cause, and else with `Interrupted`. */
  static async reach<Where extends ServerAddress>(
    address: Where,
    tls: Tls | null,
    options: ConnectionOptions<Where> = {},
  ): Promise<Connection<Where>> {
    const connection = await new Promise<Connection<Where>>((resolve, reject) => {
      const opening: Connection<Where> = new Connection(address, tls, options, () => resolve(opening));
      opening.onLost = reject;
    });
    try {
      await options.prepare?.(connection);
    } catch (error) {
      connection.close();
      throw error;
    }
    connection.deadline?.cancel();
    return connection;
  }

  /** Connects and authenticates. Also rejects if the password is wrong. */
  static open(address: Address, login: Login | null, options: ConnectionOptions<Address> = {}): Promise<Connection> {
    const auth = login && authArguments(login);
    return Connection.reach(address, login?.tls ?? null, {
      ...options,
      async prepare(connection) {
        connection.markAsOwn(login);
        if (auth !== null) await connection.call('AUTH', ...auth);
        await options.prepare?.(connection);
      },
    });
  }

  /** Exempts the connection from a service's rules and from faults, if the login asks for that. Call it first. */
  markAsOwn(login: Login | null): void {
    this.isMarked = login?.hasService === true;
    this.pendingMark = (login?.mark ?? '') + (this.isMarked ? OWN_CONNECTION_MARK : '');
  }

  /** Sets or changes the option `silenceMs`. */
  limitSilence(ms: number): void {
    this.silenceMs = ms;
    this.timer?.cancel();
    this.watchSilence();
  }

  get isLost(): boolean {
    return this.lost !== null;
  }

  /** How long the server has sent nothing although it owes a reply. */
  get silentMs(): number {
    return this.exchanges.length === 0 ? 0 : runningMsOf(this.host) - this.heardAt;
  }

  /** The size and the number of the commands that await their replies. */
  get unanswered(): { bytes: number; commands: number } {
    return {
      bytes: this.exchanges.reduce((sum, { bytes }) => sum + bytes, 0),
      commands: this.exchanges.reduce((sum, { count, replies }) => sum + count - replies.length, 0),
    };
  }

  /** Lets the process exit while the connection is open. */
  unref(): void {
    this.transport.unref();
  }

  /** Sends encoded commands and returns their `count` replies. The caller must close every Spool among them. */
  exchange(bytes: Uint8Array, count: number, spools = false): Promise<SpooledReply[]> {
    if (this.lost !== null) return Promise.reject(this.lost);
    return new Promise((resolve, reject) => {
      if (this.exchanges.push({ bytes: bytes.length, count, spools, replies: [], resolve, reject }) === 1)
        this.heardAt = runningMsOf(this.host);
      if (this.timer === null && Number.isFinite(this.silenceMs)) this.watchSilence();
      this.write(bytes);
    });
  }

  async ask(...args: Argument[]): Promise<Reply> {
    return (await this.exchange(encode(args), 1))[0] as Reply;
  }

  /**
   * Sends a command and retries while the node replies -LOADING. Throws on any other error reply. The message has no
   * binary argument, which may be a user's data, and no argument of AUTH.
   */
  async call(...args: Argument[]): Promise<Reply> {
    const deadline = runningMsOf(this.host) + this.silenceMs;
    let reply = await this.ask(...args);
    while (reply instanceof ReplyError && reply.code === 'LOADING' && runningMsOf(this.host) < deadline) {
      await sleep(this.host, LOADING_RETRY_MS);
      reply = await this.ask(...args);
    }
    if (!(reply instanceof ReplyError)) return reply;
    const shown = args.filter((arg, i) => i === 0 || (typeof arg !== 'object' && args[0] !== 'AUTH'));
    throw errorOf(`${this.name} refused ${shown.join(' ')}`, reply);
  }

  /** Sends a command and returns its string reply. */
  async text(...args: Argument[]): Promise<string> {
    const reply = await this.call(...args);
    if (!Buffer.isBuffer(reply)) throw new UserError(`${this.name} sent a non-string reply to ${args.join(' ')}`);
    return reply.toString();
  }

  async info(section: string): Promise<Fields> {
    return parseInfo(await this.text('INFO', section));
  }

  /** Sends a command whose output goes to `onMessage` or to `read`. */
  send(args: readonly Argument[]): void {
    this.write(encode(args));
  }

  /** Sends bytes that have no pending request. `onWritten` is also called if the connection is lost. */
  write(bytes: Uint8Array, onWritten?: () => void): void {
    if (this.lost !== null) return onWritten?.();
    const output = this.pendingMark === '' ? bytes : Buffer.concat([Buffer.from(this.pendingMark), bytes]);
    this.pendingMark = '';
    this.transport.write(output, onWritten);
  }

  /** Stops the delivery of messages, so that the server holds them. */
  setPaused(isPaused: boolean): void {
    if (isPaused) this.transport.pauseReading();
    else this.transport.resumeReading();
  }

  /** From now on, the input is not decoded, and arrives no faster than `read` is called. No request may be pending. */
  detach(): void {
    this.unread = [];
  }

  /** Returns the next bytes after `detach`. Rejects once the connection is lost and all its bytes have been read. */
  async read(): Promise<Buffer> {
    for (;;) {
      const chunk = this.unread?.shift();
      if (chunk !== undefined) return chunk;
      if (this.lost !== null) throw this.lost;
      this.transport.resumeReading();
      await new Promise<void>((resolve) => (this.wakeReader = resolve));
    }
  }

  /** Gives back bytes that `read` has returned, for its next call. */
  unshift(bytes: Buffer): void {
    if (bytes.length > 0) this.unread?.unshift(bytes);
  }

  close(reason = CLOSED): void {
    this.onLost = () => {};
    this.unread &&= [];
    this.fail(new Interrupted(`${this.name}: ${reason}`));
  }

  private receive(bytes: Buffer): void {
    if (this.lost !== null) return;
    const foreign = this.hasReplied ? null : NotRedisError.of(this.name, bytes);
    this.hasReplied = true;
    if (foreign !== null) return this.fail(foreign);
    this.heardAt = runningMsOf(this.host);
    this.onBytes(bytes);
    if (this.unread !== null) {
      if (this.unread.push(bytes) > 1) this.transport.pauseReading();
      return this.wakeReader?.();
    }
    try {
      if (!this.decoder.feed(bytes)) this.fail(new Interrupted(`${this.name}: the reply is not valid RESP`));
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      this.fail(error); // the temporary file cannot be written
    }
  }

  private deliver(reply: SpooledReply): void {
    const exchange = this.exchanges[0];
    if (exchange !== undefined) {
      if (exchange.replies.push(reply) === exchange.count) this.exchanges.shift()?.resolve(exchange.replies);
    } else if (this.onMessage !== null) this.onMessage(reply as Reply);
    // A server that refuses a client, for example in protected mode, says why before it is asked anything.
    else if (reply instanceof ReplyError) this.fail(new Interrupted(`${this.name}: ${reply.text}`));
  }

  private watchSilence(): void {
    const leftMs = this.heardAt + this.silenceMs - runningMsOf(this.host);
    this.timer = null;
    if (this.exchanges.length === 0) return;
    if (leftMs > 0) this.timer = this.host.after(leftMs, () => this.watchSilence());
    else this.fail(new NoReply(this.name, this.silenceMs));
  }

  private onDown(error: Error | null): void {
    const prefix = this.isUp ? this.name : `Cannot connect to ${this.name}`;
    if (error instanceof TlsError) return this.fail(new TlsError(error.kind, `${prefix}: ${error.message}`));
    const isRefused = (error as NodeJS.ErrnoException | null)?.code === 'ECONNREFUSED';
    // A Node.js server verifies the client certificate after the handshake, and rejects it by closing the connection
    // without an alert. A refused connection has reached no server, even if nock has reported a handshake.
    if (this.isUp && !this.hasReplied && this.tls?.hasCertificate && !isRefused)
      return this.fail(new TlsError('refuses the certificate', `${this.name} closed the connection without a reply`));
    const reason = error?.message ?? CLOSED;
    this.fail(new Interrupted(`${prefix}: ${reason}`, error === null ? {} : { cause: error }));
  }

  private fail(error: Error): void {
    if (this.lost !== null) return;
    this.lost = error;
    this.deadline?.cancel();
    this.timer?.cancel();
    this.transport.close();
    this.decoder.stop();
    for (const exchange of this.exchanges.splice(0)) {
      releaseAll(exchange.replies);
      exchange.reject(error);
    }
    this.wakeReader?.();
    this.onLost(error);
  }
}

/** True if a tool must connect again with `hasService`, because INFO shows that a service's rules bind it. */
export function needsMark({ hasService, isUserClient }: Login, info: Fields): boolean {
  return !hasService && !isUserClient && (info.has(SERVICE_FIELD) || info.has(RENAMES_FIELD));
}

/** Returns the arguments of AUTH, or null if there is no need to log in. */
export function authArguments({ user = null, password }: Login): string[] | null {
  if (user === null) return password === null ? null : [password];
  return [user, password ?? ''];
}

function encode(args: readonly Argument[]): Buffer {
  return encodeRequest(args.map((arg) => (typeof arg === 'number' ? String(arg) : arg)));
}
