/** Compiles the FILTER expression of VSIM into a test of an element's attributes. */
import { closingQuote, DIGITS, isInteger, LETTERS, oneLine, skipAny, SPACES, WORD_CHARACTERS } from '../../scanning.js';
import type { AttributeReader, Value } from './attributes.js';

export type Filter = (attributes: AttributeReader) => boolean;
type Term = () => Value;

export const MAX_FILTER_BYTES = 1 << 20;
/** Bounds the depth of the parser's and the filter's recursion. */
const MAX_OPERANDS = 1000;

function toNumber(value: Value): number {
  if (typeof value === 'number') return value;
  return typeof value === 'string' && !value.endsWith(' ') ? Number(value) || 0 : 0;
}

const isTrue = (value: Value): boolean => value !== 0 && value !== '' && value !== null;

function areEqual(a: Value, b: Value): boolean {
  if (a === null || b === null || (typeof a === 'string' && typeof b === 'string')) return a === b;
  return toNumber(a) === toNumber(b);
}

function isIn(item: Value, whole: Value): boolean {
  if (typeof whole === 'string') return typeof item === 'string' && whole.includes(item);
  return Array.isArray(whole) && whole.some((other) => areEqual(item, other));
}

/** C's `pow`, which is 1 in two cases in which JavaScript's is not a number. */
const power = (x: number, y: number): number => (x === 1 || (x === -1 && Math.abs(y) === Infinity) ? 1 : x ** y);

// biome-ignore format: a table
const OPERATORS: Readonly<Record<string, readonly [precedence: number, combine: (a: Term, b: Term) => Term]>> = {
  or:   [1, (a, b) => () => +(isTrue(a()) || isTrue(b()))],
  and:  [2, (a, b) => () => +(isTrue(a()) && isTrue(b()))],
  in:   [3, (a, b) => () => +isIn(a(), b())],
  '==': [3, (a, b) => () => +areEqual(a(), b())],
  '!=': [3, (a, b) => () => +!areEqual(a(), b())],
  '<':  [3, (a, b) => () => +(toNumber(a()) < toNumber(b()))],
  '<=': [3, (a, b) => () => +(toNumber(a()) <= toNumber(b()))],
  '>':  [3, (a, b) => () => +(toNumber(a()) > toNumber(b()))],
  '>=': [3, (a, b) => () => +(toNumber(a()) >= toNumber(b()))],
  '+':  [4, (a, b) => () => toNumber(a()) + toNumber(b())],
  '-':  [4, (a, b) => () => toNumber(a()) - toNumber(b())],
  '*':  [5, (a, b) => () => toNumber(a()) * toNumber(b())],
  '/':  [5, (a, b) => () => toNumber(a()) / toNumber(b())],
  '%':  [5, (a, b) => () => toNumber(a()) % toNumber(b())],
  '**': [6, (a, b) => () => power(toNumber(a()), toNumber(b()))],
};
const SYNONYMS: Readonly<Record<string, string>> = { '||': 'or', '&&': 'and' };

const OPERATOR = '** <= >= == != && || and or in - + * / % < >'.split(' ');
/** The characters of what looks like an operator or a keyword. */
const WORD = `${LETTERS}+-*%/!()<>=|&`;

class FilterError extends Error {}

/** Returns the text of an error as a string. */
export function compileFilter(text: string): Filter | string {
  try {
    return new Parser(text).filter();
  } catch (error) {
    if (error instanceof FilterError) return error.message;
    throw error;
  }
}

class Parser {
  private at = 0;
  private operandCount = 0;
  /** The fields that the expression names, and their values in the element that is being tested. */
  private readonly fields: string[] = [];
  private readonly values: Value[] = [];

  constructor(private readonly text: string) {}

  /** An element that lacks one of the fields never matches, even if the result does not depend on that field. */
  filter(): Filter {
    const { fields, values } = this;
    const term = this.expression(0);
    if (this.peek() !== '') throw this.unexpected();
    return (attributes) => {
      for (let i = 0; i < fields.length; i++) {
        const value = attributes.field(fields[i]);
        if (value === undefined) return false;
        values[i] = value;
      }
      return isTrue(term());
    };
  }

