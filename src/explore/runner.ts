/** Runs the function once and judges it:  call ─▶ end the fault ─▶ `check` ─▶ reset. */
import { pause } from '../system/wait.js';
import { flushLoopback } from '../embed/loopback.js';
import { fingerprintOf, isConnectionError } from './causes.js';
import type { Driver, Thrown } from './driver.js';
import type { Run } from './run.js';
import type { Schedule } from './schedule/changes.js';
import { JobWait, LONG_WAIT_MS } from './schedule/job-wait.js';
import { ScheduleRunner } from './schedule/runner.js';
import type { PlannedExpiry } from './schedule/ttls.js';
import type { Target } from './target.js';

export interface Result {
  readonly run: Run;
  readonly actors: ScheduleRunner;
  /** The failure of the function, even if `mayFail` allows it. */
  readonly thrown: Thrown | null;
  readonly checkThrown: Thrown | null;
  readonly isInjected: boolean;
  /** Set if the run has failed after the expiry of this key, without which the test never passes. */
  readonly neededKey?: string | undefined;
}

interface RunOptions {
  readonly schedule?: Schedule | undefined;
  readonly expiry?: PlannedExpiry;
  readonly jobWaitMs?: number;
  beforeReset?(result: Result): Promise<void>;
}

/** The pauses between attempts to recover. Together they outlast the first reconnection delay of common clients. */
const RETRY_PAUSES_MS = [0, 10, 50, 100, 250, 600];
const RESETS_AFTER_HANG = 5;

export class Runner {
  /** The current run, as in "stopped in …". */
  position = 'a run without a fault';
  /** The cases in which the function never ended. */
  readonly unfinished: string[] = [];
  /** The runs whose failure neither came back nor had a visible cause. */
  readonly unconfirmed: string[] = [];
  /** The failures that have come back after a long wait for the workers. */
  readonly confirmed = new Set<string>();
  interruption: Error | null = null;
  private readonly jobWait = new JobWait();
  private lastCase: string | null = null;
  private abandonCall: (error: Error) => void = () => {};

  constructor(
    private readonly target: Target,
    private readonly driver: Driver,
  ) {}

  /** `name` is that of the case, or null for a run without a fault. */
  async runOnce(run: Run, name: string | null, options: RunOptions = {}): Promise<Result> {
    const { target, driver } = this;
    this.lastCase = name ?? this.lastCase;
    this.position = name ?? `a run without a fault${this.lastCase === null ? '' : ` after ${this.lastCase}`}`;
    const actors = new ScheduleRunner(target.servers, options.schedule, options.jobWaitMs ?? this.jobWait.ms);
    actors.ttls.planned = options.expiry;
    let result: Result;
    await actors.untilWorkersWait();
    target.checkOwned();
    target.setFilter(run.filter);
    try {
      const thrown = await this.unlessInterrupted(() => driver.call(run, this.position, actors)).finally(() =>
        actors.functionEnded().then(() => run.end()),
      );
      result = { run, actors, thrown, isInjected: run.isInjected, checkThrown: await this.check(run, actors) };
      this.jobWait.learn(actors.scheduler.jobPauseMs);
      await options.beforeReset?.(result);
    } finally {
      await actors.end();
      await target.reset(run.undo).finally(() => target.setFilter(undefined));
    }
    const hasEnded = actors.alsoEnded(result.thrown?.hasEnded ?? result.checkThrown?.hasEnded);
    if (hasEnded !== undefined && !(await this.resetUntil(hasEnded)) && name !== null) this.unfinished.push(name);
    return result;
  }

  /**
   * Like `runOnce`, but repeats a failed run with a long wait if `together` may have returned in the middle of a job.
   * `counts` says whether the failure would be reported, so that a tolerated one costs no time.
   */
  async runConfirmed(
    newRun: () => Run,
    name: string | null,
    counts: (result: Result) => boolean,
    schedule?: Schedule,
  ): Promise<Result> {
    const isDoubtful = (result: Result): boolean => this.mayHaveLeftJob(result) && counts(result);
    // The rest of the job must not reach the next run.
    const beforeReset = async (result: Result): Promise<void> => {
      if (isDoubtful(result)) await pause(LONG_WAIT_MS).then(() => result.actors.untilWorkersWait());
    };
    const hasty = await this.runOnce(newRun(), name, { schedule, beforeReset });
    if (!isDoubtful(hasty)) return hasty;
    const { jobWaitMs } = hasty.actors.scheduler;
    const patient =
      jobWaitMs >= LONG_WAIT_MS ? hasty : await this.runOnce(newRun(), name, { schedule, jobWaitMs: LONG_WAIT_MS });
    const thrown = patient.checkThrown ?? patient.thrown;
    const wasTooShort = patient.actors.scheduler.jobPauseMs > jobWaitMs || hasty.run.lateCommand?.mayBlock === false;
    if (thrown !== null) this.confirmed.add(fingerprintOf(thrown));
    else if (!wasTooShort) {
      // No request shows that the long wait has helped. If it has, the run fails again without it.
      const again = await this.runOnce(newRun(), name, { schedule, jobWaitMs, beforeReset });
      if (!isDoubtful(again)) this.unconfirmed.push(this.position);
      this.jobWait.lengthen();
    }
    return patient;
  }

  mayHaveLeftJob({ actors, thrown, checkThrown }: Result): boolean {
    const failure = checkThrown ?? thrown;
    if (failure === null || thrown?.kind === 'hang' || this.confirmed.has(fingerprintOf(failure))) return false;
    return actors.scheduler.mayHaveLeftJob && !actors.isAbandoned;
  }

  /** Calls `run` a limited number of times, and returns the last result. */
  async repeatUntil(run: () => Promise<Result>, isGood: (result: Result) => boolean): Promise<Result> {
    let result = await run();
    for (const ms of RETRY_PAUSES_MS) {
      if (this.driver.isIsolated || isGood(result) || result.thrown?.kind === 'hang') break;
      if (ms > 0) await pause(ms).then(() => this.target.reset());
      result = await run();
    }
    return result;
  }

  /** Makes the current or next run reject, without waiting for the function. */
  interrupt(error: Error): void {
    this.interruption ??= error;
    this.target.setFilter(undefined);
    this.abandonCall(error);
  }

  private unlessInterrupted(call: () => Promise<Thrown | null>): Promise<Thrown | null> {
    return new Promise((resolve, reject) => {
      this.abandonCall = reject;
      if (this.interruption === null) call().then(resolve, reject);
      else reject(this.interruption);
    });
  }

  /** A check may use the application's client, which may still be reconnecting. */
  private async check(run: Run, actors: ScheduleRunner): Promise<Thrown | null> {
    const { check } = this.driver;
    if (check === undefined) return null;
    // A command that the function did not await must count as late, and the check must see its effect.
    await flushLoopback();
    this.target.setFilter(undefined);
    let thrown: Thrown | null = null;
    for (const ms of RETRY_PAUSES_MS) {
      if (ms > 0) await pause(ms);
      thrown = await this.unlessInterrupted(() => check(run, this.position, actors));
      if (thrown?.kind !== 'error' || !isConnectionError(thrown.error)) break;
    }
    return thrown;
  }

  /** A reset frees locks and blocked clients, so a function that hung may now go on, write, and block again. */
  private async resetUntil(hasEnded: () => Promise<boolean>): Promise<boolean> {
    for (let i = 0; i < RESETS_AFTER_HANG; i++) {
      const isOver = await hasEnded();
      await this.target.reset();
      if (isOver) return true;
    }
    return false;
  }
}
