/**
 * The address syntax and the connection options of all subcommands. servers.ts adds the defaults.
 *
 *   7000   host   host:7000   [::1]:7000                 use --user, --password and --tls
 *   redis://user:password@host:7000   rediss://host      as for `redis-cli -u`; see server-url.ts
 *   redis+sentinel://host:26379/group
 *
 * Error messages never include an argument that may contain a password.
 */
import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { DEFAULT_PORTS } from '../deploy/defaults.js';
import type { Address } from '../parsers/address.js';
import type { Credentials } from '../client/connection.js';
import type { Location } from '../client/deployment.js';
import { LOCALHOST } from '../deploy/ports.js';
import { type TlsClientOptions, tlsOf } from '../client/tls.js';
import { DIR_OPTION, PORT_RANGE } from './common-options.js';
import { mayHoldPassword } from './redact.js';
import { invalidAddress, parseServerUrl, requireAddress, type ServerUrl } from './server-url.js';
import { flagOption, integerOption, type ParsedOptions, stringOption, UsageError } from './subcommand.js';

const WITH_PORT = /^(?:([^@/]*):)?(\d{1,5})$/;
const BRACKETS = /^\[(.*)\]$/;
/** One dot is not enough, because `dump.old` and `JSON.GET` have one. */
const DOMAIN_NAME = /^(?!.*\.(?:rdb|aof|gz|toml|sock)\b)(?:[\w-]+\.){2,}[a-z]+$/i;
const EXPECTED = 'expected host:port or redis://user:password@host:port';

export const CONNECTION_OPTIONS = {
  user: stringOption('--user <user>', 'ACL user name', { defaultText: 'the default user' }),
  password: stringOption('--password <password>', 'password for the servers'),
  tls: flagOption('--tls', 'connect with TLS; implied by the four options below'),
  cacert: stringOption('--cacert <file>', 'CA certificate to verify the servers with', {
    defaultText: 'the CAs that Node.js trusts',
  }),
  cert: stringOption('--cert <file>', 'client certificate'),
  key: stringOption('--key <file>', 'private key of the client certificate'),
  insecure: flagOption('--insecure', 'do not verify server certificates'),
};

/** The options of every subcommand that connects to a server. */
export const CLIENT_OPTIONS = {
  url: stringOption('-u, --url <address>', 'the server: a port, host, host:port or redis:// URL'),
  host: stringOption('--host <host>', 'host of the server'),
  port: integerOption('-p, --port <port>', 'port of the server', { ...PORT_RANGE, min: 1 }),
  dir: DIR_OPTION,
  ...CONNECTION_OPTIONS,
};

/**
 * The same options for the subcommands that inspect or manage a deployment. The variables describe that deployment, so
 * `cli`, `proxy` and the copy commands, which a script also points at other servers, must not read them.
 */
export const SERVER_OPTIONS = {
  ...CLIENT_OPTIONS,
  user: { ...CLIENT_OPTIONS.user, env: 'SEXTET_USER' },
  password: { ...CLIENT_OPTIONS.password, env: 'SEXTET_PASSWORD' },
  tls: flagOption('--tls', CLIENT_OPTIONS.tls.description, { env: 'SEXTET_TLS' }),
};

export type ServerOptions = ParsedOptions<typeof SERVER_OPTIONS>;

/** The values of CONNECTION_OPTIONS. */
export interface ConnectionSettings extends TlsClientOptions {
  readonly user: string | null;
  readonly password: string | null;
  readonly tls: boolean;
}

export const NO_SETTINGS: ConnectionSettings = {
  user: null,
  password: null,
  tls: false,
  cacert: null,
  cert: null,
  key: null,
  insecure: false,
};

/** A server, cluster or Sentinel group, and how to connect to it. */
export interface Server {
  /** Addresses to try in order. For a Sentinel group, they are those of sentinels. */
  readonly addresses: readonly Address[];
  readonly settings: ConnectionSettings;
  readonly sentinel: { readonly group: string; readonly login: ServerUrl['sentinelLogin'] } | null;
  readonly database: number;
}

