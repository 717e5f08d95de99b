/**
 * An incremental parser for another server's replies. Each RESP3 type is converted to its RESP2 equivalent, as Redis
 * does for RESP2 clients, so callers need only one set of value types.
 *
 *   + $ = , (  ─▶ Buffer                           - !          ─▶ ReplyError
 *   :          ─▶ number, or bigint beyond 2⁵³     #            ─▶ 1 or 0
 *   * ~ >      ─▶ array                            %            ─▶ array of keys and values
 *   $-1 *-1 _  ─▶ null                             | attributes are skipped
 *
 * The parser is safe for untrusted input. It allocates memory only for bytes that have arrived, and never preallocates
 * the length that a header declares.
 */
import { copyOf } from '../base/bytes.js';

const CR = 13;
const LF = 10;
const RESP2_TYPES = '+-:$*';
const RESP3_TYPES = `${RESP2_TYPES}_#,(!=%~|>`;
/** The maximum length of a JavaScript array. */
const MAX_LENGTH = 2 ** 32 - 1;
/** The maximum nesting depth of a reply, so that callers can process replies recursively without a stack overflow. */
const MAX_DEPTH = 4096;
/** The length of the format prefix of a verbatim string, such as `txt:`. */
const FORMAT_LENGTH = 4;
/** A type byte and 15 digits, which a number holds exactly. */
const SHORT_LINE = 16;

/** An error reply. It is returned instead of thrown, because only the caller knows whether the error is expected. */
export class ReplyError {
  constructor(readonly text: string) {}

  /** The error code, which is the message's first word, such as `MOVED`, `ERR` or `NOAUTH`. */
  get code(): string {
    const end = this.text.indexOf(' ');
    return end === -1 ? this.text : this.text.slice(0, end);
  }
}

export type Reply = Buffer | number | bigint | null | ReplyError | readonly Reply[];

export type Scalar = Exclude<Reply, readonly Reply[]>;

export interface ReplyParserOptions<Value = Reply> {
  /** True if RESP3 types are accepted. */
  readonly resp3: boolean;
  /** The maximum encoded size of one reply. */
  readonly maxReplyBytes: number;
  /** Builds each value from its type byte and its content, for callers that must tell the RESP3 types apart. */
  readonly convert?: (type: string, content: Scalar | Value[]) => Value;
}

/**
 * The result of `parse`. `end` is the offset just past the reply. After an `invalid` result, parsing cannot continue.
 */
export type ParseResult<Value = Reply> =
  | { readonly kind: 'reply' | 'push'; readonly value: Value; readonly end: number }
  | { readonly kind: 'incomplete' }
  | { readonly kind: 'invalid'; readonly reason: string };

interface Aggregate<Value> {
  readonly type: string;
  readonly length: number;
  readonly items: Value[];
}

class ProtocolError extends Error {}

export class ReplyParser<Value = Reply> {
  /** The type byte of the current element, or '' between elements. */
  private type = '';
  /** The chunks of the current line or bulk payload that have arrived so far. */
  private parts: Buffer[] = [];
  /** The number of bytes still expected for a bulk payload, including its CRLF. It is 0 while a line is being read. */
  private missing = 0;
  private readonly stack: Aggregate<Value>[] = [];
  private replyBytes = 0;
  private completed: { readonly kind: 'reply' | 'push'; readonly value: Value } | null = null;

  constructor(private readonly options: ReplyParserOptions<Value>) {}

  get isInsideReply(): boolean {
    return this.replyBytes > 0;
  }

  /**
   * Parses `bytes` from offset `start` until a reply is complete or the input ends. The parser copies any bytes that it
   * keeps, so the caller may reuse `bytes`.
   */
  parse(bytes: Buffer, start = 0): ParseResult<Value> {
    try {
      let end = start;
      while (end < bytes.length && this.completed === null) end = this.advance(bytes, end);
      const { completed } = this;
      if (completed === null) return { kind: 'incomplete' };
      this.completed = null;
      this.replyBytes = 0;
      return { kind: completed.kind, value: completed.value, end };
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      return { kind: 'invalid', reason: `Protocol error, ${error.message}` };
    }
  }

  /** Consumes a type byte, or a part of a line or payload. Returns the new offset. */
  private advance(bytes: Buffer, at: number): number {
    if (this.type === '') {
      const after = this.takeWhole(bytes, at);
      if (after > at) return after;
      this.count(1);
      this.type = String.fromCharCode(bytes[at]);
      if ((this.options.resp3 ? RESP3_TYPES : RESP2_TYPES).includes(this.type)) return at + 1;
      throw new ProtocolError(`got ${JSON.stringify(this.type)} as reply type byte`);
    }
    const isPayload = this.missing > 0;
    const end = isPayload ? Math.min(bytes.length, at + this.missing) : bytes.indexOf(LF, at) + 1 || bytes.length;
    this.count(end - at);
    this.parts.push(Buffer.from(bytes.subarray(at, end)));
    if (isPayload) {
      this.missing -= end - at;
      if (this.missing === 0) this.onPayload(this.takeParts());
    } else if (bytes[end - 1] === LF) this.onLine(this.takeParts());
    return end;
  }

