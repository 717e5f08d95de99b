/** Translates between the page's directed links and the partitions, cuts and slow links of real processes. */
import { canConnect, latencyBetween, type NetworkFaults, withSlowLink } from '../../faults/network.js';
import type { Action, LinkFault, LiveAction } from '../playback/types.js';

export type LinkChange = Extract<Action, { kind: 'cut' | 'mend' | 'delay' }>;

export function isLinkChange(action: LiveAction): action is LinkChange {
  return action.kind === 'cut' || action.kind === 'mend' || action.kind === 'delay';
}

function pairsOf(names: readonly string[]): (readonly [from: string, to: string])[] {
  return names.flatMap((from) => names.flatMap((to) => (from === to ? [] : [[from, to] as const])));
}

/** Returns the links between the members that have a fault. */
export function linksOf(network: NetworkFaults, names: readonly string[]): LinkFault[] {
  return pairsOf(names).flatMap(([from, to]) => {
    const { delayMs = 0, jitterMs = 0 } = latencyBetween(network, from, to) ?? {};
    const isCut = !canConnect(network, from, to);
    return isCut || delayMs > 0 ? { from, to, isCut, delayMs: delayMs + jitterMs, lossShare: 0 } : [];
  });
}

/** Gives the changed links their new state. All others keep theirs. */
export function withChanges(
  network: NetworkFaults,
  names: readonly string[],
  changes: readonly LinkChange[],
): NetworkFaults {
  const slowed = changes.reduce((faults, change) => {
    if (change.kind !== 'delay') return faults;
    const halfMs = Math.ceil(change.ms / 2); // the page's delay varies between 0 and `ms`
    return withSlowLink(faults, { node: change.from, peer: change.to, delayMs: halfMs, jitterMs: halfMs });
  }, network);
  const others = changes.flatMap((change) => (change.kind === 'delay' ? [] : change));
  if (others.length === 0) return slowed;
  const isCut = (from: string, to: string): boolean => {
    const change = others.findLast((one) => one.from.includes(from) && one.to.includes(to));
    return change ? change.kind === 'cut' : !canConnect(network, from, to);
  };
  return { ...slowed, ...partitionOf(names, isCut) };
}

/** Uses groups where it can, so that `sextet status` names one partition instead of eighteen cuts. */
function partitionOf(
  names: readonly string[],
  isCut: (from: string, to: string) => boolean,
): Pick<NetworkFaults, 'groups' | 'cuts'> {
  const sides: Set<string>[] = [];
  for (const first of names) {
    if (sides.some((side) => side.has(first))) continue;
    const side = new Set([first]);
    for (const one of side) for (const other of names) if (!isCut(one, other) || !isCut(other, one)) side.add(other);
    sides.push(side);
  }
  const cuts = sides.flatMap((side) => pairsOf([...side]).filter(([from, to]) => isCut(from, to)));
  // The largest side needs no group. It then also has the nodes that join later.
  const groups = sides.sort((a, b) => a.size - b.size).slice(0, -1);
  return { groups: groups.map((side) => [...side]), cuts };
}
