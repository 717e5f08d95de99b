/**
 * The proxy's settings. Each row is a command-line option, a directive of the configuration file and a parameter of
 * PROXY CONFIG. The names are those of redis-cluster-proxy and, for TLS, of redis-server. Values are byte strings.
 */

interface Kind<Value> {
  /** The name of the option's argument in the help, or '' for a switch. */
  readonly argument: string;
  readonly expected: string;
  /** Returns undefined if the text is invalid. */
  parse(text: string): Value | undefined;
}

export interface Setting<Value = unknown> extends Kind<Value> {
  readonly initial: Value;
  /** True if PROXY CONFIG SET can change the setting. */
  readonly isMutable: boolean;
  readonly description: string;
}

const SWITCH_VALUES = new Map(Object.entries({ yes: true, 1: true, no: false, 0: false }));
const UNITS = new Map(Object.entries({ '': 1, kb: 2 ** 10, mb: 2 ** 20, gb: 2 ** 30 }));

const flag: Kind<boolean> = { argument: '', expected: 'yes or no', parse: (v) => SWITCH_VALUES.get(v.toLowerCase()) };
const text = (argument: string): Kind<string> => ({ argument, expected: 'a string', parse: (value) => value });
const int = (argument: string, min: number, max: number): Kind<number> => ({
  argument,
  expected: `an integer from ${min} to ${max}`,
  parse: (value) => (/^\d+$/.test(value) && Number(value) >= min && Number(value) <= max ? Number(value) : undefined),
});
const oneOf = <Word extends string>(...words: Word[]): Kind<Word> => ({
  argument: 'value',
  expected: `one of ${words.join(', ')}`,
  parse: (value) => words.find((word) => word === value.toLowerCase()),
});
const octal: Kind<string> = {
  argument: 'mode',
  expected: 'an octal mode such as 700',
  parse: (value) => (/^0?[0-7]{1,3}$/.test(value) ? value : undefined),
};
const size = (expected: string, isValid: (bytes: number) => boolean): Kind<number> => ({
  argument: 'bytes',
  expected,
  parse(value) {
    const [, digits, unit = ''] = /^(\d+)([kmg]b)?$/.exec(value.toLowerCase()) ?? [];
    const bytes = Number(digits) * (UNITS.get(unit) ?? 0);
    return isValid(bytes) ? bytes : undefined;
  },
});

function fixed<Value>(kind: Kind<Value>, initial: NoInfer<Value>, description: string): Setting<Value> {
  return { ...kind, initial, description, isMutable: false };
}

function mutable<Value>(kind: Kind<Value>, initial: NoInfer<Value>, description: string): Setting<Value> {
  return { ...kind, initial, description, isMutable: true };
}

const PORT = int('port', 0, 65_535);
const MS = int('ms', 1, 86_400_000);
const BUFFER = size('a size from 1mb to 1gb', (bytes) => bytes >= 2 ** 20 && bytes <= 2 ** 30);
const MEMORY = size('0 or a size of at least 1mb', (bytes) => bytes === 0 || bytes >= 2 ** 20);
const SECONDS = int('seconds', 0, 2 ** 31 - 1);
const FILE = text('file');
const CLIENT_AUTH = oneOf('yes', 'no', 'optional');
const LOG_LEVEL = oneOf('debug', 'info', 'success', 'warning', 'error');

