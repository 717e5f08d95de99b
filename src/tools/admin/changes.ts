/**
 * The operations that change a cluster, for the `sextet` commands, the test API and the simulation.
 *
 *    ┌─▶ survey all nodes ─▶ check ─▶ complete the open slots ─▶ do what is left ─▶ nothing is left: done
 *    └──────────────────────────────────────────┴───────────────────────┘
 *
 * An operation keeps no journal. Each round decides from what the nodes report, so the last round verifies the result,
 * and a second run is the recovery. After a failover, the operation starts that second run itself.
 */
import { formatAddress } from '../../client/address.js';
import type { NodeLine } from '../../client/cluster-nodes.js';
import { isDurable } from '../../client/durability.js';
import { fieldOf, keyCountsOf, parseInfo } from '../../client/info.js';
import type { Endpoint } from '../net/access.js';
import { SLOT_COUNT } from '../plan.js';
import { layoutDisputesOf } from '../topology.js';
import type { Progress } from '../up/manager.js';
import { counted, UserError } from '../user-error.js';
import { awaitRunningMoves } from './atomic-move.js';
import { copyLibraries, missingIndexes } from './definitions.js';
import { type FailoverMode, failOver, replicaToPromote } from './failover.js';
import {
  contentOf,
  introduce,
  leastReplicatedPrimary,
  leaveCluster,
  renewId,
  replicate,
  requireNoSlots,
  requireSameDurability,
} from './membership.js';
import {
  ALL_SLOTS,
  canComplete,
  completeOpenSlots,
  findOpenSlots,
  migrationsIn,
  type OpenSlot,
  reopen,
  requireCompletable,
} from './open-slots.js';
import {
  type CommandTarget,
  findNode,
  infoOf,
  missingAfter,
  NodeDown,
  primariesOf,
  Refusal,
  replicasOf,
  requireReachable,
  viewOf,
  waitForAgreement,
} from './operations.js';
import { planDrain, planRebalance, type Transfer } from './rebalance-plan.js';
import { openSlots, ownersOf, type Primary, runTransfers } from './reshard.js';
import { isReachable, openServer, type ReachableNode, type Survey, type SurveyedNode } from './survey.js';

/** How an operation reaches its cluster and its user. */
export interface Operator {
  /** Connects to all nodes and reads their state, for the duration of `work`. */
  withSurvey<T>(work: (survey: Survey) => Promise<T>): Promise<T>;
  readonly progress: Progress;
  /** Follows the message of a failure that another run can repair. */
  readonly advice: string;
  /** Stops a move at the next point where no slot is open. */
  readonly signal?: AbortSignal;
  /** Called before slots move. `isResumed` means that an earlier move has left them open. */
  onPlan?(transfers: readonly Transfer<ReachableNode>[], isResumed: boolean): void;
  onProgress?(movedSlots: number, totalSlots: number): void;
}

const AGAIN = Symbol('another round');
type Round<T> = (survey: Survey) => Promise<T | typeof AGAIN>;

/** An operation needs five rounds at most, and a few more for each failover. */
const MAX_ROUNDS = 30;
/** The errors that a manual failover causes can precede the promotion by this long. */
const PROMOTION_MS = 1000;
const TRIM_MS = 10_000;

async function repeat<T>(operator: Operator, round: Round<T>): Promise<T> {
  for (let count = 0; count < MAX_ROUNDS; count++) {
    const seen: Survey[] = [];
    try {
      const result = await operator.withSurvey((survey) => {
        seen.push(survey);
        return round(survey);
      });
      if (result !== AGAIN) return result;
    } catch (error) {
      const [survey] = seen;
      if (!(error instanceof UserError)) throw error;
      const isRefusal = error instanceof Refusal || survey === undefined;
      if (isRefusal && count === 0) throw error;
      if (!isRefusal && (await hasFailedOver(operator, survey))) continue;
      error.message += `\n${operator.advice}`;
      throw error;
    }
  }
  throw new UserError(`The cluster keeps changing. Another program may be moving slots.\n${operator.advice}`);
}

