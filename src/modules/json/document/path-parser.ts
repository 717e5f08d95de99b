/**
 * Parses RedisJSON's dialect of JSONPath, which differs from RFC 9535. Spaces may separate any two tokens.
 *
 *   path       = "$" selectors
 *   selectors  = [name | "*"] { (".." | ".") (name | "*") | [".." | "."] "[" bracket "]" }
 *   bracket    = [integer] ":" [integer] [":" [step]] | integer {"," integer} | string {"," string} | "*" | "?" filter
 *   filter     = condition { ("&&" | "||") condition }
 *   condition  = term [operator term] | "(" filter ")"
 *   term       = decimal | integer | string | ("@" | "$") selectors | "true" | "false" | "null"
 *
 * As in RedisJSON, a syntax error names the furthest position at which a rule failed, and the rules that failed there.
 */
import { viewOf } from '../../../base/bytes.js';
import { Slice } from '../../../base/slice.js';
import { type Filter, Operand, OPERATORS, type Path, type Selector, SYNTAX_ERROR_PREFIX, type Term } from './path.js';
import { BOOLEAN, DOUBLE, INT64, INTEGER, INTEGER_LIMIT, NULL, STRING } from './slots.js';

export const MAX_PATH_BYTES = 64 * 1024;
/** These three limits bound the recursion of the parser and of query.ts. */
export const MAX_SELECTORS = 256;
export const MAX_NESTED_FILTERS = 8;
export const MAX_PARENTHESES = 64;

/** How error messages name the rules, in the order in which they list them. */
const RULES = {
  end: 'EOI',
  name: '<string>',
  strings: "'<string>[,<string>,...]'",
  step: 'pos_number',
  integer: "'<number>'",
  slice: "['start:end:steps']",
  term: 'decimal, from_current, from_root, boolean_true, boolean_false, null',
  wildcard: "'*'",
  operator: 'ge, gt, le, lt, eq, ne, re',
  condition: 'single_filter',
  connective: 'and, or',
  descendants: "'..'",
  selectors: 'root',
} as const;
type Rule = keyof typeof RULES;

const NAME_PUNCTUATION = '#$%+-/:^_`~';
const WILDCARD: Selector = { kind: 'wildcard' };
const DESCENDANTS: Selector = { kind: 'descendants' };
const KEYWORDS = [
  ['true', BOOLEAN, 1],
  ['false', BOOLEAN, 0],
  ['null', NULL, 0],
] as const;

/** Parses a path of either dialect, given as a byte string. */
export function parsePath(text: string): Path {
  const isLegacy = !(text === '$' || text.startsWith('$.') || text.startsWith('$['));
  const normalized = !isLegacy ? text : text === '.' ? '$' : `${text.startsWith('.') ? '$' : '$.'}${text}`;
  const parser = new PathParser(normalized);
  const selectors = parser.path();
  return { text, isLegacy, normalized, selectors: selectors ?? [], error: selectors === null ? parser.error() : null };
}

export function invalidPath(error: string): Path {
  return { text: '', isLegacy: false, normalized: '', selectors: [], error };
}

function sliceOf(text: string, out = new Slice()): Slice {
  const bytes = Uint8Array.from(text, (char) => char.charCodeAt(0));
  return out.set(bytes, viewOf(bytes), 0, bytes.length);
}

function isDigit(char: string): boolean {
  return char >= '0' && char <= '9';
}

function isNameChar(char: string): boolean {
  const isLetter = (char >= 'a' && char <= 'z') || (char >= 'A' && char <= 'Z');
  return isLetter || isDigit(char) || (char !== '' && NAME_PUNCTUATION.includes(char));
}

function literal(type: number, number: number): Term & { kind: 'literal' } {
  const value = new Operand();
  value.type = type;
  value.number = number;
  return { kind: 'literal', value };
}

/** Each rule returns null if it fails. Only the rules for single tokens then restore the position. */
class PathParser {
  private p = 1;
  private failedAt = 0;
  private readonly failed = new Set<Rule>();
  private exceededLimit: string | null = null;
  /** The selectors that lead to the current position, including those before the enclosing filters. */
  private chainLength = 0;
  private filterDepth = 0;
  private parentheses = 0;

  constructor(private readonly text: string) {}

