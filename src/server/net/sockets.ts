/**
 * Connections of clients that are streams of Node, reading into one buffer.
 *
 * Node's public `onread` option makes a socket read into a buffer of ours and call us with the byte count: no Buffer
 * and no stream event per read. But it is only offered for client sockets (`net.connect`), not for accepted ones. An
 * accepted socket therefore gets here what that option would have set. None of it is public API, so this file is the
 * only place that touches it, and it falls back to 'data' events where a part is missing.
 *
 * Nothing is made per connection that all can share: the listeners are functions of the module, which find the
 * connection under a symbol of their socket.
 */
import * as net from 'node:net';
import { ClientConnection, type End, type Entrance } from './connection.js';
import type { Probed } from './keep-alive.js';

interface Handle {
  useUserBuffer?(buffer: Buffer): void;
  fd?: number;
  writeQueueSize?: number;
  /** The socket below TLS. */
  _parent?: Handle;
}

const GUEST = Symbol('guest');

/** A client's socket, with what is no public part of it. */
interface GuestSocket extends net.Socket {
  [GUEST]: ClientConnection;
  _handle?: Handle | null;
  /** `writelen`: bytes of the write that is under way. */
  _writableState?: { readonly writelen?: number };
}

const symbols = Object.getOwnPropertySymbols(new net.Socket());
const bufferKey = symbols.find((symbol) => symbol.description === 'kBuffer');
const callbackKey = symbols.find((symbol) => symbol.description === 'kBufferCb');

class SocketConnection extends ClientConnection {
  constructor(
    protected readonly socket: GuestSocket,
    entrance: Entrance,
  ) {
    super(entrance);
  }

  protected remoteEnd(): End {
    return { address: this.socket.remoteAddress, port: this.socket.remotePort };
  }

  protected localEnd(): End {
    return { address: this.socket.localAddress, port: this.socket.localPort };
  }

  setKeepAlive(...how: Parameters<Probed['setKeepAlive']>): void {
    (this.socket as Probed).setKeepAlive(...how);
  }

  get descriptor(): number {
    return this.socket._handle?.fd ?? -1;
  }

  get unsentBytes(): number {
    return this.socket._handle?.writeQueueSize ?? 0;
  }

  write(bytes: Buffer): void {
    if (this.socket.writable) this.socket.write(bytes);
  }

  queuedBytes(): number {
    return this.socket.writableLength;
  }

  end(): void {
    this.socket.destroySoon();
  }

  close(): void {
    this.socket.destroy();
  }

  enableNagle(): void {
    this.socket.setNoDelay(false);
  }
}

/**
 * A connection with TLS. Its writes are over in the next turn at the earliest, though what they wrote is encrypted, and
 * gone, at once: it does not count as waiting. Else a request that came in the meantime would find its client slow.
 */
class SecureConnection extends SocketConnection {
  override enter(): boolean {
    this.socket.allowHalfOpen = true;
    return super.enter();
  }

  get isSecure(): boolean {
    return true;
  }

  override get unsentBytes(): number {
    return this.socket._handle?._parent?.writeQueueSize ?? 0;
  }

  override queuedBytes(): number {
    const { socket } = this;
    return socket.writableLength - (socket._writableState?.writelen ?? 0) + this.unsentBytes;
  }
}

/** Lets a socket in as a client. */
export function admit(accepted: net.Socket, entrance: Entrance): void {
  const socket = accepted as GuestSocket;
  const { shared } = entrance.reception;
  socket.on('error', onError);
  const Kind = 'encrypted' in socket ? SecureConnection : SocketConnection;
  const guest = new Kind(socket, entrance);
  if (!guest.enter()) return;
  socket[GUEST] = guest;
  if (!readInto(socket, shared)) fallback(socket, shared);
  socket.on('close', onClose);
  socket.on('end', onEnd);
  socket.resume();
}

/** A server that listens on nothing yet. */
export function createServer(entrance: Entrance): net.Server {
  // pauseOnConnect: no byte is read before the shared buffer is in place.
  const options = { pauseOnConnect: true, noDelay: true, allowHalfOpen: true };
  return net.createServer(options, (socket) => admit(socket, entrance));
}

/** The same for TLS, which reads from the beginning: half a connection is only of use once the handshake is over. */
export function createTlsServer(greet: (socket: net.Socket) => void): net.Server {
  return net.createServer({ noDelay: true }, greet);
}

/** A connection that breaks destroys itself; 'close' follows. */
function onError(): void {}

function onClose(this: net.Socket): void {
  (this as GuestSocket)[GUEST].gone();
}

function onEnd(this: net.Socket): void {
  (this as GuestSocket)[GUEST].ended();
}

function onRead(this: GuestSocket, length: number): boolean {
  this[GUEST].hasRead(length);
  return true;
}

function readInto(socket: GuestSocket, shared: Buffer): boolean {
  const handle = socket._handle;
  if (bufferKey === undefined || callbackKey === undefined || typeof handle?.useUserBuffer !== 'function') return false;
  const internals = socket as unknown as Record<symbol, unknown>;
  internals[bufferKey] = shared;
  internals[callbackKey] = onRead;
  handle.useUserBuffer(shared);
  return true;
}

function fallback(socket: GuestSocket, shared: Buffer): void {
  socket.on('data', (chunk: Buffer) => {
    const guest = socket[GUEST];
    for (let at = 0; at < chunk.length; at += shared.length) guest.hasRead(chunk.copy(shared, 0, at));
  });
}
