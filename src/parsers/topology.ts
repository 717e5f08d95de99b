/**
 * Parses the CLUSTER NODES output of several nodes and merges it into one topology.
 *
 *    node-1's view ─┐                    ┌─ members: each node as it reports itself
 *    node-2's view ─┼─▶ mergeViews() ────┤
 *    node-3's view ─┘                    └─ disputes: where another node's view differs
 *
 * Each node is authoritative for its own role and slots.
 */
import { type Address, formatAddress } from './address.js';
import { type NodeLine, parseClusterNodes } from './cluster-nodes.js';
import { rangesOf, SLOT_COUNT, type SlotRange, slotsIn } from '../slots/role-plan.js';

/** The parsed CLUSTER NODES output of one node. `viewer` is the id of that node. */
export interface View {
  readonly viewer: string;
  readonly lines: ReadonlyMap<string, NodeLine>;
}

/**
 * A disagreement between two nodes: what `viewer` reports about the node `about` differs from what that node reports
 * about itself.
 */
export interface Dispute {
  readonly viewer: NodeLine;
  readonly about: NodeLine;
  readonly what: Difference;
}

export type Difference = 'unknown' | 'handshake' | 'failed' | 'suspected' | 'unlinked' | 'role' | 'slots';

export interface Topology {
  /** Each queried node's own CLUSTER NODES line, keyed by node id, in the order the views were passed in. */
  readonly members: ReadonlyMap<string, NodeLine>;
  /** The disagreements between nodes. Empty if the cluster is healthy and all nodes agree. */
  readonly disputes: readonly Dispute[];
  /** Handshakes in progress between the queried nodes, including pairs that already know each other. */
  readonly handshakes: readonly Dispute[];
  /** Nodes that other nodes list in CLUSTER NODES, but whose own CLUSTER NODES output was not provided. */
  readonly unqueried: readonly NodeLine[];
  readonly slotsCovered: number;
}

export function parseView(clusterNodes: string): View {
  const nodes = parseClusterNodes(clusterNodes);
  const me = nodes.find((node) => node.flags.includes('myself'));
  if (!me) throw new Error('CLUSTER NODES has no "myself" line');
  return { viewer: me.id, lines: new Map(nodes.map((node) => [node.id, node])) };
}

/** Merges the CLUSTER NODES output of several nodes into one topology. Each view must come from a different node. */
export function mergeViews(views: readonly View[]): Topology {
  const members = new Map<string, NodeLine>();
  for (const view of views) {
    const self = view.lines.get(view.viewer);
    if (self) members.set(self.id, self);
  }
  const owned = [...members.values()].filter((node) => node.role === 'primary').flatMap((node) => node.slots);
  const addressed = addressedMembersOf(views);
  const disputes = views.flatMap((view) => disputesOf(view, addressed));
  const unqueried = new Map<string, NodeLine>();
  for (const line of views.flatMap((view) => [...view.lines.values()])) {
    if (!members.has(line.id) && !line.flags.includes('handshake')) unqueried.set(line.id, line);
  }
  const handshakes = views.flatMap((view) => handshakesOf(view, addressed));
  const slotsCovered = new Set(slotsIn(owned)).size; // during a partition, two primaries claim the same slots
  return { members, disputes, handshakes, unqueried: [...unqueried.values()], slotsCovered };
}

/**
 * Returns a node's line as a peer has it that is linked to it, or else its own. Only such a peer knows its present
 * address: Redis and Valkey keep a former IP address in their own line.
 */
export function addressedLineOf(views: readonly View[], id: string): NodeLine | undefined {
  const lines = views.flatMap((view) => view.lines.get(id) ?? []);
  const isOwn = ({ flags }: NodeLine): boolean => flags.includes('myself');
  return lines.find((line) => line.linked && !isOwn(line)) ?? lines.find(isOwn);
}

/** Returns each queried node's own line, with the host at which its peers reach it. */
function addressedMembersOf(views: readonly View[]): Map<string, NodeLine> {
  const members = views.flatMap(({ lines, viewer }) => lines.get(viewer) ?? []);
  return new Map(members.map((own) => [own.id, { ...own, host: addressedLineOf(views, own.id)?.host ?? own.host }]));
}

/** Names a node by its address, or by its ID if that is unknown. Every command that takes a node accepts both. */
export function nameOf(line: NodeLine): string {
  return line.host === '' || line.port === 0 ? line.id : formatAddress(line);
}

/** Returns true if a line is a handshake with a node. It has a random ID, and a node may not know its own host. */
export function isHandshakeWith({ flags, host, port }: NodeLine, node: Address): boolean {
  return flags.includes('handshake') && port === node.port && (node.host === '' || host === node.host);
}

/** Returns the viewing node's pending handshakes with other queried nodes. */
function handshakesOf(view: View, members: ReadonlyMap<string, NodeLine>): Dispute[] {
  const viewer = members.get(view.viewer);
  const met = [...view.lines.values()].filter(({ flags }) => flags.includes('handshake'));
  return met.flatMap((line): Dispute[] => {
    const about = [...members.values()].find((member) => isHandshakeWith(line, member));
    return viewer && about ? [{ viewer, about, what: 'handshake' }] : [];
  });
}

