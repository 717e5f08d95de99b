/**
 * Per-command statistics for INFO commandstats, latencystats and errorstats, and for LATENCY HISTOGRAM.
 *
 * `recordCalls` is a HOT path. The counters are indexed by command ID.
 */
import { ERRORS } from '../../base/errors.js';
import { Histogram } from './histogram.js';

const LONGEST_CODE = 30;
/**
 * The maximum number of distinct error codes, because scripts can return arbitrary ones. As in Valkey, codes beyond
 * this limit share one counter.
 */
const MAX_CODES = 128;
const OVERFLOW_CODE = 'ERRORSTATS_OVERFLOW';
const DISABLED_CODE = 'ERRORSTATS_DISABLED';

/** These codes keep their own counters beyond the limit. */
const BUILT_IN_CODES: ReadonlySet<string> = new Set(
  Object.values(ERRORS).map((text) => text.slice(0, text.indexOf(' '))),
);

export class CommandStats {
  readonly calls: Float64Array;
  readonly micros: Float64Array;
  readonly rejected: Float64Array;
  readonly failed: Float64Array;
  /** The number of error replies per error code, such as `ERR` or `WRONGTYPE`. */
  readonly errors = new Map<string, number>();
  /** If set, too many codes stop the counting until the next reset, as in Redis 8. Receives the dropped codes. */
  onErrorsDisabled: ((codes: string[]) => void) | null = null;
  private areErrorsDisabled = false;
  private readonly histograms: (Histogram | null)[];

  constructor(commandCount: number) {
    this.calls = new Float64Array(commandCount);
    this.micros = new Float64Array(commandCount);
    this.rejected = new Float64Array(commandCount);
    this.failed = new Float64Array(commandCount);
    this.histograms = new Array<Histogram | null>(commandCount).fill(null);
  }

  /** Records `times` calls that took `micros` microseconds each. `track` is the value of latency-tracking. */
  recordCalls(id: number, times: number, micros: number, track: boolean): void {
    this.calls[id] += times;
    this.micros[id] += micros * times;
    if (track) (this.histograms[id] ??= new Histogram()).record(micros, times);
  }

  /**
   * Records the duration and outcome of a command that was unblocked. The call itself was counted when the command
   * blocked.
   */
  recordUnblocked(id: number, micros: number, hasFailed: boolean, track: boolean): void {
    this.micros[id] += micros;
    if (hasFailed) this.failed[id]++;
    if (track) (this.histograms[id] ??= new Histogram()).record(micros, 1);
  }

  /**
   * Counts an error reply by its error code, which is the first word. Uses ERR if that word is too long or is the whole
   * message.
   */
  recordError(text: string): void {
    if (this.areErrorsDisabled) return;
    let end = 0;
    while (end <= LONGEST_CODE && end < text.length && !' \r\n'.includes(text[end]!)) end++;
    let code = end === text.length || end > LONGEST_CODE ? 'ERR' : text.slice(0, end);
    if (this.onErrorsDisabled !== null && this.errors.size >= MAX_CODES && !this.errors.has(code)) {
      this.onErrorsDisabled([...this.errors.keys()].sort());
      this.errors.clear();
      this.areErrorsDisabled = true;
      code = DISABLED_CODE;
    }
    // Copy a new code, because a V8 string slice would keep the whole error message in memory.
    if (!this.errors.has(code))
      code = this.errors.size < MAX_CODES || BUILT_IN_CODES.has(code) ? [...code].join('') : OVERFLOW_CODE;
    this.errors.set(code, (this.errors.get(code) ?? 0) + 1);
  }

  histogramOf(id: number): Histogram | null {
    return this.histograms[id];
  }

  /** Implements CONFIG RESETSTAT. */
  reset(): void {
    this.calls.fill(0);
    this.micros.fill(0);
    this.rejected.fill(0);
    this.failed.fill(0);
    this.errors.clear();
    this.areErrorsDisabled = false;
    this.histograms.fill(null);
  }
}
