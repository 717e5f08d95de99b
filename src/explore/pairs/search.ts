/**
 * The search of `explorePairs` and `sextet race`. For each pair:
 *
 *   A then B, B then A ─▶ both again, to see what varies ─▶ search ─▶ after a finding, both again
 *                                                              ▲                 │ more varies
 *                                                              └─────────────────┘
 *
 * Stored values are noisier than replies, so a wrong one never ends this search. It is confirmed afterwards.
 */
import { AssertionError } from 'node:assert';
import { escapeControls } from '../../base/text.js';
import { counted } from '../../system/user-error.js';
import { SextetError } from '../../embed/error.js';
import type { ExploreContext, ExploreOptions, ExplorePairsOptions } from '../../embed/public.js';
import { invalidOption } from '../../embed/validate.js';
import { labelOf, parseRule, unusedRuleNote } from '../accept.js';
import type { Driver, Thrown } from '../driver.js';
import { isAssertion, withDriver } from '../function.js';
import { listNames, searchError, showError, withNotes } from '../report.js';
import { onlyReorders, parseSchedule, type Schedule, scheduleName } from '../schedule/changes.js';
import { search } from '../search.js';
import type { PairCaller } from './caller.js';
import { PairRuns } from './runs.js';
import { Findings, type PairsReport, titleOf } from './findings.js';
import { textOf } from './pattern.js';
import { describe, isServerError, nameOf, type Outcome, type Pair, repliesOf, statusOf } from './serial.js';
import { type Expected, type Finding, judge, WRONG_VALUE } from './rule.js';
import { isRemoval } from './winners.js';

interface Observation extends Finding {
  readonly schedule: Schedule;
  readonly ending: Outcome;
  /** True if the actions ran one after the other, and only the job of a worker was unfinished. */
  readonly awaitsJob: boolean;
}

/** A wrong value fails only if it comes back each time. A rate limiter's window may end in the middle of one run. */
const VALUE_REPLAYS = 3;

export class PairSearch<T> {
  readonly findings = new Findings();
  private readonly usedRules = new Set<string>();
  private readonly searchOptions: ExploreOptions;
  private readonly unraced: Record<'silent' | 'unstable', Pair[]> = {
    silent: [],
    unstable: [],
  };
  private readonly runs: PairRuns<T>;
  private isInterrupted = false;
  /** The warnings for the failures of the current search that did not replay, by their labels. */
  private unreplayed = new Map<string, string>();

  constructor(
    private readonly target: unknown,
    private readonly options: ExplorePairsOptions<T>,
    private readonly caller: PairCaller,
  ) {
    const {
      setup: _setup,
      actions: _actions,
      state: _state,
      strict: _strict,
      ignore: _ignore,
      only,
      ...rest
    } = options;
    // No serial order has an expiry or a lost reply, so the state after one could not be judged.
    this.searchOptions = { ...rest, faults: ['race', 'late-reply'], ...(only && { only: only.split(':').at(-1)! }) };
    this.runs = new PairRuns(target, options, this.searchOptions, caller);
  }

