/**
 * FT.AGGREGATE in a cluster. The shards send the values that the steps read, and the coordinator runs the steps on the
 * rows in the order of one server. So every reducer is exact, including quantiles and the rounding of sums.
 */
import type { Asking, WriteReply } from '../../shards/shards.js';
import { UNDEFINED_DISTANCE } from '../../vectors/vector-store.js';
import type { Source } from '../aggregate/columns.js';
import type { Aggregation } from '../aggregate/steps.js';
import { UnreadKeys } from '../aggregate/unread.js';
import { checkArity } from '../arguments.js';
import { replyAggregate } from '../commands/aggregate.js';
import {
  type AggregatePlan,
  checkFormat,
  createPipeline,
  mayStream,
  parseAggregate,
} from '../commands/aggregate-plan.js';
import { addRows, openStream, ownerOf, useCursor, wantedKeys, writePage } from '../commands/cursor.js';
import type { FieldReader, RowSource } from '../execution/row-source.js';
import { allowWarnings } from '../execution/query-options.js';
import { openRows, rowsOfKeys } from '../execution/rows.js';
import type { Statistics } from '../execution/scope.js';
import { sizeOf, type Value } from '../expression/value.js';
import type { Search } from '../search.js';
import { INTERNAL_SESSION } from './catalog-copy.js';
import { knnOf, statisticsOf } from './hits.js';
import { collect, collectStatistics } from './parts.js';
import type { Coordinator, CursorQuestion, Part, PartContext, PartQuestion } from './questions.js';
import { MergedRows, type Table } from './tables.js';

type Readers = Map<string, () => Value | undefined>;

/** The bytes of the reply, or the documents that the holder of the cursor needs first. */
type CursorAnswer =
  | string
  | (Pick<PartQuestion, 'args' | 'settings'> & { readonly position: number; readonly keys: readonly string[] });

export function* aggregateEverywhere(coordinator: Coordinator, args: string[]): Asking<WriteReply> {
  const { search, session } = coordinator;
  checkArity(args, 3);
  const plan = parseAggregate(search, args);
  const { addScores, usesTerms } = plan.aggregation;
  const statistics = addScores || usesTerms ? yield* collectStatistics(coordinator, STATISTICS, args) : null;
  const tables = yield* collect(coordinator, ROWS, args, statistics, undefined, mayStream(plan));
  const [{ definition }] = tables;
  checkFormat(plan, definition, session.resp);
  if (tables[0].columns.includes('key')) return yield* streamEverywhere(coordinator, plan, args, tables);
  const { budget } = search.scopeOf(session, plan.query);
  const result = createPipeline(search, definition, plan, new MergedRows(tables, budget), budget).run();
  plan.query.warnings = new Set(tables.flatMap(({ warnings }) => warnings));
  return (reply) => replyAggregate(search, definition.name, plan, result, reply, session);
}

function* streamEverywhere(
  coordinator: Coordinator,
  plan: AggregatePlan,
  args: string[],
  tables: readonly Table[],
): Asking<WriteReply> {
  const { search, session } = coordinator;
  const { name } = tables[0].definition;
  const { budget } = search.scopeOf(session, plan.query);
  const count = tables.reduce((sum, { values, columns }) => sum + values.length / columns.length, 0);
  const keys = new UnreadKeys(count, null, budget);
  for (const rows = new MergedRows(tables, budget); rows.next(); ) keys.addText(rows.key());
  const { id } = openStream(search, name, plan, args, keys, session);
  try {
    return yield* cursorEverywhere(coordinator, ['FT.CURSOR', 'READ', name, String(id)], search.shards.cluster!.myId);
  } catch (error) {
    search.cursors.delete(id);
    throw error;
  }
}

/**
 * FT.CURSOR. The holder of a cursor cannot wait for other shards while it answers, so it names the keys that it needs,
 * and this node fetches their values. The shards keep no state.
 */
export function* cursorEverywhere(coordinator: Coordinator, args: string[], holder: string): Asking<WriteReply> {
  const { cluster, session } = coordinator;
  const question: CursorQuestion = { kind: 'cursor', args, resp: session.resp, owner: ownerOf(session), loaded: null };
  let answer = yield* cluster.ask<CursorAnswer>(holder, question);
  while (typeof answer !== 'string') {
    const { position, keys, settings } = answer;
    const tables = yield* collect({ ...coordinator, settings }, ROWS, answer.args, null, keys);
    answer = yield* cluster.ask<CursorAnswer>(holder, {
      ...question,
      loaded: { position, keyCount: keys.length, tables },
    });
  }
  const bytes = Buffer.from(answer, 'latin1');
  return (reply) => reply.rawBytes(bytes);
}

