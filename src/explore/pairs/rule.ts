/**
 * The verdict on one order of a pair. It fails on a final state that no serial order gives, on a new 5xx or exception,
 * and on a second winner. Any other difference from the serial orders warns. A strict verdict depends on no name.
 */
import { VARYING } from '../causes.js';
import { compareContents, reorderedIn } from './contents.js';
import { type Difference, type Pattern, shortest, showDifferences } from './pattern.js';
import {
  answersOf,
  isError,
  isFailure,
  isServerError,
  mismatchOf,
  nameOf,
  type Outcome,
  type Pair,
  type SerialOrder,
  statusOf,
} from './serial.js';
import { compareCounts } from './stores.js';
import { isCacheLabel, prizesOf } from './winners.js';

export interface Finding {
  /** With the name of the pair, this is what an accept rule names. */
  readonly outcome: string;
  readonly fails: boolean;
  readonly message: string;
  /** The message without the whole replies, if fields can be named instead. */
  readonly brief: string;
}

export interface Expected {
  readonly pair: Pair;
  /** A then B, and B then A if the actions differ. */
  readonly serial: readonly SerialOrder[];
  /** A and B on their own. Empty if either fails then. */
  readonly alone: readonly SerialOrder[];
  /** True if one of the actions only removes something, which two callers may do without harm. */
  readonly hasRemoval: boolean;
  readonly isStrict: boolean;
}

const MAX_NAMED_ERROR = 60;
const UNAVAILABLE = 503;
/** The outcome of a stored value that no serial order leaves. The search confirms it before it warns or fails. */
export const WRONG_VALUE = 'wrong value';

/** Returns the failures, or else the warnings. A wrong value comes on top of either. */
export function judge(expected: Expected, outcome: Outcome): Finding[] {
  const comparison = new Comparison(expected, outcome);
  const state = comparison.judgeState();
  const failures = [
    ...comparison.crashes(),
    ...comparison.laterCrashes(),
    ...(state?.fails ? [state] : comparison.secondWinner()),
  ];
  const found = failures.length > 0 ? failures : state ? [state] : comparison.oddReply();
  return state?.fails ? found : [...found, ...comparison.wrongValue()];
}

class Comparison {
  private readonly mismatch: string | null;
  /** The serial orders, and an action alone if the other was refused. */
  private readonly orders: readonly SerialOrder[];
  /** Those of the orders whose state fits. */
  private readonly alike: readonly SerialOrder[];
  /** Middleware logs a refused request too, so the stores may then have parts of different orders. */
  private readonly mayMix: boolean;
  private readonly heading: string;

  constructor(
    private readonly expected: Expected,
    private readonly outcome: Outcome,
  ) {
    const { pair, serial, alone, isStrict } = expected;
    this.mismatch = mismatchOf(pair, serial, outcome);
    this.orders = [...serial, ...alone.filter((_, i) => this.isRefused(1 - i))];
    this.mayMix = this.orders.length > serial.length;
    this.heading = `No serial order of ${nameOf(pair)} leaves this state.`;
    this.alike = this.orders.filter(({ state }) => {
      if (state.matches(outcome.state)) return true;
      const differences = state.differences(outcome.state);
      return !isStrict && differences.length > 0 && differences.every(isCacheLabel);
    });
  }

  /** What action `i` returns when it runs first, and when it runs second. */
  private serialResults(i: number): [Pattern, Pattern] {
    const { serial } = this.expected;
    return [serial.at(-i)!.results[0]!, serial.at(i - 1)!.results[1]!];
  }

  /** Each message has the text of `mismatchOf`, because users' accept rules quote it. */
  private finding(outcome: string, fails: boolean, heading: string, differences: readonly Difference[] = []): Finding {
    const fields = showDifferences(differences);
    const message = [heading, this.mismatch ?? [], fields].flat().join('\n');
    return { outcome, fails, message, brief: fields.length > 0 ? [heading, ...fields].join('\n') : message };
  }

