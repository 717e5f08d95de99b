/** Runs actions outside the search: in turn, to see what is correct, and to see whether they share any data. */
import type { ExploreContext, ExploreOptions, ExplorePairsOptions } from '../../embed/public.js';
import { invalidOption } from '../../embed/validate.js';
import type { Driver } from '../driver.js';
import { isAssertion, withDriver } from '../function.js';
import { LateWork } from '../late-work.js';
import { errorLines } from '../report.js';
import { Run } from '../run.js';
import { type Result, Runner } from '../runner.js';
import type { Schedule } from '../schedule/changes.js';
import { FIRST_WAIT_MS, JobWait, LONG_WAIT_MS } from '../schedule/job-wait.js';
import { errorWith } from '../search.js';
import { Target } from '../target.js';
import { plainCopy, textOf, without } from './pattern.js';
import { describe, type Order, type Outcome, type Pair, SerialOrder, THROWN } from './serial.js';
import { Shown } from '../schedule/context.js';
import { mayConflict } from './conflicts.js';
import { Statuses } from './statuses.js';
import { StoreReader } from './store-reader.js';
import type { PairCaller, Seen } from './caller.js';
import { pause } from '../../system/wait.js';

type RunAll = (...actors: (() => unknown)[]) => Promise<unknown>;

/** A time in seconds, or a random choice among a few values, may have been equal in the first runs. */
const REPEATS_AFTER_FAILURE = 4;
/** A prime, so that hardly any other number grows by a multiple of it. */
const ID_GAP = 10_007;
const SETTLE_MS = 100;

export class PairRuns<T> {
  /** The first error of each action, and the actions that have returned at least once. */
  readonly errors = new Map<string, string>();
  readonly returned = new Set<string>();
  readonly serial = new Map<string, SerialOrder>();
  /** The orders that have sent nothing to Redis or a relay. */
  readonly silent = new Set<SerialOrder>();
  /** Each pair has its own, because only some actions leave work behind. */
  private lateWork = new LateWork();
  private readonly probeLateWork = new LateWork();
  /** The actions that have sent a command after the end of a run. */
  private readonly leavesWork = new Set<string>();
  readonly statuses = new Statuses();
  private readonly serialOptions: { jobWaitMs?: number } = {};
  private readonly jobWait = new JobWait();
  private mayHaveLeftJob = false;
  readonly seen: Seen = { hasUsedRedis: false, hasOverlapped: false };
  private restarted: Pair | null = null;
  private settleMs = 0;
  /** If true, each run waits for late writes before it reads the stored values. */
  awaitsLateWrites = false;
  readonly stores: StoreReader;

  constructor(
    private readonly target: unknown,
    private readonly options: ExplorePairsOptions<T>,
    private readonly searchOptions: ExploreOptions,
    private readonly caller: PairCaller,
  ) {
    this.stores = new StoreReader(target, caller.rows, options.ignore ?? [], options.strict === true);
  }

  beginPair(): void {
    this.lateWork = new LateWork();
    this.settleMs = 0;
    this.awaitsLateWrites = false;
  }

  /** A log or a short job may follow a response, so what it could explain must come back after a pause. */
  settlesLonger(pair: Pair, hasWrongCount: boolean): boolean {
    const mayBeEarly = hasWrongCount || (!this.caller.hasExactState && pair.some((name) => this.leavesWork.has(name)));
    if (this.settleMs > 0 || !mayBeEarly) return false;
    this.settleMs = SETTLE_MS;
    return true;
  }

  /** Forgets the serial orders, once for each pair. */
  startsOver(pair: Pair): boolean {
    if (this.restarted === pair) return false;
    this.restarted = pair;
    this.serial.clear();
    return true;
  }

  /** The search confirms a failure with a long wait for workers, so the serial orders must get the same wait. */
  waitsLonger(): boolean {
    if (!this.mayHaveLeftJob || this.serialOptions.jobWaitMs !== undefined) return false;
    this.serialOptions.jobWaitMs = LONG_WAIT_MS;
    this.serial.clear();
    return true;
  }

