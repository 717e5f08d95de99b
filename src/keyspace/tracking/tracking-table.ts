/**
 * The tracking table for client-side caching: the clients that have read each key since it was last modified.
 *
 *   user:1   │ 7 │ 12 │ 4093 │        client IDs, sorted for binary search
 *
 * A disconnected client stays in the table until its keys are modified, because removing it would need a full scan.
 *
 * HOT path while any client has tracking enabled.
 */
import type { Request } from '../../resp/request.js';
import { NONE } from '../entry.js';
import { KeyNumbers } from './key-numbers.js';

const NO_READERS: readonly number[] = [];

export class TrackingTable {
  /** The total number of client IDs over all keys: `tracking_total_items` in INFO. */
  itemCount = 0;
  private readonly keys: KeyNumbers;

  constructor(random: () => number) {
    this.keys = new KeyNumbers(random);
  }

  /** `tracking_total_keys` in INFO. */
  get count(): number {
    return this.keys.count;
  }

  get usedBytes(): number {
    return this.keys.usedBytes;
  }

  /** Records that a client has read the key in argument `i`. Returns false if there is no memory. */
  remember(request: Request, i: number, id: number): boolean {
    const { keys } = this;
    const e = keys.select(request.buf, request.view, request.off[i], request.len[i]);
    const count = e === NONE ? 0 : keys.open(e);
    let low = 0;
    for (let high = count; low < high; ) {
      const mid = (low + high) >>> 1;
      const current = keys.numberAt(mid);
      if (current === id) return true;
      if (current < id) low = mid + 1;
      else high = mid;
    }
    if (!keys.canStore(count + 1)) return false;
    const numbers = keys.prepare(count + 1);
    keys.stage(0, low, 0);
    numbers.setFloat64(low * 8, id);
    keys.stage(low, count, low + 1);
    keys.put(count + 1);
    this.itemCount++;
    return true;
  }

  /** Removes a key and returns the IDs of the clients that have read it. */
  take(bytes: Uint8Array, offset: number, length: number): readonly number[] {
    if (this.keys.count === 0) return NO_READERS;
    const e = this.keys.selectBytes(bytes, offset, length);
    return e === NONE ? NO_READERS : this.takeEntry(e);
  }

  /** Removes a random key and returns it with its readers. Returns null if the table is empty. */
  takeRandom(): { readonly key: Buffer; readonly readers: readonly number[] } | null {
    const e = this.keys.randomEntry();
    return e === NONE ? null : { key: this.keys.keyOf(e), readers: this.takeEntry(e) };
  }

  private takeEntry(e: number): number[] {
    const { keys } = this;
    const readers = Array.from({ length: keys.open(e) }, (_, i) => keys.numberAt(i));
    keys.remove(e);
    this.itemCount -= readers.length;
    return readers;
  }

  clear(): void {
    this.keys.clear();
    this.itemCount = 0;
  }
}
