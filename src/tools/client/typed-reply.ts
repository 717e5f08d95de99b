/** Replies that keep their RESP type, because redis-cli prints a status, a string and a double differently. */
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
  if (content === null || Buffer.isBuffer(content)) return { type, bytes: content ?? EMPTY, items: null };
  const text = content instanceof ReplyError ? content.text : String(type === 'boolean' ? content === 1 : content);
  return { type, bytes: Buffer.from(text), items: null };
}

/** Returns the keys and values of a map, or of an array that RESP2 sends in its place. */
export function pairsOf(reply: TypedReply | undefined): (readonly [TypedReply, TypedReply])[] {
  const items = reply?.items ?? [];
  return items.flatMap((key, i) => {
    const value = items[i + 1];
    return i % 2 === 0 && value ? [[key, value] as const] : [];
  });
}
