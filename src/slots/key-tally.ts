/**
 * Summarises the keys of a request, or of a whole transaction, for the redirection decision.
 *
 *    reset ─▶ add(key) ─▶ add(key) ─▶ …     slot · otherSlot · severalKeys
 *
 * HOT path (benchmark: MSET). A node reuses one KeyTally for all requests. The instance keeps a reference to the bytes
 * of the first key until the next `reset`.
 */

import { sameBytes } from '../base/bytes.js';
import { keySlot } from './key-slot.js';

const NOTHING = new Uint8Array(0);

export class KeyTally {
  /** The slot of the first key, or −1 if no key was added. */
  slot = -1;
  /** The first slot that differs from `slot`, or −1 if there is none. */
  otherSlot = -1;
  /** True if there are at least two different keys. */
  severalKeys = false;
  private first: Uint8Array = NOTHING;
  private firstAt = 0;
  private firstLength = 0;

  reset(): void {
    this.slot = -1;
    this.otherSlot = -1;
    this.severalKeys = false;
    this.first = NOTHING;
  }

  add(bytes: Uint8Array, at: number, length: number): void {
    const slot = keySlot(bytes, at, length);
    if (this.slot < 0) {
      this.slot = slot;
      this.first = bytes;
      this.firstAt = at;
      this.firstLength = length;
      return;
    }
    if (slot !== this.slot) {
      if (this.otherSlot < 0) this.otherSlot = slot;
      this.severalKeys = true;
    } else if (!this.severalKeys) {
      this.severalKeys = length !== this.firstLength || !sameBytes(bytes, at, this.first, this.firstAt, length);
    }
  }
}
