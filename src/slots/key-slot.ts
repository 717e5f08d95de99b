/**
 * Computes the hash slot of a key: its CRC16 modulo 16,384 (`keyHashSlot`).
 *
 *    user:{42}:name        Only the hash tag, between the first '{' and the next '}', is hashed,
 *          ▔▔              so that related keys can share a slot.
 *    {}:name  {42:name     If the tag is empty or unclosed, the whole key is hashed.
 *
 * HOT path (benchmarks: SET, GET). It runs for the keys of commands in MULTI and of multi-key commands.
 */

import { crc16, extendCrc16 } from '../base/crc16.js';
import { SLOT_COUNT } from './slot-set.js';

export const ANY_SLOT = -1;

const OPEN = 0x7b; // {
const CLOSE = 0x7d; // }

export function keySlot(bytes: Uint8Array, at: number, length: number): number {
  const end = at + length;
  let open = at;
  while (open < end && bytes[open] !== OPEN) open++;
  let close = open + 1;
  let crc = 0;
  for (; close < end && bytes[close] !== CLOSE; close++) crc = extendCrc16(crc, bytes[close]!);
  return (close < end && close > open + 1 ? crc : crc16(bytes, at, length)) & (SLOT_COUNT - 1);
}

export function slotOfText(text: string): number {
  return keySlot(Buffer.from(text, 'latin1'), 0, text.length);
}

/** Returns the slot of all keys that a pattern can match, or ANY_SLOT (Valkey's `patternHashSlot`). */
export function slotOfPattern(pattern: string): number {
  let end = 0;
  while (end < pattern.length && !'*?[\\'.includes(pattern[end]!)) end++;
  const literal = pattern.slice(0, end);
  const open = literal.indexOf('{');
  const hasTag = open >= 0 && literal.indexOf('}', open) > open + 1;
  return hasTag || literal === pattern ? slotOfText(literal) : ANY_SLOT;
}
