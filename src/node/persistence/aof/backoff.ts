/** Delays an AOF rewrite that the node cannot do without: by 1, 2, 4 … 60 seconds after each failure. */
const FIRST_PAUSE_MS = 1000;
const MAX_PAUSE_MS = 60_000;

export class Backoff {
  private pauseMs = FIRST_PAUSE_MS;
  private dueAt = 0;

  /** `now` is monotonic time. */
  isDue(now: number): boolean {
    return now >= this.dueAt;
  }

  onFailure(now: number): void {
    this.dueAt = now + this.pauseMs;
    this.pauseMs = Math.min(MAX_PAUSE_MS, this.pauseMs * 2);
  }

  reset(): void {
    this.pauseMs = FIRST_PAUSE_MS;
    this.dueAt = 0;
  }
}
