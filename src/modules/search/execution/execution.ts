/**
 * Builds the iterators of a query. Their shape affects scores, so it depends only on the counts of `IndexView.share`:
 * a shard builds the same tree as one server with all the data.
 */
import { fail, orFail } from '../arguments.js';
import type { SearchIndex } from '../index/search-index.js';
import type { TermDictionary } from '../index/term-dictionary.js';
import {
  childrenOf,
  type GeoNode,
  type GroupNode,
  type KnnNode,
  type QueryNode,
  type ShapeNode,
  type TagNode,
  type VectorRangeNode,
} from '../query/ast.js';
import type { Search } from '../search.js';
import { parseShape } from '../shapes/wkt.js';
import { IndexView } from './index-view.js';
import { type DocumentIterator, END } from './iterator.js';
import { AllIterator, EmptyIterator, type FieldFilter, SetIterator, TermIterator } from './leaves.js';
import { Intersection, Negation, Optional, Union } from './operators.js';
import { expandPattern, type Pattern } from './patterns.js';
import { prepareQuery, type QueryOptions } from './query-options.js';
import { inCircle, RangeIterator } from './ranges.js';
import type { Scope, Statistics } from './scope.js';
import { NormalizedScorer, Scorer } from './scorer.js';

/** About the heap that a term's iterator takes. */
const ITERATOR_BYTES = 400;
const MAX_K = 2 ** 58;

/** The distance of each document that a vector query found. */
export type Distances = ReadonlyMap<number, number>;

export class Execution {
  readonly view: IndexView;
  readonly query: QueryNode;
  /** By the names under which the query yields them. Filled by `iterator`. */
  readonly distances = new Map<string, Distances>();
  private neighbors: Map<QueryNode, Distances> | null = null;

  constructor(
    search: Search,
    readonly index: SearchIndex,
    readonly options: QueryOptions,
    scope: Scope,
  ) {
    this.query = prepareQuery(search, index, options);
    search.profiler?.parsed();
    this.view = new IndexView(search, index, scope, this.query);
  }

  /** Returns a new iterator over the matches. It may yield hidden documents, which `next` skips. */
  iterator(): DocumentIterator {
    const { query } = this;
    const root = (query.kind === 'knn' ? this.nearest(query) : this.filter(query)) ?? new EmptyIterator();
    if (this.distances.size > 0) this.dropUnmatchedDistances(query);
    this.view.search.profiler?.watch(root);
    return root;
  }

  next(root: DocumentIterator): number {
    const { view } = this;
    let { doc } = root;
    do {
      view.budget.spend(1);
      doc = root.seek(doc + 1);
    } while (doc !== END && !view.shows(doc));
    return doc;
  }

  scorer(): Scorer {
    const { scorer, payload, tanhFactor } = this.options;
    const { statistics } = this.view;
    if (scorer === 'BM25STD.TANH') return new NormalizedScorer(this.index, statistics, 'TANH', tanhFactor);
    if (scorer !== 'BM25STD.NORM') return new Scorer(scorer, this.index, statistics, payload);
    const best = (statistics.bestScore ?? this.bestScore()) || 1;
    return new NormalizedScorer(this.index, statistics, 'NORM', best);
  }

  /** KNN is left out, because a shard does not know which of its neighbors remain. */
  private bestScore(): number {
    const root = this.filter(this.query.kind === 'knn' ? this.query.filter : this.query);
    const scorer = new Scorer('BM25STD', this.index, this.view.statistics, null);
    let best = 0;
    while (root !== null && this.next(root) !== END) best = Math.max(best, scorer.score(root, root.doc));
    return best;
  }

