/**
 * Error replies, without the leading '-'. Errors that also exist in Redis 7.0.15 match it byte for byte.
 *
 * `ERRORS` holds the fixed messages, and the functions below build messages that contain a name or a number. Messages
 * that only one command uses are also kept here, so any error can be found by searching this file.
 */

/**
 * The error for an unknown command or subcommand includes at most this many characters of the name. The same limit
 * applies separately to the arguments.
 */
const ECHO_MAX = 128;

// biome-ignore format: a table
export const ERRORS = {
  // used by many commands
  WRONGTYPE:            'WRONGTYPE Operation against a key holding the wrong kind of value',
  SYNTAX:               'ERR syntax error',
  BIT_OFFSET:           'ERR bit offset is not an integer or out of range',
  BIT_VALUE:            'ERR bit is not an integer or out of range',
  BIT_ARGUMENT:         'ERR The bit argument must be 1 or 0.',
  BITOP_NOT:            'ERR BITOP NOT must be called with a single source key.',
  BITFIELD_TYPE:        'ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.',
  BITFIELD_OVERFLOW:    'ERR Invalid OVERFLOW type specified',
  BITFIELD_READS:       'ERR BITFIELD_RO only supports the GET subcommand',
  NOT_HYPERLOGLOG:      'WRONGTYPE Key is not a valid HyperLogLog string value.',
  CORRUPT_HYPERLOGLOG:  'INVALIDOBJ Corrupted HLL object detected',
  NOT_SPARSE:           'ERR HLL encoding is not sparse',
  KEY_MISSING:          'ERR The specified key does not exist',
  SORT_DOUBLE:          "ERR One or more scores can't be converted into double",
  SORT_BY_IN_CLUSTER:   'ERR BY option of SORT denied in Cluster mode.',
  SORT_GET_IN_CLUSTER:  'ERR GET option of SORT denied in Cluster mode.',
  SORT_BY_DENIED:       'ERR BY option of SORT denied due to insufficient ACL permissions.',
  SORT_GET_DENIED:      'ERR GET option of SORT denied due to insufficient ACL permissions.',
  GEO_UNIT:             'ERR unsupported unit provided. please use M, KM, FT, MI',
  GEO_RADIUS:           'ERR need numeric radius',
  GEO_RADIUS_NEGATIVE:  'ERR radius cannot be negative',
  GEO_WIDTH:            'ERR need numeric width',
  GEO_HEIGHT:           'ERR need numeric height',
  GEO_BOX_NEGATIVE:     'ERR height or width cannot be negative',
  GEO_MEMBER:           'ERR could not decode requested zset member',
  GEO_VERTEX_COUNT:     'ERR invalid number of vertices',
  GEO_FEW_VERTICES:     'ERR GEOSEARCH BYPOLYGON must have at least 3 vertices',
  GEO_COUNT:            'ERR COUNT must be > 0',
  GEO_ANY:              'ERR the ANY argument requires COUNT argument',
  GEORADIUS_STORE:      'ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD options',
  GEOSEARCHSTORE_WITH:  'ERR GEOSEARCHSTORE is not compatible with WITHDIST, WITHHASH and WITHCOORD options',
  NOT_INTEGER:          'ERR value is not an integer or out of range',
  NOT_FLOAT:            'ERR value is not a valid float',
  OUT_OF_RANGE:         'ERR value is out of range',
  MUST_BE_POSITIVE:     'ERR value is out of range, must be positive',
  INDEX_OUT_OF_RANGE:   'ERR index out of range',
  NO_KEY:               'ERR no such key',
  SAME_OBJECT:          'ERR source and destination objects are the same',
  INVALID_CURSOR:       'ERR invalid cursor',
  COUNT_BETWEEN:        'ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807',
  INT_BETWEEN:          'ERR value is out of range, value must between -2147483648 and 2147483647',
  COUNT_NEGATIVE:       "ERR COUNT can't be negative",
  COUNT_POSITIVE:       'ERR count should be greater than 0',
  MAXLEN_NEGATIVE:      "ERR MAXLEN can't be negative",
  LIMIT_NEGATIVE:       "ERR LIMIT can't be negative",
  NUMKEYS_POSITIVE:     'ERR numkeys should be greater than 0',
  TOO_MANY_NUMKEYS:     "ERR Number of keys can't be greater than number of args",
  // strings, and counters in hashes
  INCR_OVERFLOW:        'ERR increment or decrement would overflow',
  DECR_OVERFLOW:        'ERR decrement would overflow',
  INCR_NOT_FINITE:      'ERR increment would produce NaN or Infinity',
  STRING_TOO_LONG:      'ERR string exceeds maximum allowed size (proto-max-bulk-len)',
  OFFSET_OUT_OF_RANGE:  'ERR offset is out of range',
  OUT_OF_MEMORY:        "OOM command not allowed when used memory > 'maxmemory'.",
  INTERNAL_ERROR:       'ERR Insufficient memory or internal server error. Check the server log.',
  LCS_NO_MEMORY:        'ERR Insufficient memory, failed allocating transient memory for LCS',
  HEAP_FULL:            'OOM command not allowed because the JavaScript heap has no room for it. Send fewer arguments, remove unused scripts or ACL users, or raise --max-old-space-size.',
  MAP_FULL:             'OOM command not allowed because it would exceed the maximum number of watched keys, blocked keys, subscriptions, tracking prefixes or ACL users. Remove some, or send fewer arguments.',
  TEXT_TOO_LONG:        'ERR a name or an option is longer than 16 MiB',
  LCS_NOT_STRINGS:      'ERR The specified keys must contain string values',
  LCS_LEN_AND_IDX:      'ERR If you want both the length and indexes, please just use IDX.',
  LCS_MEMORY:           'ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len',
  DIGEST_LENGTH:        'ERR must be exactly 16 hexadecimal characters',
  DELEX_TYPE:           'ERR Key should be of string type if conditions are specified',
  DELEX_CONDITION:      'ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE',
  INCREX_INFINITE_STEP: 'ERR BYFLOAT increment cannot be Infinity',
  INCREX_INFINITE:      'ERR value cannot be Infinity',
  INCREX_BOUNDS:        "ERR LBOUND can't be greater than UBOUND",
  INCREX_ENX:           'ERR ENX flag requires an expiration',
  INCREX_INFINITE_RESULT: 'ERR applied increment would be Infinity',
  INCREX_OVERFLOW:      'ERR applied increment would overflow',
  // keys
  EXPIRE_NX_WITH_OTHER: 'ERR NX and XX, GT or LT options at the same time are not compatible',
  EXPIRE_GT_WITH_LT:    'ERR GT and LT options at the same time are not compatible',
  DB_OUT_OF_RANGE:      'ERR DB index is out of range',
  MOVE_IN_CLUSTER:      'ERR MOVE is not allowed in cluster mode',
  COPY_IN_CLUSTER:      'ERR Copying to another database is not allowed in cluster mode',
  SELECT_IN_CLUSTER:    'ERR SELECT is not allowed in cluster mode',
  SWAPDB_IN_CLUSTER:    'ERR SWAPDB is not allowed in cluster mode',
  FIRST_DB_INDEX:       'ERR invalid first DB index',
  SECOND_DB_INDEX:      'ERR invalid second DB index',
  BUSY_KEY:             'BUSYKEY Target key name already exists.',
  INVALID_TTL:          'ERR Invalid TTL value, must be >= 0',
  INVALID_IDLETIME:     'ERR Invalid IDLETIME value, must be >= 0',
  INVALID_FREQ:         'ERR Invalid FREQ value, must be >= 0 and <= 255',
  DUMP_CHECKSUM:        'ERR DUMP payload version or checksum are wrong',
  DUMP_FORMAT:          'ERR Bad data format',
  NO_IDLETIME:          'ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.',
  NO_FREQUENCY:         'ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.',
  // hashes
  FIELDS_ARITY:         'ERR wrong number of arguments',
  FIELDS_CONDITIONS:    'ERR Multiple condition flags specified',
  FIELDS_COUNT_INVALID: 'ERR invalid number of fields',
  FIELDS_COUNT_MISMATCH: 'ERR numfields should be greater than 0 and match the provided number of fields',
  FIELDS_COUNT_PARAMETER: 'ERR The `numfields` parameter must match the number of arguments',
  FIELDS_COUNT_POSITIVE: 'ERR Number of fields must be a positive integer',
  FIELDS_COUNT_ZERO:    'ERR Parameter `numFields` should be greater than 0',
  FIELDS_MISSING:       'ERR missing FIELDS argument',
  FIELDS_NO_TIME:       'ERR missing expire time',
  FIELDS_POSITION:      'ERR Mandatory argument FIELDS is missing or not at the right position',
  FIELDS_TIME_NEGATIVE: 'ERR invalid expire time, must be >= 0',
  FIELDS_TOO_SHORT:     'ERR FIELDS requires at least numfields and one field argument',
  FIELDS_TWICE:         'ERR FIELDS keyword specified multiple times',
  HGETEX_TIMES:         'ERR Only one of EX, PX, EXAT, PXAT or PERSIST arguments can be specified',
  HSETEX_CONDITIONS:    'ERR Only one of FXX or FNX arguments can be specified',
  HSETEX_TIMES:         'ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified',
  HASH_NOT_INTEGER:     'ERR hash value is not an integer',
  HASH_NOT_FLOAT:       'ERR hash value is not a float',
  HASH_BY_NOT_FINITE:   'ERR value is NaN or Infinity',
  // functions
  NO_LIBRARY_NAME:      'ERR library name argument was not given',
  FUNCTION_FLUSH:       'ERR FUNCTION FLUSH only supports SYNC|ASYNC option',
  FUNCTION_POLICY:      'ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.',
  NO_LIBRARY:           'ERR Library not found',
  NO_SCRIPT:            'NOSCRIPT No matching script. Please use EVAL.',
  // scripts
  SCRIPT_UNKNOWN:       'ERR Unknown Redis command called from script',
  SCRIPT_ARITY:         'ERR Wrong number of args calling Redis command from script',
  NOT_FROM_SCRIPT:      'ERR This Redis command is not allowed from script',
  SCRIPT_NO_ARGUMENT:   'ERR Please specify at least one argument for this redis lib call',
  SCRIPT_ARGUMENT:      'ERR Lua redis lib command arguments must be strings or integers',
  SCRIPT_EMPTY_ERROR:   'ERR the script raised an error table without an err field',
  SCRIPT_LOG_LEVEL:     'ERR Invalid debug level.',
  // MIGRATE
  MIGRATE_KEYS:         'ERR When using MIGRATE KEYS option, the key argument must be set to the empty string',
  NOT_IN_MULTI:         'ERR Command not allowed inside a transaction',
  // lists
  RANK_IS_ZERO:         "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list",
  // sorted sets
  BOUND_NOT_FLOAT:      'ERR min or max is not a float',
  BOUND_NOT_STRING:     'ERR min or max not valid string range item',
  SCORE_NAN:            'ERR resulting score is not a number (NaN)',
  ZADD_NX_WITH_XX:      'ERR XX and NX options at the same time are not compatible',
  ZADD_GT_LT_NX:        'ERR GT, LT, and/or NX options at the same time are not compatible',
  ZADD_INCR_ONE_PAIR:   'ERR INCR option supports a single increment-element pair',
  WEIGHT_NOT_FLOAT:     'ERR weight value is not a float',
  // streams
  STREAM_ID:            'ERR Invalid stream ID specified as stream command argument',
  STREAM_START:         'ERR invalid start ID for the interval',
  STREAM_END:           'ERR invalid end ID for the interval',
  XREAD_CLAIM:          'ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.',
  CLAIM_NOT_INTEGER:    'ERR min-idle-time is not an integer or out of range',
  CLAIM_NEGATIVE:       'ERR min-idle-time must be a positive integer',
  XREADGROUP_PLUS:      'ERR The + ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The + ID would just return an empty result set.',
  XSETID_BELOW_MAX:     'ERR The ID specified in XSETID is smaller than current max_deleted_entry_id',
  IDS_COUNT_PARAMETER:  'ERR The `numids` parameter must match the number of arguments',
  IDS_COUNT_POSITIVE:   'ERR Number of IDs must be a positive integer',
  IDS_REQUIRED:         'ERR IDS option is required',
  XNACK_MODE:           'ERR mode must be SILENT, FAIL, or FATAL',
  XNACK_COUNT:          'ERR number of IDs doesn\'t match numids',
  XNACK_COUNT_POSITIVE: 'ERR numids must be a positive integer',
  XNACK_NO_IDS:         'ERR syntax error, expected IDS keyword',
  XNACK_RETRYCOUNT:     'ERR Invalid RETRYCOUNT value, must be >= 0',
  IDMP_EXPLICIT_ID:     'ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs',
  IDMP_TWICE:           'ERR syntax error, IDMP/IDMPAUTO specified multiple times',
  IDMP_NO_PRODUCER:     'ERR syntax error, IDMP requires a non-empty producer ID',
  IDMP_NO_IID:          'ERR syntax error, IDMP requires a non-empty idempotent ID',
  IDMPAUTO_NO_PRODUCER: 'ERR syntax error, IDMPAUTO requires a non-empty producer ID',
  RECORD_NO_PRODUCER:   'ERR producer ID must be non-empty',
  RECORD_NO_IID:        'ERR idempotent ID must be non-empty',
  RECORD_NO_MESSAGE:    'ERR No such message in stream',
  RECORD_CONFLICT:      'ERR IID already exists for this producer with a different stream ID',
  XCFGSET_EMPTY:        'ERR At least one parameter must be specified',
  XADD_ZERO:            'ERR The ID specified in XADD must be greater than 0-0',
  XADD_LOW:             'ERR The ID specified in XADD is equal or smaller than the target stream top item',
  XADD_EXHAUSTED:       'ERR The stream has exhausted the last possible ID, unable to add more items',
  XADD_TOO_LARGE:       'ERR Elements are too large to be stored',
  TRIM_TWICE:           'ERR syntax error, MAXLEN and MINID options at the same time are not compatible',
  TRIM_LENGTH:          'ERR The MAXLEN argument must be >= 0.',
  TRIM_LIMIT:           'ERR The LIMIT argument must be >= 0.',
  LIMIT_WITHOUT_TRIM:   'ERR syntax error, LIMIT cannot be used without specifying a trimming strategy',
  TRIM_LIMIT_EXACT:     'ERR syntax error, LIMIT cannot be used without the special ~ option',
  TRIM_NO_STRATEGY:     'ERR syntax error, XTRIM must be called with a trimming strategy',
  XSETID_ADDED:         'ERR entries_added must be positive',
  XSETID_BELOW_DELETED: 'ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id',
  XSETID_LOW:           'ERR The ID specified in XSETID is smaller than the target stream top item',
  XSETID_ADDED_TOO_LOW: 'ERR The entries_added specified in XSETID is smaller than the target stream length',
  XREAD_UNBALANCED:     "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.",
  XREAD_GROUP:          'ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.',
  XREAD_NOACK:          'ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.',
  XREAD_NEW:            'ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.',
  XREADGROUP_NO_GROUP:  'ERR Missing GROUP option for XREADGROUP',
  // consumer groups
  XGROUP_WITHOUT_KEY:   'ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.',
  ENTRIESREAD_NEGATIVE: 'ERR value for ENTRIESREAD must be positive or -1',
  BUSYGROUP:            'BUSYGROUP Consumer Group name already exists',
  XREADGROUP_LAST_ID:   'ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.',
  GROUP_GONE:           'NOGROUP the consumer group this client was blocked on no longer exists',
  STREAM_GONE:          'UNBLOCKED the stream key no longer exists',
  XCLAIM_MIN_IDLE:      'ERR Invalid min-idle-time argument for XCLAIM',
  XCLAIM_IDLE:          'ERR Invalid IDLE option argument for XCLAIM',
  XCLAIM_TIME:          'ERR Invalid TIME option argument for XCLAIM',
  XCLAIM_RETRYCOUNT:    'ERR Invalid RETRYCOUNT option argument for XCLAIM',
  XAUTOCLAIM_MIN_IDLE:  'ERR Invalid min-idle-time argument for XAUTOCLAIM',
  XAUTOCLAIM_COUNT:     'ERR COUNT must be > 0',
  // connections
  WRONG_PASSWORD:       'WRONGPASS invalid username-password pair or user is disabled.',
  AUTH_WITHOUT_PASSWORD: 'ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?',
  PROTOCOL_NOT_INTEGER: 'ERR Protocol version is not an integer or out of range',
  NO_PROTOCOL:          'NOPROTO unsupported protocol version',
  NO_AUTH:              'NOAUTH Authentication required.',
  HELLO_NOAUTH:         'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time',
  CLIENT_ID:            'ERR Invalid client ID',
  CLIENT_ID_POSITIVE:   'ERR client-id should be greater than 0',
  NO_SUCH_CLIENT:       'ERR No such client',
  PAUSE_MODE:           'ERR CLIENT PAUSE mode must be WRITE or ALL',
  TIMEOUT_NOT_INTEGER:  'ERR timeout is not an integer or out of range',
  TIMEOUT_RANGE:        'ERR timeout is out of range',
  TIMEOUT_NEGATIVE:     'ERR timeout is negative',
  TIMEOUT_NOT_FLOAT:    'ERR timeout is not a float or out of range',
  UNBLOCKED_BY_CLIENT:  'UNBLOCKED client unblocked via CLIENT UNBLOCK',
  UNBLOCKED_BY_ROLE:    'UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)',
  UNBLOCK_REASON:       'ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR',
  CLIENT_NAME:          'ERR Client names cannot contain spaces, newlines or special characters.',
  // client-side caching
  ONE_REDIRECT:         'ERR A client can only redirect to a single other client',
  NO_REDIRECT:          'ERR The client ID you want redirect to does not exist',
  PREFIX_WITHOUT_BCAST: 'ERR PREFIX option requires BCAST mode to be enabled',
  SWITCHED_BCAST:       "ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabling it with a different mode.",
  OPT_WITH_BCAST:       'ERR OPTIN and OPTOUT are not compatible with BCAST',
  OPTIN_WITH_OPTOUT:    "ERR You can't specify both OPTIN mode and OPTOUT mode",
  SWITCHED_OPT:         "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then re-enabling it with a different mode.",
  CACHING_UNTRACKED:    'ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled',
  CACHING_YES:          'ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.',
  CACHING_NO:           'ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.',
  // cluster
  CLUSTER_DISABLED:     'ERR This instance has cluster support disabled',
  INVALID_SLOT:         'ERR Invalid or out of range slot',
  INVALID_SLOT_COUNT:   'ERR Invalid slot',
  INVALID_SLOT_OR_KEYS: 'ERR Invalid slot or number of keys',
  SETSLOT_SYNTAX:       'ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP',
  NOT_A_PRIMARY:        'ERR The specified node is not a master',
  // SHUTDOWN
  NO_SHUTDOWN:          'ERR No shutdown in progress.',
  SHUTDOWN_FAILED:      'ERR Errors trying to SHUTDOWN. Check logs.',
  // DEBUG
  NOT_IN_RESP2:         'ERR RESP2 is not supported by this command',
  PROTOCOL_TYPE:        'ERR Wrong protocol type name. Please use one of the following: string|integer|double|bignum|null|array|set|map|attrib|push|verbatim|true|false',
  PACKED_THRESHOLD:     'ERR argument must be a memory value bigger than 1 and smaller than 4gb',
  DEBUG_DATABASE:       'ERR Out of range database',
  NO_HASH_TABLE:        'ERR The value stored at the specified key is not represented using an hash table',
  // SLOWLOG and MONITOR
  SLOWLOG_COUNT:        'ERR count should be greater than or equal to -1',
  MONITOR_IN_EXEC:      "ERR MONITOR isn't allowed for DENY BLOCKING client",
  // pub/sub
  SSUBSCRIBE_IN_EXEC:   "ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client",
  // replication
  REPLICAOF_IN_CLUSTER: 'ERR REPLICAOF not allowed in cluster mode.',
  REPLICAOF_IN_FAILOVER: 'ERR REPLICAOF not allowed while failing over.',
  REPLICAOF_BY_REPLICA: 'ERR Command is not valid when client is a replica.',
  INVALID_MASTER_PORT:  'ERR Invalid master port',
  ZERO_OR_ONE:          'ERR value is out of range, value must between 0 and 1',
  SYNC_IN_FAILOVER:     "NOMASTERLINK Can't SYNC while failing over",
  SYNC_WITHOUT_PRIMARY: "NOMASTERLINK Can't SYNC while not connected with my master",
  SYNC_PENDING_OUTPUT:  'ERR SYNC and PSYNC are invalid with pending output',
  SYNC_FILTERED:        'ERR Filtered replica requires EOF capability',
  PSYNC_FAILOVER_PRIMARY: "ERR PSYNC FAILOVER can't be sent to a master.",
  PSYNC_FAILOVER_ID:    'ERR PSYNC FAILOVER replid must match my replid.',
  WAIT_ON_REPLICA:      'ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica is configured to be writable (which is not the default) writes to replicas are just local and are not propagated.',
  WAITAOF_ON_REPLICA:   'ERR WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just local and are not propagated.',
  WAITAOF_WITHOUT_AOF:  'ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.',
  FAILOVER_IN_CLUSTER:  'ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.',
  NO_FAILOVER:          'ERR No failover in progress.',
  FAILOVER_TIMEOUT:     'ERR FAILOVER timeout must be greater than 0',
  FAILOVER_IN_PROGRESS: 'ERR FAILOVER already in progress.',
  FAILOVER_BY_REPLICA:  'ERR FAILOVER is not valid when server is a replica.',
  FAILOVER_NO_REPLICAS: 'ERR FAILOVER requires connected replicas.',
  FAILOVER_FORCE_ARGS:  'ERR FAILOVER with force option requires both a timeout and target HOST and IP.',
  FAILOVER_TARGET:      'ERR FAILOVER target HOST and PORT is not a replica.',
  FAILOVER_NOT_ONLINE:  'ERR FAILOVER target replica is not online.',
  NO_REPLICAS:          'NOREPLICAS Not enough good replicas to write.',
  READ_ONLY_REPLICA:    "READONLY You can't write against a read only replica.",
  MASTER_DOWN:          "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
  CANNOT_SAVE:
    'MISCONF Redis is configured to save RDB snapshots, but it\'s currently unable to persist to disk. Commands that may modify the data set are disabled, because this instance is configured to report errors during writes if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB error.',
  LOADING:              'LOADING Redis is loading the dataset in memory',
  // transactions
  MULTI_NESTED:         'ERR MULTI calls can not be nested',
  WATCH_IN_MULTI:       'ERR WATCH inside MULTI is not allowed',
  DISCARD_WITHOUT_MULTI: 'ERR DISCARD without MULTI',
  EXEC_WITHOUT_MULTI:   'ERR EXEC without MULTI',
  EXEC_ABORTED:         'EXECABORT Transaction discarded because of previous errors.',
  LIMIT_WITHOUT_BY:     'ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX',
  SCORES_WITH_BYLEX:    'ERR syntax error, WITHSCORES not supported in combination with BYLEX',
} as const;

