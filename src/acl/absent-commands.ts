/**
 * The commands of the real modules that sextet lacks. A rule for one has no effect, but it must not invalidate an ACL
 * file that was written for such a server. Any other unknown name is a typo, and is refused.
 */

const family = (prefix: string, names: string): string[] => names.split(' ').map((name) => `${prefix}.${name}`);

const ABSENT: ReadonlySet<string> = new Set([
  'bf.load',
  ...family('ft', '_debug _restoreifnx aliaslist debug internal_update safeadd setpayload synadd'),
  ...family('search', 'clusterinfo clusterrefresh clusterset'),
  ...family('ts', 'nrange nrevrange querylabels read'),
  ...family('timeseries', 'clusterset clustersetfromshard forceshardsconnection hello infocluster'),
  ...family('timeseries', 'innercommunication networktest refreshcluster'),
]);

/** The prefixes of the commands that the shards of a real cluster send each other. */
const INTERNAL = ['_ft.', 'timeseries.internal_'];

/** `name` may have a subcommand. */
export function isAbsentCommand(name: string): boolean {
  return ABSENT.has(name.split('|')[0]!) || INTERNAL.some((prefix) => name.startsWith(prefix));
}

/** Redis 8 registers these as subcommands. Here, as in RediSearch 2.10, they are first arguments. */
export const REAL_SUBCOMMANDS: ReadonlyMap<string, readonly string[]> = new Map([
  ['ft.config', ['get', 'help', 'set']],
  ['ft.cursor', ['del', 'gc', 'profile', 'read']],
]);
