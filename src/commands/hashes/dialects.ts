/** The differences between the field TTLs of Redis and Valkey, apart from their syntax (ttl-arguments.ts). */
import type { Database } from '../../keyspace/database.js';
import { EVENT } from '../../keyspace/events.js';

export interface Dialect {
  /** A read deletes the expired fields that it names. */
  readonly readsDelete: boolean;
  /** HSET and HDEL count a field that has expired but is still stored as an existing field. */
  readonly countsExpired: boolean;
  /** A write replaces an expired field without HDEL, so the key and its TTL survive even if that was the last field. */
  readonly overwritesExpired: boolean;
  /** The event when a command sets a time in the past. */
  readonly pastEvent: number;
  /** HTTL and HEXPIRETIME add this many milliseconds before they round down to seconds. */
  readonly roundingMs: number;
  /** HGETEX counts a keyspace hit or miss. */
  readonly hgetexCountsHits: boolean;
  /** HGETDEL is propagated as HDEL. */
  readonly hgetdelAsHdel: boolean;
  /** The propagated HSETEX keeps its FNX or FXX, and HPEXPIREAT its condition if every field has met it. */
  readonly propagatesConditions: boolean;
  /** A time in the past is propagated as one HDEL per field. For HSETEX that includes fields that did not exist. */
  readonly hdelPerField: boolean;
}

const DIALECTS = {
  redis: {
    readsDelete: true,
    countsExpired: true,
    overwritesExpired: false,
    pastEvent: EVENT.hdel,
    roundingMs: 999,
    hgetexCountsHits: false,
    hgetdelAsHdel: true,
    propagatesConditions: true,
    hdelPerField: true,
  },
  valkey: {
    readsDelete: false,
    countsExpired: false,
    overwritesExpired: true,
    pastEvent: EVENT.hexpired,
    roundingMs: 500,
    hgetexCountsHits: true,
    hgetdelAsHdel: false,
    propagatesConditions: false,
    hdelPerField: false,
  },
} as const satisfies Record<string, Dialect>;

export function dialectOf(db: Database): Dialect {
  return DIALECTS[db.engine.profile.fieldTtlDialect];
}
