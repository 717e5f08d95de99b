/**
 * Describes the state transitions between two snapshots of a node, for display on the timeline. A FAIL flag is reported
 * only for the first node that sets it.
 */
import type { NodeSnapshot } from '../types.js';

export const STOPPED = 'is down';

export function transitionsBetween(before: NodeSnapshot, after: NodeSnapshot, all: readonly NodeSnapshot[]): string[] {
  if (after.life === 'dead') return before.life === 'dead' ? [] : [STOPPED];
  if (before.life === 'dead') return ['starts'];
  const [suspected, confirmed] = after.kind === 'sentinel' ? ['SDOWN', 'ODOWN'] : ['PFAIL', 'FAIL'];
  const known = new Set(all.flatMap(({ failed }) => failed));
  const transitions = [
    ...newIn(before.suspects, after.suspects).map((name) => `marks ${name} as ${suspected}`),
    ...newIn(before.failed, after.failed)
      .filter((name) => !known.has(name))
      .map((name) => `marks ${name} as ${confirmed}`),
  ];
  const { election } = after;
  if (election !== null && election.epoch !== before.election?.epoch)
    transitions.push(`requests votes in ${election.isTerm ? 'term' : 'epoch'} ${election.epoch}`);
  if (before.role !== after.role) transitions.push(newRole(before, after));
  else if (before.primary !== after.primary && after.primary !== null)
    transitions.push(`now replicates ${after.primary}`);
  if (after.monitors && before.monitors !== after.monitors)
    transitions.push(`reports ${after.monitors} as the primary`);
  if (before.state !== after.state)
    transitions.push(after.state === 'ok' ? 'starts serving' : `stops serving: ${after.why}`);
  return transitions;
}

function newRole(before: NodeSnapshot, after: NodeSnapshot): string {
  if (after.role === 'replica') return `is now a replica of ${after.primary ?? 'an unknown node'}`;
  return before.election === null ? 'is now a primary' : `is elected primary in epoch ${after.configEpoch}`;
}

function newIn(before: readonly string[], after: readonly string[]): string[] {
  return after.filter((name) => !before.includes(name));
}
