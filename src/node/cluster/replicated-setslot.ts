/**
 * Valkey's replication of CLUSTER SETSLOT. The primary sends the command to its replicas first and runs it once they
 * have acknowledged it, so that a replica promoted during a migration knows the open slots.
 */
import type { ReplyWriter } from '../../resp/writer.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

/** Valkey 8.0, as REPLCONF VERSION is stored. Older replicas reject the command. */
const FIRST_VERSION = 0x08_00_00;

interface Waiter {
  readonly offset: number;
  readonly replicas: number;
  run(reply: ReplyWriter): void;
}

export class ReplicatedSetSlot {
  private readonly waiters = new Map<Client, Waiter>();

  constructor(private readonly node: Node) {}

  private get replicaCount(): number {
    if (!this.node.profile.replicatedSetSlot) return 0;
    const { states } = this.node.replication.replicas;
    return states.filter(({ stage, version }) => stage === 'online' && version >= FIRST_VERSION).length;
  }

  /** Sends the command to the replicas. Returns true if the client must block until `run` is called. */
  send(client: Client, args: readonly string[], run: Waiter['run']): boolean {
    const { dispatcher, replication } = this.node;
    const replicas = this.replicaCount;
    if (replicas === 0) return false;
    dispatcher.propagation.command(...args);
    if (client.inExec) return false;
    this.waiters.set(client, { offset: replication.history.offset, replicas, run });
    replication.sendGetAck();
    return true;
  }

  onAck(): void {
    const { blocking, replication } = this.node;
    for (const [client, { offset, replicas, run }] of this.waiters) {
      if (replication.replicas.countAcks(offset) < replicas) continue;
      this.waiters.delete(client);
      // The acknowledgement is a command that is still running.
      this.node.host.endOfIteration(() => blocking.unblockWith(client, run));
    }
  }

  forget(client: Client): void {
    this.waiters.delete(client);
  }

  /** Tells a replica that has just synced about the open slots. */
  sendOpenSlots(): void {
    const { membership, dispatcher } = this.node;
    if (membership === null || this.replicaCount === 0) return;
    const { moves } = membership.cluster;
    for (const [word, list] of [['IMPORTING', moves.imports()] as const, ['MIGRATING', moves.migrations()] as const])
      for (const move of list) dispatcher.propagation.command('CLUSTER', 'SETSLOT', String(move.slot), word, move.with);
  }
}