// biome-ignore format: a table
export const SETTINGS = {
  'port':                         fixed(PORT, 7777, 'TCP port for clients; 0 disables it'),
  'bind':                         fixed(text('address'), '127.0.0.1 -::1', 'address to listen on; repeatable'),
  'unixsocket':                   fixed(FILE, '', 'also listen on this Unix socket'),
  'unixsocketperm':               fixed(octal, '0', 'permissions of the Unix socket'),
  'threads':                      fixed(int('n', 1, 500), 1, 'number of worker processes'),
  'maxclients':                   fixed(int('n', 1, 2 ** 31 - 1), 10_000, 'maximum number of clients'),
  'tcpkeepalive':                 fixed(int('seconds', 0, 32_767), 300, 'TCP keepalive interval'),
  'tcp-backlog':                  fixed(int('n', 0, 2 ** 31 - 1), 511, 'length of the listen queue'),
  'metrics-port':                 fixed(PORT, 0, 'HTTP port for metrics and health checks'),
  'metrics-bind':                 fixed(text('addresses'), '127.0.0.1 -::1', 'addresses of the metrics port'),
  'rest-port':                    fixed(PORT, 0, 'HTTP port for the Upstash REST protocol'),
  'rest-bind':                    fixed(text('addresses'), '127.0.0.1 -::1', 'addresses of the REST port'),
  'rest-token':                   fixed(text('token'), '', 'bearer token of the REST port'),
  'rest-readonly-token':          fixed(text('token'), '', 'bearer token that allows only reads'),
  'daemonize':                    fixed(flag, false, 'run in the background'),
  'pidfile':                      fixed(FILE, '', 'write the process ID to this file'),
  'logfile':                      fixed(FILE, '', 'log to this file instead of standard output'),
  'log-level':                    mutable(LOG_LEVEL, 'info', 'debug, info, success, warning or error'),
  'disable-colors':               fixed(flag, false, 'log without colors, which is also the default'),
  'dump-queries':                 mutable(flag, false, 'log the arguments of each request at debug level'),
  'dump-buffer':                  mutable(flag, false, 'log the bytes of each request at debug level'),
  'dump-queues':                  mutable(flag, false, 'log the queue of each link at debug level'),
  'auth':                         fixed(text('password'), '', 'password for the cluster; clients then need none'),
  'auth-user':                    fixed(text('name'), '', 'ACL user for the cluster'),
  'require-client-auth':          fixed(flag, false, 'make clients authenticate with their own credentials'),
  'enable-cross-slot':            mutable(flag, false, 'split MGET, MSET, DEL and similar commands by slot'),
  'read-from-replicas':           fixed(flag, false, 'send read-only commands to replicas'),
  'disable-multiplexing':         fixed(oneOf('auto', 'always'), 'auto', 'always: never share links; or auto'),
  'connections-pool-size':        mutable(int('n', 0, 50), 10, 'spare private links per node'),
  'connections-pool-min-size':    mutable(int('n', 0, 50), 10, 'refill the spare links below this number'),
  'connections-pool-spawn-every': mutable(MS, 50, 'interval between refills'),
  'connections-pool-spawn-rate':  mutable(int('n', 1, 50), 2, 'links opened per refill'),
  'retry-timeout':                mutable(MS, 30_000, 'how long a request waits for its slot to be served'),
  'reply-timeout':                mutable(MS, 60_000, 'close a link whose node stays silent for this long'),
  'client-query-buffer-limit':    mutable(BUFFER, 2 ** 30, 'disconnect a client with more unprocessed input'),
  'client-output-buffer-limit':   mutable(BUFFER, 2 ** 28, 'disconnect a client with more unread output'),
  'proto-max-bulk-len':           mutable(BUFFER, 2 ** 29, 'maximum size of one argument'),
  'maxmemory-clients':            mutable(MEMORY, 0, 'disconnect the largest clients beyond this total'),
  'timeout':                      mutable(SECONDS, 0, 'disconnect a client that is idle for this long'),
  'tls-port':                     fixed(PORT, 0, 'TLS port for clients'),
  'tls-cluster':                  fixed(flag, false, 'connect to the nodes with TLS'),
  'tls-cert-file':                fixed(FILE, '', 'certificate of the proxy'),
  'tls-key-file':                 fixed(FILE, '', 'private key of the certificate'),
  'tls-ca-cert-file':             fixed(FILE, '', 'CA that signed the certificates of nodes and clients'),
  'tls-auth-clients':             fixed(CLIENT_AUTH, 'yes', 'require client certificates: yes, no or optional'),
};

export type SettingName = keyof typeof SETTINGS;
export type Settings = { [Name in SettingName]: (typeof SETTINGS)[Name]['initial'] };

/** The settings that PROXY CONFIG does not show. */
export const SECRET_SETTINGS: readonly SettingName[] = ['auth', 'rest-token', 'rest-readonly-token'];

export function defaultSettings(): Settings {
  return Object.fromEntries(Object.entries(SETTINGS).map(([name, { initial }]) => [name, initial])) as Settings;
}

export function findSetting(written: string): SettingName | null {
  const name = written.toLowerCase().replace(/^max-clients$/, 'maxclients'); // as in redis-cluster-proxy's sample file
  return Object.hasOwn(SETTINGS, name) ? (name as SettingName) : null;
}

/** Sets a value. Returns null, or the reason why the value is invalid. */
export function applySetting(settings: Settings, name: SettingName, written: string): string | null {
  const value = SETTINGS[name].parse(written);
  if (value === undefined) return `${name} must be ${SETTINGS[name].expected}`;
  Object.assign(settings, { [name]: value });
  return null;
}
