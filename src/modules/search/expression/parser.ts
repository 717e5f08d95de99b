/** Parses the expressions of APPLY and FILTER. */
import type { Profile } from '../../../base/profiles.js';
import { closingQuote, LETTERS, skipAny, skipDecimal, WORD_CHARACTERS } from '../../scanning.js';
import { SearchError } from '../search-error.js';
import { removeEscapes, wordEnd } from '../text/characters.js';
import { FUNCTIONS } from './functions.js';
import type { Value } from './value.js';

export type Expression =
  | { kind: 'constant'; value: Value }
  | { kind: 'property'; name: string }
  | { kind: 'not'; operand: Expression }
  | { kind: 'call'; name: string; args: Expression[] }
  /** Operators applied from left to right. A list, unlike a tree, keeps a long `a || b || …` off the stack. */
  | { kind: 'chain'; first: Expression; rest: [Operator, Expression][] };

/** As in the real module, `&&` binds no tighter than `||`. The profile can raise `^` to `POWER_PRECEDENCE`. */
// biome-ignore format: a table
const PRECEDENCE = {
  '||': 1, '&&': 1,
  '==': 2, '!=': 2, '<': 2, '<=': 2, '>': 2, '>=': 2,
  '+': 3, '-': 3,
  '*': 4, '/': 4, '%': 4, '^': 4,
} as const;
export type Operator = keyof typeof PRECEDENCE;
const POWER_PRECEDENCE = 5;

export const MAX_EXPRESSION_BYTES = 256 * 1024;
export const MAX_EXPRESSION_DEPTH = 256;

const PUNCTUATION = '|| && == != <= >= - + * / % ^ < > ! ( ) ,'.split(' ');

export function parseExpression(source: string, profile: Profile): Expression {
  if (source.length > MAX_EXPRESSION_BYTES)
    throw new SearchError(`The expression is longer than ${MAX_EXPRESSION_BYTES} bytes`);
  const parser = new Parser(source, profile);
  const expression = parser.expression(0, 0);
  parser.expect('end');
  return expression;
}

class Parser {
  /** An operator, a bracket, or one of number, symbol, string, property and end. */
  private token = 'end';
  private text = '';
  private offset = 0;
  private at = 0;

  constructor(
    private readonly source: string,
    private readonly profile: Profile,
  ) {
    this.advance();
  }

  /** Reads the operators that bind tighter than `precedence`. */
  expression(precedence: number, depth: number): Expression {
    if (depth > MAX_EXPRESSION_DEPTH)
      throw new SearchError(`The expression is nested more than ${MAX_EXPRESSION_DEPTH} levels deep`);
    const first = this.operand(depth + 1);
    const rest: [Operator, Expression][] = [];
    for (let level = this.precedence(); level > precedence; level = this.precedence()) {
      const operator = this.token as Operator;
      this.advance();
      // The exponent takes further powers, so `2^3^2` is `2^(3^2)`.
      rest.push([operator, this.expression(level === POWER_PRECEDENCE ? level - 1 : level, depth + 1)]);
    }
    return rest.length === 0 ? first : { kind: 'chain', first, rest };
  }

  expect(token: string): void {
    if (!this.accept(token)) throw this.syntaxError();
  }

  private precedence(): number {
    if (this.token === '^' && this.profile.searchPowerFirst) return POWER_PRECEDENCE;
    return PRECEDENCE[this.token as Operator] ?? 0;
  }

  private operand(depth: number): Expression {
    const { text } = this;
    if (this.token === 'number' || this.token === '-') return { kind: 'constant', value: this.number() };
    if (this.accept('string')) return { kind: 'constant', value: removeEscapes(text) };
    if (this.accept('property')) return { kind: 'property', name: removeEscapes(text) };
    if (this.accept('!')) return { kind: 'not', operand: this.expression(PRECEDENCE['&&'], depth) };
    if (this.accept('symbol')) return this.symbol(text, depth);
    this.expect('(');
    const inner = this.expression(0, depth);
    this.expect(')');
    return inner;
  }

  private number(): number {
    let sign = 1;
    while (this.accept('-')) sign = -sign;
    const { text } = this;
    this.expect('number');
    return sign * Number(text);
  }

  private symbol(text: string, depth: number): Expression {
    if (!this.accept('(')) {
      if (text === 'NULL') return { kind: 'constant', value: null };
      if (this.token === 'symbol' && this.profile.searchAggregateErrors) throw this.syntaxError();
      throw new SearchError(`Unknown symbol '${text}'`);
    }
    const args = this.token === ')' || this.token === ',' ? [] : [this.expression(0, depth)];
    while (this.accept(',')) args.push(this.expression(0, depth));
    this.expect(')');
    const name = text.toLowerCase();
    if (!FUNCTIONS.has(name)) throw new SearchError(`Unknown function name '${text}'`);
    return { kind: 'call', name, args };
  }

  private syntaxError(): SearchError {
    return new SearchError(`Syntax error at offset ${this.offset} near '${this.text}'`);
  }

  private accept(token: string): boolean {
    if (this.token !== token) return false;
    this.advance();
    return true;
  }

  /** Skips the characters that start no token. */
  private advance(): void {
    const { source } = this;
    for (let at = this.at; at < source.length; at++) {
      const nameEnd = source[at] === '@' ? wordEnd(source, at + 1) : 0;
      if (nameEnd > at + 1) return this.emit('property', at, nameEnd, source.slice(at + 1, nameEnd));
      if (source[at] === '"' || source[at] === "'") {
        const end = closingQuote(source, at);
        if (end < 0) return this.emit('unclosed', at, source.length, source.slice(at + 1));
        return this.emit('string', at, end + 1, source.slice(at + 1, end));
      }
      const isSymbol = LETTERS.includes(source[at]);
      const end = isSymbol ? skipAny(source, at, WORD_CHARACTERS) : skipDecimal(source, at, '-', '+-');
      if (end > at) return this.emit(isSymbol ? 'symbol' : 'number', at, end, source.slice(at, end));
      const mark = PUNCTUATION.find((each) => source.startsWith(each, at));
      if (mark !== undefined) return this.emit(mark, at, at + mark.length, this.text);
    }
    this.token = 'end';
  }

  private emit(token: string, start: number, end: number, text: string): void {
    this.token = token;
    this.offset = start;
    this.at = end;
    this.text = text;
  }
}
