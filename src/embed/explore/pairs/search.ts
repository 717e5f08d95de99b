/**
 * The search of `explorePairs` and `sextet race`. For each pair:
 *
 *   A then B, B then A ─▶ both again, to see what varies ─▶ search ─▶ after a failure, both again
 *                                                              ▲                 │ more varies
 *                                                              └─────────────────┘
 */
import { AssertionError } from 'node:assert';
import { escapeControls } from '../../../base/text.js';
import { SextetError } from '../../error.js';
import type { ExploreContext, ExploreOptions, ExplorePairsOptions } from '../../public.js';
import { invalidOption } from '../../validate.js';
import { unusedRuleNote } from '../accept.js';
import { type Driver, FUNCTION_WORDING, type Wording } from '../driver.js';
import { isAssertion, withDriver } from '../function.js';
import { LateWork } from '../late-work.js';
import { errorLines, listNames, searchError } from '../report.js';
import { Run } from '../run.js';
import { Runner } from '../runner.js';
import { onlyReorders, parseSchedule } from '../schedule/changes.js';
import { FIRST_WAIT_MS, JobWait, LONG_WAIT_MS } from '../schedule/job-wait.js';
import { errorWith, search } from '../search.js';
import { Target } from '../target.js';
import { Findings, type PairsReport, titleOf } from './findings.js';
import { plainCopy, textOf } from './pattern.js';
import { describe, mismatchOf, nameOf, type Order, type Outcome, type Pair, SerialOrder } from './serial.js';

export interface Seen {
  hasUsedRedis: boolean;
  /** True once an action has overtaken another, or has sent a command behind one of the other. */
  hasOverlapped: boolean;
}

/** What differs between the function and the command. */
export interface PairCaller {
  readonly wording: Partial<Wording> & Pick<Wording, 'tool' | 'only'> & Record<'scope' | 'ifUnchanged', string>;
  /** If false, the parts of the state that vary are left out, as those of the results are. */
  readonly hasExactState: boolean;
  readonly resetsDatabase?: boolean;
  /** True for a result such as "locked, try again", which is correct if its action had no effect. */
  isRefusal?(result: unknown): boolean;
  /** Other results that are as correct as this one, given what the action returns in the two serial orders. */
  equivalents?(name: string, result: unknown, serial: readonly unknown[]): unknown[];
  /** Advances the sequences of the database, which shows the fields that come from them. */
  readonly skipIds?: ((count: number) => Promise<void>) | undefined;
  blindSpots?(seen: Readonly<Seen>): string[];
  onPair?(name: string, progress: { done: number; total: number; failed: number }): void;
  onRun?(position: string): void;
  readonly watch?: Driver['watch'];
}

/** A time in seconds, or a random choice among a few values, may have been equal in the first runs. */
const REPEATS_AFTER_FAILURE = 4;
/** A prime, so that hardly any other number grows by a multiple of it. */
const ID_GAP = 10_007;

export class PairSearch<T> {
  readonly findings = new Findings();
  private readonly usedRules = new Set<string>();
  /** The first error of each action, and the actions that have returned at least once. */
  private readonly errors = new Map<string, string>();
  private readonly returned = new Set<string>();
  private readonly serial = new Map<string, SerialOrder>();
  /** The orders that have sent nothing to Redis or a relay. */
  private readonly silent = new Set<SerialOrder>();
  private readonly searchOptions: ExploreOptions;
  /** Each pair has its own, because only some actions leave work behind. */
  private lateWork = new LateWork();
  private readonly serialOptions: { jobWaitMs?: number } = {};
  private readonly jobWait = new JobWait();
  private mayHaveLeftJob = false;
  private readonly seen: Seen = { hasUsedRedis: false, hasOverlapped: false };
  private isInterrupted = false;

  constructor(
    private readonly target: unknown,
    private readonly options: ExplorePairsOptions<T>,
    private readonly caller: PairCaller,
  ) {
    const { setup: _setup, actions: _actions, state: _state, only, ...rest } = options;
    // No serial order has an expiry or a lost reply, so the state after one could not be judged.
    this.searchOptions = { ...rest, faults: ['race', 'late-reply'], ...(only && { only: only.split(':').at(-1)! }) };
  }

  async run(): Promise<PairsReport> {
    const { caller, findings } = this;
    const { tool, ifNoCommand = FUNCTION_WORDING.ifNoCommand } = caller.wording;
    const pairs = this.choosePairs();
    const skipped: string[] = [];
    for (const [done, pair] of pairs.entries()) {
      caller.onPair?.(nameOf(pair), { done, total: pairs.length, failed: findings.failed.size });
      this.lateWork = new LateWork();
      const serial = await this.serialOrders([pair, pair.toReversed()]);
      if (serial.every((each) => this.silent.has(each))) skipped.push(nameOf(pair));
      else await this.searchPair(pair);
    }
    const silence = `${tool} could not race ${listNames(skipped)}, which sent no command. ${ifNoCommand}`;
    if (findings.count === 0) throw searchError(silence);
    if (skipped.length > 0) findings.blindSpots.push(silence);
    return this.conclude();
  }

