/**
 * The directive table: one row per directive, in the order that CONFIG GET and CONFIG REWRITE use.
 *
 * To add a directive, add a row. kinds.ts and specials.ts parse the values, and fields.ts derives the type of
 * `config.someField` from the kind and range.
 *
 *   range    the minimum and maximum, or the allowed values
 *   change   live: CONFIG SET can change it · start: only the file or the command line can set it
 *            protected: subject to enable-protected-configs · busy: rejected while loading
 *            secret: redacted in logs · hidden: CONFIG GET needs the exact name
 *            again: the hook runs even if the value is unchanged · extension: not in Redis, and hidden
 *            valkey-9, redis-8: only these profiles have the directive. The others accept it in the file and on the
 *            command line, but hide it from CONFIG GET and CONFIG SET.
 *   act      the hook that runs after a change (see `Act`), or '' if none is needed
 */
import { RELEASE_NAMES } from '../../base/images.js';
import { PROFILE_NAMES } from '../../base/profiles.js';
import { SERVICE_VALUES } from '../../base/services/names.js';

const INT_MIN = -2_147_483_648;
const INT_MAX = 2_147_483_647;
const UINT_MAX = 4_294_967_295;
const LONG_MAX = 9_223_372_036_854_775_807n;
const ULONG_MAX = 18_446_744_073_709_551_615n;

const NATURAL = [0, INT_MAX] as const;
const POSITIVE = [1, INT_MAX] as const;
const INT = [INT_MIN, INT_MAX] as const;
const UINT = [0, UINT_MAX] as const;
const UINT_FROM_1 = [1, UINT_MAX] as const;
const LONG = [0, LONG_MAX] as const;
const LONG_FROM_1 = [1, LONG_MAX] as const;
const ULONG = [0, ULONG_MAX] as const;
const MEGABYTE_UP = [1_048_576, LONG_MAX] as const;
const PORT = [0, 65_535] as const;
const NONE_OR_LONG = [-1, LONG_MAX] as const;
const DURABILITIES = ['async', 'quorum'] as const;
const SAVE_MODES = ['sync', 'best-effort'] as const;
const PER_CENT = [1, 99] as const;
const PER_MILLE = [0, 1000] as const;

const SERVICES = ['none', ...SERVICE_VALUES] as const;
const RELEASES = ['none', ...RELEASE_NAMES] as const;
const SUPERVISORS = ['upstart', 'systemd', 'auto', 'no'] as const;
const LOG_LEVELS = ['debug', 'verbose', 'notice', 'warning'] as const;
const LOG_FORMATS = ['text', 'json'] as const;
const FACILITIES = ['user', 'local0', 'local1', 'local2', 'local3', 'local4', 'local5', 'local6', 'local7'] as const;
const SHUTDOWN = ['default', 'save', 'nosave', 'now', 'force'] as const;
const OOM = ['no', 'yes', 'relative', 'absolute'] as const;
const ACCESS_LEVELS = ['no', 'yes', 'local'] as const;
const POLICIES = [
  'volatile-lru',
  'volatile-lfu',
  'volatile-random',
  'volatile-ttl',
  'allkeys-lru',
  'allkeys-lfu',
  'allkeys-random',
  'noeviction',
] as const;
const ENDPOINTS = ['ip', 'hostname', 'unknown-endpoint'] as const;
const DISKLESS = ['disabled', 'on-empty-db', 'swapdb'] as const;
const PROPAGATION = ['ignore', 'panic', 'panic-on-replicas'] as const;
const SANITIZE = ['no', 'yes', 'clients'] as const;
const FSYNCS = ['everysec', 'always', 'no'] as const;
const CHANNELS = ['allchannels', 'resetchannels'] as const;
const CLIENT_AUTH = ['no', 'yes', 'optional'] as const;
const CERTIFICATE_FIELDS = ['CN', 'URI', 'off'] as const;
const TIMESTAMP_FORMATS = ['legacy', 'iso8601', 'milliseconds'] as const;
const VERSION_CHECKS = ['strict', 'relaxed'] as const;

/** Default values that are too long for the table. */
const SAVES = '3600 1 300 100 60 10000';
const OUTPUT_LIMITS = 'normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60';
const TITLE = '{title} {listen-addr} {server-mode}';

/**
 * The syntax of a value. `text` is truncated at a zero byte and `bytes` is not. With `or none`, an empty value means
 * unset, and CONFIG REWRITE removes the line. A `list` takes several arguments.
 */
export type Kind =
  | 'yes/no'
  | 'signed'
  | 'unsigned'
  | 'signed memory'
  | 'unsigned memory'
  | 'memory or percent'
  | 'octal'
  | 'one of'
  | 'some of'
  | 'text'
  | 'text or none'
  | 'bytes or none'
  | 'special'
  | 'special list';

/** Hooks that apply a changed value. Several directives can share a hook, which runs once per CONFIG SET. */
export type Act =
  | 'aof-gc'
  | 'appendonly'
  | 'bind'
  | 'cluster-flags'
  | 'cluster-hostname'
  | 'cluster-ip'
  | 'cluster-ports'
  | 'crash-log'
  | 'good-replicas'
  | 'hz'
  | 'key-memory'
  | 'maxclients'
  | 'maxmemory'
  | 'maxmemory-clients'
  | 'oom-score'
  | 'port'
  | 'proc-title'
  | 'repl-backlog'
  | 'requirepass'
  | 'tls'
  | 'tls-port'
  | 'watchdog';

export type Range = readonly [number | bigint, number | bigint] | readonly string[] | null;

export type DirectiveRow = readonly [
  name: string,
  kind: Kind,
  initial: string | number,
  range: Range,
  change: string,
  act: Act | '',
  description: string,
];

