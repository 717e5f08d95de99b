/** Says what the cluster did with an answer, by comparing the states before and after it. */
import type { NodeSnapshot, Snapshot } from '../types.js';

type Flag = 'suspects' | 'failed';
type Condition = (node: NodeSnapshot, snapshot: Snapshot) => boolean;
/** A condition of a node, what to say of one node and of several that have entered it, and the flag behind it. */
type Change = readonly [one: string, many: string, holds: Condition, flag?: Flag];

const markersOf = (flag: Flag, { name }: NodeSnapshot, { nodes }: Snapshot): NodeSnapshot[] =>
  nodes.filter((node) => node.life === 'runs' && node[flag].includes(name));

const isFailed: Condition = (node, all) => markersOf('failed', node, all).length > 0;
const isOnlySuspected: Condition = (node, all) => markersOf('suspects', node, all).length > 0 && !isFailed(node, all);

/** Names the nodes that have set a flag, unless they are a majority. A node that is cut off suspects all the others. */
function attribution(flag: Flag, node: NodeSnapshot, all: Snapshot): string {
  const markers = markersOf(flag, node, all);
  const peers = all.nodes.filter(({ life, kind }) => life === 'runs' && kind === markers[0]!.kind);
  return markers.length > peers.length / 2 ? '' : ` by ${subjectOf(markers, all)}`;
}

function changesIn(hasSentinels: boolean): Change[] {
  const [suspected, failed] = hasSentinels ? ['SDOWN', 'ODOWN'] : ['PFAIL', 'FAIL'];
  // biome-ignore format: a table
  return [
    ['is down',                'are down',                 ({ life }) => life === 'dead'],
    ['is paused',              'are paused',               ({ life }) => life === 'paused'],
    ['is running',             'are running',              ({ life }) => life === 'runs'],
    [`is marked ${failed}`,    `are marked ${failed}`,     isFailed, 'failed'],
    [`is marked ${suspected}`, `are marked ${suspected}`,  isOnlySuspected, 'suspects'],
    ['became a primary',       'became primaries',         ({ role }) => role === 'primary'],
    ['became a replica',       'became replicas',          ({ role }) => role === 'replica'],
    ['stopped serving',        'stopped serving',          ({ life, state }) => life === 'runs' && state === 'fail'],
    ['is migrating slots',     'are migrating slots',      ({ openSlots = [] }) => openSlots.length > 0],
  ];
}

/** Returns one sentence for each kind of change. */
export function describeEffects(before: Snapshot, now: Snapshot): string[] {
  const earlier = (node: NodeSnapshot): NodeSnapshot | undefined => before.nodes.find(({ name }) => name === node.name);
  const sentence = (nodes: readonly NodeSnapshot[], one: string, many: string): string[] =>
    nodes.length === 0 ? [] : [`${subjectOf(nodes, now)} ${nodes.length === 1 ? one : many}.`];
  const hasSentinels = now.nodes.some(({ kind }) => kind === 'sentinel');
  const changes = changesIn(hasSentinels).flatMap(([one, many, holds, flag]) => {
    const entered = now.nodes.filter((node) => {
      const was = earlier(node);
      return was !== undefined && holds(node, now) && !holds(was, before);
    });
    const by = entered.map((node) => (flag ? attribution(flag, node, now) : ''));
    return [...new Set(by)].flatMap((suffix) => {
      const group = entered.filter((_, i) => by[i] === suffix);
      return sentence(group, one + suffix, many + suffix);
    });
  });
  const added = now.nodes.filter((node) => earlier(node) === undefined);
  const gainers = now.nodes.filter((node) => {
    const was = earlier(node);
    return was?.role === 'primary' && slotCount(node) > slotCount(was);
  });
  return [...sentence(added, 'was added', 'were added'), ...changes, ...sentence(gainers, 'got slots', 'got slots')];
}

function subjectOf(nodes: readonly NodeSnapshot[], all: Snapshot): string {
  const names = nodes.map(({ name }) => name);
  if (names.length === 1) return names[0]!;
  if (names.length === all.nodes.length) return 'All nodes';
  return names.length > 3 ? `${names.length} nodes` : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

function slotCount({ slots }: NodeSnapshot): number {
  return slots.reduce((sum, [first, last]) => sum + last - first + 1, 0);
}
