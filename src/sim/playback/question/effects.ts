/** Says what the cluster did with an answer, by comparing the states before and after it. */
import type { NodeSnapshot, Snapshot } from '../types.js';

/** A condition of a node, and what to say of one node and of several that have entered it. */
type Change = readonly [one: string, many: string, holds: (node: NodeSnapshot, snapshot: Snapshot) => boolean];

const isFlagged = (flag: 'suspects' | 'failed', { name }: NodeSnapshot, { nodes }: Snapshot): boolean =>
  nodes.some((node) => node.life === 'runs' && node[flag].includes(name));

function changesIn(hasSentinels: boolean): Change[] {
  const [suspected, failed] = hasSentinels ? ['SDOWN', 'ODOWN'] : ['PFAIL', 'FAIL'];
  const isOnlySuspected: Change[2] = (node, all) => isFlagged('suspects', node, all) && !isFlagged('failed', node, all);
  // biome-ignore format: a table
  return [
    ['is down',                'are down',                 ({ life }) => life === 'dead'],
    ['is paused',              'are paused',               ({ life }) => life === 'paused'],
    ['is running',             'are running',              ({ life }) => life === 'runs'],
    [`is marked ${failed}`,    `are marked ${failed}`,     (node, all) => isFlagged('failed', node, all)],
    [`is marked ${suspected}`, `are marked ${suspected}`,  isOnlySuspected],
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
  const changes = changesIn(now.nodes.some(({ kind }) => kind === 'sentinel')).flatMap(([one, many, holds]) => {
    const entered = now.nodes.filter((node) => {
      const was = earlier(node);
      return was !== undefined && holds(node, now) && !holds(was, before);
    });
    return sentence(entered, one, many);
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
