/** The part of a multi-series command that each shard runs. Questions and answers are plain data. */
import type { Database } from '../../../keyspace/database.js';
import { NONE } from '../../../keyspace/entry.js';
import { keySlot } from '../../../slots/key-slot.js';
import type { ModuleContext } from '../../module.js';
import { checkHeap, SeriesError, UNCHECKED_BYTES } from '../series-error.js';
import type { ShardScope } from '../../shards/responder.js';
import { latestOf } from '../compaction.js';
import { blockIn, entryNamed, storeOf } from '../keys.js';
import type { Label, Matcher } from '../storage/labels.js';
import { NAME } from '../storage/layout.js';
import type { Sample } from '../storage/samples.js';
import type { Series } from '../storage/series.js';
import { checkResultCount } from './range.js';
import { type ColumnQuery, queryColumns } from './columns.js';

export interface Selection {
  readonly matchers: readonly Matcher[];
  readonly needsLabels: boolean;
  readonly needsLast: boolean;
  readonly wantsLatest: boolean;
  readonly range: ColumnQuery | null;
}

export interface Selected {
  readonly key: string;
  readonly labels: readonly Label[];
  readonly last: Sample | null;
  /** The result of `queryColumns`, if the selection has a range. */
  readonly samples: Float64Array | null;
}

/** About the heap that a series or a label takes, without its text. */
const OBJECT_BYTES = 128;
const UNREADABLE = 'NOPERM TSDB: the filter selects a key that this user may not read';

const lastOf = (series: Series): Sample | null =>
  series.chunkCount === 0 ? null : [series.lastTime, series.lastValue];

export function select(
  context: ModuleContext,
  db: Database,
  selection: Selection,
  { hasSlot, mayRead, skipped }: ShardScope,
): Selected[] {
  const { labels, current: series } = storeOf(db);
  const found: Selected[] = [];
  const needsEveryKey = db.engine.profile.seriesRefusesUnreadable && (selection.needsLast || selection.range !== null);
  let total = 0;
  let bytes = 0;
  let checkedBytes = 0;
  labels.find(selection.matchers, (block) => {
    const e = entryNamed(db, series.moveTo(block).fields.word(NAME));
    if (e === NONE || blockIn(db, e) !== block || db.isExpired(e)) return;
    if (hasSlot?.(keySlot(db.bytes(e), db.keyOffset(e), db.keyLength(e))) === false) return;
    if (mayRead?.(db.bytes(e), db.keyOffset(e), db.keyLength(e)) === false) {
      if (needsEveryKey && !skipped?.has(series.name)) throw new SeriesError(UNREADABLE);
      return;
    }
    const latest = selection.wantsLatest ? latestOf(db, series) : null;
    const samples = selection.range && queryColumns(series, selection.range, latest).slice();
    checkResultCount((total += (samples?.length ?? 0) / 2));
    const last = selection.needsLast ? (latest ?? lastOf(series)) : null;
    const selected = { key: series.name, labels: selection.needsLabels ? labels.of(series) : [], last, samples };
    found.push(selected);
    bytes += OBJECT_BYTES + selected.key.length;
    for (const label of selected.labels) bytes += OBJECT_BYTES + label[0].length + label[1].length;
    // Sorting, grouping and encoding need about as much again.
    if (bytes > checkedBytes + UNCHECKED_BYTES) checkHeap(context, (checkedBytes = bytes));
  });
  return found;
}
