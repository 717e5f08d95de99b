/** Describes everything that a keyspace holds, including field TTLs and the state of streams, for comparisons. */
import type { Database } from '../../src/keyspace/database.js';
import type { Engine } from '../../src/keyspace/engine.js';
import { TYPE_HASH, TYPE_SET } from '../../src/keyspace/entry.js';
import { eachKey } from '../../src/keyspace/scan.js';
import { HashCursor } from '../../src/keyspace/types/hash.js';
import { SetCursor } from '../../src/keyspace/types/set.js';
import { AofWriter } from '../../src/persistence/aof/aof-writer.js';

/** Ordered values are described by the commands that recreate them. */
function describeValue(db: Database, e: number): string[] {
  const { hashes, sets } = db.engine.values;
  const lines: string[] = [];
  if (db.type(e) === TYPE_HASH) {
    const cursor = new HashCursor();
    for (hashes.start(e, cursor); hashes.next(cursor); )
      lines.push(`${cursor.field} ${cursor.value} ${cursor.expireAt}`);
  } else if (db.type(e) === TYPE_SET) {
    const cursor = new SetCursor();
    for (sets.start(e, cursor); sets.next(cursor); ) lines.push(cursor.member.toString());
  } else {
    const writer = new AofWriter(null);
    writer.entry(db, e);
    return Buffer.from(writer.take())
      .toString('latin1')
      .replace(/\$\d+\r\n/g, '')
      .replaceAll('\r\n', ' ')
      .split('*');
  }
  return [...lines.sort(), `expires ${db.expireAt(e)}`];
}

export function datasetOf(engine: Engine): Record<string, string[]> {
  const dataset: Record<string, string[]> = {};
  engine.withExpiredKeys(() => {
    for (let i = 0; i < engine.databaseCount; i++) {
      const db = engine.database(i);
      eachKey(db, (e) => void (dataset[`${i} ${Buffer.from(db.keyBytes(e))}`] = describeValue(db, e)));
    }
  });
  return dataset;
}

/** Removes the delivery times of pending entries, which depend on the clock of the server that ran the commands. */
export function withoutDeliveryTimes(dataset: Record<string, string[]>): string {
  return JSON.stringify(Object.entries(dataset).sort(), null, 1).replace(/TIME \d+/g, 'TIME');
}
