/**
 * A latency histogram for one command, with two significant digits from 1 ns to 1 s.
 *
 *   bucket  0 … 255     │ 256 … 383        │ 384 … 511         │ …
 *   time    0 … 255 ns  │ 256 … 511, by 2  │ 512 … 1023, by 4  │ 128 buckets per power of two, as in HdrHistogram
 *
 * Percentiles and LATENCY HISTOGRAM therefore use the same bucket boundaries as Redis. Each histogram takes 12 KiB.
 *
 * `record` is a HOT path.
 */

const MAX_NS = 1_000_000_000;
/** The base-2 logarithm of the number of buckets per power of two. */
const STEP_BITS = 7;
const STEPS = 1 << STEP_BITS;
const BUCKETS = bucketOf(MAX_NS) + 1;
/** The first LATENCY HISTOGRAM boundary is 2^10 ns. Each later boundary is twice the previous one. */
const FIRST_SUM_BITS = 10;

function shiftOf(ns: number): number {
  return ns < STEPS * 2 ? 0 : 31 - STEP_BITS - Math.clz32(ns);
}

function bucketOf(ns: number): number {
  const shift = shiftOf(ns);
  return (shift << STEP_BITS) + (ns >>> shift);
}

/** Returns the inclusive time range of a bucket in ns. */
function timesOf(bucket: number): readonly [first: number, last: number] {
  const shift = bucket < STEPS * 2 ? 0 : (bucket >> STEP_BITS) - 1;
  const first = (bucket - (shift << STEP_BITS)) * 2 ** shift;
  return [first, first + 2 ** shift - 1];
}

export interface Sum {
  /** The upper bound on the latency of these calls, in whole microseconds. */
  readonly upTo: number;
  readonly calls: number;
}

export class Histogram {
  total = 0;
  private readonly counts = new Uint32Array(BUCKETS);

  /** Records `calls` calls that took `micros` microseconds each. */
  record(micros: number, calls: number): void {
    const ns = micros * 1000;
    this.counts[bucketOf(ns < MAX_NS ? ns | 0 : MAX_NS)] += calls;
    this.total += calls;
  }

  /** Returns the latency at the given percentile, in ns. */
  atPercentile(percent: number): number {
    const wanted = Math.max(1, Math.floor((Math.min(percent, 100) / 100) * this.total + 0.5));
    let calls = 0;
    let bucket = 0;
    while (bucket < BUCKETS - 1 && (calls += this.counts[bucket]) < wanted) bucket++;
    const [first, last] = timesOf(bucket);
    return percent === 0 ? first : last;
  }

  /** Returns the cumulative call counts up to 1, 2, 4, … microseconds, omitting steps that add no calls. */
  sums(): Sum[] {
    const sums: Sum[] = [];
    let calls = 0;
    let bucket = 0;
    for (let bits = FIRST_SUM_BITS; calls < this.total; bits++) {
      const boundary = bucketOf(Math.min(2 ** bits, MAX_NS));
      const before = calls;
      for (; bucket <= boundary; bucket++) calls += this.counts[bucket];
      if (calls > before) sums.push({ upTo: Math.floor(timesOf(boundary)[1] / 1000), calls });
    }
    return sums;
  }
}
