/** Reads and ends the TTLs of keys without commands, which the application could see in MONITOR or in statistics. */
import { viewOf } from '../../base/bytes.js';
import type { Database } from '../../keyspace/database.js';
import { NONE } from '../../keyspace/entry.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { InProcessNode } from '../../embed/in-process/node.js';

export interface KeyRef {
  readonly node: InProcessNode;
  readonly database: number;
  readonly name: Buffer;
}

export interface VolatileKey extends KeyRef {
  readonly expireAt: number;
}

/** Garbage collection, swapping or a network timeout can stall a process for about this long. */
export const MAX_STALL_MS = 60_000;

export function isLongLived({ node, expireAt }: VolatileKey): boolean {
  return expireAt - node.engine.now > MAX_STALL_MS;
}

export function idOf({ database, name }: KeyRef): string {
  return `${database}:${name.toString('latin1')}`;
}

/** Returns null if the key does not exist or has expired. */
export function find({ node, database, name }: KeyRef): { db: Database; e: number } | null {
  if (node.host.isStopped) return null;
  const db = node.engine.database(database);
  const e = db.entryOf(name, viewOf(name), 0, name.length);
  return e === NONE || db.isExpired(e) ? null : { db, e };
}

/** Returns those of the keys that have a TTL, with the shortest first. */
export function volatileOf(keys: Iterable<KeyRef>): VolatileKey[] {
  const volatile = [...keys].flatMap((key) => {
    const found = find(key);
    const expireAt = found?.db.expireAt(found.e) ?? Number.POSITIVE_INFINITY;
    return Number.isFinite(expireAt) ? { ...key, expireAt } : [];
  });
  return volatile.sort((a, b) => a.expireAt - b.expireAt);
}

export function allVolatileKeys(node: InProcessNode): VolatileKey[] {
  const { engine } = node;
  const keys: VolatileKey[] = [];
  for (let database = 0; database < engine.databaseCount; database++) {
    const db = engine.database(database);
    const total = keys.length + db.volatileCount;
    const visit = (e: number): void => {
      const expireAt = db.expireAt(e);
      if (Number.isFinite(expireAt)) keys.push({ node, database, name: Buffer.from(db.keyBytes(e)), expireAt });
    };
    for (let slot = 0; slot < SLOT_COUNT && keys.length < total; slot++)
      if (db.keysInSlot(slot) > 0) engine.tables.each(db.slotTable(slot), visit);
  }
  return keys;
}

/** Moves a key's expiry time into the past. The node then deletes the key as it deletes any expired one. */
export function expire(key: KeyRef): void {
  const found = find(key);
  found?.db.setExpire(found.e, key.node.engine.now - 1);
}

/** Moves the wall time past a key's expiry time. A cluster's heartbeats are not affected. */
export function outlast({ node, expireAt }: VolatileKey): void {
  const { clock } = node.host.context;
  const ms = Math.max(0, expireAt - clock.wallMs());
  clock.advancedMs += ms + 2; // a key is valid in its last millisecond, and a real clock's readings are truncated
  node.updateTime(node.host.monotonicMs());
}
