/** The rounds of the operations that only move slots: `rebalance`, and the move of given slots. */
import { slotsIn } from '../slots/role-plan.js';
import type { Progress } from '../deploy/up/manager.js';
import { NodeDown, Refusal } from './errors.js';
import { openSlots } from './marks.js';
import { checkMove, finishOpenSlots, isReadyToMove, move } from './moves.js';
import { findOpenSlots, migrationsIn, type OpenSlot } from './open-slots.js';
import { findNode, primariesOf, replicasOf, requireReachable, shardPrimaryOf } from './operations.js';
import { AGAIN, type Operator, type Round } from './operator.js';
import { planRebalance } from './rebalance-plan.js';
import { ownersOf } from './reshard.js';
import { isReachable, type Survey } from './survey.js';

export type Weight = readonly [node: string, weight: number];

export function rebalanceRound(operator: Operator, given: readonly Weight[], isDryRun: boolean): Round<number> {
  let weights: Map<string, number> | undefined;
  const moved = new Set<number>();
  const onPlan: Operator['onPlan'] = (transfers, isResumed) => {
    for (const slot of transfers.flatMap(({ slots }) => slots)) moved.add(slot);
    operator.onPlan?.(transfers, isResumed);
  };
  const counting = { ...operator, onPlan };
  return async (survey) => {
    if (!isDryRun && !(await isReadyToMove(survey))) return AGAIN;
    const owners = ownersOf(survey);
    const byId = (weights ??= weightsOf(survey, given, operator.progress));
    if (isDryRun) onPlan(migrationsIn(await findOpenSlots(survey, [])), true);
    else if (await finishOpenSlots(counting, survey, {})) return AGAIN;
    const transfers = planRebalance(owners, ({ id }) => byId.get(id) ?? 1);
    if (isDryRun) {
      onPlan(transfers, false);
      await checkMove(operator, survey, transfers);
    } else if (transfers.length > 0) {
      await move(counting, survey, transfers);
      return AGAIN;
    }
    for (const { id, failure } of survey.nodes)
      if (failure !== null && survey.views.some(({ lines }) => lines.get(id ?? '')?.role === 'primary'))
        operator.progress.note(`${failure}\nThis primary gets no slots while it is down.`);
    return moved.size;
  };
}

/**
 * A weight belongs to a shard, so it is recorded for each of its nodes. The weight 0 of a replica is the exception: a
 * primary that has lost all its slots replicates one that has received them.
 */
function weightsOf(survey: Survey, given: readonly Weight[], progress: Progress): Map<string, number> {
  const weights = new Map<string, number>();
  const typed = new Map<string, string>();
  for (const [reference, weight] of given) {
    const node = findNode(survey, reference);
    const primary = shardPrimaryOf(survey, node);
    if (weight === 0 && primary !== node)
      progress.note(`${node.member.name} is a replica of ${primary.member.name}, so its weight 0 has no effect.`);
    else if (isReachable(primary) && primary.line.role === 'primary') {
      if ((weights.get(primary.id) ?? weight) !== weight)
        throw new Refusal(
          `The weights ${typed.get(primary.id)} and ${reference}=${weight} both apply to the shard of ` +
            `${primary.member.name}. Give one weight for each shard`,
        );
      typed.set(primary.id, `${reference}=${weight}`);
      for (const { id } of [primary, ...replicasOf(survey, primary)]) weights.set(id, weight);
    } else {
      // Redis 7.0 does not say which replica has replaced a primary.
      const problem = `${primary.member.name} is not a reachable primary`;
      const advice = 'If a replica has replaced it, give its weight to that node';
      if (weight > 0) throw new NodeDown(`${problem}, so it cannot have slots. ${advice}`);
      progress.note(`${problem}, so its weight 0 has no effect. ${advice}.`);
    }
  }
  if (primariesOf(survey).some(({ id }) => weights.get(id) !== 0)) return weights;
  throw new Refusal('At least one weight must be above 0');
}

export function moveRound(
  operator: Operator,
  slots: readonly number[],
  reference: string,
  leavesOpen: boolean,
): Round<void> {
  const wanted = new Set(slots);
  return async (survey) => {
    const to = requireReachable(shardPrimaryOf(survey, findNode(survey, reference)));
    if (!leavesOpen && !(await isReadyToMove(survey))) return AGAIN;
    const isNeeded = (open: OpenSlot): boolean => wanted.has(open.slot) && !(leavesOpen && open.target?.id === to.id);
    if (await finishOpenSlots(operator, survey, { searched: slots, isNeeded })) return AGAIN;
    const shares = primariesOf(survey).map((from) => {
      const owned = slotsIn(from.line.slots);
      const share = owned.filter((slot) => wanted.has(slot));
      return { from, to, slots: share, isAll: share.length === owned.length };
    });
    const served = new Set(shares.flatMap((share) => share.slots));
    const unserved = slots.find((slot) => !served.has(slot));
    if (unserved !== undefined)
      throw new NodeDown(`Slot ${unserved} has no reachable owner:\n${survey.problems.join('\n')}`);
    const transfers = shares.filter((share) => share.from !== to && share.slots.length > 0);
    if (leavesOpen) for (const transfer of transfers) await openSlots(transfer);
    if (leavesOpen || transfers.length === 0) return undefined;
    // A primary that loses its last slot becomes a replica, and drops its keys of other slots.
    const emptied = transfers.filter(({ isAll }) => isAll).map(({ from }) => from.id);
    const isHolder = ({ holders, marked }: OpenSlot): boolean =>
      [...holders, ...marked].some(({ id }) => emptied.includes(id));
    if (emptied.length > 0 && (await finishOpenSlots(operator, survey, { isNeeded: isHolder }))) return AGAIN;
    await move(operator, survey, transfers);
    return AGAIN;
  };
}
