/**
 * Parses the two sides of a copy. Each side has its own credentials, so they are part of its URL.
 *
 *   7000   host:7000   redis://user:password@host:7000   rediss://host?cacert=ca.pem&cert=me.pem&key=me.key
 *   redis+sentinel://user:password@host:26379,host2:26379/group?sentinel-password=secret
 */
import type { Location } from '../../tools/net/deployment.js';
import { credentialsOfUrl, databaseOf, isAddress, requireEndpoint } from '../endpoints.js';
import { parseServerUrl } from '../server-url.js';
import { UsageError } from '../subcommand.js';

const NO_OPTIONS = { args: [], user: null, tls: false, cacert: null, cert: null, key: null, insecure: false };

/** The environment variables that hold the password of a side whose URL has none. */
export const PASSWORD_VARIABLES = { source: 'SEXTET_SOURCE_PASSWORD', target: 'SEXTET_TARGET_PASSWORD' } as const;

export function isLocation(arg: string): boolean {
  return isAddress(arg) || arg.includes('://');
}

export function parseLocation(arg: string, side: keyof typeof PASSWORD_VARIABLES): Location {
  const options = { ...NO_OPTIONS, password: process.env[PASSWORD_VARIABLES[side]] || null };
  const url = parseServerUrl(arg);
  if (url === null) {
    if (!isAddress(arg))
      throw new UsageError(`the ${side} must be a port, host:port, or a redis://, rediss:// or redis+sentinel:// URL`);
    const { address, key } = requireEndpoint(arg, options);
    return { addresses: [address], credentials: key, sentinel: null };
  }
  const { addresses, path, sentinelLogin } = url;
  const credentials = credentialsOfUrl(url, options);
  if (!url.isSentinel) {
    if (databaseOf(url) !== 0) throw new UsageError(`the ${side} URL names a database; use --db to select one`);
    return { addresses, credentials, sentinel: null };
  }
  if (path === '') throw new UsageError(`the ${side} URL must name a group: redis+sentinel://host:port/GROUP`);
  return { addresses, credentials, sentinel: { group: path, credentials: { ...credentials, ...sentinelLogin } } };
}

/** A `checkArgs` for subcommands with two arguments. It never repeats an argument, which may hold a password. */
export function exactlyTwo(names: string): (args: readonly string[]) => void {
  return (args) => {
    if (args.length !== 2) throw new UsageError(`expected two arguments: ${names}`);
  };
}
