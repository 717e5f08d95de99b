/** Runs a query for FT.AGGREGATE. */
import type { Slice } from '../../../base/slice.js';
import type { Value } from '../expression/value.js';
import type { SearchIndex } from '../index/search-index.js';
import { childrenOf, type QueryNode } from '../query/ast.js';
import type { Search } from '../search.js';
import { Execution } from './execution.js';
import { type DocumentIterator, END } from './iterator.js';
import { Loader } from './loader.js';
import type { QueryOptions } from './query-options.js';
import type { FieldReader, RowSource } from './row-source.js';
import type { Scope } from './scope.js';

const STEPS_PER_ROW = 8;

export function openRows(search: Search, index: SearchIndex, options: QueryOptions, scope: Scope): RowSource {
  const execution = new Execution(search, index, options, scope);
  const root = execution.iterator();
  search.profiler?.expect('Index');
  return new Rows(execution, () => matchesOf(execution, root));
}

/** The rows of chosen documents. Only those that match the query have a score and matched terms. */
export function rowsOf(execution: Execution, docs: readonly number[]): RowSource {
  return new Rows(execution, () => Int32Array.from(docs));
}

/**
 * The rows of those keys that still match, in the order of `keys`. The query need not run if the index has had no write
 * since `matchedAtWrite`. The user's permissions were checked when the keys were listed.
 */
export function rowsOfKeys(
  search: Search,
  index: SearchIndex,
  options: QueryOptions,
  scope: Scope,
  keys: readonly string[],
  matchedAtWrite: number | null,
): RowSource {
  const execution = new Execution(search, index, options, { ...scope, mayRead: null });
  const docs = keys.map((key) => index.documents.find(key)).filter((doc) => doc !== 0 && execution.view.shows(doc));
  if (index.writes === matchedAtWrite) return rowsOf(execution, docs);
  const root = execution.iterator();
  const matches = new Set<number>();
  for (const doc of Int32Array.from(docs).sort())
    if ((root.doc < doc ? root.seek(doc) : root.doc) === doc) matches.add(doc);
  return rowsOf(
    execution,
    docs.filter((doc) => matches.has(doc)),
  );
}

function matchesOf({ view, query, distances }: Execution, root: DocumentIterator): Int32Array {
  let docs = new Int32Array(Math.max(16, Math.min(root.estimate, view.index.documents.size)));
  let count = 0;
  // Until documents are updated or deleted, their numbers are in the order of indexing.
  let isSorted = true;
  for (let doc = root.seek(1), seen = 0; doc !== END; doc = root.seek(doc + 1)) {
    if ((++seen & 63) === 0) view.budget.spend(64);
    if (!view.shows(doc)) continue;
    if (count === docs.length) docs = doubled(docs);
    if (isSorted && count > 0) isSorted = view.compareTies(docs[count - 1], doc) < 0;
    docs[count++] = doc;
  }
  docs = docs.subarray(0, count);
  const nearest = query.kind === 'knn' ? distances.get(query.distanceName!) : undefined;
  if (nearest !== undefined || !isSorted) {
    view.budget.claimArray(count);
    // The sort of a plain array takes linear time for the long ordered runs that are usual here.
    const sorted = Array.from(docs).sort((a, b) => {
      view.budget.spend(1);
      return (nearest && nearest.get(a)! - nearest.get(b)!) || view.compareTies(a, b);
    });
    docs.set(sorted);
  }
  view.search.profiler?.stage('Index', count);
  return docs;
}

function doubled(docs: Int32Array): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(2 * docs.length);
  larger.set(docs);
  return larger;
}

const hasVectors = (node: QueryNode): boolean =>
  node.kind === 'knn' || node.kind === 'vector-range' || childrenOf(node).some(hasVectors);

class Rows implements RowSource {
  readonly distanceNames: readonly string[];
  private readonly values: Loader;
  private at = -1;
  private doc = 0;
  /** Computed on first use. */
  private docs: Int32Array | null = null;
  private scores: Map<number, number> | null = null;
  private terms: Map<number, string[]> | null = null;
  private rootReader: FieldReader | null = null;

  constructor(
    private readonly execution: Execution,
    private readonly findDocs: () => Int32Array,
  ) {
    this.distanceNames = [...execution.distances.keys()];
    this.values = new Loader(execution);
  }

  get usesVectors(): boolean {
    return hasVectors(this.execution.query);
  }

  count(): number {
    return (this.docs ??= this.findDocs()).length;
  }

  next(): boolean {
    if ((++this.at & 15) === 0) this.execution.view.budget.spend(16 * STEPS_PER_ROW);
    const docs = (this.docs ??= this.findDocs());
    if (this.at >= docs.length) return false;
    this.doc = docs[this.at];
    return true;
  }

  key(): string {
    return this.execution.index.documents.key(this.doc);
  }

  keySlice(out: Slice): Slice {
    return this.execution.index.documents.keySlice(this.doc, out);
  }

  score(): number {
    if (this.scores === null) {
      const scorer = this.execution.scorer();
      this.scores = this.revisit((root) => scorer.score(root, root.doc));
    }
    return this.scores.get(this.doc)!;
  }

  matchedTerms(): string[] {
    this.terms ??= this.revisit((root) => {
      const terms = new Map<string, number>();
      root.addTerms(terms);
      this.execution.view.budget.allocate(terms.size * 8);
      return [...terms.keys()];
    });
    return this.terms.get(this.doc)!;
  }

  /** Rows are not in the order of an iterator, so a detail of the matches is computed for all of them at once. */
  private revisit<T>(detail: (root: DocumentIterator) => T): Map<number, T> {
    const { execution } = this;
    const details = new Map<number, T>();
    execution.view.budget.allocate(this.count() * 64);
    for (const root = execution.iterator(); execution.next(root) !== END; ) details.set(root.doc, detail(root));
    return details;
  }

  stamp(): number {
    return this.execution.index.documents.stamps.values[this.doc];
  }

  stored(name: string): FieldReader | undefined {
    if (this.execution.distances.has(name)) return this.loader(name);
    const column = this.execution.index.field(name)?.sortColumn;
    if (!column) return undefined;
    // A SORTABLE column has only the first value of an array.
    return this.values.isMultiValue ? this.loader(name) : () => column.get(this.doc);
  }

  loader(nameOrPath: string): FieldReader {
    const read = this.values.property(nameOrPath);
    return () => read(this.doc) ?? undefined;
  }

  loadAll(): Value[] {
    if (!this.execution.index.reader.isJson) return this.values.hashFields(this.doc);
    this.rootReader ??= this.loader('$');
    const root = this.rootReader() ?? null;
    return ['$', typeof root === 'object' && root !== null ? root : String(root)];
  }
}
