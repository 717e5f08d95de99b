/** Executes the plan of FT.SEARCH. The result is plain data, so the results of several shards can be merged. */
import type { ReplyWriter } from '../../../resp/writer.js';
import { fail } from '../arguments.js';
import type { SearchPlan } from '../commands/search-plan.js';
import type { SearchIndex } from '../index/search-index.js';
import type { ReplyValue } from '../reply-value.js';
import type { Search } from '../search.js';
import { Content } from './content.js';
import { Execution } from './execution.js';
import { type DocumentIterator, END } from './iterator.js';
import { Loader, type ValueReader } from './loader.js';
import { type Ranked, Ranking } from './ranking.js';
import type { FieldValue } from './row-source.js';
import type { Scope } from './scope.js';
import type { Explanation, Scorer } from './scorer.js';

export interface Hit {
  readonly key: string;
  readonly stamp: number;
  readonly score: number;
  readonly sortKey: FieldValue | null;
  /** The distance of a KNN query. */
  readonly distance: number | null;
  readonly payload: string | null;
  explanation: Explanation | null;
  /** Names and values in turn. */
  readonly fields: ReplyValue[];
}

export interface SearchResult {
  readonly total: number;
  /** The page that LIMIT selects. */
  readonly hits: readonly Hit[];
  /** Present if the hits are whole hashes that were not loaded. Writes the fields of hit `i`. */
  readonly writeFields?: (reply: ReplyWriter, i: number) => void;
}

/** With `repliesAtOnce`, hashes may be left in the keyspace, from where the reply copies them. */
export function executeSearch(
  search: Search,
  index: SearchIndex,
  plan: SearchPlan,
  scope: Scope,
  repliesAtOnce = false,
): SearchResult {
  if (plan.query.expand && !index.reader.isJson) fail('EXPAND format is only supported with JSON');
  if (plan.highlighting !== null && index.reader.isJson && search.context.engine.profile.searchRefusesMore)
    fail('HIGHLIGHT/SUMMARIZE is not supported with JSON indexes');
  if (plan.highlighting !== null && index.definition.noHighlight) {
    fail('Cannot use highlight/summarize because NOOFSETS was specified at index level');
  }
  const execution = new Execution(search, index, plan.query, scope);
  const root = execution.iterator();
  if (plan.count === 0) return { total: count(execution, root), hits: [] };
  const { sortBy } = plan;
  if (
    sortBy !== null &&
    !execution.distances.has(sortBy) &&
    !plan.loaded.includes(sortBy) &&
    index.field(sortBy) === undefined
  ) {
    fail(`Property \`${sortBy}\` not loaded nor in schema`);
  }
  const loader = new Loader(execution);
  const scorer = sortBy === null || plan.withScores ? execution.scorer() : null;
  const ranking = new Ranking(execution.view, plan.offset + plan.count, plan.direction);
  const stages = search.profiler === null ? null : announceStages(execution, plan, scorer !== null);
  const total = rank(execution, root, ranking, scorer, sortBy === null ? null : loader.sortKey(sortBy));
  if (stages !== null) for (const type of stages) search.profiler!.stage(type, total);
  const page = ranking.sorted().slice(plan.offset);
  search.profiler?.stage('Sorter', page.length);
  const isDirect = repliesAtOnce && returnsPlainHashes(execution, plan);
  const hits = load(execution, plan.noContent || isDirect ? null : new Content(execution, loader, plan), plan, page);
  if (!plan.noContent) search.profiler?.stage('Loader', page.length);
  return isDirect
    ? { total, hits, writeFields: (reply, i) => index.read(page[i].doc).writeHash(reply) }
    : { total, hits };
}

/** Tells the profiler all stages, and returns those that see every match. */
function announceStages({ view, distances, options }: Execution, plan: SearchPlan, isScored: boolean): string[] {
  const stages = ['Index'];
  if (distances.size > 0) stages.push('Metrics Applier');
  if (isScored) stages.push('Scorer');
  if (isScored && options.scorer === 'BM25STD.NORM') stages.push('Score Max Normalizer');
  for (const type of [...stages, 'Sorter', ...(plan.noContent ? [] : ['Loader'])]) view.search.profiler!.expect(type);
  return stages;
}

function returnsPlainHashes(
  { index, distances }: Execution,
  { returned, sortBy, highlighting, loaded }: SearchPlan,
): boolean {
  const { on, languageField, scoreField, payloadField } = index.definition;
  if (on !== 'HASH' || distances.size + loaded.length > 0) return false;
  return (returned ?? sortBy ?? highlighting ?? languageField ?? scoreField ?? payloadField) === null;
}

function count(execution: Execution, root: DocumentIterator): number {
  let total = 0;
  while (execution.next(root) !== END) total++;
  execution.view.search.profiler?.stage('Index', total);
  execution.view.search.profiler?.stage('Counter', 1);
  return total;
}

/** Returns the number of matches. */
function rank(
  execution: Execution,
  root: DocumentIterator,
  ranking: Ranking,
  scorer: Scorer | null,
  sortKey: ValueReader | null,
): number {
  const { hidden, budget, search } = execution.view;
  if (scorer !== null && sortKey === null && search.profiler === null) {
    const total = search.termSums.rank(execution.view, root, scorer, ranking);
    if (total >= 0) return total;
  }
  let total = 0;
  for (let doc = root.seek(1); doc !== END; doc = root.seek(doc + 1)) {
    if (hidden !== null && hidden[doc] !== 0) continue;
    if ((++total & 63) === 0) budget.spend(64);
    ranking.offer(doc, scorer === null ? 0 : scorer.score(root, doc), sortKey === null ? null : (sortKey(doc) ?? null));
  }
  return total;
}

function load(execution: Execution, content: Content | null, plan: SearchPlan, page: readonly Ranked[]): Hit[] {
  const { index, query } = execution;
  const nearest = query.kind === 'knn' ? execution.distances.get(query.distanceName!) : undefined;
  const hits = page.map(({ doc, score, sortKey }): Hit => {
    const key = index.documents.key(doc);
    const fields = content === null || plan.loadedKeys?.has(key) === false ? [] : content.load(doc);
    const payload = plan.withPayloads ? index.payload(doc) : null;
    execution.view.budget.allocate(160 + key.length + (payload?.length ?? 0));
    const stamp = index.documents.stamps.values[doc];
    return { key, stamp, score, sortKey, distance: nearest?.get(doc) ?? null, payload, explanation: null, fields };
  });
  if (!plan.explainScore && plan.highlighting === null) return hits;
  // The ranking keeps no details of a match, so a second iterator visits the few documents of the page.
  const root = execution.iterator();
  const scorer = execution.scorer();
  for (const i of page.map((_, i) => i).sort((a, b) => page[a].doc - page[b].doc)) {
    execution.view.budget.checkTime();
    root.seek(page[i].doc);
    if (plan.explainScore) hits[i].explanation = scorer.explain(root);
    content?.highlight(root, hits[i].fields);
  }
  return hits;
}
