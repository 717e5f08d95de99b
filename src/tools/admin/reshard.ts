/** Moves slots between the primaries of a running cluster. The slots stay available to clients throughout. */
import { formatRanges, rangesOf, SLOT_COUNT, slotsIn } from '../plan.js';
import { firstFew, UserError } from '../user-error.js';
import { moveAtomically } from './atomic-move.js';
import { type Cleanup, closeUnsplitSlots } from './failed-move.js';
import { type Claim, type Handoff, handOff, prepareEpochs } from './handoff.js';
import { NodeDown, primariesOf, Refusal, replicasOf, setSlots, viewOf, waitForAgreement } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import {
  countKeys,
  DEFAULT_MIGRATE,
  type KeyCounts,
  type KeyMove,
  type MigrateOptions,
  moveKeys,
} from './slot-keys.js';
import { isReachable, type ReachableNode, type Survey } from './survey.js';

export interface Primary extends ReachableNode {
  readonly slots: readonly number[];
}

export interface ReshardControl {
  /** Stops the work at the next point where no slot is open. */
  readonly signal?: AbortSignal | undefined;
  /** What the user should do after an interruption. */
  readonly advice?: string;
  /** The command that completes the slots that a failure leaves open, if the caller gives no advice of its own. */
  readonly fixCommand?: string;
  /** Moves the slots key by key with these options, even if the nodes have atomic migration. */
  readonly migrate?: MigrateOptions | null;
  onProgress?(movedSlots: number, totalSlots: number): void;
  /** Called after each group of slots. An atomic migration reports no keys. */
  onMoved?(group: Transfer<ReachableNode>, keys: KeyCounts): void;
}

/**
 * Each step makes both nodes save nodes.conf, so slots move in groups. Clients get ASK for the open group, and a
 * failover hides its keys for a moment. A group therefore exceeds the smallest size only while it has few keys.
 */
const GROUP = { minSlots: 64, maxSlots: 2048, maxKeys: 1000 };
/** An atomic migration cannot be interrupted and shows no progress, so it also moves a limited group. */
const ATOMIC_SLOTS_AT_ONCE = 512;
const RUN_AGAIN = 'Run the command again to continue';

/** A failure that may have left these slots open. */
class GroupFailure extends UserError {
  constructor(
    readonly failure: UserError,
    readonly move: Handoff,
  ) {
    super(failure.message);
  }
}

/** Returns the primaries with their slots. Throws if slots cannot be moved safely in this cluster. */
export function ownersOf(survey: Survey): Primary[] {
  if (survey.isStandalone) throw new Refusal('The server is not in cluster mode, so it has no slots to move');
  if (survey.slotsCovered !== SLOT_COUNT) {
    throw new (survey.nodes.every(isReachable) ? Refusal : NodeDown)(
      `Slots can move only while each slot has exactly one reachable owner:\n${firstFew(survey.problems)}`,
    );
  }
  return primariesOf(survey).map((node) => ({ ...node, slots: slotsIn(node.line.slots) }));
}

/** Performs the transfers and waits until all nodes know the new owners. */
export async function runTransfers(
  survey: Survey,
  transfers: readonly Transfer<ReachableNode>[],
  control: ReshardControl,
): Promise<void> {
  const { signal, advice = RUN_AGAIN, migrate = null, onProgress, onMoved } = control;
  const total = transfers.reduce((sum, { slots }) => sum + slots.length, 0);
  let moved = 0;
  const claims = new Map<ReachableNode, Claim>();
  for (const transfer of transfers) {
    await moveSlots(survey, transfer, migrate, claims, (slots, keys) => {
      moved += slots.length;
      onMoved?.({ ...transfer, slots }, keys);
      onProgress?.(moved, total);
      if (signal?.aborted && moved < total)
        throw new Refusal(`Interrupted after ${moved} of ${total} slots. ${advice}`);
    }).catch(async (error) => {
      if (!(error instanceof GroupFailure)) throw error;
      const cleanup = await closeUnsplitSlots(error.move);
      const progress = `${moved + cleanup.moved.length} of ${total} slots have moved.`;
      error.failure.message += `\n${progress} ${describeCleanup(transfer, cleanup, control)}`;
      throw error.failure;
    });
    // The next target must know this target's new epoch. Otherwise it could claim its slots with a lower one.
    await waitForAgreement(survey.nodes.filter(isReachable));
  }
}

