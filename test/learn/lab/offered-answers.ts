/** What a student can do at a question. A gesture is one click, drag or command, which can be several actions. */
import { faultsIn } from '../../../src/learn/lab/page/controls/faults.js';
import { split, type, visit } from '../../../src/learn/lessons/helpers.js';
import type { Action, NodeSnapshot, Snapshot } from '../../../src/learn/playback/types.js';

export type Gesture = readonly Action[];

/** A console takes any line. These are typed on every node, with the commands of the lesson's solution. */
const LINES = ['PING', 'GTE moon', 'FLUSHALL', 'SHUTDOWN NOSAVE', 'MULTI', 'CLUSTER FAILOVER TAKEOVER'];

/** The controls of node-panel.tsx, cluster-panel.tsx and fault-list.tsx, and the consoles. */
export function nodeGestures(snapshot: Snapshot, solution: Gesture): Gesture[] {
  const lines = solution.flatMap((action) => ('line' in action ? [action.line] : []));
  const clients = snapshot.clients.filter(({ name }) => name.startsWith('client')).length;
  const faults = faultsIn(snapshot).map(({ fix }) => fix);
  const singles: Action[] = [
    { kind: 'add' },
    ...[clients - 1, clients + 1].filter((count) => count >= 0).map((count) => ({ kind: 'clients', count }) as const),
    ...snapshot.nodes.flatMap((node) => [
      ...panelOf(node, snapshot),
      ...[...new Set([...LINES, ...lines])].map((line) => type(node.name, line)),
      ...['GET name', ...lines].map((line) => visit(node.name, line)),
    ]),
  ];
  return [...singles.map((action) => [action]), ...faults, ...(faults.length > 1 ? [faults.flat()] : [])];
}

function panelOf({ name: node, life, role, kind, slots }: NodeSnapshot, { nodes }: Snapshot): Action[] {
  if (life === 'dead') return [];
  const actions: Action[] = [
    { kind: 'kill', node },
    { kind: 'clock', node, byMs: 60_000 },
    { kind: 'disk', node, isFull: true },
  ];
  if (life === 'runs') actions.push({ kind: 'pause', node });
  if (!kind && role === 'replica')
    for (const how of ['PLAIN', 'FORCE', 'TAKEOVER'] as const) actions.push({ kind: 'failover', node, how });
  for (const { name: to } of nodes.filter((other) => other.role === 'primary' && other.name !== node))
    for (const [first, last] of slots)
      for (const end of new Set([first, Math.min(last, first + 99)]))
        actions.push({ kind: 'move', from: node, to, slots: [first, end] });
  return actions;
}

/** Each fault of link-panel.tsx, on each link, in each direction and in both. */
export function linkGestures({ nodes }: Snapshot): Gesture[] {
  const faultsOf = (from: string, to: string): Action[] => [
    { kind: 'cut', from: [from], to: [to] },
    ...[100, 1000, 5000].map((ms) => ({ kind: 'delay', from, to, ms }) as const),
    ...[0.1, 0.5].map((share) => ({ kind: 'lose', from, to, share }) as const),
  ];
  return nodes.flatMap(({ name: one }, at) =>
    nodes.slice(at + 1).flatMap(({ name: other }) => {
      const back = faultsOf(other, one);
      return faultsOf(one, other).flatMap((there, i) => [[there], [back[i]!], [there, back[i]!]]);
    }),
  );
}

/** Every division into two groups. Those with a group of one are the Isolate buttons. */
export function partitions({ nodes }: Snapshot): Gesture[] {
  const names = nodes.map(({ name }) => name);
  return Array.from({ length: 2 ** (names.length - 1) - 1 }, (_, i) => {
    const here = names.filter((_name, bit) => ((i + 1) >> bit) & 1);
    return split(
      here,
      names.filter((name) => !here.includes(name)),
    );
  });
}
