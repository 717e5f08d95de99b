/**
 * The base class for client connections.
 *
 *   ClientConnection ─┬─ bare-sockets.ts    a bare libuv handle, for a server in its own process
 *                     └─ sockets.ts         a net.Socket, for TLS, embedded servers and as the fallback
 *
 * The local and remote addresses are requested from the OS only when they are first needed.
 */
import type { Connection } from '../../node/connections/base-client.js';
import type { InputScheduler } from './arrivals.js';
import type { TrackedConnection, KeepAlive } from './keep-alive.js';

/** Callbacks for connection events. When `received` is called, the input is in the first `length` bytes of `shared`. */
export interface ConnectionHandlers<Client> {
  readonly shared: Buffer;
  accept(link: Connection): Client | null;
  received(client: Client, length: number): void;
  ended(client: Client): void;
  gone(client: Client): void;
}

/** State shared by all connections of one listener. `unixPath` is '' for TCP. */
export interface ListenerContext<Visitor = unknown> {
  readonly handlers: ConnectionHandlers<Visitor>;
  readonly arrivals: InputScheduler;
  readonly keepAlive: KeepAlive;
  readonly unixPath: string;
}

/** A local or remote socket address. Both fields are undefined after the connection closes. */
export interface SocketAddress {
  readonly address?: string | undefined;
  readonly port?: number | undefined;
}

export abstract class ClientConnection implements Connection, TrackedConnection {
  activeRound = 0;
  idleSeconds = 0;
  private remoteText = '';
  private localText = '';
  private client: unknown = null;

  constructor(private readonly context: ListenerContext) {}

  abstract readonly descriptor: number;
  abstract readonly unsentBytes: number;
  abstract write(bytes: Buffer): void;
  abstract queuedBytes(): number;
  abstract end(): void;
  abstract close(): void;
  /** Stops or resumes reading, to apply backpressure to the client. */
  abstract setReading(isReading: boolean): void;
  abstract setKeepAlive(isOn: boolean, delayMs?: number, everyMs?: number, probes?: number): void;
  protected abstract remoteAddress(): SocketAddress;
  protected abstract localAddress(): SocketAddress;

  /** Registers the connection with the server. Returns false if it was rejected. */
  enter(): boolean {
    const { arrivals, handlers, keepAlive } = this.context;
    arrivals.add();
    this.client = handlers.accept(this);
    if (this.client === null) return false;
    if (this.kind === 'tcp') keepAlive.add(this);
    return true;
  }

  /** Called after `length` bytes were read into the start of the shared buffer. */
  hasRead(length: number): void {
    this.context.arrivals.received(this, length);
  }

  received(length: number): void {
    const { keepAlive, handlers } = this.context;
    this.activeRound = keepAlive.round;
    handlers.received(this.client, length);
  }

  ended(): void {
    this.context.arrivals.flush();
    this.context.handlers.ended(this.client);
  }

  gone(): void {
    this.context.arrivals.flush();
    this.context.keepAlive.remove(this);
    if (this.client !== null) this.context.handlers.gone(this.client);
  }

  get kind(): 'tcp' | 'unix' {
    return this.context.unixPath === '' ? 'tcp' : 'unix';
  }

  /** The peer's address as `ip:port`, or `?:0` if the connection closed before the address was first requested. */
  get remote(): string {
    if (this.remoteText === '') this.remoteText = this.textOf(this.remoteAddress());
    return this.remoteText;
  }

  get local(): string {
    if (this.localText === '') this.localText = this.textOf(this.localAddress());
    return this.localText;
  }

  private textOf({ address, port }: SocketAddress): string {
    if (this.kind === 'unix') return `${this.context.unixPath}:0`;
    if (address === undefined) return '?:0';
    return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
  }
}
