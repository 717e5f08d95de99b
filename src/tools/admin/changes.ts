/**
 * The operations that change a cluster, for the `sextet` commands, the test API, the lab and the simulation. Each holds
 * the lease (lease.ts), and repeats its round until nothing is left to do (operator.ts).
 *
 *   rule                                  files
 *   one change at a time                  lease.ts, operator.ts, marks.ts
 *   check before the first step           decisions.ts (shared with doctor), permissions.ts, room.ts, definitions.ts
 *   send keys to the right address        addresses.ts
 *   open a slot only while its keys move  groups.ts, reshard.ts
 *   a replicated key survives a crash     unconfirmed.ts, handoff.ts
 */
import type { Endpoint } from '../net/access.js';
import { type FailoverMode, type Promotion, promoteAndReopen } from './failover.js';
import { joinRound, type Role } from './join.js';
import { exclusively, type Operator, type Round, repeat } from './operator.js';
import { type Removal, removalRound } from './removal.js';
import { moveRound, rebalanceRound, type Weight } from './slot-rounds.js';
import type { SurveyedNode } from './survey.js';

export type { Operator };
export { findLeaving } from './removal.js';

function perform<T>(operator: Operator, name: string, roundOf: (operator: Operator) => Round<T>): Promise<T> {
  return exclusively(operator, name, (holder) => repeat(holder, roundOf(holder)));
}

/** Spreads the slots over the primaries. Returns the number of slots that have moved, or that a dry run would move. */
export function rebalance(operator: Operator, weights: readonly Weight[], isDryRun = false): Promise<number> {
  if (isDryRun) return repeat(operator, rebalanceRound(operator, weights, true));
  return perform(operator, 'rebalance', (holder) => rebalanceRound(holder, weights, false));
}

/**
 * Moves slots to the shard of a node. A migration of one of them to a third node is completed first. With `leavesOpen`,
 * the slots are only marked on both nodes.
 */
export function moveSlots(
  operator: Operator,
  slots: readonly number[],
  reference: string,
  leavesOpen = false,
): Promise<void> {
  return perform(operator, 'move', (holder) => moveRound(holder, slots, reference, leavesOpen));
}

export function moveSlot(operator: Operator, slot: number, reference: string, leavesOpen = false): Promise<void> {
  return moveSlots(operator, [slot], reference, leavesOpen);
}

/** Makes an empty node a member, or completes that. Returns the name of its primary, or null if it is a primary. */
export function addNode(operator: Operator, endpoint: Endpoint, role: Role): Promise<string | null> {
  return perform(operator, 'add-node', (holder) => joinRound(holder, endpoint, role));
}

/** Moves a node's slots, keys and replicas to other primaries, and removes it. Returns the node as it was last seen. */
export function removeNode(operator: Operator, removal: Removal): Promise<SurveyedNode> {
  return perform(operator, 'remove-node', (holder) => removalRound(holder, removal));
}

/**
 * Promotes a replica, or the best replica of a primary. A second run would undo the first, so `operator.advice` must
 * name another command. It follows only the failures after the promotion.
 */
export function promote(operator: Operator, reference: string, mode: FailoverMode): Promise<Promotion> {
  return exclusively(operator, 'failover', (holder) => promoteAndReopen(holder, reference, mode));
}
