/** Finds corrections for the words of a query. The counts of several shards add up to those of one server. */
import { EditDistance } from '../execution/edit-distance.js';
import type { IndexView } from '../execution/index-view.js';
import { END } from '../execution/iterator.js';
import { TermIterator } from '../execution/leaves.js';
import { EXPANSION_MARKERS, expandPattern } from '../execution/patterns.js';
import type { Budget } from '../execution/scope.js';
import type { TermNode } from '../query/ast.js';
import { foldCase } from '../text/case.js';

export interface SpellingPlan {
  readonly words: readonly TermNode[];
  readonly distance: number;
  /** Dictionaries with further corrections, and with words that count as correct. */
  readonly included: readonly ReadonlySet<string>[];
  readonly excluded: readonly ReadonlySet<string>[];
}

export interface CheckedWord {
  readonly word: string;
  readonly isIndexed: boolean;
  /** The number of documents that have each correction. */
  readonly corrections: ReadonlyMap<string, number>;
}

export function checkSpelling(view: IndexView, { words, distance, included, excluded }: SpellingPlan): CheckedWord[] {
  const { budget } = view;
  const { terms } = view.index;
  return words.flatMap(({ text, fields }) => {
    const corrections = new Map<string, number>();
    const checked = { word: text, isIndexed: view.frequency(terms.names.find(text)) > 0, corrections };
    if (checked.isIndexed) return [checked];
    if (nearWords(excluded, text, 0, budget).length > 0) return [];
    for (const word of nearWords(included, text, distance, budget)) corrections.set(word, 0);
    for (const word of expandPattern(view, terms, { kind: 'fuzzy', text, distance })) {
      const term = terms.names.find(word);
      if (word !== '' && !EXPANSION_MARKERS.includes(word[0]) && isInFields(view, term, fields))
        corrections.set(word, view.frequency(term));
    }
    return [checked];
  });
}

function nearWords(
  dictionaries: readonly ReadonlySet<string>[],
  text: string,
  distance: number,
  budget: Budget,
): string[] {
  const measure = new EditDistance(text, distance);
  const found: string[] = [];
  for (const dictionary of dictionaries)
    for (const word of dictionary) {
      budget.spend(word.length * (1 + (text.length >> 4)));
      const folded = Buffer.from(foldCase(word), 'latin1');
      if (!measure.isNear(folded, 0, folded.length)) continue;
      budget.allocate(word.length);
      found.push(word);
    }
  return found;
}

function isInFields(view: IndexView, term: number, fields: readonly string[] | null): boolean {
  const { index } = view;
  if (fields === null) return true;
  const postings = new TermIterator(index, 'TEXT', '', term, 0);
  postings.fields = index.definition.fields
    .filter(({ type }) => type === 'TEXT')
    .map(({ name }) => fields.includes(name));
  view.budget.spend(index.terms.frequency(term));
  for (let doc = postings.seek(0); doc !== END; doc = postings.seek(doc + 1)) if (view.shows(doc)) return true;
  return false;
}