async function hasFailedOver(operator: Operator, before: Survey): Promise<boolean> {
  const replicas = before.nodes.filter(isReachable).filter(({ line }) => line.role === 'replica');
  if (replicas.length === 0) return false;
  const isPromoted = async (now: Survey): Promise<boolean> =>
    primariesOf(now).some(({ id }) => replicas.some((replica) => replica.id === id));
  const pending = async (): Promise<string[]> => ((await operator.withSurvey(isPromoted)) ? [] : ['a promotion']);
  return (await missingAfter(PROMOTION_MS, replicas[0], pending).catch(() => ['a survey'])).length === 0;
}

/** Waits until the nodes agree and no atomic migration runs. Returns false if the survey is then outdated. */
async function isCurrent(survey: Survey, nodes = survey.nodes.filter(isReachable)): Promise<boolean> {
  const waits = await Promise.all(primariesOf(survey).map(awaitRunningMoves));
  const views = survey.views.filter(({ viewer }) => nodes.some(({ id }) => id === viewer));
  if (!waits.includes(true) && layoutDisputesOf(views).length === 0) return true;
  await waitForAgreement(nodes);
  return false;
}

/** Like `isCurrent`, before slots move. The nodes may never agree on the slots of a primary that is down. */
function isReadyToMove(survey: Survey): Promise<boolean> {
  if (survey.isStandalone || !survey.nodes.every(isReachable)) ownersOf(survey);
  return isCurrent(survey);
}

/**
 * Completes the open slots that `isNeeded` selects, or throws. `completesAll` adds the others, as far as their nodes
 * are up. Returns false if there was nothing to do.
 */
async function finishOpenSlots(
  operator: Operator,
  survey: Survey,
  { searched = ALL_SLOTS, isNeeded = (_: OpenSlot): boolean => true, completesAll = false },
): Promise<boolean> {
  const select = (open: readonly OpenSlot[]): OpenSlot[] => {
    requireCompletable(survey, open.filter(isNeeded));
    return open.filter((one) => isNeeded(one) || (completesAll && canComplete(one)));
  };
  // The search takes longer than the marks, and clients that miss a key meanwhile may create a second copy.
  await reopen(select(await findOpenSlots(survey, [])));
  const open = select(await findOpenSlots(survey, searched));
  if (open.length === 0) return false;
  operator.onPlan?.(migrationsIn(open), true);
  for (const node of new Set(open.flatMap(({ target, holders }) => holders.filter((one) => one !== target))))
    operator.progress.note(`${node.member.name} has keys of slots that it does not own. They move to their owners.`);
  await completeOpenSlots(survey, open);
  return true;
}

async function move(operator: Operator, survey: Survey, transfers: readonly Transfer<ReachableNode>[]): Promise<void> {
  operator.onPlan?.(transfers, false);
  await waitForAgreement(survey.nodes.filter(isReachable), { mustBeUp: true });
  const toNew = transfers.filter(({ to }) => to.line.slots.length === 0);
  for (const { from, to } of toNew) await copyFunctions(operator, from, to);
  const { signal } = operator;
  await runTransfers(survey, transfers, { signal, onProgress: (done, total) => operator.onProgress?.(done, total) });
  for (const [to, from] of new Map(toNew.map((one) => [one.to, one.from]))) await awaitIndexes(operator, from, to);
  for (const to of new Set(transfers.map((one) => one.to))) await reportEvictions(operator, to);
}

/** A full target with an eviction policy accepts every key, and deletes others. */
async function reportEvictions({ progress }: Operator, node: ReachableNode): Promise<void> {
  if (fieldOf(node.info, 'maxmemory') === '0') return;
  const count = Number((await infoOf(node, 'stats')).get('evicted_keys')) - Number(fieldOf(node.info, 'evicted_keys'));
  if (count > 0)
    progress.note(`${node.member.name} has reached maxmemory, and evicted ${counted(count, 'key', 'keys')} meanwhile.`);
}

