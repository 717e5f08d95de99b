/**
 * Delays automatic AOF rewrites that keep failing, because each failure leaves a small incremental file (Redis:
 * aofRewriteLimited). The delay is one minute after the third failure and doubles up to one hour. A manual BGREWRITEAOF
 * is never delayed.
 *
 *   3 failures ─▶ 1 min ─▶ another failure ─▶ 2 min ─▶ … ─▶ 60 min
 */
const FAILURES_ALLOWED = 3;
const MAX_MINUTES = 60;

export class RewriteLimit {
  /** The number of failures since the last successful rewrite (INFO aof_rewrites_consecutive_failures). */
  failures = 0;
  private minutes = 0;
  private until: number | null = null;

  constructor(private readonly log: (line: string) => void) {}

  /** Returns true if an automatic rewrite must be delayed. `now` is monotonic time in seconds. */
  isLimited(now: number): boolean {
    if (this.failures < FAILURES_ALLOWED) {
      this.minutes = 0;
      this.until = null;
      return false;
    }
    if (this.until !== null) {
      if (now < this.until) return true;
      this.until = null;
      return false;
    }
    this.minutes = Math.min(MAX_MINUTES, Math.max(1, this.minutes * 2));
    this.until = now + this.minutes * 60;
    const what = 'Several failed AOF rewrites in a row triggered the limit';
    this.log(`${what}: automatic rewrites pause for ${this.minutes} min`);
    return true;
  }
}
