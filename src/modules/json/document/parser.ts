/**
 * Parses JSON text into the arena.
 *
 * The elements of the open containers wait on a stack, so that each container is allocated once, at its final size.
 * Until the end, the destination slot `s` serves as the place where a container is built.
 *
 * HOT path (benchmark: modules). A method that returns false has set the scanner's `error`.
 */
import { Slice } from '../../../base/slice.js';
import type { JsonArrays } from './arrays.js';
import { type FloatType, narrow, roundTo } from './float-types.js';
import { type JsonObjects, MAX_UNINDEXED } from './objects.js';
import { END, EOF_IN_VALUE, isDigit, JsonScanner, MINUS, QUOTE } from './scanner.js';
import { SlotStack } from './slot-stack.js';
import { ARRAY, BOOLEAN, isNumber, type JsonSlots, MAX_DEPTH, NULL, OBJECT, taggedWord } from './slots.js';
import type { JsonTrees } from './trees.js';
import { isUtf8 } from './utf8.js';

export const NOT_UTF8 = "Couldn't parse as UTF-8 string";
export const TOO_DEEP = 'recursion limit exceeded';

/**
 * - `value`: a value to store. As in RedisJSON, text after the first value is ignored.
 * - `operand`: a number, string or value to search for. Text after it is an error.
 * - `dump`: a stored document. Text after it is an error, and numbers are rounded correctly (scanner.ts).
 */
export type ParseMode = 'value' | 'operand' | 'dump';

const COMMA = 44;
const COLON = 58;
const OPEN_ARRAY = 91;
const CLOSE_ARRAY = 93;
const LOWER_F = 102;
const LOWER_N = 110;
const LOWER_T = 116;
const OPEN_OBJECT = 123;
const CLOSE_OBJECT = 125;
const EOF_IN_ARRAY = 'EOF while parsing a list';
const EOF_IN_OBJECT = 'EOF while parsing an object';

export class JsonParser {
  /** Why the last `parse` failed. */
  error = '';
  /** The nesting of the last value: 0 for a scalar, 1 for a container of scalars. */
  depth = 0;
  private floatType: FloatType | null = null;
  private readonly scanner: JsonScanner;
  private readonly name = new Slice();
  private readonly stack: SlotStack;
  private readonly free = (s: number): void => this.trees.free(s);

  constructor(
    private readonly slots: JsonSlots,
    private readonly arrays: JsonArrays,
    private readonly objects: JsonObjects,
    private readonly trees: JsonTrees,
  ) {
    this.stack = new SlotStack(slots);
    this.scanner = new JsonScanner(slots, this.stack);
  }

  /**
   * Parses `text` into slot `s`, which owns nothing. The caller frees `s`, whatever the result. With a `floatType`,
   * every array of numbers is rounded to that type.
   */
  parse(text: Slice, s: number, mode: ParseMode, floatType: FloatType | null = null): boolean {
    const { scanner } = this;
    this.floatType = floatType;
    scanner.start(text, mode === 'dump');
    this.depth = 0;
    try {
      const isParsed = this.value(s, 0);
      if (isParsed) this.stack.popTo(s);
      const isComplete = isParsed && scanner.peekToken() === END;
      const isValid = isComplete || (isParsed && (mode === 'value' || scanner.failAhead('trailing characters')));
      const isText = (isComplete && !scanner.hasHighBytes) || isUtf8(text.u8, text.off, text.off + text.len);
      this.error = isText ? scanner.error : NOT_UTF8;
      return isValid && isText;
    } finally {
      scanner.stop();
      this.clearStack(s);
    }
  }

  /** Frees the values that an error has left behind. */
  private clearStack(s: number): void {
    const { stack, trees } = this;
    while (stack.length > 0) {
      trees.free(s);
      stack.popTo(s);
    }
    stack.shrink();
  }

