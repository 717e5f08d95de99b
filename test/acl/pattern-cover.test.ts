import { expect, test } from 'vitest';
import { patternsCover } from '../../src/acl/pattern-cover.js';
import { Glob } from '../../src/base/glob.js';

const joined = (parts: readonly string[], length: number): string[] =>
  length === 1
    ? [...parts]
    : [...parts, ...joined(parts, length - 1).flatMap((head) => parts.map((end) => head + end))];

test('patternsCover() agrees with matching all short names', () => {
  const names = joined(['a', 'b', '*', 'z'], 4).map((name) => Buffer.from(name));
  const patterns = [...joined(['a', '*', '?', '[^a]'], 2), 'a*b', '*a*', '\\*', '[a-b]*', 'b*', '?*?'];
  const matched = new Map(
    patterns.map((text) => [text, names.map((name) => new Glob(Buffer.from(text)).matches(name))]),
  );
  for (const wanted of patterns)
    for (const offer of patterns) {
      const offers = [offer, 'a*'].slice(0, 1 + (wanted.length % 2));
      const isCovered = matched.get(wanted)!.every((is, i) => !is || offers.some((text) => matched.get(text)![i]));
      expect(patternsCover(offers, wanted), `${offers} for ${wanted}`).toBe(isCovered);
    }
});
