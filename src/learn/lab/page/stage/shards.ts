/**
 * Assigns positions and shard colours to the nodes. Both depend only on the nodes at the start of the run and on the
 * current snapshot, so a link looks the same however its time was reached.
 */
import type { NodeSnapshot } from '../../../playback/types.js';
import { commonSlots, slotCount } from './owners.js';

/** The number of `--shard-N` colours in page.css. */
const SHARD_COLOURS = 9;

export function shardColour(shard: number | undefined): string {
  return shard === undefined ? '--no-shard' : `--shard-${shard % SHARD_COLOURS}`;
}

/** Returns the primaries that own slots or run outside cluster mode, in slot order. */
function foundersOf(nodes: readonly NodeSnapshot[]): NodeSnapshot[] {
  return nodes
    .filter(({ role, slots, kind }) => role === 'primary' && (slots.length > 0 || kind === 'standalone'))
    .sort((a, b) => (a.slots[0]?.[0] ?? 0) - (b.slots[0]?.[0] ?? 0));
}

/** Returns the names in display order: each primary among its replicas, and then all other nodes. */
export function orderOf(initial: readonly NodeSnapshot[]): string[] {
  const shards = foundersOf(initial).flatMap((founder) => {
    const replicas = initial.filter(({ primary }) => primary === founder.name);
    // In the middle, a primary reaches two replicas without an arrow that passes behind one.
    return replicas.toSpliced(Math.floor(replicas.length / 2), 0, founder);
  });
  return [...new Set([...shards, ...initial].map(({ name }) => name))];
}

/** Maps node names to shard numbers. Sentinels, proxies and empty primaries belong to no shard. */
export function shardsOf(initial: readonly NodeSnapshot[], nodes: readonly NodeSnapshot[]): Map<string, number> {
  const founders = foundersOf(initial);
  const homes = new Map<string, number>();
  for (const [shard, founder] of founders.entries())
    for (const { name, primary } of initial)
      if (name === founder.name || primary === founder.name) homes.set(name, shard);
  const newcomers = nodes.map(({ name }) => name).filter((name) => !homes.has(name));

  const shardOfPrimary = (node: NodeSnapshot): number | undefined => {
    const home = homes.get(node.name);
    if (home !== undefined && commonSlots(node, founders[home]!) > 0) return home;
    // A promoted replica that came from elsewhere takes the colour of the slots that it inherited.
    const inherited = founders.findIndex((founder) => commonSlots(node, founder) === slotCount(founder));
    if (inherited >= 0 && node.slots.length > 0) return inherited;
    const isInUse = node.slots.length > 0 || nodes.some(({ primary }) => primary === node.name);
    return home ?? (isInUse ? founders.length + newcomers.indexOf(node.name) : undefined);
  };

  const shards = new Map<string, number>();
  for (const node of nodes) {
    const shard = shardOfPrimary(nodes.find(({ name }) => name === node.primary) ?? node);
    if (shard !== undefined) shards.set(node.name, shard);
  }
  return shards;
}
