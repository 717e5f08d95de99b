/**
 * A lesson in which a replica loses its connection twice, and the backlog covers only the first gap. A cut link merely
 * delays TCP data, so CLIENT KILL closes the connection, as `repl-timeout` would later.
 */
import type { Action, Snapshot, SyncCounts } from '../playback/types.js';
import type { Lesson } from './lesson.js';
import { correct, incorrect, wasKilled } from './checks.js';
import {
  after,
  inFlight,
  isServingPrimary,
  join,
  kill,
  nodeOf,
  replicasOf,
  split,
  start,
  THREE_PRIMARIES,
  type,
  until,
} from './helpers.js';

const BACKLOG_BYTES = 16 * 1024;
const SHARD = { focus: ['7001', '7004'], facts: ['offset', 'keys', 'syncs'] } as const;
/** Short enough that a cut link is restored before either node marks the other as PFAIL. */
const BRIEFLY = { until: after(600), withinMs: 700, shows: after(500) };

const DISCONNECT: readonly Action[] = [...split(['7001'], ['7004']), type('7001', 'CLIENT KILL TYPE replica')];
const RECONNECT = join(['7001'], ['7004']);

function syncsOf(snapshot: Snapshot): SyncCounts {
  return nodeOf(snapshot, '7001').syncs ?? { full: 0, partial: 0 };
}

function hasCaughtUp(snapshot: Snapshot): boolean {
  const [primary, replica] = [nodeOf(snapshot, '7001'), nodeOf(snapshot, '7004')];
  return replica.offset === primary.offset && replica.keys === primary.keys;
}

export const BACKLOG: Lesson = {
  name: 'backlog',
  title: 'Offsets and the backlog',
  summary: 'A replica that reconnects gets only the bytes that it missed, if the backlog still holds them.',
  terms: [
    {
      term: 'offset',
      definition: 'The number of bytes of the replication stream that a node has produced or applied.',
    },
    { term: 'backlog', definition: 'A buffer with the newest bytes of the stream. repl-backlog-size sets its size.' },
    {
      term: 'replication ID',
      definition: 'The name of one history of writes. An offset is a position in that history.',
    },
    {
      term: 'partial resynchronization',
      definition: 'A replica keeps its data and continues the stream at its offset.',
    },
    { term: 'full sync', definition: 'A replica replaces all its data with a copy of the primary’s data.' },
  ],
  // A full sync through the disk would leave an RDB file, from whose offset a restarted replica can continue.
  setup: {
    ...THREE_PRIMARIES,
    replicasEach: 1,
    conf: [`repl-backlog-size ${BACKLOG_BYTES}`, 'repl-diskless-load swapdb'],
  },
  scenes: [
    {
      text: 'Equal offsets show that 7004 has every write of 7001.',
      detail:
        'After a first full sync, the primary streams its writes and periodic pings. An offset counts those bytes.',
      ...SHARD,
      actions: [type('7001', 'SET moon full')],
      ...BRIEFLY,
      shows: (snapshot, sinceMs) => sinceMs >= 300 && hasCaughtUp(snapshot),
    },
    {
      text: '7004 loses its connection, and its offset falls behind.',
      detail:
        '7001 keeps the newest bytes of the stream in its backlog: about 16 KB here, and 1 MB by default in Redis.',
      ...SHARD,
      actions: [...DISCONNECT, type('7001', 'SET {moon}:age 14')],
      ...BRIEFLY,
    },
    {
      leadIn: 'The link is restored, and 7004 reconnects.',
      text: '7004 sends PSYNC to ask for the rest of the stream.',
      detail: 'PSYNC names the replication ID that 7004 was following, and the first byte that it lacks.',
      ...SHARD,
      actions: RECONNECT,
      ...until((snapshot) => syncsOf(snapshot).partial > 0, 4000),
      shows: inFlight(({ name }) => name === 'PSYNC'),
    },
    {
      leadIn: '7001 finds that byte in its backlog.',
      text: '7001 replies CONTINUE and sends only the missing bytes.',
      detail: 'This is a partial resynchronization. Its cost depends on the gap, not on the size of the dataset.',
      ...SHARD,
      actions: [],
      ...BRIEFLY,
      shows: hasCaughtUp,
    },
    {
      text: '7004 is cut off again, and misses more than the backlog holds.',
      detail: 'A write of 50 KB pushes the next byte that 7004 needs out of the backlog.',
      ...SHARD,
      actions: [...DISCONNECT, type('7001', 'SET {moon}:map ‹50KB›')],
      ...BRIEFLY,
    },
    {
      leadIn: 'The link is restored, and 7004 sends PSYNC again.',
      text: '7001 replies FULLRESYNC and sends its whole dataset.',
      detail: 'To avoid a full sync, the backlog must hold all the bytes that are written during an outage.',
      ...SHARD,
      facts: ['keys', 'offset', 'syncs'],
      actions: RECONNECT,
      ...until(hasCaughtUp, 6000),
    },
  ],
  question: {
    text: 'Make 7004 need another full sync from 7001, without overflowing the backlog.',
    hint: 'PSYNC needs a replication ID and an offset. 7004 has no RDB file, so it has them only in memory.',
    goal: 'a full sync of 7004 from 7001 without an overflow of the backlog',
    check(attempt) {
      const { before, now } = attempt;
      if (wasKilled(attempt, '7001') || !isServingPrimary(now, '7001'))
        return incorrect('7001 must keep running as the primary.');
      if (syncsOf(now).full <= syncsOf(before).full) {
        if (syncsOf(now).partial <= syncsOf(before).partial) return null;
        return incorrect('7004 still knew its replication ID and offset, so a partial resynchronization was enough.');
      }
      const other = replicasOf(now, '7001').find(({ name }) => name !== '7004');
      if (other !== undefined) return incorrect(`7001 has sent a full sync to ${other.name}.`);
      if (nodeOf(now, '7001').offset - nodeOf(before, '7001').offset > BACKLOG_BYTES)
        return incorrect('The stream grew by more than the size of the backlog. Try it without writes.');
      return correct('7004 could not name a position in the history of 7001, so the backlog was of no use.');
    },
    solution: () => [kill('7004'), start('7004')],
  },
};