/** Truncates a client's argument at the first NUL byte, as Redis does when it formats an error. */
export function quoted(text: string): string {
  const end = text.indexOf('\0');
  return end < 0 ? text : text.slice(0, end);
}

/**
 * Like `quoted`, but for an argument at the end of an error message. Trailing CR and LF characters are removed rather
 * than replaced with spaces.
 */
export function quotedLast(text: string): string {
  let end = quoted(text).length;
  while (end > 0 && (text[end - 1] === '\r' || text[end - 1] === '\n')) end--;
  return text.slice(0, end);
}

/** The error for other clients while a slow script runs. `how` is the command that stops it. */
export function busyError(how: 'SCRIPT KILL' | 'FUNCTION KILL'): string {
  return `BUSY Redis is busy running a script. You can only call ${how} or SHUTDOWN NOSAVE.`;
}

/** The error for write commands after an AOF write has failed. `reason` is the operating system's message. */
export function aofWriteError(reason: string): string {
  return `MISCONF Errors writing to the AOF file: ${reason}`;
}

/**
 * The error for a wrong number of arguments. `command` is the full name from the command table, such as 'set' or
 * 'config|get'.
 */
export function wrongArity(command: string): string {
  return `ERR wrong number of arguments for '${command}' command`;
}

export function helloOption(option: string): string {
  return `ERR Syntax error in HELLO option '${quoted(option)}'`;
}