/** Recognizes an address in a place that also takes a path, a node name or a command. */
export function isAddress(arg: string): boolean {
  if (WITH_PORT.test(arg) || arg.includes('://')) return true;
  const isHost = arg === 'localhost' || isIP(arg.replace(BRACKETS, '$1')) !== 0 || DOMAIN_NAME.test(arg);
  return isHost && !existsSync(arg);
}

/** Parses an address. What a URL says takes precedence over `settings`. */
export function parseServer(arg: string, settings: ConnectionSettings): Server {
  const url = parseServerUrl(arg);
  if (url === null) return serverAt([parseHostAndPort(arg)], settings);
  const { addresses, login, tlsOptions, path } = url;
  const merged = { ...settings, ...login, ...tlsOptions, tls: url.usesTls || settings.tls };
  if ((tlsOptions.cert ?? tlsOptions.key) !== undefined && (merged.cert === null || merged.key === null))
    throw invalidAddress('the parameters cert and key need each other');
  if (url.isSentinel) {
    if (path === '') throw invalidAddress('the URL must name a group: redis+sentinel://host:port/GROUP');
    return { ...serverAt(addresses, merged), sentinel: { group: path, login: url.sentinelLogin } };
  }
  if (!/^\d{0,9}$/.test(path)) throw invalidAddress('the path of a URL must be the number of a database');
  return { ...serverAt(addresses, merged), database: Number(path) };
}

export function serverAt(addresses: readonly Address[], settings: ConnectionSettings): Server {
  return { addresses, settings, sentinel: null, database: 0 };
}

function parseHostAndPort(arg: string): Address {
  if (/[@/]/.test(arg)) throw invalidAddress(EXPECTED);
  const [, host = '', port] = /^(?:(.*):)?(\d+)$/.exec(arg) ?? [];
  // The end of `::1` is not a port, but servers write `::1:7000` without brackets.
  const hasPort = port !== undefined && (isIP(arg) !== 6 || isIP(host) === 6);
  return requireAddress(hasPort ? `${host || LOCALHOST}:${port}` : `${arg}:${DEFAULT_PORTS.standalone}`);
}

/** Returns the server that a positional address or the options name, or null if they name none. */
export function namedServer(arg: string | null, options: ServerOptions): Server | null {
  const { url, host, port } = options;
  if ((url ?? host ?? port) === null) return arg === null ? null : parseServer(arg, options);
  if (arg !== null) throw new UsageError('an address cannot be combined with --url, --host or --port');
  const server = parseServer(url ?? LOCALHOST, options);
  const addresses = server.addresses.map((one) => requireAddress(`${host ?? one.host}:${port ?? one.port}`));
  return { ...server, addresses };
}

/** For subcommands that take several servers. Also returns the arguments that are not addresses. */
export function namedServers(options: ServerOptions): { servers: Server[]; others: string[] } {
  // Port 0 is ignored. It may come from SEXTET_PORT=0, which tells `sextet up` to pick free ports.
  const inOptions = namedServer(null, { ...options, port: options.port || null });
  const inArgs = options.args.filter(isAddress).map((arg) => parseServer(arg, options));
  const others = options.args.filter((arg) => !isAddress(arg)).map(requirePath);
  return { servers: inOptions === null ? inArgs : [...inArgs, inOptions], others };
}

/** Refuses an address with a login in the place of a path, which later messages would print. */
export function requirePath(arg: string): string {
  if (!mayHoldPassword(arg) || existsSync(arg)) return arg;
  if (parseServerUrl(arg) !== null)
    throw new UsageError('expected a path, got a URL; check the order of the arguments');
  throw invalidAddress(EXPECTED);
}

/** Any TLS option implies --tls. */
export function usesTls({ tls, insecure, cacert, cert, key }: ConnectionSettings): boolean {
  return tls || insecure || (cacert ?? cert ?? key) !== null;
}

export function credentialsOf(settings: ConnectionSettings): Credentials {
  return { user: settings.user, password: settings.password, tls: usesTls(settings) ? tlsOf(settings) : null };
}

export function locationOf({ addresses, settings, sentinel }: Server): Location {
  const credentials = credentialsOf(settings);
  return {
    addresses,
    credentials,
    sentinel: sentinel && { group: sentinel.group, credentials: { ...credentials, ...sentinel.login } },
  };
}
