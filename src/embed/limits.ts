/**
 * The directives that could refuse, disconnect or evict while a snapshot is taken or restored. They limit what an
 * application may do, and the state of a snapshot has already passed them.
 */
import { DIRECTIVES } from '../node/config/table.js';

type Config = ReadonlyMap<string, string>;
type Limit = readonly [name: string, isInTheWay: (value: string, config: Config) => boolean, lifted: string];

const defaultOf = (directive: string): number => Number(DIRECTIVES.find(([name]) => name === directive)?.[2]);
const isSet = (value: string): boolean => value !== '0';
const isBelow = (bytes: number) => (value: string) => Number(value) < bytes;
/** Memory that waits to be freed would still count when `maxmemory` returns. */
const delaysFreeing = (value: string, config: Config): boolean => value === 'yes' && config.get('maxmemory') !== '0';
const DEFAULT_OUTPUT_LIMITS = /^normal 0 0 0 \w+ (268435456 67108864 60|0 0 0) /;
const [BULK_BYTES, QUERY_BYTES] = [defaultOf('proto-max-bulk-len'), defaultOf('client-query-buffer-limit')];

// biome-ignore format: a table
const LIMITS: readonly Limit[] = [
  // With 0, small integers would be shared and have no idle time of their own.
  ['maxmemory',                  isSet,                String(Number.MAX_SAFE_INTEGER)],
  ['maxmemory-clients',          isSet,                '0'],
  ['min-replicas-to-write',      isSet,                '0'],
  ['min-slaves-to-write',        isSet,                '0'],
  ['proto-max-bulk-len',         isBelow(BULK_BYTES),  String(BULK_BYTES)],
  ['client-query-buffer-limit',  isBelow(QUERY_BYTES), String(QUERY_BYTES)],
  ['client-output-buffer-limit', (value) => !DEFAULT_OUTPUT_LIMITS.test(value), 'normal 0 0 0 slave 0 0 0'],
  ['lazyfree-lazy-user-flush',   delaysFreeing,        'no'],
  ['lazyfree-lazy-user-del',     delaysFreeing,        'no'],
  ['lazyfree-lazy-server-del',   delaysFreeing,        'no'],
];

/** Returns the configuration without its limits. That is the same object if it has none. */
export function withoutLimits(config: Config): Config {
  const limits = LIMITS.filter(([name, isInTheWay]) => config.has(name) && isInTheWay(config.get(name)!, config));
  return limits.length === 0
    ? config
    : new Map([...config, ...limits.map(([name, , value]) => [name, value] as const)]);
}

/** Gives the default user all commands, keys and databases. `users` has the lines of ACL LIST. */
export function withFullAccess(users: readonly string[]): readonly string[] {
  return users.map((line) => {
    if (!line.startsWith('user default ')) return line;
    const hasDatabases = / (db=|resetdbs)/.test(line);
    if (line.includes(' ~* ') && line.endsWith(' +@all') && !hasDatabases) return line;
    return `${line} allkeys allcommands${hasDatabases ? ' alldbs' : ''}`;
  });
}
