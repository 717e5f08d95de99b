/**
 * Formats replies byte for byte as redis-cli 7.0 does.
 *
 *    terminal            raw      csv          json
 *    1) "a"              a        "a",7,NULL   ["a",7,null]
 *    2) (integer) 7      7
 *    3) (nil)
 *
 * The formatters work on latin1 strings, in which each character is one byte.
 */
import { quote } from '../../base/quoting.js';
import { pairsOf, type TypedReply } from './typed-reply.js';

export type OutputFormat = 'terminal' | 'raw' | 'csv' | 'json' | 'quoted-json';

/** What the raw format prints between the elements of a reply, and after a reply. */
export interface Delimiters {
  readonly element: string;
  readonly reply: string;
}

const NEWLINES: Delimiters = { element: '\n', reply: '\n' };

/** The commands whose reply is a text for people, and is printed unchanged in every format. */
const TEXT_COMMANDS = new Set(
  (
    'info,lolwut,debug htstats,debug htstats-key,debug client-eviction,memory malloc-stats,memory doctor,' +
    'cluster nodes,cluster info,client list,client info,latency graph,latency doctor,proxy info'
  ).split(','),
);
const TEXT_COMMAND_NAMES = new Set([...TEXT_COMMANDS].map((command) => command.split(' ', 1)[0]));
const SHORT_BYTES = 1 << 16;

/** `command` is the request that the reply belongs to, or empty for a message. */
export function formatReply(
  reply: TypedReply,
  format: OutputFormat,
  command: readonly Buffer[] = [],
  delimiters = NEWLINES,
): Buffer {
  if (isTextCommand(command)) return Buffer.from(raw(reply), 'latin1');
  if (format !== 'raw' || reply.bytes.length <= SHORT_BYTES) return formatReplies([reply], format, delimiters);
  // A string can be longer than the longest JavaScript string.
  const bytes = reply.type === 'string' ? reply.bytes : Buffer.from(raw(reply), 'latin1');
  return Buffer.concat([bytes, Buffer.from(delimiters.reply)]);
}

/** Formats several messages or keys at once. */
export function formatReplies(replies: readonly TypedReply[], format: OutputFormat, delimiters = NEWLINES): Buffer {
  if (format === 'raw' && replies.some(({ bytes }) => bytes.length > SHORT_BYTES))
    return Buffer.concat(replies.map((reply) => formatReply(reply, format, [], delimiters)));
  const [between, after] = [latin1Of(delimiters.element), latin1Of(delimiters.reply)];
  let text = '';
  for (const reply of replies)
    text += format === 'raw' ? raw(reply, between) + after : `${FORMATTERS[format](reply)}\n`;
  return Buffer.from(text, 'latin1');
}

export interface NodeReply {
  /** The address of the node. */
  readonly node: string;
  readonly reply: TypedReply;
}

/**
 * Formats replies that belong to single nodes. Every line starts with its node, so that grep keeps the two together.
 * CSV has the node as its first column, and JSON is one object with a member for each node.
 */
export function formatByNode(
  replies: readonly NodeReply[],
  format: OutputFormat,
  command: readonly Buffer[] = [],
  delimiters = NEWLINES,
): Buffer {
  const nameOf = (node: string): TypedReply => ({ type: 'string', bytes: Buffer.from(node), items: null });
  const join = (type: 'array' | 'map', items: TypedReply[]): TypedReply => ({ type, bytes: Buffer.alloc(0), items });
  if (format !== 'raw' && format !== 'terminal') {
    const rows = replies.map(({ node, reply }) => [nameOf(node), reply]);
    return formatReplies(format === 'csv' ? rows.map((row) => join('array', row)) : [join('map', rows.flat())], format);
  }
  const texts = replies.map(({ node, reply }) => {
    const text = formatReply(reply, format, command, delimiters).toString('latin1');
    return `${node}: ${text.replace(/\n+$/, '').replaceAll('\n', `\n${node}: `)}\n`;
  });
  return Buffer.from(texts.join(''), 'latin1');
}

function isTextCommand([first, second]: readonly Buffer[]): boolean {
  const name = first?.toString('latin1', 0, 32).toLowerCase() ?? '';
  if (!TEXT_COMMAND_NAMES.has(name)) return false;
  return TEXT_COMMANDS.has(name) || TEXT_COMMANDS.has(`${name} ${second?.toString('latin1', 0, 32).toLowerCase()}`);
}

