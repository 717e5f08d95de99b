/**
 * A connection for bulk transfers. Unlike `Connection`, it has one promise per batch of replies, and it can write a
 * large reply to a temporary file as it arrives.
 *
 * HOT path (benchmark: copy).
 */
import { connect, type Socket } from 'node:net';
import { ReplyError } from '../../resp/reply-parser.js';
import { type ClientAddress, withoutArguments } from '../net/connection.js';
import type { Credentials } from '../doctor/connect.js';
import { formatAddress } from '../doctor/server-report.js';
import { openSecurely, TlsError } from '../tls/secure.js';
import { UserError } from '../user-error.js';
import { within } from '../wait.js';
import { type Argument, encodeCommand } from '../net/batch.js';
import { SPOOL_ABOVE_BYTES, Spool } from '../net/spool.js';

/** A simple string is a string, and a bulk string is a Buffer or a Spool. */
export type Reply = string | number | null | Buffer | Spool | ReplyError | Reply[];

/** A failure that may pass, such as a lost connection or a failover. `copy --follow` starts a new session after it. */
export class Interrupted extends UserError {}

const CONNECT_TIMEOUT_MS = 10_000;
/** The time for which a server may be silent while it owes a reply. It equals the default of repl-timeout. */
const SILENCE_TIMEOUT_MS = 60_000;
const MAX_LINE_BYTES = 1 << 20;
const TRANSIENT_ERRORS = /^(LOADING|BUSY|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|READONLY|NOMASTERLINK|REDIRECT) /;
const NO_BYTES = Buffer.alloc(0);

interface Exchange {
  readonly bytes: number;
  readonly count: number;
  readonly spools: boolean;
  readonly replies: Reply[];
  resolve(replies: Reply[]): void;
  reject(error: Error): void;
}

export class Link {
  readonly name: string;
  /** Called once if the connection fails. `close` does not call it. */
  onLost: (error: Error) => void = () => {};
  private lost: Error | null = null;
  private readonly exchanges: Exchange[] = [];
  /** The parser's state: an incomplete line, the open arrays, and a bulk string with the bytes that it still lacks. */
  private rest: Buffer = NO_BYTES;
  private readonly arrays: { readonly items: Reply[]; readonly length: number }[] = [];
  private bulk: Buffer[] | Spool | null = null;
  private bulkLeft = 0;

  private constructor(
    readonly address: ClientAddress,
    private readonly socket: Socket,
  ) {
    this.name = formatAddress(address);
    socket.setNoDelay(true).setKeepAlive(true, 15_000).setTimeout(SILENCE_TIMEOUT_MS);
    socket.on('data', (chunk) => this.receive(chunk));
    socket.on('timeout', () => this.exchanges.length > 0 && this.fail('no reply for a minute'));
    socket.on('error', (error) => this.fail(error.message, TlsError.of(error)));
    socket.on('close', () => this.fail('the connection was closed'));
  }

  static async open(address: ClientAddress, { user, password, tls }: Credentials): Promise<Link> {
    const attempt = tls === null ? connected(address) : openSecurely(address, tls);
    const socket = await within(CONNECT_TIMEOUT_MS, attempt).catch((error: Error) => {
      const message = `Cannot connect to ${formatAddress(address)}: ${error.message}`;
      throw error instanceof TlsError ? new UserError(message) : new Interrupted(message);
    });
    if (socket === null) {
      attempt.then((late) => late.destroy()).catch(() => {});
      throw new Interrupted(`Cannot connect to ${formatAddress(address)}: the connection timed out`);
    }
    const link = new Link(address, socket);
    if (password === null && user === null) return link;
    const login = [...(user === null ? [] : [user]), password ?? ''].map((text) => Buffer.from(text));
    await link.call('AUTH', ...login).catch((error) => {
      link.close();
      throw error;
    });
    return link;
  }

  /** Sends encoded commands and returns their `count` replies. The caller must close every Spool among them. */
  exchange(bytes: Uint8Array, count: number, spools = false): Promise<Reply[]> {
    if (this.lost !== null) return Promise.reject(this.lost);
    return new Promise((resolve, reject) => {
      this.exchanges.push({ bytes: bytes.length, count, spools, replies: [], resolve, reject });
      this.socket.write(bytes);
    });
  }

  /** The size and the number of the commands that await their replies. */
  get unanswered(): { bytes: number; commands: number } {
    return {
      bytes: this.exchanges.reduce((sum, { bytes }) => sum + bytes, 0),
      commands: this.exchanges.reduce((sum, { count, replies }) => sum + count - replies.length, 0),
    };
  }

  /** Returns an error reply as a value. */
  async ask(...args: Argument[]): Promise<Reply> {
    return (await this.exchange(encodeCommand(args), 1))[0] ?? null;
  }

  /** Throws on an error reply. The message names the command, but none of its arguments. */
  async call(...args: Argument[]): Promise<Reply> {
    const reply = await this.ask(...args);
    if (reply instanceof ReplyError) throw errorOf(`${this.name} refused ${args[0]}`, reply);
    return reply;
  }