function describeCleanup(
  { from, to }: Transfer<ReachableNode>,
  { open, failure }: Cleanup,
  { fixCommand }: ReshardControl,
): string {
  if (open.length === 0) return 'No slot is open.';
  const slots = formatRanges(rangesOf(open.toSorted((a, b) => a - b)));
  const state =
    failure === null
      ? `These slots stay open, because they have keys on both ${from.member.name} and ${to.member.name}: ${slots}. ` +
        'Clients can still reach those keys.'
      : `These slots may still be open: ${slots}. They could not be closed: ${failure}`;
  return fixCommand === undefined ? state : `${state}\nRemove the cause, and then run ${fixCommand}`;
}

/**
 * Moves slots with their keys. `claims` records how each target last took slots. `onMoved` is called after each group
 * of slots, when no slot is open, and may throw.
 */
async function moveSlots(
  survey: Survey,
  { from, to, slots }: Transfer<ReachableNode>,
  migrate: MigrateOptions | null,
  claims: Map<ReachableNode, Claim>,
  onMoved: (group: readonly number[], keys: KeyCounts) => void,
): Promise<void> {
  let first = 0;
  for (; migrate === null && first < slots.length; first += ATOMIC_SLOTS_AT_ONCE) {
    const group = slots.slice(first, first + ATOMIC_SLOTS_AT_ONCE);
    const result = await moveAtomically({ from, to, slots: group });
    if (result.kind === 'unavailable') break;
    if (result.kind === 'failed')
      throw new UserError(`Cannot move slots from ${from.member.name} to ${to.member.name}: ${result.reason}`);
    onMoved(group, new Map());
  }
  if (first >= slots.length) return;
  const counts = await countKeys(from, slots.slice(first));
  while (first < slots.length) {
    // Each single claim makes both nodes save all marks of the group.
    const maxSlots = claims.get(to) === 'at-once' ? GROUP.maxSlots : GROUP.minSlots;
    const group = groupOf(slots.slice(first, first + maxSlots), counts);
    const move = keyMoveOf(survey, { from, to, slots: group }, migrate ?? DEFAULT_MIGRATE);
    const { keys, claim } = await moveKeyByKey(move).catch((error) => {
      throw error instanceof UserError ? new GroupFailure(error, move) : error;
    });
    claims.set(to, claim);
    first += group.length;
    onMoved(group, keys);
  }
}

function groupOf(slots: readonly number[], counts: KeyCounts): readonly number[] {
  let keys = 0;
  const end = slots.findIndex((slot, i) => (keys += counts.get(slot) ?? 0) > GROUP.maxKeys && i >= GROUP.minSlots);
  return end < 0 ? slots : slots.slice(0, end);
}

export function keyMoveOf(
  survey: Survey,
  transfer: Transfer<ReachableNode>,
  options = DEFAULT_MIGRATE,
): KeyMove & Handoff {
  return { ...options, ...transfer, credentials: survey.credentials, replicas: replicasOf(survey, transfer.from) };
}

/** Opens the slots, moves their keys and assigns them. slots/slot-migration.ts explains the order. */
export async function moveKeyByKey(move: KeyMove & Handoff): Promise<{ keys: KeyCounts; claim: Claim }> {
  await prepareEpochs(move);
  await openSlots(move);
  const keys = await moveKeys(move);
  for (;;) {
    const claim = await handOff(move);
    if (claim !== null) return { keys, claim };
    // A script can create a key that it has not declared, even in a migrating slot.
    await moveKeys(move);
  }
}

/** Marks the slots on both nodes, so that clients reach the keys on either. */
export async function openSlots({ from, to, slots }: Transfer<ReachableNode>): Promise<void> {
  await markImporting(to, slots, from);
  await setSlots(from, slots, 'MIGRATING', to.id);
}

/**
 * An importing node may run MIGRATE in a slot that it does not own. It ignores gossip about the slot's owner, so after
 * a failover it must be told.
 */
export async function markImporting(
  node: ReachableNode,
  slots: readonly number[],
  owner: ReachableNode,
): Promise<void> {
  const known = new Set(slotsIn((await viewOf(node)).lines.get(owner.id)?.slots ?? []));
  const unknown = slots.filter((slot) => !known.has(slot));
  await setSlots(node, unknown, 'NODE', owner.id);
  await setSlots(node, slots, 'IMPORTING', owner.id);
}
