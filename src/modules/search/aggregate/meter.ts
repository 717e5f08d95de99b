import type { Profile } from '../../../base/profiles.js';
import type { Budget } from '../execution/scope.js';
import type { Environment } from '../expression/value.js';
import { SearchError } from '../search-error.js';

export const MAX_AGGREGATION_MIB = 256;

/** Counts the time and the heap of an aggregation. Rows that only pass through add nothing to the heap's count. */
export class Meter implements Environment {
  private held = 0;
  /** The size of the current row, with the temporary values of its expressions. */
  rowBytes = 0;

  constructor(
    private readonly budget: Pick<Budget, 'spend'>,
    readonly profile: Profile,
  ) {}

  /** Forgets what the previous row reserved. `bytes` have been counted already, or are too few to check. */
  startRow(bytes: number): void {
    this.rowBytes = bytes;
  }

  reserve(bytes: number): void {
    this.rowBytes += bytes;
    this.check(bytes);
  }

  /** Counts memory that outlives the current row. */
  hold(bytes: number): void {
    this.held += bytes;
    this.check(bytes);
  }

  release(bytes: number): void {
    this.held -= bytes;
  }

  scan(bytes: number): void {
    this.budget.spend(1 + (bytes >>> 4));
  }

  private check(added: number): void {
    if (this.held + this.rowBytes > MAX_AGGREGATION_MIB * 2 ** 20)
      throw new SearchError(
        `The aggregation needs more than ${MAX_AGGREGATION_MIB} MiB of memory. Narrow it, load less, or add LIMIT.`,
      );
    this.scan(added);
  }
}
