/**
 * The search of `explore`, for a function in any language.
 *
 *   two runs without faults ─▶ for each fault and command:  run with the fault ─▶ reset ─▶ recover, if needed
 *
 * A reset does not reach the application's clients. After a case they may be reconnecting, have commands to resend,
 * or have an outdated slot map. To recover, the function runs without faults until it passes, so that no case fails
 * because of an earlier one.
 *
 * With `together`, schedule/search.ts chooses the cases. In each run, gate.ts and relayed.ts of that directory hold the
 * traffic, senders.ts attributes it to the actors, scheduler.ts chooses the next step, and runner.ts performs it.
 */
import { realMonotonicMs } from '../server/real-timers.js';
import { counted } from '../system/user-error.js';
import type { SextetError } from '../embed/error.js';
import type { ExploreOptions, ExploreSummary } from '../embed/public.js';
import { arrayOf, BOOLEAN, checkOptions, either, FUNCTION, integer, type Rules, TEXT } from '../embed/validate.js';
import { hasGoneOn, type TriedCase } from './causes.js';
import type { Driver, Thrown } from './driver.js';
import { describeExtent, isLimited } from './extent.js';
import { LateWork } from './late-work.js';
import { LeakSearch } from './leaks/search.js';
import { NeededKeys } from './needed-keys.js';
import { PLAN_RULES, Plan, type PlannedCase } from './plan.js';
import type { Case } from './report.js';
import { firstDifference, listCases, listNames, nameOf, searchError, showError, traceOf, withNotes } from './report.js';
import { MAX_COMMANDS, Run } from './run.js';
import { type Result, Runner } from './runner.js';
import { type Schedule, scheduleName } from './schedule/changes.js';
import { LONG_WAIT_MS } from './schedule/job-wait.js';
import { hasFailed, ScheduleSearch } from './schedule/search.js';
import { Target } from './target.js';
import { Verdicts } from './verdicts.js';

export const RULES: Rules<ExploreOptions> = {
  ...PLAN_RULES,
  timeoutMs: integer(1, 2 ** 31 - 1),
  budgetMs: integer(1, 2 ** 31 - 1),
  mayFail: either(BOOLEAN, FUNCTION),
  check: FUNCTION,
  accept: arrayOf(TEXT),
  leaks: either(BOOLEAN, integer(5, 100_000)),
};

/** One failure among these replays confirms the first. */
const REPLAYS = 2;
const NO_RACES = 'Not tried: races. They need explore() with together(), in JavaScript or Python.';
const STOPPED = 'The search stopped at the failure with the fewest changes.';
const WORKERS_RUN_LAST = 'Workers and subscribers run after the actors, even if an actor sleeps briefly.';

export async function search(given: unknown, driver: Driver, options: ExploreOptions): Promise<ExploreSummary> {
  const target = new Target(given);
  checkOptions('explore', options, RULES);
  if (options.leaks) return target.borrow(() => new LeakSearch(target, driver, options).run());
  return target.borrow(() => new Search(target, driver, options).run());
}

class Search {
  /** What may have kept the search from seeing a bug. It then warns, and is not complete. */
  private readonly gaps: string[] = [];
  private readonly notes: string[] = [];
  private readonly missed: Case[] = [];
  private readonly neededKeys = new NeededKeys(async (expiry) =>
    (await this.recover()) === null ? this.runner.runOnce(this.newRun(null), null, { expiry }) : null,
  );
  private difference: string | null = null;
  private firstRunNote: string | null = null;
  private baseline = new Run(null);
  private actorRequests = 0;
  private readonly lateWork = new LateWork();
  private readonly plan: Plan;
  private readonly runner: Runner;
  private readonly verdicts: Verdicts;
  private readonly budgetEndsAt: number;
  private readonly schedules: ScheduleSearch;

