/**
 * Rejects commands that the node cannot run in its current state, with the same errors as Redis.
 *
 *   REDIRECT     a replica sends a client that has asked for it to the primary
 *   MISCONF      the last save failed and stop-writes-on-bgsave-error is on, or the AOF cannot be written
 *   NOREPLICAS   fewer good replicas than min-replicas-to-write
 *   READONLY     a replica accepts writes only from its primary
 *   MASTERDOWN   the link to the primary is down and replica-serve-stale-data is off
 *   LOADING      the dataset is being loaded
 *   BUSY         a script has run for longer than busy-reply-threshold
 *
 * The check is skipped while none of these can apply. `WriteGuard` maintains the flag in `CommandChecks` for that.
 */
import { aofWriteError, ERRORS } from '../../base/errors.js';
import { FLAG } from '../../commands/row.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

/**
 * Summarizes command flags. `flags` has the bits that the command has, and `lacks` has the bits that it does not have.
 * For EXEC, each field is the union over the queued commands.
 */
export interface FlagSummary {
  readonly flags: number;
  readonly lacks: number;
}

/** Returns the error to reject the command with, or null if it may run. */
export function refusal(node: Node, id: number, { flags, lacks }: FlagSummary, client: Client): string | null {
  const { replication, config } = node;
  const { busyReply } = node.scripting;
  if (busyReply !== null && (lacks & FLAG.ALLOW_BUSY) !== 0) return busyReply;
  const unproven = node.durable?.refusal(id, flags);
  if (unproven) return unproven;
  const writes = (flags & FLAG.WRITE) !== 0;
  const redirect = (flags & redirectedFlags(client)) !== 0 ? redirectOf(node, client) : null;
  if (redirect !== null) return awaitsFailover(node, client) ? null : redirect; // `postpone` holds the command
  const error = diskError(node);
  if (error !== null && (writes || node.table.commands[id]?.name === 'ping')) return error;
  if (writes && !hasGoodReplicas(node)) return ERRORS.NO_REPLICAS;
  if (writes && replication.isReplica && config.replicaReadOnly && !client.fromPrimary && !isForwarded(node, id))
    return ERRORS.READ_ONLY_REPLICA;
  if (replication.isReplica && !replication.isConnected && !config.replicaServeStaleData && (lacks & FLAG.STALE) !== 0)
    return ERRORS.MASTER_DOWN;
  if (!needsDataset(node, flags, lacks)) return null;
  return node.loading.wait.holds(client) ? null : ERRORS.LOADING; // `postpone` holds the command
}

/** In a cluster, a module passes a write without keys, such as FT.CREATE, to the primaries. */
function isForwarded({ isCluster, table }: Node, id: number): boolean {
  const { module, keySpecs } = table.commands[id]!;
  return isCluster && module !== null && keySpecs.length === 0;
}

/** True if a load is running, and a command with these flags cannot run until it ends. */
export function needsDataset({ replication: { loading } }: Node, flags: number, lacks: number): boolean {
  if (loading === null) return false;
  return loading.isAsync ? (flags & FLAG.NO_ASYNC_LOADING) !== 0 : (lacks & FLAG.LOADING) !== 0;
}

/** Returns the error that sends a client with CLIENT CAPA redirect to this replica's primary, or null. */
export function redirectOf({ replication: { primary }, isCluster }: Node, client: Client): string | null {
  return client.takesRedirects && primary !== null && !isCluster ? `REDIRECT ${primary.host}:${primary.port}` : null;
}

/** Returns the flags of the commands that REDIRECT applies to. */
export function redirectedFlags({ readOnly }: Client): number {
  return readOnly ? FLAG.WRITE : FLAG.WRITE | FLAG.READONLY;
}

/** True if a REDIRECT must wait, because the target of a FAILOVER has not taken over yet and may still refuse. */
export function awaitsFailover({ replication }: Node, client: Client): boolean {
  return client.takesRedirects && replication.failover.state === 'failover-in-progress';
}

/** Returns the MISCONF error if writes are denied because they could not be persisted, otherwise null. */
export function diskError({ storage }: Node): string | null {
  if (storage.saving.refusesWrites) return ERRORS.CANNOT_SAVE;
  const { error } = storage.aof;
  return error === null ? null : aofWriteError(error);
}

export function hasGoodReplicas({ replication, config, durable }: Node): boolean {
  const { minReplicasToWrite, minReplicasMaxLag } = config;
  if (replication.isReplica || minReplicasToWrite === 0 || minReplicasMaxLag === 0) return true;
  return (durable?.state.inSyncReplicas ?? replication.replicas.goodCount) >= minReplicasToWrite;
}

/**
 * Tracks whether any command may have to be rejected. Call `update()` after a change of the role, the loading state,
 * the save or AOF status, or the busy-script state.
 */
export class WriteGuard {
  constructor(private readonly node: Node) {
    node.config.onChange(() => this.update());
  }

  update(): void {
    const { checks, replication, scripting, storage } = this.node;
    const refusesSome =
      scripting.busyReply !== null ||
      replication.isReplica ||
      replication.loading !== null ||
      this.needsReplicas ||
      this.node.durable?.refusesSome === true ||
      storage.saving.refusesWrites ||
      storage.aof.error !== null;
    checks.set('rejectsSome', refusesSome);
  }

  private get needsReplicas(): boolean {
    const { minReplicasToWrite, minReplicasMaxLag } = this.node.config;
    return minReplicasToWrite > 0 && minReplicasMaxLag > 0;
  }
}
