/**
 * Shuts the node down after SHUTDOWN or a signal.
 *
 *   SIGTERM ─▶ next tick ─┐
 *   SHUTDOWN ─────────────┴─▶ wait for replicas ─▶ save? ─▶ write nodes.conf ─▶ clean up ─▶ exit 0
 *                             (shutdown-timeout)
 *
 * As in Redis, a signal is handled on the next tick, so SHUTDOWN ABORT can still cancel it.
 */
import { ERRORS } from '../../base/errors.js';
import type { Session } from '../../commands/handler.js';
import type { ShutdownApi, ShutdownOptions } from '../../commands/server/shutdown.js';
import { lagSeconds } from '../../replication/primary.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { stateOf } from './info-replication.js';

const SECOND_MS = 1000;

export type ShutdownSignal = 'SIGINT' | 'SIGTERM';

const RECEIVED: Readonly<Record<ShutdownSignal, string>> = {
  SIGINT: 'Received SIGINT scheduling shutdown...',
  SIGTERM: 'Received SIGTERM scheduling shutdown...',
};

const RECEIVED_LOADING = 'A shutdown signal interrupts the loading.';

export class Shutdown implements ShutdownApi {
  /** Called when the data files are final, just before the exit. */
  onFinish = (_isSaved: boolean): void => {};
  private wanted: ShutdownSignal | null = null;
  /** Set while the shutdown waits for replicas to catch up. `deadline` is a monotonic time in ms. */
  private waiting: { readonly options: ShutdownOptions; readonly deadline: number } | null = null;
  private readonly requesters: Client[] = [];

  constructor(private readonly node: Node) {}

  /** Schedules a shutdown for a signal. A second SIGINT exits immediately. */
  signal(signal: ShutdownSignal): void {
    const { node } = this;
    if (this.wanted !== null && signal === 'SIGINT') {
      node.log('warning', 'A second signal ends the process without a clean shutdown.');
      node.machine.exit(1);
      return;
    }
    node.log('warning', node.replication.loading === null ? RECEIVED[signal] : RECEIVED_LOADING);
    this.wanted = signal;
    node.durable?.setStopping(true);
    if (node.migration.isExecSuspended) node.scripting.endDebugSession();
  }

  /** Called ten times a second. */
  tick(): void {
    const { wanted, waiting, node } = this;
    if (waiting !== null) {
      if (node.host.monotonicMs() < waiting.deadline && !node.replication.replicas.areCaughtUp) return;
      if (!this.finish(waiting.options)) this.cancel();
      return;
    }
    if (wanted === null) return;
    node.replication.primaryLink.batching?.catchUp(); // the socket may hold the last writes of a dead primary
    const { shutdownOnSigint, shutdownOnSigterm } = node.config;
    const outcome = this.begin(optionsOf(wanted === 'SIGINT' ? shutdownOnSigint : shutdownOnSigterm));
    if (outcome !== 'failed') return;
    this.wanted = null;
    node.durable?.setStopping(false);
  }

  /** Shuts down as for SIGTERM, but waits for no replica, and exits even if the save fails. */
  force(): void {
    this.finish({ ...optionsOf(this.node.config.shutdownOnSigterm), force: true });
  }

  abort(): boolean {
    if (this.wanted === null && this.waiting === null) return false;
    this.cancel();
    this.node.log('notice', 'Shutdown manually aborted.');
    return true;
  }

  /** The time left to wait for replicas (`shutdown_in_milliseconds` in INFO), or null if no shutdown is waiting. */
  get leftMs(): number | null {
    if (this.waiting === null) return null;
    return Math.max(0, Math.ceil(this.waiting.deadline - this.node.host.monotonicMs()));
  }

  wait(session: Session): void {
    this.requesters.push(session as Client);
  }

  begin(options: ShutdownOptions): 'ends' | 'waits' | 'failed' {
    const { node } = this;
    if (this.waiting !== null) return 'waits';
    node.log('warning', 'User requested shutdown...');
    node.supervisor.notify('STOPPING=1');
    const { shutdownTimeout } = node.config;
    if (options.now || shutdownTimeout === 0 || node.replication.replicas.areCaughtUp)
      return this.finish(options) ? 'ends' : 'failed';
    this.waiting = { options, deadline: node.host.monotonicMs() + shutdownTimeout * SECOND_MS };
    node.durable?.setStopping(true);
    node.replication.sendGetAck();
    node.pause('shutdown', 'writes', Number.POSITIVE_INFINITY);
    node.log('notice', 'The shutdown pauses writes until the replicas catch up.');
    return 'waits';
  }

  /** Cancels the shutdown and sends an error to the clients that requested it. */
  private cancel(): void {
    const { node } = this;
    this.wanted = this.waiting = null;
    node.durable?.setStopping(false);
    for (const client of this.requesters.splice(0))
      node.blocking.unblockWith(client, (reply) => reply.error(ERRORS.SHUTDOWN_FAILED));
    node.unpause('shutdown');
  }

  /** Rewrites the configuration file, shuts down and starts again (`restartServer`). Returns false on failure. */
  restart(delayMs: number): boolean {
    const { machine, config, configApi } = this.node;
    const error =
      machine.restart === undefined
        ? 'the server is embedded'
        : config.file === null
          ? null
          : configApi.rewrite('changed');
    if (error === null) return this.finish({ save: null, now: true, force: false }, () => machine.restart?.(delayMs));
    this.node.log('warning', `Can't restart: ${error}`);
    return false;
  }