  constructor(
    private readonly target: Target,
    private readonly driver: Driver,
    private readonly options: ExploreOptions,
  ) {
    this.plan = new Plan(target, options);
    this.runner = new Runner(target, driver);
    this.verdicts = new Verdicts(driver, options);
    this.budgetEndsAt = realMonotonicMs() + (options.budgetMs ?? Infinity);
    this.schedules = new ScheduleSearch({
      verdicts: this.verdicts,
      depth: options.depth,
      skipsLongStalls: options.faults === 'all',
      budgetEndsAt: this.budgetEndsAt,
      run: (schedule) => this.runSchedule(schedule),
      runPatiently: (schedule) =>
        this.runner.runOnce(this.newRun(null), scheduleName(schedule), { schedule, jobWaitMs: LONG_WAIT_MS }),
      pair: driver.pair,
      wording: driver.wording,
      resetsDatabase: driver.resetsDatabase === true,
      recovers: async () => (await this.recover()) === null,
    });
  }

  async run(): Promise<ExploreSummary> {
    const stopWatching = this.driver.watch?.(
      (reason) => this.interrupt(reason),
      () => this.target.checkOwned(),
      () => this.runner.position,
    );
    try {
      const [first, second] = await this.countCommands();
      const cases = this.chooseCases(second.actors.actorCount > 0);
      await this.trySchedules(first, second);
      await this.tryCases(cases);
      return this.conclude();
    } catch (error) {
      throw this.runner.interruption ?? error;
    } finally {
      stopWatching?.();
    }
  }

  private interrupt(reason: string): string {
    const { runner, verdicts } = this;
    const heading = `${this.driver.wording.tool} stopped in ${runner.position}, because ${reason}.`;
    const soFar = `\nUntil then it ran ${counted(verdicts.count, 'case', 'cases')}, and ${verdicts.tally}.`;
    const error = verdicts.error(heading + (verdicts.count > 0 ? soFar : ''), []);
    runner.interrupt(error);
    return error.message;
  }

  private async trySchedules(first: Result, second: Result): Promise<void> {
    const { scheduleFaults, onlySchedule } = this.plan;
    if (scheduleFaults.length === 0) return;
    if (onlySchedule !== null) return this.schedules.replay(onlySchedule, second);
    await this.schedules.search(scheduleFaults, first, second);
    if (this.options.faults === undefined) return;
    for (const fault of this.schedules.unusedFaults(scheduleFaults)) {
      // The reply of a database is a step of its own, so `race` has already delayed it.
      const isGap = this.plan.named !== null && fault !== 'late-reply';
      (isGap ? this.gaps : this.notes).push(`'${fault}' applies to none of the steps.`);
    }
  }

  private async runSchedule(schedule: Schedule): Promise<Result> {
    const { runner, schedules, neededKeys } = this;
    const mayBeExcused = ({ actors }: Result): boolean => this.plan.named === null && actors.ttls.expiry !== undefined;
    const run = async (counts: (result: Result) => boolean): Promise<Result> => {
      const result = await this.runReplayed(scheduleName(schedule), counts, schedule);
      return mayBeExcused(result) ? { ...result, neededKey: await neededKeys.excuseFor(result) } : result;
    };
    // The excuse comes first, because it is much quicker than a confirmation.
    const result = await run((it) => !mayBeExcused(it) && schedules.wouldFail(it));
    const isUnconfirmed =
      result.neededKey === undefined && runner.mayHaveLeftJob(result) && schedules.wouldFail(result);
    return isUnconfirmed ? run((it) => schedules.wouldFail(it)) : result;
  }

  /** Returns a passing run if the driver wants failures to replay, and this one does not. */
  private async runReplayed(
    name: string | null,
    counts: (it: Result) => boolean,
    schedule?: Schedule,
  ): Promise<Result> {
    const { onUnreplayed } = this.driver;
    const run = (): Promise<Result> => this.runner.runConfirmed(() => this.newRun(null), name, counts, schedule);
    let result = await run();
    const { thrown } = result;
    // The replay of a hang would take the whole timeout.
    if (!onUnreplayed || thrown === null || thrown.kind === 'hang' || this.verdicts.failures.length > 0) return result;
    if (!this.schedules.wouldFail(result)) return result;
    for (let i = 0; i < REPLAYS; i++) if (this.schedules.wouldFail((result = await run()))) return result;
    onUnreplayed(scheduleName(schedule ?? []), thrown);
    return result;
  }

