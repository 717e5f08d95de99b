/** `sextet/jest`: fixtures built on Jest's global hooks. They also work in other runners with the same globals. */
import hooks = require('./hooks.cjs');

type JestHook = (run: () => Promise<void> | void) => void;
declare const beforeAll: JestHook, beforeEach: JestHook, afterEach: JestHook, afterAll: JestHook;

/** The part of jest-circus' private state that is read here. */
interface JestState {
  readonly currentlyRunningTest?: { readonly errors?: readonly unknown[] } | null;
}

/** Jest does not tell a hook whether its test failed, so this reads Jest's private state, if it can find it. */
function reportIfFailed(logs: () => string): void {
  const key = Object.getOwnPropertySymbols(globalThis).find(({ description }) => description === 'JEST_STATE_SYMBOL');
  const state: JestState | undefined = key && Reflect.get(globalThis, key);
  const hasFailed = (state?.currentlyRunningTest?.errors?.length ?? 0) > 0;
  if (hasFailed && logs() !== '') throw Object.assign(new Error(logs()), { stack: logs() });
}

const jestHooks = { before: beforeAll, beforeEach, afterEach, after: afterAll };
const { useServer, useCluster, useClient } = hooks.onHooks<[]>(jestHooks, reportIfFailed);

export = { useServer, useCluster, useClient };
