/** The proxy's view of the cluster: its nodes, and the owner of each slot. */
import { crc16 } from '../../base/crc16.js';
import { formatAddress, parseAddress, resolveUnknownHost } from '../../parsers/address.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { NodeDescription } from '../routing/topology.js';

export class BackendNode {
  /** The replicas that have not failed. */
  replicas: BackendNode[] = [];
  /** False after a connection failed, until another one succeeds. */
  isReachable = true;
  /** True while the function libraries are being copied to a new primary. Requests wait until then. */
  isPreparing = false;
  isRemoved = false;

  constructor(public description: NodeDescription) {}

  get address(): string {
    return formatAddress(this.description);
  }

  get isPrimary(): boolean {
    return this.description.role === 'primary';
  }

  get isUsable(): boolean {
    return !this.isRemoved && !this.description.hasFailed;
  }

  /** The lowest slot of the node, or -1 if it has none. */
  get firstSlot(): number {
    return this.description.slots[0]?.from ?? -1;
  }
}

export class ClusterMap {
  nodes: BackendNode[] = [];
  /** The primaries in slot order. Those without slots come first, because they may be importing one. */
  primaries: BackendNode[] = [];
  owners: (BackendNode | null)[] = new Array(SLOT_COUNT).fill(null);
  /** Changes whenever requests for some slot start to go to another node. */
  version = 0;
  /** A checksum of the slot assignment. It is the same in all proxies that have the same view. */
  checksum = 0;
  private any: BackendNode | null = null;

  /** Replaces the view. Returns the primaries that were unknown until now. */
  update(descriptions: readonly NodeDescription[]): BackendNode[] {
    const keyOf = (node: NodeDescription): string => `${node.id} ${formatAddress(node)}`;
    const previous = new Map(this.nodes.map((node) => [keyOf(node.description), node]));
    const known = new Set(this.primaries.flatMap((primary) => [primary, ...primary.replicas]));
    for (const node of this.nodes) node.isRemoved = true;
    this.nodes = descriptions.map((description) => {
      const node = previous.get(keyOf(description)) ?? new BackendNode(description);
      return Object.assign(node, { description, isRemoved: false });
    });
    this.primaries = this.nodes
      .filter((node) => node.isPrimary && (node.isUsable || node.firstSlot >= 0))
      .sort((a, b) => a.firstSlot - b.firstSlot || (a.description.id < b.description.id ? -1 : 1));
    const owners: (BackendNode | null)[] = new Array(SLOT_COUNT).fill(null);
    for (const node of this.nodes) {
      const { id, slots } = node.description;
      node.replicas = this.nodes.filter((other) => other.description.primaryId === id && other.isUsable);
      for (const { from, to } of slots) owners.fill(node, from, to + 1);
    }
    if (owners.some((owner, slot) => owner !== this.owners[slot])) this.version++;
    this.owners = owners;
    this.checksum = checksumOf(this.primaries.map(({ description }) => description));
    return this.primaries.filter((node) => !known.has(node));
  }

  assign(slot: number, owner: BackendNode): void {
    if (this.owners[slot] === owner) return;
    this.owners[slot] = owner;
    this.version++;
  }

  /**
   * Returns the node that a redirect names. An address outside the cluster is never used, because a script can forge a
   * redirect, and the proxy would send credentials there.
   */
  find(address: string, sender: BackendNode): BackendNode | null {
    const named = parseAddress(address);
    if (named === null) return null;
    const { host, port } = resolveUnknownHost(named, sender.description.host);
    const matches = ({ description: node }: BackendNode): boolean =>
      node.port === port && (node.host === host || node.hostname === host);
    return this.nodes.find((node) => node.isUsable && matches(node)) ?? null;
  }

  /** Returns the primary for commands without keys: the first one that is reachable. */
  anyPrimary(): BackendNode | null {
    const candidates = this.primaries.filter((node) => node.isUsable && node.firstSlot >= 0);
    const next = candidates[(candidates.indexOf(this.any as BackendNode) + 1) % candidates.length];
    const chosen = candidates.find((node) => node.isReachable) ?? next ?? null;
    if (chosen !== this.any) this.version++;
    return (this.any = chosen);
  }
}

export function checksumOf(primaries: readonly { readonly id: string; readonly slots: unknown }[]): number {
  const layout = Buffer.from(JSON.stringify(primaries.map(({ id, slots }) => [id, slots])));
  return crc16(layout, 0, layout.length);
}
