/**
 * Refuses commands that a node does not run because of its role, or because its data is on the way, in redis' words.
 *
 *   MISCONF      the last save failed, and stop-writes-on-bgsave-error is on; or the append-only file cannot be written
 *   NOREPLICAS   min-replicas-to-write: too few replicas keep up
 *   READONLY     a replica takes writes from its primary only
 *   MASTERDOWN   a replica without its primary, and replica-serve-stale-data is off
 *   LOADING      a snapshot is being loaded
 *   BUSY         a script runs for longer than busy-reply-threshold
 *
 * As long as none of these can be, commands are not asked: `WriteGuard` keeps the bit of the gate that says so.
 */
import { aofWriteError, ERRORS } from '../../base/errors.js';
import { FLAG } from '../../commands/row.js';
import type { Client } from '../connections/client.js';
import type { Node } from '../node.js';

/** Flags of a command. For EXEC: those of all its commands together, and those that at least one of them lacks. */
export interface Meant {
  readonly flags: number;
  readonly lacks: number;
}

/** Decides whether a command may run: null, or the error. */
export function refusal(node: Node, id: number, { flags, lacks }: Meant, client: Client): string | null {
  const { replication, config } = node;
  const { busyReply } = node.scripting;
  if (busyReply !== null && (lacks & FLAG.ALLOW_BUSY) !== 0) return busyReply;
  const writes = (flags & FLAG.WRITE) !== 0;
  const trouble = diskTrouble(node);
  if (trouble !== null && (writes || node.table.commands[id]?.name === 'ping')) return trouble;
  if (writes && !hasGoodReplicas(node)) return ERRORS.NO_REPLICAS;
  if (writes && replication.isReplica && config.replicaReadOnly && !client.fromPrimary) return ERRORS.READ_ONLY_REPLICA;
  if (replication.isReplica && !replication.isConnected && !config.replicaServeStaleData && (lacks & FLAG.STALE) !== 0)
    return ERRORS.MASTER_DOWN;
  const { loading } = replication;
  if (loading === null) return null;
  const isRefused = loading.isAsync ? (flags & FLAG.NO_ASYNC_LOADING) !== 0 : (lacks & FLAG.LOADING) !== 0;
  return isRefused ? ERRORS.LOADING : null;
}

/** The reason why clients must not write, since their changes could be lost; or null. */
export function diskTrouble({ storage }: Node): string | null {
  if (storage.saving.refusesWrites) return ERRORS.CANNOT_SAVE;
  const { trouble } = storage.aof;
  return trouble === null ? null : aofWriteError(trouble);
}

export function hasGoodReplicas({ replication, config }: Node): boolean {
  const { minReplicasToWrite, minReplicasMaxLag } = config;
  if (replication.isReplica || minReplicasToWrite === 0 || minReplicasMaxLag === 0) return true;
  return replication.replicas.goodCount >= minReplicasToWrite;
}

/**
 * Decides whether some commands are refused. A part that changes the role, the loading, the last save, the log or
 * `min-replicas` calls `review()`.
 */
export class WriteGuard {
  constructor(private readonly node: Node) {
    node.config.onChange(() => this.review());
  }

  review(): void {
    const { checks, replication, scripting, storage } = this.node;
    const refusesSome =
      scripting.busyReply !== null ||
      replication.isReplica ||
      replication.loading !== null ||
      this.needsReplicas ||
      storage.saving.refusesWrites ||
      storage.aof.trouble !== null;
    checks.set('rejectsSome', refusesSome);
  }

  private get needsReplicas(): boolean {
    const { minReplicasToWrite, minReplicasMaxLag } = this.node.config;
    return minReplicasToWrite > 0 && minReplicasMaxLag > 0;
  }
}
