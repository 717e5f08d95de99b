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
import type { Endpoint } from '../client/access.js';
import { UserError } from '../system/user-error.js';
import { amend, ChangeError } from './errors.js';
import { type FailoverMode, type Promotion, promoteAndReopen } from './failover.js';
import { joinRound, type Role } from './join.js';
import { AGAIN, exclusively, type Operator, type Round, repeat } from './operator.js';
import { type Removal, removalRound } from './removal.js';
import { moveRound, rebalanceRound, type Weight } from './slot-rounds.js';
import type { SurveyedNode } from './survey.js';
import { BatchTooLarge, KeysInFile } from './unconfirmed.js';

export type { Operator };
export { findLeaving } from './removal.js';

/** A batch then has 16 KB at most, and the other replies of a node can be as large. */
const MAX_HALVINGS = 6;

/** Carries two things from round to round: a smaller batch after a disconnection, and the files with saved keys. */
async function perform<T>(operator: Operator, name: string, roundOf: (operator: Operator) => Round<T>): Promise<T> {
  const files: string[] = [];
  let disconnections = 0;
  const onFailure = (error: unknown): typeof AGAIN => {
    if (error instanceof KeysInFile) {
      files.push(error.summary);
      operator.progress.note(error.summary);
    }
    if (error instanceof BatchTooLarge && ++disconnections <= MAX_HALVINGS) return AGAIN;
    throw error;
  };
  const result = await exclusively(operator, name, (holder) => {
    const round = roundOf(holder);
    return repeat(holder, (survey) => round({ ...survey, disconnections }).catch(onFailure));
  }).catch((error) => {
    for (const file of files)
      if (error instanceof UserError && !error.message.includes(file)) amend(error, 'problem', file);
    throw error;
  });
  if (files.length === 0) return result;
  throw new ChangeError('failed', `The ${name} is complete, but keys may be missing:\n${files.join('\n')}`);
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