  path(): Selector[] | null {
    const selectors = this.selectors();
    if (this.exceededLimit !== null) return null;
    return this.skipSpaces() === this.text.length ? selectors : this.fail('end');
  }

  error(): string {
    if (this.exceededLimit !== null) return `ERR the path has more than ${this.exceededLimit}`;
    const { text, failedAt } = this;
    const rest = failedAt === text.length ? '<<<<----' : `---->>>> ${text.slice(failedAt)}`;
    const expected = (Object.keys(RULES) as Rule[]).filter((rule) => this.failed.has(rule)).map((rule) => RULES[rule]);
    const place = `${failedAt}, "${text.slice(0, failedAt)} ${rest}"`;
    return `${SYNTAX_ERROR_PREFIX} ${place}, expected one of the following: ${expected.join(', ')}.`;
  }

  private fail(rule: Rule, at = this.p): null {
    if (at > this.failedAt) this.failed.clear();
    if (at >= this.failedAt) this.failed.add(rule);
    this.failedAt = Math.max(at, this.failedAt);
    return null;
  }

  /** Replaces the failures at `start` with one of the enclosing rule. */
  private failAs(rule: Rule, start: number): null {
    if (this.failedAt === start) this.failed.clear();
    return this.fail(rule, start);
  }

  private exceeds(limit: string): null {
    this.exceededLimit ??= limit;
    return null;
  }

  private skipSpaces(): number {
    while (this.text[this.p] === ' ') this.p++;
    return this.p;
  }

  private accept(token: string): boolean {
    if (!this.text.startsWith(token, this.skipSpaces())) return false;
    this.p += token.length;
    return true;
  }

  // ── selectors ─────────────────────────────────────────────────────────────

  private selectors(): Selector[] {
    const selectors: Selector[] = [];
    const first = this.skipSpaces();
    for (;;) {
      const start = this.skipSpaces();
      const isRecursive = this.accept('..');
      if (!isRecursive) this.fail('descendants');
      const takesName = isRecursive || this.accept('.') || start === first;
      const selector = (takesName ? this.nameOrWildcard() : null) ?? (this.accept('[') ? this.bracket() : null);
      if (selector === null || this.exceededLimit !== null) {
        this.p = start;
        this.chainLength -= selectors.length;
        if (start === first) this.failAs('selectors', first);
        return selectors;
      }
      if (isRecursive) selectors.push(DESCENDANTS);
      selectors.push(selector);
      this.chainLength += isRecursive ? 2 : 1;
      if (this.chainLength > MAX_SELECTORS) this.exceeds(`${MAX_SELECTORS} selectors`);
    }
  }

  private nameOrWildcard(): Selector | null {
    const start = this.skipSpaces();
    while (isNameChar(this.text.charAt(this.p))) this.p++;
    if (this.p > start) return { kind: 'names', names: [sliceOf(this.text.slice(start, this.p))] };
    this.fail('name');
    return this.accept('*') ? WILDCARD : this.fail('wildcard');
  }

  private bracket(): Selector | null {
    const start = this.skipSpaces();
    const selector = this.slice(start) ?? this.indexes() ?? this.names() ?? this.wildcardOrFilter();
    return selector !== null && this.accept(']') ? selector : null;
  }

  private slice(at: number): Selector | null {
    const start = this.integer();
    if (!this.accept(':')) {
      this.p = at;
      return this.fail('slice');
    }
    const end = this.integer();
    const step = this.accept(':') ? this.step() : null;
    return { kind: 'slice', start: Number(start ?? 0), end: Number(end ?? Number.POSITIVE_INFINITY), step: step ?? 1 };
  }

  private step(): number | null {
    const first = this.text.charAt(this.skipSpaces());
    return isDigit(first) && first !== '0' ? Number(this.integer()) : this.fail('step');
  }

  private indexes(): Selector | null {
    const indexes = this.list(() => this.integer());
    return indexes.length === 0 ? null : { kind: 'indexes', indexes: indexes.map(Number) };
  }

  private names(): Selector | null {
    const names = this.list(() => this.string());
    return names.length === 0 ? this.fail('strings') : { kind: 'names', names: names.map((name) => sliceOf(name)) };
  }

