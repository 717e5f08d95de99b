/**
 * `explorePairs`: one search for each pair of actions, in which the serial orders take the place of an assertion.
 *
 *   A then B, B then A ─▶ both again, to see that the states repeat ─▶ search ─▶ after a failure, both once more
 */
import { AssertionError } from 'node:assert';
import buffer from 'node:buffer';
import { inspect } from 'node:util';
import { escapeControls } from '../../base/text.js';
import { counted } from '../../tools/user-error.js';
import { SextetError } from '../error.js';
import type { ExploreContext, ExploreOptions, ExplorePairsOptions, ExploreSummary } from '../public.js';
import { checkOptions, FUNCTION, invalidOption, type Rules, rule, TEXT } from '../validate.js';
import { unusedRuleNote } from './accept.js';
import type { Driver } from './driver.js';
import { isAssertion, withDriver } from './function.js';
import { LateWork } from './late-work.js';
import { errorLines, listNames, searchError, withNotes } from './report.js';
import { Run } from './run.js';
import { Runner } from './runner.js';
import { onlyReorders, parseSchedule } from './schedule/changes.js';
import { errorWith, RULES, search } from './search.js';
import { Target } from './target.js';

type Pair = readonly [string, string];

const TOOL = 'explorePairs()';
const SCOPE = 'A wrong result, such as an HTTP status, fails a pair only if the action asserts on it.';
const MAX_SHOWN_STATE = 140;
const SHOWN_BEFORE_DIFFERENCE = 40;

const PAIR_RULES: Rules<ExplorePairsOptions> = {
  setup: FUNCTION,
  actions: rule('an object of named functions', (value) => {
    const actions = Array.isArray(value) ? [] : Object.values(Object(value));
    return actions.length > 0 && actions.every((each) => typeof each === 'function');
  }),
  state: FUNCTION,
  only: TEXT,
  accept: RULES.accept,
  depth: RULES.depth,
  timeoutMs: RULES.timeoutMs,
  budgetMs: RULES.budgetMs,
};

export async function searchPairs<T>(target: unknown, options: ExplorePairsOptions<T>): Promise<ExploreSummary> {
  checkOptions('explorePairs', options as ExplorePairsOptions, PAIR_RULES);
  if (options.actions === undefined || options.state === undefined)
    throw invalidOption(`${TOOL} needs the options 'actions' and 'state'`);
  return new PairSearch(target, options).run();
}

class PairSearch<T> {
  private readonly passed = new Map<Pair, ExploreSummary>();
  private readonly failed = new Map<Pair, SextetError>();
  private readonly usedRules = new Set<string>();
  /** The first error of each action, and the actions that have returned at least once. */
  private readonly errors = new Map<string, string>();
  private readonly returned = new Set<string>();
  private readonly searchOptions: ExploreOptions;
  /** Each pair has its own, because only some actions leave work behind. */
  private lateWork = new LateWork();
  private hasWarning = false;
  private isInterrupted = false;

  constructor(
    private readonly target: unknown,
    private readonly options: ExplorePairsOptions<T>,
  ) {
    const { setup: _setup, actions: _actions, state: _state, only, ...rest } = options;
    // No serial order has an expiry or a lost reply, so the state after one could not be judged.
    this.searchOptions = { ...rest, faults: ['race', 'late-reply'], ...(only && { only: only.split(':').at(-1)! }) };
  }

  async run(): Promise<ExploreSummary> {
    for (const pair of this.choosePairs()) {
      this.lateWork = new LateWork();
      const serial = await this.serialStates(pair);
      await this.checkRepeatable(pair, serial);
      try {
        this.passed.set(pair, await this.race(pair, serial));
      } catch (error) {
        if (this.isInterrupted || !(error instanceof SextetError) || error.code !== 'EXPLORE_FAILED') throw error;
        // A time in seconds may have been equal in the first runs.
        if (isAssertion(error.cause)) await this.checkRepeatable(pair, serial);
        this.failed.set(pair, error);
      }
    }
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
    throw invalidOption(`The option 'only' of ${TOOL} must be a case such as '${nameOf(pairs[0]!)}:race@3B'`);
  }

