/**
 * The keys that a user may read according to the key patterns and databases of any selector, whatever its commands.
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
    this.isAll = this.selectors.some((selector) => selector.readsAllKeys && selector.allowsAllDatabases);
  }

  /** Returns true if the key is readable in any of these databases. */
  has({ key, databases }: { readonly key: Uint8Array; readonly databases: readonly number[] }): boolean {
    return this.selectors.some(
      (selector) => databases.some((n) => selector.allowsDatabase(n)) && selector.readsKey(key, 0, key.length),
    );
  }

  /** Compares patterns by their text, so the result is false for `a*` and `ab*` although one includes the other. */
  includes(other: ReadableKeys): boolean {
    return (
      this.isAll || other.selectors.every((selector, i) => selector === this.selectors[i] || this.covers(selector))
    );
  }

  private covers(other: Selector): boolean {
    const selectors = this.selectors.filter((selector) => selector.allowsDatabasesOf(other));
    if (selectors.some(({ readsAllKeys }) => readsAllKeys)) return true;
    const patterns = new Set(selectors.flatMap(({ readPatterns }) => readPatterns));
    return !other.readsAllKeys && other.readPatterns.every((text) => patterns.has(text));
  }
}
