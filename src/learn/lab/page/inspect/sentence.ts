/**
 * Formats marks (a run's notable events) as sentences. State transitions and log lines are prefixed with the node's
 * name. Actions need no prefix, because their text already contains the name.
 */
import type { Mark, MarkKind } from '../../../playback/types.js';
import type { Capabilities } from '../../backend.js';
import { VISITOR, visitorTitle } from '../stage/clients.js';

/** The kinds of marks that are always shown. Log lines are optional. */
export const SHOWN_KINDS: readonly MarkKind[] = ['deed', 'refusal', 'turn', 'loss', 'typed', 'answer', 'decision'];

/** The maximum length of a reply in the event log. The node's console shows longer replies in full. */
const MAX_REPLY_LENGTH = 80;

export function sentenceOf({ kind, who, text }: Mark, exercise?: string): string {
  const sender = who === VISITOR ? visitorTitle(exercise) : who;
  if (kind === 'typed') return `${sender}> ${text}`;
  if (kind === 'decision') return `◆ ${sender}: ${text}`;
  if (kind === 'answer') return `${sender}: ${shortened(text)}`;
  return kind === 'deed' || kind === 'refusal' || who === null ? text : `${who} ${text}`;
}

/** Nodes that make the same transition within this time share one entry. */
const MERGE_MS = 1500;

/**
 * Merges the same transition of several nodes into the first of their marks: "7002, 7003 mark 7001 as PFAIL". The times
 * of a live cluster must match the logs of its nodes, so only the marks of one poll are merged there.
 */
export function merged(marks: readonly Mark[], { time }: Pick<Capabilities, 'time'>): Mark[] {
  const withinMs = time ? MERGE_MS : 0;
  const result: Mark[] = [];
  const groups = new Map<string, { at: number; first: Mark; names: Set<string | null> }>();
  for (const mark of marks) {
    const group = mark.kind === 'turn' ? groups.get(mark.text) : undefined;
    if (group && mark.atMs - group.first.atMs <= withinMs && !group.names.has(mark.who)) {
      group.names.add(mark.who);
      result[group.at] = { ...group.first, who: [...group.names].sort().join(', '), text: plural(mark.text) };
      continue;
    }
    if (mark.kind === 'turn') groups.set(mark.text, { at: result.length, first: mark, names: new Set([mark.who]) });
    result.push(mark);
  }
  return result;
}

function plural(predicate: string): string {
  return predicate
    .replace(/^is now a (replica|primary)/, 'each become a $1')
    .replace(/^is /, 'are ')
    .replace(/^((?:now )?\w+)s\b/, '$1');
}

function shortened(answer: string): string {
  const line = answer.trim().replace(/\s+/g, ' ');
  return line.length > MAX_REPLY_LENGTH ? `${line.slice(0, MAX_REPLY_LENGTH)}…` : line;
}
