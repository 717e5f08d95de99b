/** `sextet/jest`: fixtures built on Jest's global hooks. They also work in other runners with the same globals. */
import hooks = require('./hooks.cjs');
import warnings = require('./warnings.cjs');

type JestHook = (run: () => Promise<void> | void) => void;
declare const beforeAll: JestHook, beforeEach: JestHook, afterEach: JestHook, afterAll: JestHook;

/** The part of jest-circus' private state that is read here. */
interface JestState {
  readonly currentlyRunningTest?: { readonly errors?: readonly unknown[] } | null;
  readonly currentDescribeBlock?: BlockOrTest;
}

interface BlockOrTest {
  readonly concurrent?: boolean;
  readonly children?: readonly BlockOrTest[];
}

function jestState(): JestState | undefined {
  const key = Object.getOwnPropertySymbols(globalThis).find(({ description }) => description === 'JEST_STATE_SYMBOL');
  return key && Reflect.get(globalThis, key);
}

function hasConcurrentTest({ concurrent = false, children = [] }: BlockOrTest): boolean {
  return concurrent || children.some(hasConcurrentTest);
}

/** Jest runs no `beforeEach` for a concurrent test, so the fixture would never notice one. */
const before: JestHook = (run) => {
  const block = jestState()?.currentDescribeBlock ?? {};
  beforeAll(() => {
    if (hasConcurrentTest(block)) warnings.sharedKeys('Run them in sequence, or start a server in each.');
    return run();
  });
};

/** Jest does not tell a hook whether its test failed, so this reads Jest's private state, if it can find it. */
function reportIfFailed(logs: () => string): void {
  const hasFailed = (jestState()?.currentlyRunningTest?.errors?.length ?? 0) > 0;
  if (hasFailed && logs() !== '') throw Object.assign(new Error(logs()), { stack: logs() });
}

function failTest(error: Error): never {
  throw error;
}

const jestHooks = { before, beforeEach, afterEach, after: afterAll };
const { useServer, useCluster, useClient } = hooks.onHooks<[]>(jestHooks, reportIfFailed, failTest);

export = { useServer, useCluster, useClient };
