/** What one execution of a query may see and spend. */
import { ERRORS } from '../../../base/errors.js';
import type { KeyPermission } from '../../module.js';
import { SearchError } from '../search-error.js';

/** The inputs of the scorers. The statistics of several shards add up to those of one server with all their data. */
export interface Statistics {
  readonly documents: number;
  readonly totalLength: number;
  /** The number of documents of each term and range of a query, by an opaque name. */
  readonly frequencies: ReadonlyMap<string, number>;
  /** The highest BM25STD score of the query. Only BM25STD.NORM has it. */
  readonly bestScore?: number;
}

export interface Scope {
  /** Tests whether the documents of a slot count. Null stands for all slots, and saves a pass over the documents. */
  readonly hasSlot: ((slot: number) => boolean) | null;
  readonly mayRead: KeyPermission | null;
  /** Replaces the statistics of the visible documents. */
  readonly statistics: Statistics | null;
  readonly budget: Budget;
}

export const NO_KEYS: KeyPermission = () => false;

/** The clock is read after this many steps, each of which takes some tens of nanoseconds. */
const STEPS_PER_CHECK = 8192;
const ELEMENT_BYTES = 32;
const MAX_QUERY_MIB = 512;

/** Ends a query with an error when it has used up its time or its working memory. */
export class Budget {
  private steps = STEPS_PER_CHECK;
  private bytes = 0;
  private readonly deadline: number;

  constructor(
    private readonly clock: { workMs(): number },
    timeoutMs: number,
    private readonly hasHeap: (bytes: number) => boolean,
  ) {
    this.deadline = clock.workMs() + timeoutMs;
  }

  isOver(): boolean {
    return this.clock.workMs() > this.deadline;
  }

  checkTime(): void {
    this.steps = STEPS_PER_CHECK;
    if (this.isOver()) throw new SearchError('Timeout limit was reached');
  }

  spend(steps: number): void {
    if ((this.steps -= steps) >= 0) return;
    // Allocations count as steps, so little is allocated between two checks.
    if (!this.hasHeap(0)) throw new SearchError(ERRORS.HEAP_FULL);
    this.checkTime();
  }

  /** Checks that the heap has room for an array of this length, and for its growth and one copy. */
  claimArray(length: number): void {
    if (length > STEPS_PER_CHECK && !this.hasHeap(length * ELEMENT_BYTES)) throw new SearchError(ERRORS.HEAP_FULL);
  }

  allocate(bytes: number): void {
    this.bytes += bytes;
    if (this.bytes > MAX_QUERY_MIB * 2 ** 20) {
      throw new SearchError(`The query needs more than ${MAX_QUERY_MIB} MiB of memory. Narrow it, or lower LIMIT.`);
    }
    this.spend(bytes >> 5);
  }
}
