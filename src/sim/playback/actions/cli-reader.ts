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

export class CliReader {
  /** One flag per pending request, which is true if the reply must be printed raw. */
  private readonly pendingIsRaw: boolean[] = [];
  private rest: Buffer = Buffer.alloc(0);
  private at = 0;

  expectReply([command = '', word = '']: readonly string[]): void {
    const name = command.toLowerCase();
    this.pendingIsRaw.push(RAW_COMMANDS.has(name) || RAW_COMMANDS.has(`${name} ${word.toLowerCase()}`));
  }

  read(bytes: Buffer): string[] {
    this.rest = Buffer.concat([this.rest, bytes]);
    const replies: string[] = [];
    while (this.rest.length > 0) {
      this.at = 0;
      const reply = this.attempt();
      if (reply === null) break;
      replies.push(reply);
      this.rest = this.rest.subarray(this.at);
    }
    return replies;
  }

  private attempt(): string | null {
    try {
      const reply = this.format('', this.pendingIsRaw[0] ?? false);
      this.pendingIsRaw.shift();
      return reply;
    } catch (error) {
      if (error === INCOMPLETE) return null;
      throw error;
    }
  }

  private format(indent: string, isRaw: boolean): string {
    const head = this.line();
    const [type, text] = [head[0], head.slice(1)];
    switch (type) {
      case '-':
        return `(error) ${text}`;
      case ':':
        return `(integer) ${text}`;
      case ',':
        return `(double) ${text}`;
      case '#':
        return text === 't' ? '(true)' : '(false)';
      case '_':
        return '(nil)';
      case '$':
        return this.bulk(Number(text), (bytes) => (isRaw ? bytes.toString() : quote(bytes)));
      case '=':
        return this.bulk(Number(text), (bytes) => bytes.subarray(4).toString());
      case '*':
        return this.list(Number(text), indent, ')', '(empty array)');
      case '>':
        return this.list(Number(text), indent, ')', '(empty push)');
      case '~':
        return this.list(Number(text), indent, '~', '(empty set)');
      case '%':
        return this.map(Number(text), indent);
      default:
        return text;
    }
  }

  private line(): string {
    const end = this.rest.indexOf(CR, this.at);
    if (end < 0 || end + 1 >= this.rest.length) throw INCOMPLETE;
    const line = this.rest.toString('utf8', this.at, end);
    this.at = end + 2;
    return line;
  }

  private bulk(length: number, format: (bytes: Buffer) => string): string {
    if (length < 0) return '(nil)';
    const end = this.at + length;
    if (end + 2 > this.rest.length) throw INCOMPLETE;
    const shown = format(this.rest.subarray(this.at, end));
    this.at = end + 2;
    return shown;
  }

  private list(count: number, indent: string, mark: string, ifEmpty: string): string {
    if (count < 0) return '(nil)';
    if (count === 0) return ifEmpty;
    return this.numbered(count, indent, mark, (deeper) => this.format(deeper, false));
  }

  private map(count: number, indent: string): string {
    if (count === 0) return '(empty hash)';
    return this.numbered(count, indent, '#', (deeper) => {
      const key = this.format(deeper, false);
      return `${key} => ${this.format(deeper, false)}`;
    });
  }

  /**
   * Formats the items as a numbered list. The first item is not indented, because it is printed on the same line as the
   * index of the enclosing list.
   */
  private numbered(count: number, indent: string, mark: string, item: (indent: string) => string): string {
    const width = String(count).length;
    const deeper = indent + ' '.repeat(width + 2);
    const items = Array.from({ length: count }, (_, i) => `${String(i + 1).padStart(width)}${mark} ${item(deeper)}`);
    return items.join(`\n${indent}`);
  }
}
