/**
 * Reads the commands in a JSON body. `JSON.parse` would round 64-bit integers, and would build a document of any size
 * before its shape can be checked.
 */
import { ERRORS } from '../base/errors.js';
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
const ESCAPED: Readonly<Record<string, string>> = {
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  '"': '"',
  '/': '/',
  '\\': '\\',
};
const UNICODE_ESCAPE_LENGTH = 6;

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
    const text = isPlain ? body.slice(at + 1, end) : decodeEscapes(body.slice(at + 1, end));
    if (text === null || end >= body.length) return this.expected('a valid JSON string');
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

/** Returns null if the text is invalid. Bytes outside of escapes stay as they are, also if they are not UTF-8. */
function decodeEscapes(text: string): string | null {
  const out = Buffer.allocUnsafe(text.length); // no escape is shorter than its bytes
  let length = 0;
  for (let at = 0; at < text.length; ) {
    const byte = text.charCodeAt(at);
    if (byte < SPACE) return null;
    if (byte !== BACKSLASH) out[length++] = text.charCodeAt(at++);
    else if (text[at + 1] === 'u') {
      const [first, second] = [codeUnitAt(text, at), codeUnitAt(text, at + UNICODE_ESCAPE_LENGTH)];
      if (first < 0) return null;
      const isPair = (first & 0xfc00) === 0xd800 && (second & 0xfc00) === 0xdc00;
      length += out.write(isPair ? String.fromCharCode(first, second) : String.fromCharCode(first), length);
      at += UNICODE_ESCAPE_LENGTH * (isPair ? 2 : 1);
    } else {
      const character = ESCAPED[text.charAt(at + 1)];
      if (character === undefined) return null;
      out[length++] = character.charCodeAt(0);
      at += 2;
    }
  }
  return out.toString('latin1', 0, length);
}

/** The value of the Unicode escape at `at`, or -1 if there is none. */
function codeUnitAt(text: string, at: number): number {
  if (!text.startsWith('\\u', at)) return -1;
  let unit = 0;
  for (let i = 2; i < UNICODE_ESCAPE_LENGTH; i++) unit = unit * 16 + Number.parseInt(text.charAt(at + i), 16);
  return Number.isNaN(unit) ? -1 : unit;
}
