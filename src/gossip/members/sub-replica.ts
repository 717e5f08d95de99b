/**
 * A replica whose primary has itself become a replica follows that node's new primary.
 *
 * Redis 7.0 checks this only when it applies a slot claim (`leaveSubReplica`). Valkey also checks it for each heartbeat
 * of the primary (`followGrandPrimary`). The timer (`checkSubReplica`) is sextet's addition.
 */

import type { ClusterState } from '../cluster-state.js';
import { NEVER } from '../node-table.js';
import type { StepContext } from '../step.js';
import { becomeReplicaOf } from './roles.js';

/**
 * If our primary has itself become a replica, makes this node replicate our primary's new primary. No slot changes
 * owner in that case, so no other rule would reconfigure this node. Returns true if this node was reconfigured.
 */
export function leaveSubReplica(state: ClusterState, ctx: StepContext): boolean {
  const primary = state.table.primaryOf(state.me);
  const grandPrimary = primary && state.table.primaryOf(primary);
  if (!grandPrimary || grandPrimary === state.me) return false; // a replication cycle is left to the operator
  const { text, isVerbatim } = state.wording.subReplica(grandPrimary.id, primary.id);
  if (isVerbatim) ctx.logVerbatim('warning', text);
  else ctx.log('warning', text);
  const changesShard = state.rules.subReplicaChecksShard && grandPrimary.formerPrimaryId !== primary.id;
  becomeReplicaOf(state, grandPrimary, changesShard ? 'none' : 'of-shard', ctx);
  return true;
}

/** Like `checkSubReplica`, but without its delay, which `inferFailover` makes unnecessary. */
export function followGrandPrimary(state: ClusterState, ctx: StepContext): void {
  const primary = state.table.primaryOf(state.me);
  if (primary !== null && state.table.primaryOf(primary)?.role === 'primary') leaveSubReplica(state, ctx);
}

/**
 * How long a replica waits before leaving a primary that CLUSTER REPLICATE turned into a replica. No slots change owner
 * in that case, so only this timer triggers the reconfiguration.
 */
const SUB_REPLICA_FOR_MS = 1000;

/**
 * Checks on each tick whether our primary is itself a replica. The one-second delay lets a newly promoted replica of
 * our shard announce itself first.
 */
export function checkSubReplica(state: ClusterState, ctx: StepContext): void {
  const primary = state.table.primaryOf(state.me);
  const grandPrimary = primary && state.table.primaryOf(primary);
  if (grandPrimary?.role !== 'primary') state.subReplicaAt = NEVER;
  else if (state.subReplicaAt === NEVER) state.subReplicaAt = ctx.now;
  else if (ctx.now - state.subReplicaAt >= SUB_REPLICA_FOR_MS) leaveSubReplica(state, ctx);
}