  crashes(): Finding[] {
    return this.outcome.results.flatMap((result, i) => {
      const crash = crashOf(result);
      const isKnown = (each: Pattern): boolean => crashOf(each.sample) === crash || each.matches(result);
      if (crash === null || this.serialResults(i).some(isKnown)) return [];
      // A lock may refuse the loser in this way. If both callers are refused, nobody has held it.
      if (statusOf(result) === UNAVAILABLE && statusOf(this.outcome.results[1 - i]) !== UNAVAILABLE) return [];
      return this.finding(crash, true, `${'AB'[i]} failed in a way that it does in no serial order.`);
    });
  }

  /** A GET that breaks on the final state has its own outcome, so that an accepted wrong state cannot hide it. */
  laterCrashes(): Finding[] {
    const { serial, alone } = this.expected;
    const known = [...serial, ...alone].flatMap(({ first }) => answersOf(first));
    return answersOf(this.outcome).flatMap(([name, answer]) => {
      const crash = crashOf(answer);
      if (crash === null || known.some(([each, usual]) => each === name && crashOf(usual) === crash)) return [];
      return this.finding(crash, true, 'A later GET failed in a way that it does after no serial order.');
    });
  }

  /** An action that always fails, such as a wrong login, is not refused: it must still count its attempt. */
  private isRefused(i: number): boolean {
    const result = this.outcome.results[i];
    // A function refuses with `false` or a word such as "busy". A text with digits is more likely data.
    if (result === false || (typeof result === 'string' && !isError(result) && !/\d/.test(result)))
      return !this.serialResults(i).some((each) => each.matches(result));
    const usual = this.serialResults(i).map(({ sample }) => sample);
    return isFailure(result) && (!usual.every(isFailure) || !usual.map(statusOf).includes(statusOf(result)));
  }

  judgeState(): Finding | null {
    const { orders, alike, mayMix, heading } = this;
    const { state, stored = [], items = [] } = this.outcome;
    if (alike.length === 0)
      return this.finding('wrong state', true, heading, shortest(orders.map((each) => each.state.differences(state))));
    const [all = [], fitting = []] = [orders, mayMix ? [] : alike].map((list) => list.map((each) => each.stored));
    const wrong = compareCounts(stored, all, fitting, this.expected.isStrict);
    if (wrong.length > 0) return this.finding('wrong count', true, heading, wrong);
    const contents = orders.map((each) => each.contents);
    const odd = [...reorderedIn(items, contents), ...shortest(alike.map((each) => each.state.reorderings(state)))];
    return odd.length > 0 ? this.finding('odd state', false, heading, odd) : null;
  }

  wrongValue(): Finding[] {
    const { mayMix } = this;
    const contents = (mayMix ? this.orders : this.alike).map((each) => each.contents);
    const fields = showDifferences(compareContents(this.outcome.items ?? [], contents, mayMix));
    const message = [`No serial order of ${nameOf(this.expected.pair)} leaves these stored values.`, ...fields].join(
      '\n',
    );
    return fields.length > 0 ? [{ outcome: WRONG_VALUE, fails: false, message, brief: message }] : [];
  }

  secondWinner(): Finding[] {
    const { serial, hasRemoval, isStrict } = this.expected;
    const { results } = this.outcome;
    if (hasRemoval || this.mismatch === null) return [];
    const [a = [], b = []] = results.map((result, i) => prizesOf(result, ...this.serialResults(i), isStrict));
    if (!a.some((prize) => b.includes(prize)) && serial[0]!.extraSharedIds(results) <= 0) return [];
    const heading = 'Both callers got what only the first one gets in a serial order.';
    return [this.finding('second winner', true, heading, this.replyDifferences())];
  }

  oddReply(): Finding[] {
    if (this.mismatch === null) return [];
    return [this.finding('odd reply', false, 'No serial order gives these replies.', this.replyDifferences())];
  }

  private replyDifferences(): Difference[] {
    const differences = (first: number): Difference[] =>
      this.outcome.results.flatMap((result, i) =>
        this.serialResults(i)[Number(i !== first)]!.differences(result, 'AB'[i]),
      );
    return shortest([differences(0), differences(1)]);
  }
}

function crashOf(result: unknown): string | null {
  if (isError(result)) return result.replace(VARYING, '#').replace(/\d+/g, '#').slice(0, MAX_NAMED_ERROR);
  return isServerError(result) ? `status ${statusOf(result)}` : null;
}
