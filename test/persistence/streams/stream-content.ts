/**
 * Describes a stream as one string: entries, IDs, counters, groups and pending entries.
 *
 *   1-1 a=1 b=2, 2-0 c=3 │ last 2-0 first 1-1 deleted 0-0 added 2 │ group workers 2-0 2 [1-1 alice 1700000000000 1] …
 */
import { Slice } from '../../../src/base/slice.js';
import type { Database } from '../../../src/keyspace/database.js';
import { RIGHT } from '../../../src/keyspace/types/common.js';
import { StreamCursor } from '../../../src/keyspace/types/stream.js';
import { PendingCursor } from '../../../src/keyspace/types/stream-groups.js';
import { StreamId } from '../../../src/keyspace/types/stream-id.js';

export function streamText(db: Database, e: number): string {
  const { streams } = db.engine.values;
  const id = new StreamId();
  const info = [
    `length ${streams.length(e)}`,
    `last ${streams.lastId(e, id)}`,
    `first ${streams.firstId(e, id)}`,
    `deleted ${streams.maxDeletedId(e, id)}`,
    `added ${streams.entriesAdded(e)}`,
  ];
  return [entriesOf(db, e), info.join(' '), ...groupsOf(db, e)].join(' │ ');
}

function entriesOf(db: Database, e: number): string {
  const { streams } = db.engine.values;
  const cursor = new StreamCursor();
  const [name, value] = [new Slice(), new Slice()];
  const entries: string[] = [];
  streams.seek(e, new StreamId().min(), new StreamId().max(), RIGHT, cursor);
  while (streams.next(cursor)) {
    const words = [String(cursor.id)];
    for (let n = cursor.fieldCount; n > 0; n--) {
      streams.field(cursor, name, value);
      words.push(`${name}=${value}`);
    }
    entries.push(words.join(' '));
  }
  return entries.join(', ');
}

function groupsOf(db: Database, e: number): string[] {
  const { groups } = db.engine.values.streams;
  const id = new StreamId();
  const found: string[] = [];
  for (let g = groups.first(e); g !== 0; g = groups.next(e, g)) {
    const words = [`group ${nameOf(db, g)} ${groups.lastDelivered(g, id)} ${groups.entriesRead(g)}`];
    for (let c = groups.firstConsumer(g); c !== 0; c = groups.nextConsumer(g, c))
      words.push(`${nameOf(db, c)}@${groups.seenAt(c)} owns ${pendingOf(db, c).length}`);
    found.push([...words, ...pendingOf(db, g)].join(' '));
  }
  return found;
}

function pendingOf(db: Database, gOrC: number): string[] {
  const { groups } = db.engine.values.streams;
  const [cursor, id] = [new PendingCursor(), new StreamId()];
  const found: string[] = [];
  for (let p = groups.seekPending(gOrC, id.min(), cursor); p !== 0; p = groups.nextPending(cursor)) {
    const owner = nameOf(db, groups.owner(p));
    found.push(`[${groups.pendingId(p, id)} ${owner} ${groups.deliveredAt(p)} ${groups.deliveries(p)}]`);
  }
  return found;
}

function nameOf(db: Database, gOrC: number): string {
  const name = new Slice();
  db.engine.values.streams.groups.name(gOrC, name);
  return String(name);
}
