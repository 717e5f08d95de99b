/** Chooses a hash tag that puts all keys of a finding in one slot. */
import { isIdentifier } from './key-patterns.js';

export interface HashTag {
  /** A tag with an identifier spreads the keys of different users or jobs over the cluster. */
  readonly hasIdentifier: boolean;
  apply(name: string): string;
}

/** Returns null if a key has braces, which could take precedence over the new tag. */
export function suggestHashTag(names: readonly string[]): HashTag | null {
  if (names.some((name) => /[{}]/.test(name))) return null;
  const keys = names.map((name) => name.split(':'));
  const first = keys[0]!;
  let common = 0;
  while (common < first.length && keys.every((key) => key[common] === first[common])) common++;

  const wrap = (segments: string[], startOf: (key: string[]) => number): HashTag => ({
    hasIdentifier: segments.some((segment) => isIdentifier(Buffer.from(segment, 'latin1').toString())),
    apply(name) {
      const key = name.split(':');
      key.splice(startOf(key), segments.length, `{${segments.join(':')}}`);
      return key.join(':');
    },
  });
  const prefix = first.slice(0, common);
  const byPrefix = prefix.some((segment) => segment !== '') ? wrap(prefix, () => 0) : undefined;
  const bySegment = [...new Set(first.slice(common))]
    .filter((segment) => segment !== '' && keys.every((key) => key.includes(segment, common)))
    .map((segment) => wrap([segment], (key) => key.indexOf(segment, common)));
  // A later identifier comes first, because the prefix may be a namespace such as `app:v1`.
  const best = bySegment.find(({ hasIdentifier }) => hasIdentifier) ?? byPrefix ?? bySegment[0];
  return best ?? { hasIdentifier: false, apply: (name) => `{tag}${name}` };
}
