/** The `bf-…` and `cf-…` directives of RedisBloom 8, with the module's own error texts. */
import { parseDouble } from '../../base/numbers.js';
import { wholeNumber } from './numbers.js';
import { type Line, refused, type SetContext, type Setting, type SetResult, taken } from './setting.js';
import type { DirectiveRow } from './table.js';

const ERROR_RATE = 'bf-error-rate';
const ERROR_RATE_CAP = 0.25;

export class BloomSetting implements Setting {
  private initial: number;
  private value: number;

  /** `currentOf` returns the value of another of these directives. */
  constructor(
    private readonly row: DirectiveRow,
    private readonly currentOf: (name: string) => number,
  ) {
    this.initial = this.value = Number(row[2]);
  }

  /** An argument of `loadmodule` replaces the default. CONFIG REWRITE keeps that line, so it needs no other. */
  setDefault(value: number, isGiven: boolean): void {
    this.initial = value;
    if (!isGiven) this.value = value;
  }

  set([text = '']: readonly string[], { atStartup = false }: SetContext): SetResult {
    const [name] = this.row;
    const isRate = name === ERROR_RATE;
    const value = isRate
      ? parseDouble(Buffer.from(text, 'latin1'), 0, text.length)
      : Number(wholeNumber(text) ?? Number.NaN);
    if (Number.isNaN(value)) return refused(`Invalid value for \`${name}\``);
    const [min, max] = this.range(atStartup);
    if (isRate ? value <= min || value >= max : value < min || value > max) {
      const range = isRate ? `(${min.toFixed(6)}, ${max.toFixed(6)})` : `[${min}, ${max}]`;
      return refused(`Value for \`${name}\` must be in the range ${range}`);
    }
    const before = this.value;
    this.value = isRate ? Math.min(value, ERROR_RATE_CAP) : value;
    return taken(this.value !== before);
  }

  /** A cuckoo filter has at least two buckets. In a file the lines have any order, so `startRefusal` checks that. */
  private range(atStartup: boolean): [min: number, max: number] {
    const [name, , , range] = this.row;
    const [min, max] = [Number(range?.[0]), Number(range?.[1])];
    if (atStartup) return [min, max];
    if (name === 'cf-initial-size') return [2 * this.currentOf('cf-bucket-size'), max];
    return [min, name === 'cf-bucket-size' ? Math.min(max, Math.floor(this.currentOf('cf-initial-size') / 2)) : max];
  }

  text(): string {
    return String(this.value);
  }

  lines(name: string): readonly Line[] {
    return [{ text: `${name} ${this.text()}`, needed: this.value !== this.initial }];
  }

  field(): number {
    return this.value;
  }

  checkpoint(): () => void {
    const { value } = this;
    return () => {
      this.value = value;
    };
  }
}