function disputesOf(view: View, members: ReadonlyMap<string, NodeLine>): Dispute[] {
  const viewer = members.get(view.viewer);
  const disputes: Dispute[] = [];
  for (const about of members.values()) {
    const what = differenceBetween(view.lines.get(about.id), about);
    if (viewer && what) disputes.push({ viewer, about, what });
  }
  return disputes;
}

function differenceBetween(seen: NodeLine | undefined, self: NodeLine): Difference | null {
  if (!seen) return 'unknown';
  if (seen.flags.includes('handshake')) return 'handshake';
  if (seen.flags.includes('fail')) return 'failed';
  if (seen.flags.includes('fail?')) return 'suspected';
  if (!seen.linked) return 'unlinked';
  if (seen.role !== self.role || seen.primaryId !== self.primaryId) return 'role';
  if (seen.role === 'primary' && !sameRanges(seen.slots, self.slots)) return 'slots';
  return null;
}

// biome-ignore format: a table
const DESCRIPTIONS: Record<Difference, string> = {
  unknown:   'does not know',
  handshake: 'is still in a handshake with',
  failed:    'has a FAIL flag for',
  suspected: 'suspects',
  unlinked:  'has no link to',
  role:      'has an outdated role for',
  slots:     'has outdated slots for',
};

export function describeDispute({ viewer, about, what }: Dispute): string {
  return `${nameOf(viewer)} ${DESCRIPTIONS[what]} ${nameOf(about)}`;
}

/**
 * Returns the disputes about members, roles and slots, whatever the state of the links. A Redis node ignores all claims
 * to a slot that it imports, so its view of such a slot does not count.
 */
export function layoutDisputesOf(views: readonly View[]): Dispute[] {
  const members = [...addressedMembersOf(views).values()];
  return members.flatMap((viewer, i) => {
    const imported = new Set(viewer.moves.flatMap(({ slot, way }) => (way === 'from' ? slot : [])));
    const settled = ({ slots }: NodeLine): readonly SlotRange[] =>
      imported.size === 0 ? slots : rangesOf(slotsIn(slots).filter((slot) => !imported.has(slot)));
    return members.flatMap((about): Dispute[] => {
      const seen = views[i]?.lines.get(about.id);
      if (seen === undefined || seen.flags.includes('handshake')) return [{ viewer, about, what: 'unknown' }];
      if (seen.role !== about.role || seen.primaryId !== about.primaryId) return [{ viewer, about, what: 'role' }];
      return seen.role !== 'primary' || sameRanges(settled(seen), settled(about))
        ? []
        : [{ viewer, about, what: 'slots' }];
    });
  });
}

export function sameRanges(a: readonly SlotRange[], b: readonly SlotRange[]): boolean {
  return a.length === b.length && a.every(({ from, to }, i) => from === b[i]?.from && to === b[i]?.to);
}

/** Returns the primary among `lines` that has taken over all slots of `former`, which may still claim them. */
export function successorOf(former: NodeLine, lines: readonly NodeLine[]): NodeLine | undefined {
  const isNewer = ({ id, role, configEpoch }: NodeLine): boolean =>
    id !== former.id && role === 'primary' && configEpoch > former.configEpoch;
  const hasAll = ({ slots }: NodeLine): boolean =>
    former.slots.every(({ from, to }) => slots.some((range) => range.from <= from && to <= range.to));
  return former.slots.length === 0 ? undefined : lines.find((line) => isNewer(line) && hasAll(line));
}

/** Returns the slot ranges that no queried node owns. */
export function uncoveredSlots(topology: Topology): SlotRange[] {
  const free = new Set(slotsIn([{ from: 0, to: SLOT_COUNT - 1 }]));
  for (const node of topology.members.values()) {
    if (node.role === 'primary') for (const slot of slotsIn(node.slots)) free.delete(slot);
  }
  return rangesOf(free);
}

/** Tells the slots of an unreachable primary, which return with it or with a failover, from unassigned slots. */
export function describeUnservedSlots(topology: Topology): string[] {
  if (topology.slotsCovered >= SLOT_COUNT) return [];
  if (topology.members.size === 0) return ['no node is reachable'];
  const unserved = new Set(slotsIn(uncoveredSlots(topology)));
  const problems = topology.unqueried.flatMap((line) => {
    const count = slotsIn(line.slots).filter((slot) => unserved.delete(slot)).length;
    if (count === 0) return [];
    const hasReplica = [...topology.members.values()].some(({ primaryId }) => primaryId === line.id);
    const outlook = hasReplica ? 'no replica has taken over yet' : 'has no running replica';
    return `${count} slots are not served: their primary ${nameOf(line)} is unreachable, and ${outlook}`;
  });
  return unserved.size > 0 ? [...problems, `${unserved.size} slots have no owner`] : problems;
}
