/**
 * Lists the active faults in a snapshot, with the actions that clear them. Cut links are grouped, so a partition into
 * two halves is one fault instead of eighteen.
 */
import type { Deed, NodePicture, Picture, WayPicture } from '../../../sim/playback/terms.js';

export interface Trouble {
  readonly words: string;
  readonly cure: readonly Deed[];
  readonly cureWords: string;
}

/** A smaller error is normal clock skew. */
const CLOCK_IS_WRONG_MS = 1000;

export function troublesIn({ nodes, ways }: Picture): Trouble[] {
  return [...nodes.flatMap(ofNode), ...ofCuts(ways.filter(({ isCut }) => isCut)), ...ways.flatMap(ofWay)];
}

function ofNode({ name: node, life, diskIsFull, clockErrorMs }: NodePicture): Trouble[] {
  const found: Trouble[] = [];
  const add = (words: string, cureWords: string, cure: Deed): void => {
    found.push({ words: `${node} ${words}`, cureWords, cure: [cure] });
  };
  if (life === 'dead') add('is down', 'Start', { kind: 'start', node });
  if (life === 'paused') add('is paused', 'Resume', { kind: 'resume', node });
  if (diskIsFull) add('has a full disk', 'Free', { kind: 'disk', node, isFull: false });
  if (Math.abs(clockErrorMs) >= CLOCK_IS_WRONG_MS) {
    const words = `has a clock ${Math.round(Math.abs(clockErrorMs) / 1000)} s ${clockErrorMs > 0 ? 'ahead' : 'behind'}`;
    add(words, 'Reset', { kind: 'clock', node, byMs: -clockErrorMs });
  }
  return found;
}

function ofCuts(ways: readonly WayPicture[]): Trouble[] {
  const groups = groupsOf(ways);
  const found: Trouble[] = [];
  while (groups.length > 0) {
    const { from, to } = groups.shift()!;
    const back = groups.findIndex((group) => group.from.join() === to.join() && group.to.join() === from.join());
    const cure: Deed[] = [{ kind: 'mend', from, to }];
    if (back >= 0) {
      groups.splice(back, 1);
      cure.push({ kind: 'mend', from: to, to: from });
    }
    const [few, many] = from.length <= to.length ? [from, to] : [to, from];
    const words = `${listed(few)} ${few.length === 1 ? 'is' : 'are'} cut off from ${listed(many)}`;
    found.push({
      words: back >= 0 ? words : `${listed(from)} cannot send to ${listed(to)}`,
      cure,
      cureWords: 'Restore',
    });
  }
  return found;
}

interface Group {
  readonly from: string[];
  readonly to: readonly string[];
}

/** Groups the nodes that are cut off from the same set of nodes. */
function groupsOf(ways: readonly WayPicture[]): Group[] {
  const groups = new Map<string, Group>();
  for (const from of [...new Set(ways.map((way) => way.from))].sort()) {
    const to = ways.filter((way) => way.from === from).map((way) => way.to);
    const group = groups.get(to.sort().join());
    if (group) group.from.push(from);
    else groups.set(to.join(), { from: [from], to });
  }
  return [...groups.values()];
}

function ofWay({ from, to, delayMs, lossShare }: WayPicture): Trouble[] {
  const found: Trouble[] = [];
  const way = `From ${from} to ${to}`;
  if (delayMs > 0)
    found.push({
      words: `${way}: delay of up to ${delayMs} ms`,
      cure: [{ kind: 'delay', from, to, ms: 0 }],
      cureWords: 'Restore',
    });
  if (lossShare > 0)
    found.push({
      words: `${way}: ${Math.round(lossShare * 100)}% packet loss`,
      cure: [{ kind: 'lose', from, to, share: 0 }],
      cureWords: 'Restore',
    });
  return found;
}

export function listed(names: readonly string[]): string {
  return names.join(', ');
}
