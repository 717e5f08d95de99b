/**
 * The search over the schedules of a function that calls `together`. Each passing run offers changes at its later
 * steps, and schedules with fewer changes run first. The first failure is therefore among the simplest.
 */
import { realMonotonicMs } from '../../../server/real-timers.js';
import { counted } from '../../../tools/user-error.js';
import { listNames, longStallNote } from '../report.js';
import type { Result } from '../runner.js';
import type { Verdicts } from '../verdicts.js';
import { Frontier, levelOf, onlyReorders, type Schedule, type ScheduleFault, scheduleName, STAY } from './changes.js';
import { Hints } from './hints.js';
import { Repeatability } from './repeatability.js';

const DEFAULT_DEPTH = 2;
/** The budget of a search without a time budget. Unlike a time, it gives the same verdict on every machine. */
const MAX_CASES = 1000;
/** The search goes on for this many cases of the same length after a failure, to find other causes. */
const CASES_AFTER_FAILURE = 20;
/** The application's timers can shift the steps of a replay. */
const REPLAY_ATTEMPTS = 3;

interface Parts {
  run(schedule: Schedule): Promise<Result>;
  readonly verdicts: Verdicts;
  readonly depth: number | undefined;
  readonly skipsLongStalls: boolean;
  readonly budgetEndsAt: number;
  /** Resolves with true if the function still passes in the default order. */
  recovers(): Promise<boolean>;
}

export class ScheduleSearch {
  /** A sentence that says how far the search got. */
  extent = '';
  /** Only this warns. Correct programs have cases that never happen, such as a subscriber's turn before any message. */
  isOverBudget = false;
  private readonly remarks: string[] = [];
  private readonly missed: string[] = [];
  private readonly longStalls: string[] = [];
  private readonly services = { ordered: new Set(['Redis']), unreadable: new Set<string>() };
  private readonly isRelayUsed = new Map<string, boolean>();
  private hasOfferedStay = false;
  private hasJudgedDefault = false;
  private sharesConnection = false;
  private hasOverruledMayFail = false;

  constructor(private readonly parts: Parts) {}

  get notes(): string[] {
    const { missed } = this;
    return [
      ...this.remarks,
      ...[...this.isRelayUsed].map(
        ([name, isUsed]) =>
          !isUsed && `No actor used the relay to ${name}. If one should, connect to the address that relay() returns.`,
      ),
      missed.length > 0 &&
        `${counted(missed.length, 'case', 'cases')} never happened, because an actor stayed asleep or the steps ` +
          `differed: ${listNames(missed)}. If actors wait for each other in a pool or an auto-pipeline, give each ` +
          'its own client. If they sleep, use short, constant delays. This is expected if an actor waits for a ' +
          'message, a mutex or a shared promise.',
      this.longStalls.length > 0 && longStallNote('pause', this.longStalls),
      this.hasOverruledMayFail &&
        'An error is not allowed when only the order has changed. If it is expected, catch it in the actor.',
      this.sharesConnection &&
        'Actors share a connection, which limits their orders, and WATCH does not protect one from another. ' +
          'If they stand for separate processes, give each its own client.',
    ].filter((each) => typeof each === 'string');
  }

  async replay(schedule: Schedule): Promise<void> {
    let result = await this.run(schedule);
    for (let i = 1; i < REPLAY_ATTEMPTS && !result.actors.isApplied && !hasFailed(result); i++)
      result = await this.run(schedule);
    this.judge(result);
  }

  /** `first` and `baseline` are runs in the default order. */
  async search(faults: readonly ScheduleFault[], first: Result, baseline: Result): Promise<void> {
    const { verdicts, depth = DEFAULT_DEPTH, budgetEndsAt } = this.parts;
    const frontier = new Frontier(faults, depth);
    const hints = new Hints(first.actors.endState, baseline.actors.endState);
    const repeats = new Repeatability(first.actors.trace.steps, baseline.actors.trace.steps);
    this.extend(frontier, baseline);
    if (faults.includes('race')) this.judge(baseline);
    let count = verdicts.count;
    for (let schedule = this.next(frontier); schedule !== null; schedule = this.next(frontier)) {
      const result = await this.runAndCompare(schedule, repeats);
      this.judge(result);
      if (verdicts.failures.length > 0) return this.findOtherCauses(frontier, result);
      if (result.actors.isApplied && !hasFailed(result)) {
        this.extend(frontier, result);
        hints.add(schedule, result.actors.endState);
      }
      if (budgetEndsAt === Infinity ? ++count >= this.maxCases : realMonotonicMs() >= budgetEndsAt) break;
    }
    this.isOverBudget = frontier.size > 0;
    if (!this.isOverBudget) await repeats.checkData(async () => (await this.run([])).actors.trace.steps);
    this.extent = `${this.describeExtent(depth, frontier.size, repeats)}\n${this.describeServices()}`;
    this.remarks.push(...hints.notes(faults.includes('race') && !frontier.hasSerialOrder));
  }

  private get maxCases(): number {
    return this.hasOfferedStay ? 2 * MAX_CASES : MAX_CASES;
  }

  private extend(frontier: Frontier, { actors }: Result): void {
    const { scheduler, schedule, offers, actorCount } = actors;
    frontier.extend(schedule, [...offers, ...scheduler.wakeOffers]);
    if (this.hasOfferedStay || !scheduler.hasCalledOthers || actorCount + scheduler.workers.length === 1) return;
    this.hasOfferedStay = true;
    frontier.extend([], [STAY]);
  }

