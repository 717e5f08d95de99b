/**
 * Completes what an interrupted move has left: open slots, and keys on a primary that does not own their slot.
 * open-slots-plan.ts decides where each slot goes.
 *
 * A failover removes a node's marks, and CLUSTER FORGET the marks that name the node. So the primaries are also asked
 * for their keys. A node keeps its importing mark until it has no key in the slot.
 */
import { fieldOf } from '../parsers/info.js';
import { countSlots, formatRanges, rangesOf, SLOT_COUNT } from '../slots/role-plan.js';
import { planOpenSlots, type OpenSlot as Planned, type PrimaryState } from './open-slots-plan.js';
import { NodeDown, Refusal } from './errors.js';
import { markImporting, openSlots } from './marks.js';
import { primariesOf, setSlots, waitForAgreement } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import { countKeys } from './slot-counts.js';
import { DEFAULT_MIGRATE, keyMoveOf, moveKeys } from './slot-keys.js';
import { type ReshardControl, runTransfers } from './reshard.js';
import { isReachable, type ReachableNode, type Survey } from './survey.js';

type Holder = ReachableNode & PrimaryState;
export type OpenSlot = Planned<Holder>;

export const ALL_SLOTS: readonly number[] = Array.from({ length: SLOT_COUNT }, (_, slot) => slot);

/** Finds the open slots, and those among `searched` that have keys on another primary than their owner. */
export async function findOpenSlots(survey: Survey, searched: readonly number[]): Promise<OpenSlot[]> {
  const primaries = primariesOf(survey);
  const marked = primaries.flatMap(({ line }) => line.moves.map(({ slot }) => slot));
  if (marked.length + searched.length === 0) return [];
  const withStrays = async (node: ReachableNode): Promise<Holder> => {
    const isCounted = new Uint8Array(SLOT_COUNT);
    for (const slot of node.usage?.keys === 0 ? marked : [...marked, ...searched]) isCounted[slot] = 1;
    for (const { from, to } of node.line.slots) isCounted.fill(0, from, to + 1);
    const slots = ALL_SLOTS.filter((slot) => isCounted[slot] === 1);
    const strays = new Set(slots.length === 0 ? [] : (await countKeys(node, slots)).keys());
    return { ...node, strays, wasPromoted: /[^0]/.test(fieldOf(node.info, 'master_replid2')) };
  };
  const views = survey.views.filter(({ viewer }) => primaries.some(({ id }) => id === viewer));
  const lines = new Map(views.flatMap((view) => [...view.lines]));
  for (const { id, line } of survey.nodes.filter(isReachable)) lines.set(id, line);
  return planOpenSlots(await Promise.all(primaries.map(withStrays)), lines);
}

export function canComplete({ owner, downId }: OpenSlot): boolean {
  return owner !== undefined && downId === undefined;
}

export function requireCompletable(survey: Survey, open: readonly OpenSlot[]): void {
  const stuck = open.filter((one) => !canComplete(one));
  const [first] = stuck;
  if (first === undefined) return;
  const slots = formatRanges(rangesOf(stuck.map(({ slot }) => slot)));
  const { host, member } = first.owner ?? first.holders[0] ?? (first.marked[0] as Holder);
  const fix = `sextet cli --cluster fix ${host}:${member.port}`;
  const down = survey.nodes.find(({ id, failure }) => (first.downId ? id === first.downId : failure !== null));
  if (!down?.failure) throw new Refusal(`The migration of these slots cannot be resumed: ${slots}`, `Run "${fix}"`);
  throw new NodeDown(
    `${down.failure}\nIt may have the only copy of keys in these open slots: ${slots}. Restart it`,
    `To give those keys up instead, run "${fix} --cluster-fix-with-unreachable-masters"`,
  );
}

/** Returns the migrations among the open slots. */
export function migrationsIn(open: readonly OpenSlot[]): Transfer<Holder>[] {
  return transfersOf(
    open.flatMap(({ slot, owner, target }) => (owner && target ? { from: owner, to: target, slot } : [])),
  );
}

function transfersOf(moves: readonly { from: Holder; to: Holder; slot: number }[]): Transfer<Holder>[] {
  const transfers = new Map<string, Transfer<Holder> & { slots: number[] }>();
  for (const { from, to, slot } of moves) {
    const pair = `${from.id} ${to.id}`;
    if (transfers.get(pair)?.slots.push(slot) === undefined) transfers.set(pair, { from, to, slots: [slot] });
  }
  return [...transfers.values()];
}

/** Marks each migration on its present two sides. Until then, clients cannot reach the keys that have moved. */
export async function reopen(open: readonly OpenSlot[]): Promise<void> {
  for (const transfer of migrationsIn(open)) await openSlots(transfer);
}

/**
 * Gathers the keys of the slots that stay, and then completes the migrations. A slot with keys on a third node needs a
 * second call, after a new survey.
 */
export async function completeOpenSlots(
  survey: Survey,
  open: readonly OpenSlot[],
  control: ReshardControl,
): Promise<void> {
  const nodes = survey.nodes.filter(isReachable);
  await reopen(open);
  await waitForAgreement(nodes, { mustBeUp: true });
  const staying = open.filter(({ target }) => target === undefined);
  for (const node of new Set(staying.flatMap(({ marked }) => marked))) {
    const empty = staying.filter(({ marked, holders }) => marked.includes(node) && !holders.includes(node));
    await setSlots(
      node,
      empty.map(({ slot }) => slot),
      'STABLE',
    );
  }
  const returns = staying.flatMap(({ slot, owner, holders }) =>
    owner ? holders.map((from) => ({ from, to: owner, slot })) : [],
  );
  for (const transfer of transfersOf(returns)) await returnKeys(survey, transfer);
  // A primary that loses its last slot becomes a replica, and drops its keys of other slots.
  const migrations = migrationsIn(open);
  const wouldDropKeys = ({ from }: Transfer<Holder>): boolean =>
    from.strays.size > 0 &&
    migrations.flatMap((one) => (one.from === from ? one.slots : [])).length === countSlots(from.line.slots);
  const safe = migrations.filter((transfer) => !wouldDropKeys(transfer));
  await runTransfers(survey, safe, { ...control, migrate: DEFAULT_MIGRATE, isResumed: true });
}

/** Moves keys to the owner of their slots, on which the slots are closed, and then closes them on the other node. */
async function returnKeys(survey: Survey, transfer: Transfer<ReachableNode>): Promise<void> {
  const { from, to, slots } = transfer;
  const move = await keyMoveOf(survey, transfer);
  await markImporting(from, slots, to);
  await moveKeys({ ...move, isTargetServing: true });
  const left = await countKeys(from, slots);
  const empty = slots.filter((slot) => !left.has(slot));
  await setSlots(from, empty, 'STABLE');
}