  /** Repeats the orders until more varies than was known, or else until `isDone`. */
  async variesMore(serial: Iterable<SerialOrder>, isDone?: (round: number) => boolean): Promise<boolean> {
    let hasLearned = false;
    for (let i = 0; i < REPEATS_AFTER_FAILURE && !(isDone?.(i) ?? hasLearned); i++)
      for (const each of serial) {
        const outcome = await this.runInTurn(each.order);
        // A rate limiter that starts now must not erase a finding from before.
        if (!this.statuses.explains(each.order, outcome, [each]) && each.learn(outcome)) hasLearned = true;
      }
    return hasLearned;
  }

  /** Repeats each new order to see what varies. Returns equal orders once. */
  async serialOrders(orders: readonly Order[]): Promise<SerialOrder[]> {
    const found = new Set<SerialOrder>();
    for (const order of orders) {
      const key = JSON.stringify([order, this.settleMs, this.awaitsLateWrites]);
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

  /** Returns nothing if the order fails. A program needs to work only for pairs, not for fewer actions. */
  async optionalOrder(order: Order): Promise<SerialOrder | undefined> {
    try {
      return (await this.serialOrders([order]))[0];
    } catch (error) {
      if (Object(error).code !== 'EXPLORE_FAILED') throw error;
      return undefined;
    }
  }

  private async runInTurn(order: Order, idGap = 0): Promise<Outcome & { isSilent: boolean }> {
    let outcome: Outcome | undefined;
    const test = async ({ together }: ExploreContext): Promise<void> => {
      outcome = await this.outcomeOf(order, async (...actors) => {
        // The rows of the setup keep their IDs, because an action may name them.
        if (idGap > 0) await this.caller.skipIds!(idGap);
        await inTurn(together)(...actors);
      });
    };
    const { thrown, actors, run } = await this.runOnce(order, test, this.lateWork);
    if (thrown !== null)
      throw errorWith(`${this.caller.wording.tool} failed without a race (${describe(order)}):`, thrown);
    // With other IDs, a request may miss the row that an earlier one has created.
    if (idGap === 0) this.statuses.observe(order, outcome!);
    if (order[0] === order[1] && run.lateCommand !== null) this.leavesWork.add(order[0]!);
    return { ...outcome!, isSilent: actors.commandCount === 0 };
  }

  /** Returns nothing if the run has failed. */
  async replay(pair: Pair, schedule: Schedule): Promise<Outcome | undefined> {
    let outcome: Outcome | undefined;
    const test = async ({ together }: ExploreContext): Promise<void> => {
      outcome = await this.outcomeOf(pair, together);
    };
    await this.runOnce(pair, test, this.lateWork, schedule);
    return outcome;
  }

  private async runOnce(
    order: Order,
    test: (context: ExploreContext) => unknown,
    lateWork: LateWork,
    schedule?: Schedule,
  ): Promise<Result> {
    const target = new Target(this.target);
    this.caller.onRun?.(describe(order));
    // The first run of an action measures its jobs. One that is cut off would change the state of the next run.
    const hasRun = order.every((name) => this.returned.has(name) || this.errors.has(name));
    const jobWaitMs = hasRun ? Math.max(this.jobWait.ms, FIRST_WAIT_MS) : LONG_WAIT_MS;
    const run = new Run(null, (ended) => lateWork.untilQuiet(ended));
    const use = (driver: Driver): Promise<Result> =>
      target.borrow(() =>
        new Runner(target, driver).runOnce(run, null, { schedule, jobWaitMs, ...this.serialOptions }),
      );
    const result = await withDriver(this.target, test, this.searchOptions, use, this.caller.wording);
    this.seen.hasUsedRedis ||= run.count > 0;
    this.jobWait.learn(result.actors.scheduler.jobPauseMs);
    this.mayHaveLeftJob ||= result.actors.scheduler.mayHaveLeftJob;
    return result;
  }

  outcomeOf(order: Order, runAll: RunAll): Promise<Outcome> {
    const { stores, options } = this;
    const { hasExactState } = this.caller;
    return stores.watch(async () => {
      const context = (await options.setup?.()) as T;
      const results = await this.resultsOf(order, context, runAll);
      if (this.settleMs > 0) await pause(this.settleMs);
      // Reading the state may fill caches and start jobs. The counts must not include those, and the values must.
      const stored = hasExactState ? undefined : await stores.counts();
      const state = await options.state(context);
      if (this.settleMs > 0 || this.awaitsLateWrites) await pause(SETTLE_MS);
      if (state === undefined) throw invalidOption("The function 'state' must return the data to compare");
      return { state: hasExactState ? textOf(state) : state, results, stored, items: await stores.contents() };
    });
  }

  private async resultsOf(order: Order, context: T, runAll: RunAll): Promise<unknown[]> {
    const results: unknown[] = [];
    let first: number | undefined;
    await runAll(
      ...order.map((name, i) => async () => {
        first ??= i;
        const value = await this.act(name, context);
        // The replies of `sextet race` come without the ignored fields of their bodies.
        results[i] = without(this.caller.hasExactState ? (this.options.ignore ?? []) : [], plainCopy(value));
        this.seen.hasOverlapped ||= !(first in results);
        return this.caller.show ? new Shown(this.caller.show(value)) : value;
      }),
    );
    return results;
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
      return THROWN + message;
    }
  }

  /**
   * Actions that share no data in one order behave as they do alone, so they share none in any order. Commands do not
   * show the variables of the application, so each action is also interrupted once, and must return what it does alone.
   */
  async isIndependent(pair: Pair): Promise<boolean> {
    const { tables } = this.caller;
    if (tables === undefined || pair[0] === pair[1] || this.options.only !== undefined) return false;
    const usual = new Map<string, SerialOrder>();
    for (const name of pair) {
      usual.set(name, (await this.serialOrders([[name, name]]))[0]!);
      this.lateWork = new LateWork();
    }
    if (pair.some((name) => this.leavesWork.has(name) || this.silent.has(usual.get(name)!))) return false;
    if (await this.changeSameAnswer(pair)) return false;
    const probe = async (order: Order, at?: number): Promise<Result | null> => {
      let results: readonly unknown[] = [];
      const test = async ({ together }: ExploreContext): Promise<void> => {
        results = await this.resultsOf(order, (await this.options.setup?.()) as T, at ? together : inTurn(together));
      };
      const result = await this.runOnce(order, test, this.probeLateWork, at ? [{ fault: 'race', at, to: 1 }] : []);
      const isUsual = order.every((name, i) => usual.get(name)!.results[0]!.matches(results[i]));
      const hasEnded = result.thrown === null && result.run.lateCommand === null;
      return isUsual && hasEnded && !mayConflict(result.actors.trace.commands, tables) ? result : null;
    };
    const first = await probe(pair);
    return Boolean(
      first && (await probe(pair, first.actors.trace.lastStepOf(0))) && (await probe(pair.toReversed(), 2)),
    );
  }

  /** Such actions may share data that no command shows, for example in a file or in SQLite. */
  private async changeSameAnswer([a, b]: Pair): Promise<boolean> {
    const [initial, ...alone] = await this.serialOrders([[], [a], [b]]);
    const before = initial!.first.state;
    const [ofA = [], ofB = []] = alone.map(({ state }) =>
      [...state.differences(before), ...state.reorderings(before)].map(({ field }) => field.split('.')[1]),
    );
    return ofA.some((name) => ofB.includes(name));
  }

  async changesState(): Promise<boolean> {
    if (this.caller.hasExactState && new Set([...this.serial.values()].map(({ state }) => state.text)).size > 1)
      return true;
    // A `state` that throws before any action has been changed by them.
    const initial = await this.optionalOrder([]);
    if (initial === undefined) return true;
    if (await this.differsFrom(initial, [...this.serial.values()])) return true;
    // An action may undo itself.
    return this.differsFrom(initial, await this.serialOrders(Object.keys(this.options.actions).map((name) => [name])));
  }

  private async differsFrom({ first }: SerialOrder, serial: readonly SerialOrder[]): Promise<boolean> {
    for (const each of serial) {
      if (each.state.reorderings(first.state).length > 0) return true;
      if (each.state.matches(first.state)) continue;
      // Perhaps only the time has changed since that order ran.
      if (!this.caller.hasExactState) each.learn(await this.runInTurn(each.order));
      if (!each.state.matches(first.state)) return true;
    }
    return false;
  }
}

/** `together` also waits for the workers that an action wakes, as it does in the search. */
function inTurn(together: ExploreContext['together']): RunAll {
  return async (...actors) => {
    for (const actor of actors) await together(actor);
  };
}
