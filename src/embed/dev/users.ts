/** The server's side of protocol.ts: tracks the processes that use a development server, and decides when it stops. */
import type { Socket } from 'node:net';
import { MESSAGE } from './protocol.js';

/** How long the server outlives its last user, so that an application which a watcher restarts finds it running. */
const IDLE_MS = 2000;

export class Users {
  /** A `new` server is not idle. Otherwise two starters with different options could stop each other's servers. */
  private state: 'loading' | 'new' | 'used' | 'stopping' = 'loading';
  private readonly connected = new Set<Socket>();
  private readonly joined = new Set<Socket>();
  private idleTimer: NodeJS.Timeout | undefined;

  constructor(private readonly shutDown: () => void) {}

  accept(socket: Socket): void {
    clearTimeout(this.idleTimer);
    this.connected.add(socket.unref()); // a server that has refused its configuration must be able to exit
    socket.on('data', (bytes) => this.receive(socket, String(bytes)));
    socket.on('close', () => {
      this.connected.delete(socket);
      this.joined.delete(socket);
      this.stopLaterIfIdle();
    });
    this.acknowledge(socket);
  }

  /** Called once the server accepts commands. */
  ready(): void {
    this.state = 'new';
    for (const socket of this.connected) this.acknowledge(socket);
    this.stopLaterIfIdle();
  }

  private get isServing(): boolean {
    return this.state === 'new' || this.state === 'used';
  }

  private receive(socket: Socket, message: string): void {
    if (!this.isServing) return;
    if (message === MESSAGE.JOIN) {
      this.joined.add(socket);
      this.state = 'used';
    } else if (message === MESSAGE.STOP_IF_IDLE) {
      this.joined.delete(socket);
      if (this.state === 'used' && this.joined.size === 0) this.stop();
    } else return void socket.destroy();
    this.acknowledge(socket);
  }

  private acknowledge(socket: Socket): void {
    if (this.isServing) socket.write(MESSAGE.OK);
  }

  private stopLaterIfIdle(): void {
    if (this.isServing && this.connected.size === 0) this.idleTimer = setTimeout(() => this.stop(), IDLE_MS);
  }

  private stop(): void {
    this.state = 'stopping';
    this.shutDown();
  }
}
