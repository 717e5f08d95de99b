/**
 * Cleans up after a key-by-key move that has failed with a whole group of slots open. Clients keep writing meanwhile,
 * and may create a key on the target through ASK in any open slot.
 *
 *    keys on the source only    the move is cancelled
 *    keys on the target only    the move is completed
 *    keys on both               the slot stays open, because clients reach all its keys only in that state
 */
import type { NodeLine } from '../parsers/cluster-nodes.js';
import { slotsIn } from '../slots/role-plan.js';
import { UserError } from '../system/user-error.js';
import { type Handoff, handOff, prepareClaim } from './handoff.js';
import { foreignMarks } from './marks.js';
import { ownLineOf, sendBatch, setSlots, viewOf } from './operations.js';
import { countKeys } from './slot-counts.js';
import { type ReachableNode, SILENCE_MS } from './survey.js';

export interface Cleanup {
  /** How many slots now belong to the target. */
  readonly moved: number;
  readonly open: readonly number[];
  /** Why the cleanup has ended early. If null, each open slot has keys on both nodes. */
  readonly failure: string | null;
}

/** The node that has caused the failure may be frozen, and the user has already waited for one timeout. */
const PROBE_TIMEOUT_MS = 10_000;

export async function closeUnsplitSlots(move: Handoff): Promise<Cleanup> {
  const { from, to } = move;
  let moved = 0;
  const open = new Set(move.slots);
  const resultOf = (failure: string | null): Cleanup => ({ moved, open: [...open], failure });
  try {
    const [source, target] = await Promise.all([probe(from), probe(to)]);
    const [owned, migrating, importing] = [new Set(slotsIn(target.slots)), openOn(source), openOn(target)];
    // The slots of another program's move are left as they are.
    const stillOwned = new Set([...owned, ...slotsIn(source.slots)]);
    for (const { slot } of [source, target].flatMap((line) => foreignMarks(move, line))) stillOwned.delete(slot);
    const slots = move.slots.filter((slot) => stillOwned.has(slot));
    // A migrating slot gains no keys on the source, so a count of 0 stays true.
    const left = await countKeys(from, slots);
    const isDrained = (slot: number): boolean =>
      owned.has(slot) || (migrating.has(slot) && importing.has(slot) && !left.has(slot));
    // An empty slot after the failed one stays with the source, so that both nodes keep whole ranges.
    const failedAt = slots.findIndex((slot) => !isDrained(slot));
    const later = failedAt < 0 ? [] : slots.slice(failedAt).filter((slot) => !owned.has(slot));
    for (const slot of await cancel(from, to, later)) open.delete(slot);
    const drained = { ...move, slots: slots.filter((slot) => open.has(slot) && isDrained(slot)) };
    if (drained.slots.length > 0 && (await handOff(drained, await prepareClaim(drained, await viewOf(to)))))
      for (const slot of drained.slots) if (open.delete(slot)) moved++;
    return resultOf(slots.length < move.slots.length ? 'another program is moving them' : null);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return resultOf(error.message);
  }
}

async function probe(node: ReachableNode): Promise<NodeLine> {
  node.connection.limitSilence(PROBE_TIMEOUT_MS);
  const line = await ownLineOf(node).finally(() => node.connection.limitSilence(SILENCE_MS));
  if (line.role === 'primary') return line;
  throw new UserError(`${node.member.name} has become a replica`);
}

function openOn({ moves }: NodeLine): Set<number> {
  return new Set(moves.map(({ slot }) => slot));
}

/**
 * Closes the slots on both nodes, except those in which the target has keys, and returns the closed ones. The target
 * closes first, so that the last count is final. Until the source follows, a client that wants a missing key is
 * redirected between the two.
 */
async function cancel(from: ReachableNode, to: ReachableNode, slots: readonly number[]): Promise<number[]> {
  const before = await countKeys(to, slots);
  const empty = slots.filter((slot) => !before.has(slot));
  // Redis 8 counts no keys in a closed slot of another node. So each count directly precedes the closing, and the
  // server runs the two together. A transaction is not possible, because a full node refuses to queue commands.
  const replies = await sendBatch(
    to,
    empty.flatMap((slot) => [
      ['CLUSTER', 'COUNTKEYSINSLOT', slot],
      ['CLUSTER', 'SETSLOT', slot, 'STABLE'],
    ]),
  );
  const after = await countKeys(to, empty);
  const used = new Set(empty.filter((slot, i) => replies[2 * i] !== 0 || after.has(slot)));
  const closed = empty.filter((slot) => !used.has(slot));
  await setSlots(to, [...used], 'IMPORTING', from.id);
  await setSlots(from, closed, 'STABLE');
  return closed;
}
