/**
 * RESP frames as the proxy handles them: it finds where a reply ends without decoding it, and decodes only the replies
 * that it must combine.
 *
 * HOT path (benchmark: proxy): `FrameScanner`. The functions below it allocate.
 */
import { decimalLength, viewOf, writeLatin1 } from '../base/bytes.js';
import { ERRORS, wrongArity } from '../base/errors.js';
import { type Reply, ReplyError, ReplyParser } from '../resp/reply-parser.js';
import { Request } from '../resp/request.js';

/** One or more encoded RESP values. A string has one character per byte. */
export type Frame = Buffer | string;

export const INCOMPLETE = -1;
export const INVALID = -2;
export const ERROR_TYPE = 0x2d; // -
export const PUSH_TYPE = 0x3e; // >
const CR = 13;
const LF = 10;

const [LINE, BULK, LIST, MAP, ATTRIBUTE, PUSH] = [1, 2, 3, 4, 5, 6];
const SHAPES = new Uint8Array(256);
for (const [shape, types] of ['', '+-:_#,(', '$=!', '*~', '%', '|', '>'].entries())
  for (const type of types) SHAPES[type.charCodeAt(0)] = shape;

/** Finds the ends of RESP2 and RESP3 replies in chunks of any size. It keeps counters, and no bytes. */
export class FrameScanner {
  /** The number of values that the current reply still lacks. An aggregate adds its elements. */
  private missing = 1;
  private payloadLeft = 0;
  /** The shape of the value whose first line is being read, or 0 between values. */
  private shape = 0;
  private count = 0;
  private isNull = false;
  /** True once the current reply's first line has been read. */
  private hasBegun = false;

  /** Returns the offset after the current reply, INCOMPLETE or INVALID. */
  scan(bytes: Uint8Array, from: number): number {
    const end = bytes.length;
    for (let p = from; p < end; ) {
      if (this.payloadLeft > 0) {
        const taken = Math.min(this.payloadLeft, end - p);
        p += taken;
        this.payloadLeft -= taken;
        if (this.payloadLeft > 0) break;
      } else {
        if (this.shape === 0) {
          this.shape = SHAPES[bytes[p++]];
          if (this.shape === 0) return INVALID;
          this.count = 0;
          this.isNull = false;
        }
        const { shape } = this;
        for (; p < end && bytes[p] !== LF; p++) {
          if (shape === LINE || bytes[p] === CR) continue;
          if (bytes[p] === ERROR_TYPE) this.isNull = true;
          else this.count = this.count * 10 + bytes[p] - 48;
        }
        if (p++ === end) break;
        this.shape = 0;
        if (shape === BULK && !this.isNull) {
          this.payloadLeft = this.count + 2;
          continue;
        }
        if (shape === LIST && !this.isNull) this.missing += this.count;
        else if (shape === MAP) this.missing += 2 * this.count;
        else if (shape === ATTRIBUTE) this.missing += 2 * this.count + 1;
        // Redis 6 puts an invalidation between the elements of EXEC's reply, and does not count it.
        else if (shape === PUSH) this.missing += this.count + Number(this.hasBegun);
      }
      this.hasBegun = --this.missing > 0;
      if (this.hasBegun) continue;
      this.missing = 1;
      return p;
    }
    return INCOMPLETE;
  }
}

/**
 * Returns the offset after a request, or -1 if its bytes cannot be forwarded as they are. Redis does not check line
 * endings, but Valkey does, and it would close a link that other clients share.
 */
export function endOfRequest({ buf, off, len, argc, start }: Request): number {
  let p = start;
  if (buf[p] !== 0x2a || off[0] - start < 8) return -1;
  while (p < off[0] && buf[p] !== CR) p++;
  if (buf[p + 1] !== LF || buf[p + 2] !== 0x24) return -1;
  for (let i = 0; i < argc; i++) {
    p = off[i] + len[i];
    if (buf[off[i] - 1] !== LF || buf[p] !== CR || buf[p + 1] !== LF) return -1;
  }
  return p + 2;
}

export function argumentsOf({ buf, off, len, argc }: Request): string[] {
  return Array.from({ length: argc }, (_, i) => buf.toString('latin1', off[i], off[i] + len[i]));
}