  private list(item: () => string | null): string[] {
    const items: string[] = [];
    let end = this.p;
    for (let next = item(); next !== null; next = this.accept(',') ? item() : null) {
      items.push(next);
      end = this.p;
    }
    this.p = end;
    return items;
  }

  private wildcardOrFilter(): Selector | null {
    if (this.accept('*')) return WILDCARD;
    this.fail('wildcard');
    if (!this.accept('?')) return null;
    if (this.filterDepth === MAX_NESTED_FILTERS) return this.exceeds(`${MAX_NESTED_FILTERS} nested filters`);
    this.filterDepth++;
    const filter = this.filter();
    this.filterDepth--;
    return filter === null ? null : { kind: 'filter', filter };
  }

  // ── filters ───────────────────────────────────────────────────────────────

  private filter(): Filter | null {
    const groups: Filter[][] = [[]];
    for (;;) {
      const condition = this.condition();
      if (condition === null) return null;
      groups[groups.length - 1].push(condition);
      if (this.accept('||')) groups.push([]);
      else if (!this.accept('&&')) break;
    }
    this.fail('connective');
    const filters = groups.map((all): Filter => (all.length === 1 ? all[0] : { kind: 'and', filters: all }));
    return filters.length === 1 ? filters[0] : { kind: 'or', filters };
  }

  private condition(): Filter | null {
    const start = this.skipSpaces();
    if (this.accept('(')) {
      if (this.parentheses === MAX_PARENTHESES) return this.exceeds(`${MAX_PARENTHESES} nested parentheses`);
      this.parentheses++;
      const filter = this.filter();
      this.parentheses--;
      return filter !== null && this.accept(')') ? filter : null;
    }
    const left = this.term();
    if (left === null) return this.failAs('condition', start);
    const operator = OPERATORS.find((token) => this.accept(token));
    if (operator === undefined) {
      this.fail('operator');
      return { kind: 'exists', term: left };
    }
    const right = this.term();
    return right === null ? null : { kind: 'comparison', left, operator, right };
  }

  private term(): Term | null {
    const start = this.skipSpaces();
    if (this.accept('@')) return { kind: 'current', selectors: this.selectors() };
    if (this.accept('$')) return { kind: 'root', selectors: this.selectors() };
    const keyword = KEYWORDS.find(([word]) => this.accept(word));
    if (keyword !== undefined) return literal(keyword[1], keyword[2]);
    const text = this.string();
    if (text === null) return this.number() ?? this.failAs('term', start);
    const term = literal(STRING, 0);
    sliceOf(text, term.value.text);
    return term;
  }

  // ── tokens ────────────────────────────────────────────────────────────────

  private integer(): string | null {
    const { text } = this;
    const start = this.skipSpaces();
    let p = text[start] === '-' ? start + 1 : start;
    if (!isDigit(text.charAt(p))) return this.fail('integer');
    if (text[p++] !== '0') while (isDigit(text.charAt(p))) p++;
    this.p = p;
    return text.slice(start, p);
  }

  private number(): Term | null {
    const { text } = this;
    const start = this.p;
    if (this.integer() === null) return null;
    const hasFraction = text[this.p] === '.' && isDigit(text.charAt(this.p + 1));
    if (hasFraction) for (this.p++; isDigit(text.charAt(this.p)); ) this.p++;
    const digits = text.slice(start, this.p);
    const value = Number(digits);
    if (hasFraction || Math.abs(value) > 2 ** 63) return literal(DOUBLE, value);
    if (Math.abs(value) < INTEGER_LIMIT) return literal(INTEGER, value);
    const integer = BigInt(digits);
    const term = literal(integer === BigInt.asIntN(64, integer) ? INT64 : DOUBLE, value);
    term.value.integer = integer;
    return term;
  }

  /** A backslash escapes only itself and the enclosing quote. */
  private string(): string | null {
    const { text } = this;
    const quote = text[this.skipSpaces()];
    if (quote !== '"' && quote !== "'") return null;
    let value = '';
    for (let p = this.p + 1; p < text.length; p++) {
      if (text[p] === quote) {
        this.p = p + 1;
        return value;
      }
      if (text[p] === '\\' && text[++p] !== quote && text[p] !== '\\') break;
      value += text[p];
    }
    return null;
  }
}
