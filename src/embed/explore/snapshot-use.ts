/**
 * Notices snapshots that a test runner numbers. Each case gets its own, so a wrong result is recorded as correct.
 *
 * Runners have no public interface for this. The source text shows a direct call in any runner, and the private state
 * of Vitest and Jest also shows a call in a helper.
 */
const NUMBERED_SNAPSHOT = /\b(toMatchSnapshot|matchSnapshot|toThrowErrorMatchingSnapshot|assert\.snapshot)(?=\()/;
const VITEST_EXPECT = Symbol.for('expect-global');

/** Returns a function that gives the warnings at the end of the search. `globals` is the test's global object. */
export function watchSnapshots(functions: readonly unknown[], globals: object): () => string[] {
  const source = functions.filter((each) => typeof each === 'function').join();
  const before = countUsed(globals);
  return () => {
    const matcher = NUMBERED_SNAPSHOT.exec(source)?.[0];
    if (matcher === undefined && countUsed(globals) - before <= 1) return [];
    const name = matcher ?? 'toMatchSnapshot';
    return [`${name}() records a new snapshot in each case, so wrong results pass. Compare with a fixed value.`];
  };
}

/** Counts the entries of the snapshot file that the tests have written or compared. */
function countUsed(globals: object): number {
  const expect = Reflect.get(globals, VITEST_EXPECT) ?? Reflect.get(globals, 'expect');
  const state = expect?.getState?.()?.snapshotState;
  return Object.keys(state?._snapshotData ?? {}).length - (state?._uncheckedKeys?.size ?? 0);
}