  private choosePairs(): Pair[] {
    const { actions, only } = this.options;
    const names = Object.keys(actions);
    const pairs = names.flatMap((a, i) => names.slice(i).map((b): Pair => [a, b]));
    if (only === undefined) return pairs;
    const pair = pairs.find((each) => only === `${nameOf(each)}:${this.searchOptions.only}`);
    const schedule = parseSchedule(this.searchOptions.only ?? '');
    if (pair !== undefined && schedule !== null && onlyReorders(schedule)) return [pair];
    const { tool } = this.caller.wording;
    throw invalidOption(`The option 'only' of ${tool} must be a case such as '${nameOf(pairs[0]!)}:race@3B'`);
  }

  private async searchPair(pair: Pair): Promise<void> {
    const serial = await this.serialOrders([pair, pair.toReversed()]);
    const { isRefusal, equivalents } = this.caller;
    const alone = isRefusal ? await this.serialOrders(pair.map((name) => [name])) : [];
    const compared = new Set(serial);
    const judge = ({ state, results }: Outcome): string | null => {
      for (const [i, winner] of [alone[0], alone.at(-1)].entries()) {
        if (winner === undefined || !isRefusal?.(results[1 - i])) continue;
        compared.add(winner);
        if (winner.matches({ state, results: [results[i]] })) return null;
      }
      for (const [i, name] of pair.entries()) {
        const expected = [serial[0]!.first.results[i], serial.at(-1)!.first.results[1 - i]];
        for (const each of equivalents?.(name, results[i], expected) ?? [])
          if (mismatchOf(pair, serial, { state, results: results.with(i, each) }) === null) return null;
      }
      return mismatchOf(pair, serial, { state, results });
    };
    try {
      await this.race(pair, judge);
    } catch (error) {
      if (this.isInterrupted || !(error instanceof SextetError) || error.code !== 'EXPLORE_FAILED') throw error;
      if (isAssertion(error.cause) && (this.waitsLonger() || (await this.variesMore(compared))))
        return this.searchPair(pair);
      this.findings.failed.set(pair, error);
    }
  }

  /** The search confirms a failure with a long wait for workers, so the serial orders must get the same wait. */
  private waitsLonger(): boolean {
    if (!this.mayHaveLeftJob || this.serialOptions.jobWaitMs !== undefined) return false;
    this.serialOptions.jobWaitMs = LONG_WAIT_MS;
    this.serial.clear();
    return true;
  }

  private async variesMore(serial: Iterable<SerialOrder>): Promise<boolean> {
    let hasLearned = false;
    for (let i = 0; i < REPEATS_AFTER_FAILURE && !hasLearned; i++)
      for (const each of serial) if (each.learn(await this.runInTurn(each.order))) hasLearned = true;
    return hasLearned;
  }

  /** Repeats each new order to see what varies. Returns equal orders once. */
  private async serialOrders(orders: readonly Order[]): Promise<SerialOrder[]> {
    const found = new Set<SerialOrder>();
    for (const order of orders) {
      const key = JSON.stringify(order);
      if (!this.serial.has(key)) {
        const serial = new SerialOrder(order, await this.runInTurn(order), this.caller.hasExactState);
        const again = await this.runInTurn(order);
        serial.learn(again);
        if (this.caller.skipIds) serial.learnIds(await this.runInTurn(order, ID_GAP), ID_GAP);
        if (again.isSilent) this.silent.add(serial);
        this.serial.set(key, serial);
      }
      found.add(this.serial.get(key)!);
    }
    return [...found];
  }

  private async runInTurn(order: Order, idGap = 0): Promise<Outcome & { isSilent: boolean }> {
    const target = new Target(this.target);
    let outcome: Outcome | undefined;
    const test = async ({ together }: ExploreContext): Promise<void> => {
      // `together` also waits for the workers that an action wakes, as it does in the search.
      outcome = await this.outcomeOf(order, async (...actors) => {
        // The rows of the setup keep their IDs, because an action may name them.
        if (idGap > 0) await this.caller.skipIds!(idGap);
        for (const actor of actors) await together(actor);
      });
    };
    this.caller.onRun?.(describe(order));
    // The first run of an action measures its jobs. One that is cut off would change the state of the next run.
    const hasRun = order.every((name) => this.returned.has(name) || this.errors.has(name));
    const jobWaitMs = hasRun ? Math.max(this.jobWait.ms, FIRST_WAIT_MS) : LONG_WAIT_MS;
    const run = new Run(null, (ended) => this.lateWork.untilQuiet(ended));
    const { thrown, actors } = await withDriver(this.target, test, this.searchOptions, (driver) =>
      target.borrow(() => new Runner(target, driver).runOnce(run, null, { jobWaitMs, ...this.serialOptions })),
    );
    this.seen.hasUsedRedis ||= run.count > 0;
    this.jobWait.learn(actors.scheduler.jobPauseMs);
    this.mayHaveLeftJob ||= actors.scheduler.mayHaveLeftJob;
    if (thrown === null) return { ...outcome!, isSilent: actors.commandCount === 0 };
    throw errorWith(`${this.caller.wording.tool} failed without a race (${describe(order)}):`, thrown);
  }

