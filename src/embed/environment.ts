/** The environment variables that tell tests and child processes where a server, cluster or Sentinel group listens. */
import { percentEncoded } from '../base/raw-text.js';
import { type Address, formatAddress } from '../parsers/address.js';
import type { DevServer } from './dev/client.js';
import type { Cluster, SentinelDeployment, Server } from './public.js';

export type Deployment = Server | Cluster | SentinelDeployment;

interface Reachable extends Address {
  readonly url: string;
  readonly password?: string | undefined;
}

interface WithRest {
  readonly rest?: { readonly env: Readonly<Record<string, string>> } | undefined;
}

/** What the variables say about a deployment, whichever process runs it. */
export type Published =
  | (Reachable & WithRest)
  | ({
      readonly nodes: readonly Reachable[];
      readonly addresses: readonly Address[];
      readonly proxy?: Reachable | undefined;
    } & WithRest)
  | {
      readonly sentinels: readonly unknown[];
      readonly addresses: readonly Address[];
      readonly primary: Reachable;
      readonly name: string;
    };

export const VARIABLES = [
  'REDIS_URL',
  'REDIS_HOST',
  'REDIS_PORT',
  'REDIS_PASSWORD',
  'REDIS_CLUSTER_URL',
  'REDIS_CLUSTER_NODES',
  'REDIS_PROXY_URL',
  'REDIS_SENTINEL_NODES',
  'REDIS_SENTINEL_NAME',
  'REDIS_SENTINEL_PRIMARY_URL',
] as const;

type Variables = Partial<Record<(typeof VARIABLES)[number], string>>;

export function environmentOf(target: Published): Variables {
  const server = firstServerOf(target);
  const variables = addressVariables(server);
  if (server.password !== undefined) variables.REDIS_PASSWORD = server.password;
  if ('nodes' in target) {
    variables.REDIS_CLUSTER_URL = server.url;
    variables.REDIS_CLUSTER_NODES = listOf(target.addresses);
    if (target.proxy !== undefined) variables.REDIS_PROXY_URL = target.proxy.url;
  }
  if ('sentinels' in target) {
    variables.REDIS_SENTINEL_NODES = listOf(target.addresses);
    variables.REDIS_SENTINEL_NAME = target.name;
    variables.REDIS_SENTINEL_PRIMARY_URL = server.url;
  }
  return 'rest' in target ? { ...variables, ...target.rest?.env } : variables;
}

export function addressVariables({ url, host, port }: Address & { readonly url: string }): Variables {
  return { REDIS_URL: url, REDIS_HOST: host, REDIS_PORT: String(port) };
}

export function serverUrlOf({ password, ...address }: Omit<Reachable, 'url'>, isTls: boolean): string {
  const login = password === undefined ? '' : `default:${percentEncoded(password)}@`;
  return `${isTls ? 'rediss' : 'redis'}://${login}${formatAddress(address)}`;
}

/** The URL by which the `sextet` command names a deployment. That of a Sentinel group stays valid after a failover. */
export function urlOf(target: Deployment | DevServer, sentinels?: readonly Address[]): string {
  if (!('sentinels' in target)) return firstServerOf(target).url;
  const password = percentEncoded(target.password ?? '');
  const [login, query] = password === '' ? ['', ''] : [`default:${password}@`, `?sentinel-password=${password}`];
  return `${target.tls ? 'rediss' : 'redis'}+sentinel://${login}${listOf(sentinels ?? target.addresses)}/${target.name}${query}`;
}

function firstServerOf(target: Published): Reachable {
  if ('nodes' in target) return target.nodes[0]!;
  return 'sentinels' in target ? target.primary : target;
}

function listOf(addresses: readonly Address[]): string {
  return addresses.map(formatAddress).join(',');
}
