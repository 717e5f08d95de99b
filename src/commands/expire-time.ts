/**
 * Helpers for expire times, which a client gives either as a TTL or as a Unix timestamp.
 *
 * A double is exact up to 2⁵³, so ordinary times are computed as numbers. Larger values use BigInt to detect the 64-bit
 * overflow that Redis rejects.
 */
import type { ArgsBuilder } from '../keyspace/changes.js';
import { EVENT } from '../keyspace/events.js';
import type { Database } from '../keyspace/database.js';
import type { Request } from '../resp/request.js';
import { int64At } from './arguments.js';

const INT64_MAX = 2n ** 63n - 1n;

/**
 * Converts argument i, an integer beyond ±2⁵³, to a Unix time in ms, rounded to a double. Returns NaN on 64-bit
 * overflow.
 */
export function hugeExpireTime(request: Request, i: number, unitMs: number, baseMs: number): number {
  const at = (int64At(request, i) ?? 0n) * BigInt(unitMs);
  const inRange = at <= INT64_MAX && at >= -INT64_MAX - 1n && at + BigInt(baseMs) <= INT64_MAX;
  return inRange ? Number(at + BigInt(baseMs)) : Number.NaN;
}

/** Propagates the expire time as an absolute timestamp, even if the client gave a relative one. */
export function writeExpireTime(
  args: ArgsBuilder,
  request: Request,
  i: number,
  unitMs: number,
  baseMs: number,
  at: number,
): void {
  if (Number.isSafeInteger(at)) args.integer(at);
  else args.text(String((int64At(request, i) ?? 0n) * BigInt(unitMs) + BigInt(baseMs)));
}

/** Deletes the key in argument 1 because its new expire time is in the past, and propagates the deletion. */
export function expireNow(request: Request, db: Database, e: number): void {
  const { lazily } = db.engine;
  if (lazily.expire) db.removeLazily(e);
  else db.remove(e);
  db.propagateAsDeletion(request, 1, lazily.expire);
  const isExpiry = db.engine.profile.pastTimeExpires;
  if (isExpiry) db.engine.expiredKeys++;
  db.wrote(request, 1, isExpiry ? EVENT.expired : EVENT.del, 1);
}