  private async outcomeOf(order: Order, runAll: (...actors: (() => unknown)[]) => Promise<unknown>): Promise<Outcome> {
    const context = (await this.options.setup?.()) as T;
    const results: unknown[] = [];
    let first: number | undefined;
    await runAll(
      ...order.map((name, i) => async () => {
        first ??= i;
        const value = await this.act(name, context);
        results[i] = plainCopy(value);
        this.seen.hasOverlapped ||= !(first in results);
        return value;
      }),
    );
    const state = await this.options.state(context);
    if (state === undefined) throw invalidOption("The function 'state' must return the data to compare");
    return { state: this.caller.hasExactState ? textOf(state) : state, results };
  }

  /** An action may refuse, such as a refresh after a logout. */
  private async act(name: string, context: T): Promise<unknown> {
    try {
      const value = await this.options.actions[name]!(context);
      this.returned.add(name);
      return value;
    } catch (error) {
      if (isAssertion(error)) throw error;
      const [message = ''] = errorLines(error);
      if (!this.errors.has(name)) this.errors.set(name, message);
      return `error: ${message}`;
    }
  }

  private async race(pair: Pair, judge: (outcome: Outcome) => string | null): Promise<void> {
    const { target, searchOptions } = this;
    const test = async ({ together }: ExploreContext): Promise<void> => {
      const message = judge(await this.outcomeOf(pair, together));
      if (message !== null) throw new AssertionError({ message });
    };
    await withDriver(target, test, searchOptions, (driver) => search(target, this.adapt(driver, pair), searchOptions));
  }

  private adapt(driver: Driver, pair: Pair): Driver {
    const { caller, findings } = this;
    const only = (name: string): string => caller.wording.only(`${nameOf(pair)}:${name}`);
    return {
      ...driver,
      wording: { ...driver.wording, ...caller.wording, only, mayFail: null, allFaults: 'use explore()' },
      usedRules: this.usedRules,
      resetsDatabase: caller.resetsDatabase,
      onPassed: (summary, extent) => findings.passed.set(pair, { ...summary, extent }),
      call: async (run, position, actors) => {
        caller.onRun?.(position);
        const result = await driver.call(run, position, actors);
        this.seen.hasOverlapped ||= actors.scheduler.sharesConnection;
        return result;
      },
      watch: (interrupt, ...hooks) =>
        (caller.watch ?? driver.watch!)(
          (reason) => {
            this.isInterrupted = true;
            return [titleOf(pair), interrupt(reason), ...findings.failureTexts].join('\n\n');
          },
          ...hooks,
        ),
    };
  }

  private async changesState(): Promise<boolean> {
    if (this.caller.hasExactState && new Set([...this.serial.values()].map(({ state }) => state.text)).size > 1)
      return true;
    // A `state` that throws before any action has been changed by them.
    const [initial] = await this.serialOrders([[]]).catch((error) => {
      if (Object(error).code !== 'EXPLORE_FAILED') throw error;
      return [];
    });
    if (initial === undefined) return true;
    if (await this.differsFrom(initial, [...this.serial.values()])) return true;
    // An action may undo itself.
    return this.differsFrom(initial, await this.serialOrders(Object.keys(this.options.actions).map((name) => [name])));
  }

  private async differsFrom({ first }: SerialOrder, serial: readonly SerialOrder[]): Promise<boolean> {
    for (const each of serial) {
      if (each.state.matches(first.state)) continue;
      // Perhaps only the time has changed since that order ran.
      if (!this.caller.hasExactState) each.learn(await this.runInTurn(each.order));
      if (!each.state.matches(first.state)) return true;
    }
    return false;
  }

  private async conclude(): Promise<PairsReport> {
    const { findings, usedRules, caller } = this;
    const { accept = [], only } = this.options;
    const { tool, scope, ifUnchanged } = caller.wording;
    for (const [name, message] of this.errors)
      if (this.returned.has(name)) findings.notes.push(`${escapeControls(name)} threw in some runs: ${message}`);
      else findings.blindSpots.push(`${escapeControls(name)} threw in every run: ${message}`);
    const patterns = [...this.serial.values()].flatMap(({ state, results }) => [state, ...results]);
    const varying = [...new Set(patterns.flatMap((each) => each.varyingNames))].sort().map(escapeControls);
    if (varying.length > 0) findings.notes.push(`Left out what differs between equal runs in: ${listNames(varying)}.`);
    if (only === undefined) {
      findings.blindSpots.push(...(caller.blindSpots?.(this.seen) ?? []));
      if (!(await this.changesState())) findings.blindSpots.push(ifUnchanged);
      findings.notes.push(...accept.filter((text) => !usedRules.has(text)).map(unusedRuleNote));
    }
    return findings.report(tool, usedRules.size > 0 ? 'all passed or were accepted' : 'all passed', scope);
  }
}
