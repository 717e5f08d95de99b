/**
 * Defines the findings of `sextet doctor`. Each has a problem, the affected servers and a fix. The rank is `wrong` if
 * the problem affects clients or the next failover, and `hint` for a recommendation. `doctor --json` prints `Finding`
 * objects unchanged.
 */
import { isDurable } from '../../parsers/durability.js';
import { formatAddress } from '../../parsers/address.js';
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { field, primaryAddressOf } from '../../parsers/info.js';
import type { Topology } from '../../parsers/topology.js';
import { selfOf, type ServerReport } from './server-report.js';

export interface Finding {
  readonly rank: 'wrong' | 'hint';
  /** The addresses of the affected servers. Empty if the finding concerns the deployment as a whole. */
  readonly at: readonly string[];
  readonly what: string;
  /** Our own commands are written as `"sextet …"`, which the CLI adapts to the user's shell. */
  readonly remedy: string;
}

/** The reports of all inspected servers, and their merged topology. */
export interface ClusterReport {
  readonly servers: readonly ServerReport[];
  /** The servers that the doctor could connect to and query. */
  readonly open: readonly ServerReport[];
  readonly topology: Topology;
}

export type Rule = (report: ClusterReport) => Finding[];

/** Builds a rule that runs `check` on each accessible server. `check` returns null if there is no problem. */
export function forEach(check: (server: ServerReport, report: ClusterReport) => Omit<Finding, 'at'> | null): Rule {
  return (report) =>
    report.open.flatMap((server) => {
      const finding = check(server, report);
      return finding ? [{ ...finding, at: [formatAddress(server.address)] }] : [];
    });
}

export const wrong = (what: string, remedy: string) => ({ rank: 'wrong', what, remedy }) as const;
export const hint = (what: string, remedy: string) => ({ rank: 'hint', what, remedy }) as const;

/**
 * Returns the address that the doctor used to connect to a node. Falls back to the node's address in CLUSTER NODES,
 * or to its ID if it has none.
 */
export function shownAt(line: NodeLine, { servers }: ClusterReport): string {
  const visited = servers.find(({ view }) => view?.viewer === line.id);
  return visited === undefined && hasNoAddress(line) ? line.id.slice(0, 8) : formatAddress(visited?.address ?? line);
}

function serverById(id: string, { servers }: ClusterReport): ServerReport | undefined {
  return servers.find(({ view }) => view?.viewer === id);
}

/** A node gets this flag when another node ID answers at its address. */
export function hasNoAddress({ flags }: NodeLine): boolean {
  return flags.includes('noaddr');
}

/** True if the node is flagged FAIL or PFAIL. */
export function isFailing({ flags }: NodeLine): boolean {
  return flags.includes('fail') || flags.includes('fail?');
}

/** Returns the CLUSTER NODES lines in which the other nodes describe the given node. */
export function linesAbout(id: string, { open }: ClusterReport): NodeLine[] {
  return open.flatMap(({ view }) => {
    const line = view && view.viewer !== id ? view.lines.get(id) : undefined;
    return line ? [line] : [];
  });
}

/** Returns the cluster primaries among the accessible servers. */
export function primariesOf({ topology }: ClusterReport): NodeLine[] {
  return [...topology.members.values()].filter(({ role }) => role === 'primary');
}

export function hasQuorumDurability({ open }: ClusterReport): boolean {
  return open.some(({ info }) => isDurable(info));
}

export function isClustered({ info }: ServerReport): boolean {
  return field(info, 'cluster_enabled') === '1';
}

/** Returns the report of a replica's primary, if it was inspected. */
export function primaryOf(server: ServerReport, report: ClusterReport): ServerReport | undefined {
  const id = selfOf(server)?.primaryId;
  if (id) return serverById(id, report);
  const location = primaryAddressOf(server);
  return location === null
    ? undefined
    : report.servers.find(({ address }) => formatAddress(address) === formatAddress(location));
}

const MIB = 1024 * 1024;

export function mib(bytes: number): string {
  return `${(bytes / MIB).toFixed(bytes < 10 * MIB ? 1 : 0)} MiB`;
}

/** Abbreviates a list: `a, b, c and 3 more`. */
export function some(addresses: readonly string[]): string {
  const few = addresses.slice(0, 3).join(', ');
  return addresses.length > 3 ? `${few} and ${addresses.length - 3} more` : few;
}
