/**
 * Connections of clients without a stream of Node, for as long as they need none.
 *
 *   accept ──▶ libuv's handle ──▶ reads into the shared buffer
 *                             ◀── a part of the output buffer
 *                                    └ not taken in full ──▶ libuv keeps the rest, a net.Socket what follows it
 *
 * To make a net.Socket and to end it costs twice as much as all else that a short connection does, and most clients
 * never let a reply wait. Queues and the orderly end are still Node's.
 *
 * Handles are no public interface. They are used with the versions of Node that this was tried with, where Node gives
 * them without a warning; everywhere else connections are streams from the start (sockets.ts).
 *
 * HOT. bench: throughput at P = 1, visits
 */
import { type Server, Socket, type SocketConstructorOpts } from 'node:net';
import { ClientConnection, type End, type Entrance } from './connection.js';

const NEWEST_TRIED_NODE = 26;
/** libuv's UV_EOF, the same on all systems. */
const END_OF_FILE = -4095;

/** A socket of libuv; that of a path has none of the optional parts. */
interface Handle {
  readonly fd: number;
  readonly writeQueueSize: number;
  connection: BareConnection;
  onread: (this: Handle) => void;
  onconnection?: (error: number, accepted: Handle) => void;
  useUserBuffer(buffer: Buffer): void;
  readStart(): number;
  /** Writes what the system takes now; the rest is queued under `request`. Returns 0, or the number of an error. */
  writeBuffer(request: WriteRequest, bytes: Buffer): number;
  close(closed: (this: Handle) => void): void;
  getpeername?(end: End): number;
  getsockname?(end: End): number;
  setNoDelay?(isOn: boolean): number;
  setKeepAlive?(isOn: boolean, delaySeconds: number, everySeconds: number, questions: number): number;
}

interface WriteRequest {
  /** Keeps the bytes from being collected while libuv has their address. */
  buffer?: Buffer;
  oncomplete?: (error: number) => void;
}

/** The array in which Node leaves the outcomes of reads and writes, and their places in it. */
interface StreamBinding {
  readonly streamBaseState: Int32Array;
  readonly kReadBytesOrError: number;
  readonly kLastWriteWasAsync: number;
  readonly WriteWrap: new () => WriteRequest;
}

const NEEDED = ['streamBaseState', 'kReadBytesOrError', 'kLastWriteWasAsync', 'WriteWrap'] as const;

/** All writes of one port. One that is done at once leaves its request untouched: so that serves again. */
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
  /** False from the moment at which nothing more may be written. */
  private isWritable = true;
  /** Bytes that libuv has kept of a write that the system did not take in full, until all of them are gone. */
  private keptBytes = 0;
  private stream: Socket | null = null;
  private hasPeerEnded = false;

  constructor(
    private readonly handle: Handle,
    private readonly writes: Writes,
    entrance: Entrance,
  ) {
    super(entrance);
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

  /** Gives the handle a stream that writes and closes; reading stays here. */
  private asStream(): Socket {
    if (this.stream !== null) return this.stream;
    const { handle } = this;
    const { onread } = handle;
    this.stream = new Socket({ handle, readable: false, allowHalfOpen: true } as SocketConstructorOpts);
    handle.onread = onread;
    return this.stream.on('error', () => {}).on('close', () => this.gone());
  }

  enableNagle(): void {
    if (!this.isClosed) this.handle.setNoDelay?.(false);
  }

  setKeepAlive(isOn: boolean, delayMs = 0, everyMs = 0, questions = 0): void {
    if (!this.isClosed) this.handle.setKeepAlive?.(isOn, delayMs / 1000, everyMs / 1000, questions);
  }

  protected remoteEnd(): End {
    const end = {};
    if (!this.isClosed) this.handle.getpeername?.(end);
    return end;
  }

  protected localEnd(): End {
    const end = {};
    if (!this.isClosed) this.handle.getsockname?.(end);
    return end;
  }
}

function onClosed(this: Handle): void {
  this.connection.gone();
}

/** Lets the clients of a server in without streams from when it listens, if this Node allows it. */
export function acceptBare(server: Server, entrance: Entrance): Server {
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
    if (listener?.useUserBuffer === undefined || usual === undefined) return;
    listener.onconnection = (error, handle) => {
      if (error !== 0) return usual.call(listener, error, handle);
      handle.onread = onRead;
      handle.setNoDelay?.(true);
      const connection = new BareConnection(handle, writes, entrance);
      if (!connection.enter()) return;
      handle.useUserBuffer(entrance.reception.shared);
      if (handle.readStart() !== 0) connection.close();
    };
  });
}

function streamBinding(): StreamBinding | null {
  const { binding } = process as { binding?: (name: string) => Partial<StreamBinding> };
  const isTried = Number.parseInt(process.versions.node, 10) <= NEWEST_TRIED_NODE;
  // Windows was not tried. With --pending-deprecation another function stands there, which warns.
  if (!isTried || process.platform === 'win32' || binding?.name !== 'binding') return null;
  try {
    const found = binding('stream_wrap');
    return NEEDED.every((name) => found[name] !== undefined) ? (found as StreamBinding) : null;
  } catch {
    return null; // Node's model of permissions forbids it
  }
}
