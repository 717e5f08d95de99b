/**
 * DEBUG OBJECT, HTSTATS and HTSTATS-KEY, which report how values and databases are stored.
 *
 * `serializedlength` is the size of the value in an RDB file.
 */
import { ERRORS } from '../../../base/errors.js';
import { hasMembers, LIST, NONE } from '../../../keyspace/entry.js';
import { SLOT_COUNT } from '../../../slots/slot-set.js';
import type { Database } from '../../../keyspace/database.js';
import { RIGHT, LEFT } from '../../../keyspace/types/common.js';
import { LISTPACK_FRAME } from '../../../keyspace/types/structures/listpack.js';
import { readInteger } from '../../arguments.js';
import type { Handler } from '../../handler.js';
import { withExpiredKeys } from './expired-keys.js';
import { encodingOf, refcountOf } from '../../keys/object.js';
import { chainsOf, describeChains } from './hash-table-stats.js';

const LRU_CLOCK_MASK = 0xffffff;
/** The number of bytes that a DUMP payload adds to the serialized value: type, RDB version and checksum. */
const PAYLOAD_FRAME = 11;

export const debugObject = withExpiredKeys((request, reply, db, session) => {
  const e = db.peek(request, 2);
  if (e === NONE) return reply.error(ERRORS.NO_KEY);
  const { engine } = db;
  const idle = engine.usage === 'lru' ? engine.usageClock.idleSeconds(db.meta(e), engine.now) : 0;
  const clock = (db.meta(e) >>> 8) & LRU_CLOCK_MASK;
  const isFast = request.argc === 4 && request.is(3, 'fast');
  const length = isFast ? '' : `serializedlength:${session.node.dumps.payload(db, e).length - PAYLOAD_FRAME} `;
  reply.simple(
    `Value at:0x${(e >>> 0).toString(16)} refcount:${refcountOf(db, e)} encoding:${encodingOf(db, e)} ` +
      `${length}lru:${clock} lru_seconds_idle:${idle}${listDetails(db, e, isFast)}`,
  );
});

function listDetails(db: Database, e: number, isFast: boolean): string {
  if (db.kind(e) !== LIST) return '';
  const { lists, limits } = db.engine.values;
  const r = db.record(e);
  const nodeCount = lists.lists.nodes.nodeCount(r);
  const average = (lists.length(e) / nodeCount).toFixed(2);
  let bytes = 0;
  if (!isFast) for (const each of nodeSizes(db, r)) bytes += each;
  return (
    ` ql_nodes:${nodeCount} ql_avg_node:${average} ql_listpack_max:${limits.listMaxListpackSize} ` +
    `ql_compressed:0${isFast ? '' : ` ql_uncompressed_size:${bytes}`}`
  );
}

/** Yields the size that each list node would have as a Redis listpack. */
function* nodeSizes(db: Database, r: number): Generator<number> {
  const { nodes } = db.engine.values.lists.lists;
  for (let node = nodes.end(r, LEFT); node !== 0; node = nodes.neighbour(node, RIGHT))
    yield nodes.bytes(node) + LISTPACK_FRAME;
}

// ── hash tables ─────────────────────────────────────────────────────────────

export const debugHtstats: Handler = (request, reply, db) => {
  const index = readInteger(request, 2, reply);
  if (Number.isNaN(index)) return;
  const { engine } = db;
  if (index < 0 || index >= engine.databaseCount) return reply.error(ERRORS.DEBUG_DATABASE);
  const requested = engine.database(index);
  const tables: number[] = [];
  for (let slot = 0; slot < SLOT_COUNT; slot++)
    if (requested.keysInSlot(slot) > 0) tables.push(requested.slotTable(slot));
  const volatile = chainsOf(engine.tables, tables, (e) => requested.expireAt(e) !== Number.POSITIVE_INFINITY);
  const all = chainsOf(engine.tables, tables, () => true);
  reply.verbatim(`[Dictionary HT]\n${describeChains(all)}[Expires HT]\n${describeChains(volatile)}`);
};

export const debugHtstatsKey: Handler = (request, reply, db) => {
  const e = db.peek(request, 2);
  if (e === NONE) return reply.error(ERRORS.NO_KEY);
  const { sets } = db.engine.values;
  if (sets.emulatesTable(e)) sets.convertToTable(e);
  if (!hasMembers(db.kind(e))) return reply.error(ERRORS.NO_HASH_TABLE);
  reply.verbatim(describeChains(chainsOf(db.engine.tables, [db.record(e)], () => true)));
};
