/**
 * Sends the replication stream to the replicas. Each reads the backlog at its own offset, as fast as its socket allows.
 *
 *   a command is propagated ──▶ backlog ──▶ each replica, before the next reply or at the end of the iteration
 *   a socket is full        ──▶ retried after 1 ms; only that replica lags
 *
 * A replica is a client that has sent PSYNC or SYNC, and has a `ReplicaState`.
 */
import { countAcks, countGood, type ReplicaState, checkTimeout, lowestSendOffset } from '../../replication/primary.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

/**
 * Writing to a replica pauses while this many bytes are queued in its socket. A higher limit would only waste memory,
 * and a lower one would let a fast link run dry before the retry 1 ms later.
 */
const MAX_QUEUED_BYTES = 1024 * 1024;
/** Maximum bytes written to one replica at a time, so that a replica catching up does not block the event loop. */
const MAX_WRITE_BYTES = 1024 * 1024;
const RETRY_MS = 1;
const NEWLINE = Buffer.from('\n');

export class Replicas {
  readonly clients = new Set<Client>();
  /** The monotonic time at which the last replica disconnected, or the startup time. */
  noneSince: number;
  /**
   * The replicas whose PSYNC reply has already been sent. Only these may be sent stream bytes before the reply queue is
   * flushed, because the stream must not overtake that reply.
   */
  private ready: Client[] = [];
  private isScheduled = false;
  private isRetrying = false;

  constructor(private readonly node: Node) {
    this.noneSince = node.host.monotonicMs();
  }

  get size(): number {
    return this.clients.size;
  }

  get states(): ReplicaState[] {
    return [...this.clients].map(({ replicaState }) => replicaState).filter((feed) => feed !== null);
  }

  add(client: Client): void {
    this.clients.add(client);
    this.node.checks.set('replicas', true);
  }

  remove(client: Client): void {
    if (!this.clients.delete(client)) return;
    this.node.replication.backlog?.pin(firstQueuedOffset(client));
    this.ready = this.ready.filter((other) => other !== client);
    this.node.log('warning', `Connection with replica ${this.nameOf(client)} lost.`);
    if (client.replicaState !== null) client.replicaState.stage = 'none';
    this.node.checks.set('replicas', this.clients.size > 0);
    if (this.clients.size === 0) this.noneSince = this.node.host.monotonicMs();
    this.trim();
  }

  /** Returns the replica's `ip:port` for log messages. */
  nameOf(client: Client): string {
    const { replicaState } = client;
    const host = this.hostOf(client);
    return `${host}:${replicaState === null || replicaState.listeningPort === 0 ? '<unknown-replica-port>' : replicaState.listeningPort}`;
  }

  hostOf(client: Client): string {
    const { replicaState, link } = client;
    if (replicaState !== null && replicaState.announcedAddress !== '') return replicaState.announcedAddress;
    const host = link.remote.slice(0, link.remote.lastIndexOf(':'));
    return host.startsWith('[') ? host.slice(1, -1) : host;
  }

  countAcks(offset: number): number {
    return countAcks(this.states, offset);
  }

  /** True if every replica has acknowledged the current offset, so a shutdown would lose no writes. */
  get areCaughtUp(): boolean {
    return this.states.every(({ ackedOffset }) => ackedOffset === this.node.replication.history.offset);
  }

  get goodCount(): number {
    return countGood(this.states, this.node.config.minReplicasMaxLag * 1000, this.node.host.monotonicMs());
  }

  /** Disconnects all replicas. They reconnect immediately and attempt a partial resync. */
  disconnectAll(): void {
    for (const client of [...this.clients]) this.node.drop(client);
  }

  // ── replication stream ────────────────────────────────────────────────────

  /** Schedules new stream bytes to be sent before the next client reply, or at the end of the event-loop iteration. */
  wake(): void {
    if (this.clients.size === 0) return;
    this.node.replyQueue.replicate = this.writeAhead;
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.node.replyQueue.afterReplies(this.pump);
  }

