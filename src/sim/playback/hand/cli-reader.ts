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
const TEXTS = new Set([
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

/** Thrown when a reply is incomplete. That is common, so the error is allocated once. */
const UNFINISHED = new Error('incomplete reply');

export class CliReader {
  /** For each pending request, whether its reply is printed raw. */
  private readonly asTexts: boolean[] = [];
  private rest: Buffer = Buffer.alloc(0);
  private at = 0;

  asked([command = '', word = '']: readonly string[]): void {
    const name = command.toLowerCase();
    this.asTexts.push(TEXTS.has(name) || TEXTS.has(`${name} ${word.toLowerCase()}`));
  }

  read(bytes: Buffer): string[] {
    this.rest = Buffer.concat([this.rest, bytes]);
    const answers: string[] = [];
    while (this.rest.length > 0) {
      this.at = 0;
      const answer = this.attempt();
      if (answer === null) break;
      answers.push(answer);
      this.rest = this.rest.subarray(this.at);
    }
    return answers;
  }

  private attempt(): string | null {
    try {
      const answer = this.show('', this.asTexts[0] ?? false);
      this.asTexts.shift();
      return answer;
    } catch (error) {
      if (error === UNFINISHED) return null;
      throw error;
    }
  }

  private show(indent: string, asText: boolean): string {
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
        return this.bulk(Number(text), (bytes) => (asText ? bytes.toString() : quote(bytes)));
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
    if (end < 0 || end + 1 >= this.rest.length) throw UNFINISHED;
    const line = this.rest.toString('utf8', this.at, end);
    this.at = end + 2;
    return line;
  }

  private bulk(length: number, show: (bytes: Buffer) => string): string {
    if (length < 0) return '(nil)';
    const end = this.at + length;
    if (end + 2 > this.rest.length) throw UNFINISHED;
    const shown = show(this.rest.subarray(this.at, end));
    this.at = end + 2;
    return shown;
  }

  private list(count: number, indent: string, mark: string, ifEmpty: string): string {
    if (count < 0) return '(nil)';
    if (count === 0) return ifEmpty;
    return this.numbered(count, indent, mark, (deeper) => this.show(deeper, false));
  }

  private map(count: number, indent: string): string {
    if (count === 0) return '(empty hash)';
    return this.numbered(count, indent, '#', (deeper) => {
      const key = this.show(deeper, false);
      return `${key} => ${this.show(deeper, false)}`;
    });
  }

  /** The first item is not indented, because it follows the index of the enclosing list. */
  private numbered(count: number, indent: string, mark: string, item: (indent: string) => string): string {
    const width = String(count).length;
    const deeper = indent + ' '.repeat(width + 2);
    const items = Array.from({ length: count }, (_, i) => `${String(i + 1).padStart(width)}${mark} ${item(deeper)}`);
    return items.join(`\n${indent}`);
  }
}
