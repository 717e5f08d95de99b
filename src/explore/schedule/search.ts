/**
 * The search over the schedules of a function that calls `together`. Each passing run offers changes at its later
 * steps, and schedules with fewer changes run first. The first failure is therefore among the simplest.
 */
import { AssertionError } from 'node:assert';
import { realMonotonicMs } from '../../server/real-timers.js';
import { counted } from '../../system/user-error.js';
import { labelOf } from '../accept.js';
import { failureOf, type TriedCase } from '../causes.js';
import type { Wording } from '../driver.js';
import { type Extent, unusedRelayNote } from '../extent.js';
import { listNames, longStallNote } from '../report.js';
import type { Result } from '../runner.js';
import type { Verdicts } from '../verdicts.js';
import { Frontier, levelOf, onlyReorders, type Schedule, type ScheduleFault, scheduleName, STAY } from './changes.js';
import { type EndState, Hints, lostTtlIn } from './hints.js';
import { PlainReads } from './plain-reads.js';
import { Repeatability } from './repeatability.js';

const DEFAULT_DEPTH = 2;
/** The budget of a search without a time budget. Unlike a time, it gives the same verdict on every machine. */
const MAX_CASES = 1000;
/** The search goes on for this many cases of the same length after a failure, to find other causes. */
const CASES_AFTER_FAILURE = 20;
/** The application's timers can shift the steps of a replay. */
const REPLAY_ATTEMPTS = 3;
/** All orders of five actors. */
const MAX_SERIAL_ORDERS = 120;

interface Parts {
  run(schedule: Schedule): Promise<Result>;
  /** Runs a schedule with a long wait for the jobs of workers. */
  runPatiently(schedule: Schedule): Promise<Result>;
  /** Set for one pair of `explorePairs`, which compares the ends itself. A single pair need not use each relay. */
  readonly pair: string | undefined;
  readonly wording: Wording;
  readonly resetsDatabase: boolean;
  readonly verdicts: Verdicts;
  readonly depth: number | undefined;
  readonly skipsLongStalls: boolean;
  readonly budgetEndsAt: number;
  /** Resolves with true if the function still passes in the default order. */
  recovers(): Promise<boolean>;
}

