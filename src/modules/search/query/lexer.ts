/** Splits a query into tokens, one at a time. Punctuation that has no meaning in the dialect is skipped. */
import type { Profile } from '../../../base/profiles.js';
import { closingQuote, skipAny, skipDecimal, skipDigits, SPACES } from '../../scanning.js';
import { type FieldType, findField, type IndexDefinition } from '../schema/definition.js';
import { SearchError } from '../search-error.js';
import { foldCase } from '../text/case.js';
import { removeEscapes, WORD_BYTES, wordEnd } from '../text/characters.js';
import type { StopWords } from '../text/stop-words.js';
import type { PatternNode } from './ast.js';

export interface QueryContext {
  readonly profile: Profile;
  readonly definition: IndexDefinition;
  readonly dialect: number;
  readonly params: ReadonlyMap<string, string> | null;
  readonly stopWords: StopWords;
  /** INORDER. */
  readonly inOrder: boolean;
}

/** A field as a query names it. */
export interface FieldName {
  readonly name: string;
  readonly offset: number;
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
  private readonly checksFields: boolean;
  /** The characters that start a phrase. */
  private readonly quotes: string;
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
    this.checksFields = !this.isLegacy && context.profile.searchChecksFields;
    this.quotes = this.isLegacy ? '' : context.profile.searchSingleQuotes ? `"'` : '"';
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
    const value = this.isParameter ? this.parameter(this.text) : this.text;
    this.advance();
    return value;
  }

  parameter(name: string): string {
    const value = this.context.params?.get(name);
    if (value === undefined) this.defer(`No such parameter \`${name}\``);
    else this.countBytes(value.length);
    return value ?? '';
  }

  takeField(token: Token = 'field'): FieldName {
    const { offset } = this;
    const name = removeEscapes(this.expect(token));
    if (this.checksFields && findField(this.context.definition, name) === undefined)
      throw new SearchError(`Unknown field at offset ${offset} near ${name}`);
    return { name, offset };
  }

  /** Call it after the field's clause, whose syntax errors come first. */
  checkType({ name, offset }: FieldName, type: FieldType): void {
    if (this.checksFields && findField(this.context.definition, name)?.type !== type)
      throw new SearchError(`Expected a ${type} field at offset ${offset} near ${name}`);
  }

  takeTerm(): string {
    if (!this.isTerm()) throw this.syntaxError();
    return this.takeValue();
  }

  /** The empty phrase, which also stands for an empty word. */
  isEmptyWord(): boolean {
    return this.token === 'phrase' && this.text === '';
  }

  takeTermOrEmpty(): string {
    return this.isEmptyWord() ? this.takeValue() : this.takeTerm();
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
    const isSingleQuoted = char === "'" ? !this.quotes.includes(char) : char === 'w' && query[at + 1] === "'";
    if (isSingleQuoted && !this.isLegacy && this.scanSingleQuoted(at)) return true;
    return this.scanOperand(at) || (PUNCTUATION.includes(char) && this.emit(char as Punctuation, at + 1, this.text));
  }

  /** Scans a word, number, parameter or phrase, with the stars around it. */
  private scanOperand(at: number): boolean {
    const { query } = this;
    const start = query[at] === '*' ? at + 1 : at;
    let token: Token;
    let end: number;
    let text: string;
    if (this.quotes.includes(query[start])) {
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
    const end = skipDecimal(this.query, start, signs, signs);
    return this.isLegacy || !this.context.profile.searchBareDecimalPoints ? end : this.barePointEnd(start, end);
  }

  /** Extends a number that ends at `end` to `.5` or `1.e3`. A point right after a word, as in `v1.5`, separates. */
  private barePointEnd(start: number, end: number): number {
    const { query } = this;
    const digits = skipAny(query, start, '+-', 1);
    const point = skipDigits(query, digits);
    const isLeading = point === digits;
    if (query[point] !== '.' || (isLeading && WORD_BYTES[query.charCodeAt(start - 1)] === 1)) return end;
    const fractionEnd = skipDigits(query, point + 1);
    const hasFraction = fractionEnd > point + 1;
    if (isLeading && !hasFraction) return end;
    const exponent = skipAny(query, fractionEnd + 1, '+-', 1);
    const last = skipDigits(query, exponent);
    if (query[fractionEnd]?.toLowerCase() === 'e' && last > exponent) return last;
    return hasFraction ? fractionEnd : end;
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
    if ('=<>!'.includes(this.query[skipAny(this.query, start + operator.length, SPACES)])) throw this.syntaxError();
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
