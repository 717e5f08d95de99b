/**
 * A server or cluster that several tests share. The fixtures of all test runners are built on it.
 *
 *   enter ▸ leave ▸ enter ▸ leave ▸ … ▸ close
 *
 * After `enter`, the instance is running and holds only the `data` of its options. Concurrent and nested tests use it
 * together, so it is reset only for the first of them.
 */
import type { Cluster, ClusterOptions, Server, ServerOptions } from '../public.js';
import type { SharedInstance } from './shared-instance.js';
import sextet = require('./sextet.cjs');

const { startServer, startCluster } = sextet;

class Shared<Instance extends Server | Cluster> implements SharedInstance<Instance> {
  readonly #start: () => Promise<Instance>;
  readonly #reset: (instance: Instance) => Promise<void>;
  #started: Promise<Instance> | undefined;
  #ready: Promise<void> | undefined;
  #activeTests = 0;
  one: Instance | null = null;

  constructor(start: () => Promise<Instance>, reset: (instance: Instance) => Promise<void>) {
    this.#start = start;
    this.#reset = reset;
  }

  async open(): Promise<Instance> {
    this.#started ??= this.#start();
    this.one = await this.#started;
    return this.one;
  }

  async enter(): Promise<Instance> {
    if (this.#activeTests++ === 0) this.#ready = this.open().then(this.#reset);
    await this.#ready;
    return this.open();
  }

  leave(): void {
    if (this.#activeTests > 0) this.#activeTests--;
  }

  async close(): Promise<void> {
    await this.one?.close();
  }
}

function sharedServer({ data = {}, ...options }: ServerOptions = {}): SharedInstance<Server> {
  return new Shared(
    () => startServer(options),
    async (server) => {
      await revive(server);
      await server.clear();
      await server.fill(data);
    },
  );
}

function sharedCluster({ data = {}, ...options }: ClusterOptions = {}): SharedInstance<Cluster> {
  return new Shared(
    () => startCluster(options),
    async (cluster) => {
      for (const node of cluster.nodes) await revive(node);
      cluster.heal();
      await cluster.settle();
      await cluster.clear();
      await cluster.fill(data);
    },
  );
}

/** Resumes or restarts a server that the previous test paused or killed. */
async function revive(server: Server): Promise<void> {
  if (server.isRunning) server.resume();
  else await server.restart();
}

export = { sharedServer, sharedCluster };
