/**
 * The basic setting types: booleans, numbers, enums and strings. A directive's row in table.ts gives its kind and
 * range. Directives with their own syntax are in specials.ts.
 *
 * The error messages match Redis. Numbers are stored as bigints because CONFIG GET must return all 64 bits. `field()`
 * returns a JavaScript number, which is exact up to 2^53 and sufficient for any practical limit.
 */
import type { DirectiveRow, Kind, Range } from './table.js';
import { memory, octal, roundMemory, wholeNumber } from './numbers.js';
import { cText, type Line, quote, type SetContext, refused, type Setting, type SetResult, taken } from './setting.js';

/** Validates a value. Returns an error message, or null if the value is valid. */
export type Check = (value: string) => string | null;

export class YesNo implements Setting {
  private value: boolean;

  constructor(private readonly initial: boolean) {
    this.value = initial;
  }

  set(args: readonly string[]): SetResult {
    const word = cText(args[0] ?? '').toLowerCase();
    if (word !== 'yes' && word !== 'no') return refused("argument must be 'yes' or 'no'");
    const before = this.value;
    this.value = word === 'yes';
    return taken(this.value !== before);
  }

  text(): string {
    return this.value ? 'yes' : 'no';
  }

  lines(name: string): readonly Line[] {
    return [{ text: `${name} ${this.text()}`, needed: this.value !== this.initial }];
  }

  field(): boolean {
    return this.value;
  }

  checkpoint(): () => void {
    const { value } = this;
    return () => {
      this.value = value;
    };
  }
}

interface NumberShape {
  readonly unsigned: boolean;
  readonly memory: boolean;
  readonly percent: boolean;
  readonly octal: boolean;
}

const SHAPES = new Map<Kind, NumberShape>([
  ['signed', { unsigned: false, memory: false, percent: false, octal: false }],
  ['unsigned', { unsigned: true, memory: false, percent: false, octal: false }],
  ['signed memory', { unsigned: false, memory: true, percent: false, octal: false }],
  ['unsigned memory', { unsigned: true, memory: true, percent: false, octal: false }],
  ['memory or percent', { unsigned: false, memory: true, percent: true, octal: false }],
  ['octal', { unsigned: true, memory: false, percent: false, octal: true }],
]);

/** A numeric setting. As in Redis, a percentage is stored as a negative number. */
export class NumberSetting implements Setting {
  private value: bigint;
  private readonly initial: bigint;
  private readonly low: bigint;
  private readonly high: bigint;
  private readonly shape: NumberShape;

  constructor(
    row: DirectiveRow,
    private readonly correct: (value: bigint, context: SetContext) => bigint,
    private readonly check?: (value: bigint) => string | null,
  ) {
    const [name, kind, initial, range] = row;
    const shape = SHAPES.get(kind);
    if (shape === undefined || typeof initial !== 'number' || !isNumbers(range)) throw new Error(`bad row ${name}`);
    this.shape = shape;
    this.initial = this.value = BigInt(initial);
    this.low = BigInt(range[0]);
    this.high = BigInt(range[1]);
  }

  set(args: readonly string[], context: SetContext): SetResult {
    const read = this.read(cText(args[0] ?? ''), args[0] ?? '');
    if (read === null) return refused(this.unreadable());
    const value = this.shape.unsigned ? BigInt.asUintN(64, read) : BigInt.asIntN(64, read);
    const wrong = this.outOfRange(value) ?? this.check?.(value) ?? null;
    if (wrong !== null) return refused(wrong);
    if (value === this.value) return taken(false);
    this.value = this.correct(value, context);
    return taken(true);
  }

  /** Parses a number. `text` is the argument up to its first zero byte, and `raw` is the complete argument. */
  private read(text: string, raw: string): bigint | null {
    if (this.shape.memory) {
      const bytes = memory(text);
      if (bytes !== null) return bytes;
    }
    if (this.shape.percent && raw.length > 1 && raw.endsWith('%')) {
      const share = wholeNumber(raw.slice(0, -1));
      if (share !== null && share >= 0n) return -share;
    }
    if (this.shape.octal) return octal(text);
    return this.shape.memory ? null : wholeNumber(raw);
  }

  private unreadable(): string {
    if (this.shape.percent) return 'argument must be a memory or percent value';
    if (this.shape.memory) return 'argument must be a memory value';
    return this.shape.octal
      ? "argument couldn't be parsed as an octal number"
      : "argument couldn't be parsed into an integer";
  }

  private outOfRange(value: bigint): string | null {
    if (this.shape.percent && value < 0n)
      return value < this.low ? `percentage argument must be less or equal to ${-this.low}` : null;
    if (value >= this.low && value <= this.high) return null;
    const base = this.shape.octal ? 8 : 10;
    return `argument must be between ${this.low.toString(base)} and ${this.high.toString(base)} inclusive`;
  }

