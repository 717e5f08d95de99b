/**
 * A minimal pipelining client for one node, with optional TLS.
 *
 * `ask` returns error replies as values. `text` and `call` throw them, and are meant for commands that succeed on a
 * healthy node. Losing the connection rejects all pending requests.
 */
import { connect, type Socket } from 'node:net';
import { encodeRequest, type Reply, ReplyError, ReplyReader } from '../../resp/reply-reader.js';
import { certificateExpiryOf, openSecurely, type Tls, TlsError } from '../tls/secure.js';
import { UserError } from '../user-error.js';
import { pause } from '../wait.js';

/** The retry interval after -LOADING. A replica usually loads its primary's snapshot within milliseconds. */
const LOADING_RETRY_MS = 20;

export interface ClientAddress {
  readonly host: string;
  readonly port: number;
}

/** The password and TLS settings needed to connect to a node. */
export interface Login {
  readonly password: string | null;
  readonly tls: Tls | null;
}

interface PendingRequest {
  resolve(reply: Reply): void;
  reject(error: Error): void;
}

type Argument = string | number | Uint8Array;

export class Connection {
  /** The expiry time of the server's certificate, or null without TLS. */
  readonly certificateExpiresAt: number | null;
  private readonly pending: PendingRequest[] = [];
  private lost: Error | null = null;
  /** Receives messages that are not replies to a command, such as MONITOR output. */
  onMessage: (message: Reply) => void = () => {};
  /** Receives the raw bytes before they are parsed. */
  onBytes: (bytes: Buffer) => void = () => {};

  private constructor(
    readonly address: ClientAddress,
    private readonly socket: Socket,
    /** The error to report if the peer closes the connection before its first reply. */
    private earlyCloseError: TlsError | null,
  ) {
    this.certificateExpiresAt = certificateExpiryOf(socket);
    const reader = new ReplyReader({
      onReply: (reply) => this.handleReply(reply),
      onProtocolError: (reason) => this.fail(`the reply is not valid RESP (${reason})`),
    });
    socket.setNoDelay(true);
    socket.on('data', (bytes) => {
      this.onBytes(bytes);
      reader.feed(bytes);
    });
    socket.on('error', (error) => this.fail(error.message, TlsError.of(error) ?? this.earlyCloseError));
    socket.on('close', () => this.fail('the connection was closed', this.earlyCloseError));
  }

  /** Connects without authenticating. Rejects if the connection fails, with a `TlsError` if TLS is the cause. */
  static async reach(address: ClientAddress, tls: Tls | null): Promise<Connection> {
    if (tls === null) return new Connection(address, await connected(address), null);
    // A Node.js server verifies the client certificate after the handshake and rejects it by closing the connection
    // without an alert, so an early close is reported as a rejected certificate.
    const earlyCloseError = new TlsError(
      'refuses the certificate',
      `${address.host}:${address.port} closed the connection without a reply`,
    );
    return new Connection(address, await openSecurely(address, tls), tls.hasCertificate ? earlyCloseError : null);
  }

  /** Connects and authenticates. Rejects if the connection fails or the password is wrong. */
  static async open(address: ClientAddress, login: Login | null): Promise<Connection> {
    const connection = await Connection.reach(address, login?.tls ?? null);
    if (login === null || login.password === null) return connection;
    try {
      await connection.call('AUTH', login.password);
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  get isLost(): boolean {
    return this.lost !== null;
  }

  private handleReply(reply: Reply): void {
    this.earlyCloseError = null;
    const first = this.pending.shift();
    if (first === undefined) this.onMessage(reply);
    else first.resolve(reply);
  }

  /** Lets the process exit while the connection is open. */
  unref(): void {
    this.socket.unref();
  }

  ask(...args: Argument[]): Promise<Reply> {
    if (this.lost) return Promise.reject(this.lost);
    return new Promise((resolve, reject) => {
      this.pending.push({ resolve, reject });
      this.socket.write(encodeRequest(args.map((arg) => (typeof arg === 'number' ? String(arg) : arg))));
    });
  }

  /** Sends a command and returns its string reply. */
  async text(...args: Argument[]): Promise<string> {
    const reply = await this.call(...args);
    if (!Buffer.isBuffer(reply)) throw new UserError(`${this.endpoint} sent a non-string reply to ${args.join(' ')}`);
    return reply.toString();
  }

  /** Sends a command and retries while the node replies -LOADING. Throws on any other error reply. */
  async call(...args: Argument[]): Promise<Reply> {
    let reply = await this.ask(...args);
    while (reply instanceof ReplyError && reply.text.startsWith('LOADING ')) {
      await pause(LOADING_RETRY_MS);
      reply = await this.ask(...args);
    }
    if (!(reply instanceof ReplyError)) return reply;
    const what = args[0] === 'AUTH' ? 'AUTH' : args.join(' '); // never print the password
    throw new UserError(`${this.endpoint} refused ${what}: ${withoutArguments(reply)}`);
  }

  close(): void {
    this.fail('the connection was closed');
    this.socket.destroy();
  }

  private get endpoint(): string {
    return `${this.address.host}:${this.address.port}`;
  }

  private fail(reason: string, tlsError: TlsError | null = null): void {
    this.lost ??= tlsError ?? new UserError(`${this.endpoint}: ${reason}`);
    for (const one of this.pending.splice(0)) one.reject(this.lost);
    this.socket.destroy();
  }
}

/**
 * Strips the echoed arguments from an error reply. Otherwise, if AUTH was renamed, the "unknown command" error would
 * reveal the password.
 */
export function withoutArguments({ text }: ReplyError): string {
  return text.replace(/, with args beginning with: .*/s, '');
}

function connected(address: ClientAddress): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: address.host, port: address.port });
    socket.once('connect', () => {
      socket.off('error', reject);
      resolve(socket);
    });
    socket.once('error', reject);
  });
}
