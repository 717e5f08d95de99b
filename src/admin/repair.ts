/**
 * Repairs slots that are open, have no owner or have several, for `sextet cli --cluster fix`.
 *
 * A node deletes its keys in a slot when it loses the slot to a higher epoch. So a node always releases its claim or
 * its keys before another node's epoch rises. A node with keys of another's slot stays in the importing state until it
 * has none, so that the next check finds a repair that was interrupted.
 */
import { ReplyError } from '../resp/reply-reader.js';
import { arrayOf } from '../client/reply-decoder.js';
import { countSlots, SLOT_COUNT, slotsIn } from '../slots/role-plan.js';
import { UserError } from '../system/user-error.js';
import { isReplica, primariesOf, send, setSlots, spreadChanges, viewOf } from './operations.js';
import { candidatesOf, chooseOwner, isOpen, type Repair, type SlotState } from './repair-plan.js';
import { markImporting } from './marks.js';
import { moveKeyByKey } from './reshard.js';
import { countKeys } from './slot-counts.js';
import { keyMoveOf, type MigrateOptions, moveKeys } from './slot-keys.js';
import { isReachable, type ReachableNode, type Survey } from './survey.js';

export type SlotRepair = Repair<ReachableNode>;

/** Returns the slots that need a repair. Only `searchesKeys` finds misplaced keys of a slot that looks healthy. */
export async function findBrokenSlots(survey: Survey, searchesKeys: boolean): Promise<SlotState<ReachableNode>[]> {
  const primaries = primariesOf(survey);
  const states = Array.from({ length: SLOT_COUNT }, (_, slot) => ({
    slot,
    claimants: [] as ReachableNode[],
    holders: [] as ReachableNode[],
    importers: [] as ReachableNode[],
    migrations: new Map<ReachableNode, ReachableNode | undefined>(),
  }));
  for (const node of primaries) {
    for (const slot of slotsIn(node.line.slots)) states[slot]?.claimants.push(node);
    for (const { slot, way, peerId } of node.line.moves) {
      if (way === 'from') states[slot]?.importers.push(node);
      else
        states[slot]?.migrations.set(
          node,
          primaries.find(({ id }) => id === peerId),
        );
    }
  }
  const isBroken = (state: SlotState<ReachableNode>): boolean =>
    isOpen(state) || state.claimants.length === 0 || candidatesOf(state).length > 1;
  const suspects = searchesKeys ? states : states.filter(isBroken);
  const slots = suspects.map(({ slot }) => slot);
  const counts = new Map(
    await Promise.all(primaries.map(async (node) => [node, await countKeys(node, slots)] as const)),
  );
  for (const state of suspects) {
    const keysOn = (node: ReachableNode): number => counts.get(node)?.get(state.slot) ?? 0;
    state.holders = primaries.filter((node) => keysOn(node) > 0).sort((a, b) => keysOn(b) - keysOn(a));
  }
  return suspects.filter(isBroken);
}

/** A slot without keys or claims returns to the owner that some node remembers. The primaries share the others. */
export async function planRepairs(survey: Survey, states: readonly SlotState<ReachableNode>[]): Promise<SlotRepair[]> {
  const primaries = primariesOf(survey);
  if (primaries.length === 0) throw new UserError('No primary is reachable');
  await protectOrphans(survey, states);
  const remembered = new Map<number, ReachableNode>();
  for (const { lines } of await Promise.all(primaries.map(viewOf)))
    for (const node of primaries)
      for (const slot of slotsIn(lines.get(node.id)?.slots ?? [])) remembered.set(slot, node);
  return states.map((state, i) => {
    const any = primaries[Math.floor((i * primaries.length) / states.length)] as ReachableNode;
    return { ...state, owner: chooseOwner(state) ?? remembered.get(state.slot) ?? any };
  });
}

/** The replica of a lost primary would follow the new owner of the slots, and drop what may be the last copy. */
async function protectOrphans(survey: Survey, states: readonly SlotState<ReachableNode>[]): Promise<void> {
  const primaries = primariesOf(survey);
  for (const node of survey.nodes.filter(isReachable)) {
    if (node.line.role === 'primary' || primaries.some(({ id }) => id === node.line.primaryId)) continue;
    const slots = states.map(({ slot }) => slot);
    if ((await countKeys(node, slots)).size === 0) continue;
    throw new UserError(
      `The replica ${node.member.name} may have the only copy of its unreachable primary's keys, and a repair would ` +
        'delete them. Promote it with CLUSTER FAILOVER TAKEOVER',
    );
  }
}

/** Returns the node that owns the slot while its keys are collected. */
function interimOwnerOf({ claimants, owner }: SlotRepair): ReachableNode {
  return claimants.includes(owner) ? owner : (claimants[0] ?? owner);
}

/** Returns the nodes other than `owner` on which the slot is open or may have keys. */
function othersOf(repair: SlotRepair, owner: ReachableNode): ReachableNode[] {
  const involved = new Set([...candidatesOf(repair), ...repair.importers, ...repair.migrations.keys()]);
  return [...involved].filter((node) => node !== owner);
}

