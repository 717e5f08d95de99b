/**
 * Finds the servers of a deployment from any of them. Unlike a `Deployment`, which needs a working primary for every
 * slot, this also covers replicas and servers that are down.
 */
import { type Address, formatAddress, resolveClusterPeer, resolveLoopback } from '../parsers/address.js';
import type { NodeLine } from '../parsers/cluster-nodes.js';
import { type Fields, primaryAddressOf, replicasOf } from '../parsers/info.js';
import type { Endpoint } from './access.js';

export interface Explorer<Server> {
  /** Contacts a server. A failure is part of the result. */
  visit(endpoint: Endpoint): Promise<Server>;
  /** The node ID or run ID that reveals one server behind two addresses, or '' if it is unknown. */
  idOf(server: Server): string;
  /** `knownIds` are the IDs of the servers that have been visited. */
  peersOf(server: Server, knownIds: ReadonlySet<string>): readonly Address[];
  /** Receives the result of a second visit to one server. */
  discard?(server: Server): void;
}

/**
 * Visits the endpoints and every server that they lead to, the nearest first. A server is contacted with the
 * credentials of the one that named it. Each address is tried once, so the walk ends even if the servers are wrong.
 */
export async function discover<Server>(from: readonly Endpoint[], explorer: Explorer<Server>): Promise<Server[]> {
  const servers: Server[] = [];
  const [tried, knownIds] = [new Set<string>(), new Set<string>()];
  const isNew = (seen: Set<string>, name: string): boolean => seen.size < seen.add(name).size;
  for (let next = from; next.length > 0; ) {
    const untried = next.filter(({ address }) => isNew(tried, formatAddress(address)));
    const visited = await Promise.all(untried.map(async (one) => ({ ...one, server: await explorer.visit(one) })));
    const found = visited.filter(({ server }) => {
      const id = explorer.idOf(server);
      if (id === '' || isNew(knownIds, id)) return true;
      explorer.discard?.(server);
      return false;
    });
    servers.push(...found.map(({ server }) => server));
    next = found.flatMap(({ server, key, host }) =>
      explorer.peersOf(server, knownIds).map((address) => ({ address, key, host })),
    );
  }
  return servers;
}

/** Returns the nodes in the CLUSTER NODES of `reporter` that can be contacted, each with its address from here. */
export function clusterPeersOf(lines: Iterable<NodeLine>, reporter: Address): { line: NodeLine; address: Address }[] {
  return [...lines]
    .filter(({ host, flags }) => host !== '' && !flags.includes('noaddr') && !flags.includes('handshake'))
    .map((line) => ({ line, address: resolveClusterPeer({ host: line.host, port: line.port }, reporter) }));
}

/** Returns the primary and the replicas that the INFO of `reporter` names, with their addresses from here. */
export function replicationPeersOf(info: Fields, reporter: Address): Address[] {
  const replicas = replicasOf(info).map(({ host, port }) => resolveLoopback({ host, port }, reporter));
  return [primaryAddressOf({ info, address: reporter }) ?? [], replicas]
    .flat()
    .filter(({ host, port }) => host !== '' && port > 0);
}
