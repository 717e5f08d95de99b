/**
 * The keys that a user may read according to the key patterns of any selector, whatever its commands and databases.
 * Later changes to the user have no effect, because they replace its selectors.
 */
import type { Selector } from './selector.js';
import type { User } from './user.js';

export class ReadableKeys {
  readonly isAll: boolean;
  private readonly selectors: readonly Selector[];

  /** Without a user, no key is readable. */
  constructor(user: User | null) {
    this.selectors = user === null ? [] : [user.root, ...user.others];
    this.isAll = this.selectors.some(({ readsAllKeys }) => readsAllKeys);
  }

  has(key: Uint8Array): boolean {
    for (const selector of this.selectors) if (selector.readsKey(key, 0, key.length)) return true;
    return false;
  }

  /** Compares patterns by their text, so the result is false for `a*` and `ab*` although one includes the other. */
  includes(other: ReadableKeys): boolean {
    if (this.isAll || other.selectors.every((selector, i) => selector === this.selectors[i])) return true;
    const patterns = new Set(this.selectors.flatMap(({ readPatterns }) => readPatterns));
    return (
      !other.isAll && other.selectors.every(({ readPatterns }) => readPatterns.every((text) => patterns.has(text)))
    );
  }
}