export class ScheduleSearch {
  /** What looks like a bug, but occurs in correct programs too. */
  readonly suspicions: string[] = [];
  ending: 'none' | 'failure' | 'searched' = 'none';
  private shortfall: string | null = null;
  private isOverBudget = false;
  private baseline: Result | null = null;
  private serialEnds: EndState[] | null = null;
  /** The keys that lacked their TTL even after a long wait for the workers. */
  private readonly lostTtls = new Set<string>();
  private readonly reads = new PlainReads();
  private hasCutOffWork = false;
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
    const { pair, wording } = this.parts;
    return [
      ...this.remarks,
      ...(pair ? [] : this.unusedRelays.map((name) => unusedRelayNote(name, wording.relayAddress))),
      this.ending === 'searched' &&
        this.reads.skipped.length > 0 &&
        'Skipped the orders that only move SELECTs whose rows never changed.',
      missed.length > 0 &&
        `${counted(missed.length, 'case', 'cases')} never happened, because an actor stayed asleep or the steps ` +
          `differed: ${listNames(missed)}. If actors wait for each other in a pool or an auto-pipeline, give each ` +
          'its own client. If they sleep, use short, constant delays. This is expected if an actor waits for a ' +
          'message, a mutex or a shared promise.',
      this.longStalls.length > 0 && longStallNote('pause', this.longStalls),
      this.hasOverruledMayFail &&
        'An error is not allowed when only the order has changed. If it is expected, catch it in the actor.',
      this.sharesConnection && wording.sharedConnection,
    ].filter((each) => typeof each === 'string');
  }

  private get unusedRelays(): string[] {
    return [...this.isRelayUsed].flatMap(([name, isUsed]) => (isUsed ? [] : name));
  }

  private get depth(): number {
    return this.parts.depth ?? DEFAULT_DEPTH;
  }

  extent(hasGaps: boolean): Extent {
    const { shortfall, unusedRelays } = this;
    const depth = this.ending === 'searched' ? this.depth : null;
    return { depth, shortfall, hasGaps, unusedRelays, scope: depth === null ? [] : [this.describeServices()] };
  }

  async replay(schedule: Schedule, baseline: Result): Promise<void> {
    this.baseline = baseline;
    let result = await this.run(schedule);
    for (let i = 1; i < REPLAY_ATTEMPTS && !result.actors.isApplied && !hasFailed(result); i++)
      result = await this.run(schedule);
    this.judge(result);
  }

  /** `first` and `baseline` are runs in the default order. */
  async search(faults: readonly ScheduleFault[], first: Result, baseline: Result): Promise<void> {
    const { verdicts, budgetEndsAt } = this.parts;
    this.baseline = baseline;
    for (const { actors } of [first, baseline]) this.reads.observe(actors.trace.steps, actors.offers);
    const frontier = new Frontier(faults, this.depth);
    const hints = new Hints(first.actors.endState, baseline.actors.endState);
    const repeats = new Repeatability(first.actors.trace.steps, baseline.actors.trace.steps);
    this.extend(frontier, baseline);
    if (faults.includes('race')) this.judge(baseline);
    let count = verdicts.count;
    const next = (): Schedule | null => this.reads.next(() => this.next(frontier), verdicts.count);
    for (let schedule = next(); schedule !== null; schedule = next()) {
      const result = await this.runAndCompare(schedule, repeats);
      this.reads.observe(result.actors.trace.steps, result.actors.offers);
      this.judge(result);
      if (verdicts.failures.length > 0) return this.findOtherCauses(frontier, result);
      if (result.actors.isApplied && !hasFailed(result)) {
        this.extend(frontier, result);
        hints.add(schedule, result.actors.endState);
      }
      if (budgetEndsAt === Infinity ? ++count >= this.maxCases : realMonotonicMs() >= budgetEndsAt) break;
    }
    const hasAllSerialOrders = faults.includes('race') && !frontier.hasSerialOrder;
    const left = next() === null ? 0 : frontier.size + 1;
    this.isOverBudget = left > 0;
    if (!this.isOverBudget) await repeats.checkData(async () => (await this.run([])).actors.trace.steps);
    this.ending = 'searched';
    this.shortfall = this.describeShortfall(left, repeats);
    // The runs of `sextet race` compare both the replies and the keys themselves.
    const unusual = hasAllSerialOrders && this.parts.wording.subject !== 'run' ? hints.unusualEnd() : undefined;
    if (unusual?.isSuspicious && !this.parts.pair) this.suspicions.push(...verdicts.suspect(unusual.text));
    else if (unusual !== undefined) this.remarks.push(unusual.text);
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
    return `It ordered the requests to ${names}, but not those to ${this.parts.wording.otherServices}.`;
  }

  private describeShortfall(left: number, { difference, changingRead }: Repeatability): string | null {
    const { depth } = this;
    const { together, ifRunsDiffer, whereToReset } = this.parts.wording;
    const incomplete = `The search was incomplete at depth ${depth}`;
    const [unreadable] = this.services.unreadable;
    if (left === 0 && unreadable !== undefined)
      return `${incomplete}: it cannot order the requests to ${unreadable}. Turn off TLS and compression in that client.`;
    if (left === 0 && this.unusedRelays.length > 0 && !this.parts.pair)
      return `${incomplete}: a relay carried no request of an actor.`;
    if (left === 0 && this.hasCutOffWork) return `${incomplete}: ${together} returned while a worker still had work.`;
    if (left === 0 && difference !== null)
      return `${incomplete}, because its runs differ: ${difference}.\n${ifRunsDiffer}`;
    if (left === 0 && this.missed.length === 0 && changingRead !== null && !this.parts.resetsDatabase)
      return (
        `The search ran every case at depth ${depth}, but ${changingRead} read other data in equal runs.\n` +
        `Unless only IDs or times differ, reset the database ${whereToReset}.`
      );
    if (left === 0 && this.missed.length === 0) return null;
    const missed = counted(this.missed.length, 'case', 'cases');
    if (left === 0) return `${incomplete}: it could not produce ${missed}.`;
    const budget = this.parts.budgetEndsAt === Infinity ? `budget of ${this.maxCases} cases` : 'time budget';
    return (
      `The ${budget} ended the search at depth ${depth}, with at least ${counted(left, 'case', 'cases')} left. ` +
      'Lower the depth, or set a longer time budget.'
    );
  }

  /** Returns the faults that the options list, but that had no case. */
  unusedFaults(faults: readonly ScheduleFault[]): ScheduleFault[] {
    const { verdicts } = this.parts;
    if (this.isOverBudget || verdicts.failures.length > 0) return [];
    return faults.filter((fault) => !verdicts.faults.has(fault) && (fault !== 'pause' || this.longStalls.length === 0));
  }

  /** Records a run. One that failed counts even if a change never happened, because Redis allows its order too. */
  judge(result: Result): void {
    const { scheduler, schedule, isApplied } = result.actors;
    this.hasCutOffWork ||= scheduler.hasCutOffWork;
    this.sharesConnection ||= scheduler.sharesConnection;
    for (const { name, isOrdered } of result.actors.services)
      this.services[isOrdered ? 'ordered' : 'unreadable'].add(name);
    for (const { name, isUsed } of result.actors.relayUse)
      if (!this.isRelayUsed.get(name)) this.isRelayUsed.set(name, isUsed);
    if (!isApplied && !hasFailed(result)) return void this.missed.push(scheduleName(schedule));
    if (schedule.length === 0 && this.hasJudgedDefault) return;
    this.hasJudgedDefault ||= schedule.length === 0;
    const judged = withoutUnjustifiedError(result);
    this.hasOverruledMayFail ||= judged !== result;
    this.parts.verdicts.add(caseOf(result), judged);
  }

  /** True if `judge` would report the run. */
  wouldFail(result: Result): boolean {
    return !this.parts.verdicts.tolerates(caseOf(result), withoutUnjustifiedError(result));
  }

  /** A lost TTL also fails a case that would be excused, because the assertion on the TTL may have been skipped. */
  private async run(schedule: Schedule): Promise<Result> {
    const result = await this.parts.run(schedule);
    const { endState } = result.actors;
    if (failureOf(withoutUnjustifiedError(result)) !== null && result.neededKey === undefined) return result;
    if (lostTtlIn(endState, [this.baseline!.actors.endState]) === undefined) return result;
    const key = lostTtlIn(endState, (this.serialEnds ??= await this.runSerialOrders()));
    if (key === undefined) return result;
    if (result.actors.scheduler.mayHaveLeftJob && !this.lostTtls.has(key)) {
      const { keys } = (await this.parts.runPatiently(schedule)).actors.endState;
      if (keys.get(key)?.hasTtl !== false) return result;
      this.lostTtls.add(key);
    }
    const error = new AssertionError({ message: `${key} has lost its TTL and never expires` });
    const label = this.parts.pair && labelOf(this.parts.pair, 'lost TTL');
    return { ...result, neededKey: undefined, thrown: { error, label, kind: 'assertion', isBuiltIn: true } };
  }

  /** A replay has not run these, and a search may not have reached them yet. */
  private async runSerialOrders(): Promise<EndState[]> {
    const frontier = new Frontier(['race'], 0);
    const ends: EndState[] = [];
    for (let { actors } = this.baseline!; ; ) {
      ends.push(actors.endState);
      frontier.extend(actors.schedule, actors.offers);
      const schedule = frontier.take();
      if (schedule === null || ends.length === MAX_SERIAL_ORDERS) return ends;
      actors = (await this.parts.run(schedule)).actors;
    }
  }

  private async findOtherCauses(frontier: Frontier, failed: Result): Promise<void> {
    const { schedule } = failed.actors;
    const { subject, ifDefaultOrderFails } = this.parts.wording;
    this.ending = 'failure';
    if (failed.thrown?.kind === 'hang') return; // each further one would take the whole timeout
    if (!(await this.parts.recovers()))
      return void this.remarks.push(
        `After ${scheduleName(schedule)} the ${subject} fails in the default order too. ${ifDefaultOrderFails}`,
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

function appliedChanges({ actors }: Result): Schedule {
  return actors.schedule.filter((change) => actors.scheduler.applied.has(change));
}

/** `mayFail` allows no error if only the order has changed. */
function withoutUnjustifiedError(result: Result): Result {
  if (!result.thrown?.isAllowed || !onlyReorders(appliedChanges(result))) return result;
  return { ...result, thrown: { ...result.thrown, isAllowed: false } };
}

function caseOf(result: Result): TriedCase {
  const { trace, schedule, actorCount } = result.actors;
  const changes = appliedChanges(result);
  const main = changes.find(({ fault }) => fault !== 'race') ?? changes.at(-1);
  const story = changes.map((change) => trace.describe(change)).join(' ') || 'The actors ran in their default order.';
  return {
    name: scheduleName(schedule),
    fault: main?.fault ?? 'race',
    command: main && trace.commandAt(main),
    changes: changes
      .filter(({ at }) => at > 1)
      .map((change) => ({ fault: change.fault, command: trace.commandAt(change) })),
    wentOn: true,
    trace: hasFailed(result) ? `${story}\n\n${trace.draw(actorCount, changes)}` : story,
  };
}

export function hasFailed({ thrown, checkThrown }: Result): boolean {
  return thrown !== null || checkThrown !== null;
}
