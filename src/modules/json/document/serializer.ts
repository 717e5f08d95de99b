/**
 * Writes JSON values as text, in the form that RedisJSON produces.
 *
 * HOT path (benchmark: modules). Only doubles with a fraction and integers above 48 bits allocate. The text in `out` is
 * valid until the next `start`.
 */
import { copyOf, writeDigits } from '../../../base/bytes.js';
import type { Slice } from '../../../base/slice.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import type { JsonArrays } from './arrays.js';
import { ARRAY, BOOLEAN, DOUBLE, INTEGER, type JsonSlots, NULL, OBJECT, STRING } from './slots.js';
import { TextBuffer } from './text-buffer.js';

const QUOTE = 34;
const COMMA = 44;
const COLON = 58;
const BACKSLASH = 92;
const OPEN_ARRAY = 91;
const OPEN_OBJECT = 123;
/** In ASCII, a closing bracket or brace is two places after the opening one. */
const CLOSING = 2;
const MAX_INTEGER_CHARS = 17;
const PIECE_BYTES = 12 * 1024;
const SHORT_ESCAPES: Readonly<Record<number, string>> = {
  8: '\\b',
  9: '\\t',
  10: '\\n',
  12: '\\f',
  13: '\\r',
  [QUOTE]: '\\"',
  [BACKSLASH]: '\\\\',
};

/** The INDENT, NEWLINE and SPACE options of JSON.GET. */
export interface Layout {
  readonly indent: Slice;
  readonly newline: Slice;
  readonly space: Slice;
}

/** The shortest text that identifies a double. It has a fraction or an exponent, so that it is never an integer. */
export function formatDouble(x: number): string {
  if (x === 0) return Object.is(x, -0) ? '-0.0' : '0.0';
  const magnitude = Math.abs(x);
  if (magnitude < 1e-5 || magnitude >= 1e16) return x.toExponential().replace('+', '');
  return Number.isInteger(x) ? `${x}.0` : String(x);
}

export class JsonSerializer {
  readonly out = new TextBuffer();
  private layout: Layout | null = null;
  private depth = 0;

  constructor(
    private readonly slots: JsonSlots,
    private readonly arrays: JsonArrays,
  ) {}

  /** Starts a new text. Without a layout, the text has no white space. */
  start(layout: Layout | null = null): this {
    this.out.clear();
    this.layout = layout;
    this.depth = 0;
    return this;
  }

  value(s: number): void {
    const { slots, out } = this;
    const type = slots.type(s);
    switch (type) {
      case STRING:
        return this.storedString(s);
      case INTEGER:
        out.reserve(MAX_INTEGER_CHARS);
        out.length = writeDigits(out.u8, out.length, slots.number(s));
        return;
      case ARRAY:
      case OBJECT:
        return this.container(s, type);
      case DOUBLE:
        return out.ascii(formatDouble(slots.number(s)));
      case BOOLEAN:
        return out.ascii(slots.boolean(s) ? 'true' : 'false');
      case NULL:
        return out.ascii('null');
      default:
        return out.ascii(String(slots.bigInteger(s)));
    }
  }

  /** Opens an array or an object. Call `item` before each element or member, and `close` at the end. */
  open(type: number): void {
    this.out.byte(type === ARRAY ? OPEN_ARRAY : OPEN_OBJECT);
    this.depth++;
  }

  item(position: number): void {
    if (position > 0) this.out.byte(COMMA);
    if (this.layout !== null) this.breakLine(this.layout);
  }

  name({ u8, off, len }: Slice): void {
    this.string(u8, off, len);
    this.colon();
  }

  private colon(): void {
    this.out.byte(COLON);
    if (this.layout !== null) this.out.slice(this.layout.space);
  }

  close(type: number, count: number): void {
    this.depth--;
    if (this.layout !== null && count > 0) this.breakLine(this.layout);
    this.out.byte((type === ARRAY ? OPEN_ARRAY : OPEN_OBJECT) + CLOSING);
  }

  private container(s: number, type: number): void {
    const { arrays } = this;
    const length = arrays.length(s);
    this.open(type);
    for (let i = 0, child = 0; i < length; i++) {
      this.item(i);
      child = arrays.next(s, i, child);
      if (type === OBJECT) {
        this.storedString(child++);
        this.colon();
        i++;
      }
      this.value(child);
    }
    this.close(type, length);
  }

  /** Returns a copy of the text, and empties `out`. */
  take(): Buffer {
    const text = copyOf(this.out.u8, 0, this.out.length);
    this.out.clear();
    return text;
  }

  /** Like `value`, but yields the text of large containers piece by piece. The last piece stays in `out`. */
  *inPieces(s: number, isLarge: (s: number) => boolean): Generator<Buffer, void, void> {
    const type = this.slots.type(s);
    if (type !== ARRAY && type !== OBJECT) return this.value(s);
    const length = this.arrays.length(s);
    this.open(type);
    for (let i = 0; i < length; i++) {
      this.item(i);
      if (type === OBJECT) {
        this.storedString(this.arrays.at(s, i++));
        this.colon();
      }
      const child = this.arrays.at(s, i);
      if (isLarge(child)) yield* this.inPieces(child, isLarge);
      else this.value(child);
      if (this.out.length >= PIECE_BYTES) yield this.take();
    }
    this.close(type, length);
  }

  private breakLine({ newline, indent }: Layout): void {
    this.out.slice(newline);
    if (indent.len > 0) for (let i = 0; i < this.depth; i++) this.out.slice(indent);
  }

  private storedString(s: number): void {
    const { slots } = this;
    const at = slots.stringAddress(s);
    this.string(slots.arena.u8[at >>> SEG_SHIFT], (at & SEG_MASK) << 3, slots.stringLength(s));
  }

  private string(u8: Uint8Array, off: number, len: number): void {
    const { out } = this;
    const end = off + len;
    out.reserve(len + 2);
    let target = out.u8;
    let q = out.length;
    target[q++] = QUOTE;
    for (let p = off; p < end; p++) {
      const byte = u8[p];
      if (byte >= 32 && byte !== QUOTE && byte !== BACKSLASH) target[q++] = byte;
      else {
        out.length = q;
        out.ascii(SHORT_ESCAPES[byte] ?? `\\u${byte.toString(16).padStart(4, '0')}`);
        out.reserve(end - p);
        target = out.u8;
        q = out.length;
      }
    }
    target[q++] = QUOTE;
    out.length = q;
  }
}
