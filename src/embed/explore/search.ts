/**
 * The search of `explore`, for a function in any language.
 *
 *   two runs without faults ─▶ for each fault and command:  run with the fault ─▶ reset ─▶ recover, if needed
 *
 * A reset does not reach the application's clients. After a case they may be reconnecting, have commands to resend,
 * or have an outdated slot map. To recover, the function runs without faults until it passes, so that no case fails
 * because of an earlier one.
 */
import { counted } from '../../tools/user-error.js';
import { pause } from '../../tools/wait.js';
import type { ExploreOptions, ExploreSummary } from '../public.js';
import { checkOptions, integer, type Rules } from '../validate.js';
import { PLAN_RULES, Plan, type PlannedCase } from './plan.js';
import type { Case, Failure } from './report.js';
import { firstDifference, listCases, nameOf, searchError, showError, showFailure, withNotes } from './report.js';
import { MAX_COMMANDS, Run } from './run.js';
import { Target } from './target.js';

/** How a run of the function failed. */
export interface Thrown {
  readonly error: unknown;
  /** Set if the function is still running. Waits a little, and resolves with true if it has ended. */
  readonly hasEnded?: () => Promise<boolean>;
}

/** The part of `explore` that depends on the language. */
export interface Driver {
  /** Runs the function, and resolves with null if it passes. A rejection ends the search. */
  call(run: Pick<Run, 'waitedMs'>): Promise<Thrown | null>;
  /** Returns the source text of the option that replays a case. */
  onlyOption(name: string): string;
  warn(message: string): void;
}

interface Result {
  readonly run: Run;
  readonly thrown: Thrown | null;
  readonly isInjected: boolean;
}

const RULES: Rules<ExploreOptions> = {
  ...PLAN_RULES,
  timeoutMs: integer(1, 2 ** 31 - 1),
};
/** The pauses between attempts to recover. Together they outlast the first reconnection delay of common clients. */
const RETRY_PAUSES_MS = [0, 10, 50, 100, 250, 600];
const RESETS_AFTER_HANG = 5;

export async function search(given: unknown, driver: Driver, options: ExploreOptions): Promise<ExploreSummary> {
  const target = new Target(given);
  checkOptions('explore', options, RULES);
  return target.borrow(() => new Search(target, driver, options).run());
}

class Search {
  private readonly notes: string[] = [];
  private readonly failures: Failure[] = [];
  private readonly injected: Case[] = [];
  private readonly missed: Case[] = [];
  private readonly unfinished: Case[] = [];
  private difference: string | null = null;
  private firstRunNote: string | null = null;
  private baseline = new Run(null);
  private readonly plan: Plan;

  constructor(
    private readonly target: Target,
    private readonly driver: Driver,
    options: ExploreOptions,
  ) {
    this.plan = new Plan(target, options);
  }

  async run(): Promise<ExploreSummary> {
    await this.countCommands();
    const cases = this.plan.cases(this.baseline);
    for (const [i, planned] of cases.entries()) {
      const result = await this.tryCase(planned);
      const left = cases.length - i - 1;
      // The rest of the test needs a current slot map too.
      const needsRecovery = result.run.undo !== null || (result.thrown !== null && left > 0);
      const thrown = needsRecovery ? await this.recover() : null;
      if (thrown === null || left === 0) continue;
      const problem =
        `${counted(left, 'case', 'cases')} did not run, because after ${nameOf(planned)} the function fails even without a fault. ` +
        `Create its clients and other state inside it, and close them there.\n${showError(thrown.error)}`;
      if (this.failures.length === 0) throw searchError(`explore() stopped: ${problem}`, [], thrown.error);
      this.notes.push(problem);
      break;
    }
    return this.conclude();
  }

  /** A first run may also initialize the application, so the second one decides the numbers. */
  private async countCommands(): Promise<void> {
    const first = await this.checkedRun('');
    this.baseline = await this.checkedRun(' in its second run');
    const change = firstDifference(first, this.baseline, MAX_COMMANDS);
    if (change !== null) this.firstRunNote = `${change} in the second run. The cases follow the second run.`;
  }

  private async checkedRun(when: string): Promise<Run> {
    const { run, thrown } = await this.repeatUntil((result) => !result.run.hasRedirects);
    if (thrown !== null)
      throw searchError(
        `The function of explore() fails without a fault${when}:\n${showError(thrown.error)}`,
        [],
        thrown.error,
      );
    if (run.count === 0)
      throw searchError(
        `explore() injected no fault, because the function sent no command${when}. Connect its client to this server or ` +
          'cluster, and wait for the replies. Handshakes and calls of command() do not count.',
      );
    if (run.count > MAX_COMMANDS)
      throw searchError(
        `The function sent ${run.count} commands, and explore() allows ${MAX_COMMANDS}. Write its data before the call.`,
      );
    return run;
  }