  /** This server's share of the query's statistics. With the sums in the scope, only `bestScore` counts. */
  statistics(): Statistics {
    this.view.isRecording = true;
    const node = this.query.kind === 'knn' ? this.query.filter : this.query;
    // The terms count also on a shard that has none of INKEYS.
    if (this.filter(node) === null && node !== null && this.options.inKeys !== null) this.build(node);
    const { documents, totalLength, frequencies } = this.view;
    if (this.options.scorer !== 'BM25STD.NORM') return { documents, totalLength, frequencies };
    return {
      documents,
      totalLength,
      frequencies,
      bestScore: this.view.statistics === this.view ? 0 : this.bestScore(),
    };
  }

  /** The whole query but for KNN, with INKEYS. */
  private filter(node: QueryNode | null): DocumentIterator | null {
    const { inKeys } = this.options;
    if (inKeys === null) return node === null ? this.all() : this.build(node);
    const docs = inKeys.map((key) => this.index.documents.find(key)).filter((doc) => doc !== 0);
    const keys = this.set('ID-LIST', '', docs, 0);
    if (node === null || keys === null) return keys;
    if (node.kind === 'intersect' || node.kind === 'exact') return this.intersection(node, [keys]);
    return new Intersection([keys, this.build(node) ?? new EmptyIterator()], -1, false, this.view.budget);
  }

  /** Returns null if the node is known to match nothing. */
  private build(node: QueryNode): DocumentIterator | null {
    const { index, view } = this;
    switch (node.kind) {
      case 'term':
        return weighted(this.word(node.text, this.fieldFilter(node)), node.weight);
      case 'prefix':
      case 'suffix':
      case 'infix':
      case 'wildcard':
      case 'fuzzy':
        return weighted(this.pattern(index.terms, node, this.fieldFilter(node)), node.weight);
      case 'intersect':
      case 'exact':
        return this.intersection(node, []);
      case 'union':
        return this.union(
          node.children.map((child) => this.build(child)),
          'UNION',
          node.weight,
        );
      case 'not':
        return weighted(
          new Negation(this.build(node.child) ?? new EmptyIterator(), this.all(), view.budget),
          node.weight,
        );
      case 'optional':
        return new Optional(this.build(node.child) ?? new EmptyIterator(), this.all(), 'OPTIONAL').reweigh(node.weight);
      case 'tag':
        return this.tags(node);
      case 'numeric': {
        const target = index.field(node.field);
        const set =
          target?.field.type === 'NUMERIC' && target.numbers ? new RangeIterator(view, target.numbers, node) : null;
        return set?.estimate ? set : null;
      }
      case 'geo':
        return this.circle(node);
      case 'shape':
        return this.shape(node);
      case 'missing':
        return this.term(index.missing, node.field, null);
      case 'knn':
        return this.nearest(node);
      case 'vector-range':
        return this.set(
          'METRIC - VECTOR DISTANCE',
          `${node.field} ${node.radius} ${node.parameter}`,
          [...this.vectors(node).keys()],
          0,
        );
      case 'all':
        return this.all();
      case 'empty':
        return null;
      default:
        return node satisfies never;
    }
  }

  private all(): AllIterator {
    return new AllIterator(this.index, this.view.statistics.documents);
  }

  private fieldFilter({ fields }: QueryNode): FieldFilter {
    if (fields === null || this.index.definition.noFields) return null;
    const filter: boolean[] = [];
    for (const { field } of this.index.fields) if (field.type === 'TEXT') filter.push(fields.includes(field.name));
    return filter.includes(false) ? filter : null;
  }

  /** A word that occurs only in other fields counts as unknown. */
  private word(text: string, fields: FieldFilter): TermIterator | null {
    const probe = this.term(this.index.terms, text, fields);
    if (probe === null || fields === null) return probe;
    const found = this.view.share(`${fields.join()} ${text}`, Number(this.next(probe) !== END));
    return found === 0 ? null : this.term(this.index.terms, text, fields);
  }

