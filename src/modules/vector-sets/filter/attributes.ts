/**
 * Reads one top-level field of an element's attributes, without parsing the rest. As in Redis, the first field with the
 * name counts, text after it need not be valid JSON, and `\u` escapes are not decoded. HOT path.
 */
import { latin1Of } from '../../../base/bytes.js';
import { ERRORS } from '../../../base/errors.js';
import { isSpace, parseDouble } from '../../../base/numbers.js';
import { Slice } from '../../../base/slice.js';
import { decodeEscapes, DIGITS } from '../../scanning.js';

/** Booleans are the numbers 0 and 1. Strings are byte strings. */
export type Value = number | string | null | readonly Value[];

const [QUOTE, BACKSLASH, COMMA, COLON, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('"\\,:[]{}');
const IS_IN_NUMBER = Uint8Array.from(
  { length: 256 },
  (_, byte) => +`${DIGITS}.eE+-`.includes(String.fromCharCode(byte)),
);
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
const MAX_DEPTH = 128;
/** A field is built on the JavaScript heap. */
const MAX_FIELD_BYTES = 1 << 24;
/** Attributes up to this size are read without asking whether the heap has room. */
const SMALL_BYTES = 1 << 15;
/** Two brackets become an array with spare capacity. */
const LIST_HEAP_PER_BYTE = 96;

export class FieldTooLargeError extends Error {}

export class AttributeReader {
  readonly text = new Slice();
  private at = 0;
  private end = 0;

  constructor(private readonly hasHeap: (bytes: number) => boolean) {}

  /** Returns undefined if the field is missing, invalid, or has an object in it. */
  field(name: string): Value | undefined {
    this.at = this.text.off;
    this.end = this.at + this.text.len;
    if (!this.accept(OPEN_OBJECT)) return undefined;
    do {
      if (this.peek() !== QUOTE) return undefined;
      const from = this.at + 1;
      const isWanted = this.skipString() && this.at - from - 1 === name.length && this.startsWith(name, from);
      if (!this.accept(COLON)) return undefined;
      if (isWanted) return this.limitedValue();
    } while (this.skipValue() && this.accept(COMMA));
    return undefined;
  }

  private limitedValue(): Value | undefined {
    if (this.text.len <= SMALL_BYTES) return this.value(0);
    const from = this.at;
    const heapPerByte = this.peek() === OPEN_LIST ? LIST_HEAP_PER_BYTE : 2;
    this.skipValue();
    const bytes = this.at - from;
    if (bytes > MAX_FIELD_BYTES)
      throw new FieldTooLargeError(`ERR FILTER cannot read an attribute of more than ${MAX_FIELD_BYTES} bytes`);
    if (!this.hasHeap(bytes * heapPerByte)) throw new FieldTooLargeError(ERRORS.HEAP_FULL);
    this.at = from;
    return this.value(0);
  }

  private value(depth: number): Value | undefined {
    if (this.peek() === QUOTE) return this.string();
    if (!this.accept(OPEN_LIST)) return this.scalar();
    const list: Value[] = [];
    if (this.accept(CLOSE_LIST)) return list;
    do {
      const item = depth < MAX_DEPTH ? this.value(depth + 1) : undefined;
      if (item === undefined) return undefined;
      list.push(item);
    } while (this.accept(COMMA));
    return this.accept(CLOSE_LIST) ? list : undefined;
  }

  private string(): string | undefined {
    const from = this.at + 1;
    if (!this.skipString()) return undefined;
    const text = latin1Of(this.text.u8, from, this.at - from - 1);
    return decodeEscapes(text, (byte) => ESCAPES[String.fromCharCode(byte)]?.charCodeAt(0) ?? byte);
  }

  private scalar(): Value | undefined {
    const from = this.at;
    if (this.skipNumber()) {
      const number = parseDouble(this.text.u8, from, this.at - from);
      return Number.isNaN(number) ? undefined : number;
    }
    if (this.acceptWord('true')) return 1;
    if (this.acceptWord('false')) return 0;
    return this.acceptWord('null') ? null : undefined;
  }

  private skipValue(): boolean {
    const first = this.peek();
    if (first === QUOTE) return this.skipString();
    if (first !== OPEN_LIST && first !== OPEN_OBJECT) return this.skipNumber() || this.scalar() !== undefined;
    for (let depth = 0; this.at < this.end; ) {
      const byte = this.text.u8[this.at];
      if (byte === QUOTE) this.skipString();
      else this.at++;
      if (byte === first) depth++;
      else if (byte === (first === OPEN_LIST ? CLOSE_LIST : CLOSE_OBJECT) && --depth === 0) return true;
    }
    return false;
  }

  private skipNumber(): boolean {
    const from = this.at;
    while (this.at < this.end && IS_IN_NUMBER[this.text.u8[this.at]] === 1) this.at++;
    return this.at > from;
  }

  private skipString(): boolean {
    const { u8 } = this.text;
    let at = this.at + 1;
    while (at < this.end && u8[at] !== QUOTE) at += u8[at] === BACKSLASH ? 2 : 1;
    this.at = at + 1;
    return at < this.end;
  }

  private startsWith(word: string, at: number): boolean {
    for (let i = 0; i < word.length; i++) if (this.text.u8[at + i] !== word.charCodeAt(i)) return false;
    return at + word.length <= this.end;
  }

  private acceptWord(word: string): boolean {
    if (!this.startsWith(word, this.at)) return false;
    this.at += word.length;
    return true;
  }

  private accept(byte: number): boolean {
    if (this.peek() !== byte) return false;
    this.at++;
    return true;
  }

  /** Skips white space, and returns the next byte or -1. */
  private peek(): number {
    while (this.at < this.end && isSpace(this.text.u8[this.at])) this.at++;
    return this.at < this.end ? this.text.u8[this.at] : -1;
  }
}
