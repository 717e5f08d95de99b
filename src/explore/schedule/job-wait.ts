/**
 * Decides how long `together` waits for workers after its actors have ended. A job that sleeps, or that runs in a child
 * process, looks like one that has ended. A long wait in every run would make a search take minutes, so the first run
 * measures the pauses of the jobs, and a failure is confirmed with a long wait.
 */

/** The silence after which the jobs count as done, in the run that confirms a failure. */
export const LONG_WAIT_MS = 1000;
/** Bounds the wait for a worker that never falls silent, or never listens again. */
export const MAX_WAIT_MS = 3000;
export const FIRST_WAIT_MS = 300;
const MARGIN_MS = 30;

export class JobWait {
  private learnedMs: number | null = null;

  get ms(): number {
    return this.learnedMs ?? FIRST_WAIT_MS;
  }

  /** Takes the longest silence after which a job went on, or 0. */
  learn(pauseMs: number): void {
    const neededMs = pauseMs > 0 ? Math.min(LONG_WAIT_MS, 1.5 * pauseMs + MARGIN_MS) : 0;
    this.learnedMs = Math.max(this.learnedMs ?? 0, neededMs);
  }

  /** For a job whose last effect is not a request, so that its pause cannot be measured. */
  lengthen(): void {
    this.learn(2 * Math.max(this.ms, MARGIN_MS));
  }
}