/** Returns a request in its canonical encoding. */
export function encodeRequest({ buf, off, len, argc }: Request): Buffer {
  let size = `*${argc}\r\n`.length;
  for (let i = 0; i < argc; i++) size += decimalLength(len[i]) + len[i] + 5;
  const bytes = Buffer.allocUnsafe(size);
  let p = writeLatin1(bytes, 0, `*${argc}\r\n`);
  for (let i = 0; i < argc; i++) {
    p = writeLatin1(bytes, p, `$${len[i]}\r\n`);
    p = writeLatin1(bytes, p + buf.copy(bytes, p, off[i], off[i] + len[i]), '\r\n');
  }
  return bytes;
}

export function requestOf(args: readonly string[]): Request {
  const bytes = Buffer.from(args.join(''), 'latin1');
  const request = new Request(bytes, viewOf(bytes));
  let at = 0;
  for (const { length } of args) {
    request.push(at, length);
    at += length;
  }
  return request;
}

export const OK = '+OK\r\n';
export const integer = (value: number | bigint): string => `:${value}\r\n`;
export const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
export const array = (items: readonly string[]): string => `*${items.length}\r\n${items.join('')}`;
export const bulks = (texts: readonly string[]): string => array(texts.map(bulk));
export const error = (text: string): string => `-${text.replace(/[\r\n]/g, ' ')}\r\n`;
export const nil = (resp: number): string => (resp === 3 ? '_\r\n' : '$-1\r\n');
export const nilArray = (resp: number): string => (resp === 3 ? '_\r\n' : '*-1\r\n');
export const SYNTAX_ERROR = error(ERRORS.SYNTAX);
export const NOT_AN_INTEGER = error(ERRORS.NOT_INTEGER);

export function arityError(name: string): string {
  return error(wrongArity(name));
}

export function verbatim(resp: number, text: string): string {
  return resp === 3 ? `=${text.length + 4}\r\ntxt:${text}\r\n` : bulk(text);
}

export function map(resp: number, fields: Readonly<Record<string, string>>): string {
  const items = Object.entries(fields).map(([name, value]) => bulk(name) + value);
  return `${resp === 3 ? `%${items.length}` : `*${items.length * 2}`}\r\n${items.join('')}`;
}

export function push(resp: number, items: readonly string[]): string {
  return `${resp === 3 ? '>' : '*'}${items.length}\r\n${items.join('')}`;
}

export function bytesOf(frame: Frame): Buffer {
  return typeof frame === 'string' ? Buffer.from(frame, 'latin1') : frame;
}

export function isError(frame: Buffer): boolean {
  return frame[0] === ERROR_TYPE;
}

/** Returns the text of an error or status reply. */
export function lineOf(frame: Buffer): string {
  return frame.toString('latin1', 1, frame.length - 2);
}

/** Splits an aggregate into its encoded elements. */
export function elementsOf(frame: Buffer): Buffer[] {
  const scanner = new FrameScanner();
  const elements: Buffer[] = [];
  for (let at = frame.indexOf(LF) + 1; at < frame.length; ) {
    const end = scanner.scan(frame, at);
    if (end < 0) break;
    elements.push(frame.subarray(at, end));
    at = end;
  }
  return elements;
}

export function joinElements(elements: readonly Buffer[]): Buffer {
  return Buffer.concat([bytesOf(`*${elements.length}\r\n`), ...elements]);
}

/** Returns the number of elements of an array or a set. */
export function countOf(frame: Buffer): number {
  return Number(frame.toString('latin1', 1, frame.indexOf(CR)));
}

/** Concatenates arrays or sets without creating an object for each element. */
export function joinLists(lists: readonly Buffer[]): Buffer {
  const count = lists.reduce((sum, list) => sum + countOf(list), 0);
  return Buffer.concat([bytesOf(`*${count}\r\n`), ...lists.map((list) => list.subarray(list.indexOf(LF) + 1))]);
}

export function decode(frame: Buffer): Reply {
  const result = new ReplyParser({ resp3: true, maxReplyBytes: frame.length }).parse(frame, 0);
  return 'value' in result ? result.value : new ReplyError('ERR a cluster node sent an invalid reply');
}

export function listOf(reply: unknown): readonly Reply[] {
  return Array.isArray(reply) ? reply : [];
}

export function textOf(reply: unknown): string {
  if (Buffer.isBuffer(reply)) return reply.toString('latin1');
  return typeof reply === 'number' || typeof reply === 'bigint' ? String(reply) : '';
}

/** Converts a flat list of names and values into a map. */
export function fieldsOf(reply: unknown): Map<string, Reply> {
  const items = listOf(reply);
  const fields = new Map<string, Reply>();
  for (let i = 0; i + 1 < items.length; i += 2) fields.set(textOf(items[i]), items[i + 1]);
  return fields;
}
