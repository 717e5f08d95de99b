/**
 * Cleans up after a key-by-key move that has failed with a whole group of slots open. Clients keep writing meanwhile,
 * and may create a key on the target through ASK in any open slot.
 *
 *    keys on the source only    the move is cancelled
 *    keys on the target only    the move is completed
 *    keys on both               the slot stays open, because clients reach all its keys only in that state
 */
import { UserError } from '../user-error.js';
import { within } from '../wait.js';
import { sendBatch, setSlots, viewOf } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import { assignSlots, countKeys } from './slot-keys.js';
import type { ReachableNode } from './survey.js';

export interface Cleanup {
  /** The slots that now belong to the target. */
  readonly moved: readonly number[];
  readonly open: readonly number[];
  /** Why the cleanup has ended early. If null, each open slot has keys on both nodes. */
  readonly failure: string | null;
}

/** The node that has caused the failure may be frozen, and the user has already waited for one timeout. */
const PROBE_TIMEOUT_MS = 10_000;

export async function closeUnsplitSlots(move: Transfer<ReachableNode>): Promise<Cleanup> {
  const { from, to, slots } = move;
  const moved: number[] = [];
  const open = new Set(slots);
  const resultOf = (failure: string | null): Cleanup => ({ moved, open: [...open], failure });
  try {
    const [source, target] = await Promise.all([ownStateOf(from), ownStateOf(to)]);
    // A migrating slot gains no keys on the source, so a count of 0 stays true.
    const left = await countKeys(from, slots);
    let isBeforeFailure = true;
    for (const slot of slots) {
      const one = { from, to, slots: [slot] };
      const isDrained = target.owns(slot) || (source.isOpen(slot) && target.isOpen(slot) && !left.has(slot));
      isBeforeFailure &&= isDrained;
      // An empty slot after the failed one stays with the source, so that both nodes keep whole ranges.
      const isCancelled = !isBeforeFailure && !target.owns(slot) && (await cancel(from, to, slot));
      if (!isCancelled && !isDrained) continue;
      if (!isCancelled) {
        await assignSlots(one);
        moved.push(slot);
      }
      open.delete(slot);
    }
    return resultOf(null);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return resultOf(error.message);
  }
}

async function ownStateOf(node: ReachableNode): Promise<Record<'owns' | 'isOpen', (slot: number) => boolean>> {
  const line = (await within(PROBE_TIMEOUT_MS, viewOf(node)))?.lines.get(node.id);
  if (line === undefined) throw new UserError(`${node.member.name} is not responding`);
  return {
    owns: (slot) => line.slots.some(({ from, to }) => from <= slot && slot <= to),
    isOpen: (slot) => line.moves.some((move) => move.slot === slot),
  };
}

/**
 * Closes a slot on both nodes, unless the target has keys in it. The target closes first, so that the last count is
 * final. Until the source follows, a client that wants a missing key is redirected between the two.
 */
async function cancel(from: ReachableNode, to: ReachableNode, slot: number): Promise<boolean> {
  const hasKeys = async (): Promise<boolean> => (await countKeys(to, [slot])).size > 0;
  if (await hasKeys()) return false;
  // Redis 8 counts no keys in a closed slot of another node. So one count shares a small write with the closing, and
  // the server runs the two together. A transaction is not possible, because a full node refuses to queue commands.
  const [keys] = await sendBatch(to, [
    ['CLUSTER', 'COUNTKEYSINSLOT', String(slot)],
    ['CLUSTER', 'SETSLOT', String(slot), 'STABLE'],
  ]);
  if (keys !== 0 || (await hasKeys())) {
    await setSlots(to, [slot], 'IMPORTING', from.id);
    return false;
  }
  await setSlots(from, [slot], 'STABLE');
  return true;
}
