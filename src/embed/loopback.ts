/**
 * Waits for the packets that are on their way over the loopback interface.
 *
 * Linux delivers a packet during the sender's `write`. Other systems queue it, so no number of event loop iterations is
 * enough there. The queue keeps its order: once a byte of our own has passed it, so has everything sent before.
 *
 * The listening servers of a process share one pair of sockets for this, which does not keep the process alive.
 */
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { unintercepted } from '../server/net/unintercepted.js';
import { realImmediate } from '../server/real-timers.js';
import { HOST } from './ports.js';

const BYTE = Buffer.alloc(1);

class Echo {
  users = 0;
  /** Also resolves after a failure, such as a lack of file descriptors. There is no wait then. */
  readonly opened: Promise<void>;
  private isClosed = false;
  private sender: Socket | null = null;
  private receiver: Socket | null = null;
  private readonly listener = createServer({ noDelay: true }).unref();
  private readonly waiters: (() => void)[] = [];

  constructor() {
    this.opened = new Promise((resolve) => this.waiters.push(resolve));
    this.listener.on('error', () => this.close()).on('connection', (socket) => this.accept(socket));
    this.listener.listen({ host: HOST, port: 0, exclusive: true }, () => {
      if (this.isClosed) return this.close();
      const { port } = this.listener.address() as AddressInfo;
      this.sender = this.watched(unintercepted(() => connect({ host: HOST, port, noDelay: true })));
      this.sender.on('data', ({ length }) => this.wake(length));
    });
  }

  private accept(socket: Socket): void {
    this.listener.close();
    this.receiver = this.watched(socket).on('data', (bytes) => socket.write(bytes));
    this.wake(1);
  }

  private watched(socket: Socket): Socket {
    const close = (): void => this.close();
    return socket.unref().on('error', close).on('close', close);
  }

  private wake(count: number): void {
    for (const resolve of this.waiters.splice(0, count)) resolve();
  }

  async roundTrip(): Promise<void> {
    if (this.isClosed || this.receiver === null) return;
    this.sender?.write(BYTE);
    await new Promise<void>((resolve) => this.waiters.push(resolve));
    // Other sockets may have become readable in the same iteration.
    await new Promise<void>((resolve) => realImmediate(resolve));
  }

  close(): void {
    this.isClosed = true;
    this.listener.close();
    this.sender?.destroy();
    this.receiver?.destroy();
    this.wake(this.waiters.length);
  }
}

let shared: Echo | null = null;

/** A server calls this when it starts, because a test may later install fake timers, under which no port opens. */
export function watchLoopback(): { readonly opened: Promise<void>; release(): void } {
  const echo = (shared ??= new Echo());
  echo.users++;
  const release = (): void => {
    if (--echo.users > 0) return;
    shared = null;
    echo.close();
  };
  return { opened: echo.opened, release };
}

/** Resolves when the in-process servers have read what was sent to them before the call. */
export async function flushLoopback(): Promise<void> {
  await shared?.roundTrip();
}
