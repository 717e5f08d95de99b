/**
 * Sets of slots as 2,048-byte bitmaps, the format used in cluster bus packets.
 *
 *    slot   0 1 2 3 4 5 6 7 │ 8 9 …        slot s is bit s & 7 of byte s >> 3, the lowest bit first
 *    bit    0 1 2 3 4 5 6 7 │ 0 1 …
 *    byte          0        │    1
 *
 * A bitmap is a plain Uint8Array, so it can be copied into a packet directly. Slot ownership is tracked in slot-map.ts.
 */

export const SLOT_COUNT = 16384;
const BITMAP_SIZE = SLOT_COUNT / 8;
const WORD_SIZE = 4;
const WORD_COUNT = BITMAP_SIZE / WORD_SIZE;
/** The value of a 32-bit word in which all 32 slots are set. */
const FULL_WORD = -1;

/** An inclusive range of slots. */
export interface SlotRange {
  from: number;
  to: number;
}

export function emptyBitmap(): Uint8Array {
  return new Uint8Array(BITMAP_SIZE);
}

/** Views a bitmap as 32-bit words in native byte order, to skip 32 slots at a time. */
function wordsOf(bitmap: Uint8Array): Int32Array {
  const { buffer, byteOffset } = bitmap.byteOffset % WORD_SIZE === 0 ? bitmap : new Uint8Array(bitmap);
  return new Int32Array(buffer, byteOffset, WORD_COUNT);
}

export function bitmapOf(slots: Iterable<number>): Uint8Array {
  const bitmap = emptyBitmap();
  for (const slot of slots) setSlot(bitmap, slot);
  return bitmap;
}

export function hasSlot(bitmap: Uint8Array, slot: number): boolean {
  return (bitmap[slot >> 3]! & (1 << (slot & 7))) !== 0;
}

export function setSlot(bitmap: Uint8Array, slot: number): void {
  bitmap[slot >> 3]! |= 1 << (slot & 7);
}

/** Adds a range of slots: bit by bit at both ends, and whole bytes in between. */
export function setRange(bitmap: Uint8Array, { from, to }: SlotRange): void {
  let end = to + 1;
  while (from < end && (from & 7) !== 0) setSlot(bitmap, from++);
  while (from < end && (end & 7) !== 0) setSlot(bitmap, --end);
  bitmap.fill(0xff, from >> 3, end >> 3);
}

export function clearRange(bitmap: Uint8Array, { from, to }: SlotRange): void {
  let [start, end] = [from, to + 1];
  while (start < end && start % 8 !== 0) clearSlot(bitmap, start++);
  while (start < end && end % 8 !== 0) clearSlot(bitmap, --end);
  bitmap.fill(0, start >> 3, end >> 3);
}

export function clearSlot(bitmap: Uint8Array, slot: number): void {
  bitmap[slot >> 3]! &= ~(1 << (slot & 7));
}

/** Returns the slots of a bitmap in ascending order. */
export function slotsIn(bitmap: Uint8Array): number[] {
  const slots: number[] = [];
  for (const { from, to } of rangesIn(bitmap)) for (let slot = from; slot <= to; slot++) slots.push(slot);
  return slots;
}

/** The slots that are in exactly one of two bitmaps, in ascending order. */
export function differingSlots(a: Uint8Array, b: Uint8Array): number[] {
  const slots: number[] = [];
  const [inA, inB] = [wordsOf(a), wordsOf(b)];
  for (let word = 0; word < WORD_COUNT; word++) {
    if (inA[word] === inB[word]) continue;
    for (let slot = word * 32; slot < word * 32 + 32; slot++)
      if (hasSlot(a, slot) !== hasSlot(b, slot)) slots.push(slot);
  }
  return slots;
}

/** Returns the first slot that is in both bitmaps and not in `excluded`, or SLOT_COUNT if there is none. */
export function firstCommonSlot(a: Uint8Array, b: Uint8Array, excluded: ReadonlySet<number>): number {
  const [inA, inB] = [wordsOf(a), wordsOf(b)];
  for (let word = 0; word < WORD_COUNT; word++) {
    if ((inA[word]! & inB[word]!) === 0) continue;
    for (let slot = word * 32; slot < word * 32 + 32; slot++)
      if (hasSlot(a, slot) && hasSlot(b, slot) && !excluded.has(slot)) return slot;
  }
  return SLOT_COUNT;
}

export function countSlots(bitmap: Uint8Array): number {
  return rangesIn(bitmap).reduce((count, { from, to }) => count + to - from + 1, 0);
}

/** Returns the ranges of consecutive slots in a bitmap, in ascending order. */
export function rangesIn(bitmap: Uint8Array): SlotRange[] {
  const ranges: SlotRange[] = [];
  let from = -1; // the start of the current range
  const words = wordsOf(bitmap);
  for (let word = 0; word < WORD_COUNT; word++) {
    if (words[word] === (from < 0 ? 0 : FULL_WORD)) continue;
    for (let slot = word * 32; slot < word * 32 + 32; slot++) {
      const isIn = hasSlot(bitmap, slot);
      if (isIn && from < 0) from = slot;
      if (isIn || from < 0) continue;
      ranges.push({ from, to: slot - 1 });
      from = -1;
    }
  }
  if (from >= 0) ranges.push({ from, to: SLOT_COUNT - 1 });
  return ranges;
}

/** Formats ranges as in CLUSTER NODES and nodes.conf: `0-5460 5462`. */
export function formatRanges(ranges: readonly SlotRange[]): string {
  return ranges.map(({ from, to }) => (from === to ? `${from}` : `${from}-${to}`)).join(' ');
}

/** Returns true if every slot of `part` is also in `whole`. */
export function containsSlots(whole: Uint8Array, part: Uint8Array): boolean {
  const [inWhole, inPart] = [wordsOf(whole), wordsOf(part)];
  for (let word = 0; word < WORD_COUNT; word++) if ((inPart[word]! & ~inWhole[word]!) !== 0) return false;
  return true;
}

export function sameBitmap(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}

/** Divides the slots among primaries with the same rounding as `redis-cli --cluster create`. */
export function divideSlots(primaries: number): SlotRange[] {
  const share = SLOT_COUNT / primaries;
  const ranges: SlotRange[] = [];
  for (let i = 0, from = 0; i < primaries; i++) {
    const isLast = i === primaries - 1;
    const to = isLast ? SLOT_COUNT - 1 : Math.round(share * (i + 1) - 1);
    ranges.push({ from, to });
    from = to + 1;
  }
  return ranges;
}
