/**
 * The rules of the option `accept`: `fault [command [key pattern]] [(outcome[: words])]`, such as
 * `lost-reply INCR visits:* (assertion: 2 !== 1)`. A rule has no command number, so it survives changes to the test.
 * The outcome and the words of the message keep an accepted failure from hiding another one at the same command.
 */
import { Glob } from '../base/glob.js';
import { isIdentifier } from '../embed/check/key-patterns.js';
import { describeValue, invalidOption } from '../embed/validate.js';
import { type Failure, OUTCOMES, outcomeOf, VARYING } from './causes.js';
import type { Thrown } from './driver.js';
import { PLAN_RULES } from './plan.js';
import { errorLines } from './report.js';

export interface AcceptRule {
  readonly text: string;
  readonly hasWords: boolean;
  matches(failure: Failure): boolean;
  /** A warning about a pair has no command, so only the rule's words count. */
  acceptsWarning(thrown: Thrown): boolean;
}

const RULE = /^([a-z-]+|\*)(?: +([\w.|-]+|\*)(?: +([^\s(]\S*))?)?(?: +\(([a-z-]+)(?:: *(.+))?\))?$/;
const MAX_OFFERED_LENGTH = 100;
/** node:assert and Jest begin with a line that is the same for all values. */
const GENERIC_HEADING = /^(Expected|The) .*:$|^expect\(/;
const CHANGED_LINE = /^[+-] (?!actual - expected|Expected +- \d|Received +\+ \d)/;
const PRINTED_VALUES = /!==|^E +(assert|\w+Error)|\b(expected|want|got)\b(?!.*:$)/i;
const SOURCE_LOCATION = /\S+\.\w+(:\d+)+:?/g;
/** What has a meaning in a string literal, or between a shell's double quotes. */
const UNSAFE = /['"`\\$%()]|!(?!=)/g;

export function parseRule(text: string): AcceptRule {
  const [, fault, name = '*', pattern = '*', outcome, message] = RULE.exec(text.trim()) ?? [];
  const isFault = fault === '*' || PLAN_RULES.faults.accepts([fault]);
  const words = message && wordsOf(message);
  if (!isFault || words === '' || (outcome !== undefined && !Object.hasOwn(OUTCOMES, outcome)))
    throw invalidOption(
      `Cannot accept ${describeValue(text)}. A rule looks like 'lost-reply INCR visits:* (assertion)'. ` +
        'The report offers one for each cause.',
    );
  const glob = new Glob(Buffer.from(pattern));
  const hasWordsOf = (thrown: Thrown): boolean =>
    words !== undefined &&
    (thrown.label === message ||
      [essenceOf(thrown), errorLines(thrown.error).join(' ')].some((each) =>
        ` ${wordsOf(each)} `.includes(` ${words} `),
      ));
  return {
    text,
    acceptsWarning: (thrown) => (outcome ?? 'assertion') === 'assertion' && hasWordsOf(thrown),
    hasWords: words !== undefined,
    matches: (failure) =>
      (fault === '*' || failure.fault === fault) &&
      (name === '*' || failure.command?.name === name.toLowerCase().replace('evalsha', 'eval')) &&
      (pattern === '*' || (failure.command?.keys ?? []).some((key) => glob.matches(key))) &&
      (outcome === undefined || outcomeOf(failure) === outcome) &&
      (words === undefined || hasWordsOf(failure.thrown)),
  };
}

export function labelOf(pair: string, outcome: string): string {
  return `${pair} ${outcome}`.replace(UNSAFE, ' ').replace(/\s+/g, ' ').trim();
}

export function ruleFor(failure: Failure): string {
  const { fault, command, thrown } = failure;
  if (thrown.label !== undefined) return `* (${outcomeOf(failure)}: ${thrown.label})`;
  const name = command && (/^[\w.|-]+$/.test(command.name) ? command.name.toUpperCase() : '*');
  const pattern = command?.key?.toString().split(':').map(generalize).join(':');
  const outcome = [outcomeOf(failure), offeredWords(failure)].filter(Boolean).join(': ');
  return [fault, name, pattern, `(${outcome})`].filter(Boolean).join(' ');
}

/** The message of a hang or a connection error describes the client and the timing, not the damage. */
function offeredWords(failure: Failure): string {
  if (['hang', 'stopped', 'connection'].includes(outcomeOf(failure))) return '';
  const words = `${wordsOf(essenceOf(failure.thrown))} `;
  return words.slice(0, Math.max(words.indexOf(' '), words.lastIndexOf(' ', MAX_OFFERED_LENGTH)));
}

/** Returns the part of a message that tells one failure from another. */
function essenceOf(thrown: Thrown): string {
  const lines = errorLines(thrown.error);
  if (thrown.kind === 'exit')
    return lines.find((line) => PRINTED_VALUES.test(line))?.replace(SOURCE_LOCATION, '') ?? '';
  const [first = '', ...rest] = lines;
  if (!GENERIC_HEADING.test(first)) return first;
  const changed = rest.filter((line) => CHANGED_LINE.test(line));
  return (changed.length > 0 ? changed : rest).join(' ');
}

function wordsOf(text: string): string {
  return text.replace(UNSAFE, ' ').replace(/\s+/g, ' ').replace(VARYING, '#').trim();
}

export function unusedRuleNote(rule: string): string {
  return `No failed case matches the rule '${rule}'.`;
}

/** An ID may be random. Quotes and spaces also count as part of one, so a rule is safe in source code and shells. */
function generalize(segment: string): string {
  return isIdentifier(segment) ? `${/^\{?(?:[a-z]{4,}[-_./])*/.exec(segment)![0]}*` : segment;
}
