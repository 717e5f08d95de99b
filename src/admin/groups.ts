/**
 * Decides which slots are open together. The functions are pure.
 *
 * Each step of a move makes both nodes save nodes.conf, so groups save time. But clients get ASK for every open slot,
 * a command with several keys gets TRYAGAIN, and a failover hides the keys that have moved. A group should therefore be
 * open for about 100 ms, or for ten round trips if those take longer. The time of each group sizes the next one.
 */
import type { KeyCounts } from './slot-counts.js';

export interface GroupLimits {
  /** Includes the empty slots, whose marks also take time. */
  readonly slots: number;
  /** See `workOf`. */
  readonly work: number;
  /** The shortest time that the steps other than MIGRATE have taken: about six round trips and two fsyncs. */
  readonly fixedMs: number;
}

export interface GroupTimes {
  readonly keysMs: number;
  /** The rest of the time for which the group was open. */
  readonly marksMs: number;
}

const MAX_SLOTS_WITH_KEYS = 128;
const SLOTS = { min: 64, max: 2048, budgetMs: 40 };
const WORK = { min: 3, max: 1000, budgetMs: 70 };
const MAX_GROWTH = 4;
/** This many small keys take about as long as one MIGRATE's round trips on a local network. */
const KEYS_PER_MIGRATE = 50;

export const FIRST_LIMITS: GroupLimits = { slots: SLOTS.min, work: WORK.min, fixedMs: Number.POSITIVE_INFINITY };

/** Estimates the time of a slot's keys, in units of one MIGRATE. */
function workOf(keys: number | undefined): number {
  return keys ? 1 + keys / KEYS_PER_MIGRATE : 0;
}

/** Returns the first slots that are within the limits. A slot that exceeds them by itself moves alone. */
export function nextGroup(slots: readonly number[], counts: KeyCounts, limits: GroupLimits): readonly number[] {
  let [work, withKeys] = [0, 0];
  const end = slots.findIndex((slot, i) => {
    work += workOf(counts.get(slot));
    if (counts.has(slot)) withKeys++;
    return i >= limits.slots || work > limits.work || withKeys > MAX_SLOTS_WITH_KEYS;
  });
  return end < 0 ? slots : slots.slice(0, Math.max(end, 1));
}

/** Splits items into runs that are within both limits. An item that exceeds `maxSize` by itself is alone. */
export function chunksOf<T>(
  items: readonly T[],
  sizeOf: (item: T) => number,
  maxSize: number,
  maxCount = maxSize,
): T[][] {
  const chunks: T[][] = [];
  let size = Number.POSITIVE_INFINITY;
  for (const item of items) {
    if ((size += sizeOf(item)) > maxSize || chunks.at(-1)?.length === maxCount) {
      chunks.push([]);
      size = sizeOf(item);
    }
    chunks.at(-1)?.push(item);
  }
  return chunks;
}

/**
 * Returns the slot that a primary without slots takes first, and alone. Until it has one, some clients cannot follow
 * ASK to it, and its replicas would not replace it.
 */
export function firstSlotOf(slots: readonly number[], counts: KeyCounts): number {
  const smallest = slots.reduce((a, b) => ((counts.get(b) ?? 0) < (counts.get(a) ?? 0) ? b : a));
  return slots.find((slot) => workOf(counts.get(slot)) <= WORK.min) ?? smallest;
}

/** `isClaimedAtOnce` is false if each slot needs a claim of its own, for which both nodes save all marks. */
export function adaptLimits(
  limits: GroupLimits,
  group: readonly number[],
  counts: KeyCounts,
  { keysMs, marksMs }: GroupTimes,
  isClaimedAtOnce: boolean,
): GroupLimits {
  const fixedMs = Math.min(limits.fixedMs, marksMs);
  const work = group.reduce((sum, slot) => sum + workOf(counts.get(slot)), 0);
  const scale = (limit: number, used: number, ms: number, budgetMs: number, { min, max }: typeof SLOTS): number => {
    const fitting = (used * budgetMs) / Math.max(ms, 1);
    // A group far below its limit mostly shows the fixed costs, so only one that was too slow lowers the limit.
    const next = ms > budgetMs ? Math.min(fitting, limit) : Math.max(fitting, limit);
    return Math.max(Math.min(next, MAX_GROWTH * limit, max), min);
  };
  const slots = scale(limits.slots, group.length, marksMs, SLOTS.budgetMs + fixedMs, SLOTS);
  return {
    slots: isClaimedAtOnce ? Math.floor(slots) : SLOTS.min,
    work: work === 0 ? limits.work : scale(limits.work, work, keysMs, Math.max(WORK.budgetMs, fixedMs), WORK),
    fixedMs,
  };
}