export function answerCursor(search: Search, { args, resp, owner, loaded }: CursorQuestion): CursorAnswer {
  let wanted: CursorAnswer | undefined;
  const bytes = search.cluster.copy.render(resp, (reply) => {
    const open = useCursor(search, args, reply, owner);
    if (open === null) return;
    const { id, cursor } = open;
    // Another client may have read the cursor meanwhile.
    if (loaded && loaded.position === cursor.unread?.keys.position) {
      const { tables, keyCount } = loaded;
      const { budget } = search.scopeOf(INTERNAL_SESSION, cursor.unread.plan.query);
      addRows(search, open, keyCount, new MergedRows(tables, budget), tables[0].definition, budget);
    }
    const keys = wantedKeys(cursor);
    if (keys === null) return writePage(search, id, cursor, reply);
    const unread = cursor.unread!;
    wanted = { args: unread.args, settings: unread.settings, position: unread.keys.position, keys };
  });
  return wanted ?? bytes;
}

const STATISTICS: Part<Statistics> = {
  name: 'aggregate-statistics',
  run: (context) => statisticsOf(context, planOf(context).query),
};

function planOf({ search, args, resp }: PartContext): AggregatePlan {
  const plan = parseAggregate(search, args);
  if (plan.cursor === null) allowWarnings(search, plan.query, resp);
  return plan;
}

/** Sends the values of all matches, the keys of all matches (`listsKeys`), or the values of chosen `keys`. */
const ROWS: Part<Table> = {
  name: 'rows',
  run(context) {
    const { search, args, scope: scopeOf, keys, listsKeys } = context;
    const plan = planOf(context);
    const { query, aggregation } = plan;
    const index = search.open(args[1]);
    const scope = scopeOf(query);
    const source = keys ? rowsOfKeys(search, index, query, scope, keys, null) : openRows(search, index, query, scope);
    const knn = knnOf(search, index, query);
    const readers: Readers = new Map();
    if (keys !== undefined) {
      const places = new Map(keys.map((key, i) => [key, i]));
      readers.set('place', () => places.get(source.key()));
      index.usage.count--; // a cursor is one use
    } else readers.set('tie', search.setting('search-tie-order') === 'key' ? () => source.key() : () => source.stamp());
    if (knn !== null) {
      const distance = source.stored(knn.distanceName!)!;
      readers.set('distance', () => (typeof distance() === 'number' ? distance() : UNDEFINED_DISTANCE));
    }
    const requested: Readers = new Map();
    if (aggregation.addScores) requested.set('score', () => source.score());
    if (aggregation.usesTerms) requested.set('terms', () => source.matchedTerms());
    if (aggregation.steps.some(({ kind }) => kind === 'load-all')) requested.set('all', () => source.loadAll());
    createPipeline(search, index.definition, plan, recording(source, requested), scope.budget);
    if (listsKeys && !source.usesVectors) readers.set('key', () => source.key());
    else for (const [column, read] of requested) readers.set(column, read);

    const values: (Value | undefined)[] = [];
    for (let left = rowsNeeded(aggregation); left > 0 && source.next(); left--)
      for (const read of readers.values()) {
        const value = read();
        scope.budget.allocate(sizeOf(value));
        values.push(value);
      }
    const k = knn?.k ?? Number.POSITIVE_INFINITY;
    return {
      definition: index.definition,
      distanceNames: source.distanceNames,
      k,
      columns: [...readers.keys()],
      values,
      warnings: [...(query.warnings ?? [])],
    };
  },
};

/** A LIMIT ends the reading of documents, unless a step before it drops, sorts or groups rows. */
function rowsNeeded({ steps, countsAll }: Aggregation): number {
  const step = steps.find(({ kind }) => kind === 'order' || kind === 'filter' || kind === 'group');
  return step?.kind === 'order' && step.keys === null && step.count && !countsAll
    ? step.offset + step.count + 1
    : Number.POSITIVE_INFINITY;
}

/** A source without rows that notes which readers a pipeline requests. */
function recording(source: RowSource, readers: Readers): Source {
  const note = <R extends FieldReader | undefined>(column: string, read: R): R => {
    if (read !== undefined) readers.set(column, read);
    return read;
  };
  return {
    distanceNames: source.distanceNames,
    stored: (name) => note(`stored ${name}`, source.stored(name)),
    loader: (path) => note(`loaded ${path}`, source.loader(path)),
    next: () => false,
    score: () => source.score(),
    loadAll: () => source.loadAll(),
    matchedTerms: () => source.matchedTerms(),
  };
}

export const AGGREGATE_PARTS = [STATISTICS, ROWS];
