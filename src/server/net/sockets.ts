/**
 * Client connections based on net.Socket that read into one shared buffer.
 *
 * Node's `onread` option avoids a Buffer and a stream event per read, but it is available only for outgoing sockets.
 * This file sets the same internal fields on accepted sockets. They are not public API, so it falls back to 'data'
 * events if they are missing.
 *
 * To avoid closures per connection, the listeners are module-level functions that find the connection through a symbol
 * on the socket.
 */
import type { TLSSocket } from 'node:tls';
import * as net from 'node:net';
import { byteString } from '../../base/text.js';
import { ClientConnection, type SocketAddress, type ListenerContext } from './connection.js';
import type { Probed } from './keep-alive.js';

interface Handle {
  useUserBuffer?(buffer: Buffer): void;
  fd?: number;
  writeQueueSize?: number;
  /** The TCP handle underneath a TLS handle. */
  _parent?: Handle;
}

const CONNECTION = Symbol('connection');

/** A client socket, including the Node internals used here. */
interface ClientSocket extends net.Socket {
  [CONNECTION]: ClientConnection;
  _handle?: Handle | null;
  /** The TCP socket underneath a TLS socket. */
  _parent?: net.Socket | null;
  /** `writelen` is the size of the write in progress. */
  _writableState?: { readonly writelen?: number };
}

const symbols = Object.getOwnPropertySymbols(new net.Socket());
const bufferKey = symbols.find((symbol) => symbol.description === 'kBuffer');
const callbackKey = symbols.find((symbol) => symbol.description === 'kBufferCb');

class SocketConnection extends ClientConnection {
  constructor(
    protected readonly socket: ClientSocket,
    context: ListenerContext,
  ) {
    super(context);
  }

  protected remoteAddress(): SocketAddress {
    return { address: this.socket.remoteAddress, port: this.socket.remotePort };
  }

  protected localAddress(): SocketAddress {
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

  reset(): void {
    // Node resets only a plain TCP socket. A TLS socket closes with the one below it.
    if (this.kind === 'tcp') (this.socket._parent ?? this.socket).resetAndDestroy();
    else this.close();
  }

  setReading(isReading: boolean): void {
    if (isReading) this.socket.resume();
    else this.socket.pause();
  }

  enableNagle(): void {
    this.socket.setNoDelay(false);
  }
}

/**
 * A TLS connection. Node encrypts and sends data immediately, but reports the write as complete in the next event-loop
 * iteration at the earliest. Data that was already sent is not counted as queued, because the client would otherwise
 * appear to be a slow reader.
 */
class SecureConnection extends SocketConnection {
  override enter(): boolean {
    this.socket.allowHalfOpen = true;
    return super.enter();
  }

  get isSecure(): boolean {
    return true;
  }

  certificateNames(field: 'CN' | 'URI'): readonly string[] {
    const socket = this.socket as unknown as TLSSocket;
    if (!socket.authorized) return [];
    const { subject, subjectaltname = '' } = socket.getPeerCertificate();
    // Node quotes a name that contains a comma and escapes the comma, so a name cannot pose as two.
    const uris = subjectaltname
      .split(', ')
      .flatMap((name) => (name.startsWith('URI:') ? [name.slice('URI:'.length)] : []));
    return (field === 'URI' ? uris : [subject?.CN ?? []].flat().slice(0, 1)).map(byteString);
  }

  override get unsentBytes(): number {
    return this.socket._handle?._parent?.writeQueueSize ?? 0;
  }

  override queuedBytes(): number {
    const { socket } = this;
    return socket.writableLength - (socket._writableState?.writelen ?? 0) + this.unsentBytes;
  }
}

/** Registers an accepted socket as a client. */
export function admit(accepted: net.Socket, context: ListenerContext): void {
  const socket = accepted as ClientSocket;
  const { shared } = context.handlers;
  socket.on('error', onError);
  const Kind = 'encrypted' in socket ? SecureConnection : SocketConnection;
  const connection = new Kind(socket, context);
  if (!connection.enter()) return;
  socket[CONNECTION] = connection;
  if (!readInto(socket, shared)) fallback(socket, shared);
  socket.on('close', onClose);
  socket.on('end', onEnd);
  socket.resume();
}

/** Creates the server for plaintext clients. The caller must start listening. */
export function createServer(context: ListenerContext): net.Server {
  // Pause new sockets, so that nothing is read before `admit` has installed the shared buffer.
  const options = { pauseOnConnect: true, noDelay: true, allowHalfOpen: true };
  return net.createServer(options, (socket) => admit(socket, context));
}

/**
 * Creates the server for the TLS port. Unlike plaintext sockets, its sockets are not paused on connect, and
 * `allowHalfOpen` is enabled only after the handshake.
 */
export function createTlsServer(accept: (socket: net.Socket) => void): net.Server {
  return net.createServer({ noDelay: true }, accept);
}

/** Ignores socket errors. A socket destroys itself on error, and the 'close' handler cleans up. */
function onError(): void {}

function onClose(this: net.Socket): void {
  (this as ClientSocket)[CONNECTION].gone();
}

function onEnd(this: net.Socket): void {
  (this as ClientSocket)[CONNECTION].ended();
}

function onRead(this: ClientSocket, length: number): boolean {
  this[CONNECTION].hasRead(length);
  return true;
}

function readInto(socket: ClientSocket, shared: Buffer): boolean {
  const handle = socket._handle;
  if (bufferKey === undefined || callbackKey === undefined || typeof handle?.useUserBuffer !== 'function') return false;
  const internals = socket as unknown as Record<symbol, unknown>;
  internals[bufferKey] = shared;
  internals[callbackKey] = onRead;
  handle.useUserBuffer(shared);
  return true;
}

function fallback(socket: ClientSocket, shared: Buffer): void {
  socket.on('data', (chunk: Buffer) => {
    const connection = socket[CONNECTION];
    for (let at = 0; at < chunk.length; at += shared.length) connection.hasRead(chunk.copy(shared, 0, at));
  });
}
