/** Tells what only a first caller may get, such as a secret, from what just changes between calls, such as a count. */
import type { Difference, Pattern } from './pattern.js';
import { isFailure, isServerError } from './serial.js';

/** The prize of a caller whose successor gets an error or nothing. */
const SUCCESS = 'success';
const EMPTY = /^(missing|undefined|null|''|\[\]|\{ +\})$/;
const NUMBER = /(?<![\w#-])-?\d[\d.:,]*(?!\w)|\d{4}-\d\d-\d\dT?[\d:.+Z-]*/g;
/** A number in such a field names a thing. Any other number is taken for a quantity. */
const IDENTIFIER = /(^|[._])(id|no|number|code|ticket|seat|token|secret|location)$|[a-z](Id|ID|No|Number|Code)$/;
const REMOVAL_VERBS = 'del(?![a-z])|delete|remove|destroy|revoke|un(follow|like|subscribe)|(log|sign)[-_ ]?(out|off)';
/** "Read and delete" hands something out. */
const REMOVAL = new RegExp(`(?<![a-z]|(?<![a-z])and[-_ ])(${REMOVAL_VERBS})`, 'i');

/** The replies to a repeated logout look just like those to a code that is redeemed twice, so only a name can tell. */
export function isRemoval(name: string): boolean {
  return REMOVAL.test(name.replace(/(?<=[a-z])(?=[A-Z])/g, ' '));
}

/** True for a field such as `cached: true` or `source: 'cache'`. */
export function isCacheLabel({ field, actual, expected }: Difference): boolean {
  const label = /cache[^.]*$|\.hit$/i.test(field) ? /^(true|'hit')$/i : /^'(cached?|hit|redis)'$/i;
  return label.test(actual) || label.test(expected);
}

/**
 * Returns the parts of `result` that its action gets as the first caller, but not as the second. With `isStrict`, no
 * name of a field counts.
 */
export function prizesOf(result: unknown, first: Pattern, second: Pattern, isStrict: boolean): string[] {
  // A 5xx is a fault of its own, and not the refusal of a second caller.
  if (isFailure(result) || isFailure(first.sample) || isServerError(second.sample)) return [];
  const isLabel = (difference: Difference): boolean => !isStrict && isCacheLabel(difference);
  const changes = first.differences(result);
  const lost = new Set(changes.map(({ field }) => field));
  // A reply may also refuse in its own words, such as "busy", or leave the prize out.
  const isRefused = changes.some(
    (it) => ['', '.status'].includes(it.field) || (isNothing(it.actual) && !isNothing(it.expected) && !isLabel(it)),
  );
  if (isFailure(second.sample)) return isRefused ? [] : [SUCCESS];
  return first
    .differencesFrom(second)
    .filter((each) => !lost.has(each.field) && !EMPTY.test(each.actual) && !isLabel(each))
    .flatMap(({ field, actual, expected }) => {
      if (isNothing(expected) || (expected === '0' && (isStrict || !/remaining/i.test(field)))) return SUCCESS;
      // The second caller sees the time that the first one has stored, or one more element in a list.
      if (/^[*' ]+$/.test(expected) || (field.includes('[]') && countOf(expected) > countOf(actual))) return [];
      const isQuantity =
        field !== '' && !IDENTIFIER.test(field) && actual.replace(NUMBER, '') === expected.replace(NUMBER, '');
      return isQuantity && !isStrict ? [] : actual;
    });
}

function isNothing(text: string): boolean {
  return EMPTY.test(text) || text === 'false';
}

function countOf(values: string): number {
  return values.split(', ').length;
}
