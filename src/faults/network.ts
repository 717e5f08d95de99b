/**
 * The faults of the network between the members of a deployment, as a value. They belong to no process, so they outlast
 * a restart. Each member applies them to the connections that it opens itself (node-network.ts).
 */

/** A delay in each direction. The jitter varies it evenly to both sides. */
export interface Latency {
  readonly delayMs: number;
  readonly jitterMs: number;
}

export interface SlowLink extends Latency {
  readonly node: string;
  /** Null stands for the node's clients. */
  readonly peer: string | null;
}

/** Members appear by name. */
export interface NetworkFaults {
  /** All other members, and all addresses outside the deployment, form one more group. */
  readonly groups: readonly (readonly string[])[];
  readonly cuts: readonly (readonly [from: string, to: string])[];
  readonly slowLinks: readonly SlowLink[];
}

export const NO_NETWORK_FAULTS: NetworkFaults = { groups: [], cuts: [], slowLinks: [] };

/** A server or a sentinel. The lists also have the ports that it announces in place of its own. */
export interface NetworkMember {
  readonly name: string;
  readonly clientPorts: readonly number[];
  readonly busPorts: readonly number[];
}

/** What one member knows of the network. */
export interface NetworkView {
  readonly name: string;
  readonly members: readonly NetworkMember[];
  readonly faults: NetworkFaults;
}

export const NO_NETWORK: NetworkView = { name: '', members: [], faults: NO_NETWORK_FAULTS };

export function hasNetworkFaults({ groups, cuts, slowLinks }: NetworkFaults): boolean {
  return groups.length + cuts.length + slowLinks.length > 0;
}

/** Replaces earlier partitions and cuts. A member that several groups list belongs to the last. */
export function withPartition(faults: NetworkFaults, given: NetworkFaults['groups']): NetworkFaults {
  const groups = given.map((group, i) => [...new Set(group)].filter((name) => groupOf(given, name) === i));
  return { ...faults, groups: groups.filter((group) => group.length > 0), cuts: [] };
}

export function withCut(faults: NetworkFaults, from: string, to: string): NetworkFaults {
  return isCut(faults, from, to) ? faults : { ...faults, cuts: [...faults.cuts, [from, to]] };
}

/** Replaces the latency of the link. A delay of 0 ends it. */
export function withSlowLink(faults: NetworkFaults, link: SlowLink): NetworkFaults {
  const others = faults.slowLinks.filter((each) => !joins(each, link.node, link.peer));
  return { ...faults, slowLinks: link.delayMs === 0 ? others : [...others, link] };
}

/** Forgets the members that have left, because a later member may get the same name. */
export function withOnly({ groups, cuts, slowLinks }: NetworkFaults, names: readonly string[]): NetworkFaults {
  const has = (name: string | null): boolean => name === null || names.includes(name);
  return {
    groups: groups.map((group) => group.filter(has)).filter((group) => group.length > 0),
    cuts: cuts.filter((ends) => ends.every(has)),
    slowLinks: slowLinks.filter(({ node, peer }) => has(node) && has(peer)),
  };
}

/** Returns why a latency is impossible, or null. */
export function latencyProblem({ delayMs, jitterMs }: Latency): string | null {
  return jitterMs > delayMs ? `The jitter of ${jitterMs} ms must not exceed the delay of ${delayMs} ms` : null;
}

export function canConnect(faults: NetworkFaults, from: string, to: string): boolean {
  return !isPartitioned(faults, from, to) && !isCut(faults, from, to);
}

export function isPartitioned({ groups }: NetworkFaults, from: string, to: string): boolean {
  return groupOf(groups, from) !== groupOf(groups, to);
}

export function latencyBetween({ slowLinks }: NetworkFaults, node: string, peer: string | null): Latency | null {
  return slowLinks.find((link) => joins(link, node, peer)) ?? null;
}

/** Returns '' for a port outside the deployment. */
export function nameAt({ members }: NetworkView, port: number): string {
  return members.find(({ clientPorts, busPorts }) => clientPorts.includes(port) || busPorts.includes(port))?.name ?? '';
}

function groupOf(groups: NetworkFaults['groups'], name: string): number {
  return groups.findLastIndex((group) => group.includes(name));
}

export function isCut({ cuts }: NetworkFaults, from: string, to: string): boolean {
  return cuts.some((cut) => cut[0] === from && cut[1] === to);
}

function joins({ node, peer }: SlowLink, first: string, second: string | null): boolean {
  return (node === first && peer === second) || (node === second && peer === first);
}
