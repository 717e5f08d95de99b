/**
 * Withholds the replies to writes that a stall has interrupted, until the doubt ends (gossip/members/stall.ts).
 *
 *   read ──▶ commands run ──▶ changes go to the replicas ──▶ replies
 *        ▲ a stall up to here holds the commands       ▲ a stall up to here withholds the replies
 *
 * Such writes have run, but a replica may have been promoted without them. If this node then still has its slots, the
 * replies are sent. Otherwise the connection is closed, because an error reply would claim that nothing was written.
 * `durability quorum` has its own gate (durable/held-output.ts), which covers this case.
 *
 * HOT path (benchmarks: those of a cluster). It reads the clock once for each batch of replies that follows a write.
 */
import { isTickOverdue } from '../../gossip/members/stall.js';
import type { Client } from '../client.js';
import type { OutputGate, Recipient } from '../connections/reply-queue.js';
import type { Node } from '../node.js';
import type { Membership } from './membership.js';

export class InterruptedReplies implements OutputGate {
  private readonly withheld = new Map<Client, Buffer[]>();
  /** The value of `engine.dirty` when all writes so far had been sent to the replicas without a stall. */
  private dirtyInTime = 0;

  constructor(
    private readonly node: Node,
    private readonly membership: Membership,
  ) {}

  withholds(to: Recipient, bytes: Buffer): boolean {
    const { node, withheld } = this;
    const client = to as Client;
    if (node.engine.dirty !== this.dirtyInTime) this.checkTime(client);
    const parts = withheld.size === 0 ? undefined : withheld.get(client);
    if (parts === undefined) return false;
    if (client.gone) return true;
    parts.push(Buffer.from(bytes));
    client.heldBytes += bytes.length;
    if (parts.length > 1) node.onOutputQueued(client, client.outputBytes);
    return true;
  }

  private checkTime(client: Client): void {
    const { node, membership } = this;
    node.replyQueue.prepare(); // the AOF's fsync can be the stall
    if (!isTickOverdue(membership.cluster.view, Math.floor(node.host.monotonicMs()))) return this.noteInTime();
    if (this.add(client)) node.host.endOfIteration(() => membership.noticeStall());
  }

  /** A script or transaction that has not ended has not sent its writes. */
  private noteInTime(): void {
    const { scripting, migration, replyQueue, engine } = this.node;
    if (scripting.caller === null && !migration.isExecSuspended && replyQueue.replicate === null)
      this.dirtyInTime = engine.dirty;
  }

  /** Only a primary with slots can be replaced. */
  private add(client: Client): boolean {
    const { view } = this.membership.cluster;
    if (this.withheld.has(client) || client.isReplica || !view.isVoter(view.me)) return false;
    this.withheld.set(client, []);
    return true;
  }

  /** Called before the step that detects a stall, after which the clock no longer shows it. */
  onStall(): void {
    const { clients, engine, replyQueue, requestHandler, scripting } = this.node;
    for (const client of clients.all.values()) if (client.inExec || client === scripting.caller) this.add(client);
    if (engine.dirty === this.dirtyInTime) return;
    for (const client of [...replyQueue.awaitingClients(), requestHandler.currentClient])
      if (client !== null) this.add(client as Client);
  }

  stepDone(): void {
    this.noteInTime();
    // A step can happen in the middle of a client's commands.
    if (this.withheld.size > 0 && !this.node.checks.isInDoubt) this.node.host.endOfIteration(() => this.settle());
  }

  private settle(): void {
    const { node, membership } = this;
    membership.noticeStall();
    if (node.checks.isInDoubt) return;
    const { view, health } = membership.cluster;
    const lacksMajority = health.state === 'fail' && (health.why === 'stalled' || health.why === 'in-minority');
    const isConfirmed = view.isVoter(view.me) && !lacksMajority;
    const entries = [...this.withheld].filter(([client]) => !client.gone);
    this.withheld.clear();
    for (const [client, parts] of entries) {
      client.heldBytes = 0;
      if (!isConfirmed) node.drop(client);
      else for (const part of parts) if (!client.gone) node.replyQueue.transmit(client, part);
      if (client.isCloseDeferred && !client.gone) node.close(client);
    }
    if (!isConfirmed && entries.length > 0)
      node.log('warning', `A stall interrupted writes that may be lost. Connections closed: ${entries.length}.`);
  }
}
