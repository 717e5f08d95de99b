/** Runs a query for FT.AGGREGATE. */
import type { SearchIndex } from '../index/search-index.js';
import type { Search } from '../search.js';
import { Execution } from './execution.js';
import { type DocumentIterator, END } from './iterator.js';
import { Loader } from './loader.js';
import type { QueryOptions } from './query-options.js';
import type { FieldReader, RowSource } from './row-source.js';
import type { Scope } from './scope.js';

export function openRows(search: Search, index: SearchIndex, options: QueryOptions, scope: Scope): RowSource {
  const execution = new Execution(search, index, options, scope);
  return new Rows(execution, matchesOf(execution));
}

/** The rows of chosen documents. Only those that match the query have a score and matched terms. */
export function rowsOf(execution: Execution, docs: readonly number[]): RowSource {
  return new Rows(execution, docs);
}

function matchesOf(execution: Execution): number[] {
  const docs: number[] = [];
  const { view, query, distances } = execution;
  for (const root = execution.iterator(); execution.next(root) !== END; ) docs.push(root.doc);
  const nearest = query.kind === 'knn' ? distances.get(query.distanceName!) : undefined;
  // Until documents are updated or deleted, their numbers are in the order of indexing.
  let sorted = 1;
  while (sorted < docs.length && view.compareTies(docs[sorted - 1], docs[sorted]) < 0) sorted++;
  if (nearest !== undefined || sorted < docs.length)
    docs.sort((a, b) => {
      view.budget.spend(1);
      return (nearest && nearest.get(a)! - nearest.get(b)!) || view.compareTies(a, b);
    });
  return docs;
}

class Rows implements RowSource {
  readonly total: number;
  readonly distanceNames: readonly string[];
  private readonly values: Loader;
  private at = -1;
  /** Computed on first use. */
  private scores: Map<number, number> | null = null;
  private terms: Map<number, string[]> | null = null;
  private rootReader: FieldReader | null = null;

  constructor(
    private readonly execution: Execution,
    private readonly docs: readonly number[],
  ) {
    const { view, distances } = execution;
    this.total = this.docs.length;
    this.distanceNames = [...distances.keys()];
    this.values = new Loader(execution);
    view.search.profiler?.stage('Index', this.total);
  }

  private get doc(): number {
    return this.docs[this.at];
  }

  next(): boolean {
    this.execution.view.budget.spend(32);
    return ++this.at < this.total;
  }

  key(): string {
    return this.execution.index.documents.key(this.doc);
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
    execution.view.budget.allocate(this.total * 64);
    for (const root = execution.iterator(); execution.next(root) !== END; ) details.set(root.doc, detail(root));
    return details;
  }

  stamp(): number {
    return this.execution.index.documents.stamps.values[this.doc];
  }

  stored(name: string): FieldReader | undefined {
    const read = this.values.stored(name);
    return read && (() => read(this.doc));
  }

  loader(nameOrPath: string): FieldReader {
    const read = this.values.value(nameOrPath);
    return () => read(this.doc) ?? undefined;
  }

  loadAll(): string[] {
    if (!this.execution.index.reader.isJson) return this.values.hashFields(this.doc);
    this.rootReader ??= this.loader('$');
    return ['$', String(this.rootReader() ?? null)];
  }
}
