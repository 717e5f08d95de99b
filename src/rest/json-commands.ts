/**
 * Reads the commands in a JSON body. `JSON.parse` would round 64-bit integers, and would build a document of any size
 * before its shape can be checked.
 */
import { ERRORS } from '../base/errors.js';
import { byteString } from '../base/text.js';
import { Refusal } from './refusal.js';

/** The name and the arguments of a command, as byte strings. */
export type Command = readonly string[];

export const EMPTY_COMMAND = new Refusal('ERR empty command');
export const HEAP_FULL = new Refusal(ERRORS.HEAP_FULL);

const MAX_VALUES = 2 ** 20;
const VALUES_PER_HEAP_CHECK = 4096;
/** An upper bound on the heap that a value needs until its command has been encoded. */
const VALUE_HEAP_BYTES = 256;
const LITERAL = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false/y;
const BYTE_ORDER_MARK = '\xef\xbb\xbf';
const [SPACE, QUOTE, BACKSLASH] = [0x20, 0x22, 0x5c];

export class CommandReader {
  private at: number;
  private valueCount = 0;

  /** `body` is a byte string. */
  constructor(
    private readonly body: string,
    private readonly hasHeap: (bytes: number) => boolean,
  ) {
    this.at = body.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK.length : 0;
  }

  /** Reads a body such as `["GET", "a"]`. */
  readOne(): Command[] | Refusal {
    const command = this.command();
    return this.atEnd(command instanceof Refusal ? command : [command]);
  }

  /** Reads a body such as `[["GET", "a"], ["GET", "b"]]`. */
  readMany(): Command[] | Refusal {
    return this.atEnd(this.array(() => this.command()));
  }

  private atEnd(commands: Command[] | Refusal): Command[] | Refusal {
    return commands instanceof Refusal || this.peek() === '' ? commands : this.expected('the end of the body');
  }

  private command(): Command | Refusal {
    return this.array(() => this.argument());
  }

  private array<Item>(readItem: () => Item | Refusal): Item[] | Refusal {
    if (!this.take('[')) return this.expected('a JSON array');
    if (this.take(']')) return EMPTY_COMMAND;
    const items: Item[] = [];
    do {
      const item = readItem();
      if (item instanceof Refusal) return item;
      items.push(item);
    } while (this.take(','));
    return this.take(']') ? items : this.expected("',' or ']'");
  }

  private argument(): string | Refusal {
    const count = ++this.valueCount;
    if (count > MAX_VALUES) return new Refusal(`ERR max request size exceeded. Limit: ${MAX_VALUES} arguments`);
    if (count % VALUES_PER_HEAP_CHECK === 0 && !this.hasHeap(count * VALUE_HEAP_BYTES)) return HEAP_FULL;
    if (this.peek() === '"') return this.string();
    LITERAL.lastIndex = this.at;
    const literal = LITERAL.exec(this.body)?.[0];
    if (literal === undefined) return this.expected('a string, a number or a boolean');
    this.at += literal.length;
    return literal;
  }

  private string(): string | Refusal {
    const { body, at } = this;
    let end = at + 1;
    let isPlain = true;
    for (; end < body.length; end++) {
      const byte = body.charCodeAt(end);
      if (byte === QUOTE) break;
      if (byte === BACKSLASH || byte < SPACE) isPlain = false;
      if (byte === BACKSLASH) end++;
    }
    const text = isPlain && end < body.length ? body.slice(at + 1, end) : unquote(body.slice(at, end + 1));
    if (text === null) return this.expected('a valid JSON string');
    this.at = end + 1;
    return text;
  }

  /** Skips white space. Returns the next character, or '' at the end. */
  private peek(): string {
    for (; ; this.at++) {
      const next = this.body.charAt(this.at);
      if (next !== ' ' && next !== '\n' && next !== '\r' && next !== '\t') return next;
    }
  }

  private take(character: string): boolean {
    if (this.peek() !== character) return false;
    this.at++;
    return true;
  }

  private expected(what: string): Refusal {
    return new Refusal(`ERR failed to parse command: expected ${what} at byte ${this.at}`);
  }
}

function unquote(quoted: string): string | null {
  try {
    // Only a \u escape can stand for more than one byte.
    if (!quoted.includes('\\u')) return JSON.parse(quoted);
    return byteString(JSON.parse(Buffer.from(quoted, 'latin1').toString()));
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}
