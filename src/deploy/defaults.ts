/** What a deployment has if no option says otherwise. docs/DEPLOYMENTS.md shows the table of directives. */
import type { Setting } from './redis-conf.js';

export const KINDS = ['standalone', 'cluster', 'sentinel'] as const;
export type Kind = (typeof KINDS)[number];

/** `api` is the API for tests, and `dev` is development mode. */
export type Launcher = 'up' | 'api' | 'dev';

export const DEFAULT_CLUSTER = { primaries: 3, replicas: 1 } as const;

export const SENTINEL = {
  name: 'mymaster',
  replicas: 2,
  sentinels: 3,
  /** As in the Redis tutorial. */
  downAfterMs: 5000,
  /** With `api`, a failed attempt is repeated within the time limit of `settle`. */
  failoverTimeoutMs: { up: 60_000, api: 15_000 },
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
type Row = readonly [directive: string, kinds: readonly Kind[], up: Value, api: Value, dev: Value];

const COLUMNS = { up: 2, api: 3, dev: 4 } as const;

/** Null leaves a directive at the server's own default. */
// biome-ignore format: a table
const DIRECTIVES: readonly Row[] = [
  //                                                    up                api          dev
  ['compat',                   KINDS,                   null,             null,        'redis-7.0'],
  ['bind',                     KINDS,                   '127.0.0.1 -::1', '127.0.0.1', '127.0.0.1'],
  ['cluster-enabled',          ['cluster'],             'yes',            'yes',       null],
  ['cluster-config-file',      ['cluster'],             'nodes.conf',     null,        null],
  ['cluster-node-timeout',     ['cluster'],             '5000',           null,        null],
  ['save',                     KINDS,                   null,             '""',        '""'],
  ['appendonly',               KINDS,                   'yes',            null,        'yes'],
  // `always` would cost each write 5 to 20 ms on macOS. `runServer` makes `everysec` survive a killed process.
  ['appendfsync',              KINDS,                   null,             null,        'everysec'],
  ['repl-diskless-sync-delay', ['cluster', 'sentinel'], '0',              '0',         null],
  ['repl-diskless-sync-delay', ['standalone'],          '0',              null,        null],
];

export function defaultDirectives(launcher: Launcher, kind: Kind): Setting[] {
  return DIRECTIVES.flatMap((row): Setting[] => {
    const value = row[COLUMNS[launcher]];
    return value !== null && row[1].includes(kind) ? [[row[0], value]] : [];
  });
}