/** `coversAll` says that no slot is left without an owner, so the cluster will come up. MIGRATE fails until it has. */
export async function runRepairs(
  survey: Survey,
  repairs: readonly SlotRepair[],
  options: MigrateOptions,
  coversAll: boolean,
): Promise<void> {
  const nodes = survey.nodes.filter(isReachable);
  for (const repair of repairs) {
    const owner = interimOwnerOf(repair);
    for (const node of othersOf(repair, owner)) {
      if (repair.claimants.includes(node)) await send(node, 'CLUSTER', 'DELSLOTS', repair.slot);
      // Valkey takes a slot that it imports from a node without a claim. Both would then claim it, and one lose keys.
      const isClaimed = repair.claimants.length > 0;
      if (!isClaimed || repair.migrations.has(node)) await setSlots(node, [repair.slot], 'STABLE');
      if (isClaimed) await markImporting(node, [repair.slot], owner);
    }
  }
  for (const node of primariesOf(survey)) {
    const own = repairs.filter((repair) => interimOwnerOf(repair) === node);
    if (own.length > 0)
      await claim(
        node,
        own.map(({ slot }) => slot),
      );
  }
  if (coversAll) await spreadChanges(nodes, { mustBeUp: true });
  for (const repair of repairs.filter(({ claimants }) => claimants.length === 0))
    for (const node of othersOf(repair, repair.owner)) await markImporting(node, [repair.slot], repair.owner);
  const split = repairs.filter((repair) => isOpen(repair) || candidatesOf(repair).length > 1);
  // A primary that loses its last slot becomes a replica and drops all keys. So misplaced keys move before any slot.
  for (const repair of split) await collectStrayKeys(survey, repair, options);
  for (let pending = split; pending.length > 0; ) {
    const next = await nextToMove(pending);
    await moveToOwner(survey, next, options);
    pending = pending.filter((repair) => repair !== next);
  }
}

/** Uses a transaction, because gossip could assign a slot again between DELSLOTS and ADDSLOTS. */
async function claim(node: ReachableNode, slots: readonly number[]): Promise<void> {
  const { lines } = await viewOf(node);
  const ownerIds = new Map([...lines.values()].flatMap((line) => slotsIn(line.slots).map((slot) => [slot, line.id])));
  const missing = slots.filter((slot) => ownerIds.get(slot) !== node.id);
  const taken = missing.filter((slot) => ownerIds.has(slot));
  await send(node, 'MULTI');
  if (taken.length > 0) await send(node, 'CLUSTER', 'DELSLOTS', ...taken);
  if (missing.length > 0) await send(node, 'CLUSTER', 'ADDSLOTS', ...missing);
  await send(node, 'CLUSTER', 'BUMPEPOCH');
  const error = arrayOf(await send(node, 'EXEC')).find((reply) => reply instanceof ReplyError);
  if (error) throw new UserError(`${node.member.name} cannot take its slots: ${error.text}`);
}

/** Returns the node to which the interim owner redirects clients with ASK, if that node takes part. */
function askTargetOf(repair: SlotRepair): ReachableNode | undefined {
  const source = interimOwnerOf(repair);
  return othersOf(repair, source).find((node) => node === repair.migrations.get(source));
}

/** Closes the slot everywhere, except on the two sides of a migration. */
async function collectStrayKeys(survey: Survey, repair: SlotRepair, options: MigrateOptions): Promise<void> {
  const slots = [repair.slot];
  const owner = interimOwnerOf(repair);
  const to = askTargetOf(repair) ?? owner;
  if (to === owner) await setSlots(owner, slots, 'STABLE');
  for (const from of othersOf(repair, owner).filter((node) => node !== to)) {
    await moveKeys({ ...(await keyMoveOf(survey, { from, to, slots }, options)), isTargetServing: true });
    await setSlots(from, slots, 'STABLE');
  }
}

/** A node must not give away its last slot while it has keys of another one. */
async function nextToMove(pending: readonly SlotRepair[]): Promise<SlotRepair> {
  for (const repair of pending) {
    const source = interimOwnerOf(repair);
    if (askTargetOf(repair) === undefined && repair.owner === source) return repair;
    if ((await slotCountOf(source)) > 1) return repair;
    const otherSlots = slotsIn([{ from: 0, to: SLOT_COUNT - 1 }]).filter((slot) => slot !== repair.slot);
    if ((await countKeys(source, otherSlots)).size === 0) return repair;
  }
  throw new UserError(
    `Slot ${pending[0]?.slot} is its owner's last, and without it that node would drop its keys of other slots. ` +
      'Pass --cluster-search-multiple-owners to move those keys first, or give the node another slot',
  );
}

async function slotCountOf(node: ReachableNode): Promise<number> {
  return countSlots((await viewOf(node)).lines.get(node.id)?.slots ?? []);
}

/**
 * Clients use the keys on both sides of a migration. Cancelling it would hide those on the target until they are back,
 * so it is completed even if the slot then returns. It stays if it is the target's only slot, or was the source's.
 */
async function moveToOwner(survey: Survey, repair: SlotRepair, options: MigrateOptions): Promise<void> {
  const move = async (from: ReachableNode, to: ReachableNode): Promise<void> => {
    if (from === to || (await isReplica(to))) return;
    await moveKeyByKey(await keyMoveOf(survey, { from, to, slots: [repair.slot] }, options));
    await spreadChanges(survey.nodes.filter(isReachable)); // the next node that takes a slot must know the new epoch
  };
  const target = askTargetOf(repair);
  await move(interimOwnerOf(repair), target ?? repair.owner);
  if (target && (await slotCountOf(target)) > 1) await move(target, repair.owner);
}
