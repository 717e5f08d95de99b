/**
 * The keys modified in the current event-loop iteration, for CLIENT TRACKING in BCAST mode.
 *
 *   user:1   │ ID of the last client that modified it │ sequence number of that change │
 *
 * Each key is stored once, however often it is modified.
 *
 * HOT path while any client uses BCAST mode.
 */
import { KeyNumbers } from './key-numbers.js';

export interface ChangedKey {
  readonly key: Buffer;
  /** The ID of the client that made the last change, or 0 if the server made it. */
  readonly by: number;
  /** The sequence number of the last change. */
  readonly at: number;
}

export class ChangedKeys {
  private readonly keys: KeyNumbers;
  /** The number of changes so far. A client is notified only of changes made after it enabled tracking. */
  changes = 0;

  constructor(random: () => number) {
    this.keys = new KeyNumbers(random);
  }

  get isEmpty(): boolean {
    return this.keys.count === 0;
  }

  get count(): number {
    return this.keys.count;
  }

  get usedBytes(): number {
    return this.keys.usedBytes;
  }

  /** Records a change by the client with ID `by`, or by the server (0). Returns false if there is no memory. */
  record(bytes: Uint8Array, offset: number, length: number, by: number): boolean {
    const { keys } = this;
    keys.selectBytes(bytes, offset, length);
    if (!keys.canStore(2)) return false;
    const numbers = keys.prepare(2);
    numbers.setFloat64(0, by);
    numbers.setFloat64(8, this.changes++);
    keys.put(2);
    return true;
  }

  clear(): void {
    this.keys.clear();
  }

  /** Removes all keys and returns them in byte order. */
  takeAll(): ChangedKey[] {
    const { keys } = this;
    const found: ChangedKey[] = [];
    keys.each((e) => {
      keys.open(e);
      found.push({ by: keys.numberAt(0), at: keys.numberAt(1), key: keys.keyOf(e) });
    });
    keys.empty();
    return found.sort((a, b) => a.key.compare(b.key));
  }
}
