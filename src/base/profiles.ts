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
  /** The product's name in the log and in `--version`. */
  title:                       ['Redis',       'Valkey',       'Redis'],
  /** The `server` and `version` fields of HELLO. */
  server:                      ['redis',       'valkey',       'redis'],
  version:                     ['7.0.15',      '9.1.0',        '8.8.0'],
  /** `redis_version` in INFO, and `redis.REDIS_VERSION` in scripts. */
  redisVersion:                ['7.0.15',      '7.2.4',        '8.8.0'],

  // ── Connections, ACL, scripts and other server commands ──
  /** The first word of the last line of each HELP, which the tests of clients match. */
  helpVerb:                    ['Prints',      'Print',        'Print'],
  /** SENTINEL CONFIG takes several parameters, and has `loglevel`. */
  newerSentinelConfig:         [false,         true,           true],
  /** The keyspace events `overwritten` and `type_changed`. */
  overwriteEvents:             [false,         false,          true],
  /** `log-format json` has Valkey's fields instead of sextet's. */
  valkeyLogFormats:            [false,         true,           false],
  /** ACL errors name the user, new users have `sanitize-payload`, and ACL LOG has IDs and timestamps. */
  newerAcl:                    [false,         true,           true],
  /** Command rules are described as they were given, instead of being derived from the permissions. */
  aclRulesAsGiven:             [false,         true,           true],
  /** ACL LOAD keeps the connections of users that the file still has. */
  aclLoadKeepsClients:         [false,         true,           true],
  /** ACL has the category `array`, and rules may name the commands of arrays, vector sets and HOTKEYS. */
  aclKnowsArrays:              [false,         false,          true],
  /** JSON.SET FPHA, Bloom filters with EXPANSION 0, and filter defaults that CONFIG SET can change. */
  newerModules:                [false,         false,          true],
  aclDatabases:                [false,         true,           false],
  /** HELLO validates all its options before it applies any. */
  atomicHello:                 [false,         true,           true],
  /** The filters of CLIENT KILL and CLIENT LIST: those of 7.0, also MAXAGE, or all of Valkey's for both commands. */
  clientFilters:               ['basic',       'all',          'maxage'],
  /** CLIENT UNBLOCK ignores its reason if more arguments follow. */
  unblockIgnoresExtra:         [false,         true,           false],
  /** The additional fields of CLIENT LIST. */
  clientFields:                ['none',        'valkey',       'redis'],
  /** A blocked command counts as a call when it is unblocked, not when it blocks. */
  countsWhenUnblocked:         [false,         true,           true],
  /** A message that a client's own command causes follows that command's reply. */
  pushesAfterReply:            [false,         true,           true],
  /** Client-side caching tracks the keys that a script reads, not the keys that it declares. */
  tracksScriptReads:           [false,         true,           true],
  /** The error for a command that MULTI does not allow names the command. */
  multiErrorNamesCommand:      [false,         true,           false],
  readonlyWithoutCluster:      [false,         true,           false],
  /** A replica reports the offset that its AOF has fsynced, for WAITAOF. */
  acksFsyncs:                  [false,         true,           true],
  bgsaveCancel:                [false,         true,           false],
  /** SHUTDOWN SAFE and SHUTDOWN FAILOVER. */
  clusterShutdown:             [false,         true,           false],
  /** The logs of large requests and large replies. */
  commandLog:                  [false,         true,           false],
  /** INFO commandstats has each command's slow log figures. */
  slowlogStats:                [false,         false,          true],
  /** The number of scripts that EVAL may add to the cache before the least recently used one is evicted. */
  evalCacheLimit:              [Infinity,      500,            500],
  /** CLIENT PAUSE rejects extra arguments. Otherwise they make it pause all clients. */
  pauseChecksArity:            [true,          false,          true],
  /** PFDEBUG has the subcommand SIMD. */
  pfdebugSimd:                 [false,         true,           true],
  /** Scripts have `os.clock`. */
  luaOs:                       [false,         true,           true],
  /** Scripts have the global `server`, with Valkey's name and version. */
  luaServer:                   [false,         true,           false],
  /** `redis.acl_check_cmd` checks the number of arguments. */
  luaAclChecksArity:           [false,         false,          true],
  /** `cjson.decode_array_with_array_mt`. */
  cjsonArrayMetatable:         [false,         false,          true],
  /** The engine in a script's shebang is looked up by its name in any case, after the options are checked. */
  scriptEngines:               [false,         true,           false],
  scriptErrorsHaveSha:         [true,          false,          true],
  /** The name of the count of hashes with field TTLs in INFO keyspace. */
  volatileHashesField:         ['',            'keys_with_volatile_items', 'subexpiry'],
  /** The error of a killed function names FUNCTION KILL instead of SCRIPT KILL. */
  namesFunctionKill:           [false,         true,           false],
  /** CONFIG GET sorts its reply by name. */
  sortsConfig:                 [false,         true,           false],
  /** The slow log hides the user names in ACL commands, and takes no ID while its length is 0. */
  newerSlowlog:                [false,         true,           true],
  /** The client address of a script's commands in the slow log. Null for the address and name of the caller. */
  scriptSlowlogAddress:        ['?:0',         null,           ''],
  /** CLIENT LIST counts the running request in `qbuf`. */
  qbufHasRequest:              [true,          false,          true],
  /** A propagated transaction has its first SELECT after MULTI instead of before it. */
  selectsInsideMulti:          [false,         true,           true],
  /** LATENCY LATEST also has the sum and the number of an event's samples. */
  latencyTotals:               [false,         true,           false],
  /** The time stands still during a script or a transaction, also for TIME and TTLs. */
  freezesTime:                 [false,         true,           true],
  /** The error for an unknown command ends in "with args beginning with:" even if there are no arguments. */
  echoesNoArguments:           [true,          true,           false],
  /** The parser checks every CRLF of a request, and an inline argument may continue after a closing quote. */
  valkeyRequests:              [false,         true,           false],
  /** An unauthenticated client gets NOAUTH even for an unknown command or a wrong number of arguments. */
  authenticatesFirst:          [false,         true,           false],
  /** `client-query-buffer-limit` also applies to the read that completes a request. */
  limitsWholeRequest:          [false,         true,           true],
  /** CLIENT UNBLOCK ERROR counts the blocked command as rejected instead of failed. */
  unblockRejects:              [false,         true,           false],
  /** Too many error codes disable INFO errorstats, instead of sharing one counter. */
  disablesErrorStats:          [false,         false,          true],
  /** The log has a "Ready to accept connections" line for each kind of listener. */
  logsEachListener:            [false,         true,           true],
  /** The level of the first lines of the log. */
  startupLogLevel:             ['warning',     'notice',       'notice'],
  /** The log warns at startup if clients need no password. */
  warnsWithoutAuth:            [false,         false,          true],
  /** COMMAND INFO calls the flag `skip_slowlog` by this name. */
  skipSlowlogFlag:             ['skip_slowlog', 'skip_commandlog', 'skip_slowlog'],

  // ── Strings, keys, bitmaps, sorted sets and geo ──
  /** Doubles are printed in a short form that reads back exactly, instead of with 17 digits. */
  shortestDoubles:             [false,         true,           true],
  shortestCoordinates:         [false,         false,          true],
  /** The rule for the `embstr` encoding: a limit on the value, or on the allocation that holds key and value. */
  embstrRule:                  ['value',       '128 bytes',    '64 bytes'],
  sharedIntegers:              [true,          false,          false],
  /** SET with an expire time in the past deletes the key at once instead of storing it. */
  setDeletesExpired:           [false,         true,           true],
  /** A key that a command gives an expire time in the past counts as expired instead of deleted. */
  pastTimeExpires:             [false,         true,           false],
  setIfEq:                     [false,         true,           true],
  /** SET IFNE, IFDEQ and IFDNE. A condition may also be repeated, or followed by NX or XX. */
  setIfNe:                     [false,         false,          true],
  /** MSETEX emits a key's `expire` event before its `set` event. */
  msetexExpiresFirst:          [false,         false,          true],
  msetexCountError:            ['', 'ERR invalid numkeys value or out of range', 'ERR invalid numkeys value'],
  msetexPairsError:            ['',            'ERR syntax error', 'ERR wrong number of key-value pairs'],
  /** SCAN and its relatives reject an empty or negative cursor. */
  strictCursors:               [false,         true,           true],
  /** SCAN's TYPE: looks each key up; needs a known type and expires only keys of it; or expires, then compares. */
  scanType:                    ['lookup',      'known',        'compare'],
  /** BITCOUNT and BITPOS check their arguments before they look up the key. */
  bitArgumentsFirst:           [false,         true,           true],
  bitcountOpenEnd:             [false,         true,           false],
  /** BITOP DIFF, DIFF1, ANDOR and ONE. */
  bitopSetOperations:          [false,         false,          true],
  aggregateCount:              [false,         false,          true],
  zscanNoScores:               [false,         true,           false],
  geoPolygons:                 [false,         true,           false],
  geoErrorNamesMember:         [false,         true,           false],
  /** GETEX checks its time before it looks up the key. */
  getexTimeFirst:              [false,         true,           false],
  /** GETDEL is propagated as UNLINK if `lazyfree-lazy-user-del` is on. */
  getdelUnlinks:               [true,          false,          false],
  /** SET and MSETEX with PXAT are propagated as they came. */
  keepsSetPxat:                [false,         true,           true],
  /** A RESTORE that only deletes a key is propagated as UNLINK if `lazyfree-lazy-server-del` is on. */
  restoreUnlinks:              [false,         true,           true],
  /** LREM accepts the count -2⁶³. */
  lremAnyCount:                [true,          false,          false],
  /** The weights of SORT: lenient ones may be empty or start with spaces, and decimal ones may not be hexadecimal. */
  sortWeights:                 ['lenient',     'decimal',      'strict'],
  /** Scores, bounds, weights and coordinates may be hexadecimal, and bounds may start with spaces. */
  strtodSyntax:                [true,          false,          true],
  /** A blocking timeout that overflows is out of range instead of negative. */
  timeoutRangeError:           [false,         true,           true],
  /** Checking whether a key can serve a blocked client deletes the key if it has expired. */
  wakingExpires:               [true,          false,          false],
  /** BLMOVE and BRPOPLPUSH are checked against `maxmemory` again when they are woken. */
  wokenChecksMemory:           [false,         true,           true],
  /** In a cluster, SORT accepts BY and GET patterns whose keys are all in the slot of the sorted key. */
  sortPatternsInSlot:          [false,         true,           true],
  /** ZADD and HSET choose the encoding from the number of their arguments before they add any. */
  convertsByArgumentCount:     [false,         true,           true],
  /** ZADD also does so from the length of its longest member. */
  zaddConvertsByLength:        [false,         true,           false],
  /** SET counts a keyspace hit for its condition. SET and RESTORE count an expired key for a time in the past. */
  setCountsMore:               [false,         false,          true],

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
  /** XREADGROUP also propagates XGROUP SETID. */
  propagatesEntriesRead:       [false,         true,           true],
  /** The XCLAIM that XREADGROUP propagates has the group's last ID from before the read. */
  propagatesPriorLastId:       [false,         false,          true],
  /** Rereading pending entries counts as a change. */
  countsRereads:               [true,          true,           false],
  /** A woken XREAD or XREADGROUP reads all its streams without a default COUNT, or fails with NOGROUP or WRONGTYPE. */
  rerunsBlockedReads:          [false,         true,           true],
  /** XREAD BLOCK in a script returns at once instead of failing. */
  streamBlockInScripts:        [false,         true,           true],
  /** What the ID `+` of XREAD stands for. Valkey returns nothing if the entry with the last ID was deleted. */
  xreadPlus:                   [null,          'last id',      'last entry'],
  /** How the error for unbalanced streams lists the special IDs of XREAD. Null for the text of Redis 7.0. */
  xreadSpecialIds:             [null,          " or '$'",      ", '+', or '$'"],
  xsetidChecksMaxDeleted:      [false,         true,           true],
  /** XADD with `ms-*` after the highest sequence number fails as too low, not as too large. */
  xaddSequenceTooLow:          [false,         true,           true],
  /** The lag of a group includes entries that were trimmed before it read them. */
  lagCountsTrimmed:            [false,         true,           false],
  /** LPOS refuses the RANK whose negation overflows. */
  lposChecksRank:              [false,         true,           true],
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
  /** A primary at offset 0 pings a new replica at once, so that CLUSTER SLOTS and SHARDS show it as online. */
  pingsEmptyStream:            [false,         true,           false],
  /** RESTORE accepts a payload whose checksum is zero. */
  zeroPayloadChecksum:         [false,         false,          true],
  /** A primary drops expired hash fields while it loads an RDB, instead of expiring them afterwards. */
  dropsFieldsOnLoad:           [true,          true,           false],
  /** DEBUG RELOAD keeps the dataset if the file has a wrong signature or version. */
  checksHeaderBeforeFlush:     [false,         true,           false],
  /** Without a backlog, each command that is written to the AOF advances the replication offset by one. */
  aofAdvancesOffset:           [false,         true,           true],
  /** The AOF manifest has the replication offsets at which each incremental file starts and ends. */
  manifestOffsets:             [false,         false,          true],
  /** A bad command in the AOF is logged with the error that a client would get. */
  aofLogsCommandError:         [false,         true,           false],
  /** The RDB file of a full sync becomes the base file of the AOF, which saves a rewrite. */
  syncRdbAsAofBase:            [false,         true,           false],
  /** FAILOVER leaves clients blocked until the target has taken over. */
  failoverKeepsBlocked:        [false,         true,           false],
  /** How INFO commandstats counts a blocked command that ends because the node becomes a replica. */
  roleChangeCounter:           [null,          'rejected',     'failed'],
  /** Log lines about replication say "primary" and "replica" instead of "master" and "slave". */
  logsSayPrimary:              [false,         true,           false],
  /** A replica's hard output limit applies before the stream is written, not only to what its socket did not take. */
  limitsReplicaBeforeWrite:    [false,         true,           true],
  /** The end of each replica's line in INFO replication. */
  replicaInfoSuffix:           ['',            ',type=replica', ',io-thread=0'],

  // ── Cluster ──
  /** Shard IDs, node names and forgotten nodes on the bus, and aux fields in nodes.conf. */
  shardIds:                    [false,         true,           true],
  /** The rules for elections, membership and the bus (gossip/rules.ts), and the wording of the cluster's log. */
  clusterDialect:              ['redis',       'valkey',       'redis'],
  /** A failover is recognized by the shard ID instead of the slots, so a shard without slots can fail over too. */
  shardFailovers:              [false,         true,           false],
  /** The secret that nodes share over the bus for `AUTH "internal connection"`. */
  internalSecret:              [false,         false,          true],
  /** CLUSTER SETSLOT reaches the replicas before it takes effect, and an open slot survives a failover. */
  replicatedSetSlot:           [false,         true,           false],
  /** Keys in several slots get CROSSSLOT even if the first slot is unassigned. */
  crossSlotFirst:              [false,         true,           true],
  /** The keys of an open slot are looked up by EXEC only, not when a command is queued. */
  queuesWithoutLookup:         [false,         true,           false],
  /** SELECT, MOVE and COPY work in cluster mode even if `cluster-databases` is 1. */
  clusterDatabases:            [false,         true,           false],
  /** In cluster mode, COPY checks its DB against `databases` before it refuses another database. */
  copyChecksDatabases:         [true,          true,           false],
  /** The protocol of atomic slot migration. */
  slotMigration:               [null,          'valkey',       'redis'],
  /** A replica serves a transaction whose only routed commands use shard channels. */
  shardChannelsInExec:         [false,         true,           true],
  /** A replica that is promoted or reset ends its shard subscriptions. */
  promotionUnsubscribes:       [false,         true,           true],
  /** A cluster node that becomes a replica redirects the clients that are blocked on keys, instead of closing them. */
  redirectsBlockedClients:     [false,         true,           false],
  /** CLUSTER SLOT-STATS reports `memory-bytes`. */
  slotMemoryStats:             [false,         false,          true],

  // The modules behave as Search 8.8 and TimeSeries 8.8 in redis-8, and otherwise as Search 2.10 and TimeSeries 1.12.

  /** The version that all loadable modules report, or null if each has its own. */
  moduleVersion:               [null,          null,           80_800],

  // ── Search: queries, text and scores ──
  /** Search's errors start with a code, such as SEARCH_SYNTAX. */
  searchErrorCodes:            [false,         false,          true],
  /** From dialect 2 on, a query may name only fields of the schema, each with the syntax of its type. */
  searchChecksFields:          [false,         false,          true],
  /** Search refuses an empty range, highlighting in JSON, and clauses that the real module cannot answer exactly. */
  searchRefusesMore:           [false,         false,          true],
  /** From dialect 2 on, single quotes work like double quotes. */
  searchSingleQuotes:          [false,         false,          true],
  /** From dialect 2 on, `.5` and `1.e3` are numbers. Otherwise their points are skipped, like other punctuation. */
  searchBareDecimalPoints:     [false,         false,          true],
  /** From dialect 2 on, a union or intersection also takes in one of its own kind on its right. */
  searchFlattensGroups:        [false,         false,          true],
  /** From dialect 2 on, a tag of several words keeps its stop words. */
  searchTagsKeepStopWords:     [false,         false,          true],
  /** Words are expanded also after `-` and `~` and in the filter of KNN, but not to stems in a NOSTEM field. */
  searchExpandsAllClauses:     [false,         false,          true],
  /** BM25STD has b 0.75 and a precise IDF, BM25 counts weights, and TFIDF is 0 for a document without text. */
  searchRevisedScores:         [false,         false,          true],
  /** In RESP3, a pattern with too many terms is cut short with a warning. Otherwise the query fails. */
  searchWarnsOfExpansions:     [false,         false,          true],
  /** Before dialect 3, FT.SEARCH sorts a JSON array that is not SORTABLE by its text instead of its first element. */
  searchSortsArraysAsText:     [false,         false,          true],
  /** FT.EXPLAIN shows INKEYS. */
  searchExplainsKeys:          [false,         false,          true],
  /** FT.SUGDEL deletes a key with its last suggestion, and FT.SUGGET of a missing key is empty instead of nil. */
  searchDropsEmptySuggestions: [false,         false,          true],

  // ── Search: definitions, indexing and FT.INFO ──
  /** The default of `search-default-scorer`. */
  searchDefaultScorer:         ['tfidf',       'tfidf',        'BM25STD'],
  /** The default of `search-workers` is the number of CPUs instead of 0. */
  searchWorkerPerCpu:          [false,         false,          true],
  /** The log advises directives in place of module arguments and FT.CONFIG, which has subcommands. */
  searchDeprecatesOptions:     [false,         false,          true],
  /** INFO has a section for each subject of Search, such as `search_memory`, instead of one. */
  searchInfoSections:          [false,         false,          true],
  /** FT.INFO shows INDEXALL, the state of the background indexing and the memory of each vector field. */
  searchDetailedIndexInfo:     [false,         false,          true],
  /**
   * Refuses an alias with the name of an index, NOFIELDS with MAXTEXTFIELDS, unknown fields in FT.ADD's IF, FT.ALTER
   * beyond 32 TEXT fields without MAXTEXTFIELDS, and more than 4,096 synonym groups for a term.
   */
  searchStrictDefinitions:     [false,         false,          true],

  // ── Search: aggregations, FT.HYBRID and FT.PROFILE ──
  /** In an expression, `^` binds tighter than `*`, and from right to left. */
  searchPowerFirst:            [false,         false,          true],
  /** A division by zero is infinite, and `%` keeps the fractions of its operands. */
  searchFloatDivision:         [false,         false,          true],
  /** AVG leaves out rows without a number, and a group without numbers gives nan or an infinity instead of 0. */
  searchReducersSkipMissing:   [false,         false,          true],
  /** WITHCOUNT and RESP3 count all rows that FT.AGGREGATE reads and FILTER keeps. `SORTBY 0` sets no limit. */
  searchAggregateCounts:       [false,         false,          true],
  /** The argument checks and error texts of Search 8 in FT.AGGREGATE, its expressions and FT.CURSOR. */
  searchAggregateErrors:       [false,         false,          true],
  /** FT.HYBRID refuses DIALECT, names without `@`, ALPHA without BETA and other forms that Redis lacks. */
  searchStrictHybrid:          [false,         false,          true],
  /** FT.PROFILE has the members `Shards` and `Coordinator`, and the newer names of its counters. */
  searchProfileByShard:        [false,         false,          true],

  // ── Search: vectors and shapes ──
  /** Errors about vector fields and queries are worded as in Search 8, which also limits K. */
  searchVectorErrors8:         [false,         false,          true],

  // ── TimeSeries ──
  /** TS.INFO shows the default duplicate policy for a series that has none of its own. */
  seriesShowsDefaultPolicy:    [false,         false,          true],
  /** The value of a sample may be hexadecimal. */
  seriesHexValues:             [true,          true,           false],
  /** `REDUCE count` of nothing but NaNs. */
  seriesCountOfNoNumbers:      [Number.NaN,    Number.NaN,     0],
  /** TS.MGET and TS.MRANGE fail if they select a key that the user may not read, instead of leaving it out. */
  seriesRefusesUnreadable:     [false,         false,          true],
  /** The log calls the arguments of `loadmodule` deprecated, and names their directives. */
  seriesArgumentsDeprecated:   [false,         false,          true],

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

// Building the profiles takes 2 ms. The annotations let the bundle of the redis-cli shim leave that out.
export const DEFAULT_PROFILE = /* @__PURE__ */ column(0);

export const PROFILES: Readonly<Record<ProfileName, Profile>> = {
  'redis-7.0': DEFAULT_PROFILE,
  'valkey-9': /* @__PURE__ */ column(1),
  'redis-8': /* @__PURE__ */ column(2),
};

export type Identity = Pick<Profile, 'server' | 'title' | 'version'>;

export function identityOf(name: ProfileName): Identity {
  const index = PROFILE_NAMES.indexOf(name);
  const { server, title, version } = DIFFERENCES;
  return { server: server[index]!, title: title[index]!, version: version[index]! };
}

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
