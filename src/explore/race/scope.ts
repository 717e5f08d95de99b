/** Ends the work of `sextet race` at a signal or a fatal error, and undoes what it has started. */
import { UserError } from '../../system/user-error.js';
import { SIGNALS } from '../../terminal/child.js';

export class Scope {
  signal: NodeJS.Signals | null = null;
  /** Makes the current and all later calls of `run` reject. */
  stop: (error: unknown) => void = () => {};
  private readonly stopped = new Promise<never>((_, reject) => (this.stop = reject));
  private readonly cleanups: (() => unknown)[] = [];
  private isStopped = false;

  /** The listeners stay, because a second Ctrl-C must not end this process before the cleanup has. */
  constructor() {
    this.stopped.catch(() => (this.isStopped = true));
    for (const signal of SIGNALS)
      process.on(signal, () => {
        this.signal ??= signal;
        this.stop(new UserError(`Stopped by ${signal}.`));
      });
    process.on('uncaughtException', this.stop);
  }

  /** An error of `work` is fatal, even where the search would take it for the result of a run. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await (this.isStopped ? this.stopped : Promise.race([this.stopped, work()]));
    } catch (error) {
      this.stop(error);
      throw error;
    }
  }

  defer(cleanup: () => unknown): void {
    this.cleanups.unshift(cleanup);
  }

  async close(onError: (error: Error) => void): Promise<void> {
    for (const cleanup of this.cleanups.splice(0)) await Promise.resolve().then(cleanup).catch(onError);
    process.off('uncaughtException', this.stop);
  }
}
