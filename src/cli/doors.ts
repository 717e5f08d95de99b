/**
 * Parses the server addresses and connection options of `sextet doctor` and `sextet lab`.
 *
 *   7000   10.0.0.1:7000   [::1]:7000                    use --user, --password and --tls
 *   redis://user:password@host:7000   rediss://host      as for `redis-cli -u`; rediss means TLS
 *
 * Error messages never include an argument that may contain a password.
 */
import type { ClientAddress } from '../tools/connection.js';
import type { Door, Key } from '../tools/doctor/door.js';
import { LOCALHOST } from '../tools/ports.js';
import { tlsOf } from '../tools/tls/secure.js';
import { type CliOptions, UsageError } from './arguments.js';

const ADDRESS = /^(?:([^@/]+):)?(\d{1,5})$/;
const URL = /^(rediss?):\/\/(?:(.*)@)?(\[[^\]]*\]|[^:/?]*)(?::(\d+))?(?:[/?].*)?$/is;
const USUAL_PORT = '6379';

/** Splits the positional arguments into server endpoints and other arguments. */
export function doorsOf(told: CliOptions): { doors: Door[]; others: string[]; key: Key } {
  const key = keyOf(told);
  const doors: Door[] = [];
  const others: string[] = [];
  for (const word of told.words) {
    const door = doorOf(word, told, key);
    if (door) doors.push(door);
    else others.push(word);
  }
  // SEXTET_PORT=0 means "any port" for `up`
  if (told.port) doors.push({ address: { host: LOCALHOST, port: told.port }, key });
  return { doors, others, key };
}

/** Returns the credentials given by options. Any TLS option implies --tls. */
function keyOf({ user, password, tls, tlsWishes }: CliOptions): Key {
  const isMeant = tls || Object.values(tlsWishes).some((wish) => wish !== null && wish !== false);
  return { user, password, tls: isMeant ? tlsOf(tlsWishes) : null };
}

function doorOf(word: string, { tlsWishes }: CliOptions, key: Key): Door | null {
  const [, host = LOCALHOST, port] = ADDRESS.exec(word) ?? [];
  if (port !== undefined) return { address: addressOf(host, port), key };
  const [, scheme, login, name, ownPort = USUAL_PORT] = URL.exec(word) ?? [];
  if (scheme === undefined) {
    if (/:.*@|:\/\//s.test(word))
      throw new UsageError('invalid address: expected host:port or redis://user:password@host:port');
    return null;
  }
  const tls = scheme.toLowerCase() === 'rediss' ? (key.tls ?? tlsOf(tlsWishes)) : key.tls;
  return { address: addressOf(name || LOCALHOST, ownPort), key: { ...key, ...loginOf(login), tls } };
}

function addressOf(host: string, digits: string): ClientAddress {
  const port = Number(digits);
  if (port < 1 || port > 65_535)
    throw new UsageError(`invalid address ${host}:${digits}: the port must be between 1 and 65535`);
  return { host: host.replace(/^\[(.*)\]$/, '$1'), port };
}

/** Parses the credentials of a URL: `user:password`, `:password` or `password`. */
function loginOf(login: string | undefined): Partial<Key> {
  if (login === undefined) return {};
  const colon = login.indexOf(':');
  return { user: plain(login.slice(0, Math.max(colon, 0))) || null, password: plain(login.slice(colon + 1)) };
}

function plain(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new UsageError('invalid address: write % as %25 in a user name or password');
  }
}