async function copyFunctions({ progress }: Operator, from: ReachableNode, to: CommandTarget): Promise<void> {
  const isListed = await copyLibraries(from, to, (failure) => {
    throw new UserError(failure);
  });
  // Functions exist since Redis 7.
  if (!isListed && Number.parseInt(fieldOf(from.info, 'redis_version'), 10) >= 7)
    progress.note(`No functions are copied, because ${from.member.name} refuses FUNCTION LIST.`);
}

async function awaitIndexes({ progress }: Operator, from: CommandTarget, to: CommandTarget): Promise<void> {
  const missing = await missingIndexes(from, to);
  if (missing.length > 0)
    progress.note(`${to.member.name} lacks these indexes. Create them there with FT.CREATE: ${missing.join(', ')}`);
}

/** Returns the primary of a node's shard: the node itself, or its present primary. */
function shardPrimaryOf(survey: Survey, node: SurveyedNode): SurveyedNode {
  return survey.nodes.find(({ id }) => id !== null && id === node.line?.primaryId) ?? node;
}

// ── slots ───────────────────────────────────────────────────────────────────

export type Weight = readonly [node: string, weight: number];

/** Spreads the slots over the primaries. Returns the number of slots that have moved, or that a dry run would move. */
export async function rebalance(operator: Operator, given: readonly Weight[], isDryRun = false): Promise<number> {
  let weights: Map<string, number> | undefined;
  const moved = new Set<number>();
  const onPlan: Operator['onPlan'] = (transfers, isResumed) => {
    for (const slot of transfers.flatMap(({ slots }) => slots)) moved.add(slot);
    operator.onPlan?.(transfers, isResumed);
  };
  const counting = { ...operator, onPlan };
  return repeat(counting, async (survey) => {
    if (!isDryRun && !(await isReadyToMove(survey))) return AGAIN;
    const owners = ownersOf(survey);
    const byId = (weights ??= weightsOf(survey, given, operator.progress));
    if (isDryRun) onPlan(migrationsIn(await findOpenSlots(survey, [])), true);
    else if (await finishOpenSlots(counting, survey, {})) return AGAIN;
    const transfers = planRebalance(owners, ({ id }) => byId.get(id) ?? 1);
    if (isDryRun) onPlan(transfers, false);
    else if (transfers.length > 0) {
      await move(counting, survey, transfers);
      return AGAIN;
    }
    for (const { id, failure } of survey.nodes)
      if (failure !== null && survey.views.some(({ lines }) => lines.get(id ?? '')?.role === 'primary'))
        operator.progress.note(`${failure}\nThis primary gets no slots while it is down.`);
    return moved.size;
  });
}

/**
 * A weight belongs to a shard, so it is recorded for each of its nodes. The weight 0 of a replica is the exception: a
 * primary that has lost all its slots replicates one that has received them.
 */