  private term(dictionary: TermDictionary, text: string, fields: FieldFilter): TermIterator | null {
    const { index, view } = this;
    const term = dictionary.names.find(text);
    const frequency = view.share(`${dictionary.id}:${text}`, view.frequency(term));
    if (frequency === 0) return null;
    view.budget.allocate(ITERATOR_BYTES);
    const type = dictionary === index.terms ? 'TEXT' : dictionary === index.missing ? 'MISSING' : 'TAG';
    const iterator = new TermIterator(index, type, text, term, frequency);
    iterator.fields = fields;
    if (fields !== null) view.budget.spend(frequency >> 2); // one seek may skip all postings
    return iterator;
  }

  private pattern(dictionary: TermDictionary, pattern: Pattern, fields: FieldFilter): DocumentIterator | null {
    const { view } = this;
    const texts = expandPattern(view, dictionary, pattern, this.options.warnings);
    const name = `${pattern.kind.toUpperCase()} - ${pattern.text}`;
    const union = new Union(
      texts.map((text) => this.term(dictionary, text, fields)!),
      name,
      true,
      view.budget,
    );
    const count =
      view.statistics === view
        ? union.estimate
        : texts.reduce((sum, text) => sum + view.frequency(dictionary.names.find(text)), 0);
    union.estimate = view.share(`${dictionary.id} ${pattern.distance} ${name}`, count);
    return union.estimate === 0 ? null : union;
  }

  private intersection(node: GroupNode, first: DocumentIterator[]): DocumentIterator | null {
    if (first.length + node.children.length === 1) return first[0] ?? this.build(node.children[0]);
    const children = first.concat(node.children.map((child) => this.build(child) ?? new EmptyIterator()));
    if (children.length === 0) return null;
    const inOrder = node.kind === 'exact' || node.inOrder || this.options.inOrder;
    const slop = node.kind === 'exact' ? 0 : node.slop >= 0 ? node.slop : this.options.slop;
    return weighted(
      new Intersection(children, slop < 0 && inOrder ? END : slop, inOrder, this.view.budget),
      node.weight,
    );
  }

  private union(parts: (DocumentIterator | null)[], name: string, weight: number): DocumentIterator | null {
    const children = parts.filter((child) => child !== null);
    if (children.length === 0) return null;
    const isSingle = (name === 'TAG' ? parts : children).length === 1;
    return weighted(isSingle ? children[0] : new Union(children, name, false, this.view.budget), weight);
  }

  private tags(node: TagNode): DocumentIterator | null {
    const tags = this.index.field(node.field)?.tags;
    if (!tags) return null;
    const parts = node.values.map(({ kind, text }) =>
      kind === 'term' ? this.term(tags, text, null) : this.pattern(tags, { kind, text }, null),
    );
    return this.union(parts, 'TAG', node.weight);
  }

  private circle(node: GeoNode): DocumentIterator | null {
    const target = this.index.field(node.field);
    if (target?.field.type !== 'GEO' || target.numbers === null) return null;
    const term = `${node.field} ${node.longitude},${node.latitude} ${node.radius} ${node.unit}`;
    return this.set('GEO', term, inCircle(this.view, target.numbers, node), 1);
  }

  private shape(node: ShapeNode): DocumentIterator | null {
    const target = this.index.field(node.field);
    if (target?.field.type !== 'GEOSHAPE' || target.shapes === null) return null;
    const shape = parseShape(node.wkt, target.field.coordinates);
    if (typeof shape === 'string') fail(`Error querying geoshape index: ${shape}`);
    const docs = target.shapes.find(node.relation, shape, () => this.view.budget.checkTime());
    return this.set('GEOSHAPE', `${node.field} ${node.relation} ${node.wkt}`, docs, 0);
  }

  private set(type: string, term: string, docs: readonly number[], frequency: number): SetIterator | null {
    const { view } = this;
    const visible = view.hidden === null ? docs : docs.filter((doc) => view.shows(doc));
    const set = new SetIterator({ type, term }, visible.length, this.index.documents.limit);
    view.budget.allocate(set.bytes);
    for (const doc of visible) set.add(doc);
    set.frequency = frequency;
    set.estimate = view.share(`${type} ${term}`, visible.length);
    return set.estimate === 0 ? null : set;
  }