  /** Parses the next value onto the stack. */
  private value(s: number, depth: number): boolean {
    const { scanner } = this;
    const first = scanner.peekToken();
    this.stack.reserve();
    if (first === QUOTE) return scanner.string(s);
    if (first === MINUS || isDigit(first)) return scanner.number(s);
    if (first === OPEN_ARRAY || first === OPEN_OBJECT)
      return this.container(s, depth + 1, first === OPEN_ARRAY ? ARRAY : OBJECT);
    if (first === LOWER_N) return this.keyword('null', NULL, 0);
    if (first === LOWER_T) return this.keyword('true', BOOLEAN, 1);
    if (first === LOWER_F) return this.keyword('false', BOOLEAN, 0);
    return scanner.failAhead(first === END ? EOF_IN_VALUE : 'expected value');
  }

  private keyword(word: string, type: number, low: number): boolean {
    this.stack.pushWords(low, taggedWord(type, 0));
    return this.scanner.keyword(word);
  }

  private container(s: number, depth: number, type: number): boolean {
    const { stack, scanner } = this;
    if (depth > MAX_DEPTH) return scanner.failAhead(TOO_DEEP);
    if (depth > this.depth) this.depth = depth;
    const base = stack.length;
    scanner.p++;
    if (!this.items(s, depth, type)) return false;
    scanner.p++;
    const length = stack.length - base;
    const isUnfinished = type === OBJECT && (length > MAX_UNINDEXED * 2 || stack.mayRepeatName(base));
    this.arrays.create(s, type, stack.words, base, length);
    stack.length = base;
    if (isUnfinished) this.objects.finish(s, this.name, this.free);
    if (type === ARRAY && this.floatType !== null) this.narrowArray(s, this.floatType);
    stack.pushFrom(s);
    return true;
  }

  private narrowArray(s: number, floatType: FloatType): void {
    const { arrays, slots, trees } = this;
    const length = arrays.length(s);
    for (let i = 0; i < length; i++) if (!isNumber(slots.type(arrays.at(s, i)))) return;
    for (let i = 0; i < length; i++) {
      const element = arrays.at(s, i);
      const value = narrow(floatType, slots.number(element));
      trees.free(element); // a 64-bit integer owns a block
      slots.setDouble(element, value);
    }
  }

  /** The number on top of the stack, or NaN if another value is there. */
  private lastNumber(s: number): number {
    const { slots, stack } = this;
    stack.popTo(s);
    const value = isNumber(slots.type(s)) ? slots.number(s) : Number.NaN;
    stack.pushFrom(s);
    return value;
  }

  /** Parses elements or members onto the stack, and stops at the closing bracket or brace. */
  private items(s: number, depth: number, type: number): boolean {
    const { scanner } = this;
    const close = type === ARRAY ? CLOSE_ARRAY : CLOSE_OBJECT;
    let floatType = type === ARRAY ? this.floatType : null;
    for (let isFirst = true; ; isFirst = false) {
      const token = scanner.peekToken();
      if (token === close) return true;
      if (token === END) return scanner.failAhead(type === ARRAY ? EOF_IN_ARRAY : EOF_IN_OBJECT);
      if (!isFirst) {
        if (token !== COMMA) return scanner.failAhead(`expected \`,\` or \`${String.fromCharCode(close)}\``);
        scanner.p++;
        if (scanner.peekToken() === close) return scanner.failAhead('trailing comma');
      }
      if ((type === OBJECT && !this.memberName(s)) || !this.value(s, depth)) return false;
      if (floatType === null) continue;
      const value = this.lastNumber(s);
      if (Number.isNaN(value)) floatType = null;
      else if (!Number.isFinite(roundTo(floatType, value))) {
        scanner.peekToken();
        return scanner.failAhead(`value out of range for ${floatType.label}`);
      }
    }
  }

  private memberName(s: number): boolean {
    const { scanner } = this;
    const first = scanner.peekToken();
    if (first !== QUOTE) return scanner.failAhead(first === END ? EOF_IN_VALUE : 'key must be a string');
    this.stack.reserve();
    if (!scanner.string(s)) return false;
    const token = scanner.peekToken();
    if (token !== COLON) return scanner.failAhead(token === END ? EOF_IN_OBJECT : 'expected `:`');
    scanner.p++;
    return true;
  }
}
