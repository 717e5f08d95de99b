/** The argument of `relay()`. No message shows it, because it may contain a password. */
import { unescape as percentDecode } from 'node:querystring';
import { SextetError } from '../error.js';
import { HOST } from '../ports.js';
import { integer, TEXT } from '../validate.js';

export interface Address {
  readonly host: string;
  readonly port: number;
}

interface Target extends Address {
  /** Empty if the argument has none. */
  readonly password: string;
  /** Returns the argument with the relay's address in place of the service's. */
  through(port: number): unknown;
}

/** The words for messages, which differ between `relay()` and a command. */
export interface RelayWording {
  readonly relay: string;
  readonly needsAddress: string;
}

export const API_WORDING: RelayWording = {
  relay: 'relay()',
  needsAddress: 'relay() needs one TCP address: { host, port }, or',
};

const DEFAULT_PORTS = new Map(
  Object.entries({ postgres: 5432, postgresql: 5432, mysql: 3306, mariadb: 3306, http: 80 }),
);
/** `URL` would re-encode the other parts, and cannot parse the host of `jdbc:postgresql://`. */
const URL_PARTS =
  /^((?:jdbc:)?([a-z\d]+)[\w+.-]*:\/\/(?:[^/?]*@)?)(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d+))?([/?].*)?$/i;
const OTHER_ADDRESS = /[?&](host|hostaddr|port|socket|socketPath|unix_socket)=/;
const NEEDS_TLS = /^(https|wss|rediss|amqps):|[?&](ssl[-_]?mode|ssl|tls)=(require|verify|no-verify|true|1|\{|%7B)/i;

export function parseTarget(given: unknown, wording: RelayWording = API_WORDING): Target {
  const { ssl } = Object(given);
  if (typeof given === 'string' ? NEEDS_TLS.test(given) : ssl && !['prefer', 'allow', 'disable'].includes(ssl))
    throw new SextetError(
      'UNSUPPORTED',
      `${wording.relay} cannot read encrypted requests. Turn TLS off for this test, for example with sslmode=disable.`,
    );
  const target = typeof given === 'string' ? parseUrl(given) : parseObject(Object(given));
  if (TEXT.accepts(target.host) && !target.host.startsWith('/') && integer(1, 65_535).accepts(target.port))
    return target;
  throw new SextetError(
    'INVALID_ARGUMENT',
    `${wording.needsAddress} a URL such as 'postgres://user@localhost:5432/shop'`,
  );
}

function parseUrl(url: string): Target {
  const [, start = '', scheme = '', ipv6, name = '', digits, rest = ''] = URL_PARTS.exec(url) ?? [];
  return {
    host: OTHER_ADDRESS.test(rest) ? '' : (ipv6 ?? name),
    port: Number(digits ?? DEFAULT_PORTS.get(scheme.toLowerCase())),
    password: percentDecode((/\/\/[^:]*:(.*)@$/.exec(start) ?? /[?&]password=([^&]*)/.exec(rest))?.[1] ?? ''),
    through: (port) => `${start}${HOST}:${port}${rest}`,
  };
}

function parseObject(options: Address & { readonly password?: unknown }): Target {
  return {
    host: options.host,
    port: Number(options.port),
    password: typeof options.password === 'string' ? options.password : '',
    through: (port) => ({ ...options, host: HOST, port }),
  };
}