  async run(): Promise<PairsReport> {
    const { caller, findings } = this;
    const pairs = this.choosePairs();
    await this.runs.stores.load();
    for (const [done, pair] of pairs.entries()) {
      caller.onPair?.(nameOf(pair), { done, total: pairs.length, failed: findings.failed.size });
      this.runs.beginPair();
      if (await this.runs.isIndependent(pair)) findings.independent.push(pair);
      else await this.searchPair(pair);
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
    const { onlyOption } = this.caller.wording;
    throw invalidOption(`${onlyOption} must be a case such as '${nameOf(pairs[0]!)}:race@3B'`);
  }

  private async searchPair(pair: Pair): Promise<void> {
    const { findings, runs, unraced } = this;
    const { statuses } = runs;
    const expected = await this.expectedOf(pair);
    const compared = new Set([...expected.serial, ...expected.alone]);
    if (expected.serial.every((each) => runs.silent.has(each))) return void unraced.silent.push(pair);
    const all: Observation[] = [];
    const error = await this.race(expected, all);
    const seen = all.filter(({ outcome }) => outcome !== WRONG_VALUE);
    const warnings = [...this.unreplayed.values(), ...(await this.warningsOf(expected, seen))];
    if (error === null && warnings.length === 0) return this.checkValues(expected, all);
    const failure = seen.find(({ fails }) => fails);
    // Another run after a hang would take the whole timeout.
    const mayRepeat = Object(error?.cause).code !== 'TIMEOUT';
    const hasWrongCount = seen.some(({ outcome }) => outcome === 'wrong count');
    const needsTime = isAssertion(error?.cause) && (runs.waitsLonger() || runs.settlesLonger(pair, hasWrongCount));
    const isDoubtful = needsTime || (mayRepeat && (await runs.variesMore(compared)));
    const ending = (failure ?? seen[0])?.ending;
    const isUnstable = ending
      ? statuses.explains(pair, ending, expected.serial)
      : pair.some((name) => statuses.changes.has(name));
    if (isUnstable || isDoubtful) findings.passed.delete(pair);
    // With new serial orders, the other replies can still be compared.
    if (isUnstable && !runs.startsOver(pair)) unraced.unstable.push(pair);
    else if (isUnstable || isDoubtful) await this.searchPair(pair);
    else if (error === null) {
      findings.warnings.push(...warnings);
      findings.hasDoubt ||= this.unreplayed.size > 0;
      await this.checkValues(expected, all);
    } else {
      findings.failed.set(pair, error);
      findings.hasWrongState ||= seen.some(({ outcome }) => outcome.startsWith('wrong'));
    }
  }

  /** Reports the first wrong value that neither the passing of time nor a late write explains. */
  private async checkValues(hasty: Expected, seen: readonly Observation[]): Promise<void> {
    const { runs, findings } = this;
    const { pair } = hasty;
    const wrongValue = (expected: Expected, ending?: Outcome): Finding | undefined =>
      ending && !runs.statuses.explains(pair, ending, expected.serial)
        ? judge(expected, ending).find(({ outcome }) => outcome === WRONG_VALUE)
        : undefined;
    const repeat = ({ serial, alone }: Expected, isDone: (round: number) => boolean): Promise<boolean> =>
      runs.variesMore(new Set([...serial, ...alone]), isDone);
    const suspects = seen.filter((each) => each.outcome === WRONG_VALUE && !this.isAccepted(thrownOf(pair, each)));
    await repeat(hasty, (round) => round > 0 || suspects.length === 0);
    const left = suspects.filter(({ ending }) => wrongValue(hasty, ending));
    if (left.length === 0) return;
    runs.awaitsLateWrites = true;
    const expected = await this.expectedOf(pair);
    const warnings: string[] = [];
    for (const { schedule } of left) {
      const found: Finding[] = [];
      for (let i = 0; i === found.length && i < VALUE_REPLAYS; i++) {
        const ending = await runs.replay(pair, schedule);
        await repeat(expected, (round) => (i > 0 && round > 0) || !wrongValue(expected, ending));
        found.push(...[wrongValue(expected, ending) ?? []].flat());
      }
      if (found.length === 0) continue;
      warnings[0] = this.warningOf(pair, schedule, found[0]!);
      if (found.length < VALUE_REPLAYS) continue;
      warnings[0] += `\n  ${this.caller.wording.ifWrongValue}`;
      // This search only draws the report.
      const passed = findings.passed.get(pair)!;
      const error = expected.isStrict ? await this.race(expected, [], scheduleName(schedule)) : null;
      if (error === null) findings.passed.set(pair, passed);
      else {
        findings.passed.delete(pair);
        findings.failed.set(pair, error);
      }
      break;
    }
    if (warnings.length === 0) {
      const name = `${nameOf(pair)}:${scheduleName(left[0]!.schedule)}`;
      return void findings.notes.push(`${name} left an unusual value, but not when it ran again and waited longer.`);
    }
    if (!findings.failed.has(pair)) findings.warnings.push(...warnings);
    findings.hasDoubt = findings.hasWrongState = true;
  }

  private async expectedOf(pair: Pair): Promise<Expected> {
    const serial = await this.runs.serialOrders([pair, pair.toReversed()]);
    const [a, b] = [await this.runs.optionalOrder([pair[0]]), await this.runs.optionalOrder([pair[1]])];
    const alone = a && b ? [a, b] : [];
    const isStrict = this.options.strict === true;
    const hasRemoval = !isStrict && pair.some((name) => isRemoval(`${name} ${this.caller.describe?.(name) ?? ''}`));
    return { pair, serial, alone, hasRemoval, isStrict };
  }

  /** Returns one warning for each outcome that no rule accepts. */
  private async warningsOf(expected: Expected, seen: readonly Observation[]): Promise<string[]> {
    const { pair } = expected;
    // A caller may see a job as pending without any race.
    const pending = new Set(seen.filter((it) => it.awaitsJob && it.outcome === 'odd reply').map((it) => it.message));
    const warnings = new Map<string, string>();
    for (const each of seen.filter(({ fails }) => !fails)) {
      if (this.isAccepted(thrownOf(pair, each)) || pending.has(each.message) || warnings.has(each.outcome)) continue;
      if (each.outcome === 'odd state' && !(await this.comesBack(expected, each))) continue;
      warnings.set(each.outcome, this.warningOf(pair, each.schedule, each));
    }
    return [...warnings.values()];
  }

  private isAccepted(warning: Thrown): boolean {
    const accepting = (this.options.accept ?? []).filter((text) => parseRule(text).acceptsWarning(warning));
    for (const text of accepting) this.usedRules.add(text);
    return accepting.length > 0;
  }

  private warningOf(pair: Pair, schedule: Schedule, { outcome, brief }: Finding): string {
    const name = `${nameOf(pair)}:${scheduleName(schedule)}`;
    const label = labelOf(nameOf(pair), outcome);
    const advice = `To replay it, pass ${this.caller.wording.only(name)}. ${this.ifHarmless(label)}`;
    return `${name} passed with a warning:\n${showError({ message: brief })}\n  ${advice}`;
  }

  private ifHarmless(label: string): string {
    return `If it is harmless, pass ${this.caller.wording.accept([`* (assertion: ${label})`])}.`;
  }

  /** Without ORDER BY, the order of rows changes whenever Postgres reuses the space of deleted ones. */
  private async comesBack(expected: Expected, { schedule }: Observation): Promise<boolean> {
    const ending = await this.runs.replay(expected.pair, schedule);
    return ending === undefined || judge(expected, ending).some(({ outcome }) => outcome !== WRONG_VALUE);
  }

  /** Adds the findings of each run to `seen`. With `strictCase`, only that case runs, and a wrong value fails it. */
  private async race(expected: Expected, seen: Observation[], strictCase?: string): Promise<SextetError | null> {
    const { target } = this;
    const searchOptions = { ...this.searchOptions, ...(strictCase && { only: strictCase }) };
    this.unreplayed = new Map();
    const { pair } = expected;
    let ending: Outcome;
    const test = async ({ together }: ExploreContext): Promise<void> => {
      ending = await this.runs.outcomeOf(pair, together);
    };
    const judged = (driver: Driver): Driver => ({
      ...driver,
      async call(run, name, actors) {
        const thrown = await driver.call(run, name, actors);
        if (thrown !== null) return thrown.kind === 'hang' ? { ...thrown, label: labelOf(nameOf(pair), '') } : thrown;
        const found = judge(expected, ending);
        const { schedule, scheduler, trace } = actors;
        const turns = trace.commands.flatMap(({ actor }) => (actor < pair.length ? actor : [])).join('');
        const awaitsJob = scheduler.workers.length > 0 && /^(0*1*|1*0*)$/.test(turns);
        seen.push(...found.map((each) => ({ ...each, ending, awaitsJob, schedule })));
        const isStrictCase = scheduleName(schedule) === strictCase;
        const failures = found.filter(({ fails, outcome }) => fails || (isStrictCase && outcome === WRONG_VALUE));
        const [first, ...also] = failures.map((each) => thrownOf(pair, each));
        return first === undefined ? null : { ...first, also };
      },
    });
    const use = (driver: Driver): Promise<unknown> => search(target, this.adapt(judged(driver), pair), searchOptions);
    return withDriver(target, test, searchOptions, use, this.caller.wording).then(
      () => null,
      (thrown) => {
        if (this.isInterrupted || !(thrown instanceof SextetError) || thrown.code !== 'EXPLORE_FAILED') throw thrown;
        return thrown;
      },
    );
  }

  private adapt(driver: Driver, pair: Pair): Driver {
    const { caller, findings } = this;
    const only = (name: string): string => caller.wording.only(`${nameOf(pair)}:${name}`);
    return {
      ...driver,
      wording: { ...caller.wording, only, mayFail: null, allFaults: 'use explore()' },
      pair: nameOf(pair),
      usedRules: this.usedRules,
      resetsDatabase: caller.resetsDatabase,
      onUnreplayed: (name, { error, label = '' }) => {
        const heading = `${nameOf(pair)}:${name} failed once, but did not replay. It may depend on timers or chance:`;
        this.unreplayed.set(label, `${heading}\n${showError(error)}\n  ${this.ifHarmless(label)}`);
      },
      onPassed: (summary, extent) => findings.passed.set(pair, { ...summary, extent }),
      call: async (run, position, actors) => {
        caller.onRun?.(position);
        const result = await driver.call(run, position, actors);
        this.runs.seen.hasOverlapped ||= actors.scheduler.sharesConnection;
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

  /** Says what was not tested. */
  private describeGaps(): string[] {
    const { caller, unraced } = this;
    const { statuses } = this.runs;
    const { tool, ifNoCommand, ifUnstable } = caller.wording;
    const { show = textOf } = caller;
    const failed = caller.neverSucceeded?.() ?? new Map<string, string>();
    const gaps = [...statuses.changes].map(([name, { before, after }]) =>
      escapeControls(
        `${name} got ${show(before)} at first, and ${show(after)} in an equal run. ` +
          `State outside the stores has outlived a run, or a token has expired. ${ifUnstable}`,
      ),
    );
    const isExplained = (name: string): boolean => statuses.changes.has(name) || failed.has(name);
    const advice = unraced.silent.flat().every(isExplained) ? '' : ` ${ifNoCommand}`;
    if (unraced.silent.length > 0)
      gaps.push(`${tool} could not race ${listNames(unraced.silent.map(nameOf))}, which sent no command.${advice}`);
    if (unraced.unstable.length > 0)
      gaps.push(`${tool} could not judge ${listNames(unraced.unstable.map(nameOf))}, because a status changed.`);
    return [...failed.values(), ...gaps, ...this.runs.stores.describeLeftOut('gaps')];
  }

  /** Warns once for each 5xx that an action gets in a serial order. */
  private describeSerialErrors(): string[] {
    const warnings = new Map<string, string>();
    const failed = this.caller.neverSucceeded?.();
    for (const { order, first } of this.runs.serial.values())
      for (const [name, reply] of repliesOf(order, first)) {
        if (!isServerError(reply) || failed?.has(name)) continue;
        const label = labelOf(escapeControls(name), `serial status ${statusOf(reply)}`);
        const shown = (this.caller.show ?? textOf)(reply);
        const message = `${escapeControls(name)} also fails without a race (${describe(order)}): ${shown}`;
        if (!warnings.has(label) && !this.isAccepted({ error: { message }, kind: 'assertion', label }))
          warnings.set(label, `${message}\n  ${this.ifHarmless(label)}`);
      }
    return [...warnings.values()];
  }

  private async conclude(): Promise<PairsReport> {
    const { findings, usedRules, caller } = this;
    const { accept = [], only } = this.options;
    const { tool, ifUnchanged } = caller.wording;
    const { independent } = findings;
    findings.blindSpots.push(...this.describeGaps());
    findings.notes.push(...(caller.notes?.() ?? []), ...this.runs.stores.describeLeftOut('harmless'));
    findings.warnings.push(...this.describeSerialErrors());
    if (findings.count === 0)
      throw searchError(withNotes(`${tool} raced no pair.`, [...findings.blindSpots, ...findings.notes]));
    if (independent.length > 0)
      findings.notes.push(
        `Skipped ${counted(independent.length, 'pair', 'pairs')} in which neither writes what the other uses: ` +
          `${listNames(independent.map(nameOf))}.`,
      );
    for (const [name, message] of this.runs.errors)
      if (this.runs.returned.has(name)) findings.notes.push(`${escapeControls(name)} threw in some runs: ${message}`);
      else findings.blindSpots.push(`${escapeControls(name)} threw in every run: ${message}`);
    const patterns = [...this.runs.serial.values()].flatMap(({ state, results }) => [state, ...results]);
    const varying = [...new Set(patterns.flatMap((each) => each.varyingNames))].sort().map(escapeControls);
    if (varying.length > 0) findings.notes.push(`Left out what differs between equal runs in: ${listNames(varying)}.`);
    const stored = [...new Set([...this.runs.serial.values()].flatMap(({ contents }) => contents.varyingNames))];
    if (stored.length > 0)
      findings.notes.push(`Left out the stored values that vary: ${escapeControls(listNames(stored.sort()))}.`);
    if (only === undefined) {
      findings.blindSpots.push(...(caller.blindSpots?.(this.runs.seen) ?? []));
      if (!(await this.runs.changesState())) findings.blindSpots.push(ifUnchanged);
      findings.notes.push(...accept.filter((text) => !usedRules.has(text)).map(unusedRuleNote));
    }
    return findings.report(caller.wording, usedRules.size > 0 ? 'all passed or were accepted' : 'all passed');
  }
}

function thrownOf(pair: Pair, { outcome, message }: Finding): Thrown {
  const error = new AssertionError({ message });
  return { error, kind: 'assertion', isBuiltIn: true, label: labelOf(nameOf(pair), outcome) };
}