function weightsOf(survey: Survey, given: readonly Weight[], progress: Progress): Map<string, number> {
  const weights = new Map<string, number>();
  for (const [reference, weight] of given) {
    const node = findNode(survey, reference);
    const primary = shardPrimaryOf(survey, node);
    if (weight === 0 && primary !== node)
      progress.note(`${node.member.name} is a replica of ${primary.member.name}, so its weight 0 has no effect.`);
    else if (isReachable(primary) && primary.line.role === 'primary')
      for (const { id } of [primary, ...replicasOf(survey, primary)]) weights.set(id, weight);
    else {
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

/**
 * Moves a slot to the shard of a node. A migration of the slot to a third node is completed first. With `leavesOpen`,
 * the slot is only marked on both nodes.
 */
export function moveSlot(operator: Operator, slot: number, reference: string, leavesOpen = false): Promise<void> {
  return repeat(operator, async (survey) => {
    const to = requireReachable(shardPrimaryOf(survey, findNode(survey, reference)));
    if (!leavesOpen && !(await isReadyToMove(survey))) return AGAIN;
    const isNeeded = (open: OpenSlot): boolean => open.slot === slot && !(leavesOpen && open.target?.id === to.id);
    if (await finishOpenSlots(operator, survey, { searched: [slot], isNeeded })) return AGAIN;
    const from = primariesOf(survey).find(({ line }) => line.slots.some((one) => one.from <= slot && slot <= one.to));
    if (from === undefined) throw new NodeDown(`Slot ${slot} has no reachable owner:\n${survey.problems.join('\n')}`);
    if (from === to) return undefined;
    if (leavesOpen) return openSlots({ from, to, slots: [slot] });
    // A primary that loses its last slot becomes a replica, and drops its keys of other slots.
    const isHolder = ({ holders, marked }: OpenSlot): boolean =>
      [...holders, ...marked].some(({ id }) => id === from.id);
    const isLast = from.line.slots.length === 1 && from.line.slots[0]?.from === from.line.slots[0]?.to;
    if (isLast && (await finishOpenSlots(operator, survey, { isNeeded: isHolder }))) return AGAIN;
    await move(operator, survey, [{ from, to, slots: [slot] }]);
    return AGAIN;
  });
}

// ── members ─────────────────────────────────────────────────────────────────

export interface Role {
  /** Replicates the primary that has the fewest replicas. */
  readonly replica: boolean;
  readonly replicaOf: string | null;
  /** The caller has created the node, and relies on its ID. */
  readonly keepsId?: boolean;
}

/**
 * Returns the primary that a new node will replicate, or null if it will be a primary. A node that has begun to join
 * follows the named shard to its new primary.
 */
export function choosePrimary(survey: Survey, { replica, replicaOf }: Role, hasJoined = false): ReachableNode | null {
  if (replicaOf === null) return replica ? leastReplicatedPrimary(survey) : null;
  const named = findNode(survey, replicaOf);
  const node = requireReachable(hasJoined ? shardPrimaryOf(survey, named) : named);
  if (node.line.role === 'primary') return node;
  throw new Refusal(
    `${node.member.name} is a replica. Name a primary, such as ${shardPrimaryOf(survey, node).member.name}`,
  );
}

/** Makes an empty node a member, or completes that. Returns the name of its primary, or null if it is a primary. */
export function addNode(operator: Operator, endpoint: Endpoint, role: Role): Promise<string | null> {
  const name = formatAddress(endpoint.address);
  return repeat(operator, async (survey) => {
    if (survey.isStandalone)
      throw new Refusal('The server in --cluster is not in cluster mode. Use REPLICAOF to add a replica');
    if (role.replicaOf !== null) findNode(survey, role.replicaOf); // a wrong name is reported first
    const opened = await openServer(endpoint);
    if (typeof opened === 'string') throw new NodeDown(opened);
    try {
      if (fieldOf(opened.info, 'cluster_enabled') !== '1')
        throw new Refusal(`${name} is not in cluster mode. Start it with "cluster-enabled yes"`);
      return await join(operator, survey, { member: { name, port: endpoint.address.port }, ...opened }, role);
    } finally {
      opened.connection.close();
    }
  });
}

async function join(
  operator: Operator,
  survey: Survey,
  opened: CommandTarget & { readonly info: string },
  role: Role,
): Promise<string | null> {
  const { viewer, lines } = await viewOf(opened);
  const own = lines.get(viewer) as NodeLine;
  const node = { ...opened, member: survey.nodes.find(({ id }) => id === viewer)?.member ?? opened.member };
  const others = survey.nodes.filter(isReachable).filter(({ id }) => id !== viewer);
  requireSameDurability(survey.nodes, node);
  const isMember = ({ id, port, flags }: NodeLine): boolean =>
    id !== viewer && others.some((one) => one.id === id || (one.line.port === port && flags.includes('handshake')));
  const hasJoined = [...lines.values()].some(isMember);
  // A failover has promoted the node after an earlier run made it a replica.
  const named = role.replicaOf === null ? null : findNode(survey, role.replicaOf);
  if (hasJoined && named?.line?.primaryId === viewer) return named.member.name;
  const present = others.find(({ id }) => id === own.primaryId);
  const primary = present && role.replica && role.replicaOf === null ? present : choosePrimary(survey, role, hasJoined);
  const canResume = hasJoined && own.slots.length === 0 && (own.role === 'primary' || present === primary);
  const content = canResume ? null : await contentOf(node);
  if (content === 'peers' || others.length === 0)
    throw new Refusal(`${node.member.name} already belongs to a cluster. Use CLUSTER RESET to remove it`);
  if (content !== null) throw new Refusal(`${node.member.name} has keys or slots. Only an empty node can be added`);

  const isListed = survey.views.some((view) => view.lines.has(viewer));
  const gossipsBans = others.some(({ info }) => Number.parseFloat(fieldOf(info, 'redis_version')) >= 7.2);
  if (gossipsBans && !hasJoined && !isListed && !role.keepsId) await renewId(node, operator.progress);
  operator.progress.step(`introducing ${node.member.name} to the other nodes`);
  await introduce(node, others);
  if (primary !== null) {
    await replicate(node, primary, [...others, node], operator.progress);
    return primary.member.name;
  }
  const owners = others.filter(({ line }) => line.role === 'primary' && line.slots.length > 0);
  for (const owner of owners) await copyFunctions(operator, owner, node);
  if (owners[0]) await awaitIndexes(operator, owners[0], node);
  return null;
}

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
  const listed = (survey.halfForgotten ?? []).map(({ id, host, port }) => {
    const name = formatAddress({ host, port });
    const failure = `${name} has been forgotten by some nodes`;
    return { member: { name, port }, host, id, pid: null, connection: null, info: '', failure };
  });
  const unknown = listed.filter(({ id }) => !survey.left?.some((one) => one.id === id));
  const others = [...(survey.left ?? []), ...unknown].map((contact) => ({ ...contact, line: null, usage: null }));
  return findNode({ ...survey, nodes: [...survey.nodes, ...others] }, reference);
}

/** Moves a node's slots, keys and replicas to other primaries, and removes it. Returns the node as it was last seen. */
export function removeNode(operator: Operator, removal: Removal): Promise<SurveyedNode> {
  return repeat(operator, async (survey) => {
    const leaving = removal.find(survey);
    if (survey.isStandalone) return leaving;
    const hasSlots = leaving.line?.role === 'primary' && leaving.line.slots.length > 0;
    // An earlier run may have made some nodes forget it.
    const staying = survey.nodes.filter(isReachable).filter((node) => node !== leaving);
    // A node that imports a slot lists it for the replaced owner until the migration is completed.
    if (!isReachable(leaving) && survey.slotsCovered < SLOT_COUNT) requireNoSlots(survey, leaving);
    const canAgree = survey.slotsCovered === SLOT_COUNT || survey.nodes.every(isReachable);
    if (!(hasSlots ? await isReadyToMove(survey) : !canAgree || (await isCurrent(survey, staying)))) return AGAIN;
    requireOtherCopy(survey, leaving);
    const transfers = hasSlots ? drainOf(survey, leaving, removal) : [];
    const isNeeded = ({ owner, target, holders, marked, peerIds, downId }: OpenSlot): boolean =>
      [...[owner, target, ...holders, ...marked].map((node) => node?.id), ...peerIds, downId].includes(
        leaving.id ?? '',
      );
    const completesAll = canAgree && removal.keepsOtherMigrations !== true;
    // A replica has no keys of its own, and no slot of a replica can have keys elsewhere.
    const searched = completesAll || leaving.line?.role !== 'replica' ? ALL_SLOTS : [];
    if (await finishOpenSlots(operator, survey, { searched, isNeeded, completesAll })) return AGAIN;
    if (hasSlots) {
      await move(operator, survey, transfers);
      return AGAIN;
    }
    if (isReachable(leaving) && leaving.line.role === 'primary') await requireNoKeys(leaving);
    await leaveCluster(survey, leaving, operator.progress);
    return leaving;
  });
}

function drainOf(survey: Survey, leaving: SurveyedNode, { takesSlots = () => true }: Removal): Transfer<Primary>[] {
  const owners = ownersOf(survey);
  const others = owners.filter((owner) => owner.id !== leaving.id && takesSlots(owner));
  if (others.length === 0)
    throw new Refusal(`${leaving.member.name} is the only primary, so its slots have nowhere to go`);
  return owners.filter(({ id }) => id === leaving.id).flatMap((owner) => planDrain(owner, others));
}

/** Redis 8 deletes the keys of a migrated slot in the background, and hides any others that are not in its slots. */
async function requireNoKeys(node: ReachableNode): Promise<void> {
  const databases = async (): Promise<string[]> => [...keyCountsOf(await infoOf(node, 'keyspace')).keys()].map(String);
  if ((await missingAfter(TRIM_MS, node, databases)).length > 0)
    throw new Refusal(`${node.member.name} has no slots, but still has keys. To discard them, send it FLUSHALL`);
}

/** A replica drops its keys when it is reset, or gets another primary. */
function requireOtherCopy(survey: Survey, leaving: SurveyedNode): void {
  const primary = shardPrimaryOf(survey, leaving);
  if (isReachable(primary)) return;
  const copies = replicasOf(survey, primary).filter(({ usage }) => usage?.keys !== 0);
  // Under `durability quorum`, only the shard's leader can tell which copies are complete.
  const isLast = isDurable(parseInfo(leaving.info)) || copies.every((node) => node === leaving);
  const [lost] = primary === leaving ? copies : isLast ? copies.filter((node) => node === leaving) : [];
  if (lost === undefined) return;
  throw new NodeDown(
    `${primary.failure}\nIts replica ${lost.member.name} may have the only copy of its keys. Restart the primary, or ` +
      'promote the replica',
  );
}

// ── failover ────────────────────────────────────────────────────────────────

export interface Promotion {
  /** From before the failover. Its connections are closed. */
  readonly survey: Survey;
  readonly replica: ReachableNode;
  /** The slots of the key-by-key migrations in which the replica has taken its primary's place. */
  readonly reopened: readonly number[];
}

/**
 * Promotes a replica, or the best replica of a primary. Only Valkey replicates CLUSTER SETSLOT, so the shard's open
 * slots are then opened again.
 *
 * A second run would undo the first, so `operator.advice` must name another command. It follows only the failures after
 * the promotion.
 */
export async function promote(operator: Operator, reference: string, mode: FailoverMode): Promise<Promotion> {
  const { survey, replica } = await operator.withSurvey(async (found) => {
    const chosen = replicaToPromote(found, findNode(found, reference));
    operator.progress.step(`promoting ${chosen.member.name}`);
    await failOver(found, chosen, mode).catch((error) => {
      if (error instanceof UserError && !(error instanceof Refusal) && !found.isStandalone)
        error.message += `\nIf ${chosen.member.name} is still a replica, name it in a second run. ${operator.advice}`;
      throw error;
    });
    return { survey: found, replica: chosen };
  });
  // A node also imports a slot of which it has outdated keys. Clients must not be sent there.
  const former = primariesOf(survey).find(({ id }) => id === replica.line.primaryId);
  const isMigration = (node: ReachableNode, { way, peerId }: NodeLine['moves'][number]): boolean =>
    way === 'to'
      ? node === former || [replica.id, replica.line.primaryId].includes(peerId)
      : !former && peerId === replica.line.primaryId;
  const slots = new Set(
    primariesOf(survey).flatMap((node) =>
      node.line.moves.flatMap((move) => (isMigration(node, move) ? move.slot : [])),
    ),
  );
  if (slots.size === 0) return { survey, replica, reopened: [] };
  const reopened = await repeat(operator, async (now) => {
    await waitForAgreement(now.nodes.filter(isReachable));
    const open = (await findOpenSlots(now, [])).filter(({ slot, target }) => slots.has(slot) && target !== undefined);
    await reopen(open);
    return open.map(({ slot }) => slot);
  });
  return { survey, replica, reopened };
}
