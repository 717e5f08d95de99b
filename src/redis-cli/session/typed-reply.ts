/** Replies that keep their RESP type, because redis-cli prints a status, a string and a double differently. */
import { writeLatin1 } from '../../base/bytes.js';
import { ReplyError, ReplyParser, type Scalar } from '../../resp/reply-parser.js';

// biome-ignore format: a table
const TYPES = {
  '+': 'status',   '-': 'error',    '!': 'error',    ':': 'integer',   '(': 'integer',
  '$': 'string',   '=': 'verbatim', ',': 'double',   '#': 'boolean',   '_': 'null',
  '*': 'array',    '~': 'set',      '%': 'map',      '>': 'push',
} as const;

export type ReplyType = (typeof TYPES)[keyof typeof TYPES];

export interface TypedReply {
  readonly type: ReplyType;
  /** The content of a scalar, such as the digits of an integer or the word `true`. Empty for an aggregate. */
  readonly bytes: Buffer;
  /** The elements of an aggregate, or null for a scalar. A map alternates keys and values. */
  readonly items: readonly TypedReply[] | null;
}

const EMPTY = Buffer.alloc(0);

export function createTypedParser(): ReplyParser<TypedReply> {
  return new ReplyParser({ resp3: true, maxReplyBytes: Number.POSITIVE_INFINITY, convert });
}

function convert(typeByte: string, content: Scalar | TypedReply[]): TypedReply {
  const type = content === null ? 'null' : TYPES[typeByte as keyof typeof TYPES];
  if (Array.isArray(content)) return { type, bytes: EMPTY, items: content };
  if (typeof content === 'number' && type === 'integer') return { type, bytes: digitsOf(content), items: null };
  if (content === null || Buffer.isBuffer(content)) return { type, bytes: content ?? EMPTY, items: null };
  const text = content instanceof ReplyError ? content.text : String(type === 'boolean' ? content === 1 : content);
  return { type, bytes: Buffer.from(text), items: null };
}

function digitsOf(value: number): Buffer {
  const text = String(value);
  const bytes = Buffer.allocUnsafe(text.length);
  writeLatin1(bytes, 0, text);
  return bytes;
}

/** Encodes a reply as RESP3. */
export function encodeReply(reply: TypedReply): Buffer {
  const typeBytes = new Map(Object.entries(TYPES).map(([byte, type]) => [type, byte]));
  typeBytes.set('error', '-').set('integer', ':').set('verbatim', '$');
  const encode = ({ type, bytes, items }: TypedReply): string => {
    const byte = typeBytes.get(type);
    if (items) return `${byte}${type === 'map' ? items.length / 2 : items.length}\r\n${items.map(encode).join('')}`;
    const text = bytes.toString('latin1', 0, type === 'boolean' ? 1 : undefined);
    return byte === '$' ? `$${text.length}\r\n${text}\r\n` : `${byte}${text}\r\n`;
  };
  return Buffer.from(encode(reply), 'latin1');
}

/** `frame` must be one complete reply. A string has one character per byte. */
export function decodeReply(frame: Buffer | string): TypedReply {
  const result = createTypedParser().parse(typeof frame === 'string' ? Buffer.from(frame, 'latin1') : frame);
  if (!('value' in result)) throw new Error('The frame is not a complete reply');
  return result.value;
}

export function errorReply(text: string): TypedReply {
  return { type: 'error', bytes: Buffer.from(text), items: null };
}

/** Returns the text of an error, or '' for any other reply. */
export function errorTextOf({ type, bytes }: TypedReply): string {
  return type === 'error' ? bytes.toString() : '';
}

/** Returns the keys and values of a map, or of an array that RESP2 sends in its place. */
export function pairsOf(reply: TypedReply | undefined): (readonly [TypedReply, TypedReply])[] {
  const items = reply?.items ?? [];
  return items.flatMap((key, i) => {
    const value = items[i + 1];
    return i % 2 === 0 && value ? [[key, value] as const] : [];
  });
}
