/** Building blocks for the checks of the lessons' questions. */
import type { Snapshot } from '../playback/types.js';
import { isServingPrimary, nodeOf, replicasOf } from './helpers.js';
import type { Attempt, Exchange, Kill, Verdict } from './lesson.js';

export const correct = (text: string): Verdict => ({ isCorrect: true, text });
export const incorrect = (text: string): Verdict => ({ isCorrect: false, text });

/** Returns true if the student has killed the node, even if it runs again. */
export function wasKilled({ history }: Attempt, node: string): boolean {
  return history.kills.some(({ name }) => name === node);
}

/** Returns the last kill of each node that is still down. Starting a node takes its kill back. */
export function standingKills({ history, now }: Attempt): Kill[] {
  const latest = new Map(history.kills.map((kill) => [kill.name, kill]));
  return [...latest.values()].filter(({ name }) => nodeOf(now, name).life === 'dead');
}

/** Returns the replica that has won an election since its primary was killed. */
export function electedAfter({ name, before }: Kill, { now, history }: Attempt): string | undefined {
  const hasWon = (replica: string): boolean =>
    history.turns.some(({ who, atMs, text }) => who === replica && atMs > before.atMs && text.startsWith('is elected'));
  return replicasOf(before, name).find((replica) => hasWon(replica.name) && isServingPrimary(now, replica.name))?.name;
}

/** Returns true if both nodes run and their link is cut in neither direction. */
export function reaches(snapshot: Snapshot, one: string, other: string): boolean {
  const ends = [one, other];
  return (
    ends.every((name) => nodeOf(snapshot, name).life === 'runs') &&
    !snapshot.ways.some(({ from, to, isCut }) => isCut && ends.includes(from) && ends.includes(to))
  );
}

/** Returns the student's latest command that matches the pattern and has a reply. */
export function lastCommand({ commands }: Pick<Attempt, 'commands'>, pattern: RegExp): Exchange | undefined {
  return commands.findLast(({ line }) => pattern.test(line.trim()));
}

/** Returns the code of an error reply, such as `MOVED`, or null if the reply is not an error. */
export function errorCode({ reply }: Pick<Exchange, 'reply'>): string | null {
  return /^\(error\) (\S+)/.exec(reply)?.[1] ?? null;
}

/** Returns the node that a MOVED or ASK reply points to. */
export function redirectTarget({ reply }: Pick<Exchange, 'reply'>): string {
  return reply.slice(reply.lastIndexOf(':') + 1);
}
