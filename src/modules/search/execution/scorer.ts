/** The scoring functions, and their wording for EXPLAINSCORE. HOT path (benchmark: search). */
import type { SearchIndex } from '../index/search-index.js';
import type { DocumentIterator } from './iterator.js';
import type { Statistics } from './scope.js';

export const SCORERS = [
  'TFIDF',
  'TFIDF.DOCNORM',
  'BM25',
  'BM25STD',
  'BM25STD.NORM',
  'BM25STD.TANH',
  'DISMAX',
  'DOCSCORE',
  'HAMMING',
] as const;
export type ScorerName = (typeof SCORERS)[number];
export type Explanation = string | readonly [string, readonly Explanation[]];

/** Scores equal those of Redis to the last digit only with these constants in single precision. */
const K1 = Math.fround(1.2);
const K1_PLUS_1 = Math.fround(K1 + 1);
const B = 0.5;
/** That of BM25STD in Search 8. */
const REVISED_B = 0.75;
/** Covers the effect of adding the same shares in another order. */
const ROUNDING_MARGIN = 1e-9;

/** Like C's %.2f, which rounds exact halves to even. */
function fixed(x: number): string {
  return (x % 0.5 === 0.125 ? x - 0.001 : x).toFixed(2);
}

export class Scorer {
  /** The document that is being scored. */
  doc = 0;
  /** Whether `bound` applies. */
  readonly isSum: boolean;
  /** The formulas and the wording are those of Search 8. */
  readonly isRevised: boolean;
  private readonly b: number;
  private readonly averageLength: number;
  readonly isTfidf: boolean;
  private readonly scores: Float32Array;
  /** The largest frequency of each document for TFIDF, and otherwise its length. */
  private readonly norms: Int32Array;

  /** `name` must be an element of SCORERS, not a copy, so that comparisons are fast. */
  constructor(
    readonly name: ScorerName,
    private readonly index: SearchIndex,
    private readonly statistics: Statistics,
    private readonly payload: string | null,
  ) {
    this.isRevised = index.context.engine.profile.searchRevisedScores;
    this.b = this.isRevised ? REVISED_B : B;
    this.averageLength = statistics.totalLength / statistics.documents;
    this.isTfidf = name === 'TFIDF' || name === 'TFIDF.DOCNORM';
    this.isSum = this.isTfidf || name === 'BM25' || name === 'BM25STD';
    this.scores = index.documents.scores.values;
    this.norms = (name === 'TFIDF' ? index.documents.norms : index.documents.lengths).values;
  }

  /** The score of `doc`, which is the current match of `root`. It is never NaN, which has no order. */
  score(root: DocumentIterator, doc: number): number {
    this.doc = doc;
    const { name } = this;
    if (name === 'DOCSCORE') return this.scores[doc];
    if (name === 'HAMMING') return 1 / (1 + this.differingBits());
    const words = root.score(this);
    if (name === 'DISMAX') return words || 0;
    const score = words * this.scores[doc];
    if (name === 'BM25STD') return score || 0;
    if (this.hasNoNorm()) return 0;
    return (this.isTfidf ? score / this.norms[doc] : score) / root.spread() || 0;
  }

  private hasNoNorm(): boolean {
    return this.isTfidf && this.norms[this.doc] === 0 && this.isRevised;
  }

  /** At least the score of a document whose terms' shares add up to `sum`. Those of TFIDF are exact integers. */
  bound(doc: number, sum: number): number {
    const score = Math.abs(sum * this.scores[doc]);
    return this.isTfidf ? score / this.norms[doc] : score * (1 + ROUNDING_MARGIN);
  }

  idf(frequency: number): number {
    const { documents } = this.statistics;
    if (this.name !== 'BM25STD') return 31 - Math.clz32(1 + (documents + 1) / frequency);
    const odds = (documents - frequency + 0.5) / (frequency + 0.5);
    return Math.log(this.isRevised ? 1 + odds : Math.fround(1 + Math.fround(odds)));
  }

  term(weight: number, frequency: number, idf: number): number {
    if (this.isTfidf) return weight * frequency * idf;
    if (this.name === 'DISMAX') return weight * frequency;
    const { b, averageLength } = this;
    if (this.name === 'BM25')
      return ((this.isRevised ? weight : 1) * idf * frequency) / (frequency + K1 * (1 - B + B * averageLength));
    // Without any text in the index, Search 8 ranks all matches alike.
    if (averageLength === 0 && this.isRevised) return 0;
    const length = averageLength > 0 ? (b * this.norms[this.doc]) / averageLength : b;
    return (weight * idf * frequency * K1_PLUS_1) / (frequency + K1 * (1 - b + length));
  }

  /** The share of a condition that is not a term, such as a range. */
  constant(weight: number, frequency: number): number {
    if (this.name === 'BM25STD') return 0;
    return this.name === 'BM25' ? this.term(1, frequency, weight) : weight * frequency;
  }

  /** The share of `*` or of a missing field. */
  wildcard(weight: number): number {
    return this.name === 'BM25STD' ? this.term(weight, 1, 1) : this.constant(weight, 1);
  }

