/**
 * Manages the plaintext and TLS client listeners, including changes at run time.
 *
 * CONFIG SET port opens the new port before closing the old one, so a failure changes nothing. CONFIG SET bind must
 * close the old addresses first to free the port, and reopens them if the new addresses fail. In both cases a failure
 * produces an error reply, and existing connections stay open.
 */
import type { Server } from 'node:net';
import type { Config } from '../../node/config/config.js';
import { CAN_LISTEN_SYNC, listenSync, listenOn } from './listeners.js';

const UNSUPPORTED = 'This JavaScript runtime cannot open a listener while the server runs.';

/** One of the two client ports: plaintext or TLS. */
export interface ClientPort {
  readonly directive: 'port' | 'tls-port';
  readonly kind: 'TCP' | 'TLS';
  /** Returns the configured port number, or 0 if it is disabled. */
  readonly wanted: () => number;
  readonly make: () => Server;
  /** Runs before CONFIG SET opens the port. Returns an error message or null. */
  readonly prepare?: () => string | null;
}

/** A client port and its current listeners. */
interface OpenPort extends ClientPort {
  number: number;
  servers: Server[];
}

export class ClientPorts {
  private readonly ports: readonly OpenPort[];
  private openAddresses = '';

  constructor(
    private readonly config: Config,
    ports: readonly ClientPort[],
    private readonly note: (line: string) => void,
  ) {
    this.ports = ports.map((port) => ({ ...port, number: 0, servers: [] }));
  }

  /** Opens the configured ports and applies later CONFIG SET changes. Returns false on failure. */
  async open(): Promise<boolean> {
    for (const port of this.ports) {
      if (!(await this.listen(port))) return false;
      this.config.onAct(port.directive, () => this.movePort(port));
    }
    this.config.onAct('bind', () => this.moveAddresses());
    return true;
  }

  /** The number of listening sockets. */
  get count(): number {
    return this.ports.reduce((count, { servers }) => count + servers.length, 0);
  }

  private async listen(port: OpenPort): Promise<boolean> {
    const { bind, tcpBacklog } = this.config;
    port.number = port.wanted();
    this.openAddresses = bind.join(' ');
    if (port.number === 0) return true;
    const listening = await listenOn(bind, port.number, tcpBacklog, port.make, this.note, port.kind);
    if (listening.ok) port.servers = listening.servers;
    else this.note(listening.line);
    return listening.ok;
  }

  private movePort(port: OpenPort): string | null {
    return port.wanted() === port.number ? null : this.move(port); // equal after a CONFIG SET rollback
  }

  private moveAddresses(): string | null {
    const wanted = this.config.bind.join(' ');
    if (wanted === this.openAddresses) return null;
    if (!CAN_LISTEN_SYNC) return UNSUPPORTED; // before the old listeners are closed
    this.openAddresses = wanted;
    for (const port of this.ports) close(port);
    if (this.ports.every((port) => this.move(port) === null)) return null;
    this.note('Failed to bind');
    return 'Failed to bind to specified addresses.';
  }

  /** Opens the configured port, then closes the previous one. Returns null, or the error message for CONFIG SET. */
  private move(port: OpenPort): string | null {
    const { bind, tcpBacklog } = this.config;
    const wanted = port.wanted();
    if (wanted !== 0 && !CAN_LISTEN_SYNC) return UNSUPPORTED;
    const error = wanted === 0 ? null : (port.prepare?.() ?? null);
    if (error !== null) return error;
    const servers = wanted === 0 ? [] : listenSync(bind, wanted, tcpBacklog, port.make, this.note);
    if (servers === null) return 'Unable to listen on this port. Check server logs.';
    close(port);
    port.servers = servers;
    port.number = wanted;
    return null;
  }
}

/** Stops accepting connections. Existing ones stay open. */
function close(port: OpenPort): void {
  for (const server of port.servers.splice(0)) server.close();
}
