/** Splits a query into tokens, one at a time. Punctuation that has no meaning in the dialect is skipped. */
import { closingQuote, skipAny, skipDecimal, SPACES } from '../../scanning.js';
import type { IndexDefinition } from '../schema/definition.js';
import { SearchError } from '../search-error.js';
import { foldCase } from '../text/case.js';
import { wordEnd } from '../text/characters.js';
import type { StopWords } from '../text/stop-words.js';
import type { PatternNode } from './ast.js';

export interface QueryContext {
  readonly definition: IndexDefinition;
  readonly dialect: number;
  readonly params: ReadonlyMap<string, string> | null;
  readonly stopWords: StopWords;
  /** INFIELDS. */
  readonly inFields?: readonly string[] | null;
}

type Punctuation = '(' | ')' | '{' | '}' | '[' | ']' | '|' | '-' | '~' | '*' | '%' | ':' | ';' | '"';

export type Token =
  | Punctuation
  | '=>'
  | 'word'
  | 'number'
  | 'field'
  | 'parameter'
  | 'pattern'
  | 'end'
  // Dialect 1 only
  | 'stop-word'
  // Later dialects only
  | 'phrase'
  | 'single-quoted'
  | 'comparison'
  | 'ismissing';

export const MAX_QUERY_BYTES = 8 * 1024 * 1024;
export const MAX_QUERY_TOKENS = 250_000;

const PUNCTUATION = '(){}[]|-~*%:;"';
const COMPARISONS = ['<=', '>=', '!=', '==', '<', '>'];

export class Lexer {
  /** Dialect 1. Dialects 2 to 4 share one grammar. */
  readonly isLegacy: boolean;
  token: Token = 'end';
  offset = 0;
  /** Without sigils and quotes, but with escapes. Punctuation leaves it unchanged, which error messages show. */
  text = '';
  operator = '';
  patternKind: PatternNode['kind'] = 'prefix';
  /** The token is a parameter, or a pattern around one. */
  isParameter = false;
  private at = 0;
  private tokenCount = 0;
  private unclosedQuotes = '';
  private bytes = 0;
  private deferredError: string | null = null;

  constructor(
    private readonly query: string,
    readonly context: QueryContext,
  ) {
    this.isLegacy = context.dialect === 1;
    this.countBytes(query.length);
    this.advance();
  }

  is(token: Token): boolean {
    return this.token === token;
  }

  /** True for a word, a number and, where the dialect has them, a parameter. */
  isTerm(): boolean {
    return this.token === 'word' || this.token === 'number' || (this.token === 'parameter' && !this.isLegacy);
  }

  accept(token: Token): boolean {
    if (this.token !== token) return false;
    this.advance();
    return true;
  }

  /** Consumes the token and returns its text. */
  expect(token: Token): string {
    const text = this.text;
    if (!this.accept(token)) throw this.syntaxError();
    return text;
  }

  /** Consumes any token, and returns its text or the value of its parameter. */
  takeValue(): string {
    let value = this.text;
    if (this.isParameter) {
      const parameter = this.context.params?.get(value);
      if (parameter === undefined) this.defer(`No such parameter \`${value}\``);
      value = parameter ?? '';
      this.countBytes(value.length);
    }
    this.advance();
    return value;
  }

  takeTerm(): string {
    if (!this.isTerm()) throw this.syntaxError();
    return this.takeValue();
  }

  syntaxError(): SearchError {
    return new SearchError(`Syntax error at offset ${this.offset} near ${this.text}`);
  }

  /** Records an error that is reported only if the rest of the query has no syntax error. */
  defer(message: string): void {
    this.deferredError ??= message;
  }

  finish(): void {
    if (this.token !== 'end') throw this.syntaxError();
    if (this.deferredError !== null) throw new SearchError(this.deferredError);
  }

  countToken(): void {
    if (++this.tokenCount > MAX_QUERY_TOKENS)
      throw new SearchError(`The query has more than ${MAX_QUERY_TOKENS} words and operators`);
  }

  advance(): void {
    this.countToken();
    this.isParameter = false;
    if (this.token === 'field' && !this.isLegacy && this.scanComparison()) return;
    for (; this.at < this.query.length; this.at++) if (this.scan(this.at)) return;
    this.token = 'end';
  }

  private countBytes(length: number): void {
    this.bytes += length;
    if (this.bytes > MAX_QUERY_BYTES)
      throw new SearchError(`The query with its parameters is longer than ${MAX_QUERY_BYTES} bytes`);
  }

