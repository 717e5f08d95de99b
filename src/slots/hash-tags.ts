import { keySlot } from './key-slot.js';
import { SLOT_COUNT } from './slot-set.js';

const DIGITS = Buffer.from('0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz');

/** Returns the shortest alphanumeric hash tag of every slot. The search takes a few milliseconds. */
export function shortestHashTags(): string[] {
  const tags = new Array<string>(SLOT_COUNT).fill('');
  let missing = SLOT_COUNT;
  for (let length = 1; missing > 0; length++) {
    const tag = Buffer.alloc(length);
    for (let n = 0; n < DIGITS.length ** length && missing > 0; n++) {
      for (let i = length - 1, rest = n; i >= 0; i--, rest = Math.floor(rest / DIGITS.length))
        tag[i] = DIGITS[rest % DIGITS.length]!;
      const slot = keySlot(tag, 0, length);
      if (tags[slot] !== '') continue;
      tags[slot] = tag.toString('latin1');
      missing--;
    }
  }
  return tags;
}
