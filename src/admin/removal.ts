/** The round of `remove-node`. */
import { keyCountsOf } from '../parsers/info.js';
import { SLOT_COUNT } from '../slots/role-plan.js';
import { nameOf } from '../parsers/topology.js';
import { decideRemoval, type RemovalVerdict } from './decisions.js';
import { NodeDown, Refusal } from './errors.js';
import { isListedWithSlots, leaveCluster, stillOwnsSlots } from './membership.js';
import { finishOpenSlots, isCurrent, isReadyToMove, move } from './moves.js';
import { ALL_SLOTS, type OpenSlot } from './open-slots.js';
import { findNode, infoOf, missingAfter, replicasOf, shardPrimaryOf } from './operations.js';
import { AGAIN, type Operator, type Round } from './operator.js';
import { type Need, requireCommands } from './permissions.js';
import { planDrain } from './rebalance-plan.js';
import { ownersOf, type Primary } from './reshard.js';
import { isReachable, type ReachableNode, type Survey, type SurveyedNode } from './survey.js';

const TRIM_MS = 10_000;

export interface Removal {
  /** Finds the node in each survey, and throws if the caller may not remove it. */
  find(survey: Survey): SurveyedNode;
  /** Leaves the open slots alone that do not involve the node. */
  readonly keepsOtherMigrations?: boolean;
  /** Selects the primaries that get its slots. Default: all. */
  takesSlots?(primary: Primary): boolean;
}

/** Like `findNode`, but also finds a node whose removal is not complete. It then counts as unreachable. */
export function findLeaving(survey: Survey, reference: string): SurveyedNode {
  const listed = (survey.halfForgotten ?? []).map((line) => {
    const { id, host, port } = line;
    const name = nameOf(line);
    const failure = `${name} has been forgotten by some nodes`;
    return { member: { name, port }, host, id, pid: null, connection: null, info: '', failure };
  });
  const unknown = listed.filter(({ id }) => !survey.left?.some((one) => one.id === id));
  const others = [...(survey.left ?? []), ...unknown].map((contact) => ({ ...contact, line: null, usage: null }));
  return findNode({ ...survey, nodes: [...survey.nodes, ...others] }, reference);
}

export function removalRound(operator: Operator, removal: Removal): Round<SurveyedNode> {
  const { takesSlots = () => true } = removal;
  return async (survey) => {
    const leaving = removal.find(survey);
    if (survey.isStandalone) return leaving;
    const hasSlots = leaving.line?.role === 'primary' && leaving.line.slots.length > 0;
    // An earlier run may have made some nodes forget it.
    const staying = survey.nodes.filter(isReachable).filter((node) => node !== leaving);
    const isCovered = survey.slotsCovered === SLOT_COUNT;
    const canAgree = isCovered || survey.nodes.every(isReachable);
    if (!(hasSlots ? await isReadyToMove(survey) : !canAgree || (await isCurrent(survey, staying)))) return AGAIN;
    const owners = hasSlots ? ownersOf(survey) : [];
    const takers = owners.filter((owner) => owner.id !== leaving.id && takesSlots(owner));
    const primary = shardPrimaryOf(survey, leaving);
    const verdict = decideRemoval({
      leaving,
      primary,
      replicas: replicasOf(survey, primary),
      // A node that imports a slot lists it for the replaced owner until the migration is completed.
      hasUnservedSlots: !isReachable(leaving) && !isCovered && isListedWithSlots(survey, leaving),
      takers: takers.length,
    });
    if (!verdict.leaves) throw refusalOf(verdict, leaving, primary);
    await requireCommands([
      ...staying.map((node): Need => [node, ['CLUSTER FORGET']]),
      ...replicasOf(survey, leaving).map((node): Need => [node, ['CLUSTER REPLICATE']]),
      ...[leaving].filter(isReachable).map((node): Need => [node, ['CLUSTER RESET']]),
    ]);
    const isNeeded = ({ owner, target, holders, marked, peerIds, downId }: OpenSlot): boolean =>
      [...[owner, target, ...holders, ...marked].map((node) => node?.id), ...peerIds, downId].includes(
        leaving.id ?? '',
      );
    const completesAll = canAgree && removal.keepsOtherMigrations !== true;
    // A replica has no keys of its own, and no slot of a replica can have keys elsewhere.
    const searched = completesAll || leaving.line?.role !== 'replica' ? ALL_SLOTS : [];
    if (await finishOpenSlots(operator, survey, { searched, isNeeded, completesAll })) return AGAIN;
    const own = owners.find(({ id }) => id === leaving.id);
    if (own !== undefined) {
      await move(operator, survey, planDrain(own, takers));
      return AGAIN;
    }
    if (isReachable(leaving) && leaving.line.role === 'primary') await requireNoKeys(leaving);
    await leaveCluster(survey, leaving, operator.progress);
    return leaving;
  };
}

function refusalOf(
  verdict: RemovalVerdict<SurveyedNode> & { readonly leaves: false },
  leaving: SurveyedNode,
  primary: SurveyedNode,
): Refusal {
  switch (verdict.why) {
    case 'unserved-slots':
      return stillOwnsSlots(leaving);
    case 'only-primary':
      return new Refusal(`${leaving.member.name} is the only primary, so its slots have nowhere to go`);
    case 'only-copy':
      return new NodeDown(
        `${primary.failure}\nIts replica ${verdict.holder.member.name} may have the only copy of its keys. Restart ` +
          'the primary, or promote the replica',
      );
  }
}

/** Redis 8 deletes the keys of a migrated slot in the background, and hides any others that are not in its slots. */
async function requireNoKeys(node: ReachableNode): Promise<void> {
  const databases = async (): Promise<string[]> => [...keyCountsOf(await infoOf(node, 'keyspace')).keys()].map(String);
  if ((await missingAfter(TRIM_MS, node, databases)).length > 0)
    throw new Refusal(`${node.member.name} has no slots, but still has keys. To discard them, send it FLUSHALL`);
}