  private chooseCases(hasActors: boolean): PlannedCase[] {
    const { baseline, driver } = this;
    const isProgram = driver.wording.subject === 'program';
    const all = this.plan.cases(baseline, { hasActors, isProgram, hasCheck: driver.check !== undefined });
    const cases = all.filter(({ at }) => driver.selects?.(baseline.commands[at - 1]) ?? true);
    if (cases.length < all.length)
      this.gaps.push(`The choice of commands and keys left out ${all.length - cases.length} of ${all.length} cases.`);
    if (this.budgetEndsAt === Infinity) return cases;
    // A budget is spent first where wrong data is most likely: on writes that have run.
    const rank = ({ fault, at }: Case): number =>
      baseline.commands[at - 1]?.mayWrite ? Number(fault === 'lost-request') : 2;
    return cases.sort((a, b) => rank(a) - rank(b));
  }

  private async tryCases(cases: readonly PlannedCase[]): Promise<void> {
    const { driver, verdicts } = this;
    const { tool, subject, ifUnstable } = driver.wording;
    for (const [done, planned] of cases.entries()) {
      driver.onCase?.(nameOf(planned), { done, total: cases.length, failed: verdicts.failures.length });
      const result = await this.tryCase(planned);
      const left = cases.length - done - 1;
      // `mayFail` allows an error during the fault, but not a client that stays broken.
      const mustRecover = left > 0 || result.thrown?.isAllowed === true;
      // The rest of the test needs a current slot map too.
      const needsRecovery = result.run.undo !== null || (result.thrown !== null && mustRecover);
      const thrown = needsRecovery ? await this.recover() : null;
      const skipped = `${counted(left, 'case', 'cases')} did not run, because`;
      if (thrown !== null && mustRecover) {
        const problem =
          `${left > 0 ? `${skipped} after` : 'After'} ${nameOf(planned)} the ${subject} fails even without a fault. ` +
          `Either the application does not recover, or the ${subject} depends on earlier runs. ${ifUnstable}`;
        if (verdicts.failures.length === 0) throw errorWith(`${tool} stopped: ${problem}`, thrown);
        this.gaps.push(`${problem}\n${showError(thrown.error)}`);
        return;
      }
      if (left === 0 || realMonotonicMs() < this.budgetEndsAt) continue;
      this.gaps.push(`${skipped} the time budget ended: ${listCases(cases.slice(-left))}.`);
      return;
    }
  }

  /** A first run may also initialize the application, so the second one decides the numbers. */
  private async countCommands(): Promise<[Result, Result]> {
    const first = await this.checkedRun('');
    const second = await this.checkedRun(' in its second run');
    this.baseline = second.run;
    this.actorRequests = second.actors.commandCount;
    this.target.pinScripts();
    // A worker's start reaches into the first run. The search over schedules compares the steps instead.
    if (second.actors.scheduler.workers.length > 0) return [first, second];
    const change = firstDifference(first.run, this.baseline, Math.max(first.run.count, second.run.count));
    const note = change && `${change} in the second run. The cases follow the second run.`;
    // Libraries send some commands only once. If the steps of actors keep changing, their search is incomplete.
    if (note !== null && second.actors.actorCount > 0 && first.run.count > second.run.count) this.notes.push(note);
    else this.firstRunNote = note;
    return [first, second];
  }

