/**
 * Keeps a test runner from recording snapshots during a search. Each case would record its own, so a wrong result
 * would be stored as the correct one. A snapshot that is already in the source or in its own file is only compared.
 *
 * Runners have no public interface for this. The source text shows a direct call in any runner. In Vitest and Jest,
 * every matcher also calls `match` of the test file's snapshot state, which shows a call in a helper.
 */
import { AssertionError } from 'node:assert';
import { AsyncLocalStorage } from 'node:async_hooks';
import { SextetError } from '../embed/error.js';

interface Match {
  readonly isInline?: boolean;
  readonly inlineSnapshot?: string;
  /** Vitest's `toMatchFileSnapshot`. */
  readonly rawSnapshot?: { readonly content?: string };
  /** Keeps Jest from counting a mismatch against the test file. */
  readonly testFailing?: boolean;
}

interface MatchResult {
  readonly pass: boolean;
  readonly actual?: string;
  readonly expected?: string;
}

interface SnapshotState {
  match(options: Match): MatchResult;
  _updateSnapshot: string;
}

const COMMENTS = /(?<=^|\s)(\/\/.*|\/\*[\s\S]*?\*\/)/g;
const RECORDING_CALL = /\.(toMatchSnapshot|matchSnapshot|toThrowErrorMatchingSnapshot|assert\.(fileS|s)napshot)\(/;
const VITEST_EXPECT = Symbol.for('expect-global');
const JEST_MATCHERS = Symbol.for('$$jest-matchers-object');

/** Runs `search`, which calls `functions`. `globals` is the test's global object. */
export async function withoutNewSnapshots<T>(
  functions: readonly unknown[],
  globals: object,
  search: () => Promise<T>,
): Promise<T> {
  const source = functions.filter((each) => typeof each === 'function').join('\n');
  const matcher = RECORDING_CALL.exec(source.replace(COMMENTS, ''))?.[1];
  if (matcher !== undefined) throw refusal(`${matcher}()`);
  const vitestState = Reflect.get(globals, VITEST_EXPECT)?.getState?.();
  const state = (vitestState ?? Reflect.get(globals, JEST_MATCHERS)?.state)?.snapshotState;
  return state ? withGuard(state, vitestState === undefined, search) : search();
}

async function withGuard<T>(state: SnapshotState, isJest: boolean, search: () => Promise<T>): Promise<T> {
  // Concurrent tests share the state, and may take snapshots of their own.
  const inSearch = new AsyncLocalStorage<true>();
  const { match } = state;
  let refused: SextetError | null = null;
  const guarded = (options: Match): MatchResult => {
    if (inSearch.getStore() === undefined) return match.call(state, options);
    if ((options.inlineSnapshot ?? options.rawSnapshot?.content) === undefined) {
      const isFixed = options.isInline || options.rawSnapshot !== undefined;
      refused ??= refusal(isFixed ? 'A snapshot that has no value yet' : 'toMatchSnapshot()');
      throw refused;
    }
    const mode = state._updateSnapshot;
    state._updateSnapshot = 'none'; // --update would store the result of a faulty case
    try {
      return isJest ? orThrow(match.call(state, { ...options, testFailing: true })) : match.call(state, options);
    } finally {
      state._updateSnapshot = mode;
    }
  };
  state.match = guarded;
  // The refusal replaces the verdict, because the function or `mayFail` may have swallowed it.
  return inSearch.run(true, search).finally(() => {
    inSearch.disable();
    if (state.match === guarded) state.match = match;
    if (refused !== null) throw refused;
  });
}

/** Jest reports a mismatch only after the test has ended, so the search would take the case for a success. */
function orThrow(result: MatchResult): MatchResult {
  if (result.pass) return result;
  const { actual, expected } = result;
  const message = `The inline snapshot does not match.\n\nExpected: ${expected}\nReceived: ${actual}`;
  throw new AssertionError({ message, actual, expected });
}

function refusal(subject: string): SextetError {
  const reason = `${subject} would be recorded anew in each run of the search, so wrong results would pass.`;
  return new SextetError('INVALID_ARGUMENT', `${reason} Compare with a fixed value, as toEqual() or deepEqual() does.`);
}