// biome-ignore format: a table
export const DIRECTIVES = [
  // name                                kind                 default        range         change         act
  // description

  // Listening and connections
  ['port',                                 'signed',            6379,          PORT,         'live',        'port',        'TCP port for clients. 0 disables it.'],
  ['bind',                                 'special list',      '* -::*',      null,         'live',        'bind',        'Addresses to listen on.'],
  ['unixsocket',                           'text or none',      '',            null,         'start',       '',            'Path of a Unix socket to listen on.'],
  ['unixsocketperm',                       'octal',             0,             [0, 0o777],   'start',       '',            'File mode of the Unix socket, in octal.'],
  ['tcp-backlog',                          'signed',            511,           NATURAL,      'start',       '',            'Length of the queue of connections that are not yet accepted.'],
  ['tcp-keepalive',                        'signed',            300,           NATURAL,      'live',        '',            'Idle seconds before TCP keepalive probes start. 0 disables them.'],
  ['timeout',                              'signed',            0,             NATURAL,      'live',        '',            'Idle seconds before a client is disconnected. 0 disables the timeout.'],
  ['maxclients',                           'unsigned',          10_000,        UINT_FROM_1,  'live',        'maxclients',  'Maximum number of connected clients.'],
  ['maxmemory-clients',                    'memory or percent', 0,             [-100, LONG_MAX], 'live',        'maxmemory-clients', 'Memory limit for all clients together, in bytes or as a percentage of maxmemory.'],
  ['client-query-buffer-limit',            'unsigned memory',   1_073_741_824, MEGABYTE_UP,  'live',        '',            "Maximum size of a client's unprocessed input."],
  ['client-output-buffer-limit',           'special list',      OUTPUT_LIMITS, null,         'live',        '',            'Hard and soft limits on pending output, per client class.'],
  ['proto-max-bulk-len',                   'signed memory',     536_870_912,   MEGABYTE_UP,  'live',        '',            'Maximum size of one argument.'],
  ['protected-mode',                       'yes/no',            'yes',         null,         'live',        '',            'Reject remote clients while the default user has no password.'],
  ['bind-source-addr',                     'text or none',      '',            null,         'live',        '',            'Source address of outgoing connections.'],
  ['socket-mark-id',                       'unsigned',          0,             UINT,         'start',       '',            'No effect in sextet. Mark for listening sockets, for use by packet filters.'],
  ['requirepass',                          'bytes or none',     '',            null,         'live secret', 'requirepass', 'Password of the default user.'],

  // The process
  ['compat',                               'one of',            'redis-7.0',   PROFILE_NAMES, 'start extension', '',       'The server that this node behaves as.'],
  ['warn-newer-than',                      'one of',            'none',        RELEASES,     'start extension', '',        'Log the first use of each command or option that this release lacks.'],
  ['managed-service',                      'one of',            'none',        SERVICES,     'start extension', '',        'Apply the restrictions and defaults of this service and engine version.'],
  ['daemonize',                            'yes/no',            'no',          null,         'start',       '',            'Run in the background.'],
  ['supervised',                           'one of',            'no',          SUPERVISORS,  'start',       '',            'Service manager to notify when the server is ready.'],
  ['pidfile',                              'text or none',      '',            null,         'start',       '',            'File to write the process ID to.'],
  ['logfile',                              'text',              '',            null,         'start',       '',            'Path of the log file. Empty means standard output.'],
  ['loglevel',                             'one of',            'notice',      LOG_LEVELS,   'live',        '',            'Lowest level that is logged.'],
  ['log-format',                           'one of',            'text',        LOG_FORMATS,  'start extension', '',            'Log as plain text or as one JSON object per line.'],
  ['metrics-port',                         'signed',            0,             PORT,         'start extension', '',            'HTTP port for metrics and health checks; 0 disables it.'],
  ['metrics-bind',                         'text',              '127.0.0.1 -::1', null,      'start extension', '',            'Addresses of the metrics port, as one quoted value.'],
  ['rest-port',                            'signed',            0,             PORT,         'start extension', '',            'HTTP port for the Upstash REST protocol; 0 disables it.'],
  ['rest-bind',                            'text',              '127.0.0.1 -::1', null,         'start extension', '',            'Addresses of the REST port, as one quoted value.'],
  ['rest-token',                           'text',              '',            null,         'start secret extension', '',     'Bearer token of the REST port.'],
  ['rest-readonly-token',                  'text',              '',            null,         'start secret extension', '',     'Bearer token that allows only reads.'],
  ['rest-user',                            'text',              'default',     null,         'live extension', '',             'ACL user that runs the commands of the REST port.'],
  ['lua-key-locking',                      'yes/no',            'no',          null,         'live extension', '',             'Accept the script flag allow-key-locking without a REST port.'],
  ['syslog-enabled',                       'yes/no',            'no',          null,         'start',       '',            'Also log to syslog.'],
  ['syslog-ident',                         'text',              'redis',       null,         'start',       '',            'Program name in syslog.'],
  ['syslog-facility',                      'one of',            'local0',      FACILITIES,   'start',       '',            'Syslog facility.'],
  ['always-show-logo',                     'yes/no',            'no',          null,         'start',       '',            'Print the startup banner even if the log is not a terminal.'],
  ['set-proc-title',                       'yes/no',            'yes',         null,         'start',       '',            'Set the process title that ps shows.'],
  ['proc-title-template',                  'text',              TITLE,         null,         'live',        'proc-title',  'Template of the process title.'],
  ['databases',                            'signed',            16,            POSITIVE,     'start',       '',            'Number of databases. A cluster node has only one.'],
  ['dir',                                  'special',           '',            null,         'live protected busy', '',            'Working directory for data files and other relative paths.'],
  ['hz',                                   'signed',            10,            NATURAL,      'live',        'hz',          'No effect in sextet. Frequency of periodic tasks, per second.'],
  ['dynamic-hz',                           'yes/no',            'yes',         null,         'live',        '',            'No effect in sextet. Raise hz when many clients are connected.'],
  ['shutdown-timeout',                     'signed',            10,            NATURAL,      'live',        '',            'Seconds that a shutdown waits for lagging replicas.'],
  ['shutdown-on-sigint',                   'some of',           'default',     SHUTDOWN,     'live',        '',            'SHUTDOWN options to use on SIGINT.'],
  ['shutdown-on-sigterm',                  'some of',           'default',     SHUTDOWN,     'live',        '',            'SHUTDOWN options to use on SIGTERM.'],
  ['crash-log-enabled',                    'yes/no',            'yes',         null,         'live',        'crash-log',   'No effect in sextet. Log a report after a crash.'],
  ['crash-memcheck-enabled',               'yes/no',            'yes',         null,         'live',        '',            'No effect in sextet. Run a memory test after a crash.'],
  ['use-exit-on-panic',                    'yes/no',            'no',          null,         'live hidden', '',            'No effect in sextet. Exit instead of aborting on a panic.'],
  ['watchdog-period',                      'signed',            0,             NATURAL,      'live hidden', 'watchdog',    'No effect in sextet. Milliseconds that the event loop may block before this is logged.'],
  ['io-threads',                           'signed',            1,             [1, 128],     'start',       '',            'No effect in sextet. Number of threads for socket writes.'],
  ['io-threads-do-reads',                  'yes/no',            'no',          null,         'start',       '',            'No effect in sextet. Also use the I/O threads for reading and parsing.'],
  ['disable-thp',                          'yes/no',            'yes',         null,         'start',       '',            'No effect in sextet. Disable transparent huge pages for the process.'],
  ['jemalloc-bg-thread',                   'yes/no',            'yes',         null,         'live',        '',            "No effect in sextet. Enable the allocator's background thread."],
  ['server_cpulist',                       'text or none',      '',            null,         'start',       '',            'No effect in sextet. CPU affinity of the main thread.'],
  ['bio_cpulist',                          'text or none',      '',            null,         'start',       '',            'No effect in sextet. CPU affinity of the background threads.'],
  ['aof_rewrite_cpulist',                  'text or none',      '',            null,         'start',       '',            'No effect in sextet. CPU affinity of an AOF rewrite.'],
  ['bgsave_cpulist',                       'text or none',      '',            null,         'start',       '',            'No effect in sextet. CPU affinity of a background save.'],
  ['oom-score-adj',                        'one of',            'no',          OOM,          'live',        'oom-score',   "How to adjust the process's score for the Linux OOM killer."],
  ['oom-score-adj-values',                 'special list',      '0 200 800',   null,         'live',        'oom-score',   'OOM score adjustments for a primary, a replica and a child process.'],
  ['ignore-warnings',                      'text',              '',            null,         'live',        '',            'No effect in sextet. Startup warnings to ignore.'],
  ['enable-protected-configs',             'one of',            'no',          ACCESS_LEVELS,          'start',       '',            'Which clients may change protected directives.'],
  ['enable-debug-command',                 'one of',            'no',          ACCESS_LEVELS,          'start',       '',            'Which clients may run DEBUG.'],
  ['enable-module-command',                'one of',            'no',          ACCESS_LEVELS,          'start',       '',            'Which clients may run MODULE.'],

  // Memory, eviction, expiry
  ['maxmemory',                            'unsigned memory',   0,             ULONG,        'live',        'maxmemory',   'Memory limit in bytes. 0 means no limit.'],
  ['maxmemory-policy',                     'one of',            'noeviction',  POLICIES,     'live',        '',            'Which keys to evict when maxmemory is reached.'],
  ['maxmemory-samples',                    'signed',            5,             POSITIVE,     'live',        '',            'Number of keys sampled per eviction.'],
  ['maxmemory-eviction-tenacity',          'signed',            10,            [0, 100],     'live',        '',            'Controls how long one round of eviction may run.'],
  ['active-expire-effort',                 'signed',            1,             [1, 10],      'live',        '',            'Controls how much CPU time active expiry may use.'],
  ['lfu-log-factor',                       'signed',            10,            NATURAL,      'live',        '',            'Controls how slowly the LFU counter grows.'],
  ['lfu-decay-time',                       'signed',            1,             NATURAL,      'live',        '',            'Idle minutes after which the LFU counter is decremented.'],
  ['lazyfree-lazy-eviction',               'yes/no',            'no',          null,         'live',        '',            'Free evicted values lazily.'],
  ['lazyfree-lazy-expire',                 'yes/no',            'no',          null,         'live',        '',            'Free expired values lazily.'],
  ['lazyfree-lazy-server-del',             'yes/no',            'no',          null,         'live',        '',            'Free overwritten values lazily.'],
  ['lazyfree-lazy-user-del',               'yes/no',            'no',          null,         'live',        '',            'Make DEL behave like UNLINK.'],
  ['lazyfree-lazy-user-flush',             'yes/no',            'no',          null,         'live',        '',            'No effect in sextet. Make ASYNC the default for FLUSHALL and FLUSHDB.'],
  ['replica-lazy-flush',                   'yes/no',            'no',          null,         'live',        '',            "No effect in sextet. Free a replica's old data lazily in a full sync."],
  ['activerehashing',                      'yes/no',            'yes',         null,         'live',        '',            'No effect in sextet. Rehash tables in the background.'],
  ['activedefrag',                         'yes/no',            'yes',         null,         'live',        '',            'Enable active defragmentation.'],
  ['active-defrag-ignore-bytes',           'unsigned memory',   33_554_432,    LONG_FROM_1,  'live',        '',            'Minimum wasted bytes before defragmentation starts.'],
  ['active-defrag-threshold-lower',        'signed',            10,            PER_MILLE,    'live',        '',            'Fragmentation percentage at which defragmentation starts.'],
  ['active-defrag-threshold-upper',        'signed',            100,           PER_MILLE,    'live',        '',            'Fragmentation percentage at which defragmentation uses maximum effort.'],
  ['active-defrag-cycle-min',              'signed',            1,             PER_CENT,     'live',        '',            'Minimum CPU percentage for defragmentation.'],
  ['active-defrag-cycle-max',              'signed',            25,            PER_CENT,     'live',        '',            'Maximum CPU percentage for defragmentation.'],
  ['active-defrag-max-scan-fields',        'signed',            1000,          LONG_FROM_1,  'live',        '',            'Number of memory blocks that one defragmentation step visits.'],
  ['tracking-table-max-keys',              'unsigned',          1_000_000,     LONG,         'live',        '',            'Maximum number of keys tracked for client-side caching.'],

  // Encodings
  ['hash-max-listpack-entries',            'unsigned',          512,           LONG,         'live',        '',            'Maximum number of fields in a listpack-encoded hash.'],
  ['hash-max-listpack-value',              'unsigned memory',   64,            LONG,         'live',        '',            'Maximum length of a field or value in a listpack-encoded hash.'],
  ['list-max-listpack-size',               'signed',            -2,            INT,          'live',        '',            'Size of a list node: an element count if positive, or -1 to -5 for 4 to 64 KiB.'],
  ['list-compress-depth',                  'signed',            0,             NATURAL,      'live',        '',            'No effect in sextet. Number of uncompressed nodes at each end of a list. 0 disables compression.'],
  ['set-max-intset-entries',               'unsigned',          512,           LONG,         'live',        '',            'Maximum number of members in an intset-encoded set.'],
  ['zset-max-listpack-entries',            'unsigned',          128,           LONG,         'live',        '',            'Maximum number of members in a listpack-encoded sorted set.'],
  ['zset-max-listpack-value',              'unsigned memory',   64,            LONG,         'live',        '',            'Maximum length of a member in a listpack-encoded sorted set.'],
  ['hll-sparse-max-bytes',                 'unsigned memory',   3000,          LONG,         'live',        '',            'Maximum size of a sparse HyperLogLog.'],
  ['stream-node-max-bytes',                'unsigned memory',   4096,          LONG,         'live',        '',            'Maximum size of a stream node.'],
  ['stream-node-max-entries',              'signed',            100,           LONG,         'live',        '',            'Maximum number of entries in a stream node.'],

  // Cluster
  ['cluster-enabled',                      'yes/no',            'no',          null,         'start',       '',            'Run in cluster mode.'],
  ['cluster-config-file',                  'text',              'nodes.conf',  null,         'start',       '',            'File in which the node stores its cluster state.'],
  ['cluster-node-timeout',                 'signed',            15_000,        LONG,         'live',        '',            'Milliseconds without a reply before a node is flagged PFAIL. Failover timing derives from it.'],
  ['cluster-bus-port-protected-mode',      'yes/no',            'no',          null,         'live hidden', '',            'Refuse to run a cluster node without tls-cluster.'],
  ['cluster-port',                         'signed',            0,             PORT,         'start',       '',            'Port of the cluster bus. 0 means the client port plus 10000.'],
  ['cluster-announce-ip',                  'text or none',      '',            null,         'live',        'cluster-ip',  'IP address announced to other nodes.'],
  ['cluster-announce-port',                'signed',            0,             PORT,         'live',        'cluster-ports', 'Client port announced to other nodes.'],
  ['cluster-announce-tls-port',            'signed',            0,             PORT,         'live',        'cluster-ports', 'TLS port announced to other nodes.'],
  ['cluster-announce-bus-port',            'signed',            0,             PORT,         'live',        'cluster-ports', 'Bus port announced to other nodes.'],
  ['cluster-announce-hostname',            'text or none',      '',            null,         'live',        'cluster-hostname', 'Host name announced to other nodes.'],
  ['cluster-preferred-endpoint-type',      'one of',            'ip',          ENDPOINTS,    'live',        '',            'Kind of address used in redirects and CLUSTER SLOTS.'],
  ['cluster-require-full-coverage',        'yes/no',            'yes',         null,         'live',        '',            'Mark the cluster as down while any slot is not served.'],
  ['cluster-allow-reads-when-down',        'yes/no',            'no',          null,         'live',        '',            'Serve reads while the cluster is down.'],
  ['cluster-allow-pubsubshard-when-down',  'yes/no',            'yes',         null,         'live',        '',            'Serve sharded pub/sub while the cluster is down.'],
  ['cluster-replica-validity-factor',      'signed',            10,            NATURAL,      'live',        '',            "Maximum age of a failover candidate's data, in node timeouts. 0 means no limit."],
  ['cluster-replica-no-failover',          'yes/no',            'no',          null,         'live',        'cluster-flags', 'Never start an automatic failover from this replica.'],
  ['cluster-migration-barrier',            'signed',            1,             NATURAL,      'live',        '',            'Number of replicas that a primary must keep when one of them migrates.'],
  ['cluster-allow-replica-migration',      'yes/no',            'yes',         null,         'live',        '',            'Let replicas migrate to primaries that have none.'],
  ['cluster-ping-interval',                 'signed',            0,             LONG,         'live hidden valkey-9 redis-8', '', 'Milliseconds between pings to each node, for tests. 0 means half the node timeout.'],
  ['cluster-message-gossip-perc',          'signed',            10,            [1, 100],     'live hidden valkey-9', '',     'Percentage of the nodes that each heartbeat gossips about.'],
  ['cluster-databases',                    'signed',            1,             POSITIVE,     'start valkey-9', '',            'Number of databases in cluster mode.'],
  ['cluster-announce-human-nodename',      'text or none',      '',            null,         'live valkey-9 redis-8', '',            'Human-readable name announced to other nodes.'],
  ['cluster-announce-client-ipv4',         'text or none',      '',            null,         'live valkey-9', '',            'Address of this node that IPv4 clients are given.'],
  ['cluster-announce-client-ipv6',         'text or none',      '',            null,         'live valkey-9', '',            'Address of this node that IPv6 clients are given.'],
  ['cluster-announce-client-port',         'signed',            0,             PORT,         'live valkey-9', '',            'Port of this node that clients are given.'],
  ['cluster-announce-client-tls-port',     'signed',            0,             PORT,         'live valkey-9', '',            'TLS port of this node that clients are given.'],
  ['availability-zone',                    'text',              '',            null,         'live valkey-9', '',            'Zone reported in HELLO, INFO, CLUSTER SLOTS and CLUSTER SHARDS.'],
  ['cluster-blacklist-ttl',                'signed',            60,            LONG,         'live valkey-9', '',            'Seconds during which gossip cannot add a forgotten node again.'],
  ['cluster-manual-failover-timeout',      'signed',            5000,          POSITIVE,     'live valkey-9', '',            'Milliseconds after which a manual failover is aborted.'],
  ['cluster-config-save-behavior',         'one of',            'sync',        SAVE_MODES,   'live valkey-9', '',            'Whether the node stops (sync) or continues if nodes.conf cannot be saved.'],
  ['cluster-slot-stats-enabled',           'special list',      'no',          null,         'live valkey-9 redis-8', 'key-memory',  'Report more than the key count in CLUSTER SLOT-STATS: yes, no, or under redis-8 some of cpu, net and mem.'],
  ['cluster-slot-migration-log-max-len',   'signed',            1000,          LONG,         'live valkey-9', '',            'Number of slot migrations that CLUSTER GETSLOTMIGRATIONS remembers.'],
  ['slot-migration-max-failover-repl-bytes', 'signed',            0,             NONE_OR_LONG, 'live valkey-9', '',            'Unsent bytes up to which the source of a slot migration pauses writes. -1 means no limit.'],
  ['cluster-slot-migration-handoff-max-lag-bytes', 'signed memory',     1_048_576,     LONG,         'live redis-8', '',            'Unapplied bytes up to which the source of a slot migration pauses writes.'],
  ['cluster-slot-migration-write-pause-timeout', 'signed',            10_000,        LONG,         'live redis-8', '',            'Milliseconds that the source of a slot migration waits for the target to take the slots.'],
  ['cluster-compatibility-sample-ratio',   'signed',            0,             [0, 100],     'live redis-8', '',            'Percentage of requests that are checked for `cluster_incompatible_ops` in INFO.'],
  ['cluster-slot-migration-sync-buffer-drain-timeout', 'signed',    60_000,        LONG,         'live hidden redis-8', '',     'Milliseconds that the source of a slot migration waits for the target to catch up.'],
  ['cluster-slot-migration-max-archived-tasks', 'signed',         32,            POSITIVE,     'live hidden redis-8', '',     'Number of slot migrations that CLUSTER MIGRATION STATUS remembers.'],
  ['durability',                           'one of',            'async',       DURABILITIES, 'start extension', '',            'Experimental: with quorum, a cluster keeps every acknowledged write.'],
  ['cluster-announce-rules',               'text',              '',            null,         'live extension', '',             'Node addresses to give to the clients of each network.'],
  ['cluster-link-sendbuf-limit',           'unsigned memory',   0,             ULONG,        'live',        '',            'Unsent bytes at which a bus link is closed. 0 means no limit.'],

  // Replication
  ['replicaof',                            'special list',      '',            null,         'start',       '',            'Host and port of the primary to replicate.'],
  ['masterauth',                           'bytes or none',     '',            null,         'live secret', '',            'Password for authenticating with the primary.'],
  ['masteruser',                           'text or none',      '',            null,         'live secret', '',            'ACL user for authenticating with the primary.'],
  ['replica-serve-stale-data',             'yes/no',            'yes',         null,         'live',        '',            'Serve requests while the link to the primary is down.'],
  ['replica-read-only',                    'yes/no',            'yes',         null,         'live',        '',            'Reject writes from clients on a replica.'],
  ['replica-priority',                     'signed',            100,           NATURAL,      'live',        '',            'Priority for promotion by Sentinel. Lower is preferred, and 0 means never.'],
  ['replica-announced',                    'yes/no',            'yes',         null,         'live',        '',            'Let Sentinel report this replica to clients.'],
  ['replica-announce-ip',                  'text or none',      '',            null,         'live',        '',            'IP address that a replica reports to its primary.'],
  ['replica-announce-port',                'signed',            0,             PORT,         'live',        '',            'Port that a replica reports to its primary.'],
  ['replica-ignore-maxmemory',             'yes/no',            'yes',         null,         'live',        '',            'Leave eviction to the primary.'],
  ['replica-ignore-disk-write-errors',     'yes/no',            'no',          null,         'live',        '',            "Keep applying the primary's writes after a disk error."],
  ['repl-diskless-sync',                   'yes/no',            'yes',         null,         'live',        '',            'Send the snapshot of a full sync without writing it to disk.'],
  ['repl-diskless-sync-delay',             'signed',            5,             NATURAL,      'live',        '',            'Seconds to wait for more replicas before a diskless sync.'],
  ['repl-diskless-sync-max-replicas',      'signed',            0,             NATURAL,      'live',        '',            'Start a diskless sync early once this many replicas are waiting.'],
  ['repl-diskless-load',                   'one of',            'disabled',    DISKLESS,     'live busy', '',            'When a replica loads the snapshot directly from the socket.'],
  ['repl-disable-tcp-nodelay',             'yes/no',            'no',          null,         'live',        '',            'Disable TCP_NODELAY on replica links, for fewer and larger packets.'],
  ['repl-ping-replica-period',             'signed',            10,            POSITIVE,     'live',        '',            'Seconds between pings to replicas.'],
  ['repl-timeout',                         'signed',            60,            POSITIVE,     'live',        '',            'Seconds without data before a replication link is closed.'],
  ['repl-backlog-size',                    'signed memory',     1_048_576,     LONG_FROM_1,  'live',        'repl-backlog', 'Size of the replication backlog, which allows partial resyncs.'],
  ['repl-backlog-ttl',                     'signed',            3600,          LONG,         'live',        '',            'Seconds to keep the backlog after the last replica disconnects.'],
  ['rdb-del-sync-files',                   'yes/no',            'no',          null,         'live',        '',            'No effect in sextet. Delete the RDB files of full syncs if persistence is disabled.'],
  ['min-replicas-to-write',                'signed',            0,             NATURAL,      'live',        'good-replicas', 'Reject writes if fewer replicas are within min-replicas-max-lag.'],
  ['min-replicas-max-lag',                 'signed',            10,            NATURAL,      'live',        'good-replicas', 'Maximum lag, in seconds, of a replica that counts for min-replicas-to-write.'],
  ['propagation-error-behavior',           'one of',            'ignore',      PROPAGATION,  'live',        '',            'What to do when a command from the primary or the AOF fails.'],

  // Persistence
  ['save',                                 'special list',      SAVES,         null,         'live',        '',            'Save points: pairs of seconds and changes that trigger a snapshot.'],
  ['dbfilename',                           'text',              'dump.rdb',    null,         'live protected', '',            'Name of the RDB file.'],
  ['rdbcompression',                       'yes/no',            'yes',         null,         'live',        '',            'Compress strings in RDB files.'],
  ['rdbchecksum',                          'yes/no',            'yes',         null,         'start',       '',            'End RDB files with a checksum.'],
  ['rdb-save-incremental-fsync',           'yes/no',            'yes',         null,         'live',        '',            'Fsync an RDB file periodically while writing it.'],
  ['stop-writes-on-bgsave-error',          'yes/no',            'yes',         null,         'live',        '',            'Reject writes while the last background save has failed.'],
  ['sanitize-dump-payload',                'one of',            'no',          SANITIZE,     'live',        '',            'Validate RESTORE payloads and RDB files. sextet always validates them.'],
  ['appendonly',                           'yes/no',            'no',          null,         'live busy', 'appendonly',  'Enable the append-only file (AOF).'],
  ['appendfilename',                       'text',              'appendonly.aof', null,         'start',       '',            'Base name of the AOF files.'],
  ['appenddirname',                        'text',              'appendonlydir', null,         'start',       '',            'Directory of the AOF files.'],
  ['appendfsync',                          'one of',            'everysec',    FSYNCS,       'live',        '',            'When to fsync the AOF.'],
  ['no-appendfsync-on-rewrite',            'yes/no',            'no',          null,         'live',        '',            "Skip the AOF's fsync while a rewrite or background save runs."],
  ['auto-aof-rewrite-percentage',          'signed',            100,           NATURAL,      'live',        '',            'Growth of the AOF, in percent, that triggers a rewrite. 0 disables this.'],
  ['auto-aof-rewrite-min-size',            'signed memory',     67_108_864,    LONG,         'live',        '',            'Minimum size of the AOF for an automatic rewrite.'],
  ['aof-load-truncated',                   'yes/no',            'yes',         null,         'live',        '',            'Load an AOF whose last command is incomplete.'],
  ['aof-use-rdb-preamble',                 'yes/no',            'yes',         null,         'live',        '',            "Write the AOF's base file in RDB format."],
  ['aof-rewrite-incremental-fsync',        'yes/no',            'yes',         null,         'live',        '',            'Fsync periodically during an AOF rewrite.'],
  ['aof-timestamp-enabled',                'yes/no',            'no',          null,         'live',        '',            'Write timestamp annotations to the AOF.'],
  ['aof-disable-auto-gc',                  'yes/no',            'no',          null,         'live',        'aof-gc',      'Keep obsolete AOF files.'],
  ['loading-process-events-interval-bytes', 'signed',            2_097_152,     [1024, INT_MAX], 'live hidden', '',            'Bytes to load before serving clients again.'],
  ['key-load-delay',                       'signed',            0,             INT,          'live hidden', '',            'Microseconds to wait per loaded key, for tests.'],
  ['rdb-key-save-delay',                   'signed',            0,             INT,          'live hidden', '',            'Microseconds to wait per saved key, for tests.'],

  // ACL, monitoring, scripts
  ['aclfile',                              'text',              '',            null,         'start',       '',            'File that defines the ACL users.'],
  ['acllog-max-len',                       'signed',            128,           LONG,         'live',        '',            'Maximum number of ACL LOG entries.'],
  ['acl-pubsub-default',                   'one of',            'resetchannels', CHANNELS,     'live',        '',            'Channel permissions of new users.'],
  ['slowlog-log-slower-than',              'signed',            10_000,        [-1, LONG_MAX], 'live',        '',            'Microseconds from which a command enters the slow log. -1 disables it.'],
  ['slowlog-max-len',                      'signed',            128,           LONG,         'live',        '',            'Maximum number of slow log entries.'],
  ['latency-monitor-threshold',            'signed',            0,             LONG,         'live',        '',            'Milliseconds from which the latency monitor records an event. 0 disables it.'],
  ['latency-tracking',                     'yes/no',            'yes',         null,         'live',        '',            'Keep a latency histogram per command.'],
  ['latency-tracking-info-percentiles',    'special list',      '50 99 99.9',  null,         'live',        '',            'Percentiles that INFO latencystats reports.'],
  ['notify-keyspace-events',               'special',           '',            null,         'live',        '',            'Classes of keyspace notifications to publish.'],
  ['busy-reply-threshold',                 'signed',            5000,          LONG,         'live',        '',            'Milliseconds that a script may run before other clients get BUSY.'],
  ['lua-enable-deprecated-api',            'yes/no',            'no',          null,         'start hidden', '',            'Keep deprecated functions in the Lua environment.'],

  // TLS
  ['tls-port',                             'signed',            0,             PORT,         'live',        'tls-port',    'TLS port for clients. 0 disables it.'],
  ['tls-cluster',                          'yes/no',            'no',          null,         'live',        'tls',         'Use TLS on the cluster bus.'],
  ['tls-replication',                      'yes/no',            'no',          null,         'live',        'tls',         'Use TLS for the link to the primary.'],
  ['tls-auth-clients',                     'one of',            'yes',         CLIENT_AUTH,          'live',        '',            'Require a client certificate.'],
  ['tls-cert-file',                        'text or none',      '',            null,         'live again'  , 'tls',         'Server certificate.'],
  ['tls-key-file',                         'text or none',      '',            null,         'live again'  , 'tls',         'Private key of the server certificate.'],
  ['tls-key-file-pass',                    'text or none',      '',            null,         'live',        'tls',         'Passphrase of tls-key-file.'],
  ['tls-client-cert-file',                 'text or none',      '',            null,         'live again'  , 'tls',         'Certificate for outgoing connections.'],
  ['tls-client-key-file',                  'text or none',      '',            null,         'live again'  , 'tls',         'Private key of the certificate for outgoing connections.'],
  ['tls-client-key-file-pass',             'text or none',      '',            null,         'live',        'tls',         'Passphrase of tls-client-key-file.'],
  ['tls-dh-params-file',                   'text or none',      '',            null,         'live again'  , 'tls',         'Diffie-Hellman parameters.'],
  ['tls-ca-cert-file',                     'text or none',      '',            null,         'live again'  , 'tls',         'File with trusted CA certificates.'],
  ['tls-ca-cert-dir',                      'text or none',      '',            null,         'live again'  , 'tls',         'Directory with trusted CA certificates.'],
  ['tls-protocols',                        'text or none',      '',            null,         'live',        'tls',         'Allowed TLS versions.'],
  ['tls-ciphers',                          'text or none',      '',            null,         'live',        'tls',         'Ciphers for TLS 1.2 and earlier.'],
  ['tls-ciphersuites',                     'text or none',      '',            null,         'live',        'tls',         'Cipher suites for TLS 1.3.'],
  ['tls-prefer-server-ciphers',            'yes/no',            'no',          null,         'live',        'tls',         "Prefer the server's cipher order to the client's."],
  ['tls-session-caching',                  'yes/no',            'yes',         null,         'live',        'tls',         'Let clients resume TLS sessions.'],
  ['tls-session-cache-size',               'signed',            20_480,        NATURAL,      'live',        'tls',         'No effect in sextet. Maximum number of cached TLS sessions.'],
  ['tls-session-cache-timeout',            'signed',            300,           NATURAL,      'live',        'tls',         'Seconds for which a TLS session can be resumed.'],

  // Directives of Valkey 9 and Redis 8
  ['set-max-listpack-entries',              'unsigned',          128,           LONG,         'live valkey-9 redis-8', '', 'Maximum number of members of a set in the listpack encoding.'],
  ['set-max-listpack-value',                'unsigned',          64,            LONG,         'live valkey-9 redis-8', '', 'Maximum member size of a set in the listpack encoding.'],
  ['locale-collate',                        'text',              '',            null,         'live valkey-9 redis-8', '', 'Locale for comparing strings. Only the C locale is accepted.'],
  ['hide-user-data-from-log',               'yes/no',            'no',          null,         'live valkey-9 redis-8', '', 'Keep keys, values and user names out of the log.'],
  ['max-new-connections-per-cycle',         'unsigned',          10,            [1, 1000],    'live valkey-9 redis-8', '', 'No effect in sextet. Connections to accept per event-loop iteration.'],
  ['max-new-tls-connections-per-cycle',     'unsigned',          1,             [1, 1000],    'live valkey-9 redis-8', '', 'No effect in sextet. TLS connections to accept per event-loop iteration.'],
  ['tls-auth-clients-user',                 'one of',            'off',         CERTIFICATE_FIELDS, 'live valkey-9 redis-8', '', 'Field of a client certificate that names the ACL user to log in as.'],
  ['commandlog-request-larger-than',        'signed',            1_048_576,     [-1, LONG_MAX], 'live valkey-9', '', 'Bytes from which a request enters the command log. -1 disables it.'],
  ['commandlog-reply-larger-than',          'signed',            1_048_576,     [-1, LONG_MAX], 'live valkey-9', '', 'Bytes from which a reply enters the command log. -1 disables it.'],
  ['commandlog-large-request-max-len',      'signed',            128,           LONG,         'live valkey-9', '', 'Maximum number of large requests in the command log.'],
  ['commandlog-large-reply-max-len',        'signed',            128,           LONG,         'live valkey-9', '', 'Maximum number of large replies in the command log.'],
  ['extended-redis-compatibility',          'yes/no',            'no',          null,         'live valkey-9', '', 'Use the name Redis in HELLO, INFO and error texts.'],
  ['import-mode',                           'yes/no',            'no',          null,         'live valkey-9', '', 'Suspend expiry and eviction while a tool imports data.'],
  ['log-timestamp-format',                  'one of',            'legacy',      TIMESTAMP_FORMATS, 'live valkey-9', '', 'Format of the time in log lines.'],
  ['hash-seed',                             'bytes or none',     '',            null,         'start valkey-9', '', 'Fixed seed of the hash function, for the same SCAN order on every node.'],
  ['unixsocketgroup',                       'text or none',      '',            null,         'start valkey-9', '', 'Group that owns the Unix socket.'],
  ['tls-auto-reload-interval',              'signed',            0,             NATURAL,      'live valkey-9', '', 'Seconds between checks for changed TLS files. 0 disables them.'],
  ['rdb-version-check',                     'one of',            'strict',      VERSION_CHECKS, 'live valkey-9', '', 'Whether to try loading an RDB file of a future version.'],
  ['dual-channel-replication-enabled',      'yes/no',            'no',          null,         'live valkey-9', '', 'No effect in sextet. Send the snapshot of a full sync on a second connection.'],
  ['prefetch-batch-max-size',               'signed',            16,            [0, 128],     'live valkey-9 redis-8', '', 'No effect in sextet. Number of commands whose keys the I/O threads prefetch.'],
  ['active-defrag-cycle-us',                'signed',            500,           [0, 100_000], 'live valkey-9', '', 'Duration of one defragmentation slice, in microseconds.'],
  ['mptcp',                                 'yes/no',            'no',          null,         'start valkey-9', '', 'Listen with Multipath TCP. Only `no` is accepted.'],
  ['repl-mptcp',                            'yes/no',            'no',          null,         'start valkey-9', '', 'Connect to the primary with Multipath TCP. Only `no` is accepted.'],
  ['rdma-port',                             'signed',            0,             PORT,         'live valkey-9', '', 'RDMA port for clients. Only 0 is accepted.'],
  ['rdma-bind',                             'text',              '',            null,         'live valkey-9', '', 'No effect in sextet. Addresses to listen on with RDMA.'],
  ['rdma-rx-size',                          'signed',            1_048_576,     [65_536, 16_777_216], 'start valkey-9', '', 'No effect in sextet. Size of the RDMA receive buffer.'],
  ['rdma-completion-vector',                'signed',            -1,            [-1, 1024],   'start valkey-9', '', 'No effect in sextet. RDMA completion vector.'],
  ['enable-debug-assert',                   'yes/no',            'no',          null,         'start hidden valkey-9', '', 'No effect in sextet. Enable expensive internal assertions.'],
  ['debug-context',                         'text',              '',            null,         'live hidden valkey-9', '', 'No effect in sextet. Text that a crash report includes, for tests.'],
  ['io-threads-always-active',              'yes/no',            'no',          null,         'live hidden valkey-9', '', 'No effect in sextet. Use the I/O threads even under low load.'],
  ['min-io-threads-avoid-copy-reply',       'signed',            7,             NATURAL,      'live hidden valkey-9', '', 'No effect in sextet. Number of I/O threads from which replies are sent without a copy.'],
  ['min-string-size-avoid-copy-reply',      'signed',            16_384,        NATURAL,      'live hidden valkey-9', '', 'No effect in sextet. String size from which a reply is sent without a copy.'],
  ['min-string-size-avoid-copy-reply-threaded', 'signed',            65_536,        NATURAL,      'live hidden valkey-9', '', 'No effect in sextet. The same with I/O threads.'],
  ['slowlog-entry-max-argc',                'signed',            32,            [2, INT_MAX], 'live redis-8', '', 'Maximum number of arguments in a slow log entry.'],
  ['slowlog-entry-max-string-len',          'signed',            128,           LONG_FROM_1,  'live redis-8', '', 'Maximum argument length in a slow log entry.'],
  ['stream-idmp-duration',                  'signed',            100,           [1, 86_400],  'live redis-8', '', 'Seconds for which a new stream remembers idempotent IDs.'],
  ['stream-idmp-maxsize',                   'signed',            100,           [1, 10_000],  'live redis-8', '', 'Idempotent IDs that a new stream remembers per producer.'],
  ['aof-load-corrupt-tail-max-size',        'signed',            0,             LONG,         'live redis-8', '', 'Bytes of a damaged AOF end to cut off when loading.'],
  ['replica-full-sync-buffer-limit',        'signed memory',     0,             LONG,         'live redis-8', '', 'Writes that the target of a slot migration buffers. 0 means the hard output limit for replicas.'],
  ['repl-rdb-channel',                      'yes/no',            'yes',         null,         'live hidden redis-8', '', 'No effect in sextet. Send the snapshot of a full sync on a second connection.'],
  ['key-memory-histograms',                 'yes/no',            'no',          null,         'live redis-8', 'key-memory', 'Report memory histograms in INFO keysizes. CONFIG SET can turn it on only while a cluster node reports the memory of slots.'],
  ['lazyexpire-nested-arbitrary-keys',      'yes/no',            'yes',         null,         'live hidden redis-8', '', 'Let SCAN and RANDOMKEY delete expired keys inside a transaction or script.'],
  ['lookahead',                             'signed',            16,            POSITIVE,     'live redis-8', '', 'No effect in sextet. Number of pipelined commands to parse ahead.'],
] as const satisfies readonly DirectiveRow[];

