/**
 * The clients that are blocked in WAITAOF until their writes are fsynced here, on enough replicas, or both.
 *
 * A replica reports its fsynced offset with each acknowledgement: `REPLCONF ACK offset FACK fsynced-offset`.
 */
import { ERRORS } from '../../base/errors.js';
import type { AofWait } from '../../commands/replication/api.js';
import { writeFsyncCounts } from '../../commands/replication/wait.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

export class AofWaits {
  private readonly waiters = new Map<Client, AofWait>();
  private isScheduled = false;

  constructor(private readonly node: Node) {}

  add(client: Client, wait: AofWait): void {
    this.waiters.set(client, wait);
  }

  remove(client: Client): void {
    this.waiters.delete(client);
  }

  /** Returns whether the local AOF has fsynced the writes, as 0 or 1, and the number of replicas that have. */
  count({ position, offset }: AofWait): [local: number, replicas: number] {
    const { storage, replication } = this.node;
    let replicas = 0;
    for (const { replicaState } of replication.replicas.clients)
      if (replicaState?.stage === 'online' && replicaState.fsyncedOffset >= offset) replicas++;
    return [Number(storage.aof.state === 'on' && storage.aof.log.isDurable(position)), replicas];
  }

  /** Unblocks the clients whose condition is met, or cannot be met any more. */
  check(): void {
    const { blocking, config } = this.node;
    for (const [client, wait] of this.waiters) {
      const counts = this.count(wait);
      if (wait.local > 0 && !config.appendonly)
        blocking.unblockWith(client, (reply) => reply.error(ERRORS.WAITAOF_WITHOUT_AOF));
      else if (counts[0] >= wait.local && counts[1] >= wait.replicas)
        blocking.unblockWith(client, (reply) => writeFsyncCounts(reply, counts));
    }
  }

  /** Called after an fsync, which may happen while replies are being sent, so the work is deferred. */
  onFsync(): void {
    const { profile, replication, host } = this.node;
    const tellsPrimary = profile.acksFsyncs && replication.isReplica;
    if (this.isScheduled || (!tellsPrimary && this.waiters.size === 0)) return;
    this.isScheduled = true;
    host.endOfIteration(() => {
      this.isScheduled = false;
      this.check();
      if (tellsPrimary) replication.primaryLink.sendAck();
    });
  }
}
