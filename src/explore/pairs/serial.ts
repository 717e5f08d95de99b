/** What actions give when they run one after the other, and whether a race gave the same. */
import { escapeControls } from '../../base/text.js';
import { searchError } from '../report.js';
import { Contents, type Item } from './contents.js';
import { commonLength, excerpt, Pattern, textOf } from './pattern.js';
import { compareCounts, type Stored } from './stores.js';

export type Order = readonly string[];
export type Pair = readonly [string, string];

export interface Outcome {
  readonly state: unknown;
  /** The value or error of each action. */
  readonly results: readonly unknown[];
  readonly stored?: readonly Stored[] | undefined;
  /** The values that the run has written. */
  readonly items?: readonly Item[];
}

/** Begins the result of an action that has thrown. */
export const THROWN = 'error: ';

export function isError(result: unknown): result is string {
  return typeof result === 'string' && result.startsWith(THROWN);
}

export function statusOf(result: unknown): number | undefined {
  const { status } = Object(result);
  return typeof status === 'number' && status >= 100 && status < 600 ? status : undefined;
}

export function isFailure(result: unknown): boolean {
  return isError(result) || (statusOf(result) ?? 0) >= 400;
}

/** The state of `sextet race` has the answer to each GET. That of `explorePairs` is a text. */
export function answersOf({ state }: Outcome): [string, unknown][] {
  return typeof state === 'object' ? Object.entries(state ?? {}) : [];
}

export function repliesOf(order: Order, outcome: Outcome): [string, unknown][] {
  return [...order.map((name, i): [string, unknown] => [name, outcome.results[i]]), ...answersOf(outcome)];
}

export function isServerError(result: unknown): boolean {
  return (statusOf(result) ?? 0) >= 500;
}

export class SerialOrder {
  readonly state: Omit<Pattern, 'learnIds' | 'varies' | 'idsIn' | 'sample' | 'differencesFrom'>;
  readonly results: readonly Pattern[];
  readonly stored: (readonly Stored[])[];
  readonly contents = new Contents();

  /** With `isExact`, the state is a text that must repeat. */
  constructor(
    readonly order: Order,
    readonly first: Outcome,
    isExact: boolean,
  ) {
    this.state = isExact ? exactState(order, String(first.state)) : new Pattern(first.state);
    this.results = first.results.map((each) => new Pattern(each));
    this.stored = [first.stored ?? []];
    this.contents.learn(first.items ?? []);
  }

  /** Takes another run of this order. Returns true if more of the state or the results varies than was known. */
  learn({ state, results, stored = [], items = [] }: Outcome): boolean {
    const countsVary = compareCounts(stored, [this.stored], []).length > 0;
    this.contents.learn(items);
    this.stored.push(stored);
    return [countsVary, this.state.learn(state), ...this.results.map((each, i) => each.learn(results[i]))].includes(
      true,
    );
  }

  learnIds({ state, results, items = [] }: Outcome, gap: number): void {
    this.contents.learn(items, gap);
    if (this.state instanceof Pattern) this.state.learnIds(state, gap);
    for (const [i, each] of this.results.entries()) each.learnIds(results[i], gap);
  }

  /** IDs may swap or skip, but two callers of a "get or create" must get the same one, and those of a "create" two. */
  extraSharedIds(results: Outcome['results']): number {
    const shared = (values: Outcome['results']): number => {
      const [a = [], b = []] = this.results.map((each, i) => each.idsIn(values[i]));
      return a.filter((id) => b.includes(id)).length;
    };
    // Different actions may have equal IDs by chance, from different tables.
    return this.order[0] === this.order[1] ? shared(results) - shared(this.first.results) : 0;
  }

  matches({ state, results }: Outcome): boolean {
    return this.state.matches(state) && this.results.every((each, i) => each.matches(results[i]));
  }
}

function exactState(order: Order, text: string): SerialOrder['state'] {
  function learn(again: unknown): boolean {
    if (again === text) return false;
    const lines = [
      `explorePairs() cannot compare states, because they differ between equal runs (${describe(order)}):`,
      `  ${excerpt(text, String(again))}`,
      `  ${excerpt(String(again), text)}`,
      "Leave generated IDs and times out of 'state', and sort what has no order. Reset other databases in 'setup'.",
    ];
    throw searchError(lines.join('\n'));
  }
  return {
    text,
    varyingNames: [],
    show: String,
    matches: (state) => state === text,
    learn,
    differences: () => [],
    reorderings: () => [],
  };
}

/** Returns null if one of the orders A then B, and B then A, explains both the state and the results. */
export function mismatchOf(pair: Pair, serial: readonly SerialOrder[], { state, results }: Outcome): string | null {
  const [forward, backward] = [serial[0]!, serial.at(-1)!];
  const fit = forward.matches({ state, results }) ? results : results.toReversed();
  if (fit === results || backward.matches({ state, results: fit })) {
    if (forward.extraSharedIds(fit) === 0) return null;
    const [a, b] = [textOf(results[0]), textOf(results[1])];
    const shown = list([excerpt(a, b), excerpt(b, a)]);
    return `${nameOf(pair)} returned IDs that are equal only here, or only in a serial order:${shown}`;
  }
  const alike = serial.filter((each) => each.state.matches(state));
  if (alike.length === 0)
    return [
      `${nameOf(pair)} ended with ${excerpt(forward.state.show(state), forward.state.text)}`,
      ...serial.map((each) => `${describe(each.order)} ends with ${excerpt(each.state.text, each.state.show(state))}`),
    ].join('\n');
  // Any serial result may be the one that knows which parts vary, for example if both callers got the winner's token.
  const patterns = serial.flatMap((each) => each.results);
  const actual = results.map((result) => {
    const views = patterns.map((pattern) => [pattern.show(result), pattern.text] as const);
    return views.find(([a, b]) => a === b) ?? views.sort((a, b) => commonLength(...b) - commonLength(...a))[0]!;
  });
  return [
    `${nameOf(pair)} returned what no serial order with this state does:${list(actual.map((it) => excerpt(...it)))}`,
    ...alike.map((each) => {
      const expected = each === forward ? each.results : each.results.toReversed();
      return `${describe(each.order)} returns:${list(expected.map(({ text }, i) => excerpt(text, actual[i]![0])))}`;
    }),
  ].join('\n');
}

function list([a, b]: readonly string[]): string {
  return `\n  A: ${a}\n  B: ${b}`;
}

export function nameOf(pair: Pair): string {
  return escapeControls(pair.join('+'));
}

export function describe(order: Order): string {
  return escapeControls(order.join(' then ')) || 'no action';
}
