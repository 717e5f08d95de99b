/**
 * Client connections that use libuv handles directly and create a net.Socket only when they need one.
 *
 *   accept ──▶ libuv handle ──▶ reads into the shared buffer
 *                           ◀── a slice of the output buffer
 *                                  └ partial write ──▶ libuv queues the rest, and a net.Socket queues later writes
 *
 * Creating and destroying a net.Socket costs twice as much as everything else in a short connection, and most clients
 * never cause backpressure. Node still handles write queues and graceful shutdown.
 *
 * Handles are not public API. They are used only on tested Node versions that expose them without a warning. Otherwise
 * connections are regular sockets (sockets.ts).
 *
 * HOT path (benchmarks: throughput without pipelining, and `visits` for short-lived connections).
 */
import { type Server, Socket, type SocketConstructorOpts } from 'node:net';
import { ClientConnection, type SocketAddress, type ListenerContext } from './connection.js';

const NEWEST_TRIED_NODE = 26;
/** libuv's UV_EOF, the same on all systems. */
const END_OF_FILE = -4095;

/** A libuv socket handle. Unix socket handles lack the optional methods. */
interface Handle {
  readonly fd: number;
  readonly writeQueueSize: number;
  connection: BareConnection;
  onread: (this: Handle) => void;
  onconnection?: (error: number, accepted: Handle) => void;
  useUserBuffer(buffer: Buffer): void;
  readStart(): number;
  readStop(): number;
  /**
   * Writes as many bytes as the OS accepts. libuv queues the rest and completes `request` later. Returns 0 or an error
   * number.
   */
  writeBuffer(request: WriteRequest, bytes: Buffer): number;
  close(closed: (this: Handle) => void): void;
  getpeername?(end: SocketAddress): number;
  getsockname?(end: SocketAddress): number;
  setNoDelay?(isOn: boolean): number;
  setKeepAlive?(isOn: boolean, delaySeconds: number, everySeconds: number, probes: number): number;
}

interface WriteRequest {
  /** Keeps the buffer from being garbage-collected while libuv references it. */
  buffer?: Buffer;
  oncomplete?: (error: number) => void;
}

/**
 * The part of Node's `stream_wrap` binding that this file uses. Node stores read and write results in
 * `streamBaseState`, at the indexes given by the `k…` fields.
 */
interface StreamBinding {
  readonly streamBaseState: Int32Array;
  readonly kReadBytesOrError: number;
  readonly kLastWriteWasAsync: number;
  readonly WriteWrap: new () => WriteRequest;
}

const NEEDED = ['streamBaseState', 'kReadBytesOrError', 'kLastWriteWasAsync', 'WriteWrap'] as const;

/**
 * Performs the socket writes for one listener's connections. A write that completes synchronously does not retain its
 * request object, so the next write reuses that object.
 */
class Writes {
  private readonly outcomes: Int32Array;
  private readonly ofWaiting: number;
  private request: WriteRequest;

  constructor(private readonly binding: StreamBinding) {
    this.outcomes = binding.streamBaseState;
    this.ofWaiting = binding.kLastWriteWasAsync;
    this.request = new binding.WriteWrap();
  }

  begin(handle: Handle, bytes: Buffer): 'done' | 'broken' | WriteRequest {
    const { request } = this;
    const error = handle.writeBuffer(request, bytes);
    if (error === 0 && this.outcomes[this.ofWaiting] === 0) return 'done';
    this.request = new this.binding.WriteWrap();
    request.buffer = bytes;
    return error === 0 ? request : 'broken';
  }
}

class BareConnection extends ClientConnection {
  /** False once the connection is ending or closed. */
  private isWritable = true;
  /** The number of bytes that libuv queued after a partial write. Reset to 0 when libuv completes that write. */
  private keptBytes = 0;
  private stream: Socket | null = null;
  private hasPeerEnded = false;

  constructor(
    private readonly handle: Handle,
    private readonly writes: Writes,
    context: ListenerContext,
  ) {
    super(context);
    handle.connection = this;
  }

  get descriptor(): number {
    return this.isClosed ? -1 : this.handle.fd;
  }

  get unsentBytes(): number {
    return this.queuedBytes() === 0 || this.isClosed ? 0 : this.handle.writeQueueSize;
  }

  private get isClosed(): boolean {
    return this.stream?.destroyed ?? !this.isWritable;
  }

