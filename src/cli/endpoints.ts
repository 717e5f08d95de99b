/**
 * Parses the server addresses and connection options that several subcommands take.
 *
 *   7000   10.0.0.1:7000   [::1]:7000                    use --user, --password and --tls
 *   redis://user:password@host:7000   rediss://host      as for `redis-cli -u`; rediss means TLS
 *
 * Error messages never include an argument that may contain a password.
 */
import { existsSync } from 'node:fs';
import type { Address } from '../client/address.js';
import type { Endpoint } from '../tools/net/access.js';
import type { Credentials } from '../tools/net/connection.js';
import { LOCALHOST } from '../tools/ports.js';
import { tlsOf } from '../tools/tls/secure.js';
import { mayHoldPassword } from './redact.js';
import { invalidAddress, parseServerUrl, requireAddress, type ServerUrl } from './server-url.js';
import { flagOption, type ParsedOptions, stringOption, UsageError } from './subcommand.js';

const ADDRESS = /^(?:([^@/]+):)?(\d{1,5})$/;
const URL = /^rediss?:\/\//i;
const EXPECTED = 'expected host:port or redis://user:password@host:port';

export const CONNECTION_OPTIONS = {
  user: stringOption('--user <user>', 'ACL user name', { defaultText: 'the default user', env: 'SEXTET_USER' }),
  password: stringOption('--password <password>', 'password for the servers', { env: 'SEXTET_PASSWORD' }),
  tls: flagOption('--tls', 'connect with TLS; implied by the four options below', { env: 'SEXTET_TLS' }),
  cacert: stringOption('--cacert <file>', 'CA certificate to verify the servers with', {
    defaultText: 'the CAs that Node.js trusts',
  }),
  cert: stringOption('--cert <file>', 'client certificate'),
  key: stringOption('--key <file>', 'private key of the client certificate'),
  insecure: flagOption('--insecure', 'do not verify server certificates'),
};

export type EndpointOptions = ParsedOptions<typeof CONNECTION_OPTIONS> & { readonly port?: number | null };

export function isAddress(arg: string): boolean {
  return ADDRESS.test(arg) || URL.test(arg);
}

/** Parses the address of a whole server. An application's URL may name a database, which belongs to that server. */
export function requireEndpoint(arg: string, options: EndpointOptions): Endpoint {
  const { address, key } = requireDatabaseEndpoint(arg, options);
  return { address, key };
}

/** Parses an address that may name a database. */
export function requireDatabaseEndpoint(arg: string, options: EndpointOptions): Endpoint & { database: number } {
  const [, host = LOCALHOST, port] = ADDRESS.exec(arg) ?? [];
  if (port !== undefined)
    return { address: requireAddress(`${host}:${port}`), key: credentialsOf(options), database: 0 };
  const url = parseServerUrl(arg);
  if (url === null && !/[:@]/.test(arg))
    throw new UsageError(`expected a port, host:port or a redis:// URL, got "${arg}"`);
  if (url === null || url.isSentinel || url.addresses.length > 1) throw invalidAddress(EXPECTED);
  return { address: url.addresses[0] as Address, key: credentialsOfUrl(url, options), database: databaseOf(url) };
}

export function databaseOf({ path }: ServerUrl): number {
  if (!/^\d{0,9}$/.test(path)) throw invalidAddress('the path of a URL must be the number of a database');
  return Number(path);
}

/** Refuses an address with a login in the place of a path, which later messages would print. */
export function requirePath(arg: string): string {
  if (!mayHoldPassword(arg) || existsSync(arg)) return arg;
  if (parseServerUrl(arg) !== null)
    throw new UsageError('expected a path, got a URL; check the order of the arguments');
  throw invalidAddress(EXPECTED);
}

/** Splits the positional arguments into server endpoints and other arguments. */
export function parseEndpoints(options: EndpointOptions): {
  endpoints: Endpoint[];
  others: string[];
  key: Credentials;
} {
  const key = credentialsOf(options);
  const endpoints: Endpoint[] = [];
  const others: string[] = [];
  for (const arg of options.args) {
    if (isAddress(arg)) endpoints.push(requireEndpoint(arg, options));
    else if (/:\/\//.test(arg)) throw invalidAddress(EXPECTED);
    else others.push(requirePath(arg));
  }
  // Port 0 is ignored. It may come from SEXTET_PORT=0, which tells `sextet up` to pick free ports.
  if (options.port) endpoints.push({ address: { host: LOCALHOST, port: options.port }, key });
  return { endpoints, others, key };
}

/** Builds the credentials from the command-line options. Any TLS option implies --tls. */
export function credentialsOf(options: EndpointOptions): Credentials {
  const { user, password, tls, insecure, cacert, cert, key } = options;
  const usesTls = tls || insecure || [cacert, cert, key].some((file) => file !== null);
  return { user, password, tls: usesTls ? tlsOf(options) : null };
}

/** What a URL says takes precedence over the options. */
export function credentialsOfUrl({ usesTls, login, tlsOptions }: ServerUrl, options: EndpointOptions): Credentials {
  const merged = { ...options, ...login, ...tlsOptions, tls: usesTls || options.tls };
  if ((tlsOptions.cert ?? tlsOptions.key) !== undefined && (merged.cert === null || merged.key === null))
    throw invalidAddress('the parameters cert and key need each other');
  return credentialsOf(merged);
}
