/**
 * Parses the two sides of a copy. Each side has its own credentials, so they are part of its URL.
 *
 *   7000   host:7000   redis://user:password@host:7000   rediss://host?cacert=ca.pem&cert=me.pem&key=me.key
 *   redis+sentinel://user:password@host:26379,host2:26379/group?sentinel-password=secret
 */
import type { Location } from '../../tools/net/deployment.js';
import type { Endpoint } from '../../tools/doctor/connect.js';
import { isAddress, requireEndpoint } from '../endpoints.js';
import { UsageError } from '../subcommand.js';

const URL = /^(rediss?)(\+sentinel)?:\/\/(.*@)?([^/?@]*)(?:\/([^?@]*))?(?:\?([^@]*))?$/is;
const PARAMETERS = ['cacert', 'cert', 'key', 'insecure', 'sentinel-user', 'sentinel-password'];
const SENTINEL_PORT = 26_379;

/** The environment variables that hold the password of a side whose URL has none. */
export const PASSWORD_VARIABLES = { source: 'SEXTET_SOURCE_PASSWORD', target: 'SEXTET_TARGET_PASSWORD' } as const;

export function isLocation(arg: string): boolean {
  return isAddress(arg) || arg.includes('://');
}

export function parseLocation(arg: string, side: keyof typeof PASSWORD_VARIABLES): Location {
  const [, scheme, sentinel, login = '', hosts = '', path = '', query = ''] = URL.exec(arg) ?? [];
  const parameters = new URLSearchParams(query);
  if ([...parameters.keys()].some((name) => !PARAMETERS.includes(name)))
    throw new UsageError(`the ${side} URL may only have the parameters ${PARAMETERS.join(', ')}`);
  const files = {
    cacert: parameters.get('cacert'),
    cert: parameters.get('cert'),
    key: parameters.get('key'),
    insecure: parameters.has('insecure'),
  };
  const options = {
    ...files,
    args: [],
    tls: false,
    user: null,
    password: process.env[PASSWORD_VARIABLES[side]] || null,
  };
  if (scheme === undefined && !isAddress(arg))
    throw new UsageError(`the ${side} must be a port, host:port, or a redis://, rediss:// or redis+sentinel:// URL`);
  const withPort = (host: string): string => (sentinel && !/:\d+$/.test(host) ? `${host}:${SENTINEL_PORT}` : host);
  const urls = scheme === undefined ? [arg] : hosts.split(',').map((host) => `${scheme}://${login}${withPort(host)}`);
  const endpoints = urls.map((url) => requireEndpoint(url, options));
  const credentials = (endpoints[0] as Endpoint).key;
  const addresses = endpoints.map(({ address }) => address);
  if (sentinel === undefined) {
    if (path !== '' && path !== '0') throw new UsageError(`the ${side} URL names a database; use --db to select one`);
    return { addresses, credentials, sentinel: null };
  }
  if (path === '') throw new UsageError(`the ${side} URL must name a group: redis+sentinel://host:port/GROUP`);
  const forSentinels = {
    ...credentials,
    user: parameters.get('sentinel-user'),
    password: parameters.get('sentinel-password'),
  };
  return { addresses, credentials, sentinel: { group: path, credentials: forSentinels } };
}

/** A `checkArgs` for subcommands with two arguments. It never repeats an argument, which may hold a password. */
export function exactlyTwo(names: string): (args: readonly string[]) => void {
  return (args) => {
    if (args.length !== 2) throw new UsageError(`expected two arguments: ${names}`);
  };
}
