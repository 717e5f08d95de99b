/**
 * Detects Unicode characters from web pages and word processors that look like ASCII configuration syntax.
 *
 *   maxmemory°5mb      requirepass “secret”      maxmemory–policy noeviction       ° is a no-break space
 *
 * In a name, a number or a keyword, the loader reads them as the ASCII characters they resemble. In a password or a
 * path they may be intentional, so the loader keeps them, as Redis does, and logs a warning. Text in straight quotes is
 * never changed.
 */

/** A look-alike character in a line. `column` counts characters from 1. `at` and `length` are measured in bytes. */
export interface LookAlike {
  readonly name: string;
  readonly column: number;
  readonly at: number;
  readonly length: number;
  /** The ASCII replacement, or '' for an invisible character. */
  readonly meant: string;
}

type Row = readonly [first: number, last: number, meant: string, name: string];

// biome-ignore format: a table
const ROWS: readonly Row[] = [
  // code points       ASCII    description
  [0x00a0, 0x00a0,     ' ',     'a no-break space'],
  [0x00ad, 0x00ad,     '',      'an invisible hyphen'],
  [0x2000, 0x200a,     ' ',     'a typographic space'],
  [0x200b, 0x200f,     '',      'an invisible character'],
  [0x2010, 0x2015,     '-',     'a long dash'],
  [0x2018, 0x201b,     "'",     'a curly quote'],
  [0x201c, 0x201f,     '"',     'a curly quote'],
  [0x2028, 0x2029,     ' ',     'a line separator'],
  [0x202a, 0x202e,     '',      'an invisible character'],
  [0x202f, 0x202f,     ' ',     'a no-break space'],
  [0x205f, 0x205f,     ' ',     'a typographic space'],
  [0x2060, 0x2064,     '',      'an invisible character'],
  [0x2212, 0x2212,     '-',     'a Unicode minus sign'],
  [0x3000, 0x3000,     ' ',     'a full-width space'],
  [0xfeff, 0xfeff,     '',      'an invisible character'],
  [0xff02, 0xff02,     '"',     'a full-width quote'],
  [0xff07, 0xff07,     "'",     'a full-width quote'],
  [0xff0d, 0xff0d,     '-',     'a full-width dash'],
];

/** Maps Windows-1252 bytes to the code points of look-alikes, for files that are not UTF-8. */
const WINDOWS = new Map([
  [0x91, 0x2018],
  [0x92, 0x2019],
  [0x93, 0x201c],
  [0x94, 0x201d],
  [0x96, 0x2013],
  [0x97, 0x2014],
]);

const hex = (code: number): string => `U+${code.toString(16).toUpperCase().padStart(4, '0')}`;

export function isUtf8(line: string): boolean {
  const bytes = Buffer.from(line, 'latin1');
  return Buffer.from(bytes.toString('utf8'), 'utf8').equals(bytes);
}

/** Returns the look-alikes outside straight quotes, from left to right. `line` is a byte string. */
export function lookAlikes(line: string): LookAlike[] {
  if (!/[\x80-\xff]/.test(line)) return [];
  const text = Buffer.from(line, 'latin1').toString('utf8');
  const isWide = isUtf8(line);
  const found: LookAlike[] = [];
  const quotes = new Quotes();
  let [column, at] = [0, 0];
  for (const char of isWide ? text : line) {
    column++;
    const code = char.codePointAt(0)!;
    const length = isWide ? Buffer.byteLength(char) : 1;
    const row = code < 0x80 || quotes.areOpen ? undefined : rowOf(isWide ? code : (WINDOWS.get(code) ?? code));
    if (row !== undefined) found.push({ name: `${row[3]} (${hex(code)})`, column, at, length, meant: row[2] });
    quotes.read(char);
    at += length;
  }
  return found;
}

const rowOf = (code: number): Row | undefined => ROWS.find(([first, last]) => code >= first && code <= last);

/** Tracks whether the current character is inside quotes, following the rules of `splitArguments`. */
class Quotes {
  private open = '';
  private escaped = false;

  get areOpen(): boolean {
    return this.open !== '';
  }

  read(char: string): void {
    if (this.escaped) this.escaped = false;
    else if (this.open !== '' && char === '\\') this.escaped = true;
    else if (char === this.open) this.open = '';
    else if (this.open === '' && (char === '"' || char === "'")) this.open = char;
  }
}

/** Replaces the given look-alikes with their ASCII equivalents. */
export function replaceLookAlikes(line: string, chars: readonly LookAlike[]): string {
  let [text, from] = ['', 0];
  for (const { at, length, meant } of chars) {
    text += line.slice(from, at) + meant;
    from = at + length;
  }
  return text + line.slice(from);
}

/** Placeholders for each kind of look-alike. They are above U+00FF, so they cannot occur in a byte string. */
const SIGNS = new Map([
  [' ', '␠'],
  ['', '∅'],
  ['-', '–'],
  ['"', '“'],
  ["'", '“'],
]);

/**
 * Returns the look-alikes before, inside and directly after the directive name. These are never intentional, because
 * names are ASCII.
 */
export function beforeValue(line: string, chars: readonly LookAlike[]): readonly LookAlike[] {
  const shape = replaceLookAlikes(
    line,
    chars.map((char) => ({ ...char, meant: SIGNS.get(char.meant)! })),
  );
  const [head] = /^[ \t\v\f\r\u2420\u2205]*[^ \t\v\f\r\u2420\u201c"']*[\u2420\u2205]*/.exec(shape)!;
  return chars.slice(0, head.replace(/[^\u2420\u2205\u2013]/g, '').length);
}