  /** Returns the state as a text, which later runs cannot change. */
  private async stateAfter(pair: Pair, runAll: (...actors: (() => unknown)[]) => Promise<unknown>): Promise<string> {
    const context = (await this.options.setup?.()) as T;
    await runAll(...pair.map((name) => () => this.act(name, context)));
    const state = await this.options.state(context);
    if (state === undefined) throw invalidOption("The function 'state' must return the data to compare");
    return textOf(state);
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

  private async serialStates(pair: Pair): Promise<string[]> {
    const orders = ordersOf(pair);
    const states: string[] = [];
    const target = new Target(this.target);
    const { lateWork } = this;
    const runNext = async ({ together }: ExploreContext): Promise<void> => {
      // `together` also waits for the workers that an action wakes, as it does in the search.
      const inTurn = async (...actors: (() => unknown)[]): Promise<void> => {
        for (const actor of actors) await together(actor);
      };
      states.push(await this.stateAfter(orders[states.length]!, inTurn));
    };
    await withDriver(this.target, runNext, this.searchOptions, (driver) =>
      target.borrow(async () => {
        for (const order of orders) {
          const { thrown } = await new Runner(target, driver).runOnce(
            new Run(null, (run) => lateWork.untilQuiet(run)),
            null,
          );
          if (thrown !== null) throw errorWith(`${TOOL} failed without a race (${describe(order)}):`, thrown);
        }
      }),
    );
    return states;
  }

  private async checkRepeatable(pair: Pair, serial: readonly string[]): Promise<void> {
    const again = await this.serialStates(pair);
    const i = again.findIndex((state, at) => state !== serial[at]);
    if (i < 0) return;
    const lines = [
      `${TOOL} cannot compare states, because they differ between equal runs (${describe(ordersOf(pair)[i]!)}):`,
      `  ${excerpt(serial[i]!, again[i]!)}`,
      `  ${excerpt(again[i]!, serial[i]!)}`,
      "Leave generated IDs and times out of 'state', and sort what has no order. Reset other databases in 'setup'.",
    ];
    throw searchError(lines.join('\n'));
  }

  private race(pair: Pair, serial: readonly string[]): Promise<ExploreSummary> {
    const { target, searchOptions } = this;
    const test = async ({ together }: ExploreContext): Promise<void> => {
      const state = await this.stateAfter(pair, together);
      if (serial.includes(state)) return;
      const lines = [
        `${nameOf(pair)} ended with ${excerpt(state, serial[0]!)}`,
        ...ordersOf(pair).map((order, i) => `${describe(order)} ends with ${excerpt(serial[i]!, state)}`),
      ];
      throw new AssertionError({ message: lines.join('\n') });
    };
    return withDriver(target, test, searchOptions, (driver) => search(target, this.adapt(driver, pair), searchOptions));
  }

  private adapt(driver: Driver, pair: Pair): Driver {
    const only = (name: string): string => `{ only: ${inspect(`${nameOf(pair)}:${name}`)} }`;
    return {
      ...driver,
      wording: { ...driver.wording, tool: TOOL, only, mayFail: null, allFaults: 'use explore()' },
      usedRules: this.usedRules,
      warn: () => void (this.hasWarning = true),
      watch: (interrupt, ...hooks) =>
        driver.watch!(
          (reason) => {
            this.isInterrupted = true;
            return [titleOf(pair), interrupt(reason), ...this.reports].join('\n\n');
          },
          ...hooks,
        ),
    };
  }

  private get reports(): string[] {
    return [...this.failed].map(([pair, { message }]) => `${titleOf(pair)}\n${message}`);
  }

  private conclude(): ExploreSummary {
    const { passed, failed, returned, usedRules } = this;
    const { accept = [], only } = this.options;
    const notes = [
      ...this.merge((summary) => summary.notes),
      ...[...this.errors].map(
        ([name, message]) =>
          `${escapeControls(name)} threw in ${returned.has(name) ? 'some runs' : 'every run'}: ${message}`,
      ),
      ...accept.filter((text) => only === undefined && !usedRules.has(text)).map(unusedRuleNote),
    ];
    const heading = `${TOOL} raced ${counted(passed.size + failed.size, 'pair', 'pairs')}`;
    if (failed.size > 0) {
      const failures = [...failed].flatMap(([pair, error]) =>
        error.failures!.map((each) => ({ ...each, case: `${nameOf(pair)}:${each.case}` })),
      );
      const summary = `${heading}, and ${failed.size} failed: ${listNames([...failed.keys()].map(nameOf))}.`;
      throw searchError([withNotes(summary, notes), ...this.reports].join('\n\n'), failures);
    }
    const total = (field: 'cases' | 'commands'): number =>
      [...passed.values()].reduce((sum, each) => sum + each[field], 0);
    const tally = usedRules.size > 0 ? 'all passed or were accepted' : 'all passed';
    // The lines between a summary's heading and its notes say how far that search got.
    const extents = this.merge((summary) => summary.text.split('\nNote: ')[0]!.split('\n').slice(1));
    const text = withNotes(
      [`${heading} in ${counted(total('cases'), 'case', 'cases')}, and ${tally}.`, ...extents, SCOPE].join('\n'),
      notes,
    );
    if (this.hasWarning || [...this.errors.keys()].some((name) => !returned.has(name)))
      process.emitWarning(text, 'SextetWarning');
    return { commands: total('commands'), cases: total('cases'), notes, text };
  }

  /** Returns each line once, and names its pairs unless it applies to all. */
  private merge(linesOf: (summary: ExploreSummary) => string[]): string[] {
    const pairs = new Map<string, string[]>();
    for (const [pair, summary] of this.passed)
      for (const line of linesOf(summary)) pairs.set(line, [...(pairs.get(line) ?? []), nameOf(pair)]);
    const count = this.passed.size + this.failed.size;
    return [...pairs].map(([line, names]) => (names.length === count ? line : `${listNames(names)}: ${line}`));
  }
}

function ordersOf(pair: Pair): Pair[] {
  const [a, b] = pair;
  return a === b ? [pair] : [pair, [b, a]];
}

function nameOf(pair: Pair): string {
  return escapeControls(pair.join('+'));
}

function describe(order: Pair): string {
  return escapeControls(order.join(' then '));
}

function titleOf([a, b]: Pair): string {
  return escapeControls(`=== ${a} (A) with ${b} (B) ===`);
}

/** `inspect` has no option for the length of a Buffer, and would hide all but its first 50 bytes. */
function textOf(state: unknown): string {
  const { INSPECT_MAX_BYTES } = buffer;
  const unlimited = { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: Infinity };
  try {
    Object.assign(buffer, { INSPECT_MAX_BYTES: Infinity });
    return inspect(state, { ...unlimited, sorted: true, compact: true });
  } finally {
    Object.assign(buffer, { INSPECT_MAX_BYTES });
  }
}

/** Shortens a long state to the part where it begins to differ from `other`. */
function excerpt(state: string, other: string): string {
  let common = 0;
  if (state.length > MAX_SHOWN_STATE) while (common < state.length && state[common] === other[common]) common++;
  const start = Math.max(0, common - SHOWN_BEFORE_DIFFERENCE);
  const end = start + MAX_SHOWN_STATE;
  return escapeControls(`${start > 0 ? '...' : ''}${state.slice(start, end)}${end < state.length ? '...' : ''}`);
}
