/** Finds series by their keys. HOT path (benchmark: timeseries). */
import { ERRORS } from '../../base/errors.js';
import type { Database } from '../../keyspace/database.js';
import { NONE, SEG_SHIFT, WRONG } from '../../keyspace/entry.js';
import { moduleTypeNumber } from '../../keyspace/types/modules/module-type.js';
import { Request } from '../../resp/request.js';
import { moduleRecord } from '../module-keys.js';
import { bytesOf, getWord, startOf } from '../search/index/blocks.js';
import { fail, SeriesError } from './series-error.js';
import type { Series } from './storage/series.js';
import type { SeriesStore } from './storage/store.js';

export const SERIES_TYPE = moduleTypeNumber<SeriesStore>('TSDB-TYPE');

export const storeOf = (db: Database): SeriesStore => db.engine.values.modules.get(SERIES_TYPE);

/** The address of the series in an entry, or 0 for no entry or another type. */
export function blockIn(db: Database, e: number): number {
  const r = moduleRecord(db, e, SERIES_TYPE);
  return r === NONE || r === WRONG ? 0 : getWord(db.arena, r, 1);
}

/** Moves `view` to the series in an entry, or throws. */
export function seriesIn(db: Database, e: number, view = storeOf(db).current): Series {
  if (e === NONE) fail('the key does not exist');
  const block = blockIn(db, e);
  if (block === 0) throw new SeriesError(`ERR ${ERRORS.WRONGTYPE}`);
  return view.moveTo(block);
}

/** Looks up the key whose name is in a text block, without side effects. The key may have expired. */
export function entryNamed(db: Database, text: number): number {
  const { arena } = db;
  return db.entryOf(
    bytesOf(arena, text),
    arena.view[text >>> SEG_SHIFT],
    startOf(text) * 4 + 4,
    getWord(arena, text, 0),
  );
}

/** A request whose argument 1 is a key that the running command does not name. */
export const requestFor = (key: string): Request => Request.of('', Buffer.from(key, 'latin1'));
