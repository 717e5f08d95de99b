/**
 * Marks as sentences. A turn or a line of a log begins with the node that it is of; a deed says by itself whom it
 * concerns.
 */
import type { Mark, MarkKind } from '../../../sim/playback/terms.js';

/** Kinds that are told to everybody; lines of logs only to who wants them. */
export const TOLD: readonly MarkKind[] = ['deed', 'refusal', 'turn', 'loss', 'typed', 'answer'];

/** Letters of an answer that are told; the console of the node has all of it. */
const LONGEST_ANSWER = 80;

export function sentenceOf({ kind, who, text }: Mark): string {
  if (kind === 'typed') return `${who}> ${text}`;
  if (kind === 'answer') return `${who}: ${shortened(text)}`;
  return kind === 'deed' || kind === 'refusal' || who === null ? text : `${who} ${text}`;
}

function shortened(answer: string): string {
  const line = answer.trim().replace(/\s+/g, ' ');
  return line.length > LONGEST_ANSWER ? `${line.slice(0, LONGEST_ANSWER)}…` : line;
}
