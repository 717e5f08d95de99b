/**
 * The keys modified in the current event-loop iteration, for CLIENT TRACKING in BCAST mode.
 *
 *   user:1   │ ID of the last client that modified it │ sequence number of that change │ database │ …
 *
 * Each key is stored once, however often and in however many databases it is modified.
 *
 * HOT path while any client uses BCAST mode.
 */
import { NONE } from '../entry.js';
import { KeyNumbers } from './key-numbers.js';

export interface ChangedKey {
  readonly key: Buffer;
  /** The ID of the client that made the last change, or 0 if the server made it. */
  readonly by: number;
  /** The sequence number of the last change. */
  readonly at: number;
  readonly databases: readonly number[];
}

/** The position of the first database among a key's numbers. */
const DATABASES = 2;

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
  record(database: number, bytes: Uint8Array, offset: number, length: number, by: number): boolean {
    const { keys } = this;
    const e = keys.selectBytes(bytes, offset, length);
    const stored = e === NONE ? DATABASES : keys.open(e);
    let position = DATABASES;
    while (position < stored && keys.numberAt(position) !== database) position++;
    const count = Math.max(stored, position + 1);
    if (!keys.canStore(count)) return false;
    const numbers = keys.prepare(count);
    if (count > DATABASES + 1) keys.stage(DATABASES, stored, DATABASES);
    numbers.setFloat64(0, by);
    numbers.setFloat64(8, this.changes++);
    numbers.setFloat64(position * 8, database);
    keys.put(count);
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
      const count = keys.open(e);
      const databases = [keys.numberAt(DATABASES)];
      for (let i = DATABASES + 1; i < count; i++) databases.push(keys.numberAt(i));
      found.push({ by: keys.numberAt(0), at: keys.numberAt(1), databases, key: keys.keyOf(e) });
    });
    keys.empty();
    return found.sort((a, b) => a.key.compare(b.key));
  }
}
