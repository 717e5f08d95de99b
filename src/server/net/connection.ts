/**
 * The base class of client connections.
 *
 *
 *   ClientConnection ─┬─ bare-sockets.ts    a bare libuv handle, for a server in its own process
 *                     └─ sockets.ts         a net.Socket, for TLS, embedded servers and as the fallback
 *
 * Addresses are fetched from the OS lazily.
 */
import type { Connection } from '../../node/connections/base-client.js';
import type { Arrivals } from './arrivals.js';
import type { Guest, KeepAlive } from './keep-alive.js';

/** The handlers for connection events. `received` reads from the start of the shared buffer. */
export interface Reception<Visitor> {
  readonly shared: Buffer;
  accept(link: Connection): Visitor | null;
  received(visitor: Visitor, length: number): void;
  ended(visitor: Visitor): void;
  gone(visitor: Visitor): void;
}

/** State shared by all connections of one listener. `unixPath` is '' for TCP. */
export interface Entrance<Visitor = unknown> {
  readonly reception: Reception<Visitor>;
  readonly arrivals: Arrivals;
  readonly keepAlive: KeepAlive;
  readonly unixPath: string;
}

/** The address of one end of a connection. Empty after the connection closes. */
export interface End {
  readonly address?: string | undefined;
  readonly port?: number | undefined;
}

export abstract class ClientConnection implements Connection, Guest {
  heardAt = 0;
  askAfter = 0;
  private remoteText = '';
  private localText = '';
  private visitor: unknown = null;

  constructor(private readonly entrance: Entrance) {}

  abstract readonly descriptor: number;
  abstract readonly unsentBytes: number;
  abstract write(bytes: Buffer): void;
  abstract queuedBytes(): number;
  abstract end(): void;
  abstract close(): void;
  abstract setKeepAlive(isOn: boolean, delayMs?: number, everyMs?: number, questions?: number): void;
  protected abstract remoteEnd(): End;
  protected abstract localEnd(): End;

  /** Registers the connection with the server. Returns false if it was rejected. */
  enter(): boolean {
    const { arrivals, reception, keepAlive } = this.entrance;
    arrivals.came();
    this.visitor = reception.accept(this);
    if (this.visitor === null) return false;
    if (this.kind === 'tcp') keepAlive.came(this);
    return true;
  }

  /** Called after `length` bytes were read into the start of the shared buffer. */
  hasRead(length: number): void {
    this.entrance.arrivals.received(this, length);
  }

  received(length: number): void {
    const { keepAlive, reception } = this.entrance;
    this.heardAt = keepAlive.round;
    reception.received(this.visitor, length);
  }

  ended(): void {
    this.entrance.arrivals.handOn(); // process deferred requests first
    this.entrance.reception.ended(this.visitor);
  }

  gone(): void {
    this.entrance.keepAlive.left(this);
    if (this.visitor !== null) this.entrance.reception.gone(this.visitor);
  }

  get kind(): 'tcp' | 'unix' {
    return this.entrance.unixPath === '' ? 'tcp' : 'unix';
  }

  /** The peer's address, or `?:0` if it is first read after the connection closed. */
  get remote(): string {
    if (this.remoteText === '') this.remoteText = this.textOf(this.remoteEnd());
    return this.remoteText;
  }

  get local(): string {
    if (this.localText === '') this.localText = this.textOf(this.localEnd());
    return this.localText;
  }

  private textOf({ address, port }: End): string {
    if (this.kind === 'unix') return `${this.entrance.unixPath}:0`;
    if (address === undefined) return '?:0';
    return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
  }
}
