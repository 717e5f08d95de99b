/**
 * The labels of all series. Each distinct label is stored once, and heads a list of the series that have it.
 *
 *   term     │ first link │ count │ "name,value" │                         a value has no comma
 *   series   ──▶ │ term │ series │ previous │ next │ term │ … │            one link per label
 *
 * The lists cover all databases, and also values that wait to be freed. A query checks each match against its key.
 */
import type { Engine } from '../../../keyspace/engine.js';
import { skipUntil } from '../../scanning.js';
import { getWord, setWord } from '../../search/index/blocks.js';
import { NameTable } from '../../search/index/name-table.js';
import { LABELS, LABEL_COUNT } from './layout.js';
import type { Series } from './series.js';

export type Label = readonly [name: string, value: string];

/** With null for `values`, any value of the label is a hit. */
export interface Matcher {
  readonly name: string;
  readonly values: readonly string[] | null;
  readonly wantsHit: boolean;
}

export const MAX_LABELS = 10_000;
export const isLabel = ([name, value]: Label): boolean =>
  name !== '' && value !== '' && skipUntil(value, 0, '(),') === value.length;

const [FIRST_LINK, COUNT, TERM_WORDS] = [0, 1, 2];
const [TERM, SERIES, PREVIOUS, NEXT] = [0, 1, 2, 3];
/** In the arena's units of 8 bytes. */
const LINK_LENGTH = 2;

export class LabelIndex {
  private terms: NameTable | null = null;

  constructor(private readonly engine: Engine) {}

  /** Call this after a reset of the arena. */
  forget(): void {
    this.terms = null;
  }

  of({ fields }: Series): Label[] {
    return this.termsOf(fields.block).map((term) => this.labelOf(term));
  }

  set({ arena, fields }: Series, labels: readonly Label[]): void {
    const block = labels.length === 0 ? 0 : arena.alloc(labels.length * LINK_LENGTH * 8);
    for (const [i, label] of labels.entries()) this.link(block + i * LINK_LENGTH, fields.block, label.join());
    for (let i = 0; i < fields.word(LABEL_COUNT); i++) this.unlink(fields.word(LABELS) + i * LINK_LENGTH);
    fields.own(LABELS, block);
    fields.setWord(LABEL_COUNT, labels.length);
    if (this.terms?.size !== 0) return;
    this.terms.free();
    this.terms = null;
  }

  /** A series' share of the terms that it uses, and of their slots in the hash table. */
  sharedBytes({ arena, fields }: Series): number {
    if (this.terms === null) return 0;
    const slot = this.terms.bucketBytes / this.terms.size;
    let bytes = 0;
    for (const term of this.termsOf(fields.block)) bytes += (arena.capacity(term) + slot) / getWord(arena, term, COUNT);
    return Math.round(bytes);
  }

  /** Visits the block of each matching series. One matcher must ask for values; the rarest such is walked. */
  find(matchers: readonly Matcher[], visit: (series: number) => void): void {
    const { arena } = this.engine;
    const tests = matchers.map(({ name, values, wantsHit }) => {
      const terms = new Set(values?.map((value) => this.terms?.find(`${name},${value}`) ?? 0));
      terms.delete(0);
      let cost = wantsHit && values !== null ? 0 : Number.POSITIVE_INFINITY;
      for (const term of terms) cost += getWord(arena, term, COUNT);
      const [only] = terms.size === 1 ? terms : [0];
      const isHit = (term: number): boolean =>
        only !== 0 ? term === only : values === null ? this.labelOf(term)[0] === name : terms.has(term);
      return { terms, cost, isHit, wantsHit };
    });
    const rarest = tests.reduce((a, b) => (b.cost < a.cost ? b : a));
    for (const term of rarest.terms)
      for (let link = getWord(arena, term, FIRST_LINK); link !== 0; link = getWord(arena, link, NEXT)) {
        const series = getWord(arena, link, SERIES);
        // A series may repeat a label's name, and is then reached more than once.
        if (this.firstLink(series, rarest.isHit) !== link) continue;
        if (tests.every((test) => test === rarest || (this.firstLink(series, test.isHit) !== 0) === test.wantsHit))
          visit(series);
      }
  }

  /** The first link of a series whose term is a hit, or 0. */
  private firstLink(series: number, isHit: (term: number) => boolean): number {
    const { arena } = this.engine;
    let link = getWord(arena, series, LABELS);
    for (let left = getWord(arena, series, LABEL_COUNT); left > 0; left--, link += LINK_LENGTH)
      if (isHit(getWord(arena, link, TERM))) return link;
    return 0;
  }

  private termsOf(series: number): number[] {
    const { arena } = this.engine;
    const terms: number[] = [];
    for (let i = 0; i < getWord(arena, series, LABEL_COUNT); i++)
      terms.push(getWord(arena, getWord(arena, series, LABELS) + i * LINK_LENGTH, TERM));
    return terms;
  }

  private labelOf(term: number): Label {
    const text = this.terms!.name(term);
    const comma = text.lastIndexOf(',');
    return [text.slice(0, comma), text.slice(comma + 1)];
  }

  private link(link: number, series: number, text: string): void {
    const { arena } = this.engine;
    this.terms ??= new NameTable(arena, TERM_WORDS, (this.engine.random() * 2 ** 32) | 0);
    const term = this.terms.find(text) || this.terms.add(text);
    const next = getWord(arena, term, FIRST_LINK);
    setWord(arena, link, TERM, term);
    setWord(arena, link, SERIES, series);
    setWord(arena, link, PREVIOUS, 0);
    setWord(arena, link, NEXT, next);
    if (next !== 0) setWord(arena, next, PREVIOUS, link);
    setWord(arena, term, FIRST_LINK, link);
    setWord(arena, term, COUNT, getWord(arena, term, COUNT) + 1);
  }

  private unlink(link: number): void {
    const { arena } = this.engine;
    const [term, previous, next] = [TERM, PREVIOUS, NEXT].map((field) => getWord(arena, link, field));
    if (next !== 0) setWord(arena, next, PREVIOUS, previous);
    if (previous !== 0) setWord(arena, previous, NEXT, next);
    else setWord(arena, term, FIRST_LINK, next);
    setWord(arena, term, COUNT, getWord(arena, term, COUNT) - 1);
    if (previous === 0 && next === 0) this.terms!.remove(term);
  }
}
