/**
 * The managed services: each is a profile, chosen by the engine's version, with the rules below on top.
 *
 * No real service was measured, so a row claims only what its source shows. A source is a page of AWS' ElastiCache
 * guide (https://docs.aws.amazon.com/AmazonElastiCache/latest/dg/NAME.html), or a GitHub issue or pull request.
 */
import { ERRORS } from '../errors.js';
import type { ProfileName } from '../profiles.js';
import { type EngineVersion, engineVersionsOf, type ServiceName } from './names.js';
import type { Rule, Service } from './rule.js';

const NODES = 'elasticache';
const SERVERLESS = 'elasticache-serverless';

const SERVICES = {
  [NODES]: { title: 'ElastiCache', hasRedisErrors: true },
  [SERVERLESS]: { title: 'ElastiCache Serverless', hasRedisErrors: false },
} as const;

/** Up to 7.1 the engine is Redis, whose 7.1 has the commands of 7.0. From 7.2 on it is Valkey. */
// biome-ignore format: a table
const ENGINES: Readonly<Record<EngineVersion, readonly [compat: ProfileName, olderRelease: string | null]>> = {
  '6.2': ['redis-7.0', '6.2'],
  '7.0': ['redis-7.0', null],
  '7.1': ['redis-7.0', null],
  '7.2': ['valkey-9',  '7.2'],
  '8.0': ['valkey-9',  '8.0'],
  '8.1': ['valkey-9',  '8.1'],
  '8.2': ['valkey-9',  '8.1'],
  '9.0': ['valkey-9',  '9.0'],
  '9.1': ['valkey-9',  null],
};

const READ = '2027-01';
const documented = (source: string, date = READ) => ({ evidence: 'documented', source, date }) as const;
const observed = (source: string) => ({ evidence: 'observed', source, date: READ }) as const;
const claimed = (source: string) => ({ evidence: 'claimed', source, date: READ }) as const;
const old = (source: string, date: string) => ({ evidence: 'old', source, date }) as const;

const names = (list: string): string[] => list.replaceAll('\n', ' ').split(' ').filter(Boolean);
const under = (container: string, list: string): string[] => names(list).map((name) => `${container}|${name}`);

const REFUSED = { kind: 'unknown-command', summary: 'refuses %s', ...documented('SupportedCommands') } as const;
const ALSO_REFUSED = { ...REFUSED, only: SERVERLESS } as const;
const LIMIT = { only: SERVERLESS, ...documented('RedisConfiguration') } as const;
const SCRIPTS = names('eval evalsha eval_ro evalsha_ro');
const NOT_IN_TRANSACTION = 'ERR command not supported inside transaction';
const OTHER_SLOT = 'ERR Script attempted to access keys that do not hash to the same slot';
const CROSS_SLOT = "CROSSSLOT Keys in request don't hash to the same slot";

