/**
 * How often each command ran, and for how long: INFO commandstats, latencystats and errorstats, LATENCY HISTOGRAM.
 *
 * HOT: `ran`. All figures are kept by the dense id of the command.
 */
import { Histogram } from './histogram.js';

const LONGEST_CODE = 30;
/** Scripts can invent error codes. Those beyond this many share one counter, as in Valkey. */
const MAX_CODES = 128;
const OVERFLOW_CODE = 'ERRORSTATS_OVERFLOW';

export class CommandStats {
  readonly calls: Float64Array;
  readonly micros: Float64Array;
  readonly rejected: Float64Array;
  readonly failed: Float64Array;
  /** Error code → replies: `ERR`, `WRONGTYPE`, … */
  readonly errors = new Map<string, number>();
  private readonly histograms: (Histogram | null)[];

  constructor(commandCount: number) {
    this.calls = new Float64Array(commandCount);
    this.micros = new Float64Array(commandCount);
    this.rejected = new Float64Array(commandCount);
    this.failed = new Float64Array(commandCount);
    this.histograms = new Array<Histogram | null>(commandCount).fill(null);
  }

  /** Command `id` ran so many times and took that long each; `track` is latency-tracking. */
  ran(id: number, times: number, micros: number, track: boolean): void {
    this.calls[id] += times;
    this.micros[id] += micros * times;
    if (track) (this.histograms[id] ??= new Histogram()).record(micros, times);
  }

  /** A command that waited went on: it was counted when it began to wait. */
  wentOn(id: number, micros: number, hasFailed: boolean, track: boolean): void {
    this.micros[id] += micros;
    if (hasFailed) this.failed[id]++;
    if (track) (this.histograms[id] ??= new Histogram()).record(micros, 1);
  }

  /** An error reply left: its code is the first word, as in INFO errorstats, unless it is long or all there is. */
  erred(text: string): void {
    let end = 0;
    while (end <= LONGEST_CODE && end < text.length && !' \r\n'.includes(text[end]!)) end++; // a reply has one line
    let code = end === text.length || end > LONGEST_CODE ? 'ERR' : text.slice(0, end);
    // A new code is copied, because a slice would keep the whole error text alive.
    if (!this.errors.has(code)) code = this.errors.size < MAX_CODES ? [...code].join('') : OVERFLOW_CODE;
    this.errors.set(code, (this.errors.get(code) ?? 0) + 1);
  }

  histogramOf(id: number): Histogram | null {
    return this.histograms[id];
  }

  /** CONFIG RESETSTAT. */
  reset(): void {
    this.calls.fill(0);
    this.micros.fill(0);
    this.rejected.fill(0);
    this.failed.fill(0);
    this.errors.clear();
    this.histograms.fill(null);
  }
}