/**
 * Old names of directives. An alias is accepted wherever the current name is. CONFIG GET lists aliases, and CONFIG
 * REWRITE replaces them with the current name.
 */
// biome-ignore format: a table
export const ALIASES = [
  // old name                         name
  ['slave-lazy-flush',                'replica-lazy-flush'],
  ['hash-max-ziplist-entries',        'hash-max-listpack-entries'],
  ['hash-max-ziplist-value',          'hash-max-listpack-value'],
  ['list-max-ziplist-size',           'list-max-listpack-size'],
  ['zset-max-ziplist-entries',        'zset-max-listpack-entries'],
  ['zset-max-ziplist-value',          'zset-max-listpack-value'],
  ['cluster-slave-validity-factor',   'cluster-replica-validity-factor'],
  ['cluster-slave-no-failover',       'cluster-replica-no-failover'],
  ['slaveof',                         'replicaof'],
  ['slave-serve-stale-data',          'replica-serve-stale-data'],
  ['slave-read-only',                 'replica-read-only'],
  ['slave-priority',                  'replica-priority'],
  ['slave-announce-ip',               'replica-announce-ip'],
  ['slave-announce-port',             'replica-announce-port'],
  ['slave-ignore-maxmemory',          'replica-ignore-maxmemory'],
  ['repl-ping-slave-period',          'repl-ping-replica-period'],
  ['min-slaves-to-write',             'min-replicas-to-write'],
  ['min-slaves-max-lag',              'min-replicas-max-lag'],
  ['lua-time-limit',                  'busy-reply-threshold'],
] as const;
