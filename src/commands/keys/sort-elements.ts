/**
 * Copies the elements of a list, set or sorted set for SORT, in their stored order.
 *
 * HOT path (benchmark: official).
 */
import { TYPE_LIST, TYPE_SET, type TYPE_ZSET } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { RIGHT } from '../../keyspace/types/common.js';
import type { Workspace } from '../../keyspace/scratch.js';
import { Copies } from '../../keyspace/types/copies.js';

type SortableType = typeof TYPE_LIST | typeof TYPE_SET | typeof TYPE_ZSET;

export function elementsOf(db: Database, e: number, type: SortableType, workspace: Workspace): Copies {
  const { values } = db.engine;
  const { lists, sets, sortedSets } = values;
  const count = values.count(db.kind(e), db.record(e));
  const found = new Copies(workspace, count);
  if (type === TYPE_LIST) lists.range(e, 0, count, RIGHT, found);
  else if (type === TYPE_SET) {
    const { cursor } = sets;
    for (sets.start(e, cursor); sets.next(cursor); ) found.add(cursor.member);
  } else {
    const { cursor } = sortedSets;
    for (let more = sortedSets.seek(e, 0, cursor, false); more; more = sortedSets.step(cursor, RIGHT))
      found.add(cursor.member);
  }
  return found;
}
