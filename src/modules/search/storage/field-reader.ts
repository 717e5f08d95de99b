import type { AuxField } from '../../../persistence/module-aux.js';
import { SearchError } from '../search-error.js';

/** Reads the untrusted fields of an aux record in order. Throws SearchError for a field of another type. */
export class FieldReader {
  private at = 0;

  constructor(private readonly fields: readonly AuxField[]) {}

  private next(type: 'string' | 'bigint' | 'number'): AuxField {
    const field = this.fields[this.at++];
    if (typeof field !== type) throw new SearchError(`field ${this.at} is missing or has the wrong type`);
    return field;
  }

  integer(): number {
    return Number(this.next('bigint'));
  }

  double(): number {
    return Number(this.next('number'));
  }

  bytes(): string {
    return String(this.next('string'));
  }

  /** A string that is stored with a final NUL. */
  text(): string {
    return this.bytes().slice(0, -1);
  }

  optionalText(): string | null {
    return this.integer() === 0 ? null : this.text();
  }

  /** Reads an integer, and returns the item at that position. */
  oneOf<T>(items: readonly T[], what: string): T {
    const n = this.integer();
    if (items[n] === undefined) throw new SearchError(`the ${what} ${n} is unknown`);
    return items[n];
  }

  /** Reads a count and that many items. */
  list<T>(read: () => T): T[] {
    const items: T[] = [];
    for (let left = this.integer(); left > 0; left--) items.push(read());
    return items;
  }

  end(): void {
    if (this.at !== this.fields.length) throw new SearchError('it has too many fields');
  }
}
