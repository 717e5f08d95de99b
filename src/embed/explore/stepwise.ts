/**
 * `explore` for a function in another process. The pytest plugin calls `next` through its bridge:
 *
 *   next(null) ─▶ null: run the function ─▶ next(outcome) ─▶ null: run it again ─▶ … ─▶ the result
 */
import type { SextetError } from '../error.js';
import type { ExploreOptions, ExploreSummary } from '../public.js';
import { type Driver, search, type Thrown } from './search.js';

/** Stands for a Python exception. It comes back unchanged in `failures` and `cause`. */
interface RemoteError {
  readonly message: string;
  /** Set after a timeout. */
  readonly isRunning?: boolean;
}

type Result =
  | { readonly summary: ExploreSummary; readonly warnings: readonly string[] }
  | Pick<SextetError, 'message' | 'code' | 'failures' | 'cause'>;

export class StepwiseSearch {
  private result: Promise<Result> | null = null;
  private run: { resolve(thrown: Thrown | null): void; reject(reason: Error): void } | null = null;
  private onRun: () => void = () => {};

  constructor(
    private readonly target: unknown,
    private readonly options: ExploreOptions,
  ) {}

  /** Takes the outcome of the previous run. Resolves with null if the function must run again. */
  next(error: RemoteError | null): Promise<Result | null> {
    const wantsRun = new Promise<null>((resolve) => (this.onRun = () => resolve(null)));
    const hang = error?.isRunning !== undefined && { hasEnded: async () => !error.isRunning };
    this.run?.resolve(error && { error, ...hang });
    this.result ??= this.start();
    return Promise.race([wantsRun, this.result]);
  }

  /** Ends a search that the caller has abandoned, and waits for its reset. */
  async close(): Promise<void> {
    this.onRun = () => this.run?.reject(new Error('explore() was interrupted'));
    this.onRun();
    await this.result;
  }

  private start(): Promise<Result> {
    const warnings: string[] = [];
    const driver: Driver = {
      call: () =>
        new Promise((resolve, reject) => {
          this.run = { resolve, reject };
          this.onRun();
        }),
      onlyOption: (name) => `only="${name}"`,
      warn: (message) => void warnings.push(message),
    };
    return search(this.target, driver, this.options).then(
      (summary) => ({ summary, warnings }),
      ({ message, code = 'INTERNAL', failures = [], cause }) => ({ message, code, failures, cause }),
    );
  }
}
