/** Finds the terms of a dictionary that match a prefix, suffix, infix, wildcard pattern or fuzzy word. */
import { fail } from '../arguments.js';
import { bytesOf } from '../index/blocks.js';
import type { TermDictionary } from '../index/term-dictionary.js';
import { matchesWildcard } from '../text/wildcard.js';
import { EditDistance } from './edit-distance.js';
import type { IndexView } from './index-view.js';

const MAX_PATTERN_BYTES = 1024;
const TOO_MANY_TERMS = 'Max prefix expansions limit was reached';
/** Stems, sounds and synonym groups are terms, but not words. */
export const EXPANSION_MARKERS = '+<~';

export interface Pattern {
  readonly kind: 'prefix' | 'suffix' | 'infix' | 'wildcard' | 'fuzzy';
  readonly text: string;
  readonly distance?: number;
  readonly skipsEmpty?: boolean;
}

/** Returns the terms of visible documents, in byte order. With `warnings`, terms beyond the limit are left out. */
export function expandPattern(
  view: IndexView,
  dictionary: TermDictionary,
  pattern: Pattern,
  warnings: Set<string> | null = null,
): string[] {
  const { search, budget } = view;
  const { kind, text } = pattern;
  if (kind !== 'fuzzy' && kind !== 'wildcard' && text.length < search.limit('search-min-prefix')) return [];
  // One comparison takes time in proportion to the product of both lengths, and cannot be interrupted.
  if (text.length > MAX_PATTERN_BYTES) {
    const name = kind === 'wildcard' ? 'Wildcard' : kind.toUpperCase();
    fail(`${name} query string is too long. A pattern or fuzzy word is limited to ${MAX_PATTERN_BYTES} bytes`);
  }
  const limit = search.limit('search-max-prefix-expansions');
  const { names } = dictionary;
  const found = new Set<number>();
  // As in Redis, WITHSUFFIXTRIE covers only words. Otherwise `*less` also finds the stem of `carelessness`.
  const skipsExpansions =
    dictionary === view.index.terms && dictionary.hasSuffixes && kind !== 'prefix' && kind !== 'fuzzy';
  const offer = (term: number, isMatch: boolean): void => {
    budget.spend(names.nameLength(term) * (1 + (text.length >> 4)));
    if (!isMatch || found.has(term) || view.frequency(term) === 0) return;
    if (skipsExpansions && EXPANSION_MARKERS.includes(names.name(term)[0])) return;
    budget.allocate(names.nameLength(term));
    if (found.size < limit) found.add(term);
    else if (warnings !== null) warnings.add(TOO_MANY_TERMS);
    else
      fail(
        `The pattern \`${text}\` matches more than ${limit} terms. Narrow it, or raise search-max-prefix-expansions.`,
      );
  };
  if (kind === 'fuzzy') {
    const word = new EditDistance(text, pattern.distance!);
    const isNear = (term: number): boolean =>
      !(pattern.skipsEmpty && names.nameLength(term) === 0) &&
      word.isNear(bytesOf(view.index.arena, term), names.nameOffset(term), names.nameLength(term));
    dictionary.eachUnlessRejected(
      (head, length) => {
        budget.spend(length);
        return word.deadPrefix(head, length);
      },
      (term) => offer(term, isNear(term)),
    );
  } else {
    const matches = testOf(view, dictionary, pattern);
    dictionary.eachCandidate(...literalsOf(pattern), (term) => offer(term, matches(term)));
  }
  if (search.profiler !== null && warnings?.has(TOO_MANY_TERMS)) search.profiler.warnings.add(TOO_MANY_TERMS);
  return Array.from(found, (term) => dictionary.names.name(term)).sort();
}

/** What every match starts with, and what it contains. */
function literalsOf({ kind, text }: Pattern): [prefix: string, part: string] {
  if (kind !== 'wildcard') return kind === 'prefix' ? [text, ''] : ['', text];
  const parts = text.replaceAll('?', '*').replaceAll('\\', '*').split('*');
  return [parts[0], parts.reduce((longest, part) => (part.length > longest.length ? part : longest))];
}

function testOf({ index }: IndexView, { names }: TermDictionary, pattern: Pattern): (term: number) => boolean {
  const { kind, text } = pattern;
  if (kind === 'wildcard') return (term) => matchesWildcard(text, names.name(term));
  return (term) => {
    const bytes = bytesOf(index.arena, term);
    const start = names.nameOffset(term);
    const last = start + names.nameLength(term) - text.length;
    for (let at = kind === 'suffix' ? Math.max(last, start) : start; at <= last; at++) {
      let i = 0;
      while (i < text.length && bytes[at + i] === text.charCodeAt(i)) i++;
      if (i === text.length || kind === 'prefix') return i === text.length;
    }
    return false;
  };
}
