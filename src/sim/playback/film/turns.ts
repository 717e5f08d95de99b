/**
 * Turns: what belongs on the line of time, told from two pictures of a node, the one before an event and the one after
 * it. That a node has failed is told once, by the first one that knows.
 */
import type { NodePicture } from '../terms.js';

export function turnsBetween(before: NodePicture, after: NodePicture, all: readonly NodePicture[]): string[] {
  if (after.life === 'dead') return before.life === 'dead' ? [] : ['is gone'];
  if (before.life === 'dead') return ['starts'];
  const known = new Set(all.flatMap(({ failed }) => failed));
  const turns = [
    ...newIn(before.suspects, after.suspects).map((name) => `suspects ${name}`),
    ...newIn(before.failed, after.failed)
      .filter((name) => !known.has(name))
      .map((name) => `knows that ${name} has failed`),
  ];
  const { election } = after;
  if (election !== null && election.epoch !== before.election?.epoch)
    turns.push(`asks for votes in epoch ${election.epoch}`);
  if (before.role !== after.role) turns.push(newRole(before, after));
  else if (before.primary !== after.primary && after.primary !== null) turns.push(`follows ${after.primary} now`);
  if (before.state !== after.state) turns.push(after.state === 'ok' ? 'serves' : `does not serve: ${after.why}`);
  return turns;
}

function newRole(before: NodePicture, after: NodePicture): string {
  if (after.role === 'replica') return `is a replica of ${after.primary ?? 'nobody'} now`;
  return before.election === null ? 'is primary now' : `is elected: primary in epoch ${after.configEpoch}`;
}

function newIn(before: readonly string[], after: readonly string[]): string[] {
  return after.filter((name) => !before.includes(name));
}
