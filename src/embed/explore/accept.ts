/**
 * The rules of the option `accept`: `fault [command [key pattern]] [(outcome)]`, such as
 * `lost-reply INCR visits:* (assertion)`. A rule has no command number, so it survives changes to the test. The outcome
 * keeps an accepted connection error from hiding wrong data at the same command.
 */
import { Glob } from '../../base/glob.js';
import { isIdentifier } from '../check/key-patterns.js';
import { describeValue, invalidOption } from '../validate.js';
import { type Failure, OUTCOMES, outcomeOf } from './causes.js';
import { PLAN_RULES } from './plan.js';

export interface AcceptRule {
  readonly text: string;
  matches(failure: Failure): boolean;
}

const RULE = /^([a-z-]+|\*)(?: +([\w.|-]+|\*)(?: +([^\s(]\S*))?)?(?: +\(([a-z-]+)\))?$/;

export function parseRule(text: string): AcceptRule {
  const [, fault, name = '*', pattern = '*', outcome] = RULE.exec(text.trim()) ?? [];
  const isFault = fault === '*' || PLAN_RULES.faults.accepts([fault]);
  if (!isFault || (outcome !== undefined && !Object.hasOwn(OUTCOMES, outcome)))
    throw invalidOption(
      `Cannot accept ${describeValue(text)}. A rule looks like 'lost-reply INCR visits:* (assertion)'. ` +
        'The report offers one for each cause.',
    );
  const glob = new Glob(Buffer.from(pattern));
  return {
    text,
    matches: (failure) =>
      (fault === '*' || failure.fault === fault) &&
      (name === '*' || failure.command?.name === name.toLowerCase().replace('evalsha', 'eval')) &&
      (pattern === '*' || (failure.command?.keys ?? []).some((key) => glob.matches(key))) &&
      (outcome === undefined || outcomeOf(failure) === outcome),
  };
}

export function ruleFor(failure: Failure): string {
  const { fault, command } = failure;
  const name = command && (/^[\w.|-]+$/.test(command.name) ? command.name.toUpperCase() : '*');
  const pattern = command?.key?.toString().split(':').map(generalize).join(':');
  return [fault, name, pattern, `(${outcomeOf(failure)})`].filter(Boolean).join(' ');
}

/** An ID may be random. Quotes and spaces also count as part of one, so a rule is safe in source code and shells. */
function generalize(segment: string): string {
  return isIdentifier(segment) ? `${/^\{?(?:[a-z]{4,}[-_./])*/.exec(segment)![0]}*` : segment;
}