  /**
   * Writes the stream to the replicas ahead of the client replies. This runs while the reply queue is being flushed, so
   * it must not disconnect a replica. `pump` checks the output buffer limits later.
   */
  private readonly writeAhead = (): void => {
    for (const client of this.ready) this.write(client);
  };

  private readonly pump = (): void => {
    this.isScheduled = false;
    this.node.replyQueue.sendAll(); // +CONTINUE must be sent before the stream
    this.node.replyQueue.prepare();
    if (this.ready.length !== this.clients.size) this.ready = [...this.clients];
    let isBehind = false;
    for (const client of this.ready) if (this.send(client)) isBehind = true;
    this.trim();
    if (!isBehind || this.isRetrying) return;
    this.isRetrying = true;
    this.node.host.after(RETRY_MS, () => {
      this.isRetrying = false;
      this.pump();
    });
  };

  /** Sends pending stream bytes and checks the output buffer limit. Returns true if the replica is still behind. */
  private send(client: Client): boolean {
    const { replicaState, link } = client;
    const backlog = this.node.replication.backlog;
    if (client.gone || replicaState === null || replicaState.sendOffset === null || backlog === null) return false;
    this.write(client);
    const waiting = backlog.end - replicaState.sendOffset + link.queuedBytes();
    if (!this.node.clientLimits.checkOutput(client, waiting)) return false;
    return replicaState.stage === 'online' && replicaState.sendOffset < backlog.end;
  }

  private write(client: Client): void {
    const { replicaState, link } = client;
    const { replication, profile, clients } = this.node;
    const { backlog } = replication;
    if (replicaState?.stage !== 'online' || replicaState.sendOffset === null || backlog === null) return;
    // `send` then disconnects the replica.
    if (profile.limitsReplicaBeforeWrite && clients.exceedsHardLimit(client, backlog.end - replicaState.sendOffset))
      return;
    const until = Math.min(backlog.end, replicaState.sendOffset + MAX_WRITE_BYTES);
    while (replicaState.sendOffset < until && link.queuedBytes() < MAX_QUEUED_BYTES) {
      const part = backlog.read(replicaState.sendOffset);
      replication.sent(part.length);
      link.write(part);
      replicaState.sendOffset += part.length;
    }
  }

  private trim(): void {
    const { backlog } = this.node.replication;
    if (backlog === null || !backlog.hasExcess) return;
    let queued = backlog.end;
    for (const client of this.clients) queued = Math.min(queued, firstQueuedOffset(client));
    backlog.trim(lowestSendOffset(this.states, backlog.end), queued);
  }

  // ── cron ──────────────────────────────────────────────────────────────────

  /** Sends keepalives to replicas that are waiting for an RDB, and disconnects replicas that have timed out. */
  tick(isSavingToFile: boolean): void {
    const { node } = this;
    const now = node.host.monotonicMs();
    const timeoutMs = node.config.replTimeout * 1000;
    for (const client of [...this.clients]) {
      const { replicaState } = client;
      if (replicaState === null) continue;
      const awaitsFile = replicaState.stage === 'loading' && isSavingToFile;
      if (awaitsFile) replicaState.progressAt = now;
      if (replicaState.stage === 'waiting' || awaitsFile) client.link.write(NEWLINE);
      const phase = checkTimeout(replicaState, timeoutMs, now);
      if (phase === null) continue;
      node.log('warning', `Disconnecting timedout replica (${phase}): ${this.nameOf(client)}`);
      node.drop(client);
    }
    this.wake();
  }
}

/** The lowest offset of the stream that the write queue of a replica's socket can reference. */
function firstQueuedOffset({ replicaState, link }: Client): number {
  return (replicaState?.sendOffset ?? Number.POSITIVE_INFINITY) - link.queuedBytes();
}
