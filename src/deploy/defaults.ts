/** What a deployment has if no option says otherwise. docs/reference/CLI.md shows where `up` and `exec` differ. */
import type { Setting } from './redis-conf.js';

export const KINDS = ['standalone', 'cluster', 'sentinel'] as const;
export type Kind = (typeof KINDS)[number];

/** `api` is the API for tests, and `dev` is development mode. */
export type Launcher = 'up' | 'exec' | 'api' | 'dev';

export const DEFAULT_CLUSTER = { primaries: 3, replicas: 1 } as const;

export const SENTINEL = {
  name: 'mymaster',
  replicas: 2,
  sentinels: 3,
  /** As in the Redis tutorial. */
  downAfterMs: 5000,
  /** Shorter than Redis' three minutes, so that a failed attempt is repeated within the time limit of `settle`. */
  failoverTimeoutMs: 15_000,
} as const;

/** The ports of `up`. The other launchers take free ones. 7000 is the port of the Redis Cluster tutorial. */
export const DEFAULT_PORTS = {
  cluster: 7000,
  standalone: 6379,
  sentinel: 26_379,
  proxy: 7777,
  rest: 8079,
} as const;

type Value = string | null;
type Row = readonly [directive: string, kinds: readonly Kind[], up: Value, exec: Value, api: Value, dev: Value];

const COLUMNS = { up: 2, exec: 3, api: 4, dev: 5 } as const;
const LOOPBACK = '127.0.0.1 -::1';

/**
 * Null leaves a directive at the server's own default. One sextet.toml serves `up` and `exec`, so their columns differ
 * only where a comment gives the reason. The API keeps Redis' own timing, because its virtual clock makes waiting free.
 */
// biome-ignore format: a table
const DIRECTIVES: readonly Row[] = [
  //                                                    up            exec      api          dev
  ['compat',                   KINDS,                   null,         null,     null,        'redis-7.0'],
  ['bind',                     KINDS,                   LOOPBACK,     LOOPBACK, '127.0.0.1', '127.0.0.1'],
  ['cluster-enabled',          ['cluster'],             'yes',        'yes',    'yes',       null],
  // This is the server's own default too. The files of `up` also serve as examples.
  ['cluster-config-file',      ['cluster'],             'nodes.conf', null,     null,        null],
  // As in the Redis tutorial. A failover takes about 6 s.
  ['cluster-node-timeout',     ['cluster'],             '5000',       '5000',   null,        null],
  // The data of `exec` ends with its command, so files would only cost time and memory.
  ['save',                     KINDS,                   null,         '""',     '""',        '""'],
  ['appendonly',               KINDS,                   'yes',        null,     null,        'yes'],
  // `always` would cost each write 5 to 20 ms on macOS. `runServer` makes `everysec` survive a killed process.
  ['appendfsync',              KINDS,                   null,         null,     null,        'everysec'],
  // All replicas start together, so there are no more to wait for.
  ['repl-diskless-sync-delay', ['cluster', 'sentinel'], '0',          '0',      '0',         null],
  ['repl-diskless-sync-delay', ['standalone'],          '0',          '0',      null,        null],
];

export function defaultDirectives(launcher: Launcher, kind: Kind): Setting[] {
  return DIRECTIVES.flatMap((row): Setting[] => {
    const value = row[COLUMNS[launcher]];
    return value !== null && row[1].includes(kind) ? [[row[0], value]] : [];
  });
}

/** The data directory of a project. */
export const DEFAULT_DIR = 'sextet-data';