export function invalidExpire(command: string): string {
  return `ERR invalid expire time in '${command}' command`;
}

export function unsupportedOption(option: string): string {
  return `ERR Unsupported option ${quotedLast(option)}`;
}

export function unknownSubcommand(container: string, subcommand: string): string {
  return `ERR unknown subcommand '${quoted(subcommand).slice(0, ECHO_MAX)}'. Try ${container} HELP.`;
}

export function unknownPfdebug(subcommand: string): string {
  return `ERR Unknown PFDEBUG subcommand '${quoted(subcommand)}'`;
}

/** The error for an unknown command. It echoes as many `args` as fit into ECHO_MAX characters. */
export function unknownCommand(name: string, args: Iterable<string>): string {
  let echoed = '';
  for (const arg of args) {
    if (echoed.length >= ECHO_MAX) break;
    echoed += `'${quoted(arg.slice(0, ECHO_MAX - echoed.length))}' `;
  }
  return `ERR unknown command '${quoted(name).slice(0, ECHO_MAX)}', with args beginning with: ${echoed}`;
}

/** The error for a command that a subscribed RESP2 client may not run. `command` is the name from the command table. */
export function notInSubscribedMode(command: string): string {
  const allowed = '(P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET';
  return `ERR Can't execute '${command}': only ${allowed} are allowed in this context`;
}

