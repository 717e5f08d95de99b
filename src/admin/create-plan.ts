/** Assigns slots and roles to the nodes of a new cluster on any hosts, as `redis-cli --cluster create` does. */
import { SLOT_COUNT, type SlotRange } from '../slots/role-plan.js';

export interface Placed {
  readonly host: string;
}

export interface Shard<Node> {
  readonly primary: Node;
  readonly slots: SlotRange;
  readonly replicas: Node[];
}

/** A replica on its primary's host is worse than any number of replicas that share a host with each other. */
export const BESIDE_PRIMARY_COST = 10_000;

/** Each shard gets `replicas` replicas, and one more while nodes are left. Any further nodes are in no shard. */
export function planShards<Node extends Placed>(nodes: readonly Node[], replicas: number): Shard<Node>[] {
  const free = alternatingHosts(nodes);
  const ranges = slotRanges(Math.floor(nodes.length / (replicas + 1)));
  const shards = ranges.map((slots): Shard<Node> => ({ primary: free.shift() as Node, slots, replicas: [] }));
  // With as many hosts as primaries, the last primary would otherwise be left with the node on its own host.
  free.push(...free.splice(0, 1));
  for (const shard of [...shards.flatMap((one) => Array<Shard<Node>>(replicas).fill(one)), ...shards]) {
    const elsewhere = free.findIndex(({ host }) => host !== shard.primary.host);
    shard.replicas.push(...free.splice(Math.max(elsewhere, 0), 1));
  }
  return shards;
}

/** Returns the first node of each host, then the second of each, and so on. */
function alternatingHosts<Node extends Placed>(nodes: readonly Node[]): Node[] {
  const groups = [...new Set(nodes.map(({ host }) => host))].map((host) => nodes.filter((node) => node.host === host));
  return nodes.flatMap((_, round) => groups.flatMap((group) => group.slice(round, round + 1)));
}

/** Unlike `divideSlots`, this adds in single precision as redis-cli does, which moves some bounds in large clusters. */
function slotRanges(count: number): SlotRange[] {
  const share = Math.fround(SLOT_COUNT / count);
  let end = 0;
  return Array.from({ length: count }, (_, i) => {
    const from = Math.round(end);
    end = i === count - 1 ? SLOT_COUNT : Math.fround(end + share);
    return { from, to: Math.round(end) - 1 };
  });
}

/** Returns 0 if no two nodes of a shard share a host. */
export function affinityCost(shards: readonly Shard<Placed>[]): number {
  let cost = 0;
  for (const { primary, replicas } of shards) {
    for (const replica of replicas) {
      if (replica.host === primary.host) cost += BESIDE_PRIMARY_COST;
      else if (replicas.some((other) => other !== replica && other.host === replica.host)) cost++;
    }
  }
  return cost;
}

/** Swaps replicas between shards while that lowers the cost. redis-cli swaps at random, so its result varies. */
export function separateReplicas<Node extends Placed>(shards: readonly Shard<Node>[]): void {
  const places = shards.flatMap((shard) => shard.replicas.map((_, index) => ({ shard, index })));
  const swap = (a: (typeof places)[number], b: typeof a): void => {
    const first = a.shard.replicas[a.index] as Node;
    a.shard.replicas[a.index] = b.shard.replicas[b.index] as Node;
    b.shard.replicas[b.index] = first;
  };
  for (let last = Number.POSITIVE_INFINITY; affinityCost(shards) < last; ) {
    last = affinityCost(shards);
    for (const a of places) {
      for (const b of places) {
        const before = affinityCost([a.shard, b.shard]);
        swap(a, b);
        if (affinityCost([a.shard, b.shard]) >= before) swap(a, b);
      }
    }
  }
}
