/** A rule that accepts known findings: `kind [command [key pattern…]]`, such as `cross-slot MGET user:*`. */
import { Glob } from '../../base/glob.js';
import { describeValue, invalidOption } from '../validate.js';
import { KINDS, type Occurrence } from './kinds.js';

export type AcceptRule = (occurrence: Occurrence) => boolean;

export function parseAcceptRule(text: string): AcceptRule {
  const [kind = '', command, ...patterns] = text.trim().split(/\s+/);
  if (!Object.hasOwn(KINDS, kind))
    throw invalidOption(
      `Cannot accept ${describeValue(text)}. A rule looks like 'cross-slot MGET user:*', and starts with one of ` +
        `${Object.keys(KINDS).join(', ')}.`,
    );
  const takesAnyKey = patterns.length === 0 || patterns.includes('*'); // as a glob, * does not match an empty key
  const globs = patterns.map((pattern) => new Glob(Buffer.from(pattern)));
  return (found) =>
    found.kind === kind &&
    (command === undefined || command.toUpperCase() === found.command) &&
    (takesAnyKey || found.keys.every(({ name }) => globs.some((glob) => glob.matches(Buffer.from(name, 'latin1')))));
}