  private async runOnce(planned: PlannedCase | null): Promise<Result> {
    const { target } = this;
    const run = new Run(planned);
    let result: Result;
    target.checkOwned();
    target.setFilter(run.filter);
    try {
      const thrown = await this.driver.call(run).finally(() => run.end());
      result = { run, thrown, isInjected: run.isInjected };
    } finally {
      await target.reset(run.undo).finally(() => target.setFilter(undefined));
    }
    if (result.thrown?.hasEnded === undefined) return result;
    // A reset frees locks and blocked clients, so a function that hung may now go on, write, and block again.
    for (let i = 0; i < RESETS_AFTER_HANG; i++) {
      const hasEnded = await result.thrown.hasEnded();
      await target.reset();
      if (hasEnded) return result;
    }
    if (planned !== null) this.unfinished.push(planned);
    return result;
  }

  private async tryCase(planned: PlannedCase): Promise<Result> {
    let result = await this.runOnce(planned);
    // The previous case may have passed while its client was still disconnected.
    const isDoubtful = !result.isInjected || this.isMisrouted(result.run);
    if (isDoubtful && (await this.recover()) === null) result = await this.runOnce(planned);
    const { run, thrown, isInjected } = result;
    if (!isInjected && thrown !== null && this.failures.length === 0)
      throw searchError(
        `The function of explore() passed at first, but later failed without a fault. Create its clients and other ` +
          `state inside it.\n${showError(thrown.error)}`,
        [],
        thrown.error,
      );
    this.difference ??= this.differenceIn(run, planned);
    (isInjected ? this.injected : this.missed).push(planned);
    if (isInjected && thrown !== null) this.failures.push({ ...planned, run, error: thrown.error });
    return result;
  }

  /** Returns the last failure if the function no longer passes. */
  private async recover(): Promise<Thrown | null> {
    // An application that tolerates errors passes while it is disconnected, but sends fewer commands.
    const isComplete = (run: Run): boolean => run.count >= this.baseline.count || this.difference !== null;
    const last = await this.repeatUntil(
      ({ run, thrown }) => thrown === null && isComplete(run) && !this.isMisrouted(run),
    );
    return last.thrown;
  }

  private isMisrouted(run: Run): boolean {
    return run.hasRedirects && !this.baseline.hasRedirects;
  }

  /** Runs the function without faults a limited number of times, and returns the last result. */
  private async repeatUntil(isGood: (result: Result) => boolean): Promise<Result> {
    let result = await this.runOnce(null);
    for (const ms of RETRY_PAUSES_MS) {
      const hasTimedOut = result.thrown?.hasEnded !== undefined;
      if (isGood(result) || hasTimedOut) break;
      if (ms > 0) await pause(ms).then(() => this.target.reset());
      result = await this.runOnce(null);
    }
    return result;
  }

  private differenceIn(run: Run, planned: Case): string | null {
    const change = firstDifference(this.baseline, run, planned.at);
    return change && `${change} in ${nameOf(planned)}. The search may miss commands, and a case may not replay.`;
  }

  private conclude(): ExploreSummary {
    const { failures, injected, missed, unfinished, driver } = this;
    const { lateCommand } = this.baseline;
    const warnings = [
      this.difference ?? this.firstRunNote,
      lateCommand && `${lateCommand.text} arrived after the function had ended, so it got no fault. Await its reply.`,
      missed.length > 0 && `The function ended before the fault was reached in ${listCases(missed)}.`,
      unfinished.length > 0 &&
        `The function was left running in ${listCases(unfinished)}, which can affect later cases.`,
    ].filter((each) => typeof each === 'string');
    const notes = [...this.plan.notes, ...this.notes, ...warnings];
    const [commands, cases] = [this.baseline.count, injected.length];
    const scope = `${counted(cases, 'case', 'cases')} over ${counted(commands, 'command', 'commands')}`;
    const [first, ...others] = failures;
    if (first !== undefined) {
      const paragraphs = [
        `explore() ran ${scope}, and ${failures.length} failed.`,
        showFailure(first, this.target.cluster?.isDurable === true),
        `To replay this case, pass ${driver.onlyOption(nameOf(first))}.` +
          (others.length > 0 ? `\nAlso failed: ${listCases(others)}.` : ''),
      ];
      const failed = failures.map((each) => ({ case: nameOf(each), error: each.error }));
      throw searchError(withNotes(paragraphs.join('\n\n'), notes), failed, first.error);
    }
    if (cases === 0) throw searchError(withNotes('explore() injected no fault.', notes));
    const faults = new Set(injected.map(({ fault }) => fault));
    const text = withNotes(`explore() ran ${scope}, and all passed (${[...faults].join(', ')}).`, notes);
    if (warnings.length > 0) driver.warn(text);
    return { commands, cases, notes, text };
  }
}
