/**
 * The RDB formats that sextet writes, and the choice between them.
 *
 * A node writes the format of its profile. If that format cannot hold the data, for example a field TTL in version 10,
 * the node writes the oldest Redis format that can. Nothing is dropped: sextet reads the result in every profile, and a
 * server that is too old refuses it by its version number.
 */
import type { Database } from '../../keyspace/database.js';
import type { Engine } from '../../keyspace/engine.js';
import { TYPE } from '../rdb-layout.js';
import { MODULE, STREAM } from '../../keyspace/entry.js';
import type { Profile } from '../../base/profiles.js';

export interface RdbFormat {
  /** The version in the footer of a DUMP payload. */
  readonly version: number;
  /** The first nine bytes of a file. */
  readonly magic: string;
  /** Whose encoding of field TTLs the format has, if any. */
  readonly fieldTtls: 'redis' | 'valkey' | null;
  readonly streamType: number;
}

// biome-ignore format: a table
export const RDB_FORMATS = {
  10: { version: 10, magic: 'REDIS0010', fieldTtls: null,     streamType: TYPE.STREAM_LISTPACKS_2 },
  11: { version: 11, magic: 'REDIS0011', fieldTtls: null,     streamType: TYPE.STREAM_LISTPACKS_3 },
  12: { version: 12, magic: 'REDIS0012', fieldTtls: 'redis',  streamType: TYPE.STREAM_LISTPACKS_3 },
  14: { version: 14, magic: 'REDIS0014', fieldTtls: 'redis',  streamType: TYPE.STREAM_LISTPACKS_5 },
  80: { version: 80, magic: 'VALKEY080', fieldTtls: 'valkey', streamType: TYPE.STREAM_LISTPACKS_3 },
} as const satisfies Record<number, RdbFormat>;

export type RdbVersion = keyof typeof RDB_FORMATS;

/** The version that has the native types of base/modules.ts. */
export const NATIVE_TYPES_SINCE = 14;

/** The data that not every format can hold. */
interface Needs {
  readonly hasFieldTtls: boolean;
  /** Entries released by XNACK, or the state of idempotent producers. */
  readonly hasStreamExtras: boolean;
  readonly hasNativeTypes: boolean;
}

export interface FormatChoice {
  readonly format: RdbFormat;
  /** Names the data that the preferred format cannot hold, or null if `format` is the preferred one. */
  readonly because: string | null;
}

function choose(preferred: RdbVersion, { hasFieldTtls, hasStreamExtras, hasNativeTypes }: Needs): FormatChoice {
  const format = RDB_FORMATS[preferred];
  if (hasNativeTypes && preferred !== NATIVE_TYPES_SINCE)
    return { format: RDB_FORMATS[NATIVE_TYPES_SINCE], because: 'value types of Redis 8.8' };
  if (hasStreamExtras && format.streamType !== TYPE.STREAM_LISTPACKS_5)
    return { format: RDB_FORMATS[14], because: 'streams with XNACK or IDMP state' };
  if (hasFieldTtls && format.fieldTtls === null) return { format: RDB_FORMATS[12], because: 'hash fields with a TTL' };
  return { format, because: null };
}

/** Chooses the format for a snapshot that starts now. */
export function formatOfDataset(engine: Engine, preferred: RdbVersion): FormatChoice {
  let hasFieldTtls = false;
  for (let i = 0; i < engine.databaseCount; i++) hasFieldTtls ||= engine.database(i).volatileHashCount > 0;
  return choose(preferred, {
    hasFieldTtls,
    hasStreamExtras: engine.values.streams.nodes.extrasCount > 0,
    hasNativeTypes: engine.values.modules.nativeCount > 0,
  });
}

/** The first Valkey version, as REPLCONF VERSION states it, that reads RDB version 80. */
const VALKEY_9 = 0x09_00_00;

/** Returns the preferred RDB version for a replica. `announced` is its version, or 0 if it has not sent one. */
export function versionForReplica(profile: Profile, announced: number): RdbVersion {
  return announced >= VALKEY_9 ? profile.rdbVersion : profile.replicaRdbVersion;
}

/**
 * Returns the preferred RDB version for a backup, such as that of `valkey-cli --rdb`. Valkey streams its older format
 * to such a client, and fails if the data does not fit. The profile's own format is used then.
 */
export function versionForBackup(engine: Engine, announced: number, isDiskless: boolean): RdbVersion {
  const version = versionForReplica(engine.profile, announced);
  return isDiskless && formatOfDataset(engine, version).because === null ? version : engine.profile.rdbVersion;
}

/** Returns true if the real server of the profile opens files of this RDB version. */
export function isReadByServer(profile: Profile, version: number): boolean {
  return version === profile.rdbVersion || version <= profile.replicaRdbVersion;
}

/** Chooses the format for the DUMP payload of one key. */
export function formatOfValue(db: Database, e: number): RdbFormat {
  const { profile, values } = db.engine;
  const hasStreamExtras = db.kind(e) === STREAM && values.streams.hasExtras(e);
  const hasNativeTypes = db.kind(e) === MODULE && values.modules.infoAt(db.record(e)).native !== undefined;
  return choose(profile.rdbVersion, { hasFieldTtls: db.hasFieldTtls(e), hasStreamExtras, hasNativeTypes }).format;
}