  private async checkedRun(when: string): Promise<Result> {
    const { tool, subject, ifNoCommand, ifTooLong, ifJobIsNeeded } = this.driver.wording;
    const result = await this.runner.repeatUntil(
      () => this.runReplayed(null, hasFailed),
      ({ run }) => !run.hasRedirects,
    );
    const { run, actors, thrown, checkThrown } = result;
    if (actors.isAbandoned && (thrown === null || (thrown.kind !== 'hang' && actors.scheduler.isSerial))) {
      const problem = `The ${subject} of ${tool} ended before its actors. Await together().`;
      throw thrown === null ? searchError(problem) : errorWith(problem, thrown);
    }
    // Actors that sleep, block or call `others` overlap in the default order too, and workers are held back.
    const hasWorkers = actors.scheduler.workers.length > 0;
    const isRace = hasFailed(result) && (!actors.scheduler.isSerial || hasWorkers);
    if (isRace) this.schedules.judge(result);
    if (this.verdicts.failures.length > 0)
      throw this.verdicts.error(`${tool} failed in the first order that it tried.`, [
        ...this.schedules.notes,
        ...(hasWorkers ? [`${WORKERS_RUN_LAST} ${ifJobIsNeeded}`] : []),
        ...this.confirmationNotes,
      ]);
    if (isRace) return result; // a rule has accepted it
    if (thrown !== null) throw errorWith(`The ${subject} of ${tool} fails without a fault${when}:`, thrown);
    if (checkThrown !== null) throw errorWith(`The check of ${tool} fails without a fault${when}:`, checkThrown);
    if (actors.actorCount > 0 && actors.commandCount === 0)
      throw searchError(`${tool} injected no fault, because each actor sent no command${when}. ${ifNoCommand}`);
    if (run.count === 0 && actors.commandCount === 0)
      throw searchError(`${tool} injected no fault, because the ${subject} sent no command${when}. ${ifNoCommand}`);
    const { maxCommands = MAX_COMMANDS } = this.driver;
    if (run.count > maxCommands)
      throw searchError(`The ${subject} sent ${run.count} commands, and ${tool} allows ${maxCommands}. ${ifTooLong}`);
    return result;
  }

  private async tryCase(planned: PlannedCase): Promise<Result> {
    const { tool, subject, ifUnstable } = this.driver.wording;
    const name = nameOf(planned);
    const counts = (it: Result): boolean => !this.verdicts.tolerates(this.caseOf(planned, it), it);
    const runCase = (): Promise<Result> => this.runner.runConfirmed(() => this.newRun(planned), name, counts);
    let result = await runCase();
    // The previous case may have passed while its client was still disconnected.
    const isDoubtful = !result.isInjected || this.isMisrouted(result.run);
    if (isDoubtful && (await this.recover()) === null) result = await runCase();
    const { run, isInjected } = result;
    const thrown = result.thrown ?? result.checkThrown;
    if (!isInjected && thrown !== null && this.verdicts.failures.length === 0)
      throw errorWith(
        `The ${subject} of ${tool} passed at first, but later failed without a fault. ${ifUnstable}`,
        thrown,
      );
    this.difference ??= this.differenceIn(run, planned);
    if (isInjected) {
      this.verdicts.add(this.caseOf(planned, result), run.afterCrash === null ? result : { ...result, thrown: null });
      if (planned.at === 0 && thrown === null) this.notes.push(...lateStartNotes(name, run));
    } else this.missed.push(planned);
    return result;
  }

  private caseOf(planned: Case, { run, thrown, checkThrown }: Result): TriedCase {
    const { fault, at } = planned;
    const trace = traceOf(planned, run, this.target.cluster?.isDurable === true);
    const wentOn = hasGoneOn(fault, run.commands.slice(at), thrown ?? checkThrown);
    return { name: nameOf(planned), fault, trace, command: run.commands[at - 1], wentOn };
  }

  private get confirmationNotes(): string[] {
    const { together, ifJobPauses } = this.driver.wording;
    const wait = `${together} waited until the workers had been silent for ${LONG_WAIT_MS} ms`;
    return this.runner.confirmed.size > 0 ? [`The failure came back when ${wait}. ${ifJobPauses}`] : [];
  }

  /** Returns the last failure if the function no longer passes. */
  private async recover(): Promise<Thrown | null> {
    if (this.driver.isIsolated) return null;
    // An application that tolerates errors passes while it is disconnected, but sends fewer commands.
    const isComplete = (run: Run): boolean => run.count >= this.baseline.count || this.difference !== null;
    const last = await this.runner.repeatUntil(
      () => this.runner.runOnce(this.newRun(null), null),
      ({ run, thrown }) => thrown === null && isComplete(run) && !this.isMisrouted(run),
    );
    return last.thrown;
  }

  private newRun(planned: PlannedCase | null): Run {
    const { isIsolated, maxCommands } = this.driver;
    const run = new Run(planned, isIsolated ? undefined : (run) => this.lateWork.untilQuiet(run), maxCommands);
    if (planned?.at === 0) planned.injector.injectAtStart?.(run, this.baseline.firstRequest!);
    return run;
  }

  private isMisrouted(run: Run): boolean {
    return run.hasRedirects && !this.baseline.hasRedirects;
  }

