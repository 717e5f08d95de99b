/**
 * Derives this node's role and the slot map from the committed shard records. The claims and config epochs in
 * heartbeats decide nothing in this mode.
 */
import { formatRanges, SLOT_COUNT, type SlotRange } from '../../slots/slot-set.js';
import { highestEpoch } from '../epochs.js';
import { endManualFailover } from '../failover/manual-failover.js';
import { sendPongs } from '../heartbeat.js';
import { becomePrimary, becomeReplicaOf } from '../members/roles.js';
import type { Node } from '../node-table.js';
import type { StepContext } from '../step.js';
import { sendStatus } from './exchange.js';
import { stepDown } from './leader.js';
import { commonSlots, type ShardRecord, withoutSlots } from './record.js';
import type { DurableState } from './state.js';
import { stateIn } from './transfers.js';

interface Assignment {
  readonly owner: Node | null;
  readonly slots: readonly SlotRange[];
}

/** Lets a replica find its shard. The replicas of a shard without slots go wherever their primary goes. */
export function joinPrimaryShard(state: DurableState, ctx: StepContext): void {
  const { primaryId } = state.cluster.me;
  const current = state.own?.record;
  const isEmpty = current?.primary === primaryId && current.slots.length + current.transfers.length === 0;
  if (primaryId === null || (state.shardId !== null && !isEmpty)) return;
  const led = state.committedRecords.find(({ primary, slots }) => primary === primaryId && slots.length > 0);
  const shardId = led?.shard ?? state.peers.get(primaryId)?.shard ?? null;
  if (shardId === null || shardId === state.shardId) return;
  leaveShard(state, ctx);
  state.shardId = shardId;
  ctx.saveDurably('this node joined a shard');
}

export function leaveShard(state: DurableState, ctx: StepContext): void {
  if (state.shardId === null) return;
  stepDown(state, 'it leaves the shard', ctx);
  state.shardId = state.candidacy = state.copy = null;
  ctx.saveDurably('this node left its shard');
  ctx.emit({ kind: 'Durable', change: 'copy-discarded' });
  sendStatus(state, state.cluster.table.members(), ctx);
}

export function followRecords(state: DurableState, ctx: StepContext): void {
  const { cluster } = state;
  const { me, table } = cluster;
  const primary = table.get(state.own?.committed?.primary ?? '');
  const changesRole = primary !== null && (me.role === 'primary' ? me.id : me.primaryId) !== primary.id;
  if (changesRole && primary === me) promote(state, ctx);
  else if (changesRole) {
    ctx.log('warning', `Becoming a replica of ${primary.id}, which leads this shard now`);
    becomePrimary(cluster, primary, ctx);
    becomeReplicaOf(cluster, primary, 'of-shard', ctx);
  }
  updateSlots(state, ctx);
  if (changesRole) sendPongs(cluster, table.members(), ctx);
}

function promote({ cluster }: DurableState, ctx: StepContext): void {
  becomePrimary(cluster, cluster.me, ctx);
  cluster.following = null;
  cluster.data = 'synced';
  cluster.me.configEpoch = cluster.currentEpoch = highestEpoch(cluster) + 1; // for tools that compare views
  ctx.log('warning', 'Failover election won: this node is now the primary.');
  ctx.emit({ kind: 'RoleChanged', role: 'primary' });
  endManualFailover(cluster, ctx);
}

function updateSlots(state: DurableState, ctx: StepContext): void {
  const { cluster } = state;
  const records = state.committedRecords.sort((a, b) => a.slotEpoch - b.slotEpoch || (a.shard < b.shard ? -1 : 1));
  const assignments = assignmentsOf(state, records);
  const inputs = assignments.map(({ owner, slots }) => `${owner?.id} ${formatRanges(slots)}`).join();
  if (state.topology === `${cluster.slots.version} ${inputs}`) return;
  assignSlots(state, assignments, ctx);
  // We have a higher slot epoch than every shard that had one of our slots before us.
  const own = state.own?.committed;
  const rivals = own ? records.filter((each) => each !== own && each.slotEpoch >= own.slotEpoch) : [];
  state.contested = rivals.flatMap(({ slots }) => commonSlots(slots, own?.slots ?? []));
  state.topology = `${cluster.slots.version} ${inputs}`;
  ctx.save('slots changed their owner');
}

/** Works on the ranges in which neither the old nor the new owner changes, since there are usually few. */
function assignSlots({ cluster }: DurableState, assignments: readonly Assignment[], ctx: StepContext): void {
  const { slots } = cluster;
  const indexes = new Int32Array(SLOT_COUNT).fill(-1);
  for (const [i, each] of assignments.entries()) for (const { from, to } of each.slots) indexes.fill(i, from, to + 1);
  const ranges = [...assignments.flatMap((each) => each.slots), ...slots.holders.flatMap((id) => slots.rangesOf(id))];
  const bounds = [...new Set(ranges.flatMap(({ from, to }) => [from, to + 1]))].sort((a, b) => a - b);
  for (const [i, from] of bounds.slice(0, -1).entries()) {
    const owner = assignments[indexes[from]!]?.owner ?? null;
    if (slots.ownerOf(from) === (owner?.id ?? null)) continue;
    const range = { from, to: bounds[i + 1]! - 1 };
    slots.release(range);
    if (owner === null) continue;
    slots.assignFree(range, owner.id);
    becomePrimary(cluster, owner, ctx);
  }
}

/** Later assignments override earlier ones. Only the record of our own shard can assign a slot to this node. */
function assignmentsOf(state: DurableState, records: readonly ShardRecord[]): Assignment[] {
  const { me, table } = state.cluster;
  const ownerIn = ({ primary, shard }: ShardRecord): Node | null =>
    primary === me.id && shard !== state.shardId ? null : table.get(primary);
  const given = records.flatMap((source) =>
    source.transfers.flatMap((transfer) => {
      if (transfer.state !== 'given') return [];
      const target = state.shards.get(transfer.cause.shard)?.committed ?? source;
      const owner = ownerIn(target);
      return owner !== me || stateIn(target, transfer) === 'received' ? [{ owner, slots: transfer.slots }] : [];
    }),
  );
  const owned = records.map((record) => ({ owner: ownerIn(record), slots: record.slots }));
  return [...given, ...owned, { owner: null, slots: deletedSlots(state) }];
}

/** DELSLOTS takes effect at once, so that no key is written while its record is being committed. */
function deletedSlots({ leadership, own }: DurableState): readonly SlotRange[] {
  if (leadership === null || !own?.committed) return [];
  const { record, committed } = own;
  if (record.slots === committed.slots || record.term !== committed.term) return leadership.deleted;
  const remaining = [...record.slots, ...record.transfers.flatMap(({ slots }) => slots)];
  return [...leadership.deleted, ...withoutSlots(committed.slots, remaining)];
}
