/**
 * A client connection without a socket, for `sextet/ioredis`. It has the members of `net.Socket` that ioredis uses.
 *
 * Data is delivered in the next event-loop iteration. The connection keeps the process alive only until then, so a test
 * need not close its clients.
 */
import { Duplex } from 'node:stream';
import type { Client } from '../../node/client.js';
import type { Node } from '../../node/node.js';
import { realImmediate } from '../../server/real-timers.js';
import { feed } from './direct-client.js';

class UnconnectedSocket extends Duplex {
  connecting = true;

  override _read(): void {}

  // These options of a TCP socket have no meaning in memory.
  readonly setNoDelay = (): this => this;
  readonly setKeepAlive = (): this => this;
  readonly setTimeout = (): this => this;
  readonly ref = (): this => this;
  readonly unref = (): this => this;
}

/** A connection to a stopped server. ioredis retries after a socket's error, but gives up if it gets no socket. */
export function refusedSocket(): Duplex {
  const socket = new UnconnectedSocket();
  realImmediate(() => socket.destroy(socketError('connect', 'ECONNREFUSED')));
  return socket;
}

function socketError(syscall: string, code: string): Error {
  return Object.assign(new Error(`${syscall} ${code}`), { code, syscall });
}

export class MemorySocket extends UnconnectedSocket {
  private client: Client | null = null;

  /** Requests are run through `whenActive`, which defers them while the node is paused. */
  constructor(
    private readonly node: Node,
    private readonly whenActive: (run: () => void) => void,
  ) {
    super({ allowHalfOpen: false });
    realImmediate(() => this.destroyed || this.open());
  }

  private open(): void {
    const deliver = (bytes: Buffer | null): void => void realImmediate(() => this.destroyed || this.push(bytes));
    this.client = this.node.accept({
      kind: 'tcp',
      remote: '127.0.0.1:0',
      local: `127.0.0.1:${this.node.config.port}`,
      descriptor: -1,
      unsentBytes: 0,
      write: (bytes) => deliver(Buffer.from(bytes)), // copy, because the node reuses its buffer
      queuedBytes: () => 0,
      end: () => deliver(null),
      close: () => void realImmediate(() => this.destroy()),
      reset: () => void realImmediate(() => this.destroy(socketError('read', 'ECONNRESET'))),
    });
    this.connecting = false;
    this.emit('connect');
  }

  private toNode(run: (client: Client) => void): void {
    realImmediate(() => this.whenActive(() => this.client === null || this.client.gone || run(this.client)));
  }

  override _write(bytes: Buffer, _encoding: string, done: () => void): void {
    this.toNode((client) => feed(this.node, client, bytes));
    done();
  }

  override _final(done: () => void): void {
    this.toNode((client) => this.node.ended(client));
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.toNode((client) => this.node.disconnected(client));
    done(error);
  }
}