  private differenceIn(run: Run, planned: Case): string | null {
    const change = firstDifference(this.baseline, run, planned.at);
    return change && `${change} in ${nameOf(planned)}. The search may miss commands, and a case may not replay.`;
  }

  private allGaps(): string[] {
    const { verdicts, missed, driver } = this;
    const { subject } = driver.wording;
    const { unfinished, unconfirmed } = this.runner;
    const { lateCommand } = this.baseline;
    const ifLate = lateCommand?.mayBlock ? `To include it, start its worker in the ${subject}.` : driver.wording.ifLate;
    return [
      ...this.plan.gaps,
      ...(driver.warnings?.() ?? []),
      ...verdicts.warnings,
      ...this.gaps,
      this.difference ?? this.firstRunNote,
      lateCommand && `${lateCommand.text} arrived after the ${subject} had ended, so it got no fault. ${ifLate}`,
      missed.length > 0 && `The ${subject} ended before the fault was reached in ${listCases(missed)}.`,
      unfinished.length > 0 &&
        `The ${subject} was left running in ${listNames(unfinished)}, which can affect later cases.`,
      unconfirmed.length > 0 &&
        `The ${subject} failed once in ${listNames(unconfirmed)}, and then passed twice. Either a job was slow, or ` +
          'a bug depends on timers or random numbers.',
      verdicts.hasCheckedNothing &&
        "An allowed error skipped the assertions in every case. Assert on the data in the option 'check'.",
    ].filter((each) => typeof each === 'string');
  }

  private conclude(): ExploreSummary {
    const { verdicts, schedules, driver } = this;
    const { tool } = driver.wording;
    const gaps = this.allGaps();
    const warnings = [...schedules.suspicions, ...gaps];
    const notes = [...this.plan.notes, ...this.notes, ...schedules.notes, ...verdicts.notes, ...warnings];
    const [commands, cases] = [this.baseline.count, verdicts.count];
    if (cases === 0) throw searchError(withNotes(`${tool} injected no fault.`, notes));
    const requests =
      commands > 0
        ? counted(commands, 'command', 'commands')
        : counted(this.actorRequests, 'relayed request', 'relayed requests');
    const scope = `${counted(cases, 'case', 'cases')} over ${requests}`;
    const heading = `${tool} ran ${scope}, and ${verdicts.tally}`;
    const searched = schedules.extent(gaps.length > 0);
    if (verdicts.failures.length > 0) {
      const lines = schedules.ending === 'failure' ? [STOPPED] : describeExtent(searched);
      throw verdicts.error([`${heading}.`, ...lines].join('\n'), [...notes, ...this.confirmationNotes]);
    }
    const extent = { ...searched, scope: [...searched.scope, ...this.describeUntried()] };
    const lines = [`${heading} (${[...verdicts.faults].join(', ')}).`, ...describeExtent(extent)];
    const complete = !isLimited(extent) && this.options.only === undefined;
    const summary = { commands, cases, complete, notes, text: withNotes(lines.join('\n'), notes) };
    if (driver.onPassed !== undefined) driver.onPassed(summary, extent);
    else if (warnings.length > 0 || isLimited(extent)) driver.warn(summary.text);
    return summary;
  }

  private describeUntried(): string[] {
    const { subject, allFaults } = this.driver.wording;
    const { untried } = this.plan;
    return [
      untried.length > 0 && `Not tried: ${untried.join(', ')}. To include them, ${allFaults}.`,
      subject === 'program' && this.options.only === undefined && NO_RACES,
    ].filter((each) => typeof each === 'string');
  }
}

/** A server cannot see a refused connection, so a client that has retried looks like one that has started late. */
function lateStartNotes(name: string, { refusesMs, firstRequest }: Run): string[] {
  if (firstRequest === null || firstRequest.afterMs < refusesMs) return [];
  return [
    `${name} refused connections for ${Math.round(refusesMs)} ms, and the first request arrived after ` +
      `${Math.round(firstRequest.afterMs)} ms. The case shows a retry only if the client tried to connect before the ` +
      'port reopened.',
  ];
}

export function errorWith(message: string, { error }: Thrown): SextetError {
  return searchError(`${message}\n${showError(error)}`, [], error);
}
