/**
 * The development servers that one process uses. It holds one lease for each directory, however often a reloaded module
 * asks, and starts a server again that has exited.
 */
import { resolve } from 'node:path';
import { withCallerStack } from '../error.js';
import { HOST } from '../ports.js';
import type { DevOptions } from '../public-dev.js';
import { prepareDirectory } from './directory.js';
import { checkCompatible, joinServer, type Lease, leaveServer } from './join.js';
import { type Settings, settingsOf, urlOf } from './settings.js';

export interface DevServer {
  readonly host: string;
  readonly port: number;
  readonly password: string | undefined;
  readonly url: string;
}

export class DevClient {
  private readonly leases = new Map<string, Promise<Lease>>();

  /** `root` is the directory of the sextet package. */
  constructor(private readonly root: string) {}

  use(options: DevOptions): Promise<DevServer> {
    return withCallerStack(async () => {
      const wanted = settingsOf(options);
      const dir = prepareDirectory(resolve(options.dir ?? '.sextet'));
      const { settings } = await (this.leases.get(dir) ?? this.join(dir, wanted));
      checkCompatible(dir, wanted, settings);
      return { host: HOST, port: settings.port, password: settings.password, url: urlOf(settings) };
    });
  }

  private join(dir: string, wanted: Settings): Promise<Lease> {
    const lease = joinServer(this.root, dir, wanted);
    this.leases.set(dir, lease);
    lease.then(
      ({ socket, settings }) => socket.once('close', () => this.leases.has(dir) && this.rejoin(dir, settings)),
      () => this.leases.delete(dir), // the caller reports the error
    );
    return lease;
  }

  /** Uses the settings of the server that has exited, which include its port and the options of its other users. */
  private rejoin(dir: string, settings: Settings): void {
    this.join(dir, settings).catch((error: Error) =>
      process.emitWarning(`The development server has exited. ${error.message}`, 'SextetWarning'),
    );
  }

  /** Resolves when the servers that have no other user have exited. */
  async close(): Promise<void> {
    const leases = [...this.leases.values()];
    this.leases.clear();
    await Promise.all(leases.map((lease) => lease.then(leaveServer, () => {})));
  }
}
