/**
 * Withholds output until the in-sync replicas have echoed a later round (gossip/durable/rounds.ts).
 *
 *   command on the data ──▶ client is marked ──▶ ReplyQueue ──▶ held ──▶ round ──▶ echo ──▶ socket
 *
 * Other replies pass, unless they are behind a held one. A mark lasts until the end of the event-loop iteration in
 * which the client next has output, so it covers a command that blocks or runs under CLIENT REPLY OFF.
 *
 * Every way out of a node that can show the effect of a write passes here: replies, also through REST, Pub/Sub messages
 * to clients and over the bus, invalidations, MONITOR, the answers to cluster-wide module commands, and the keys of
 * MIGRATE. The exceptions are replication and slot migration, whose receivers the shard record covers, and those under
 * "Limits" in docs/operate/DURABILITY.md.
 *
 * HOT path (benchmark: `durable`). It allocates once per socket write, and not per command.
 */
import Denque from 'denque';
import type { Rounds } from '../../gossip/durable/rounds.js';
import type { Client } from '../client.js';
import { QUEUED_WRITE_BYTES } from '../connections/base-client.js';
import type { OutputGate, Recipient } from '../connections/reply-queue.js';
import type { Node } from '../node.js';

/** Commands on the data are postponed while this much is held. */
const MAX_HELD_BYTES = 64 << 20;

interface Held {
  readonly round: number;
  readonly bytes: Uint8Array;
  /** A client, or the function that sends the output some other way. */
  readonly to: Client | (() => void);
  readonly abandoned: (() => void) | undefined;
}

const NO_BYTES = new Uint8Array(0);

export class HeldOutput implements OutputGate {
  /** Null unless this node serves as a leader. */
  rounds: Rounds | null = null;
  bytes = 0;
  private readonly queue = new Denque<Held>();
  /** The clients whose mark may end with this iteration. */
  private readonly marked: Client[] = [];
  private isRoundWanted = false;
  private isScheduled = false;

  constructor(
    private readonly node: Node,
    private readonly onFullChange: () => void,
  ) {}

  get isFull(): boolean {
    return this.bytes + this.queue.length * QUEUED_WRITE_BYTES > MAX_HELD_BYTES;
  }

  /** A leader that is alone in the in-sync set needs no echo, because no other node can be elected. */
  private get awaitsReplicas(): boolean {
    return this.rounds !== null && this.rounds.confirmed !== Number.POSITIVE_INFINITY;
  }

  mark(client: Client): void {
    if (client.hasUsedData || this.rounds === null) return;
    client.hasUsedData = true;
    this.schedule();
  }

  withholds(to: Recipient, bytes: Buffer): boolean {
    const client = to as Client;
    if (client.gone) return true;
    if (client.hasUsedData) {
      this.marked.push(client);
      this.schedule();
    }
    const showsData = client.hasUsedData || client.isSubscribed || client.monitor || client.tracking !== null;
    if (client.heldBytes === 0 && !(showsData && this.awaitsReplicas && !client.isReplica)) return false;
    client.heldBytes += bytes.length;
    this.hold(client, Buffer.from(bytes));
    if (client.heldBytes > bytes.length) this.node.onOutputQueued(client, client.outputBytes);
    return true;
  }

  /** Returns true if `send` will be called later. */
  withholdsMessages(bytes: Uint8Array, send: () => void): boolean {
    if (!this.awaitsReplicas && this.queue.isEmpty()) {
      this.node.replyQueue.prepare(); // the AOF is the only copy
      return false;
    }
    this.hold(send, bytes);
    return true;
  }

  /**
   * Calls `send` when the in-sync replicas have all writes so far, which may be at once, or `abandoned` if that stays
   * unknown. A later call comes in the middle of a replica's command or of a step of the cluster core.
   */
  whenConfirmed(send: () => void, abandoned: () => void): void {
    if (this.awaitsReplicas) this.hold(send, NO_BYTES, abandoned);
    else send();
  }

  private hold(to: Held['to'], bytes: Uint8Array, abandoned?: () => void): void {
    this.queue.push({ round: (this.rounds?.started ?? 0) + 1, bytes, to, abandoned });
    this.bytes += bytes.length;
    this.requestRound();
    if (this.isFull) this.onFullChange();
  }

  requestRound(): void {
    this.isRoundWanted = true;
    this.schedule();
  }

  /** Called before commands run, so that their writes and the round reach a replica in one packet. */
  schedule(): void {
    if (this.isScheduled || this.rounds === null) return;
    this.isScheduled = true;
    this.node.host.endOfIteration(this.endOfIteration);
  }

  private readonly endOfIteration = (): void => {
    const { node, marked, rounds } = this;
    node.replyQueue.sendAll();
    for (const client of marked) if (!client.waiting || client.postponed) client.hasUsedData = false;
    marked.length = 0;
    this.isScheduled = false;
    // A suspended script has not propagated its writes, so a round would release its messages too early.
    if (!this.isRoundWanted || rounds === null || node.migration.isExecSuspended) return;
    this.isRoundWanted = false;
    // Unlike the GETACK of WAIT, a round is also sent during a pause.
    node.dispatcher.propagation.command('REPLCONF', 'GETACK', `${rounds.term}:${++rounds.started}`);
    node.replyQueue.prepare();
  };

  release(): void {
    const { node, queue, isFull } = this;
    while (this.rounds !== null && !queue.isEmpty() && queue.peekFront()!.round <= this.rounds.confirmed) {
      const { bytes, to } = queue.shift()!;
      this.bytes -= bytes.length;
      if (typeof to === 'function') to();
      else if (!to.gone) {
        to.heldBytes -= bytes.length;
        node.replyQueue.transmit(to, bytes as Buffer);
        if (to.isCloseDeferred && to.heldBytes === 0 && !to.gone) node.close(to);
      }
    }
    if (isFull && !this.isFull) this.onFullChange();
  }

  /**
   * Closes the connections whose commands have an unknown outcome, and returns their number. An error reply would claim
   * that a command has not run.
   */
  abandon(): number {
    const { node } = this;
    const doubtful = [...node.clients.all.values()].filter(
      (client) => !client.isReplica && (client.hasUsedData || client.heldBytes > 0 || client.pushed !== null),
    );
    for (const client of doubtful) node.drop(client);
    const held = this.queue.toArray();
    this.queue.clear();
    this.bytes = 0;
    for (const { abandoned } of held) abandoned?.();
    this.onFullChange();
    return doubtful.length;
  }
}
