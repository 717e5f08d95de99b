/**
 * Evaluates a path on a document. Names and indexes lead directly to their values; nothing else is visited.
 *
 * A short path can demand exponential work, such as `$..*..*..*` or `$[0,0][0,0][0,0]`. A query therefore has a budget
 * of steps in proportion to the size of the document. Steps are counted instead of time, so that a replica reaches the
 * same result as its primary.
 *
 * HOT path (benchmark: modules). Variables: `s` is the address of a slot, and `k` the index of the next selector.
 */
import { compareBytes } from '../../../base/bytes.js';
import type { Slice } from '../../../base/slice.js';
import type { JsonArrays } from './arrays.js';
import { Matches } from './matches.js';
import { type JsonObjects, NOT_FOUND } from './objects.js';
import { type Filter, MISSING, Operand, type Operator, type Selector, type Term } from './path.js';
import { MAX_PATTERN_BYTES, MAX_PROGRAM_SIZE, type RegexCache } from '../../regex-cache.js';
import { ARRAY, BOOLEAN, INT64, isContainer, isNumber, type JsonSlots, NULL, OBJECT, STRING } from './slots.js';
import type { JsonTrees } from './trees.js';

/** A query may take this many steps on any document, and STEPS_PER_SLOT more for each unit of its weight. */
export const BASE_STEPS = 4_000_000;
export const STEPS_PER_SLOT = 64;
/** Compiling one instruction of a regular expression takes about as long as this many steps. */
const STEPS_PER_INSTRUCTION = 32;

const TOO_COMPLEX = 'ERR the path needs too many steps for this document';
const REGEX_TOO_LARGE = `ERR the regular expression has more than ${MAX_PATTERN_BYTES} bytes or ${MAX_PROGRAM_SIZE} instructions`;

export class JsonQuery {
  readonly matches = new Matches();
  /** Why the last query was abandoned, or null. */
  error: string | null = null;
  private document = 0;
  private steps = 0;
  private hasFullBudget = false;
  /** The value of `$` in a filter. In RedisJSON, that is the value at which the enclosing path started. */
  private root = 0;
  /** The search stops when this many more matches have been found. */
  private wanted = 0;
  /** True while a term of a filter is evaluated. Its match goes to `termSlot` instead of `matches`. */
  private isInTerm = false;
  private termSlot = 0;
  private readonly left = new Operand();
  private readonly right = new Operand();

  constructor(
    private readonly slots: JsonSlots,
    private readonly arrays: JsonArrays,
    private readonly objects: JsonObjects,
    private readonly trees: JsonTrees,
    private readonly regexes: RegexCache | null,
  ) {}

  /** Fills `matches` with at most `limit` matches. Returns false if the query was abandoned. */
  run(document: number, selectors: readonly Selector[], limit: number): boolean {
    this.matches.clear();
    this.error = null;
    this.document = this.root = document;
    this.steps = BASE_STEPS;
    this.hasFullBudget = this.isInTerm = false;
    this.wanted = limit;
    try {
      this.visit(selectors, 0, document, 0, 0, 0);
    } finally {
      this.regexes?.endQuery();
    }
    return this.error === null;
  }

  /** Returns false if the query is abandoned. The document is measured only when the base budget runs out. */
  private spend(steps: number): boolean {
    this.steps -= steps;
    if (this.steps >= 0) return true;
    if (!this.hasFullBudget) this.steps += STEPS_PER_SLOT * this.trees.weight(this.document, Number.POSITIVE_INFINITY);
    this.hasFullBudget = true;
    return this.steps >= 0 || this.abandon(TOO_COMPLEX);
  }

  private abandon(error: string): false {
    this.error ??= error;
    this.hasFullBudget = true;
    this.steps = -1;
    return false;
  }