  /**
   * Consumes a bulk string, a status or an unsigned integer that has arrived completely, without collecting parts.
   * Returns `at` for anything else, also for invalid input.
   */
  private takeWhole(bytes: Buffer, at: number): number {
    const type = String.fromCharCode(bytes[at]);
    if (type !== '$' && type !== ':' && type !== '+') return at;
    const limit = Math.min(bytes.length, at + SHORT_LINE);
    let end = at + 1;
    let number = 0;
    if (type === '+') while (end < limit && bytes[end] !== CR && bytes[end] !== LF) end++;
    else while (end < limit && isDigit(bytes[end])) number = number * 10 + bytes[end++] - 0x30;
    if (end === at + 1 || !hasCrlf(bytes, end)) return at;
    const start = type === '$' ? end + 2 : at + 1;
    if (type === '$') end = start + number;
    if (!hasCrlf(bytes, end)) return at;
    this.count(end + 2 - at);
    this.append(type, type === ':' ? number : copyOf(bytes, start, end - start));
    this.closeAggregates();
    return end + 2;
  }

  private count(bytes: number): void {
    const { maxReplyBytes } = this.options;
    this.replyBytes += bytes;
    if (this.replyBytes > maxReplyBytes) throw new ProtocolError(`reply is longer than ${maxReplyBytes} bytes`);
  }

  /** Returns the current line or payload without its CRLF. */
  private takeParts(): Buffer {
    const bytes = this.parts.length === 1 ? this.parts[0] : Buffer.concat(this.parts);
    this.parts = [];
    if (bytes.at(-2) !== CR || bytes.at(-1) !== LF) throw new ProtocolError('expected CRLF');
    return bytes.subarray(0, -2);
  }

  private onLine(line: Buffer): void {
    switch (this.type) {
      case '+':
      case ',':
      case '(':
        return this.add(line);
      case '-':
        return this.add(new ReplyError(line.toString()));
      case ':':
        return this.add(integerOf(line));
      case '_':
        return this.add(null);
      case '#':
        return this.add(booleanOf(line));
      default:
        return this.onLength(integerOf(line));
    }
  }

  private onLength(length: number | bigint): void {
    const { type } = this;
    if (length === -1 && (type === '$' || type === '*')) return this.add(null);
    if (typeof length === 'bigint' || length < 0 || length > MAX_LENGTH) throw new ProtocolError('invalid length');
    if ('$!='.includes(type)) {
      this.missing = length + 2;
      return;
    }
    if (this.stack.length === MAX_DEPTH) throw new ProtocolError('reply is nested too deeply');
    this.stack.push({ type, length: type === '%' || type === '|' ? length * 2 : length, items: [] });
    this.type = '';
    this.closeAggregates();
  }

  private onPayload(payload: Buffer): void {
    if (this.type === '!') this.add(new ReplyError(payload.toString()));
    else this.add(this.type === '=' ? payload.subarray(FORMAT_LENGTH) : payload);
  }

  private add(value: Scalar): void {
    this.append(this.type, value);
    this.type = '';
    this.closeAggregates();
  }

  private closeAggregates(): void {
    for (let top = this.stack.at(-1); top !== undefined && top.items.length === top.length; top = this.stack.at(-1)) {
      this.stack.pop();
      if (top.type !== '|') this.append(top.type, top.items);
    }
  }

  /**
   * Adds a value to the open aggregate, or completes the reply if none is open. A nested push is treated as an ordinary
   * element, because Redis 7.0 can write pushes inside the reply to EXEC.
   */
  private append(type: string, content: Scalar | Value[]): void {
    const value = this.options.convert ? this.options.convert(type, content) : (content as Value);
    const parent = this.stack.at(-1);
    if (parent === undefined) this.completed = { kind: type === '>' ? 'push' : 'reply', value };
    else parent.items.push(value);
  }
}

/** The maximum length of an integer: a sign and the 20 digits of a 64-bit value. */
const MAX_INTEGER_LENGTH = 21;

const isDigit = (byte: number): boolean => byte >= 0x30 && byte <= 0x39;

const hasCrlf = (bytes: Buffer, at: number): boolean =>
  at + 1 < bytes.length && bytes[at] === CR && bytes[at + 1] === LF;

function integerOf(line: Buffer): number | bigint {
  const digits = line[0] === 0x2d || line[0] === 0x2b ? line.subarray(1) : line; // - or +
  if (digits.length === 0 || line.length > MAX_INTEGER_LENGTH || !digits.every(isDigit))
    throw new ProtocolError('invalid integer');
  const text = line.toString('latin1');
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : BigInt(text);
}

function booleanOf(line: Buffer): number {
  const value = line.length === 1 ? 'ft'.indexOf(String.fromCharCode(line[0])) : -1;
  if (value < 0) throw new ProtocolError('invalid boolean');
  return value;
}