  /** A timer or a stall can shift the steps of one run, so only a difference that comes back counts. */
  private async runAndCompare(schedule: Schedule, repeats: Repeatability): Promise<Result> {
    for (let attempt = 1; ; attempt++) {
      const result = await this.run(schedule);
      if (hasFailed(result) || repeats.difference !== null) return result;
      const { steps } = result.actors.trace;
      const difference = repeats.differenceIn(schedule, steps);
      if (difference !== null && attempt < REPLAY_ATTEMPTS) continue;
      repeats.difference = difference;
      repeats.add(schedule, steps);
      return result;
    }
  }

  private next(frontier: Frontier): Schedule | null {
    for (;;) {
      const schedule = frontier.take();
      if (!this.parts.skipsLongStalls || !schedule?.at(-1)?.isLongStall) return schedule;
      this.longStalls.push(scheduleName(schedule));
    }
  }

  private describeServices(): string {
    const names = [...this.services.ordered].join(', ').replace(/, (?!.*, )/, ' and ');
    return `It ordered the requests to ${names}, but not those to any service without a relay().`;
  }

  private describeExtent(depth: number, left: number, { difference, changingRead }: Repeatability): string {
    const incomplete = `The search was incomplete at depth ${depth}`;
    const [unreadable] = this.services.unreadable;
    if (left === 0 && unreadable !== undefined)
      return `${incomplete}: it cannot order the requests to ${unreadable}. Turn off TLS and compression in that client.`;
    if (left === 0 && difference !== null)
      return (
        `${incomplete}, because its runs differ: ${difference}.\nOnly Redis is reset between runs, so reset other ` +
        'data at the start of the function. Do one-time work before the search, and keep timers long.'
      );
    if (left === 0 && this.missed.length === 0 && changingRead !== null)
      return (
        `The search ran every case at depth ${depth}, but ${changingRead} read other data in equal runs.\n` +
        'Unless only IDs or times differ, reset the database at the start of the function.'
      );
    if (left === 0 && this.missed.length === 0) return `The search was complete at depth ${depth}.`;
    const missed = counted(this.missed.length, 'case', 'cases');
    if (left === 0) return `${incomplete}: it could not produce ${missed}.`;
    const budget = this.parts.budgetEndsAt === Infinity ? `budget of ${this.maxCases} cases` : 'time budget';
    return (
      `The ${budget} ended the search at depth ${depth}, with at least ${counted(left, 'case', 'cases')} left. ` +
      'Lower the depth, or set a longer time budget.'
    );
  }

  /** Names the faults that the options list, but that had no case. */
  noteUnused(faults: readonly ScheduleFault[]): void {
    if (this.isOverBudget || this.parts.verdicts.failures.length > 0) return;
    for (const fault of faults)
      if (!this.parts.verdicts.faults.has(fault) && (fault !== 'pause' || this.longStalls.length === 0))
        this.remarks.push(`'${fault}' applies to none of the steps.`);
  }

  /** Records a run. One that failed counts even if a change never happened, because Redis allows its order too. */
  judge(result: Result): void {
    const { trace, scheduler, schedule, actorCount, isApplied } = result.actors;
    this.sharesConnection ||= scheduler.sharesConnection;
    for (const { name, isOrdered } of result.actors.services)
      this.services[isOrdered ? 'ordered' : 'unreadable'].add(name);
    for (const { name, isUsed } of result.actors.relayUse)
      if (!this.isRelayUsed.get(name)) this.isRelayUsed.set(name, isUsed);
    if (!isApplied && !hasFailed(result)) return void this.missed.push(scheduleName(schedule));
    if (schedule.length === 0 && this.hasJudgedDefault) return;
    this.hasJudgedDefault ||= schedule.length === 0;
    const changes = schedule.filter((change) => scheduler.applied.has(change));
    const main = changes.find(({ fault }) => fault !== 'race') ?? changes.at(-1);
    const story = changes.map((change) => trace.describe(change)).join(' ') || 'The actors ran in their default order.';
    const { thrown } = result;
    const isUnjustified = thrown?.isAllowed === true && onlyReorders(changes);
    this.hasOverruledMayFail ||= isUnjustified;
    this.parts.verdicts.add(
      {
        name: scheduleName(schedule),
        fault: main?.fault ?? 'race',
        command: main && trace.commandAt(main),
        changes: changes
          .filter(({ at }) => at > 1)
          .map((change) => ({ fault: change.fault, command: trace.commandAt(change) })),
        wentOn: true,
        trace: hasFailed(result) ? `${story}\n\n${trace.draw(actorCount, changes)}` : story,
      },
      isUnjustified ? { ...result, thrown: { ...thrown, isAllowed: false } } : result,
    );
  }

  private run(schedule: Schedule): Promise<Result> {
    return this.parts.run(schedule);
  }

  private async findOtherCauses(frontier: Frontier, failed: Result): Promise<void> {
    const { schedule } = failed.actors;
    this.extent = 'The search stopped at the failure with the fewest changes.';
    if (failed.thrown?.kind === 'hang') return; // each further one would take the whole timeout
    if (!(await this.parts.recovers()))
      return void this.remarks.push(
        `After ${scheduleName(schedule)} the function fails in the default order too. Create its state inside it.`,
      );
    if (!hasFailed(await this.run(schedule)))
      this.remarks.push(`${scheduleName(schedule)} passed when it ran again. It depends on timers or random numbers.`);
    for (let i = 0; i < CASES_AFTER_FAILURE && realMonotonicMs() < this.parts.budgetEndsAt; i++) {
      const next = this.next(frontier);
      if (next === null || levelOf(next) !== levelOf(schedule)) return;
      const result = await this.run(next);
      this.judge(result);
      if (result.thrown?.kind === 'hang') return;
    }
  }
}

export function hasFailed({ thrown, checkThrown }: Result): boolean {
  return thrown !== null || checkThrown !== null;
}
