/**
 * Our replicas on their links: each reads the backlog at its own place, as fast as its link takes it.
 *
 *   a command was written ──▶ backlog ──▶ to each replica, before the next reply or at the end of the turn
 *   a link is full        ──▶ looked at again a millisecond later; its replica lags, the others do not
 *
 * Replicas are clients that said PSYNC: `client.feed` is their state as replicas.
 */
import { countAcks, countGood, type Feed, judgeSilence, lowestPlace } from '../../replication/primary.js';
import type { Client } from '../connections/client.js';
import type { Node } from '../node.js';

/** Bytes that may wait in a link. More would only take memory; less, and a fast link runs dry within a millisecond. */
const LINK_BYTES = 1024 * 1024;
/** Most bytes for one link in a turn, though it may take more: a backlog is long where a replica was slow. */
const TURN_BYTES = 1024 * 1024;
const RETRY_MS = 1;
const NEWLINE = Buffer.from('\n');

export class Replicas {
  readonly clients = new Set<Client>();
  /** Monotonic ms since when there has been no replica. */
  noneSince: number;
  /** The replicas whose reply to PSYNC has been sent. Only they may get the stream ahead of the queued replies. */
  private answered: Client[] = [];
  private isArmed = false;
  private isRetrying = false;

  constructor(private readonly node: Node) {
    this.noneSince = node.host.monotonicMs();
  }

  get size(): number {
    return this.clients.size;
  }

  get feeds(): Feed[] {
    return [...this.clients].map(({ feed }) => feed).filter((feed) => feed !== null);
  }

  add(client: Client): void {
    this.clients.add(client);
    this.node.checks.set('replicas', true);
  }

  forget(client: Client): void {
    if (!this.clients.delete(client)) return;
    this.answered = this.answered.filter((other) => other !== client);
    this.node.log('warning', `Connection with replica ${this.nameOf(client)} lost.`);
    if (client.feed !== null) client.feed.stage = 'none';
    this.node.checks.set('replicas', this.clients.size > 0);
    if (this.clients.size === 0) this.noneSince = this.node.host.monotonicMs();
    this.trim();
  }

  /** `ip:port` as the log names it. */
  nameOf(client: Client): string {
    const { feed } = client;
    const host = this.hostOf(client);
    return `${host}:${feed === null || feed.listeningPort === 0 ? '<unknown-replica-port>' : feed.listeningPort}`;
  }

  hostOf(client: Client): string {
    const { feed, link } = client;
    if (feed !== null && feed.announcedAddress !== '') return feed.announcedAddress;
    const host = link.remote.slice(0, link.remote.lastIndexOf(':'));
    return host.startsWith('[') ? host.slice(1, -1) : host;
  }

  countAcks(offset: number): number {
    return countAcks(this.feeds, offset);
  }

  /** True if all replicas have the whole stream: nothing would be lost if this node ended. */
  get haveAll(): boolean {
    return this.feeds.every(({ ackedOffset }) => ackedOffset === this.node.replication.history.offset);
  }

  get goodCount(): number {
    return countGood(this.feeds, this.node.config.minReplicasMaxLag * 1000, this.node.host.monotonicMs());
  }

  /** Ends the links of all replicas; they come back at once, and perhaps go on where they were. */
  disconnectAll(): void {
    for (const client of [...this.clients]) this.node.drop(client);
  }

  // ── the stream ────────────────────────────────────────────────────────────

  /** Called when the stream has new bytes: they are sent before the next reply, or when the turn is over. */
  wake(): void {
    if (this.clients.size === 0) return;
    if (this.node.config.replStreamBeforeReplies) this.node.replyQueue.replicate = this.writeAhead;
    if (this.isArmed) return;
    this.isArmed = true;
    this.node.host.endOfIteration(this.pump);
  }

  /** Runs in the middle of the outbox's work, so it must not disconnect a replica: `pump` checks the limits. */
  private readonly writeAhead = (): void => {
    for (const client of this.answered) this.write(client);
  };

  private readonly pump = (): void => {
    this.isArmed = false;
    this.node.replyQueue.sendAll(); // +CONTINUE precedes the stream
    this.node.replyQueue.prepare();
    if (this.answered.length !== this.clients.size) this.answered = [...this.clients];
    let isBehind = false;
    for (const client of this.answered) if (this.send(client)) isBehind = true;
    this.trim();
    if (!isBehind || this.isRetrying) return;
    this.isRetrying = true;
    this.node.host.after(RETRY_MS, () => {
      this.isRetrying = false;
      this.pump();
    });
  };

  /** Sends a replica the part of the stream that it has not got; true if its link is full. */
  private send(client: Client): boolean {
    const { feed, link } = client;
    const backlog = this.node.replication.backlog;
    if (client.gone || feed === null || feed.place === null || backlog === null) return false;
    this.write(client);
    const waiting = backlog.end - feed.place + link.queuedBytes();
    if (!this.node.clientLimits.mayHold(client, waiting)) return false;
    return feed.stage === 'online' && feed.place < backlog.end;
  }

  private write({ feed, link }: Client): void {
    const { replication } = this.node;
    const { backlog } = replication;
    if (feed?.stage !== 'online' || feed.place === null || backlog === null) return;
    const until = Math.min(backlog.end, feed.place + TURN_BYTES);
    while (feed.place < until && link.queuedBytes() < LINK_BYTES) {
      const part = backlog.read(feed.place);
      replication.sent(part.length);
      link.write(part);
      if (link.queuedBytes() > 0) backlog.handOver(feed.place);
      feed.place += part.length;
    }
  }

  private trim(): void {
    const { backlog } = this.node.replication;
    backlog?.trim(lowestPlace(this.feeds, backlog.end));
  }

  // ── once a second ─────────────────────────────────────────────────────────

  /** Sends signs of life to replicas that wait for a snapshot, and ends the connections of those that give none. */
  tick(isSpooling: boolean): void {
    const { node } = this;
    const now = node.host.monotonicMs();
    const timeoutMs = node.config.replTimeout * 1000;
    for (const client of [...this.clients]) {
      const { feed } = client;
      if (feed === null) continue;
      const hearsNothing = feed.stage === 'loading' && isSpooling;
      if (hearsNothing) feed.movedAt = now;
      if (feed.stage === 'waiting' || hearsNothing) client.link.write(NEWLINE);
      const silence = judgeSilence(feed, timeoutMs, now);
      if (silence === null) continue;
      node.log('warning', `Disconnecting timedout replica (${silence}): ${this.nameOf(client)}`);
      node.drop(client);
    }
    this.wake();
  }
}
