/**
 * Formats replies as redis-cli 7.0 prints them on a terminal.
 *
 *   +OK            OK                  *2 …          1) "a"
 *   $2 hi          "hi"                              2) 1) (integer) 7
 *   :7             (integer) 7                          2) (nil)
 *   -ERR no        (error) ERR no      *0            (empty array)
 *
 * Replies of commands such as INFO are printed raw.
 */
import { quote } from '../../../base/quoting.js';

/** The commands and subcommands whose reply is printed raw. */
const RAW_COMMANDS = new Set([
  'info',
  'lolwut',
  'debug htstats',
  'debug htstats-key',
  'debug client-eviction',
  'memory malloc-stats',
  'memory doctor',
  'cluster nodes',
  'cluster info',
  'client list',
  'client info',
  'latency graph',
  'latency doctor',
]);

const CR = 0x0d;

/** Thrown when a reply is incomplete. Incomplete replies are common, so the error object is allocated only once. */
const INCOMPLETE = new Error('incomplete reply');

/** A reply that still has its RESP type, on which the format depends. */
export interface CliReply {
  /** The first byte on the wire. It is `_` for every kind of null. */
  readonly type: string;
  readonly bytes: Buffer;
  /** The elements of an aggregate. Those of a map alternate between key and value, as in RESP2. */
  readonly items: readonly CliReply[];
}

const NO_BYTES = Buffer.alloc(0);
const NIL: CliReply = { type: '_', bytes: NO_BYTES, items: [] };

export class CliReader {
  /** One flag per pending request, which is true if the reply must be printed raw. */
  private readonly pendingIsRaw: boolean[] = [];
  private readonly parser = new CliParser();

  expectReply(args: readonly string[]): void {
    this.pendingIsRaw.push(isPrintedRaw(args));
  }

  read(bytes: Buffer): string[] {
    return this.parser.read(bytes).map((reply) => formatReply(reply, this.pendingIsRaw.shift() ?? false));
  }
}

export class CliParser {
  private rest: Buffer = NO_BYTES;
  private at = 0;

  /** The bytes of a reply that is still incomplete. */
  get pendingBytes(): number {
    return this.rest.length;
  }

  read(bytes: Buffer): CliReply[] {
    this.rest = Buffer.concat([this.rest, bytes]);
    const replies: CliReply[] = [];
    try {
      while (this.rest.length > 0) {
        this.at = 0;
        replies.push(this.reply());
        this.rest = this.rest.subarray(this.at);
      }
    } catch (error) {
      if (error !== INCOMPLETE) throw error;
    }
    return replies;
  }

  private reply(): CliReply {
    const head = this.take(this.rest.indexOf(CR, this.at));
    const [type, bytes] = [head.toString('latin1', 0, 1), head.subarray(1)];
    if (!['$', '=', '*', '>', '~', '%', '|'].includes(type)) return { type, bytes, items: [] };
    const count = Number(bytes.toString());
    if (!(count >= 0)) return NIL;
    if (type === '$' || type === '=') return { type, bytes: this.take(this.at + count), items: [] };
    const items: CliReply[] = [];
    while (items.length < (type === '%' || type === '|' ? 2 * count : count)) items.push(this.reply());
    // An attribute is not a reply. It precedes one.
    return type === '|' ? this.reply() : { type, bytes: NO_BYTES, items };
  }

  /** Returns the bytes up to `end`, and skips the CRLF after them. */
  private take(end: number): Buffer {
    if (end < 0 || end + 2 > this.rest.length) throw INCOMPLETE;
    const bytes = this.rest.subarray(this.at, end);
    this.at = end + 2;
    return bytes;
  }
}

export function isPrintedRaw([command = '', word = '']: readonly string[]): boolean {
  const name = command.toLowerCase();
  return RAW_COMMANDS.has(name) || RAW_COMMANDS.has(`${name} ${word.toLowerCase()}`);
}

export function formatReply({ type, bytes, items }: CliReply, isRaw: boolean, indent = ''): string {
  const list = (mark: string, ifEmpty: string): string =>
    numbered(items.length, indent, mark, (i, deeper) => formatReply(items[i]!, false, deeper)) || ifEmpty;
  const pair = (i: number, deeper: string): string =>
    `${formatReply(items[2 * i]!, false, deeper)} => ${formatReply(items[2 * i + 1]!, false, deeper)}`;
  switch (type) {
    case '-':
      return `(error) ${bytes}`;
    case ':':
      return `(integer) ${bytes}`;
    case ',':
      return `(double) ${bytes}`;
    case '#':
      return bytes.toString() === 't' ? '(true)' : '(false)';
    case '_':
      return '(nil)';
    case '$':
      return isRaw ? bytes.toString() : quote(bytes);
    case '=':
      return bytes.subarray(4).toString();
    case '*':
      return list(')', '(empty array)');
    case '>':
      return list(')', '(empty push)');
    case '~':
      return list('~', '(empty set)');
    case '%':
      return numbered(items.length / 2, indent, '#', pair) || '(empty hash)';
    default:
      return bytes.toString();
  }
}

/**
 * Formats the items as a numbered list. The first item is not indented, because it is printed on the same line as the
 * index of the enclosing list.
 */
function numbered(count: number, indent: string, mark: string, item: (i: number, indent: string) => string): string {
  const width = String(count).length;
  const deeper = indent + ' '.repeat(width + 2);
  const items = Array.from({ length: count }, (_, i) => `${String(i + 1).padStart(width)}${mark} ${item(i, deeper)}`);
  return items.join(`\n${indent}`);
}