  /** Parses the operators that bind more tightly than `above`. Only `**` groups to the right. */
  private expression(above: number): Term {
    let term = this.operand();
    for (let token = this.take(...OPERATOR); token !== null; token = this.take(...OPERATOR)) {
      const [precedence, combine] = OPERATORS[SYNONYMS[token] ?? token];
      if (precedence <= above) {
        this.at -= token.length;
        break;
      }
      term = combine(term, this.expression(token === '**' ? precedence - 1 : precedence));
    }
    return term;
  }

  private operand(): Term {
    const { fields, values } = this;
    if (++this.operandCount > MAX_OPERANDS)
      throw new FilterError(`ERR FILTER expression has more than ${MAX_OPERANDS} operands`);
    if (this.take('!=') !== null) throw this.errorAt(0);
    if (this.take('not', '!') !== null) {
      const negated = this.operand();
      return () => +!isTrue(negated());
    }
    if (this.take('(') !== null) {
      const inner = this.expression(0);
      if (this.take(')') === null) throw this.unexpected();
      return inner;
    }
    if (this.take('.') !== null) {
      const name = this.takeTo(skipAny(this.text, this.at, `${WORD_CHARACTERS}-`));
      const index = fields.includes(name) ? fields.indexOf(name) : fields.push(name) - 1;
      return () => values[index];
    }
    if (this.takeNull()) return () => null;
    const value = this.take('[') === null ? this.literal() : this.list();
    if (value === undefined) throw this.unexpected();
    return () => value;
  }

  /** A backslash keeps a quote from ending a string, but stays in the string. */
  private literal(): Value | undefined {
    const first = this.peek();
    const { text, at } = this;
    const quoteAt = first === '"' || first === "'" ? closingQuote(text, at) : -1;
    if (quoteAt >= 0) return this.takeTo(quoteAt + 1).slice(1, -1);
    const isFraction = text.startsWith('-.', at);
    const start = isFraction ? at + 2 : skipAny(text, at, '-', 1);
    if (!isInteger(text.charAt(start))) return undefined;
    const digits = this.takeTo(skipAny(text, start, isFraction ? DIGITS : `${DIGITS}.eE`));
    if (Number.isNaN(Number(digits))) throw this.errorAt(this.at);
    return Number(digits);
  }

  private list(): Value {
    const items: Value[] = [];
    while (this.take(']') === null) {
      const item = this.literal();
      if (item === undefined || (this.peek() !== ']' && this.take(',') === null)) throw this.errorAt(this.at);
      items.push(item);
    }
    return items;
  }

  /** Skips white space. Returns the next character, or '' at the end. */
  private peek(): string {
    this.at = skipAny(this.text, this.at, SPACES);
    return this.text.charAt(this.at);
  }

  private take(...tokens: string[]): string | null {
    this.peek();
    const token = tokens.find((each) => this.text.startsWith(each, this.at));
    return token === undefined ? null : this.takeTo(this.at + token.length);
  }

  private takeTo(end: number): string {
    return this.text.slice(this.at, (this.at = end));
  }

  private takeNull(): boolean {
    this.peek();
    return skipAny(this.text, this.at, WORD_CHARACTERS) === this.at + 'null'.length && this.take('null') !== null;
  }

  /** Redis quotes what follows an unknown word, and the whole expression if a known token is in the wrong place. */
  private unexpected(): FilterError {
    if (this.take(...OPERATOR, 'not', ...DIGITS, ...`.'"[()!`) !== null || this.takeNull()) return this.errorAt(0);
    return this.errorAt(skipAny(this.text, this.at, WORD));
  }

  private errorAt(at: number): FilterError {
    const near = this.text.slice(at < this.text.length ? at : 0);
    return new FilterError(`ERR syntax error in FILTER expression near: ${oneLine(near)}`);
  }
}
