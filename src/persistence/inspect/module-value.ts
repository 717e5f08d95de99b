/**
 * Incrementally skips module values and module aux data in an RDB file.
 *
 *   { 1, 2 number · 3 float · 4 double · 5 string } … │ 0
 *
 * The opcodes are enough to find the end, so the contents are not interpreted. At most one string is buffered.
 */
import { BAD, MORE, OK, type RdbInput, RdbString } from '../rdb-input.js';

/** The kind of operand that follows an opcode: a length, a string, or a fixed number of raw bytes. */
type Part = 'length' | 'text' | number;

/** END terminates a value. PARTS maps each other opcode to the kind of its operand. */
const END = 0;
const PARTS: ReadonlyMap<number, Part> = new Map<number, Part>([
  [1, 'length'],
  [2, 'length'],
  [3, 4],
  [4, 8],
  [5, 'text'],
]);

/** Returned when an opcode or operand has been skipped and the end of the value has not been reached. */
const CONTINUE = 1;

/** The amount of data in a value, used to estimate its memory usage. */
export interface ContentSize {
  /** The uncompressed size of all strings and floating-point numbers. */
  bytes: number;
  texts: number;
}

export class ModuleValueSkipper {
  /** The amount of data skipped so far. */
  content: ContentSize = { bytes: 0, texts: 0 };
  private readonly text = new RdbString();
  /** The kind of operand to read next, or null if an opcode comes next. */
  private nextPart: Part | null = null;

  /** Starts a value. Call it after reading the module ID. */
  begin(): void {
    this.content = { bytes: 0, texts: 0 };
    this.nextPart = null;
  }

  /** Skips the available bytes. Returns OK at the end of the value, MORE if more bytes are needed, or BAD. */
  step(input: RdbInput): number {
    for (;;) {
      const start = input.p;
      const r = this.nextPart === null ? this.skipOpcode(input) : this.skipPart(input, this.nextPart);
      if (r === MORE) return input.rewind(start);
      if (r !== CONTINUE) return r;
    }
  }

  private skipOpcode(input: RdbInput): number {
    const opcode = input.length();
    if (opcode < 0) return opcode;
    if (opcode === END) return OK;
    this.nextPart = PARTS.get(opcode) ?? null;
    return this.nextPart === null ? BAD : CONTINUE;
  }

  private skipPart(input: RdbInput, nextPart: Part): number {
    const { content, text } = this;
    if (nextPart === 'text') {
      const r = input.text(text);
      if (r !== OK) return r;
      content.texts++;
      content.bytes += text.len;
    } else if (nextPart === 'length') {
      const n = input.length();
      if (n < 0) return n;
    } else {
      if (!input.has(nextPart)) return MORE;
      input.p += nextPart;
      content.bytes += nextPart;
    }
    this.nextPart = null;
    return CONTINUE;
  }
}