  explain(root: DocumentIterator): Explanation {
    const doc = (this.doc = root.doc);
    if (this.name === 'DOCSCORE') return `Document's score is ${fixed(this.scores[doc])}`;
    if (this.name === 'DISMAX') return root.explain(this);
    if (this.name === 'HAMMING') {
      const bits = this.differingBits();
      if (!Number.isFinite(bits)) return 'Payloads provided to scorer vary in length';
      return `String length is ${this.payload?.length}. Bit count is ${bits}. Result is (1 / count + 1) = ${fixed(1 / (1 + bits))}`;
    }
    if (this.isTfidf && this.scores[doc] === 0) return 'Document score is 0';
    if (this.hasNoNorm()) return `Document ${this.name === 'TFIDF' ? 'max frequency' : 'length'} is 0`;
    const family = this.isTfidf ? 'TFIDF' : 'BM25';
    const words = `words ${family} ${fixed(root.score(this))} * document score ${fixed(this.scores[doc])}`;
    const norm = this.isTfidf ? ` / norm ${this.norms[doc]}` : '';
    const slop = this.name === 'BM25STD' ? '' : ` / slop ${root.spread()}`;
    return [`Final ${family} : ${words}${norm}${slop}`, [root.explain(this)]];
  }

  explainTerm(text: string, weight: number, frequency: number, idf: number): string {
    const score = fixed(this.term(weight, frequency, idf));
    if (this.isTfidf) return `(TFIDF ${score} = Weight ${fixed(weight)} * TF ${frequency} * IDF ${fixed(idf)})`;
    if (this.name === 'DISMAX') return this.explainConstant(weight, frequency);
    const showsWeight = this.isRevised || (weight !== 1 && this.name === 'BM25STD');
    const factors = `${showsWeight ? `Weight ${fixed(weight)} * ` : ''}IDF ${fixed(idf)}`;
    if (this.name === 'BM25') return `(${score} = ${factors} * ${this.explainSaturation(frequency)})`;
    const f = `F ${fixed(frequency)}`;
    const lengths = `Doc Len ${this.norms[this.doc]} / Average Doc Len ${fixed(this.averageLength)}`;
    return `${text}: (${score} = ${factors} * (${f} * (k1 1.2 + 1)) / (${f} + k1 1.2 * (1 - b ${this.b} + b ${this.b} * ${lengths})))`;
  }

  explainConstant(weight: number, frequency: number): string {
    const product = `${fixed(this.constant(weight, frequency))} = Weight ${fixed(weight)} *`;
    if (this.isTfidf) return `(TFIDF ${product} Frequency ${frequency})`;
    if (this.name === 'DISMAX') return `DISMAX ${product} Frequency ${frequency}`;
    if (this.name === 'BM25STD') return 'Irrelevant token -> score is 0';
    return frequency === 0 ? 'Frequency 0 -> value 0' : `(${product} ${this.explainSaturation(frequency)})`;
  }

  explainWildcard(weight: number): string {
    const isTerm = this.name === 'BM25STD' && weight !== 0;
    return isTerm ? this.explainTerm('*', weight, 1, 1) : this.explainConstant(weight, 1);
  }

  explainGroup(weight: number, total: number): string {
    if (this.name === 'DISMAX')
      return `${fixed(weight * total)} = Weight ${fixed(weight)} * children DISMAX ${fixed(total)}`;
    return `(Weight ${fixed(weight)} * ${this.isTfidf ? 'total children TFIDF' : 'children BM25'} ${fixed(total)})`;
  }

  private explainSaturation(frequency: number): string {
    return `F ${frequency} / (F ${frequency} + k1 1.2 * (1 - b 0.5 + b 0.5 * Average Len ${fixed(this.averageLength)}))`;
  }

  /** Infinity if the payloads cannot be compared. */
  private differingBits(): number {
    const own = this.index.payload(this.doc);
    if (!own || own.length !== this.payload?.length) return Number.POSITIVE_INFINITY;
    let count = 0;
    for (let i = 0; i < own.length; i++) {
      for (let bits = own.charCodeAt(i) ^ this.payload.charCodeAt(i); bits !== 0; bits &= bits - 1) count++;
    }
    return count;
  }
}

/** BM25STD.NORM and BM25STD.TANH, which map the scores of BM25STD to the range from 0 to 1. */
export class NormalizedScorer extends Scorer {
  override readonly isSum = false;

  /** `divisor` is the best score for NORM, and the stretch factor for TANH. */
  constructor(
    index: SearchIndex,
    statistics: Statistics,
    private readonly method: 'NORM' | 'TANH',
    private readonly divisor: number,
  ) {
    super('BM25STD', index, statistics, null);
  }

  override score(root: DocumentIterator, doc: number): number {
    const score = super.score(root, doc);
    return (this.method === 'NORM' ? score / this.divisor : Math.tanh(score / this.divisor)) || 0;
  }

  override explain(root: DocumentIterator): Explanation {
    const { divisor } = this;
    const original = fixed(super.score(root, root.doc));
    if (this.method === 'TANH')
      return [
        `Final Normalized BM25 : tanh(stretch factor 1/${divisor} * Final BM25 ${original})`,
        [super.explain(root)],
      ];
    const quotient = `Original Score: ${original} / Max Score: ${fixed(divisor)}`;
    return [`Final BM25STD.NORM: ${fixed(this.score(root, root.doc))} = ${quotient}`, [root.explain(this)]];
  }
}
