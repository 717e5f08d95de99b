/** The servers and clusters behind `sextet/ioredis`. The constructor returns at once; calls wait for the start. */
import type { Duplex } from 'node:stream';
import { saveCodeCache } from '../server/bundle/api.js';
import type { RealHost } from '../server/real-host.js';
import { keepAlive } from './calls.js';
import { commandsFor } from './data.js';
import { EmbeddedCluster } from './in-process/cluster.js';
import { refusedSocket } from './in-process/memory-socket.js';
import { EmbeddedServer } from './in-process/server.js';
import { VirtualClock } from './in-process/virtual-clock.js';
import { reportInexactLike, resolveLike } from './like.js';
import { affectsReplies, COMMON_RULES, checkStartOptions, configLines } from './options.js';
import type { MockServerOptions } from './public-ioredis.js';
import type { Cluster, Data, Server } from './public.js';

/** The port that a server without listeners reports. */
const NOMINAL_PORT = 6379;

export function checkInMemoryOptions(method: string, options: MockServerOptions): void {
  const { like, compat, modules, config, clock } = COMMON_RULES;
  checkStartOptions(method, options, { like, compat, modules, config, clock });
}

export class InMemoryTarget {
  private readonly target: EmbeddedServer | EmbeddedCluster;
  /** Resolves when the target has started and holds all data given so far. */
  private ready: Promise<void>;

  constructor(
    realHost: RealHost,
    kind: 'server' | 'cluster',
    now: () => number,
    private readonly options: MockServerOptions,
  ) {
    const { clock = now } = options;
    const context = () => ({
      realHost,
      clock: new VirtualClock(undefined, clock),
      isOffline: true,
    });
    this.target =
      kind === 'server'
        ? new EmbeddedServer(context(), { ...options, port: NOMINAL_PORT, rest: false })
        : new EmbeddedCluster(realHost, { ...options, clock, rest: false });
    reportInexactLike(options);
    this.ready = reportedOnConnect(this.target.start().then(() => saveCodeCache('started')));
  }

  /** True if the target was started with at least these options. */
  has(options: MockServerOptions): boolean {
    if (options.clock !== undefined && options.clock !== this.options.clock) return false;
    const lines = configLines({ ...this.options, compat: resolveLike(this.options).compat ?? 'redis-7.0' });
    return configLines(options)
      .filter(affectsReplies)
      .every((line) => lines.includes(line));
  }

  async handle(): Promise<Server | Cluster> {
    await this.ready;
    return this.target;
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
    return server?.isRunning ? server.connectInMemory() : refusedSocket();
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
