/**
 * Changes the slots in a shard record. The handoff of an atomic slot migration takes these committed records:
 *
 *   source   offered ──────────────▶ given, without the slots ────────────────────────▶ (entry removed)
 *   target           ╲─▶ received ─╱                          ╲─▶ with the slots, entry removed ─╱
 *
 * The source holds the slots' commands from before the offer. The target writes `received` when its in-sync replicas
 * have the keys, and from then on keeps them until the source has decided. The source decides with `given`, or cancels
 * with a record that lacks the offer. Each step follows from committed records, so a new leader can take the next one.
 */
import type { SlotRange } from '../../slots/slot-set.js';
import { randomId } from '../cluster-state.js';
import type { Millis } from '../node-table.js';
import {
  commonSlots,
  isNewer,
  type ShardRecord,
  TAKEOVER_TERMS,
  type Transfer,
  withoutSlots,
  withSlots,
} from './record.js';
import type { DurableState, HandoffRequest, Leadership } from './state.js';

/** A handoff that is undecided for this long is cancelled, because the source's clients are waiting. */
export const HANDOFF_MS = 5000;

/** Returns the record with the next change to its slots or transfers, or null if there is none. */
export function changeSlots(
  state: DurableState,
  leadership: Leadership,
  record: ShardRecord,
  now: Millis,
): ShardRecord | null {
  // This comes first, because any gain would raise the slot epoch above that of the rightful owner.
  const outdated = outdatedSlots(state, record);
  if (outdated.length > 0) {
    const isValid = (each: Transfer): boolean =>
      each.state !== 'offered' || commonSlots(each.slots, outdated).length === 0;
    return { ...lose(record, outdated), transfers: record.transfers.filter(isValid) };
  }
  const { added, deleted, handoffs, rounds } = leadership;
  leadership.added = leadership.deleted = [];
  if (added.length + deleted.length > 0) return gain(state, lose(record, deleted), added);
  for (const { job, expiresAt } of handoffs.values()) if (now > expiresAt) handoffs.delete(job);
  for (const transfer of record.transfers) {
    const next = advance(state, record, transfer, handoffs.has(transfer.job));
    if (next === null) continue;
    handoffs.delete(transfer.job);
    return next;
  }
  for (const request of handoffs.values()) {
    if (record.transfers.some(({ job }) => job === request.job)) continue;
    if (request.side === 'target' && rounds.confirmed < request.round) continue;
    const transfer = request.side === 'source' ? offer(state, record, request) : receive(state, request);
    if (transfer !== null) return { ...record, transfers: [...record.transfers, transfer] };
  }
  return null;
}

/**
 * A takeover can revive a record from before a handoff. The shard that got the slots has a higher slot epoch, and keeps
 * them. Without a takeover, two claims come from ADDSLOTS. Both may have acknowledged writes, so an operator decides.
 */
function outdatedSlots(state: DurableState, record: ShardRecord): SlotRange[] {
  if (record.term < TAKEOVER_TERMS) return [];
  const newer = state.committedRecords.filter(
    (each) => each.shard !== record.shard && each.slotEpoch > record.slotEpoch,
  );
  // This runs in every step, and `commonSlots` allocates bitmaps.
  const overlaps = ({ from, to }: SlotRange): boolean => record.slots.some((own) => own.from <= to && from <= own.to);
  const claimed = newer.flatMap(({ slots }) => slots).filter(overlaps);
  return claimed.length === 0 ? [] : commonSlots(record.slots, claimed);
}

function offer(state: DurableState, record: ShardRecord, { job, slots }: HandoffRequest): Transfer | null {
  if (withoutSlots(slots, record.slots).length > 0 || isUndecided(state, slots)) return null;
  return { id: randomId(state.cluster.random), job, state: 'offered', cause: causeOf(record), slots };
}

function receive(state: DurableState, { job, slots }: HandoffRequest): Transfer | null {
  for (const source of state.committedRecords) {
    const offered = source.transfers.find((each) => each.job === job && each.state === 'offered');
    if (offered !== undefined && withoutSlots(offered.slots, slots).length === 0)
      return { ...offered, state: 'received', cause: causeOf(source) };
  }
  return null;
}

function advance(state: DurableState, record: ShardRecord, transfer: Transfer, isWanted: boolean): ShardRecord | null {
  const rest = { ...record, transfers: record.transfers.filter((each) => each !== transfer) };
  if (transfer.state === 'offered') {
    if (!isWanted) return rest;
    const target = state.committedRecords.find((each) => stateIn(each, transfer) === 'received');
    if (target === undefined) return null;
    const given: Transfer = { ...transfer, state: 'given', cause: causeOf(target) };
    return { ...lose(rest, transfer.slots), transfers: [...rest.transfers, given] };
  }
  // A record from before the transfer lacks it too, which says nothing about the outcome.
  const peer = state.shards.get(transfer.cause.shard)?.committed;
  if (!peer || !isNewer(peer, transfer.cause)) return null;
  const peerState = stateIn(peer, transfer);
  if (peerState === 'given') return gain(state, rest, transfer.slots);
  return peerState === undefined ? rest : null;
}

export function stateIn(record: ShardRecord, { id }: Transfer): Transfer['state'] | undefined {
  return record.transfers.find((each) => each.id === id)?.state;
}

/** True if an earlier handoff may still change the owner of one of the slots. */
export function isUndecided(state: DurableState, slots: readonly SlotRange[]): boolean {
  return state.transfers.some((each) => each.state !== 'given' && commonSlots(each.slots, slots).length > 0);
}

/** True from the request of a handoff until this shard has committed its outcome. */
export function isHandingOff(state: DurableState, job: string): boolean {
  const isOpen = (each: Transfer): boolean => each.job === job && each.state !== 'given';
  return state.leadership?.handoffs.has(job) === true || state.transfers.some(isOpen);
}

function causeOf({ shard, term, version }: ShardRecord): Transfer['cause'] {
  return { shard, term, version };
}

function gain(state: DurableState, record: ShardRecord, slots: readonly SlotRange[]): ShardRecord {
  if (slots.length === 0) return record;
  const slotEpoch = Math.max(...state.committedRecords.map((each) => each.slotEpoch)) + 1;
  return { ...record, slots: withSlots(record.slots, slots), slotEpoch };
}

function lose(record: ShardRecord, slots: readonly SlotRange[]): ShardRecord {
  return { ...record, slots: withoutSlots(record.slots, slots) };
}
