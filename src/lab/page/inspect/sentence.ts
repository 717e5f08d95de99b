/**
 * Formats marks (a run's notable events) as sentences. State transitions and log lines are prefixed with the node's
 * name. Actions need no prefix, because their text already contains the name.
 */
import type { Mark, MarkKind } from '../../../sim/playback/types.js';

/** The kinds of marks that are always shown. Log lines are optional. */
export const SHOWN_KINDS: readonly MarkKind[] = ['deed', 'refusal', 'turn', 'loss', 'typed', 'answer'];

/** The maximum length of a reply in the event log and the caption. The node's console shows longer replies in full. */
const MAX_REPLY_LENGTH = 80;

export function sentenceOf({ kind, who, text }: Mark): string {
  if (kind === 'typed') return `${who}> ${text}`;
  if (kind === 'answer') return `${who}: ${shortened(text)}`;
  return kind === 'deed' || kind === 'refusal' || who === null ? text : `${who} ${text}`;
}

function shortened(answer: string): string {
  const line = answer.trim().replace(/\s+/g, ' ');
  return line.length > MAX_REPLY_LENGTH ? `${line.slice(0, MAX_REPLY_LENGTH)}…` : line;
}
