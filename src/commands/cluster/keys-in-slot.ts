/**
 * CLUSTER KEYSLOT, COUNTKEYSINSLOT and GETKEYSINSLOT.
 *
 * As in Redis, expired keys are included until they are deleted. Redis 8 leaves out the keys of an unfinished import.
 */
import { ERRORS } from '../../base/errors.js';
import type { Database } from '../../keyspace/database.js';
import { keysOfSlot } from '../../keyspace/scan.js';
import { keySlot } from '../../slots/key-slot.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';
import { type ClusterCall, inCluster } from './in-cluster.js';

type KeysCall = Pick<ClusterCall, 'request' | 'reply' | 'db'>;

export const slotOfKey: Handler = inCluster(writeSlotOfKey);
export const countKeysInSlot: Handler = inCluster(writeKeyCount);
export const getKeysInSlot: Handler = inCluster(writeKeysInSlot);

export function writeSlotOfKey({ request, reply }: KeysCall): void {
  reply.integer(keySlot(request.buf, request.off[2], request.len[2]));
}

function isHidden({ engine }: Database, slot: number): boolean {
  return engine.profile.slotMigration === 'redis' && engine.importing?.has(slot) === true;
}

export function writeKeyCount({ request, reply, db }: KeysCall): void {
  const slot = readInteger(request, 2, reply);
  if (Number.isNaN(slot)) return;
  if (slot < 0 || slot >= SLOT_COUNT) return reply.error(ERRORS.INVALID_SLOT_COUNT);
  reply.integer(isHidden(db, slot) ? 0 : db.keysInSlot(slot));
}

export function writeKeysInSlot({ request, reply, db }: KeysCall): void {
  const slot = readInteger(request, 2, reply);
  if (Number.isNaN(slot)) return;
  const max = readInteger(request, 3, reply);
  if (Number.isNaN(max)) return;
  if (slot < 0 || slot >= SLOT_COUNT || max < 0) return reply.error(ERRORS.INVALID_SLOT_OR_KEYS);
  const found = keysOfSlot(db, slot, isHidden(db, slot) ? 0 : max);
  reply.arrayHeader(found.length);
  for (const e of found) db.writeKey(e, reply);
}
