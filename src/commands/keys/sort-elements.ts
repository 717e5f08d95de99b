/**
 * Copies the elements of a list, set or sorted set for SORT, in their stored order.
 *
 * HOT path (benchmark: official).
 */
import { Slice } from '../../base/slice.js';
import { TYPE_LIST, TYPE_SET, type TYPE_ZSET } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { RIGHT } from '../../keyspace/types/common.js';
import { ListCursor } from '../../keyspace/types/list.js';
import { Copies } from '../../keyspace/types/copies.js';

type SortableType = typeof TYPE_LIST | typeof TYPE_SET | typeof TYPE_ZSET;

export function elementsOf(db: Database, e: number, type: SortableType): Copies {
  const { values } = db.engine;
  const { lists, sets, sortedSets } = values;
  const found = new Copies(values.count(db.kind(e), db.record(e)));
  if (type === TYPE_LIST) {
    const cursor = new ListCursor();
    const element = new Slice();
    for (let more = lists.seek(e, 0, cursor); more; more = lists.step(cursor, RIGHT)) {
      lists.read(cursor, element);
      found.add(element);
    }
  } else if (type === TYPE_SET) {
    const { cursor } = sets;
    for (sets.start(e, cursor); sets.next(cursor); ) found.add(cursor.member);
  } else {
    const { cursor } = sortedSets;
    for (let more = sortedSets.seek(e, 0, cursor); more; more = sortedSets.step(cursor, RIGHT))
      found.add(cursor.member);
  }
  return found;
}
