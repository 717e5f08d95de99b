/**
 * A server or cluster that several tests share. The fixtures of all test runners are built on it.
 *
 *   enter ▸ leave ▸ enter ▸ leave ▸ … ▸ close
 *
 * The first `enter` writes the `data` of the options, runs their `seed` and takes a snapshot, which therefore includes
 * the settings of the user's `beforeAll` hooks. Each later `enter` restores it. Concurrent and nested tests use the
 * instance together, so it is reset only for the first of them.
 *
 * Runners do not tell a fixture when a nested `describe` starts or ends, so it cannot keep the keys of a `beforeAll`
 * for that block alone. It discards them with a warning.
 */
import type { Cluster, ClusterOptions, CommonOptions, Server, ServerOptions, Snapshot } from '../../embed/public.js';
import type { SharedInstance } from './shared-instance.js';
import bundle = require('./bundle.cjs');
import sextet = require('./sextet.cjs');
import warnings = require('./warnings.cjs');

const { startServer, startCluster } = sextet;

class Shared<Instance extends Server | Cluster> implements SharedInstance<Instance> {
  readonly #start: () => Promise<Instance>;
  readonly #prepare: (instance: Instance) => Promise<void>;
  #snapshot: Snapshot | undefined;
  #started: Promise<Instance> | undefined;
  #ready: Promise<void> | undefined;
  #activeTests = 0;
  readonly #keepsInitialKeys: boolean;
  #writesOutsideTests: Promise<() => Promise<string[]>> | undefined;
  #restoreVariables: (() => void) | undefined;
  one: Instance | null = null;

  constructor(start: () => Promise<Instance>, prepare: (instance: Instance) => Promise<void>, options: CommonOptions) {
    this.#keepsInitialKeys = loadsFiles(options);
    this.#start = start;
    this.#prepare = prepare;
  }

  async open(): Promise<Instance> {
    this.#started ??= this.#start();
    this.one = await this.#started;
    if (!this.#keepsInitialKeys) await (this.#writesOutsideTests ??= bundle.trackWrites(this.one));
    this.#restoreVariables ??= setVariables(this.one.rest?.env ?? {});
    return this.one;
  }

  get isInUse(): boolean {
    return this.#activeTests > 0;
  }

  async enter(): Promise<Instance> {
    if (this.#activeTests++ === 0) this.#ready = this.open().then((instance) => this.#reset(instance));
    await this.#ready;
    return this.open();
  }

  async #reset(instance: Instance): Promise<void> {
    const writes = await this.#writesOutsideTests;
    warnings.lostWrites((await writes?.()) ?? []);
    if (this.#snapshot !== undefined) return instance.restore(this.#snapshot);
    await this.#prepare(instance);
    this.#snapshot = await instance.snapshot();
  }

  async leave(): Promise<void> {
    if (this.#activeTests === 0 || --this.#activeTests > 0 || this.one === null) return;
    this.#writesOutsideTests = bundle.trackWrites(this.one);
    await this.#writesOutsideTests;
  }

  async close(): Promise<void> {
    this.#restoreVariables?.();
    await this.one?.close();
  }
}

/** Returns a function that restores the previous values. */
function setVariables(variables: Readonly<Record<string, string>>): () => void {
  const previous = Object.keys(variables).map((name) => [name, process.env[name]] as const);
  Object.assign(process.env, variables);
  return () => {
    for (const [name, value] of previous) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
  };
}

function sharedServer({ data = {}, seed, ...options }: ServerOptions = {}): SharedInstance<Server> {
  return new Shared(
    () => startServer(bundle.withWarmUp(options)),
    async (server) => {
      await revive(server);
      if (!loadsFiles(options)) await server.clear();
      await server.fill(data);
      await seed?.(server);
    },
    options,
  );
}

function sharedCluster({ data = {}, seed, ...options }: ClusterOptions = {}): SharedInstance<Cluster> {
  return new Shared(
    () => startCluster(bundle.withWarmUp(options)),
    async (cluster) => {
      for (const node of cluster.nodes) await revive(node);
      cluster.heal();
      await cluster.settle();
      if (!loadsFiles(options)) await cluster.clear();
      await cluster.fill(data);
      await seed?.(cluster);
    },
    options,
  );
}

function loadsFiles({ rdb, config }: CommonOptions): boolean {
  return rdb !== undefined || config?.dir !== undefined;
}

/** Resumes or restarts a server that a hook paused or killed. */
async function revive(server: Server): Promise<void> {
  if (server.isRunning) server.resume();
  else await server.restart();
}

export = { sharedServer, sharedCluster };
