/**
 * Parses a server URL. Every part has an effect or is an error, and no message quotes a part, because a mistyped URL
 * can have its password anywhere.
 *
 *   redis[s][+sentinel]://[[user:]password@]host[:port][,host[:port]…][/path][?name=value&…]
 *
 * The login ends at the last `@`, so a password may contain `@`, `/`, `?` and `#` as they are.
 */
import { percentDecoded } from '../base/raw-text.js';
import { type Address, parseServerAddress } from '../parsers/address.js';
import { LOCALHOST } from '../deploy/ports.js';
import { booleanOf, UsageError } from './subcommand.js';

export interface ServerUrl {
  readonly usesTls: boolean;
  readonly isSentinel: boolean;
  readonly login: { readonly user: string | null; readonly password: string } | null;
  readonly addresses: readonly Address[];
  /** Without its leading slash. */
  readonly path: string;
  /** The TLS options that the parameters set. */
  readonly tlsOptions: { cacert?: string; cert?: string; key?: string; insecure?: boolean };
  readonly sentinelLogin: { readonly user: string | null; readonly password: string | null };
}

const URL = /^redis(s)?(\+sentinel)?:\/\/(?:(.*)@)?([^/?#]*)(?:\/([^?#]*))?(?:\?([^#]*))?(#.*)?$/is;
const TLS_FILES = ['cacert', 'cert', 'key'] as const;
const TLS_PARAMETERS: readonly string[] = [...TLS_FILES, 'insecure'];
const SENTINEL_PARAMETERS = ['sentinel-user', 'sentinel-password'];
const PARAMETERS = [...TLS_PARAMETERS, ...SENTINEL_PARAMETERS];
const QUERY_IN_LOGIN = new RegExp(`[?&](${PARAMETERS.join('|')})=`);
const DEFAULT_PORT = 6379;
const SENTINEL_PORT = 26_379;

export function invalidAddress(problem: string): UsageError {
  return new UsageError(`invalid address: ${problem}`);
}

/** Returns null if the text has none of the four schemes. */
export function parseServerUrl(text: string): ServerUrl | null {
  const [matched, secure, sentinel, login, hosts = '', path = '', query = '', fragment] = URL.exec(text) ?? [];
  if (matched === undefined) return null;
  const [usesTls, isSentinel] = [secure !== undefined, sentinel !== undefined];
  if (QUERY_IN_LOGIN.test(login ?? '')) throw invalidAddress('write @ as %40 in a parameter');
  if (fragment !== undefined) throw invalidAddress('a URL cannot have a fragment; write # as %23');
  const parameters = new URLSearchParams(query);
  for (const [name, value] of parameters) {
    if (!PARAMETERS.includes(name)) throw invalidAddress(`a URL may only have the parameters ${PARAMETERS.join(', ')}`);
    if (parameters.getAll(name).length > 1) throw invalidAddress(`the parameter ${name} is given twice`);
    if (TLS_PARAMETERS.includes(name) && !usesTls)
      throw invalidAddress(`the parameter ${name} needs TLS; use rediss${sentinel ?? ''}://`);
    if (SENTINEL_PARAMETERS.includes(name) && !isSentinel)
      throw invalidAddress(`the parameter ${name} needs a redis+sentinel:// URL`);
    if (value === '' && TLS_FILES.some((file) => file === name))
      throw invalidAddress(`the parameter ${name} needs a file`);
  }
  const names = hosts.split(',');
  if (names.length > 1 && names.includes('')) throw invalidAddress('the list of hosts has an empty item');
  return {
    usesTls,
    isSentinel,
    login: login === undefined ? null : parseLogin(login),
    addresses: names.map((name) => parseHost(name, isSentinel ? SENTINEL_PORT : DEFAULT_PORT)),
    path,
    tlsOptions: tlsOptionsOf(parameters),
    sentinelLogin: {
      user: parameters.get('sentinel-user') || null,
      password: sentinelPasswordIn(query ?? '', parameters) || null,
    },
  };
}

/** `URLSearchParams` replaces the bytes that are not UTF-8. */
function sentinelPasswordIn(query: string, parameters: URLSearchParams): string | null {
  const raw = /(?:^|[?&])sentinel-password=((?:%[\da-f]{2}|[^%&])*)(?:&|$)/i.exec(query)?.[1];
  return raw === undefined ? parameters.get('sentinel-password') : percentDecoded(raw.replaceAll('+', ' '));
}

/** Explains how the passwords in a URL were decoded, for a server that has rejected them. It quotes nothing. */
export function decodingHints(text: string): string[] {
  const [, , , login = '', , , query = ''] = URL.exec(text) ?? [];
  const parameters = query
    .split('&')
    .filter((one) => SENTINEL_PARAMETERS.includes(one.split('=')[0] ?? ''))
    .join();
  return [
    ...(parameters.includes('+') ? ['In a parameter of a URL, + means a space. Write a plus sign as %2B.'] : []),
    ...(login.includes('+') ? ['Before the @ of a URL, + means a plus sign, as %2B does. Write a space as %20.'] : []),
    ...(`${login}${parameters}`.includes('%') ? ['In a URL, % starts an escape. Write a percent sign as %25.'] : []),
  ];
}

function tlsOptionsOf(parameters: URLSearchParams): ServerUrl['tlsOptions'] {
  const options: ServerUrl['tlsOptions'] = {};
  for (const name of TLS_FILES) if (parameters.has(name)) options[name] = parameters.get(name) as string;
  const text = parameters.get('insecure');
  if (text === null) return options;
  const insecure = text === '' || booleanOf(text);
  if (insecure === null) throw invalidAddress('the parameter insecure must be true or false');
  return { ...options, insecure };
}

/** An IPv6 address needs its brackets here, because its last group could be taken for the port. */
function parseHost(text: string, defaultPort: number): Address {
  const [, host, port = defaultPort] = /^(\[.*\]|[^:]*)(?::(\d+))?$/s.exec(text) ?? [];
  return requireAddress(host === undefined ? '' : `${host || LOCALHOST}:${port}`);
}

/** Parses `host:port`. */
export function requireAddress(text: string): Address {
  const address = parseServerAddress(text);
  if (address === null) throw invalidAddress('expected a host name or an IP address, and a port from 1 to 65535');
  return address;
}

/** Parses `user:password`, `:password` or `password`. */
function parseLogin(login: string): ServerUrl['login'] {
  const colon = login.indexOf(':');
  try {
    return {
      user: decodeURIComponent(login.slice(0, Math.max(colon, 0))) || null,
      password: percentDecoded(login.slice(colon + 1)),
    };
  } catch {
    throw invalidAddress('write % as %25 in a user name or password');
  }
}
