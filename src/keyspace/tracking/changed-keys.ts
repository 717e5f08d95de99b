/**
 * The keys that were changed in this turn of the event loop, for clients that want to hear of all changes.
 *
 *   user:1   │ who changed it last │ when: the number of the change │
 *
 * However often a key is changed, it is in here once.
 *
 * HOT while clients want to hear of changes.
 */
import { KeyNumbers } from './key-numbers.js';

export interface ChangedKey {
  readonly key: Buffer;
  /** Id of the client, 0 if it was none. */
  readonly by: number;
  /** Number of its last change. */
  readonly at: number;
}

export class ChangedKeys {
  private readonly keys: KeyNumbers;
  /** Number of changes so far: a client hears of those since it asked to. */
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

  /** Notes a change by a client, or by none (0); false where there is no memory for it. */
  note(bytes: Uint8Array, offset: number, length: number, by: number): boolean {
    const { keys } = this;
    keys.lookAtBytes(bytes, offset, length);
    if (!keys.hasRoomFor(2)) return false;
    const draft = keys.draft(2);
    draft.setFloat64(0, by);
    draft.setFloat64(8, this.changes++);
    keys.put(2);
    return true;
  }

  clear(): void {
    this.keys.clear();
  }

  /** Takes all keys out, in the order of their bytes. */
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
