/**
 * Byte links to peers over TCP: those we open, and those that come in on the bus port.
 *
 * A link reports its end once, whichever side closed it, with what the system said as the reason. A link that is to
 * come from an address that this machine does not have, or not today, is opened from whichever the system takes.
 */
import * as net from 'node:net';
import type { ByteLink, LinkEvents, StreamAddress } from '../../base/host.js';
import { whyBroken } from './broken.js';
import { keepAlive } from './keep-alive.js';

export class SocketLink implements ByteLink {
  private reason = '';
  /** Bytes written while the connection may still have to be opened again. */
  private early: Uint8Array[] = [];

  /** `openAnew`: how to open it where there is no such address as it was to come from. */
  constructor(
    private socket: net.Socket,
    private readonly events: LinkEvents,
    private openAnew: ((reason: string) => net.Socket) | null = null,
  ) {
    this.follow(socket);
  }

  private follow(socket: net.Socket): void {
    const { events } = this;
    if (socket.connecting) socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => this.up());
    socket.on('data', (bytes: Buffer) => events.onBytes(bytes));
    socket.on('error', (error: NodeJS.ErrnoException) => {
      this.reason = whyBroken(error, socket);
      if (error.syscall === 'bind') this.startAnew();
    });
    socket.once('close', () => socket === this.socket && events.onDown(this.reason));
  }

  private up(): void {
    this.openAnew = null;
    this.early = [];
    this.events.onUp();
  }

  private startAnew(): void {
    const { openAnew, early } = this;
    if (openAnew === null) return;
    this.openAnew = null;
    this.early = [];
    this.socket = openAnew(this.reason);
    this.reason = '';
    for (const bytes of early) this.socket.write(bytes);
    this.follow(this.socket);
  }

  /** Lets the process end although the link is open. */
  unref(): void {
    this.socket.unref();
  }

  write(bytes: Uint8Array): void {
    if (this.socket.destroyed) return;
    this.socket.write(bytes);
    if (this.openAnew !== null) this.early.push(bytes);
  }

  cork(): void {
    const { socket } = this;
    if (socket.writableCorked > 0) return;
    socket.cork();
    setImmediate(() => socket.uncork());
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

/** `localAddress`: where the connection is to come from, if that matters. */
export interface Place {
  readonly host: string;
  readonly port: number;
  readonly localAddress?: string;
}

type Opener = (place: Place) => net.Socket;

/** The buffer into which all plain links that we open are read: Node would make one for each read. */
const READ_BUFFER = Buffer.allocUnsafeSlow(64 * 1024);

export const openPlainly: Opener = (place) => {
  const callback = (length: number): boolean => {
    socket.emit('data', READ_BUFFER.subarray(0, length));
    return !socket.isPaused();
  };
  const socket = net.connect({ ...place, noDelay: true, onread: { buffer: READ_BUFFER, callback } });
  return socket;
};

/** `withoutSource` is told of an address that links could not be opened from, and why. */
export function openLink(
  { host, port, from }: StreamAddress,
  events: LinkEvents,
  open: Opener,
  withoutSource: (from: string, reason: string) => void,
): SocketLink {
  if (from === undefined) return new SocketLink(open({ host, port }), events);
  const openAnew = (reason: string): net.Socket => {
    withoutSource(from, reason);
    return open({ host, port });
  };
  if (net.isIP(from) === 0) return new SocketLink(openAnew('it is no IP address'), events);
  return new SocketLink(open({ host, port, localAddress: from }), events, openAnew);
}

/** `::ffff:10.0.0.1` is an IPv4 address in disguise. */
function plainAddress(address: string | undefined): string {
  if (address === undefined) return '';
  return address.startsWith('::ffff:') ? address.slice(7) : address;
}

/**
 * The way in for peers. `meet` is given each one, and returns its listener. A peer that is silent for two node timeouts
 * is asked whether it is there: otherwise the link of one that lost its power would never end.
 */
export function busEntrance(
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

/** A server that listens on nothing yet. */
export function createBusServer(enter: (socket: net.Socket) => void): net.Server {
  return net.createServer({ noDelay: true }, enter);
}