/** The error for coordinates outside the range that a geohash can encode. */
export function invalidPosition(longitude: number, latitude: number): string {
  return `ERR invalid longitude,latitude pair ${formatFixed(longitude)},${formatFixed(latitude)}`;
}

/** Formats a number like printf's %f. */
function formatFixed(x: number): string {
  if (!Number.isFinite(x)) return x > 0 ? 'inf' : '-inf';
  return Math.abs(x) < 1e21 ? x.toFixed(6) : `${BigInt(x)}.000000`;
}

/** The error that XPENDING, XCLAIM and XAUTOCLAIM return when the key or the consumer group does not exist. */
export function noGroup(key: string, group: string): string {
  return `NOGROUP No such key '${quoted(key)}' or consumer group '${quoted(group)}'`;
}

/** The error that XREADGROUP returns when the key or the consumer group does not exist. */
export function noGroupToRead(key: string, group: string): string {
  return `${noGroup(key, group)} in XREADGROUP with GROUP option`;
}

/** The error that XGROUP and XINFO return when the stream exists but the consumer group does not. */
export function noGroupForKey(group: string, key: string): string {
  return `NOGROUP No such consumer group '${quoted(group)}' for key name '${quoted(key)}'`;
}

export function unknownClaimOption(option: string): string {
  return `ERR Unrecognized XCLAIM option '${quoted(option)}'`;
}

