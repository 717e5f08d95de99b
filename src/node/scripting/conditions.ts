/**
 * The state of the node that decides whether a script may start or run a command.
 *
 * The cluster bus, the replication links and the disk change this state while a script or a transaction is suspended.
 * A refusal would then end it half-way, so it keeps the state in which it began (migration/suspended-exec.ts).
 */
import type { Redirector } from '../cluster/redirector.js';
import type { Node } from '../node.js';
import { diskError, hasGoodReplicas } from '../replication/refusals.js';

export interface Conditions {
  /** Null outside cluster mode. */
  readonly redirector: Redirector | null;
  /** True on a replica that has lost its primary and must not serve stale data. */
  readonly isStale: boolean;
  readonly isReadOnlyReplica: boolean;
  /** The MISCONF error for a write, or null. */
  readonly diskError: string | null;
  readonly hasGoodReplicas: boolean;
}

export class CurrentConditions implements Conditions {
  constructor(private readonly node: Node) {}

  get redirector(): Redirector | null {
    return this.node.redirector;
  }

  get isStale(): boolean {
    const { replication, config } = this.node;
    return replication.isReplica && !replication.isConnected && !config.replicaServeStaleData;
  }

  get isReadOnlyReplica(): boolean {
    return this.node.replication.isReplica && this.node.config.replicaReadOnly;
  }

  get diskError(): string | null {
    return diskError(this.node);
  }

  get hasGoodReplicas(): boolean {
    return hasGoodReplicas(this.node);
  }

  /** Returns a copy that later events do not affect. */
  snapshot(): Conditions {
    const { redirector, isStale, isReadOnlyReplica, diskError, hasGoodReplicas } = this;
    return { redirector: redirector?.snapshot() ?? null, isStale, isReadOnlyReplica, diskError, hasGoodReplicas };
  }
}
