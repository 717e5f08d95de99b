/**
 * Parses the server addresses and connection options that several subcommands take.
 *
 *   7000   10.0.0.1:7000   [::1]:7000                    use --user, --password and --tls
 *   redis://user:password@host:7000   rediss://host      as for `redis-cli -u`; rediss means TLS
 *
 * Error messages never include an argument that may contain a password.
 */
import type { Address } from '../client/address.js';
import type { Endpoint } from '../tools/doctor/connect.js';
import type { Credentials } from '../tools/net/connection.js';
import { LOCALHOST } from '../tools/ports.js';
import { tlsOf } from '../tools/tls/secure.js';
import { flagOption, type ParsedOptions, stringOption, UsageError } from './subcommand.js';

const ADDRESS = /^(?:([^@/]+):)?(\d{1,5})$/;
const URL = /^(rediss?):\/\/(?:(.*)@)?(\[[^\]]*\]|[^:/?]*)(?::(\d+))?(?:[/?].*)?$/is;
const DEFAULT_PORT = '6379';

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

/** Parses an argument that must be an address. */
export function requireEndpoint(arg: string, options: EndpointOptions): Endpoint {
  const endpoint = parseEndpoint(arg, options, credentialsOf(options));
  if (endpoint === null) throw new UsageError(`expected a port, host:port or a redis:// URL, got "${arg}"`);
  return endpoint;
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
    const endpoint = parseEndpoint(arg, options, key);
    if (endpoint) endpoints.push(endpoint);
    else others.push(arg);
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

function parseEndpoint(arg: string, options: EndpointOptions, key: Credentials): Endpoint | null {
  const [, host = LOCALHOST, port] = ADDRESS.exec(arg) ?? [];
  if (port !== undefined) return { address: addressOf(host, port), key };
  const [, scheme, login, name, ownPort = DEFAULT_PORT] = URL.exec(arg) ?? [];
  if (scheme === undefined) {
    if (/:.*@|:\/\//s.test(arg))
      throw new UsageError('invalid address: expected host:port or redis://user:password@host:port');
    return null;
  }
  const tls = scheme.toLowerCase() === 'rediss' ? (key.tls ?? tlsOf(options)) : key.tls;
  return { address: addressOf(name || LOCALHOST, ownPort), key: { ...key, ...parseUserInfo(login), tls } };
}

function addressOf(host: string, digits: string): Address {
  const port = Number(digits);
  if (port < 1 || port > 65_535)
    throw new UsageError(`invalid address ${host}:${digits}: the port must be between 1 and 65535`);
  return { host: host.replace(/^\[(.*)\]$/, '$1'), port };
}

/** Parses the credentials of a URL: `user:password`, `:password` or `password`. */
function parseUserInfo(login: string | undefined): Partial<Credentials> {
  if (login === undefined) return {};
  const colon = login.indexOf(':');
  return {
    user: percentDecode(login.slice(0, Math.max(colon, 0))) || null,
    password: percentDecode(login.slice(colon + 1)),
  };
}

function percentDecode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new UsageError('invalid address: write % as %25 in a user name or password');
  }
}
