/** Moves slots between the primaries of a running cluster. The slots stay available to clients throughout. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Credentials } from '../net/connection.js';
import { formatRanges, rangesOf, SLOT_COUNT, slotsIn } from '../plan.js';
import { firstFew, UserError } from '../user-error.js';
import { moveAtomically } from './atomic-move.js';
import { type Cleanup, closeUnsplitSlots } from './failed-move.js';
import { primariesOf, send, setSlots, waitForAgreement } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import {
  assignSlots,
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
  readonly signal: AbortSignal;
  /** What the user should do after an interruption. */
  readonly advice?: string;
  /** The command that completes the slots that a failure leaves open. Default: the same command again. */
  readonly fixCommand?: string;
  /** Moves the slots key by key with these options, even if the nodes have atomic migration. */
  readonly migrate?: MigrateOptions | null;
  onProgress?(movedSlots: number, totalSlots: number): void;
  /** Called after each group of slots. An atomic migration reports no keys. */
  onMoved?(group: Transfer<Primary>, keys: KeyCounts): void;
}

/** Each step makes both nodes fsync nodes.conf once, so slots move in groups. Clients get ASK for the open group. */
const SLOTS_AT_ONCE = 64;
/** An atomic migration cannot be interrupted and shows no progress, so it also moves a limited group. */
const ATOMIC_SLOTS_AT_ONCE = 512;
const POLL_INTERVAL_MS = 10;
const RUN_AGAIN = 'Run the command again to continue';

/** A failure that may have left these slots open. */
class GroupFailure extends UserError {
  constructor(
    message: string,
    readonly slots: readonly number[],
  ) {
    super(message);
  }
}

/** Returns the primaries with their slots. Throws if slots cannot be moved safely in this cluster. */
export function ownersOf(survey: Survey): Primary[] {
  if (survey.isStandalone) throw new UserError('The server is not in cluster mode, so it has no slots to move');
  if (survey.slotsCovered !== SLOT_COUNT) {
    throw new UserError(
      `Slots can move only while each slot has exactly one reachable owner:\n${firstFew(survey.problems)}`,
    );
  }
  return primariesOf(survey).map((node) => ({ ...node, slots: slotsIn(node.line.slots) }));
}

/** Returns the transfers that an interrupted migration left open. */
export function openTransfersOf(owners: readonly Primary[]): Transfer<Primary>[] {
  const transfers = new Map<number, Transfer<Primary>>();
  for (const node of owners) {
    for (const { slot, way, peerId } of node.line.moves) {
      const peer = owners.find(({ id }) => id === peerId);
      const [from, to] = way === 'to' ? [node, peer] : [peer, node];
      if (!from || !to || !from.slots.includes(slot) || (transfers.get(slot)?.to ?? to) !== to) {
        throw new UserError(
          `Slot ${slot} is open on ${node.member.name}, but its migration cannot be resumed. ` +
            `Run "sextet cli --cluster fix ${node.host}:${node.member.port}"`,
        );
      }
      transfers.set(slot, { from, to, slots: [slot] });
    }
  }
  return [...transfers.values()];
}

/** Performs the transfers and waits until all nodes know the new owners. */
export async function runTransfers(
  survey: Survey,
  transfers: readonly Transfer<Primary>[],
  control: ReshardControl,
): Promise<void> {
  const { signal, advice = RUN_AGAIN, migrate = null, onProgress, onMoved } = control;
  const total = transfers.reduce((sum, { slots }) => sum + slots.length, 0);
  let moved = 0;
  for (const transfer of transfers) {
    await moveSlots(transfer, survey.credentials, migrate, (slots, keys) => {
      moved += slots.length;
      onMoved?.({ ...transfer, slots }, keys);
      onProgress?.(moved, total);
      if (signal.aborted && moved < total)
        throw new UserError(`Interrupted after ${moved} of ${total} slots. ${advice}`);
    }).catch(async (error) => {
      if (!(error instanceof GroupFailure)) throw error;
      const cleanup = await closeUnsplitSlots({ ...transfer, slots: error.slots });
      const progress = `${moved + cleanup.moved.length} of ${total} slots have moved.`;
      throw new UserError(`${error.message}\n${progress} ${describeCleanup(transfer, cleanup, control)}`);
    });
    // The next target must know this target's new epoch. Otherwise it could claim its slots with a lower one.
    await waitForAgreement(survey.nodes.filter(isReachable));
  }
}

function describeCleanup(
  { from, to }: Transfer<Primary>,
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
  return `${state}\nRemove the cause, and then run ${fixCommand ?? 'the command again'}`;
}

/** Moves slots with their keys. `onMoved` is called after each group of slots, when no slot is open, and may throw. */
async function moveSlots(
  { from, to, slots }: Transfer<Primary>,
  credentials: Credentials,
  migrate: MigrateOptions | null,
  onMoved: (group: readonly number[], keys: KeyCounts) => void,
): Promise<void> {
  let first = 0;
  for (; migrate === null && first < slots.length; first += ATOMIC_SLOTS_AT_ONCE) {
    const group = slots.slice(first, first + ATOMIC_SLOTS_AT_ONCE);
    const result = await moveAtomically({
      slots: group,
      targetId: to.id,
      send: (node, args) => send(node === 'source' ? from : to, ...args),
      pause: () => sleep(POLL_INTERVAL_MS),
    });
    if (result.kind === 'unavailable') break;
    if (result.kind === 'failed')
      throw new UserError(`Cannot move slots from ${from.member.name} to ${to.member.name}: ${result.reason}`);
    onMoved(group, new Map());
  }
  for (; first < slots.length; first += SLOTS_AT_ONCE) {
    const group = slots.slice(first, first + SLOTS_AT_ONCE);
    const move = { ...(migrate ?? DEFAULT_MIGRATE), credentials, from, to, slots: group };
    const keys = await moveKeyByKey(move).catch((error) => {
      throw error instanceof UserError ? new GroupFailure(error.message, group) : error;
    });
    onMoved(group, keys);
  }
}

/** Opens the slots, moves their keys and assigns them. slots/slot-migration.ts explains the order. */
export async function moveKeyByKey(move: KeyMove): Promise<KeyCounts> {
  const { from, to, slots } = move;
  await setSlots(to, slots, 'IMPORTING', from.id);
  await setSlots(from, slots, 'MIGRATING', to.id);
  const counts = await moveKeys(move);
  await assignSlots(move);
  return counts;
}
