/**
 * `explore` for a function in another process. The pytest plugin calls `next` through its bridge:
 *
 *   next(null) ─▶ a step: run the function or the check ─▶ next(outcome) ─▶ a step ─▶ … ─▶ the result
 */
import type { SextetError } from '../embed/error.js';
import type { ExploreOptions, ExploreSummary, FailedCase } from '../embed/public.js';
import { type Call, type Driver, FUNCTION_WORDING, type Thrown, type Wording } from './driver.js';
import { scheduleRemote } from './schedule/remote.js';
import type { ScheduleRunner } from './schedule/runner.js';
import { search } from './search.js';

/** Stands for a Python exception. It comes back unchanged in `failures` and `cause`. */
interface RemoteError extends Pick<Thrown, 'kind' | 'site' | 'isAllowed'> {
  readonly message: string;
  /** Set after a timeout. */
  readonly isRunning?: boolean;
}

interface Step {
  readonly call: 'function' | 'check';
  readonly position: string;
  /** Extends the time limit. An alarm cannot ask for the actual time, because it may interrupt a call of the bridge. */
  readonly faultMs: number;
}

const WORDING: Wording = {
  ...FUNCTION_WORDING,
  only: (name) => `only="${name}"`,
  accept: (rules) => `accept=["${rules.join('", "')}"]`,
  mayFail: 'may_fail=True',
};

type Result =
  | { readonly summary: ExploreSummary; readonly warnings: readonly string[] }
  | Pick<SextetError, 'message' | 'code' | 'failures' | 'cause'>;

/** A failure that the search has found itself has no Python exception, and JSON would drop its message. */
function portable(error: unknown): unknown {
  return error instanceof Error ? { message: error.message } : error;
}

export class StepwiseSearch {
  private result: Promise<Result> | null = null;
  private run: { resolve(thrown: Thrown | null): void; reject(reason: Error): void } | null = null;
  private actors: ScheduleRunner | null = null;
  private flaws: string[] = [];
  private onRun: (step: Step) => void = () => {};

  constructor(
    private readonly target: unknown,
    private readonly options: ExploreOptions,
    private readonly hasCheck: boolean,
  ) {}

  /** Takes the outcome of the previous run, and all that the caller has found wrong with the test itself. */
  next(error: RemoteError | null, flaws: string[] = []): Promise<Result | Step> {
    this.flaws = flaws;
    const wantsRun = new Promise<Step>((resolve) => (this.onRun = resolve));
    const hang = error?.isRunning !== undefined && { hasEnded: async () => !error.isRunning };
    this.run?.resolve(error && { ...error, error, ...hang });
    this.result ??= this.start();
    return Promise.race([wantsRun, this.result]);
  }

  together(count: number, port: number): Promise<void> {
    return scheduleRemote(this.actors!, count, port);
  }

  refuseRequests(refuses: boolean): void {
    this.actors!.refusesRequests = refuses;
  }

  /** Ends a search that the caller has abandoned, and waits for its reset. */
  async close(): Promise<void> {
    const abandon = (): void => this.run?.reject(new Error('explore() was interrupted'));
    this.onRun = abandon;
    abandon();
    await this.result;
  }

  private start(): Promise<Result> {
    const warnings: string[] = [];
    const remote =
      (call: Step['call']): Call =>
      ({ faultMs }, position, actors) =>
        new Promise((resolve, reject) => {
          this.actors = actors;
          this.run = { resolve, reject };
          this.onRun({ call, position, faultMs: call === 'function' ? faultMs + actors.maxJobWaitMs : 0 });
        });
    const driver: Driver = {
      wording: WORDING,
      call: remote('function'),
      check: this.hasCheck ? remote('check') : undefined,
      warnings: () => this.flaws,
      warn: (message) => void warnings.push(message),
    };
    return search(this.target, driver, this.options).then(
      (summary) => ({ summary, warnings }),
      ({ message, code = 'INTERNAL', failures = [], cause }) => ({
        message,
        code,
        failures: failures.map((each: FailedCase) => ({ ...each, error: portable(each.error) })),
        cause: portable(cause),
      }),
    );
  }
}
