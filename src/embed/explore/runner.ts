/** Runs the function once and judges it:  call ─▶ end the fault ─▶ `check` ─▶ reset. */
import { pause } from '../../tools/wait.js';
import { flushLoopback } from '../loopback.js';
import { isConnectionError } from './causes.js';
import type { Driver, Thrown } from './driver.js';
import type { Run } from './run.js';
import type { Schedule } from './schedule/changes.js';
import { ScheduleRunner } from './schedule/runner.js';
import type { Expiry } from './schedule/ttls.js';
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

/** The pauses between attempts to recover. Together they outlast the first reconnection delay of common clients. */
const RETRY_PAUSES_MS = [0, 10, 50, 100, 250, 600];
const RESETS_AFTER_HANG = 5;

export class Runner {
  /** The current run, as in "stopped in …". */
  position = 'a run without a fault';
  /** The cases in which the function never ended. */
  readonly unfinished: string[] = [];
  interruption: Error | null = null;
  private lastCase: string | null = null;
  private abandonCall: (error: Error) => void = () => {};

  constructor(
    private readonly target: Target,
    private readonly driver: Driver,
  ) {}

  /** `name` is that of the case, or null for a run without a fault. */
  async runOnce(run: Run, name: string | null, schedule?: Schedule, expiryAtStart?: Expiry): Promise<Result> {
    const { target, driver } = this;
    this.lastCase = name ?? this.lastCase;
    this.position = name ?? `a run without a fault${this.lastCase === null ? '' : ` after ${this.lastCase}`}`;
    const actors = new ScheduleRunner(target.servers, schedule);
    actors.ttls.expiryAtStart = expiryAtStart;
    let result: Result;
    await actors.untilWorkersWait();
    target.checkOwned();
    target.setFilter(run.filter);
    try {
      const thrown = await this.unlessInterrupted(() => driver.call(run, this.position, actors)).finally(() =>
        actors.functionEnded().then(() => run.end()),
      );
      result = { run, actors, thrown, isInjected: run.isInjected, checkThrown: await this.check(run, actors) };
    } finally {
      await actors.end();
      await target.reset(run.undo).finally(() => target.setFilter(undefined));
    }
    const hasEnded = actors.alsoEnded(result.thrown?.hasEnded ?? result.checkThrown?.hasEnded);
    if (hasEnded !== undefined && !(await this.resetUntil(hasEnded)) && name !== null) this.unfinished.push(name);
    return result;
  }

  /** Runs the function without faults a limited number of times, and returns the last result. */
  async repeatUntil(newRun: () => Run, isGood: (result: Result) => boolean): Promise<Result> {
    let result = await this.runOnce(newRun(), null);
    for (const ms of RETRY_PAUSES_MS) {
      if (this.driver.isIsolated || isGood(result) || result.thrown?.kind === 'hang') break;
      if (ms > 0) await pause(ms).then(() => this.target.reset());
      result = await this.runOnce(newRun(), null);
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
