/** The server or cluster of a search: shows its requests to each run, and takes it back to its first state. */
import { SextetError } from '../embed/error.js';
import { EmbeddedCluster } from '../embed/in-process/cluster.js';
import type { RequestFilter } from '../embed/in-process/node.js';
import type { LastingFault } from '../embed/in-process/lasting-fault.js';
import { EmbeddedServer } from '../embed/in-process/server.js';
import { nextIteration } from '../embed/in-process/virtual-clock.js';
import { flushLoopback } from '../embed/loopback.js';
import type { Snapshot } from '../embed/public.js';
import { ScriptCaches } from './script-caches.js';
import { Workers } from './workers.js';

export class Target {
  readonly cluster: EmbeddedCluster | null;
  private readonly whole: EmbeddedServer | EmbeddedCluster;
  private snapshot: Snapshot | undefined;
  private readonly scripts = new ScriptCaches();
  private isTakenOver = false;

  constructor(given: unknown) {
    this.whole = supported(given);
    this.cluster = this.whole instanceof EmbeddedServer ? null : this.whole;
  }

  get servers(): readonly EmbeddedServer[] {
    return this.whole instanceof EmbeddedServer ? [this.whole] : this.whole.nodes;
  }

  /** Calls `use` with a snapshot that the test's own `restore()` does not see. */
  async borrow<T>(use: () => Promise<T>): Promise<T> {
    const { snapshots } = this.whole;
    if (snapshots.onRestore !== null)
      throw new SextetError('UNSUPPORTED', 'Another explore() is using this server or cluster. Await it first.');
    snapshots.onRestore = (snapshot) => {
      if (snapshot === this.snapshot) return;
      this.setFilter(undefined);
      this.setLastingFault(null);
      this.spare(undefined);
      this.isTakenOver = true;
      snapshots.onRestore = null;
    };
    try {
      const { latest } = snapshots;
      this.snapshot = await this.whole.snapshot();
      snapshots.latest = latest;
      // A worker that was started just before the search may not have sent its pop yet.
      await nextIteration().then(flushLoopback);
      this.spare(new Workers(this.servers));
      return await use();
    } finally {
      this.spare(undefined);
      if (!this.isTakenOver) snapshots.onRestore = null;
    }
  }

  private spare(workers: Workers | undefined): void {
    if (this.isTakenOver) return;
    for (const server of this.servers) server.staysBlocked = workers && ((id) => workers.spare(server, id));
  }

  /** A runner abandons a test at its timeout. The search must not disturb the next test, or restart a closed server. */
  checkOwned(): void {
    if (!this.isTakenOver && !this.whole.isClosed) return;
    const cause = `explore() stopped, because ${this.isTakenOver ? 'restore' : 'close'}() was called`;
    throw new SextetError('NOT_RUNNING', `${cause}. If the test has timed out, give it more time.`);
  }

  setFilter(filter: RequestFilter | undefined): void {
    if (this.isTakenOver) return;
    for (const server of this.servers)
      server.context.requestFilter =
        filter &&
        ((node, request, client) => {
          this.scripts.observe(server, node, request, client);
          return filter(node, request, client);
        });
  }

  setLastingFault(fault: LastingFault | null): void {
    if (!this.isTakenOver) for (const each of [this.whole, ...this.servers]) each.lastingFault = fault;
  }

  /** Makes every later reset return to the current script caches. */
  pinScripts(): void {
    this.scripts.pin(this.servers);
  }

  async reset(undo: (() => Promise<void>) | null = null): Promise<void> {
    this.checkOwned();
    const scripts = this.scripts.toKeep(this.servers);
    await undo?.().catch(() => {}); // the function has changed the cluster too, so `restore` restarts the nodes
    this.checkOwned();
    await this.whole.restore(this.snapshot);
    await this.scripts.load(scripts);
  }
}

function supported(given: unknown): EmbeddedServer | EmbeddedCluster {
  // The message does not show the value, because a client or a URL may contain a password.
  if (!('snapshot' in Object(given)))
    throw new SextetError('INVALID_ARGUMENT', 'The first argument of explore() must be a server or cluster of sextet');
  if (given instanceof EmbeddedServer) {
    if (given.context.cluster !== undefined)
      throw new SextetError('INVALID_ARGUMENT', 'explore() needs the whole cluster, not one of its nodes');
    if (given.context.deployment === undefined) return given;
  } else if (given instanceof EmbeddedCluster) return given;
  throw new SextetError(
    'UNSUPPORTED',
    "explore() needs a server or cluster in this process. It does not support isolation: 'process' or Sentinel.",
  );
}
