/**
 * Checks for the options and arguments of the embedded API.
 *
 * Values may come from another realm, such as a Jest test file, so no check uses `instanceof`.
 */
import { inspect, types } from 'node:util';
import { nearest } from '../node/config/file/nearest.js';
import { SextetError } from './error.js';

export interface Rule {
  /** Completes the sentence "… must be". */
  readonly expected: string;
  accepts(value: unknown): boolean;
}

/** One rule for each option. The compiler reports an option that has no rule. */
export type Rules<Options> = { readonly [Name in keyof Options]-?: Rule };

export function rule(expected: string, accepts: (value: unknown) => boolean): Rule {
  return { expected, accepts };
}

export function integer(min: number, max: number): Rule {
  return rule(
    `an integer from ${min} to ${max}`,
    (value) => typeof value === 'number' && Number.isInteger(value) && min <= value && value <= max,
  );
}

export function oneOf(...choices: readonly string[]): Rule {
  const quoted = choices.map((choice) => `'${choice}'`);
  const expected = [quoted.slice(0, -1).join(', '), quoted.at(-1)].filter(Boolean).join(' or ');
  return rule(expected, (value) => choices.includes(value as string));
}

export function either(first: Rule, second: Rule): Rule {
  return rule(`${first.expected}, or ${second.expected}`, (value) => first.accepts(value) || second.accepts(value));
}

export function arrayOf(element: Rule): Rule {
  return rule(
    `an array in which each element is ${element.expected}`,
    (value) => Array.isArray(value) && [...value].every((each) => element.accepts(each)),
  );
}

export const BOOLEAN = rule('true or false', (value) => typeof value === 'boolean');
export const TEXT = rule('a non-empty string', (value) => typeof value === 'string' && value !== '');
export const FUNCTION = rule('a function', (value) => typeof value === 'function');
export const OBJECT = rule('a plain object', isPlainObject);
export const DURATION = rule(
  'a non-negative number of milliseconds',
  (value) => typeof value === 'number' && value >= 0 && value <= Number.MAX_SAFE_INTEGER,
);
export const KEY = rule('a string or a Buffer', (value) => typeof value === 'string' || types.isUint8Array(value));
/** A value that can be sent as one argument of a command. */
export const SCALAR = rule(
  'a string, a number or a Buffer',
  (value) => KEY.accepts(value) || typeof value === 'bigint' || (typeof value === 'number' && !Number.isNaN(value)),
);

export function isPlainObject(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

export function describeValue(value: unknown): string {
  return inspect(value, { depth: 1, maxArrayLength: 5, maxStringLength: 40, breakLength: Number.POSITIVE_INFINITY });
}

/** `subject` starts the error message, as in "The argument of advance()". */
export function checkArgument(subject: string, value: unknown, { accepts, expected }: Rule): void {
  if (!accepts(value))
    throw new SextetError('INVALID_ARGUMENT', `${subject} must be ${expected}, not ${describeValue(value)}`);
}

/** Throws for an unknown option or an invalid value. An option that is `undefined` counts as absent. */
export function checkOptions<Options>(method: string, options: Options, rules: Rules<Options>): void {
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    throw invalidOption(`The options of ${method}() must be an object, not ${describeValue(options)}`);
  const names = Object.keys(rules);
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined) continue;
    if (!names.includes(name)) {
      const similar = nearest(name, names);
      const advice = similar === null ? `Use one of: ${names.join(', ')}` : `Did you mean '${similar}'?`;
      throw invalidOption(`${method}() has no option '${name}'. ${advice}`);
    }
    const { accepts, expected } = rules[name as keyof Options];
    if (!accepts(value))
      throw invalidOption(`The option '${name}' of ${method}() must be ${expected}, not ${describeValue(value)}`);
  }
}

export function invalidOption(message: string): SextetError {
  return new SextetError('INVALID_OPTION', message);
}
