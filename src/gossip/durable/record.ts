/**
 * The shard record: the one value per shard on which the nodes agree under `durability quorum`.
 *
 * Only the shard's leader writes records, one at a time. A record is committed when a majority of its voters has stored
 * it without having promised a higher term. The data itself takes the ordinary replication stream.
 */
import { clearRange, emptyBitmap, rangesIn, type SlotRange, setRange } from '../../slots/slot-set.js';
import type { NodeId } from '../node-table.js';

export type ShardId = string;
/** A random name for one node's data. It changes whenever the node may lack something that it has echoed. */
export type CopyId = string;

export interface Position {
  readonly term: number;
  readonly version: number;
}

export interface Copy {
  readonly node: NodeId;
  readonly copy: CopyId;
}

/** One shard's side of a slot handoff. See transfers.ts. */
export interface Transfer {
  readonly id: string;
  /** Identifies the migration. Unlike `id`, it is the same for each attempt. */
  readonly job: string;
  readonly state: 'offered' | 'given' | 'received';
  /** The committed record of the other shard that led to this state. An offer names its own shard. */
  readonly cause: Position & { readonly shard: ShardId };
  readonly slots: readonly SlotRange[];
}

export interface ShardRecord extends Position {
  readonly shard: ShardId;
  readonly primary: NodeId;
  /** The copies that have every acknowledged write, starting with the primary's. */
  readonly inSync: readonly Copy[];
  readonly voters: readonly NodeId[];
  readonly slots: readonly SlotRange[];
  /** Exceeds that of every shard from which this one got slots, so it tells which of two claims is outdated. */
  readonly slotEpoch: number;
  readonly transfers: readonly Transfer[];
}

export const NO_POSITION: Position = { term: 0, version: 0 };
/** A takeover skips at least this many terms, to outrank the elections that its node has not heard of. */
export const TAKEOVER_TERMS = 1000;

export function isNewer(a: Position, b: Position): boolean {
  return (a.term - b.term || a.version - b.version) > 0;
}

export function majorityOf({ voters }: ShardRecord): number {
  return Math.floor(voters.length / 2) + 1;
}

export function lists(record: ShardRecord | null | undefined, copy: CopyId | null): boolean {
  return record?.inSync.some((each) => each.copy === copy) === true;
}

export function bitmapOfRanges(ranges: readonly SlotRange[]): Uint8Array {
  const bitmap = emptyBitmap();
  for (const range of ranges) setRange(bitmap, range);
  return bitmap;
}

export function withSlots(ranges: readonly SlotRange[], added: readonly SlotRange[]): SlotRange[] {
  return rangesIn(bitmapOfRanges([...ranges, ...added]));
}

export function withoutSlots(ranges: readonly SlotRange[], removed: readonly SlotRange[]): SlotRange[] {
  const bitmap = bitmapOfRanges(ranges);
  for (const range of removed) clearRange(bitmap, range);
  return rangesIn(bitmap);
}

export function commonSlots(a: readonly SlotRange[], b: readonly SlotRange[]): SlotRange[] {
  return withoutSlots(a, withoutSlots(a, b));
}