  /** Applies the selectors from `k` on to the value in `s`. Returns false to end the search. */
  private visit(path: readonly Selector[], k: number, s: number, parent: number, at: number, depth: number): boolean {
    if (!this.spend(1)) return false;
    if (k === path.length) {
      if (this.isInTerm) this.termSlot = s;
      else this.matches.add(s, parent, at, depth);
      return --this.wanted > 0;
    }
    const selector = path[k];
    const type = this.slots.type(s);
    switch (selector.kind) {
      case 'names':
        return type !== OBJECT || this.visitNames(path, k + 1, s, depth, selector.names);
      case 'indexes':
        return type !== ARRAY || this.visitIndexes(path, k + 1, s, depth, selector.indexes);
      case 'slice':
        return type !== ARRAY || this.visitSlice(path, k + 1, s, depth, selector);
      case 'wildcard':
        return !isContainer(type) || this.visitChildren(path, k + 1, s, depth, null);
      case 'descendants':
        if (!this.visit(path, k + 1, s, parent, at, depth)) return false;
        return !isContainer(type) || this.visitChildren(path, k, s, depth, null);
      case 'filter':
        // A filter tests the children of a container, but any other value itself.
        if (isContainer(type)) return this.visitChildren(path, k + 1, s, depth, selector.filter);
        return !this.test(selector.filter, s) || this.visit(path, k + 1, s, parent, at, depth);
    }
  }

  private visitNames(path: readonly Selector[], k: number, s: number, depth: number, names: readonly Slice[]): boolean {
    const { objects } = this;
    for (let i = 0; i < names.length; i++) {
      if (!this.spend(1 + (names[i].len >>> 3))) return false;
      const m = objects.find(s, names[i]);
      if (m !== NOT_FOUND && !this.visit(path, k, objects.valueAt(s, m), s, m, depth + 1)) return false;
    }
    return true;
  }

  private visitIndexes(
    path: readonly Selector[],
    k: number,
    s: number,
    depth: number,
    list: readonly number[],
  ): boolean {
    const length = this.arrays.length(s);
    if (!this.spend(list.length)) return false;
    for (let n = 0; n < list.length; n++) {
      const i = clamp(list[n], length);
      if (i < length && !this.visit(path, k, this.arrays.at(s, i), s, i, depth + 1)) return false;
    }
    return true;
  }

  private visitSlice(
    path: readonly Selector[],
    k: number,
    s: number,
    depth: number,
    { start, end, step }: Selector & { kind: 'slice' },
  ): boolean {
    const length = this.arrays.length(s);
    for (let i = clamp(start, length), stop = clamp(end, length); i < stop; i += step) {
      if (!this.visit(path, k, this.arrays.at(s, i), s, i, depth + 1)) return false;
    }
    return true;
  }

  private visitChildren(
    path: readonly Selector[],
    k: number,
    s: number,
    depth: number,
    filter: Filter | null,
  ): boolean {
    const { arrays, objects } = this;
    const isObject = this.slots.type(s) === OBJECT;
    const count = isObject ? objects.size(s) : arrays.length(s);
    for (let i = 0; i < count && this.error === null; i++) {
      const child = isObject ? objects.valueAt(s, i) : arrays.at(s, i);
      if ((filter === null || this.test(filter, child)) && !this.visit(path, k, child, s, i, depth + 1)) return false;
    }
    return true;
  }

  // ── filters ───────────────────────────────────────────────────────────────

  private test(filter: Filter, s: number): boolean {
    if (!this.spend(1)) return false;
    switch (filter.kind) {
      case 'or':
        for (const part of filter.filters) if (this.test(part, s)) return true;
        return false;
      case 'and':
        for (const part of filter.filters) if (!this.test(part, s)) return false;
        return true;
      case 'exists':
        return filter.term.kind === 'literal' || this.resolve(filter.term, s) !== 0;
      case 'comparison': {
        // Resolving a term can evaluate other comparisons, so the shared operands are loaded afterwards.
        const left = this.resolve(filter.left, s);
        const right = this.resolve(filter.right, s);
        const { operator } = filter;
        return this.holds(
          this.load(filter.left, left, this.left),
          operator,
          this.load(filter.right, right, this.right),
        );
      }
    }
  }

