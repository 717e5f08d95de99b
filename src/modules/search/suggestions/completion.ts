/**
 * Finds the best suggestions for a prefix.
 *
 *   rank = score × e^(−2 × edits) / √(1 + |characters of the suggestion − bytes of the prefix|)
 *
 * A suggestion that equals the lower-case prefix has the score 2^31. Equal ranks are in alphabetical order.
 */
import { HeapFullError } from '../../../keyspace/memory/segment-pool.js';
import { foldCase } from '../text/case.js';
import {
  BEST,
  CHARACTERS,
  FEWEST,
  foldedCharacters,
  LEFT,
  RIGHT,
  ROOT,
  SCORE,
  type SuggestionTrees,
} from './suggestion-trees.js';

const EXACT_SCORE = 2 ** 31;
const EDIT_FACTOR = Math.exp(-2);
const COMPLETIONS_PER_CHECK = 256;
/** What growing and sorting the list takes for each completion. */
const SORT_BYTES = 32;

export interface Completion {
  readonly node: number;
  readonly key: string;
  readonly rank: number;
}

export class Completer {
  private readonly found: Completion[] = [];
  /** The last of `max` completions that are known. Only better ones matter. */
  private worst: Completion | null = null;
  private readonly characters: readonly string[];
  private readonly folded: string;
  private readonly exact: number;

  constructor(
    private readonly trees: SuggestionTrees,
    private readonly r: number,
    private readonly prefix: string,
    private readonly max: number,
    private readonly hasHeap: (bytes: number) => boolean,
  ) {
    this.characters = foldedCharacters(prefix);
    this.folded = this.characters.join('');
    this.exact = trees.find(r, foldCase(prefix));
  }

  run(isFuzzy: boolean): Completion[] {
    const { trees, exact } = this;
    const root = trees.word(this.r, ROOT);
    if (exact !== 0) this.offer(exact, EXACT_SCORE, 1);
    this.visit(root, this.folded, 1, '');
    if (isFuzzy) for (const prefix of this.editedPrefixes()) this.visit(root, prefix, EDIT_FACTOR, '');
    this.keepBest();
    return this.found;
  }

  /** Offers the nodes of a subtree that start with `prefix`. `after` is less than all its keys. */
  private visit(node: number, prefix: string, factor: number, after: string): void {
    const { trees } = this;
    if (node === 0 || this.isHopeless(node, factor, after)) return;
    const order = trees.comparePrefix(node, prefix);
    if (order >= 0) this.visit(trees.word(node, LEFT), prefix, factor, after);
    const isOffered = factor === 1 ? node === this.exact : trees.comparePrefix(node, this.folded) === 0;
    if (order === 0 && !isOffered) this.offer(node, trees.float(node, SCORE), factor);
    if (order <= 0) this.visit(trees.word(node, RIGHT), prefix, factor, order === 0 ? trees.key(node) : after);
  }

  private isHopeless(node: number, factor: number, after: string): boolean {
    const { trees, worst } = this;
    if (worst === null) return false;
    const characters = Math.max(trees.word(node, FEWEST), this.prefix.length);
    const bound = this.rankOf(Math.max(0, trees.float(node, BEST)), factor, characters);
    return bound < worst.rank || (bound === worst.rank && after >= worst.key);
  }

  private rankOf(score: number, factor: number, characters: number): number {
    return Math.fround(Math.fround(score * factor) / Math.sqrt(1 + Math.abs(characters - this.prefix.length)));
  }

  private offer(node: number, score: number, factor: number): void {
    const rank = this.rankOf(score, factor, this.trees.word(node, CHARACTERS));
    if (this.worst !== null && rank < this.worst.rank) return;
    const count = this.found.push({ node, key: this.trees.key(node), rank });
    if (count % COMPLETIONS_PER_CHECK === 0 && !this.hasHeap(count * SORT_BYTES))
      throw new HeapFullError('the JavaScript heap has no room for so many suggestions; lower MAX');
    if (count >= 2 * this.max) this.keepBest();
  }

  private keepBest(): void {
    this.found.sort((a, b) => b.rank - a.rank || (a.key < b.key ? -1 : 1)).splice(this.max);
    this.worst = this.found[this.max - 1] ?? null;
  }

  /** The prefixes that are one edit away. None starts with another, so no suggestion is found twice. */
  private editedPrefixes(): string[] {
    const edited: string[] = [];
    let head = '';
    for (const character of this.characters) {
      const tail = this.folded.slice(head.length + character.length);
      edited.push(head + tail);
      for (const next of this.charactersAfter(head)) edited.push(head + next + tail, head + next + character + tail);
      head += character;
    }
    const distinct: string[] = [];
    for (const prefix of edited.sort())
      if (distinct.length === 0 || !prefix.startsWith(distinct[distinct.length - 1])) distinct.push(prefix);
    return distinct;
  }

  /** The characters that follow `head` in some suggestion. */
  private *charactersAfter(head: string): Generator<string> {
    const { trees, r } = this;
    for (let node = trees.seek(r, `${head}\x01`); node !== 0 && trees.comparePrefix(node, head) === 0; ) {
      const key = trees.key(node);
      let end = head.length + 1;
      while ((key.charCodeAt(end) & 0xc0) === 0x80) end++;
      const character = key.slice(head.length, end);
      yield character;
      node = trees.seek(r, `${head}${character}\xff`);
    }
  }
}
