/**
 * The addresses and ports for clients, without and with TLS, and how they change while the server runs.
 *
 *   CONFIG SET port 7001 ──▶ opens the new place ──▶ closes the old one         connections stay
 *                                  └─ cannot ──▶ an error, and nothing has changed
 *   CONFIG SET bind ::1  ──▶ closes the old addresses, whose port it needs ──▶ opens the new ones
 *                                                          cannot ──▶ an error, and the old ones come back
 */
import type { Server } from 'node:net';
import type { Config } from '../../node/config/config.js';
import { listenAtOnce, listenOn } from './listeners.js';

/** A port for clients: there are two, without and with TLS. */
export interface ClientPort {
  readonly directive: 'port' | 'tls-port';
  readonly kind: 'TCP' | 'TLS';
  /** Where it is to be; 0: nowhere. */
  readonly wanted: () => number;
  readonly make: () => Server;
  /** Sees to what it needs before it opens: an error for CONFIG SET, or null. */
  readonly prepare?: () => string | null;
}

/** A port that is open, or about to. */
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

  /** Listens as the configuration says, and from now on wherever CONFIG SET says. False: that is not possible. */
  async open(): Promise<boolean> {
    for (const port of this.ports) {
      if (!(await this.listen(port))) return false;
      this.config.onAct(port.directive, () => this.movePort(port));
    }
    this.config.onAct('bind', () => this.moveAddresses());
    return true;
  }

  /** Number of addresses that the server listens at. */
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
    return port.wanted() === port.number ? null : this.move(port); // it is the same once a change is undone
  }

  private moveAddresses(): string | null {
    const wanted = this.config.bind.join(' ');
    if (wanted === this.openAddresses) return null;
    this.openAddresses = wanted;
    for (const port of this.ports) close(port);
    if (this.ports.every((port) => this.move(port) === null)) return null;
    this.note('Failed to bind');
    return 'Failed to bind to specified addresses.';
  }

  /** Opens a port where it is wanted, then closes it where it was. Returns the error for CONFIG SET. */
  private move(port: OpenPort): string | null {
    const { bind, tcpBacklog } = this.config;
    const wanted = port.wanted();
    const obstacle = wanted === 0 ? null : (port.prepare?.() ?? null);
    if (obstacle !== null) return obstacle;
    const servers = wanted === 0 ? [] : listenAtOnce(bind, wanted, tcpBacklog, port.make, this.note);
    if (servers === null) return 'Unable to listen on this port. Check server logs.';
    close(port);
    port.servers = servers;
    port.number = wanted;
    return null;
  }
}

/** Lets nobody in any more; connections stay. */
function close(port: OpenPort): void {
  for (const server of port.servers.splice(0)) server.close();
}
