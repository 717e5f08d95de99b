/** Finds the passages of a text that match a query, and chooses those of a summary. */
import { SearchError } from '../search-error.js';
import { SEPARATORS } from './characters.js';
import type { Tokenizer } from './tokenizer.js';

/** Returns the query term that a word matches. Rarer terms have higher scores. */
export type MatchOf = (word: string) => { readonly id: number; readonly score: number } | undefined;

/** Matches that are close to each other. */
export interface Fragment {
  readonly matches: [start: number, end: number][];
  /** The number of other words between the matches. */
  otherWords: number;
  /** Each term counts once. */
  score: number;
}

export interface SummaryStyle {
  words: number;
  fragments: number;
  separator: string;
}

export interface Passage {
  readonly start: number;
  readonly end: number;
  readonly fragment: Fragment;
}

const MAX_GAP_WORDS = 7;
/** LEN counts words, but the real module's summaries have this many bytes for each, whatever the text. */
const BYTES_PER_WORD = 6;

export function findFragments(tokenizer: Tokenizer, matchOf: MatchOf, maxMatches: number): Fragment[] {
  const fragments: Fragment[] = [];
  const terms = new Set<number>();
  let gap = Number.POSITIVE_INFINITY;
  let count = 0;
  while (tokenizer.next()) {
    const term = matchOf(tokenizer.text());
    if (term === undefined) {
      gap++;
      continue;
    }
    if (++count > maxMatches) throw new SearchError(`Cannot highlight more than ${maxMatches} matches in one field`);
    if (gap > MAX_GAP_WORDS) {
      fragments.push({ matches: [], otherWords: 0, score: 0 });
      terms.clear();
      gap = 0;
    }
    const fragment = fragments.at(-1)!;
    fragment.matches.push([tokenizer.start, tokenizer.end]);
    fragment.otherWords += gap;
    if (!terms.has(term.id)) fragment.score += term.score;
    terms.add(term.id);
    gap = 0;
  }
  return fragments;
}

/** The best fragments in the order of the text, each with whole words around it. */
export function summarize(text: string, fragments: readonly Fragment[], style: SummaryStyle): Passage[] {
  const best = fragments
    .toSorted((a, b) => b.score - a.score)
    .slice(0, style.fragments)
    .map((fragment) => ({ start: fragment.matches[0][0], end: fragment.matches.at(-1)![1], fragment }))
    .sort((a, b) => a.start - b.start);
  return best.map(({ start, end, fragment }, i) => {
    const spareWords = style.words - fragment.otherWords;
    if (spareWords <= 0) return best[i];
    const reach = Math.floor(spareWords / 2) * BYTES_PER_WORD;
    const first = Math.max(start - reach, best[i - 1]?.end ?? 0);
    const last = Math.min(end + reach, best[i + 1]?.start ?? text.length - 1);
    return { start: nextWord(text, first, start), end: nextWord(text, Math.max(last, end), end) + 1, fragment };
  });
}

/** The summary of a text without matches. */
export function openingOf(text: string, style: SummaryStyle): string {
  let end = Math.min(text.length, (style.words * style.fragments + 1) * BYTES_PER_WORD);
  while (end > 1 && !isSeparator(text, end - 1)) end--;
  while (end > 1 && isSeparator(text, end - 1) && text[end - 1] === ' ') end--;
  return text.slice(0, end);
}

/** Moves toward `limit`, out of the word that `at` may have cut, to the nearest byte of the next word. */
function nextWord(text: string, at: number, limit: number): number {
  const step = Math.sign(limit - at);
  for (const skipped of [false, true]) while (at !== limit && isSeparator(text, at) === skipped) at += step;
  return at;
}

const isSeparator = (text: string, at: number): boolean => SEPARATORS[text.charCodeAt(at)] === 1;