/** If a request breaks several rules, they apply in this order. No source shows the errors of the limits. */
// biome-ignore format: a table
const RULES: readonly Rule[] = [
  // The errors of refused commands are from spring-projects/spring-data-redis#2894, langfuse/langfuse#9443 and
  // redis/rueidis#612.
  { name: 'config', ...REFUSED, commands: ['config'],
    cure: 'Turn off the call in your library. The settings belong to the service.' },
  { name: 'acl', ...REFUSED, commands: under('acl', 'setuser deluser load save'),
    cure: 'Manage users through AWS.' },
  { name: 'persistence', ...REFUSED, commands: names('save bgsave bgrewriteaof'),
    cure: "Use the service's backups." },
  { name: 'replication', ...REFUSED, commands: names('replicaof slaveof sync psync migrate'),
    cure: 'Copy keys with DUMP and RESTORE, or restore a backup.' },
  { name: 'administration', ...REFUSED,
    commands: ['debug', 'shutdown', ...under('cluster', `addslots addslotsrange bumpepoch delslots delslotsrange
      failover flushslots forget links meet setslot`)],
    cure: "Remove the call. In a test, use sextet's API or commands to cause faults." },

  { name: 'keys', ...ALSO_REFUSED, commands: ['keys'], cure: 'Use SCAN.' },
  { name: 'patterns', ...ALSO_REFUSED, commands: names('psubscribe punsubscribe pubsub|numpat'),
    cure: 'Subscribe to each channel by name, with SUBSCRIBE or SSUBSCRIBE.' },
  { name: 'wait', ...ALSO_REFUSED, commands: ['wait'],
    cure: "Turn off your library's wait for replicas." },
  { name: 'functions', ...ALSO_REFUSED, commands: names('function fcall fcall_ro'),
    cure: 'Use EVAL or EVALSHA.' },
  { name: 'tracking', ...ALSO_REFUSED, commands: under('client', 'tracking trackinginfo caching getredir'),
    cure: 'Turn off client-side caching.' },
  { name: 'clients', ...ALSO_REFUSED, commands: under('client', 'id info kill list no-evict pause unblock unpause'),
    cure: 'Remove the call, or ignore its error.' },
  { name: 'move', ...ALSO_REFUSED, commands: names('move swapdb'),
    cure: 'Use one database with key prefixes.' },
  { name: 'diagnosis', ...ALSO_REFUSED,
    commands: names(`acl|log cluster|count-failure-reports lastsave latency memory monitor object pfdebug pfselftest
      script|kill slowlog`),
    cure: 'Remove the call, or ignore its error. CloudWatch has the metrics.' },
  // The page lists this command as both supported and refused.
  { name: 'commandlog', ...ALSO_REFUSED, ...claimed('SupportedCommands'), commands: ['commandlog'],
    cure: 'Be ready for an error.' },

  { name: 'keyless-script', only: SERVERLESS, kind: 'no-keys', commands: SCRIPTS,
    summary: 'refuses a script without keys', ...documented('BestPractices.Clients.Redis.LuaScripts'),
    error: 'ERR Lua scripts without any input keys are not supported.',
    cure: 'Pass at least one key in KEYS.' },
  { name: 'script-slot', only: SERVERLESS, kind: 'script-slot',
    summary: 'keeps a script to the slot of its KEYS', ...observed('redisson/redisson#6463'), error: OTHER_SLOT,
    cure: 'Give all keys of the script the same hash tag.' },
  { name: 'script-channel', only: SERVERLESS, kind: 'script-channel', commands: ['publish'],
    summary: 'treats the channel of %s in a script as a key', ...observed('centrifugal/centrifugo#1087'),
    error: OTHER_SLOT, cure: "Give the channel the hash tag of the script's keys." },
  { name: 'script-time', only: SERVERLESS, kind: 'in-script', commands: ['time'],
    summary: 'refuses %s in a script', ...old('cristipufu/aspnetcore-redis-rate-limiting#154', '2024'),
    error: ERRORS.NOT_FROM_SCRIPT, cure: 'Pass the time as an argument.' },
  { name: 'script-flush', only: SERVERLESS, kind: 'ignored', commands: ['script|flush'],
    summary: 'ignores %s', ...documented('SupportedCommands'),
    cure: 'Do not rely on an empty script cache.' },

  { name: 'cross-slot', only: SERVERLESS, kind: 'cross-slot',
    summary: 'is a cluster, so the keys of a command or transaction must share a slot',
    ...observed('tompave/fun_with_flags#202'), error: CROSS_SLOT,
    cure: 'Give the keys the same hash tag, or send one command per key.' },
  { name: 'transaction-flush', only: SERVERLESS, kind: 'in-transaction', commands: names('flushall flushdb'),
    summary: 'refuses %s in a transaction', ...documented('SupportedCommands'), error: NOT_IN_TRANSACTION,
    cure: 'Send it outside MULTI.' },
  { name: 'transaction-script', only: SERVERLESS, kind: 'in-transaction', commands: names('eval evalsha'),
    summary: 'refuses %s in a transaction', ...old('taskforcesh/bullmq#2787', '2025-01'), error: NOT_IN_TRANSACTION,
    cure: 'Send it outside MULTI.' },
  { name: 'watch-slot', only: SERVERLESS, kind: 'watch-slot', commands: names('watch exec'),
    summary: 'keeps the watched keys and their transaction to one slot', ...documented('ServerlessWatch'),
    error: CROSS_SLOT, cure: 'Give the keys the same hash tag.' },
  { name: 'watch-count', only: SERVERLESS, kind: 'argument-count', max: 1000, commands: ['watch'],
    summary: 'limits %s to 1,000 keys', ...documented('ServerlessWatch'),
    error: 'ERR WATCH takes at most 1000 keys', cure: 'Watch one key that every writer changes.' },
  { name: 'watch-scan', only: SERVERLESS, kind: 'while-watching', commands: ['scan'],
    summary: 'refuses %s while keys are watched', ...documented('ServerlessWatch'),
    error: 'ERR command not supported during watch state', cure: 'Scan before WATCH, or on another connection.' },

  { name: 'arguments', ...LIMIT, kind: 'argument-count', max: 39_999,
    summary: 'limits a command to 39,999 arguments',
    error: 'ERR a command takes at most 39999 arguments', cure: 'Send smaller batches.' },
  { name: 'key-size', ...LIMIT, kind: 'name-bytes', max: 4096,
    summary: 'limits the name of a key or channel to 4 KiB',
    error: 'ERR the name of a key or channel exceeds 4096 bytes', cure: 'Use a digest of the long part.' },
  { name: 'script-size', ...LIMIT, kind: 'script-bytes', max: 4 * 1024 * 1024,
    commands: names('eval eval_ro script|load'), summary: 'limits a script to 4 MiB',
    error: 'ERR the script exceeds 4194304 bytes', cure: 'Pass data in ARGV.' },

  { name: 'notifications', ...LIMIT, kind: 'notification-channel', commands: names('subscribe ssubscribe'),
    summary: 'sends no keyspace notifications',
    cure: 'Publish the events yourself, or keep deadlines in a sorted set.' },
  { name: 'channels', only: SERVERLESS, kind: 'shared-channels',
    summary: 'has one namespace for channels and shard channels', ...documented('SupportedCommands') },
  { name: 'scan-cursor', only: SERVERLESS, kind: 'rounded-cursor', commands: ['scan'],
    summary: 'has %s cursors above 2^63, and a scan with a rounded cursor may never end',
    ...observed('trieb-work/nextjs-turbo-redis-cache#97'),
    cure: 'Keep the cursor as a string. node-redis does so from version 5.' },
  // An automatic failover would move the primary to the port for reads.
  { name: 'topology', ...LIMIT, kind: 'single-shard', values: { 'cluster-replica-no-failover': 'yes' },
    summary: 'always shows one primary with all slots, and one replica' },
  { name: 'node-names', only: NODES, kind: 'named-nodes', busPort: 1122,
    summary: 'has host names in CLUSTER NODES, with TLS', ...observed("users' logs") },
  { name: 'replica-write', only: NODES, kind: 'error-reply', code: 'READONLY',
    summary: 'disconnects a client that writes to a replica', ...old('ParameterGroups.Redis', '2023'),
    cure: 'Reconnect to the primary after READONLY.' },

  { name: 'os', kind: 'info', values: { os: 'Amazon ElastiCache' },
    summary: 'names itself in INFO', ...observed('oliver006/redis_exporter#597') },
  { name: 'version', only: SERVERLESS, kind: 'short-version',
    summary: 'has versions without a patch number in INFO', ...observed('affinidi/affinidi-tdk-rs#601') },
  // Clients send a plain INFO when they connect, so only a request for such a section gets the warning.
  { name: 'info', only: SERVERLESS, kind: 'argument', commands: ['info'], words: names('clients memory stats'),
    summary: 'omits clients, memory and statistics from %s', ...claimed('oliver006/redis_exporter#1056'),
    cure: 'Treat these fields as optional.' },

  { name: 'defaults', only: NODES, kind: 'settings', summary: 'has other defaults',
    ...documented('ParameterGroups.Redis', '2023'),
    values: { 'maxmemory-policy': 'volatile-lru', 'cluster-require-full-coverage': 'no',
      'acl-pubsub-default': 'allchannels' } },
  { name: 'settings', ...LIMIT, kind: 'settings', summary: 'has fixed settings',
    values: { 'maxmemory-policy': 'volatile-lru', 'cluster-require-full-coverage': 'no',
      'acl-pubsub-default': 'allchannels', 'cluster-allow-reads-when-down': 'yes' } },
  { name: 'databases', ...LIMIT, since: '9.0', kind: 'settings', summary: 'has 1,024 databases',
    values: { 'cluster-databases': '1024', databases: '1024' } },
  { name: 'one-database', ...LIMIT, until: '8.2', kind: 'other-database', commands: ['select'],
    summary: 'has one database before Valkey 9', error: ERRORS.SELECT_IN_CLUSTER,
    cure: 'Use database 0 with a key prefix.' },
  { name: 'redis-name', since: '8.0', kind: 'settings', summary: 'calls itself Redis in HELLO',
    ...documented('ParameterGroups.Engine'), values: { 'extended-redis-compatibility': 'yes' } },

  { name: 'json', kind: 'module', module: 'json', summary: 'includes JSON', ...documented('engine-versions') },
  { name: 'bloom', since: '8.1', kind: 'module', module: 'bloom', summary: 'includes Bloom filters',
    ...documented('engine-versions') },
  { name: 'search', only: NODES, since: '8.2', kind: 'module', module: 'search', summary: 'includes Search',
    ...documented('engine-versions') },
  { name: 'serverless-search', only: SERVERLESS, since: '9.0', kind: 'module', module: 'search',
    summary: 'includes Search', ...documented('aws/agent-toolkit-for-aws#710', '2026-11') },
];

