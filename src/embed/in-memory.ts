/** The servers and clusters behind `sextet/ioredis`. The constructor returns at once; calls wait for the start. */
import type { Duplex } from 'node:stream';
import type { RealHost } from '../server/real-host.js';
import { keepAlive } from './calls.js';
import { commandsFor } from './data.js';
import { SextetError } from './error.js';
import { EmbeddedCluster } from './in-process/cluster.js';
import { EmbeddedServer } from './in-process/server.js';
import { VirtualClock } from './in-process/virtual-clock.js';
import type { Data } from './public.js';

/** The port that a server without listeners reports. */
const NOMINAL_PORT = 6379;

export class InMemoryTarget {
  private readonly target: EmbeddedServer | EmbeddedCluster;
  /** Resolves when the target has started and holds all data given so far. */
  private ready: Promise<void>;

  constructor(realHost: RealHost, kind: 'server' | 'cluster', now: () => number) {
    const context = () => ({
      realHost,
      clock: new VirtualClock(undefined, now),
      reaches: () => false,
      isOffline: true,
    });
    this.target =
      kind === 'server'
        ? new EmbeddedServer(context(), { port: NOMINAL_PORT })
        : new EmbeddedCluster(realHost, { clock: now });
    this.ready = reportedOnConnect(this.target.start());
  }

  /** Throws at once if the data is invalid. */
  replaceKeys(data: Data, database: number): void {
    const { target } = this;
    const commands = [...Object.keys(data).map((key) => ['DEL', key]), ...commandsFor(data)];
    if (target instanceof EmbeddedServer) commands.unshift(['SELECT', database]);
    this.ready = reportedOnConnect(this.ready.then(() => target.write(commands)));
  }

  async addresses(): Promise<{ host: string; port: number }[]> {
    await this.ready;
    return this.servers.map(({ host, port }) => ({ host, port }));
  }

  /** `port` selects a node of a cluster. */
  async connect(port: number | undefined): Promise<Duplex> {
    await this.ready;
    const server = this.servers.find((each) => each === this.target || each.port === port);
    if (server === undefined) throw new SextetError('NOT_RUNNING', `The cluster has no node on port ${port}`);
    return server.connectInMemory();
  }

  private get servers(): readonly EmbeddedServer[] {
    return this.target instanceof EmbeddedServer ? [this.target] : this.target.nodes;
  }

  async close(): Promise<void> {
    await this.ready.catch(() => {});
    await this.target.close();
  }
}

/** A client with `lazyConnect` may never await the promise, so its failure must not count as unhandled. */
function reportedOnConnect(work: Promise<void>): Promise<void> {
  const promise = keepAlive(work);
  promise.catch(() => {});
  return promise;
}
