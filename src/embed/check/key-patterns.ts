/**
 * Guesses which parts of keys are identifiers, so that findings can be grouped:
 *
 *   user:17:cart ─▶ user:*:cart       session:alice ─▶ session:*       task-meta-9f3a ─▶ task-meta-*
 *
 * A pattern matches its key as a glob. It has no spaces, quotes or control characters, so it fits in an accept rule.
 */
import { createHash } from 'node:crypto';
import type { Key } from './kinds.js';

const MAX_PATTERNS = 8;
const MAX_SEGMENTS = 6;
const WORDS = /^[\p{L}{}_./-]{0,24}$/u;
/** Random IDs also contain `-` and `_`, so the words after the first must be in lower case. */
const LEADING_WORDS = /^[{_/]?\p{L}{0,23}[{}_./-](?:\p{Ll}{3,12}[{}_./-]){0,3}/u;
/** A Base64 ID may have no digit, but it has more capitals than a name in camel case. */
const RANDOM_CASE = /^(?=.*[a-z])(?:[^A-Z]*[A-Z]){5}/;

export function patternsOf(keys: readonly Key[]): string[] {
  const patterns = new Set<string>();
  for (const { name } of keys) if (patterns.add(patternOf(name)).size > MAX_PATTERNS) return ['*'];
  return [...patterns].sort();
}

/** Like `patternsOf`, but a long list ends in a digest, so that different lists stay different. */
export function exactPatternsOf(keys: readonly Key[]): string[] {
  const patterns = [...new Set(keys.map(({ name }) => patternOf(name)))].sort();
  if (patterns.length <= MAX_PATTERNS) return patterns;
  return [...patterns.slice(0, 2), `+${createHash('sha1').update(patterns.join(' ')).digest('hex').slice(0, 8)}`];
}

/** The key without its identifiers, unless nothing else would remain. */
export function shapeOf(name: string): string {
  const shape = Buffer.from(name, 'latin1').toString().split(':').map(generalize).join(':');
  return /\p{L}/u.test(shape) ? shape : name;
}

function patternOf(name: string): string {
  const segments = Buffer.from(name, 'latin1').toString().split(':', MAX_SEGMENTS).map(generalize);
  const hasIdentifier = segments.some((segment) => segment.includes('*'));
  if (segments.length === MAX_SEGMENTS || (segments.length > 1 && !hasIdentifier)) segments[segments.length - 1] = '*';
  return segments.join(':') || '*';
}

export function isIdentifier(segment: string): boolean {
  return !WORDS.test(segment) || RANDOM_CASE.test(segment);
}

/** Only the first segment keeps its leading words. In a later one, they may be part of an ID or an email address. */
function generalize(segment: string, index: number): string {
  if (!isIdentifier(segment)) return segment;
  const start = (index === 0 ? LEADING_WORDS : /^\{/).exec(segment)?.[0] ?? '';
  return `${start}*${segment.endsWith('}') && start !== segment ? '}' : ''}`;
}
