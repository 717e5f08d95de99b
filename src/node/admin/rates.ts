/**
 * Computes a per-second rate, such as INFO's `instantaneous_ops_per_sec`. The rate is the mean of the last 16 samples,
 * which are taken every 100 ms and stored in a ring buffer.
 */

const SAMPLES = 16;

export class Rate {
  private readonly samples = new Float64Array(SAMPLES);
  private next = 0;
  private lastTotal = 0;
  private lastMs = 0;

  /** Records a sample. `total` is the counter's current value, which decreases only when the statistics are reset. */
  sample(total: number, nowMs: number): void {
    const ms = nowMs - this.lastMs;
    const grown = Math.max(0, total - this.lastTotal);
    this.lastTotal = total;
    this.lastMs = nowMs;
    if (ms <= 0) return;
    this.samples[this.next] = (grown * 1000) / ms;
    this.next = (this.next + 1) % SAMPLES;
  }

  perSecond(): number {
    return this.samples.reduce((sum, each) => sum + each, 0) / SAMPLES;
  }

  reset(): void {
    this.samples.fill(0);
    this.lastTotal = 0;
  }
}
