/**
 * The format of COMMAND DOCS rows, and the parser for the notation in their syntax column.
 *
 *   key#0 value condition(NX | XX)?@2.6.12 GET?@6.2.0 expiration(EX=seconds:integer | KEEPTTL@6.0.0)?
 *
 *   value               a string argument            seconds:integer     an argument of another type
 *   key#0               a key of key spec 0          EX=seconds:integer  the token EX, then the argument
 *   NX                  the pure token NX            CH!change           the pure token CH, named `change`
 *                                                    ""!nothing          an empty string as a pure token
 *   where(MIN | MAX)    one of these                 range{min max}      all of these, in order
 *
 *   suffixes: ? optional · * repeated · + repeated with its token · @6.2.0 since · <2.8.12 deprecated since
 *
 * The docs add no startup cost, because each table is built lazily and a syntax string is parsed only when it is
 * printed.
 */

export interface DocExtras {
  /** The command's change history, by Redis version. */
  readonly history?: readonly (readonly [since: string, change: string])[];
  /** The version that deprecated the command, and its replacement. */
  readonly deprecated?: readonly [since: string, replacedBy: string];
  /** Marks an internal command (the `syscmd` doc flag). */
  readonly system?: true;
  /** Command tips for proxies and clients, separated by spaces. */
  readonly tips?: string;
  /** Notes on the key specs, separated by `; `. */
  readonly keyNote?: string;
}

export type DocRow = readonly [name: string, complexity: string, syntax: string, extras?: DocExtras];

export type ArgumentType =
  | 'string'
  | 'integer'
  | 'double'
  | 'key'
  | 'pattern'
  | 'unix-time'
  | 'pure-token'
  | 'oneof'
  | 'block';

export interface Argument {
  name: string;
  type: ArgumentType;
  /** The key spec index, or -1 if the argument is not a key. */
  keySpec: number;
  token: string;
  since: string;
  deprecatedSince: string;
  flags: ('optional' | 'multiple' | 'multiple_token')[];
  parts: Argument[];
}

const NAME = '[^\\s=!(){}|?*+@<#]+';
const END = '(?=[\\s(){}|?*+@<]|$)';
const TYPES: readonly ArgumentType[] = ['string', 'integer', 'double', 'pattern', 'unix-time'];

/** Matches an argument without its brackets and suffixes: [TOKEN=]name[:type][#spec], or an upper-case token. */
const HEAD = new RegExp(`(?:(${NAME})=)?(${NAME}?)(?::(${TYPES.join('|')}))?(?:#(\\d))?${END}`, 'y');
/** Matches a pure token with an explicit name: TOKEN!name. The token may also be `=` or `*`. */
const WORD = new RegExp(`(${NAME}|[=*])!(${NAME})${END}`, 'y');
/** The notation for an empty token. */
const EMPTY = '""';
const MARK = /([?*+])|@([\d.]+)|<([\d.]+)/y;

export function parseSyntax(text: string): Argument[] {
  return new SyntaxReader(text).readAll();
}

class SyntaxReader {
  private at = 0;
  constructor(private readonly text: string) {}

  readAll(): Argument[] {
    const all = this.readList('');
    if (this.at < this.text.length) throw this.unreadable();
    return all;
  }

  /** Parses arguments up to and including the closing bracket. */
  private readList(close: string): Argument[] {
    const list: Argument[] = [];
    while (this.at < this.text.length && this.text[this.at] !== close) {
      list.push(this.readArgument());
      while (this.text[this.at] === ' ' || this.text[this.at] === '|') this.at++;
    }
    if (close !== '' && this.text[this.at++] !== close) throw this.unreadable();
    return list;
  }

  private readArgument(): Argument {
    const argument = this.readHead();
    const open = this.text[this.at];
    if (open === '(' || open === '{') {
      this.at++;
      argument.type = open === '(' ? 'oneof' : 'block';
      argument.parts = this.readList(open === '(' ? ')' : '}');
    }
    for (let mark = this.match(MARK); mark !== null; mark = this.match(MARK)) this.addMark(argument, mark);
    return argument;
  }

  private addMark(argument: Argument, [, sign, since, deprecatedSince]: RegExpExecArray): void {
    if (sign !== undefined)
      argument.flags.push(sign === '?' ? 'optional' : sign === '*' ? 'multiple' : 'multiple_token');
    argument.since = since ?? argument.since;
    argument.deprecatedSince = deprecatedSince ?? argument.deprecatedSince;
  }

  private readHead(): Argument {
    const word = this.match(WORD);
    if (word !== null) return leaf(word[2], 'pure-token', word[1] === EMPTY ? '' : word[1]);
    const head = this.match(HEAD);
    if (head === null) throw this.unreadable();
    const [, token, name, type, keySpec] = head;
    if (type === undefined && token === undefined && keySpec === undefined && isCapital(name))
      return leaf(name.toLowerCase(), 'pure-token', name);
    const argument = leaf(name, keySpec === undefined ? 'string' : 'key', token ?? '');
    if (keySpec !== undefined) argument.keySpec = Number(keySpec);
    argument.type = TYPES.find((known) => known === type) ?? argument.type;
    return argument;
  }

  private match(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.at;
    const found = pattern.exec(this.text);
    if (found !== null) this.at += found[0].length;
    return found;
  }

  private unreadable(): Error {
    return new Error(`cannot read '${this.text.slice(this.at)}' in the syntax '${this.text}'`);
  }
}

function leaf(name: string, type: ArgumentType, token: string): Argument {
  return { name, type, keySpec: -1, token, since: '', deprecatedSince: '', flags: [], parts: [] };
}

function isCapital(name: string): boolean {
  return name === name.toUpperCase() && name !== name.toLowerCase();
}