  private nearest(node: KnnNode): DocumentIterator | null {
    const set = this.set('VECTOR', node.field, [...this.vectors(node).keys()], 0);
    if (set === null || node.filter === null) return set;
    return new Optional(this.filter(node.filter) ?? new EmptyIterator(), set, 'VECTOR');
  }

  /** Runs a vector query, once for all iterators. */
  private vectors(node: KnnNode | VectorRangeNode): Distances {
    this.neighbors ??= new Map();
    const known = this.neighbors.get(node);
    if (known !== undefined) return known;
    const found = new Map<number, number>();
    this.neighbors.set(node, found);
    // The distance of KNN comes before those of its filter.
    const name = node.distanceName;
    const isRepeated = name !== null && this.distances.has(name);
    if (name !== null) this.distances.set(name, found);
    this.findVectors(node, found);
    if (name !== null && this.index.field(name) !== undefined) fail(`Property \`${name}\` already exists in schema`);
    if (isRepeated) fail(`Property \`${name}\` specified more than once`);
    return found;
  }

  /** In `(range other) | third`, a document that matches only `third` has no distance, even if it is in the range. */
  private dropUnmatchedDistances(node: QueryNode): void {
    for (const child of childrenOf(node)) {
      this.dropUnmatchedDistances(child);
      if (node.kind !== 'union' && node.kind !== 'optional') continue;
      const names = child.kind === 'intersect' ? distanceNamesIn(child).filter((name) => this.distances.has(name)) : [];
      if (names.length === 0) continue;
      const branch = this.build(child);
      const docs: number[] = [];
      while (branch !== null && this.next(branch) !== END) docs.push(branch.doc);
      for (const name of names) {
        const all = this.distances.get(name)!;
        this.distances.set(name, new Map(docs.filter((doc) => all.has(doc)).map((doc) => [doc, all.get(doc)!])));
      }
    }
  }

  private findVectors(node: KnnNode | VectorRangeNode, found: Map<number, number>): void {
    const { view } = this;
    if (node.kind === 'knn' && node.k > MAX_K && view.search.context.engine.profile.searchVectorErrors8)
      fail(`SEARCH_LIMIT_OVER KNN K parameter is too large. It must not exceed ${BigInt(MAX_K)}`);
    const vectors = this.index.field(node.field)?.vectors;
    if (!vectors) return;
    const query = {
      vector: Buffer.from(node.blob, 'latin1'),
      attributes: node.attributes,
      candidates: node.kind === 'knn' ? this.candidates(node) : null,
      accepts: view.hidden === null ? null : (doc: number) => view.shows(doc),
      checkTime: () => view.budget.checkTime(),
      claimHits: (count: number) => view.budget.claimArray(6 * count), // a hit takes as much as six elements
    };
    const { docs, distances } = orFail(
      node.kind === 'knn' ? vectors.nearest(query, node.k) : vectors.within(query, node.radius),
    );
    view.budget.allocate(docs.length * 64);
    const order = docs.map((_, i) => i);
    if (node.kind === 'knn' && docs.length > node.k) {
      order.sort((a, b) => distances[a] - distances[b] || view.compareTies(docs[a], docs[b])).length = node.k;
    }
    for (const i of order) found.set(docs[i], distances[i]);
  }

  private candidates({ filter }: KnnNode): number[] | null {
    if (filter === null && this.options.inKeys === null) return null;
    const root = this.filter(filter);
    const docs: number[] = [];
    while (root !== null && this.next(root) !== END) docs.push(root.doc);
    return docs;
  }
}

function distanceNamesIn(node: QueryNode): string[] {
  if (node.kind !== 'vector-range') return childrenOf(node).flatMap(distanceNamesIn);
  return node.distanceName === null ? [] : [node.distanceName];
}

function weighted(iterator: DocumentIterator | null, weight: number): DocumentIterator | null {
  if (iterator !== null) iterator.weight *= weight;
  return iterator;
}
