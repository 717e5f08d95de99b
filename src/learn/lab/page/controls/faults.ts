/**
 * Lists the active faults in a snapshot, with the actions that clear them. Cut links are grouped, so a partition into
 * two halves is one fault instead of eighteen.
 */
import type { Action, NodeSnapshot, Snapshot, LinkFault } from '../../../playback/types.js';

export interface Fault {
  readonly label: string;
  readonly fix: readonly Action[];
  readonly fixLabel: string;
}

/** A clock offset below this limit counts as normal skew and is not listed as a fault. */
const MAX_CLOCK_SKEW_MS = 1000;

export function faultsIn({ nodes, ways }: Snapshot): Fault[] {
  return [...nodes.flatMap(ofNode), ...ofCuts(ways.filter(({ isCut }) => isCut)), ...ways.flatMap(ofLink)];
}

/** The state that decides between Kill and Start. An unreachable live node may still have its process. */
export function processOf({ process, life }: NodeSnapshot): NodeSnapshot['life'] {
  return process ?? life;
}

function ofNode(snapshot: NodeSnapshot): Fault[] {
  const { name: node, diskIsFull, clockErrorMs } = snapshot;
  const life = processOf(snapshot);
  const found: Fault[] = [];
  const add = (label: string, fixLabel: string, fix: Action): void => {
    found.push({ label: `${node} ${label}`, fixLabel, fix: [fix] });
  };
  if (life === 'dead') add('is down', 'Start', { kind: 'start', node });
  if (life === 'paused') add('is paused', 'Resume', { kind: 'resume', node });
  if (diskIsFull) add('has a full disk', 'Free', { kind: 'disk', node, isFull: false });
  if (Math.abs(clockErrorMs) >= MAX_CLOCK_SKEW_MS) {
    const label = `has a clock ${Math.round(Math.abs(clockErrorMs) / 1000)} s ${clockErrorMs > 0 ? 'ahead' : 'behind'}`;
    add(label, 'Reset', { kind: 'clock', node, byMs: -clockErrorMs });
  }
  return found;
}

/** Links that are cut in both directions are restored in both, however many sides a partition has. */
function ofCuts(ways: readonly LinkFault[]): Fault[] {
  const isMutual = ({ from, to }: LinkFault): boolean => ways.some((way) => way.from === to && way.to === from);
  const found: Fault[] = [];
  for (let mutual = ways.filter(isMutual); mutual.length > 0; ) {
    const { from, to } = groupsOf(mutual)[0]!;
    const [few, many] = from.length <= to.length ? [from, to] : [to, from];
    found.push({
      label: `${listed(few)} ${few.length === 1 ? 'is' : 'are'} cut off from ${listed(many)}`,
      fix: [
        { kind: 'mend', from, to },
        { kind: 'mend', from: to, to: from },
      ],
      fixLabel: 'Restore',
    });
    mutual = mutual.filter((way) => !from.includes(way.from) && !from.includes(way.to));
  }
  for (const { from, to } of groupsOf(ways.filter((way) => !isMutual(way))))
    found.push({
      label: `${listed(from)} cannot send to ${listed(to)}`,
      fix: [{ kind: 'mend', from, to }],
      fixLabel: 'Restore',
    });
  return found;
}

interface Group {
  readonly from: string[];
  readonly to: readonly string[];
}

/** Groups the nodes that are cut off from the same set of nodes. */
function groupsOf(ways: readonly LinkFault[]): Group[] {
  const groups = new Map<string, Group>();
  for (const from of [...new Set(ways.map((way) => way.from))].sort()) {
    const to = ways.filter((way) => way.from === from).map((way) => way.to);
    const group = groups.get(to.sort().join());
    if (group) group.from.push(from);
    else groups.set(to.join(), { from: [from], to });
  }
  return [...groups.values()];
}

function ofLink({ from, to, delayMs, lossShare }: LinkFault): Fault[] {
  const found: Fault[] = [];
  const way = `From ${from} to ${to}`;
  if (delayMs > 0)
    found.push({
      label: `${way}: delay of up to ${delayMs} ms`,
      fix: [{ kind: 'delay', from, to, ms: 0 }],
      fixLabel: 'Restore',
    });
  if (lossShare > 0)
    found.push({
      label: `${way}: ${Math.round(lossShare * 100)}% packet loss`,
      fix: [{ kind: 'lose', from, to, share: 0 }],
      fixLabel: 'Restore',
    });
  return found;
}

/** Returns the actions that end every fault of one direction of a link. */
export function fixesOf(way: LinkFault): Action[] {
  return [...ofCuts(way.isCut ? [way] : []), ...ofLink(way)].flatMap(({ fix }) => fix);
}

export function partitionOf(side: readonly string[], others: readonly string[]): Action[] {
  return [
    { kind: 'cut', from: side, to: others },
    { kind: 'cut', from: others, to: side },
  ];
}

export function listed(names: readonly string[]): string {
  return names.join(', ');
}
