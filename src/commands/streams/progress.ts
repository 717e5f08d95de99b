/**
 * Maintains a consumer group's `entries-read` counter and computes its lag.
 *
 *   ever added    1-1  2-1  3-1  4-1  5-1        entries added: 5
 *   remaining          2-1  3-1       5-1        XDEL left a gap at 4-1, the maximum deleted ID
 *                           ▲ last delivered     entries read: 3, lag: 2, if the counter is known
 *
 * The counter can be computed directly for the stream's last ID. If XDEL has left no gap, it can also be computed for
 * an ID at or before the first entry. For other IDs, the group increments the counter as it reads. The counter becomes
 * invalid once an unread entry is deleted or trimmed. Redis 7.0 keeps using it and reports a wrong lag, whereas sextet
 * reports the lag as either exact or unknown.
 */
import { RIGHT } from '../../keyspace/types/common.js';
import type { StreamId } from '../../keyspace/types/stream-id.js';
import type { StreamType } from '../../keyspace/types/stream.js';

/** Marks a count that cannot be determined. */
export const UNKNOWN = -1;

/** Returns the number of entries ever added up to and including an ID, or UNKNOWN. */
export function entriesUpTo(streams: StreamType, e: number, id: StreamId): number {
  const added = streams.entriesAdded(e);
  const length = streams.length(e);
  const other = streams.ids[4];
  const beyondLast = id.compare(streams.lastId(e, other));
  if (added === 0 || beyondLast === 0 || (length === 0 && beyondLast < 0)) return added;
  if (beyondLast > 0) return UNKNOWN;
  const deleted = streams.maxDeletedId(e, streams.ids[5]);
  const first = streams.firstId(e, other);
  if (!deleted.isZero && deleted.compare(first) >= 0) return UNKNOWN;
  const beyondFirst = id.compare(first);
  if (beyondFirst > 0) return UNKNOWN;
  return added - length + (beyondFirst === 0 ? 1 : 0);
}

/** Whether XDEL or trimming may have removed an entry after the given ID. The stream must not be empty. */
function mayLackEntriesAfter(streams: StreamType, e: number, id: StreamId): boolean {
  const other = streams.ids[4];
  return id.compare(streams.firstId(e, other)) < 0 || id.compare(streams.maxDeletedId(e, other)) < 0;
}

/** Advances the group to `id`, which must be the entry that directly follows the group's last delivered entry. */
export function advanceByOne(streams: StreamType, e: number, g: number, id: StreamId): void {
  const { groups } = streams;
  const read = groups.entriesRead(g);
  const isValid = read !== UNKNOWN && !mayLackEntriesAfter(streams, e, groups.lastDelivered(g, streams.ids[3]));
  if (isValid) groups.setEntriesRead(g, read + 1);
  else if (streams.entriesAdded(e) > 0) groups.setEntriesRead(g, entriesUpTo(streams, e, id));
  groups.setLastDelivered(g, id);
}

/**
 * Advances a group to any higher ID, for XCLAIM LASTID. XREADGROUP is propagated as one such XCLAIM per entry, so
 * replicas and the AOF loader use this function to compute the same entries-read counter as the primary.
 */
export function advanceTo(streams: StreamType, e: number, g: number, id: StreamId): void {
  const { cursor, groups, ids } = streams;
  const order = seekAfter(streams, e, groups.lastDelivered(g, ids[2])) ? id.compare(cursor.id) : 1;
  if (order === 0) return advanceByOne(streams, e, g, id);
  const skipsNothing = order < 0 && !mayLackEntriesAfter(streams, e, groups.lastDelivered(g, ids[2]));
  if (!skipsNothing) groups.setEntriesRead(g, streams.entriesAdded(e) > 0 ? entriesUpTo(streams, e, id) : UNKNOWN);
  groups.setLastDelivered(g, id);
}

/** Moves `streams.cursor` to the first entry after the given ID. Returns false if there is none. */
export function seekAfter(streams: StreamType, e: number, id: StreamId): boolean {
  const { cursor, ids } = streams;
  const from = ids[2].setFrom(id);
  if (!from.increment()) return false;
  streams.seek(e, from, ids[3].max(), RIGHT, cursor);
  return streams.next(cursor);
}

/** True if XDEL has removed the group's last delivered entry or a later one (`streamRangeHasTombstones`). */
function hasGapAhead(streams: StreamType, e: number, g: number): boolean {
  const deleted = streams.maxDeletedId(e, streams.ids[4]);
  if (streams.length(e) === 0 || deleted.isZero) return false;
  return streams.groups.lastDelivered(g, streams.ids[3]).compare(deleted) <= 0;
}

/**
 * Returns the number of entries not yet delivered to the group, or NaN if it is unknown. The result can be negative if
 * a client has set a wrong ENTRIESREAD.
 */
export function lagOf(streams: StreamType, e: number, g: number, countsTrimmed: boolean): number {
  const added = streams.entriesAdded(e);
  if (countsTrimmed && added > 0 && streams.groups.entriesRead(g) !== UNKNOWN && !hasGapAhead(streams, e, g))
    return added - streams.groups.entriesRead(g);
  if (added === 0 || streams.length(e) === 0) return 0;
  const last = streams.groups.lastDelivered(g, streams.ids[3]);
  // Like every Redis version, ignore the stored counter if the last delivered entry itself was deleted.
  const isLastDeleted = last.compare(streams.maxDeletedId(e, streams.ids[4])) === 0;
  let read = streams.groups.entriesRead(g);
  if (read === UNKNOWN || isLastDeleted || mayLackEntriesAfter(streams, e, last)) read = entriesUpTo(streams, e, last);
  return read === UNKNOWN ? Number.NaN : added - read;
}