  text(): string {
    if (this.shape.percent && this.value < 0n) return `${-this.value}%`;
    return this.value.toString(this.shape.octal ? 8 : 10);
  }

  lines(name: string): readonly Line[] {
    const needed = this.value !== this.initial;
    if (this.shape.memory && this.value >= 0n) return [{ text: `${name} ${roundMemory(this.value)}`, needed }];
    return [{ text: `${name} ${this.text()}`, needed }];
  }

  field(): number {
    return Number(this.value);
  }

  checkpoint(): () => void {
    const { value } = this;
    return () => {
      this.value = value;
    };
  }
}

function isNumbers(range: Range): range is readonly [number | bigint, number | bigint] {
  return range !== null && typeof range[0] !== 'string';
}

function choicesOf(row: DirectiveRow): readonly string[] {
  const range = row[3];
  if (range === null || isNumbers(range)) throw new Error(`bad row ${row[0]}`);
  return range;
}

const invalidChoice = (choices: readonly string[]): SetResult =>
  refused(`argument(s) must be one of the following: ${choices.join(', ')}`);

/** Maps enum synonyms to their canonical values. For example, `oom-score-adj relative` is reported as `yes`. */
const SYNONYMS = new Map([['relative', 'yes']]);

export class OneOf implements Setting {
  private value: string;
  private readonly choices: readonly string[];
  private readonly initial: string;

  constructor(
    row: DirectiveRow,
    private readonly allChoices: () => readonly string[],
  ) {
    this.choices = choicesOf(row);
    this.initial = this.value = String(row[2]);
  }

  set(args: readonly string[], { atStartup }: SetContext): SetResult {
    const given = cText(args[0] ?? '').toLowerCase();
    const word = (atStartup ? this.allChoices() : this.choices).find((choice) => choice.toLowerCase() === given);
    if (args.length !== 1 || word === undefined) return invalidChoice(this.choices);
    const before = this.value;
    this.value = SYNONYMS.get(word) ?? word;
    return taken(this.value !== before);
  }

  text(): string {
    return this.value;
  }

  lines(name: string): readonly Line[] {
    return [{ text: `${name} ${this.value}`, needed: this.value !== this.initial }];
  }

  field(): string {
    return this.value;
  }

  checkpoint(): () => void {
    const { value } = this;
    return () => {
      this.value = value;
    };
  }
}

/**
 * A setting that holds any combination of flags, in table order. The first choice (`default`) means that no flag is
 * set.
 */
export class SomeOf implements Setting {
  private value: readonly string[] = [];
  private readonly choices: readonly string[];

  constructor(
    row: DirectiveRow,
    private readonly check: (choices: readonly string[]) => string | null,
    private readonly allChoices: () => readonly string[],
  ) {
    this.choices = choicesOf(row);
  }

  set(args: readonly string[], { atStartup }: SetContext): SetResult {
    const choices = atStartup ? this.allChoices() : this.choices;
    const given = args.map((word) => cText(word).toLowerCase());
    if (given.length === 0 || given.some((word) => !choices.includes(word))) return invalidChoice(this.choices);
    const value = choices.slice(1).filter((word) => given.includes(word));
    const wrong = this.check(value);
    if (wrong !== null) return refused(wrong);
    const before = this.text();
    this.value = value;
    return taken(this.text() !== before);
  }

  text(): string {
    return this.value.length === 0 ? this.choices[0]! : this.value.join(' ');
  }

  lines(name: string): readonly Line[] {
    return [{ text: `${name} ${this.text()}`, needed: this.value.length > 0 }];
  }

  field(): readonly string[] {
    return this.value;
  }

  checkpoint(): () => void {
    const { value } = this;
    return () => {
      this.value = value;
    };
  }
}

export class Text implements Setting {
  private value: string;
  private readonly mayBeNone: boolean;
  private readonly bytes: boolean;
  private readonly again: boolean;
  private readonly initial: string;

  constructor(
    row: DirectiveRow,
    private readonly check: Check,
  ) {
    this.initial = this.value = String(row[2]);
    this.mayBeNone = row[1].endsWith('or none');
    this.bytes = row[1].startsWith('bytes');
    this.again = row[4].includes('again');
  }

  set(args: readonly string[], _reading: SetContext): SetResult {
    const value = this.bytes ? (args[0] ?? '') : cText(args[0] ?? '');
    const wrong = this.check(value);
    if (wrong !== null) return refused(wrong);
    const before = this.value;
    this.value = value;
    return taken(value !== before || this.again);
  }

  text(): string {
    return this.value;
  }

  lines(name: string): readonly Line[] {
    if (this.mayBeNone && this.value === '') return [];
    return [{ text: `${name} ${quote(this.value)}`, needed: this.mayBeNone || this.value !== this.initial }];
  }

  field(): string {
    return this.value;
  }

  checkpoint(): () => void {
    const { value } = this;
    return () => {
      this.value = value;
    };
  }
}
