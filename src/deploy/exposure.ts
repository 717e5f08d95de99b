/** The directives that make the nodes of `sextet up` reachable from other machines and containers. */
import { existsSync, readFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { endianness, networkInterfaces } from 'node:os';
import { isLoopback } from '../parsers/address.js';
import { parseAnnounceRules } from '../slots/announce-rules.js';
import { LOCALHOST } from './ports.js';
import { passwordIn, type Setting, valueIn } from './redis-conf.js';
import { UserError } from '../base/user-error.js';

export interface ExposureOptions {
  /** An IP address to listen on besides loopback. Null keeps the addresses in the nodes' files. */
  readonly bind: string | null;
  /** Rules for `cluster-announce-rules`. */
  readonly announce: readonly string[];
  /** The host, and optionally a port offset, at which clients behind NAT reach the nodes. */
  readonly publicHost: string | null;
  /** With a password, protected mode admits remote clients and can stay on. */
  readonly password?: string | null;
}

export interface LocalNetworks {
  readonly gateways: readonly string[];
  /** In CIDR notation. */
  readonly subnets: readonly string[];
}

const WILDCARDS = new Map([
  ['0.0.0.0', '0.0.0.0 -::1'],
  ['::', '* -::*'],
]);

/** Returns the directives for the options. The nodes always listen on loopback too, where they talk to each other. */
export function exposureSettings(options: ExposureOptions, networks: () => LocalNetworks = localNetworks): Setting[] {
  const { bind, announce, publicHost } = options;
  if (bind === null && publicHost === null && announce.length === 0) return [];
  const isExposed = bind === null || !isLoopback(bind);
  const fallback = publicHost === null ? (isExposed ? ['any=auto'] : []) : natRules(publicHost, networks());
  // `up` and `status` connect from 127.0.0.1 and need the real ports.
  const rules = [...(announce.length > 0 ? [`${LOCALHOST}=auto`, ...announce] : []), ...fallback];
  const parsed = parseAnnounceRules(rules.join(','));
  if (typeof parsed === 'string') throw new UserError(`Cannot announce "${rules.join(',')}": ${parsed}`);
  const settings: Setting[] = [['cluster-announce-rules', rules.join(',')]];
  if (bind === null) return settings;
  const addresses = WILDCARDS.get(bind) ?? `127.0.0.1 -::1${['127.0.0.1', '::1'].includes(bind) ? '' : ` ${bind}`}`;
  return [
    ...settings,
    ['bind', addresses],
    ['metrics-bind', `"${addresses}"`],
    ['protected-mode', isExposed && !options.password ? 'no' : 'yes'],
  ];
}

/**
 * Clients in our own subnets connect directly, and all others through NAT. Docker forwards connections from the host
 * with the gateway's address as their source, so the gateway counts as outside.
 */
function natRules(publicHost: string, { gateways, subnets }: LocalNetworks): string[] {
  return [
    ...gateways.map((ip) => `${ip}=${publicHost}`),
    ...subnets.map((subnet) => `${subnet}=auto`),
    `any=${publicHost}`,
  ];
}

function localAddresses() {
  return Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
}

function localNetworks(): LocalNetworks {
  const routes = existsSync('/proc/net/route') ? readFileSync('/proc/net/route', 'latin1') : '';
  const gateways = [...routes.matchAll(/^\S+\t00000000\t([0-9A-F]{8})/gm)].map(([, hex = '']) => {
    const bytes = Buffer.from(hex, 'hex');
    return (endianness() === 'LE' ? bytes.reverse() : bytes).join('.');
  });
  return { gateways, subnets: localAddresses().flatMap(({ cidr }) => cidr ?? []) };
}

/** Returns the further names under which clients reach the nodes, for their generated certificate. */
export function exposedHosts(settings: readonly Setting[]): string[] {
  const rules = parseAnnounceRules(settings.findLast(([name]) => name === 'cluster-announce-rules')?.[1] ?? '');
  const hosts = typeof rules === 'string' ? [] : rules.map(({ host }) => host);
  const own = localAddresses().filter(({ address, scopeid }) => !(isIPv6(address) && scopeid));
  return hosts.flatMap((host) =>
    host === 'auto' ? own.map(({ address }) => address) : host === 'default' ? [] : host,
  );
}

/** True if a node with this redis.conf accepts commands from other machines without a password. */
export function isUnprotected(config: string): boolean {
  const addresses = (valueIn(config, 'bind') ?? '*').split(' ').map((address) => address.replace(/^-/, ''));
  const hasUsers = valueIn(config, 'aclfile') || /^user default (?!.*\bnopass\b)/m.test(config);
  return valueIn(config, 'protected-mode') === 'no' && !addresses.every(isLoopback) && !passwordIn(config) && !hasUsers;
}
