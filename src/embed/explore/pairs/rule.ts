/**
 * The verdict on one order of a pair. It fails on a final state that no serial order gives, on a new 5xx or exception,
 * and on a second winner. Any other difference from the serial orders warns.
 */
import { VARYING } from '../causes.js';
import { type Difference, type Pattern, shortest, showDifferences } from './pattern.js';
import {
  answersOf,
  isError,
  isFailure,
  mismatchOf,
  nameOf,
  type Outcome,
  type Pair,
  type SerialOrder,
  statusOf,
} from './serial.js';
import { compareStores } from './stores.js';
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
}

const MAX_NAMED_ERROR = 60;

/** Returns the failures, or else the warnings. */
export function judge(expected: Expected, outcome: Outcome): Finding[] {
  const comparison = new Comparison(expected, outcome);
  const state = comparison.judgeState();
  const failures = [
    ...comparison.crashes(),
    ...comparison.laterCrashes(),
    ...(state?.fails ? [state] : comparison.secondWinner()),
  ];
  return failures.length > 0 ? failures : state ? [state] : comparison.oddReply();
}

class Comparison {
  private readonly mismatch: string | null;

  constructor(
    private readonly expected: Expected,
    private readonly outcome: Outcome,
  ) {
    this.mismatch = mismatchOf(expected.pair, expected.serial, outcome);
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
    const { pair, serial, alone } = this.expected;
    const { state, stored = [] } = this.outcome;
    const orders = [...serial, ...alone.filter((_, i) => this.isRefused(1 - i))];
    const heading = `No serial order of ${nameOf(pair)} leaves this state.`;
    const alike = orders.filter((each) => {
      if (each.state.matches(state)) return true;
      const differences = each.state.differences(state);
      return differences.length > 0 && differences.every(isCacheLabel);
    });
    if (alike.length === 0)
      return this.finding('wrong state', true, heading, shortest(orders.map((each) => each.state.differences(state))));
    // Middleware logs a refused request too, so the counts may then come from different orders.
    const { wrong, odd } = compareStores(stored, orders, orders.length > serial.length ? [] : alike);
    if (wrong.length > 0) return this.finding('wrong count', true, heading, wrong);
    odd.push(...shortest(alike.map((each) => each.state.reorderings(state))));
    return odd.length > 0 ? this.finding('odd state', false, heading, odd) : null;
  }

  secondWinner(): Finding[] {
    const { serial, hasRemoval } = this.expected;
    const { results } = this.outcome;
    if (hasRemoval || this.mismatch === null) return [];
    const [a = [], b = []] = results.map((result, i) => prizesOf(result, ...this.serialResults(i)));
    if (!a.some((prize) => b.includes(prize)) && serial[0]!.extraSharedIds(results) <= 0) return [];
    const heading = 'Both callers got what only the first one gets in a serial order.';
    return [this.finding('second winner', true, heading, this.replyDifferences())];
  }

  oddReply(): Finding[] {
    if (this.mismatch === null) return [];
    return [
      this.finding('odd reply', false, 'The final state is right, but a reply is unusual.', this.replyDifferences()),
    ];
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
  const status = statusOf(result) ?? 0;
  return status >= 500 ? `status ${status}` : null;
}
