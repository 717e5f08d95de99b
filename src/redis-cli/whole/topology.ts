/** The nodes of a deployment, as one of them reports them. */
import { type Address, formatAddress, resolveClusterPeer, resolveLoopback } from '../../parsers/address.js';
import { parseClusterNodes } from '../../parsers/cluster-nodes.js';
import { type Fields, replicasOf } from '../../parsers/info.js';

export interface Member {
  /** The node ID in a cluster, otherwise ''. */
  readonly id: string;
  readonly address: Address;
  /** The address, as the output shows it. */
  readonly label: string;
  readonly isPrimary: boolean;
  readonly slots: readonly { readonly from: number; readonly to: number }[];
  /** Why the node must not be contacted, or null. */
  readonly problem: string | null;
}

export interface Topology {
  /** A serverless endpoint is `opaque`: it hides its nodes, and routes the commands itself. */
  readonly kind: 'cluster' | 'standalone' | 'opaque';
  /** The primaries in the order of their slots, and then the others. */
  readonly nodes: readonly Member[];
  /** The nodes that hold the keys. A failed primary that has been replaced is not among them. */
  readonly primaries: readonly Member[];
  /** The error with which the server has refused to list the nodes. `nodes` then has only that server. */
  readonly refusal: string | null;
}

export function memberAt(address: Address, isPrimary = true, problem: string | null = null): Member {
  return { id: '', address, label: formatAddress(address), isPrimary, slots: [], problem };
}

export function singleServer(kind: Topology['kind'], address: Address, refusal: string | null = null): Topology {
  const nodes = [memberAt(address)];
  return { kind, nodes, primaries: nodes, refusal };
}

export function clusterOf(clusterNodes: string, reporter: Address): Topology {
  const lines = parseClusterNodes(clusterNodes).filter(({ flags }) => !flags.includes('handshake'));
  const members = lines.map(({ id, host, port, flags, role, slots }): Member => {
    const address = flags.includes('myself') ? reporter : resolveClusterPeer({ host, port }, reporter);
    const isDown = flags.includes('fail') || flags.includes('noaddr');
    const isPrimary = role === 'primary' && (slots.length > 0 || !isDown);
    // A restarted node keeps the flag for a while, so only a node without an address is given up without an attempt.
    const problem = flags.includes('noaddr') ? 'the cluster knows no address for it' : null;
    return { ...memberAt(address, isPrimary, problem), id, slots };
  });
  const firstSlotOf = ({ slots }: Member): number => slots[0]?.from ?? Number.MAX_SAFE_INTEGER;
  const nodes = members.sort((a, b) => firstSlotOf(a) - firstSlotOf(b) || a.label.localeCompare(b.label));
  return { kind: 'cluster', nodes, primaries: nodes.filter(({ isPrimary }) => isPrimary), refusal: null };
}

/**
 * `ports` are those of the deployment's own servers, if they are known. A server that the primary does not list is
 * never contacted, because another project may have taken its port.
 */
export function replicationGroupOf(info: Fields, primary: Address, ports: readonly number[] | null): Topology {
  const listed = replicasOf(info).map(({ host, port }) => resolveLoopback({ host, port }, primary));
  const replicas = (ports ?? listed.map(({ port }) => port))
    .filter((port) => port !== primary.port)
    .map((port) => {
      const address = listed.find((one) => one.port === port);
      return memberAt(
        address ?? { ...primary, port },
        false,
        address ? null : 'the primary does not list it as a replica',
      );
    });
  const first = memberAt(primary);
  return { kind: 'standalone', nodes: [first, ...replicas], primaries: [first], refusal: null };
}
