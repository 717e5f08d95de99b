/** Which RDB value types a server can load, derived from the version in its INFO. */
import { TYPE } from '../persistence/rdb-layout.js';
import { UserError } from '../system/user-error.js';

export interface ServerFormat {
  /** For messages, such as `Redis 7.0.15`. */
  readonly name: string;
  readonly rdbVersion: number;
}

const VALKEY_9 = 80;
/** The newest version that Redis and Valkey have in common. */
const SHARED = 11;
/** Redis releases, newest first, as major × 100 + minor, with the RDB version of each. */
// biome-ignore format: a table
const REDIS_VERSIONS = [[810, 15], [808, 14], [806, 13], [704, 12], [702, 11], [700, 10], [602, 9]] as const;
/** The last value type that each RDB version added, in Redis' numbering. */
// biome-ignore format: a table
const LAST_TYPES: Readonly<Record<number, number>> = { 9: 15, 10: 19, 11: 21, 12: 25, 13: 26, 14: 28, 15: 32 };

export function serverFormatOf(info: ReadonlyMap<string, string>): ServerFormat {
  const valkey = info.get('valkey_version');
  if (valkey !== undefined)
    return { name: `Valkey ${valkey}`, rdbVersion: Number.parseInt(valkey, 10) >= 9 ? VALKEY_9 : SHARED };
  const version = info.get('redis_version') ?? 'of an unknown version';
  const [major = 0, minor = 0] = version.split('.').map(Number);
  const row = REDIS_VERSIONS.find(([release]) => major * 100 + minor >= release);
  if (row === undefined) throw new UserError(`Redis ${version} is not supported. The oldest supported release is 6.2.`);
  return { name: `Redis ${version}`, rdbVersion: row[1] };
}

/** `type` is the internal number from `typeIn` (rdb-versions.ts). */
export function canLoad({ rdbVersion }: ServerFormat, type: number): boolean {
  if (rdbVersion !== VALKEY_9) return type <= (LAST_TYPES[rdbVersion] ?? 0);
  return type <= (LAST_TYPES[SHARED] ?? 0) || type === TYPE.VALKEY_HASH_TTL;
}

export function hasFieldTtls({ rdbVersion }: ServerFormat): boolean {
  return rdbVersion > SHARED;
}

/** Redis 7.0 added functions, stream counters and PEXPIRETIME. */
export function isRedis6({ rdbVersion }: ServerFormat): boolean {
  return rdbVersion < 10;
}

/** The first nine bytes of an RDB file in this format. */
export function rdbMagic({ rdbVersion }: ServerFormat): string {
  return rdbVersion === VALKEY_9 ? 'VALKEY080' : `REDIS${String(rdbVersion).padStart(4, '0')}`;
}