/** The error that GEOSEARCH returns when the center or the shape of the search area is missing. */
export function needsOneOf(options: string, command: string): string {
  return `ERR exactly one of ${options} can be specified for ${quotedLast(command)}`;
}

/**
 * The error for calling XREAD or XREADGROUP with BLOCK from a script. `command` is the name as written in the script.
 */
export function blockInScript(command: string): string {
  return `ERR ${quoted(command)} command is not allowed with BLOCK option from scripts`;
}

/** The error that ZUNION and related commands return when numkeys is less than 1. */
export function needsInputKey(command: string): string {
  return `ERR at least 1 input key is needed for '${command}' command`;
}

export function unknownClientType(name: string): string {
  return `ERR Unknown client type '${quoted(name)}'`;
}

/** The error that CLIENT TRACKING returns when two prefixes overlap, that is, when one starts with the other. */
export function prefixesOverlap(prefix: string, which: 'an existing' | 'another provided', other: string): string {
  return (
    `ERR Prefix '${quoted(prefix)}' overlaps with ${which} prefix '${quoted(other)}'. ` +
    'Prefixes for a single client must not overlap.'
  );
}

/** The error that CLIENT SETINFO returns for an unknown attribute. */
export function unknownClientAttribute(option: string): string {
  return `ERR Unrecognized option '${quoted(option)}'`;
}

/** The error that CLIENT SETINFO returns for a value that would break the CLIENT LIST output format. */
export function invalidClientAttribute(option: string): string {
  return `ERR ${option} cannot contain spaces, newlines or special characters.`;
}

export function noSuchUser(name: string): string {
  return `ERR No such user '${quoted(name)}'`;
}

export function noLatencySamples(event: string): string {
  return `ERR No samples available for event '${quoted(event)}'`;
}

/**
 * The error for a subcommand with invalid arguments (`addReplySubcommandSyntaxError`). `container` is in upper case;
 * `subcommand` is spelled as the client sent it.
 */
export function wrongSubcommand(container: string, subcommand: string): string {
  const echoed = quoted(subcommand).slice(0, ECHO_MAX);
  return `ERR unknown subcommand or wrong number of arguments for '${echoed}'. Try ${container} HELP.`;
}

/** Why ACL LOAD and ACL SAVE fail without the directive `aclfile`. */
export const NO_ACL_FILE =
  'This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER ' +
  'command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store ' +
  'users in the Redis configuration.';

/** Starts the error for a replicated item that a module cannot store. The key follows. */
export const BEYOND_LIMIT = 'ERR an item exceeds a limit of this server and is missing from the key';
