/** Reads the arguments of a Search command, which are byte strings. A method throws a `SearchError` for a bad one. */
import { wrongArity } from '../../base/errors.js';
import { parseNumber } from './number-text.js';
import { SearchError } from './search-error.js';

export const MISSING_ARGUMENT = 'Expected an argument, but none provided';
export const WRONG_TYPE = 'Could not convert argument to expected type';
export const OUT_OF_BOUNDS = 'Value is outside acceptable bounds';

export function fail(message: string): never {
  throw new SearchError(message);
}

/** Throws if `result` is an error message. */
export function orFail<T>(result: T | string): T {
  return typeof result === 'string' ? fail(result) : result;
}

/** The counts include the command name. */
export function checkArity(args: readonly string[], min: number, max = Number.POSITIVE_INFINITY): void {
  if (args.length < min || args.length > max) fail(wrongArity(args[0].toUpperCase()));
}

/** Returns NaN unless the text is a whole number. */
export function toInteger(text: string): number {
  const value = parseNumber(text);
  return Number.isInteger(value) ? value : Number.NaN;
}

export class Arguments {
  private word = '';
  private wordAt = -1;

  constructor(
    readonly args: readonly string[],
    public at: number,
  ) {}

  get left(): number {
    return this.args.length - this.at;
  }

  get done(): boolean {
    return this.left <= 0;
  }

  /** The next argument in upper case, or '' at the end. */
  peek(): string {
    if (this.wordAt !== this.at) this.word = this.done ? '' : this.args[this.at].toUpperCase();
    this.wordAt = this.at;
    return this.word;
  }

  /** Consumes the next argument if it is this keyword, which is given in upper case. */
  accept(keyword: string): boolean {
    if (this.peek() !== keyword) return false;
    this.at++;
    return true;
  }

  next(error = MISSING_ARGUMENT): string {
    return this.done ? fail(error) : this.args[this.at++];
  }

  /** This method and the following ones read the value of `option`. */
  text(option: string): string {
    return this.done ? badValue(option, MISSING_ARGUMENT) : this.next();
  }

  double(option: string): number {
    const value = parseNumber(this.text(option));
    return Number.isNaN(value) ? badValue(option, WRONG_TYPE) : value;
  }

  integer(option: string): number {
    const value = this.double(option);
    return Number.isInteger(value) ? value : badValue(option, WRONG_TYPE);
  }

  unsigned(option: string): number {
    const value = this.integer(option);
    return value < 0 ? badValue(option, OUT_OF_BOUNDS) : value;
  }

  /** A count, and that many arguments. */
  list(option: string): string[] {
    const count = this.unsigned(option);
    if (count > this.left) badValue(option, MISSING_ARGUMENT);
    return this.args.slice(this.at, (this.at += count));
  }
}

function badValue(option: string, reason: string): never {
  return fail(`Bad arguments for ${option}: ${reason}`);
}