  /** The slot of the only match of a term, or 0. */
  private resolve(term: Term, current: number): number {
    if (term.kind === 'literal') return 0;
    const { root, wanted, isInTerm, termSlot } = this;
    if (term.kind === 'current') this.root = current;
    this.wanted = 2;
    this.isInTerm = true;
    this.visit(term.selectors, 0, this.root, 0, 0, 0);
    const slot = this.wanted === 1 ? this.termSlot : 0;
    this.root = root;
    this.wanted = wanted;
    this.isInTerm = isInTerm;
    this.termSlot = termSlot;
    return slot;
  }

  private load(term: Term, s: number, operand: Operand): Operand {
    if (term.kind === 'literal') return term.value;
    const { slots } = this;
    const type = s === 0 ? MISSING : slots.type(s);
    operand.type = type;
    operand.slot = s;
    if (type === STRING) slots.string(s, operand.text);
    else if (type === BOOLEAN) operand.number = slots.boolean(s) ? 1 : 0;
    else if (isNumber(type)) operand.number = slots.number(s);
    if (type === INT64) operand.integer = slots.bigInteger(s);
    return operand;
  }

  private holds(left: Operand, operator: Operator, right: Operand): boolean {
    switch (operator) {
      case '==':
        return this.equals(left, right);
      case '!=':
        return !this.equals(left, right);
      case '<':
        return this.compare(left, right) < 0;
      case '<=':
        return this.compare(left, right) <= 0;
      case '>':
        return this.compare(left, right) > 0;
      case '>=':
        return this.compare(left, right) >= 0;
      case '=~':
        return left.type === STRING && right.type === STRING && this.search(left.text, right.text);
    }
  }

  private equals(left: Operand, right: Operand): boolean {
    if (!isContainer(left.type) || left.type !== right.type) return this.compare(left, right) === 0;
    this.trees.compared = 0;
    const isEqual = this.trees.equals(left.slot, right.slot, false);
    return this.spend(this.trees.compared) && isEqual;
  }

  /** Negative, zero or positive, or NaN if the operands have no order. */
  private compare(left: Operand, right: Operand): number {
    const { type } = left;
    if (type === INT64 && right.type === INT64) return Number(left.integer - right.integer);
    if (isNumber(type) && isNumber(right.type)) return left.number - right.number;
    if (type !== right.type) return Number.NaN;
    if (type === BOOLEAN) return left.number - right.number;
    if (type !== STRING) return type === NULL ? 0 : Number.NaN;
    const a = left.text;
    const b = right.text;
    this.spend(Math.min(a.len, b.len) >>> 3);
    return compareBytes(a.u8, a.off, a.len, b.u8, b.off, b.len);
  }

  /** An invalid pattern matches nothing. */
  private search(text: Slice, pattern: Slice): boolean {
    if (this.regexes === null) return this.abandon('ERR regular expressions are not available in a simulation');
    if (pattern.len > MAX_PATTERN_BYTES) return this.abandon(REGEX_TOO_LARGE);
    const regex = this.regexes.get(pattern);
    const size = regex === null ? 0 : regex.programSize();
    if (size > MAX_PROGRAM_SIZE) return this.abandon(REGEX_TOO_LARGE);
    // A pattern is charged even if an earlier query compiled it, because a replica has another cache.
    if (!this.regexes.wasHeld && !this.spend(pattern.len + size * STEPS_PER_INSTRUCTION)) return false;
    if (!this.spend((pattern.len >>> 3) + Math.ceil((text.len * size) / 64))) return false;
    return regex !== null && this.regexes.search(regex, text);
  }
}

/** Converts an index that may count from the end. An index before the first element means the first element. */
function clamp(index: number, length: number): number {
  return (index < 0 ? Math.max(0, length + index) : Math.min(index, length)) | 0;
}