  /** Performs the final steps and exits. Returns false if an error prevents the exit. */
  private finish(options: ShutdownOptions, exit = (): void => this.node.machine.exit(0)): boolean {
    const { node } = this;
    this.logReplicas();
    if (!this.isSafe(options) || !this.abortSnapshots(options)) return false;
    node.clusterApi?.migrations.interrupt('shutdown');
    node.storage.aof.finish();
    const isSaved = this.saves(options) && node.storage.saving.saveForShutdown();
    if (this.saves(options) && !isSaved && !this.mayExitUnsaved(options)) return false;
    node.durable?.onShutdown(isSaved);
    if (options.failover) this.handOver();
    node.membership?.finish();
    this.onFinish(isSaved);
    node.machine.cleanUp();
    const name = node.config.profile.title;
    node.log('warning', `${name} is now ready to exit, bye bye...`);
    exit();
    return true;
  }

  /**
   * Aborts running snapshots. Returns false if the initial AOF rewrite is running and FORCE was not given, because the
   * AOF has no base file until that rewrite completes.
   */
  private abortSnapshots({ force }: ShutdownOptions): boolean {
    const { node } = this;
    const { aof, saving } = node.storage;
    saving.abandonForShutdown();
    node.replication.scheduler.abortForShutdown();
    if (!aof.rewriting.isRunning) return true;
    if (aof.state === 'waiting') {
      node.log(
        'warning',
        force ? 'The forced shutdown leaves the first AOF unfinished.' : "Writing initial AOF, can't exit.",
      );
      if (!force) return this.refuse();
    }
    node.log('warning', 'The shutdown cancels the running AOF rewrite.');
    aof.rewriting.cancel();
    return true;
  }

  private isSafe({ safe, force }: ShutdownOptions): boolean {
    const cluster = this.node.membership?.cluster;
    if (!safe || cluster?.role !== 'primary' || cluster.slots.countOf(cluster.shardPrimaryId) === 0) return true;
    const risk = 'This node is a voting primary, and its slots become unavailable when it stops.';
    this.node.log('warning', `${risk} ${force ? 'Exit anyway.' : "Can't exit."}`);
    return force || this.refuse();
  }

  /**
   * Tells a replica that has the whole stream to start an election, through the stream. The others ignore the command.
   */
  private handOver(): void {
    const { node } = this;
    const { replicas, history } = node.replication;
    if (node.isReplica || !node.isCluster) return;
    const states = [...replicas.clients].map(({ replicaState }) => replicaState);
    const best = states.find(
      (state) => state?.stage === 'online' && state.nodeId !== '' && state.ackedOffset === history.offset,
    );
    if (!best) return node.log('notice', 'Unable to find a replica to perform the auto failover on shutdown.');
    node.dispatcher.propagation.command('CLUSTER', 'FAILOVER', 'FORCE', 'REPLICAID', best.nodeId);
    node.replyQueue.prepare();
    node.log('notice', `Asking replica ${best.nodeId} to take over before the shutdown.`);
  }

  private refuse(): false {
    this.node.log('warning', 'Errors trying to shut down the server. Check the logs for more information.');
    return false;
  }

  private logReplicas(): void {
    const { replicas, history } = this.node.replication;
    let lagging = 0;
    for (const client of replicas.clients) {
      const { replicaState } = client;
      if (replicaState === null || replicaState.ackedOffset === history.offset) continue;
      lagging++;
      const lag = replicaState.stage === 'online' ? lagSeconds(replicaState, this.node.host.monotonicMs()) : 0;
      const behind = `misses ${history.offset - replicaState.ackedOffset} bytes of the stream, lag=${lag}`;
      this.node.log('warning', `Lagging replica ${replicas.nameOf(client)} ${behind}, state=${stateOf(replicaState)}.`);
    }
    if (replicas.size > 0) {
      const inSync = `${replicas.size - lagging} of ${replicas.size}`;
      this.node.log('notice', `${inSync} replicas are in sync when shutting down.`);
    }
  }

  /**
   * Decides whether to save before exiting. An explicit SAVE or NOSAVE takes precedence; the default is to save if save
   * points are configured. A partially loaded dataset is never saved, because it would overwrite a complete RDB file.
   */
  private saves({ save }: ShutdownOptions): boolean {
    const { config, replication } = this.node;
    return replication.loading === null && (save ?? config.save.length > 0);
  }

  /** Decides whether to exit even though the final save failed. */
  private mayExitUnsaved({ force }: ShutdownOptions): boolean {
    const { node } = this;
    if (force) {
      node.log('warning', 'The final save failed, but the shutdown is forced.');
      return true;
    }
    node.log('warning', "Error trying to save the DB, can't exit.");
    return this.refuse();
  }
}

/** Converts the value of shutdown-on-sigint or shutdown-on-sigterm to SHUTDOWN options. */
function optionsOf(words: readonly string[]): ShutdownOptions {
  const save = words.includes('save') ? true : words.includes('nosave') ? false : null;
  return {
    save,
    now: words.includes('now'),
    force: words.includes('force'),
    safe: words.includes('safe'),
    failover: words.includes('failover'),
  };
}
