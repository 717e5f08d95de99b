/**
 * Rewrites a server's RESP2 replies in another format as their bytes arrive. It builds no values, so a reply of any
 * size or depth needs only as much heap as one chunk.
 */
import type { Format, TextType } from './formats.js';

export interface TranscoderEvents {
  /** Called with the first line of each reply, which may be truncated. Returns false to skip only that line. */
  beginReply(line: string): boolean;
  endReply(): void;
}

const CR = 13;
/** A status or an error that is longer than this is converted in parts, like a bulk string. */
const MAX_LINE_BYTES = 1024;

export class Transcoder {
  /** The text so far. The owner may append to it and take from it. */
  output = '';
  /** The end of the previous chunk, if it could not be converted yet. */
  private carry: Buffer | null = null;
  /** For each open array, the number of elements that it still lacks. */
  private readonly missing: number[] = [];
  private textType: TextType | null = null;
  private bulkLeft = 0;
  private isError = false;
  private isSkipping = false;

  constructor(
    public format: Format,
    private readonly events: TranscoderEvents,
  ) {}

  feed(chunk: Buffer): void {
    const bytes = this.carry === null ? chunk : Buffer.concat([this.carry, chunk]);
    let at = 0;
    for (let before = -1; at < bytes.length && at > before; ) {
      before = at;
      at = this.textType === null ? this.readLine(bytes, at) : this.readText(this.textType, bytes, at);
    }
    this.carry = at === bytes.length ? null : Buffer.from(bytes.subarray(at));
  }

  /** Like `readText`, returns the new offset, which is `at` if more bytes are needed. */
  private readLine(bytes: Buffer, at: number): number {
    let end = at;
    while (end < bytes.length && bytes[end] !== CR && end - at < MAX_LINE_BYTES) end++;
    if (end + 2 > bytes.length) return at;
    const line = bytes.toString('latin1', at, end);
    const type = line[0];
    const isWholeReply = this.missing.length === 0;
    if (isWholeReply && !this.begin(line)) return end;
    const { format } = this;
    if (isWholeReply && line === '+OK') this.endValue(format.ok);
    else if (type === '+' || type === '-') {
      this.openText(type, 0);
      return at + 1;
    } else if (type === ':' || line[1] === '-') this.endValue(format.scalar(line));
    else if (type === '$') this.openText(type, Number(line.slice(1)));
    else this.openArray(Number(line.slice(1)));
    return end + 2;
  }

  private begin(line: string): boolean {
    this.isError = line[0] === '-';
    this.isSkipping = !this.events.beginReply(line);
    if (this.isSkipping) this.textType = '+';
    else if (!this.isError) this.output += this.format.result[0];
    return !this.isSkipping;
  }

  private openArray(length: number): void {
    this.output += this.format.openArray(length);
    if (length === 0) this.endValue(this.format.closeArray);
    else this.missing.push(length);
  }

  private openText(type: TextType, length: number): void {
    this.output += this.format.openText(type, length);
    this.textType = type;
    this.bulkLeft = length;
  }

  private readText(type: TextType, bytes: Buffer, at: number): number {
    const { format, isSkipping } = this;
    const found = type === '$' ? at + this.bulkLeft : bytes.indexOf(CR, at);
    const end = found < 0 ? bytes.length : Math.min(found, bytes.length);
    const isComplete = end + 2 <= bytes.length;
    const to = isComplete ? end : format.splitAt(type, bytes, at, end);
    if (!isSkipping) this.output += format.text(type, bytes, at, to);
    this.bulkLeft -= to - at;
    if (!isComplete) return to;
    this.textType = null;
    if (!isSkipping) this.endValue(format.closeText(type));
    return end + 2;
  }

  private endValue(text: string): void {
    const { format, missing } = this;
    this.output += text;
    while (missing.length > 0 && --missing[missing.length - 1] === 0) {
      missing.pop();
      this.output += format.closeArray;
    }
    if (missing.length > 0) {
      this.output += format.separator;
      return;
    }
    if (!this.isError) this.output += format.result[1];
    this.events.endReply();
  }
}
