/**
 * Inbound and outbound TCP links to other nodes.
 *
 * When a link closes, it calls `onDown` exactly once with the OS error text, if there is one. If the configured source
 * address cannot be bound, the link reconnects and lets the OS choose the address.
 */
import { readSync } from 'node:fs';
import * as net from 'node:net';
import type { ByteLink, LinkEvents, StreamAddress } from '../../base/host.js';
import { describeSocketError } from './socket-errors.js';
import { keepAlive } from './keep-alive.js';
import { unintercepted } from './unintercepted.js';
import { realImmediate } from '../real-timers.js';

export class SocketLink implements ByteLink {
  private reason = '';
  private isDown = false;
  /** Data written before the connection is established. It is sent again if the link has to reconnect. */
  private early: Uint8Array[] = [];

  /** `reconnect` opens a new socket if the source address cannot be bound. */
  constructor(
    private socket: net.Socket,
    private readonly events: LinkEvents,
    private reconnect: ((reason: string) => net.Socket) | null = null,
  ) {
    this.follow(socket);
  }

  private follow(socket: net.Socket): void {
    const { events } = this;
    if (socket.connecting) socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => this.up());
    socket.on('data', (bytes: Buffer) => events.onBytes(bytes));
    socket.on('error', (error: NodeJS.ErrnoException) => {
      this.reason = describeSocketError(error, socket);
      if (error.syscall === 'bind') this.retryWithoutSource();
    });
    // 'close' follows 'end' by an event-loop iteration or two, in which a client would still see the link as up.
    for (const event of ['end', 'close']) socket.once(event, () => socket === this.socket && this.down());
  }

  private down(): void {
    if (this.isDown) return;
    this.isDown = true;
    this.socket.destroy();
    this.events.onDown(this.reason);
  }

  private up(): void {
    this.reconnect = null;
    this.early = [];
    this.events.onUp();
  }

  private retryWithoutSource(): void {
    const { reconnect, early } = this;
    if (reconnect === null) return;
    this.reconnect = null;
    this.early = [];
    this.socket = reconnect(this.reason);
    this.reason = '';
    for (const bytes of early) this.socket.write(bytes);
    this.follow(this.socket);
  }

  /** Lets the process exit while the link is open. */
  unref(): void {
    this.socket.unref();
  }

  write(bytes: Uint8Array): void {
    if (this.socket.destroyed) return;
    this.socket.write(bytes);
    if (this.reconnect !== null) this.early.push(bytes);
  }

  cork(): void {
    const { socket } = this;
    if (socket.writableCorked > 0) return;
    socket.cork();
    realImmediate(() => socket.uncork());
  }

  queuedBytes(): number {
    return this.socket.writableLength;
  }

  close(): void {
    this.socket.destroy();
  }

  pauseReading(): void {
    this.socket.pause();
  }

  resumeReading(): void {
    this.socket.resume();
  }

  get readNow(): (() => number) | undefined {
    return descriptorOf(this.socket) < 0 ? undefined : this.readDescriptor;
  }

  private readDescriptor(): number {
    let length = 0;
    try {
      length = readSync(descriptorOf(this.socket), READ_BUFFER, 0, READ_BUFFER.length, null);
    } catch (thrown) {
      // The system reports a reset only once, so the socket will see a plain end.
      const error = thrown as NodeJS.ErrnoException;
      if (error.code !== 'EAGAIN') this.reason = describeSocketError(error, this.socket);
    }
    if (length > 0) this.events.onBytes(READ_BUFFER.subarray(0, length));
    return length;
  }

  get remoteHost(): string {
    return plainAddress(this.socket.remoteAddress);
  }

  get remotePort(): number {
    return this.socket.remotePort ?? 0;
  }

  get localHost(): string {
    return plainAddress(this.socket.localAddress);
  }

  get localPort(): number {
    return this.socket.localPort ?? 0;
  }
}

const IS_NODE = process.versions.bun === undefined && process.versions.deno === undefined;
/** The sockets for which Node buffers no input, so that a direct read cannot overtake any. */
const UNBUFFERED = Symbol('unbuffered');

/** Returns the non-blocking descriptor of an open socket from `openPlaintext`, or a negative number, as on Windows. */
function descriptorOf(socket: net.Socket & { _handle?: { fd?: number } | null }): number {
  return IS_NODE && UNBUFFERED in socket ? (socket._handle?.fd ?? -1) : -1;
}

/** The destination of a link and, optionally, its source address. */
export interface LinkTarget {
  readonly host: string;
  readonly port: number;
  readonly localAddress?: string;
}

type Opener = (target: LinkTarget) => net.Socket;

/** The read buffer shared by all outbound plaintext links. By default, Node allocates one per read. */
const READ_BUFFER = Buffer.allocUnsafeSlow(64 * 1024);

export const openPlaintext: Opener = (target) => {
  const callback = (length: number): boolean => {
    socket.emit('data', READ_BUFFER.subarray(0, length));
    return !socket.isPaused();
  };
  const socket = net.connect({ ...target, noDelay: true, onread: { buffer: READ_BUFFER, callback } });
  return Object.assign(socket, { [UNBUFFERED]: true });
};

/**
 * Opens an outbound link. If the source address cannot be used, this function reports the reason to `withoutSource` and
 * connects from the default address instead.
 */
export function openLink(
  { host, port, from }: StreamAddress,
  events: LinkEvents,
  opener: Opener,
  withoutSource: (from: string, reason: string) => void,
): SocketLink {
  const open: Opener = (target) => unintercepted(() => opener(target));
  if (from === undefined) return new SocketLink(open({ host, port }), events);
  const reconnect = (reason: string): net.Socket => {
    withoutSource(from, reason);
    return open({ host, port });
  };
  if (net.isIP(from) === 0) return new SocketLink(reconnect('not an IP address'), events);
  return new SocketLink(open({ host, port, localAddress: from }), events, reconnect);
}

/** Strips the prefix of an IPv4-mapped address such as `::ffff:10.0.0.1`. */
function plainAddress(address: string | undefined): string {
  if (address === undefined) return '';
  return address.startsWith('::ffff:') ? address.slice(7) : address;
}

/**
 * Returns the handler for inbound cluster bus connections. `meet` is called with each new link and returns the link's
 * event handlers. TCP keepalive starts after two node timeouts, because a link to a peer that lost power would
 * otherwise never close.
 */
export function busConnectionHandler(
  meet: (link: ByteLink) => LinkEvents,
  nodeTimeoutMs: () => number,
): (socket: net.Socket) => void {
  return (socket) => {
    const seconds = Math.floor(nodeTimeoutMs() / 1000) * 2;
    if (seconds > 0) keepAlive(socket, seconds);
    let listener: LinkEvents | null = null;
    const link = new SocketLink(socket, {
      onUp: () => listener?.onUp(),
      onBytes: (bytes) => listener?.onBytes(bytes),
      onDown: (reason) => listener?.onDown(reason),
    });
    listener = meet(link);
  };
}

/** Creates the cluster bus server. The caller must start listening. */
export function createBusServer(enter: (socket: net.Socket) => void): net.Server {
  return net.createServer({ noDelay: true }, enter);
}
