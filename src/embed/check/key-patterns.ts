/**
 * Guesses which parts of keys are identifiers, so that findings can be grouped:
 *
 *   user:17:cart ─▶ user:*:cart       session:alice ─▶ session:*       task-meta-9f3a ─▶ task-meta-*
 *
 * A pattern matches its key as a glob. It has no spaces, quotes or control characters, so it fits in an accept rule.
 */
import type { Key } from './kinds.js';

const MAX_PATTERNS = 8;
const MAX_SEGMENTS = 6;
const WORDS = /^[\p{L}{}_./-]{0,24}$/u;
const LEADING_WORDS = /^[\p{L}{}_./-]{0,23}[{}_./-]/u;

export function patternsOf(keys: readonly Key[]): string[] {
  const patterns = new Set<string>();
  for (const { name } of keys) if (patterns.add(patternOf(name)).size > MAX_PATTERNS) return ['*'];
  return [...patterns].sort();
}

function patternOf(name: string): string {
  const segments = Buffer.from(name, 'latin1').toString().split(':', MAX_SEGMENTS).map(generalize);
  const hasIdentifier = segments.some((segment) => segment.includes('*'));
  if (segments.length === MAX_SEGMENTS || (segments.length > 1 && !hasIdentifier)) segments[segments.length - 1] = '*';
  return segments.join(':') || '*';
}

function generalize(segment: string): string {
  if (WORDS.test(segment)) return segment;
  return `${LEADING_WORDS.exec(segment)?.[0] ?? ''}*${segment.endsWith('}') ? '}' : ''}`;
}
