/**
 * A client's connection to one node: requests out, replies in the order of the requests. With TLS where it is told so.
 *
 * `ask` returns an error reply as a value; `text` and `order` throw it: they are for commands that a healthy node does
 * not refuse. A lost connection rejects everything that waits.
 */
import { connect, type Socket } from 'node:net';
import { encodeRequest, type Reply, ReplyError, ReplyReader } from '../resp/reply-reader.js';
import { certificateEndOf, openSecurely, type Tls, TlsObstacle } from './tls/secure.js';
import { UserError } from './trouble.js';
import { pause } from './wait.js';

/** A replica loads what its primary sent: mostly a matter of milliseconds. */
const LOADING_LOOK_MS = 20;

export interface ClientAddress {
  readonly host: string;
  readonly port: number;
}

/** Login that nodes want of a client. */
export interface Login {
  readonly password: string | null;
  readonly tls: Tls | null;
}

interface Waiting {
  resolve(reply: Reply): void;
  reject(error: Error): void;
}

type Argument = string | number | Uint8Array;

export class Connection {
  /** Moment at which the server's certificate ends; null without TLS. */
  readonly certificateEndsAt: number | null;
  private readonly waiting: Waiting[] = [];
  private lost: Error | null = null;
  /** Called with what answers no command: the lines of MONITOR. */
  onMessage: (message: Reply) => void = () => {};
  /** Called with all that comes, before it is an answer. */
  onBytes: (bytes: Buffer) => void = () => {};

  private constructor(
    readonly address: ClientAddress,
    private readonly socket: Socket,
    /** Says what it means if the other end closes before it has answered anything. */
    private silence: TlsObstacle | null,
  ) {
    this.certificateEndsAt = certificateEndOf(socket);
    const reader = new ReplyReader({
      onReply: (reply) => this.heard(reply),
      onProtocolError: (reason) => this.lose(`does not speak Redis' protocol (${reason})`),
    });
    socket.setNoDelay(true);
    socket.on('data', (bytes) => {
      this.onBytes(bytes);
      reader.feed(bytes);
    });
    socket.on('error', (error) => this.lose(error.message, TlsObstacle.of(error) ?? this.silence));
    socket.on('close', () => this.lose('the connection was closed', this.silence));
  }

  /**
   * Connects without a login. Rejects when nothing listens there, and with a `TlsObstacle` when no TLS connection can
   * be made.
   */
  static async reach(address: ClientAddress, tls: Tls | null): Promise<Connection> {
    if (tls === null) return new Connection(address, await connected(address), null);
    // A server of Node looks at a certificate when the handshake is over, and has no way to say what is wrong with it.
    const silence = new TlsObstacle('refuses the certificate', `${address.host}:${address.port} closed without a word`);
    return new Connection(address, await openSecurely(address, tls), tls.hasCertificate ? silence : null);
  }

  /** Connects and logs in. Rejects when nothing listens there, and when the password is not the right one. */
  static async open(address: ClientAddress, login: Login | null): Promise<Connection> {
    const connection = await Connection.reach(address, login?.tls ?? null);
    if (login === null || login.password === null) return connection;
    try {
      await connection.order('AUTH', login.password);
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  get isLost(): boolean {
    return this.lost !== null;
  }

  private heard(reply: Reply): void {
    this.silence = null;
    const first = this.waiting.shift();
    if (first === undefined) this.onMessage(reply);
    else first.resolve(reply);
  }

  /** Lets this program end while it is open. */
  unref(): void {
    this.socket.unref();
  }

  ask(...args: Argument[]): Promise<Reply> {
    if (this.lost) return Promise.reject(this.lost);
    return new Promise((resolve, reject) => {
      this.waiting.push({ resolve, reject });
      this.socket.write(encodeRequest(args.map((arg) => (typeof arg === 'number' ? String(arg) : arg))));
    });
  }

  /** Sends a command whose answer is text. */
  async text(...args: Argument[]): Promise<string> {
    const reply = await this.order(...args);
    if (!Buffer.isBuffer(reply)) throw new UserError(`${this.place} answered ${args.join(' ')} with something else`);
    return reply.toString();
  }

  /** Sends a command that is only refused while the node loads its data, and repeats it until then. */
  async order(...args: Argument[]): Promise<Reply> {
    let reply = await this.ask(...args);
    while (reply instanceof ReplyError && reply.text.startsWith('LOADING ')) {
      await pause(LOADING_LOOK_MS);
      reply = await this.ask(...args);
    }
    if (!(reply instanceof ReplyError)) return reply;
    const what = args[0] === 'AUTH' ? 'AUTH' : args.join(' '); // a password is not for the screen
    throw new UserError(`${this.place} refused ${what}: ${withoutArguments(reply)}`);
  }

  close(): void {
    this.lose('the connection was closed');
    this.socket.destroy();
  }

  private get place(): string {
    return `${this.address.host}:${this.address.port}`;
  }

  private lose(reason: string, obstacle: TlsObstacle | null = null): void {
    this.lost ??= obstacle ?? new UserError(`${this.place}: ${reason}`);
    for (const one of this.waiting.splice(0)) one.reject(this.lost);
    this.socket.destroy();
  }
}

/**
 * Cuts the arguments off an error: a server that does not know AUTH (`rename-command`) repeats them, the password too.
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
