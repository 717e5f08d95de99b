/** Turns an expression into a function of a row. */
import type { Profile } from '../../../base/profiles.js';
import { SearchError } from '../search-error.js';
import { checkArgumentCount, FUNCTIONS } from './functions.js';
import type { Expression, Operator } from './parser.js';
import {
  areEqual,
  compareValues,
  type Environment,
  isTrue,
  operandOf,
  type Row,
  sizeOf,
  toNumber,
  type Value,
} from './value.js';

/** Throws a `SearchError` if the row lacks a property or a value has the wrong type. */
export type Evaluator = (row: Row) => Value;

export interface Bindings {
  readonly environment: Environment;
  /** Whether a call with a wrong number of arguments is refused now, instead of when it is evaluated. */
  readonly checksCalls: boolean;
  /** Throws if there is no such property. */
  columnOf(name: string): number;
  /** The column with the query terms that the document matched, or undefined if the rows are not documents. */
  matchedTermsColumn(): number | undefined;
}

const OPERATIONS: Record<Exclude<Operator, '&&' | '||'>, (a: Value, b: Value) => number> = {
  '==': (a, b) => Number(areEqual(a, b)),
  '!=': (a, b) => Number(!areEqual(a, b)),
  '<': (a, b) => Number(compareValues(a, b, true) < 0),
  '<=': (a, b) => Number(compareValues(a, b, true) <= 0),
  '>': (a, b) => Number(compareValues(a, b, true) > 0),
  '>=': (a, b) => Number(compareValues(a, b, true) >= 0),
  '+': (a, b) => numberOf(a) + numberOf(b),
  '-': (a, b) => numberOf(a) - numberOf(b),
  '*': (a, b) => numberOf(a) * numberOf(b),
  '/': (a, b) => numberOf(a) / (numberOf(b) || Number.NaN),
  '%': (a, b) => Math.trunc(numberOf(a)) % Math.trunc(numberOf(b)),
  '^': (a, b) => power(numberOf(a), numberOf(b)),
};

const FLOAT_DIVISIONS: Partial<typeof OPERATIONS> = {
  '/': (a, b) => numberOf(a) / numberOf(b),
  '%': (a, b) => numberOf(a) % numberOf(b),
};

export function compileExpression(expression: Expression, bindings: Bindings): Evaluator {
  const { profile } = bindings.environment;
  switch (expression.kind) {
    case 'constant':
      return () => expression.value;
    case 'property':
      return compileProperty(expression.name, bindings);
    case 'not': {
      const operand = compileExpression(expression.operand, bindings);
      return (row) => Number(!isTrue(operand(row)));
    }
    case 'call':
      return compileCall(expression.name, expression.args, bindings);
    case 'chain': {
      const first = compileExpression(expression.first, bindings);
      const links = expression.rest.map(([operator, right]) =>
        link(operator, compileExpression(right, bindings), profile),
      );
      if (links.length === 1) return (row) => links[0](first(row), row);
      return (row) => {
        let value = first(row);
        for (const apply of links) value = apply(value, row);
        return value;
      };
    }
    default:
      return expression satisfies never;
  }
}

function compileProperty(name: string, bindings: Bindings): Evaluator {
  const column = bindings.columnOf(name);
  return (row) => {
    const value = row[column];
    if (value === undefined) throw new SearchError(`${name}: has no value, consider using EXISTS if applicable`);
    const operand = operandOf(value);
    if (typeof operand === 'string') bindings.environment.scan(operand.length);
    return value;
  };
}

function link(operator: Operator, right: Evaluator, profile: Profile): (left: Value, row: Row) => number {
  if (operator === '&&') return (left, row) => Number(isTrue(left) && isTrue(right(row)));
  if (operator === '||') return (left, row) => Number(isTrue(left) || isTrue(right(row)));
  const operation = (profile.searchFloatDivision && FLOAT_DIVISIONS[operator]) || OPERATIONS[operator];
  return (left, row) => operation(operandOf(left), operandOf(right(row)));
}

function compileCall(name: string, args: readonly Expression[], bindings: Bindings): Evaluator {
  if (bindings.checksCalls) checkArgumentCount(name, args.length);
  if (name === 'exists' && args.length === 1 && args[0].kind === 'property') {
    const column = bindings.columnOf(args[0].name);
    return (row) => Number(row[column] !== undefined);
  }
  const evaluators = args.map((argument) => compileExpression(argument, bindings));
  if (name === 'case' && args.length === 3) {
    const [condition, ifTrue, ifFalse] = evaluators;
    return (row) => (isTrue(condition(row)) ? ifTrue(row) : ifFalse(row));
  }
  if (name === 'matched_terms') {
    const column = bindings.matchedTermsColumn();
    evaluators.unshift((row) => (column === undefined ? null : (row[column] ?? null)));
  }
  const call = FUNCTIONS.get(name)!;
  const { environment } = bindings;
  return (row) => {
    const values: Value[] = new Array(evaluators.length);
    for (let i = 0; i < values.length; i++) values[i] = operandOf(evaluators[i](row));
    const result = call(values, environment);
    environment.reserve(sizeOf(result));
    return result;
  };
}

function numberOf(value: Value): number {
  const number = toNumber(value);
  if (number === undefined) throw new SearchError('Could not convert value to a number');
  return number;
}

/** In C, unlike JavaScript, every power of 1 is 1. */
const power = (base: number, exponent: number): number => (base === 1 ? 1 : base ** exponent);
