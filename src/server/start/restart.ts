/**
 * DEBUG RESTART. Node.js 20 has no execve(), so a new node replaces the old one in the same process. That keeps the
 * pid, as in Redis.
 */
import type { Server, Socket } from 'node:net';
import { MAX_TIMER_MS } from '../../base/host.js';
import type { Node } from '../../node/node.js';
import { START_DIR } from '../daemon.js';
import type { RealHost } from '../real-host.js';

export class Restarter {
  /** The accepted sockets, including those that are not clients: bus links and TLS handshakes. */
  private readonly sockets = new Set<Socket>();

  constructor(
    private readonly node: Node,
    private readonly host: RealHost,
    private readonly setSignalReceiver: (receive: () => void) => void,
    private readonly start: () => void,
  ) {}

  watch(listener: Server): Server {
    const { sockets } = this;
    return listener.on('connection', (socket) => sockets.add(socket.once('close', () => sockets.delete(socket))));
  }

  /** Called after the node has shut down and closed its listeners. */
  readonly restart = (delayMs: number): void => {
    const { node } = this;
    this.host.stop();
    for (const client of [...node.clients.all.values()]) node.drop(client);
    for (const socket of this.sockets) socket.destroy();
    this.setSignalReceiver(() => process.exit(0));
    process.chdir(START_DIR);
    setTimeout(this.start, Math.min(delayMs, MAX_TIMER_MS));
  };
}