export function allRules(): readonly Rule[] {
  return RULES;
}

/** A partial version is the newest of its series. Returns null if the service has no such engine. */
export function findService(name: ServiceName, given: readonly number[]): Service | null {
  const matches = (each: string): boolean => given.every((part, i) => String(part) === each.split('.')[i]);
  const version = engineVersionsOf(name).findLast(matches);
  return version === undefined ? null : serviceOf(`${name}:${version}`);
}

/** Takes a valid value of the directive `managed-service`. */
export function serviceOf(directive: string): Service {
  const [name, version] = directive.split(':') as [ServiceName, EngineVersion];
  const { title, hasRedisErrors } = SERVICES[name];
  const [compat, olderRelease] = ENGINES[version];
  const rules = RULES.filter(
    ({ only = name, since = version, until = version }) =>
      only === name && Number(since) <= Number(version) && Number(version) <= Number(until),
  );
  const modules = rules.flatMap((rule) => (rule.kind === 'module' ? [rule.module] : []));
  const isSingleShard = rules.some(({ kind }) => kind === 'single-shard');
  return { name, title, version, directive, compat, modules, olderRelease, isSingleShard, hasRedisErrors, rules };
}

/** Returns the directives whose defaults the service changes. */
export function settingsOf(directive: string): [name: string, value: string][] {
  return serviceOf(directive).rules.flatMap((rule) =>
    rule.kind === 'settings' || rule.kind === 'single-shard' ? Object.entries(rule.values) : [],
  );
}