function latin1Of(delimiter: string): string {
  return delimiter === '\n' ? delimiter : Buffer.from(delimiter).toString('latin1');
}

const FORMATTERS: Record<Exclude<OutputFormat, 'raw'>, (reply: TypedReply) => string> = {
  terminal: (reply) => invalidation(reply) ?? forTerminal(reply, ''),
  csv,
  json,
  'quoted-json': (reply) => json(escaped(reply)),
};

function textOf({ bytes }: TypedReply): string {
  return bytes.toString('latin1');
}

function invalidation({ type, items }: TypedReply): string | null {
  const [kind, keys] = items ?? [];
  if (type !== 'push' || !keys?.items || kind?.bytes.toString() !== 'invalidate') return null;
  return `-> invalidate: ${keys.items.map((key) => `'${textOf(key)}'`).join(', ')}`;
}

function forTerminal(reply: TypedReply, indent: string): string {
  const { type, items } = reply;
  if (items?.length === 0) return `(empty ${type === 'map' ? 'hash' : type})`;
  if (items) return numbered(reply, items, indent);
  if (type === 'null') return '(nil)';
  if (type === 'string') return quote(reply.bytes);
  if (type === 'boolean') return `(${textOf(reply)})`;
  return type === 'status' || type === 'verbatim' ? textOf(reply) : `(${type}) ${textOf(reply)}`;
}

/** The first line is not indented, because it follows the number of the enclosing element. */
function numbered(reply: TypedReply, items: readonly TypedReply[], indent: string): string {
  const isMap = reply.type === 'map';
  const width = String(isMap ? items.length / 2 : items.length).length;
  const inner = indent + ' '.repeat(width + 2);
  const entryOf = ([key, value]: readonly [TypedReply, TypedReply]) =>
    `${forTerminal(key, inner)} => ${isMultiline(value) ? `\n${inner}` : ''}${forTerminal(value, inner)}`;
  const entries = isMap ? pairsOf(reply).map(entryOf) : items.map((item) => forTerminal(item, inner));
  const mark = isMap ? '#' : reply.type === 'set' ? '~' : ')';
  return entries.map((entry, i) => `${String(i + 1).padStart(width)}${mark} ${entry}`).join(`\n${indent}`);
}

function isMultiline({ type, items }: TypedReply): boolean {
  const last = items?.at(-1);
  return last !== undefined && ((items?.length ?? 0) > (type === 'map' ? 2 : 1) || isMultiline(last));
}

function raw(reply: TypedReply, delimiter = '\n'): string {
  const inner = (item: TypedReply): string => raw(item, delimiter);
  if (reply.type === 'map')
    return pairsOf(reply)
      .map((pair) => pair.map(inner).join(' '))
      .join(delimiter);
  if (reply.items) return reply.items.map(inner).join(delimiter);
  if (reply.type === 'boolean') return `(${textOf(reply)})`;
  return reply.type === 'error' ? `${textOf(reply)}\n` : textOf(reply);
}

function isText({ type }: TypedReply): boolean {
  return type === 'string' || type === 'status' || type === 'verbatim' || type === 'error';
}

function csv(reply: TypedReply): string {
  if (reply.items) return reply.items.map(csv).join(',');
  if (reply.type === 'null') return 'NULL';
  return `${reply.type === 'error' ? 'ERROR,' : ''}${isText(reply) ? quote(reply.bytes) : textOf(reply)}`;
}

/** Replaces each text with its ASCII form, as on a terminal. JSON escapes a quotation mark itself. */
function escaped(reply: TypedReply): TypedReply {
  if (reply.items) return { ...reply, items: reply.items.map(escaped) };
  return isText(reply)
    ? { ...reply, bytes: Buffer.from(quote(reply.bytes).slice(1, -1).replaceAll('\\"', '"')) }
    : reply;
}

function json(reply: TypedReply): string {
  const memberOf = ([key, value]: readonly [TypedReply, TypedReply]) =>
    `${isText(key) ? json(key) : JSON.stringify(json(key))}:${json(value)}`;
  if (reply.type === 'map') return `{${pairsOf(reply).map(memberOf).join(',')}}`;
  if (reply.items) return `[${reply.items.map(json).join(',')}]`;
  if (reply.type === 'null') return 'null';
  return `${reply.type === 'error' ? 'error:' : ''}${isText(reply) ? JSON.stringify(textOf(reply)) : textOf(reply)}`;
}