  private scan(at: number): boolean {
    const { query } = this;
    const char = query[at];
    if (char === ' ') return false;
    if (char === '@') {
      const end = wordEnd(query, at + 1);
      return end > at + 1 && this.emit('field', end, query.slice(at + 1, end));
    }
    if (char === '=') return query[at + 1] === '>' && this.emit('=>', at + 2, query.slice(at + 1, at + 3));
    if (!this.isLegacy && (char === "'" || (char === 'w' && query[at + 1] === "'")) && this.scanSingleQuoted(at))
      return true;
    return this.scanOperand(at) || (PUNCTUATION.includes(char) && this.emit(char as Punctuation, at + 1, this.text));
  }

  /** Scans a word, number, parameter or phrase, with the stars around it. */
  private scanOperand(at: number): boolean {
    const { query } = this;
    const start = query[at] === '*' ? at + 1 : at;
    let token: Token;
    let end: number;
    let text: string;
    if (query[start] === '"' && !this.isLegacy) {
      token = 'phrase';
      end = this.quoteEnd(start);
      if (end === 0) return false;
      text = query.slice(start + 1, end - 1);
      if (text === '') return start === at && this.emit(token, end, text);
    } else if (query[start] === '$') {
      token = 'parameter';
      end = wordEnd(query, start + 1);
      if (end === start + 1 || (this.isLegacy && start > at)) return false;
      text = query.slice(start + 1, end);
      this.isParameter = true;
    } else {
      const numberEnd = this.numberEnd(start);
      end = Math.max(numberEnd, wordEnd(query, start));
      if (end === start) return false;
      text = query.slice(start, end);
      token = end === numberEnd ? 'number' : this.classify(text);
    }
    const isOpenEnded = query[end] === '*';
    if ((start === at && !isOpenEnded) || (this.isLegacy && this.isParameter)) return this.emit(token, end, text);
    this.patternKind = start === at ? 'prefix' : isOpenEnded ? 'infix' : 'suffix';
    return this.emit('pattern', isOpenEnded ? end + 1 : end, text);
  }

  private classify(word: string): Token {
    if (this.isLegacy) return this.context.stopWords.has(foldCase(word)) ? 'stop-word' : 'word';
    return word.length === 9 && word.toLowerCase() === 'ismissing' ? 'ismissing' : 'word';
  }

  private numberEnd(start: number): number {
    const code = this.query.charCodeAt(start);
    if (code > 0x39 && (code | 0x20) !== 0x69) return start; // not a sign, a digit or the i of inf
    const unsigned = skipAny(this.query, start, '+-', 1);
    const word = this.query.slice(unsigned, unsigned + 3);
    if ((this.isLegacy ? word : word.toLowerCase()) === 'inf') return unsigned + 3;
    const signs = this.isLegacy ? '-' : '+-';
    return skipDecimal(this.query, start, signs, signs);
  }

  private scanSingleQuoted(at: number): boolean {
    const quote = this.query[at] === 'w' ? at + 1 : at;
    const end = this.quoteEnd(quote);
    if (end === 0) return false;
    const text = this.query.slice(quote + 1, end - 1);
    if (quote === at) return this.emit(text === '' ? 'phrase' : 'single-quoted', end, text);
    this.patternKind = 'wildcard';
    this.at = quote + 1; // the offset in an error message
    this.isParameter = text[0] === '$';
    return this.emit('pattern', end, this.isParameter ? text.slice(1) : text);
  }

  /** Returns the index after the closing quote, or 0. A failed search is not repeated, to keep the time linear. */
  private quoteEnd(at: number): number {
    if (this.unclosedQuotes.includes(this.query[at])) return 0;
    const end = closingQuote(this.query, at) + 1;
    if (end === 0) this.unclosedQuotes += this.query[at];
    return end;
  }

  private scanComparison(): boolean {
    if (this.query[this.at] === ':') return false;
    const start = skipAny(this.query, this.at, SPACES);
    const operator = COMPARISONS.find((each) => this.query.startsWith(each, start));
    if (operator === undefined) return false;
    this.operator = operator;
    return this.emit('comparison', start + operator.length, this.text);
  }

  private emit(token: Token, end: number, text: string): true {
    this.token = token;
    this.text = text;
    this.offset = this.at;
    this.at = end;
    return true;
  }
}