  write(bytes: Buffer): void {
    const { stream } = this;
    if (!this.isWritable || stream?.writable === false) return;
    if (this.queuedBytes() > 0) return void this.asStream().write(bytes);
    const outcome = this.writes.begin(this.handle, bytes);
    if (outcome === 'broken') this.close();
    else if (outcome !== 'done') this.keep(outcome);
  }

  private keep(request: WriteRequest): void {
    this.keptBytes = this.handle.writeQueueSize;
    request.oncomplete = (error) => {
      this.keptBytes = 0;
      if (error !== 0) this.close();
    };
  }

  queuedBytes(): number {
    return this.stream === null ? this.keptBytes : this.keptBytes + this.stream.writableLength;
  }

  override ended(): void {
    this.hasPeerEnded = true;
    super.ended();
  }

  end(): void {
    if (!this.isWritable) return;
    if (this.hasPeerEnded && this.queuedBytes() === 0) return this.close();
    this.isWritable = false;
    this.asStream().destroySoon();
  }

  close(): void {
    if (this.stream !== null) this.stream.destroy();
    else if (this.isWritable) this.handle.close(onClosed);
    this.isWritable = false;
  }

  reset(): void {
    if (this.isClosed || this.kind !== 'tcp') return this.close();
    this.isWritable = false;
    this.asStream().resetAndDestroy();
  }

  /** Wraps the handle in a net.Socket for writing and closing. Reads still go directly to the handle's callback. */
  private asStream(): Socket {
    if (this.stream !== null) return this.stream;
    const { handle } = this;
    const { onread } = handle;
    this.stream = new Socket({ handle, readable: false, allowHalfOpen: true } as SocketConstructorOpts);
    handle.onread = onread;
    return this.stream.on('error', () => {}).on('close', () => this.gone());
  }

  setReading(isReading: boolean): void {
    if (this.isClosed || this.hasPeerEnded) return;
    if (isReading) this.handle.readStart();
    else this.handle.readStop();
  }

  enableNagle(): void {
    if (!this.isClosed) this.handle.setNoDelay?.(false);
  }

  setKeepAlive(isOn: boolean, delayMs = 0, everyMs = 0, probes = 0): void {
    if (!this.isClosed) this.handle.setKeepAlive?.(isOn, delayMs / 1000, everyMs / 1000, probes);
  }

  protected remoteAddress(): SocketAddress {
    const end = {};
    if (!this.isClosed) this.handle.getpeername?.(end);
    return end;
  }

  protected localAddress(): SocketAddress {
    const end = {};
    if (!this.isClosed) this.handle.getsockname?.(end);
    return end;
  }
}

function onClosed(this: Handle): void {
  this.connection.gone();
}

/** Makes a server accept clients as bare handles once it is listening, if this Node version supports it. */
export function acceptBare(server: Server, context: ListenerContext): Server {
  const binding = streamBinding();
  if (binding === null) return server;
  const { streamBaseState: outcomes, kReadBytesOrError: ofRead } = binding;
  const writes = new Writes(binding);
  const onRead = function (this: Handle): void {
    const outcome = outcomes[ofRead] as number;
    if (outcome > 0) this.connection.hasRead(outcome);
    else if (outcome === END_OF_FILE) this.connection.ended();
    else if (outcome < 0) this.connection.close();
  };
  return server.on('listening', () => {
    const listener = (server as { _handle?: Partial<Handle> | null })._handle;
    const usual = listener?.onconnection;
    if (!listener || usual === undefined) return;
    // In a worker of Node's cluster module the listener is a stand-in, but the accepted handles are real.
    listener.onconnection = (error, handle) => {
      if (error !== 0 || handle.useUserBuffer === undefined) return usual.call(listener, error, handle);
      handle.onread = onRead;
      handle.setNoDelay?.(true);
      const connection = new BareConnection(handle, writes, context);
      if (!connection.enter()) return;
      handle.useUserBuffer(context.handlers.shared);
      if (handle.readStart() !== 0) connection.close();
    };
  });
}

function streamBinding(): StreamBinding | null {
  const { binding } = process as { binding?: (name: string) => Partial<StreamBinding> };
  const isTried = Number.parseInt(process.versions.node, 10) <= NEWEST_TRIED_NODE;
  // Bare handles are untested on Windows. They are also skipped under --pending-deprecation, where `process.binding` is
  // a wrapper that prints a warning.
  if (!isTried || process.platform === 'win32' || binding?.name !== 'binding') return null;
  try {
    const found = binding('stream_wrap');
    return NEEDED.every((name) => found[name] !== undefined) ? (found as StreamBinding) : null;
  } catch {
    return null; // denied by Node's permission model
  }
}