  /** Returns the fields of an INFO section. */
  async info(section: string): Promise<Map<string, string>> {
    return parseInfo(await this.call('INFO', section));
  }

  /** Gives the socket to the caller, for a protocol other than request and reply. */
  detach(): Socket {
    return this.socket.removeAllListeners('data').pause();
  }

  close(): void {
    this.onLost = () => {};
    this.fail('the connection was closed');
  }

  private fail(reason: string, cause: Error | null = null): void {
    if (this.lost !== null) return;
    this.lost = cause ?? new Interrupted(`${this.name}: ${reason}`);
    this.socket.destroy();
    if (this.bulk instanceof Spool) this.bulk.close();
    for (const exchange of this.exchanges.splice(0)) {
      releaseAll(exchange.replies);
      exchange.reject(this.lost);
    }
    this.onLost(this.lost);
  }

  private receive(chunk: Buffer): void {
    try {
      const bytes = this.rest.length === 0 ? chunk : Buffer.concat([this.rest, chunk]);
      let at = 0;
      for (let before = -1; at < bytes.length && at !== before && this.lost === null; ) {
        before = at;
        at = this.bulk === null ? this.readLine(bytes, at) : this.readBulk(this.bulk, bytes, at);
      }
      this.rest = bytes.subarray(at);
      if (this.rest.length > MAX_LINE_BYTES) this.fail('the reply is not valid RESP');
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      this.fail(error.message, error); // the temporary file cannot be written
    }
  }

  /** Returns the position after the line, or `at` if the line is incomplete. */
  private readLine(bytes: Buffer, at: number): number {
    const type = bytes[at];
    if (type === 43 && bytes[at + 4] === 10 && bytes[at + 1] === 79 && bytes[at + 2] === 75) {
      this.deliver('OK');
      return at + 5;
    }
    const end = bytes.indexOf(10, at);
    if (end < 0) return at;
    const text = bytes.toString('latin1', at + 1, end - 1);
    const n = Number(text);
    if (type === 43) this.deliver(text);
    else if (type === 45) this.deliver(new ReplyError(text));
    else if (!Number.isInteger(n) || (type !== 58 && type !== 36 && type !== 42))
      this.fail('the reply is not valid RESP');
    else if (type === 58) this.deliver(n);
    else if (n < 0) this.deliver(null);
    else if (type === 36) {
      this.bulk = n > SPOOL_ABOVE_BYTES && this.exchanges[0]?.spools ? new Spool() : [];
      this.bulkLeft = n + 2;
    } else if (n === 0) this.deliver([]);
    else this.arrays.push({ items: [], length: n });
    return end + 1;
  }

  private readBulk(bulk: Buffer[] | Spool, bytes: Buffer, at: number): number {
    const n = Math.min(this.bulkLeft, bytes.length - at);
    const data = bytes.subarray(at, at + Math.max(0, Math.min(n, this.bulkLeft - 2)));
    if (bulk instanceof Spool) bulk.append(data);
    else bulk.push(data);
    this.bulkLeft -= n;
    if (this.bulkLeft === 0) {
      this.bulk = null;
      this.deliver(bulk instanceof Spool ? bulk : bulk.length === 1 ? data : Buffer.concat(bulk));
    }
    return at + n;
  }

  private deliver(reply: Reply): void {
    let value = reply;
    for (let array = this.arrays.at(-1); array !== undefined; array = this.arrays.at(-1)) {
      if (array.items.push(value) < array.length) return;
      value = array.items;
      this.arrays.pop();
    }
    const exchange = this.exchanges[0];
    if (exchange === undefined) return this.fail(value instanceof ReplyError ? value.text : 'an unexpected reply');
    if (exchange.replies.push(value) < exchange.count) return;
    this.exchanges.shift();
    exchange.resolve(exchange.replies);
  }
}

export function isTransient(error: ReplyError): boolean {
  return TRANSIENT_ERRORS.test(error.text);
}

/** Converts an error reply to an exception. `what` names the server and the request. */
export function errorOf(what: string, reply: ReplyError): UserError {
  const message = `${what}: ${withoutArguments(reply)}`;
  return isTransient(reply) ? new Interrupted(message) : new UserError(message);
}

export function parseInfo(reply: Reply | undefined): Map<string, string> {
  const lines = String(reply).split('\r\n');
  return new Map(
    lines.map((line) => [line.slice(0, Math.max(0, line.indexOf(':'))), line.slice(line.indexOf(':') + 1)]),
  );
}

export function arrayOf(reply: Reply | undefined): Reply[] {
  return Array.isArray(reply) ? reply : [];
}

/** Closes every temporary file in a reply. */
export function releaseAll(reply: Reply | undefined): void {
  if (reply instanceof Spool) reply.close();
  else if (Array.isArray(reply)) reply.forEach(releaseAll);
}

function connected({ host, port }: ClientAddress): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port }, () => resolve(socket)).once('error', reject);
  });
}
