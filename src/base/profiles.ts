/**
 * The compatibility profiles, and the table of what differs between them.
 *
 * The `compat` directive selects a profile. A profile decides what a node says and writes. It never limits what a node
 * reads: files, payloads and replicated commands of all three servers are accepted in every profile.
 *
 * Code asks for a row, such as `profile.shortestDoubles`, and never compares profile names. The commands and directives
 * of each profile are marked in their own tables (commands/row.ts, node/config/table.ts).
 */

export const PROFILE_NAMES = ['redis-7.0', 'valkey-9', 'redis-8'] as const;
export type ProfileName = (typeof PROFILE_NAMES)[number];

// biome-ignore format: a table
const DIFFERENCES = {
  //                           redis-7.0       valkey-9        redis-8

  // ── Identity ──
  name:                        PROFILE_NAMES,
  /** The `server` and `version` fields of HELLO. */
  server:                      ['redis',       'valkey',       'redis'],
  version:                     ['7.0.15',      '9.1.0',        '8.8.0'],
  /** `redis_version` in INFO, and `redis.REDIS_VERSION` in scripts. */
  redisVersion:                ['7.0.15',      '7.2.4',        '8.8.0'],

  // ── Connections, ACL, scripts and other server commands ──

  // ── Strings, keys, bitmaps, sorted sets and geo ──

  // ── Hashes, sets, lists and streams ──
  /** Small sets and small lists have the encoding `listpack`. */
  listpackSetsAndLists:        [false,         true,           true],
  /** A small hash with field TTLs has the encoding `listpackex` instead of `hashtable`. */
  listpackHashTtls:            [true,          false,          true],
  /** The syntax, errors, events and propagation of field TTLs (commands/hashes/dialects.ts). */
  fieldTtlDialect:             ['redis',       'valkey',       'redis'],
  /** HINCRBYFLOAT is propagated as HSETEX KEEPTTL even if the field has no TTL. */
  hincrbyfloatAsHsetex:        [false,         false,          true],
  hscanNoValues:               [false,         true,           true],
  /** SPOP with a count is propagated as SREM with many members. */
  batchesSpop:                 [false,         true,           true],
  /** XINFO reports when a consumer last got an entry, and a read or claim creates the consumer even if it gets none. */
  consumerActivity:            [false,         true,           true],
  /** XREADGROUP also propagates XGROUP SETID, and rereading pending entries does not count as a change. */
  propagatesEntriesRead:       [false,         true,           true],
  /** A blocked XREAD or XREADGROUP has no default COUNT, and fails with NOGROUP or WRONGTYPE if its stream is gone. */
  rerunsBlockedReads:          [false,         true,           true],
  /** XREAD BLOCK in a script returns at once instead of failing. */
  streamBlockInScripts:        [false,         true,           true],
  /** What the ID `+` of XREAD stands for. Valkey returns nothing if the entry with the last ID was deleted. */
  xreadPlus:                   [null,          'last id',      'last entry'],
  /** How the error for unbalanced streams lists the special IDs of XREAD. Null for the text of Redis 7.0. */
  xreadSpecialIds:             [null,          " or '$'",      ", '+', or '$'"],
  xsetidChecksMaxDeleted:      [false,         true,           true],
  /** XGROUP lowers ENTRIESREAD to the number of entries that were ever added. */
  capsEntriesRead:             [false,         false,          true],
  /** KEEPREF, DELREF, ACKED, IDMP, XREADGROUP CLAIM, and their fields in XINFO. */
  streamExtensions:            [false,         false,          true],

  // ── Files, payloads and replication ──
  /** The RDB version of files and DUMP payloads, unless the data needs another (persistence/versions/formats.ts). */
  rdbVersion:                  [10,            80,             14],
  /** The RDB version for a replica that does not send REPLCONF VERSION. */
  replicaRdbVersion:           [10,            11,             14],
  /** A replica sends REPLCONF VERSION, and a primary acknowledges it. */
  replconfVersion:             [false,         true,           false],
  /** RESTORE accepts a payload whose checksum is zero. */
  zeroPayloadChecksum:         [false,         false,          true],

  // ── Cluster ──
  /** Shard IDs, node names and forgotten nodes on the bus, and aux fields in nodes.conf. */
  shardIds:                    [false,         true,           true],
  /** Valkey's node flags, light header, addresses for clients and availability zones. */
  valkeyBus:                   [false,         true,           false],
  /** The secret that nodes share over the bus for `AUTH "internal connection"`. */
  internalSecret:              [false,         false,          true],
  /** CLUSTER SETSLOT reaches the replicas before it takes effect, and an open slot survives a failover. */
  replicatedSetSlot:           [false,         true,           false],
  /** CLUSTER REPLICATE NO ONE, and the counts of failing nodes and of bytes in CLUSTER INFO. */
  valkeyClusterCommands:       [false,         true,           false],
  /** SELECT, MOVE and COPY work in cluster mode even if `cluster-databases` is 1. */
  clusterDatabases:            [false,         true,           false],
  /** The protocol of atomic slot migration. */
  slotMigration:               [null,          'valkey',       'redis'],
  /** CLUSTER SLOT-STATS reports `memory-bytes`. */
  slotMemoryStats:             [false,         false,          true],

  // ── End of the table ──
} as const satisfies Record<string, readonly [unknown, unknown, unknown]>;

export type Profile = { readonly [Row in keyof typeof DIFFERENCES]: (typeof DIFFERENCES)[Row][number] };

/** The rows whose values are true or false. */
export type Feature = { [Row in keyof Profile]: Profile[Row] extends boolean ? Row : never }[keyof Profile];

function column(index: number): Profile {
  const fields: PropertyDescriptorMap = {};
  for (const [row, values] of Object.entries(DIFFERENCES)) fields[row] = { value: values[index], enumerable: true };
  // Adding the fields one by one would put the object in V8's slow dictionary mode.
  return Object.defineProperties({}, fields) as Profile;
}

export const PROFILES: Readonly<Record<ProfileName, Profile>> = {
  'redis-7.0': column(0),
  'valkey-9': column(1),
  'redis-8': column(2),
};

export const DEFAULT_PROFILE = PROFILES['redis-7.0'];

export function isProfileName(word: string): word is ProfileName {
  return (PROFILE_NAMES as readonly string[]).includes(word);
}

/** Returns the profiles that a table row names among its flags. A row that names none belongs to all profiles. */
export function profilesIn(words: readonly string[]): readonly ProfileName[] {
  const named = words.filter(isProfileName);
  return named.length === 0 ? PROFILE_NAMES : named;
}

/** Returns the log message for a command or directive that only other profiles have. */
export function describeOtherProfile(what: string, profiles: readonly ProfileName[], current: Profile): string {
  const choices = profiles.map((name) => `'compat ${name}'`).join(' or ');
  return `${what} is not part of the profile ${current.name}. It is available with ${choices}.`;
}
