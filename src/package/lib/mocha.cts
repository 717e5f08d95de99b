/** `sextet/mocha`: fixtures built on Mocha's global hooks, and root hooks for `mocha --require sextet/mocha`. */
import type * as api from '../../embed/public-mocha.js';
import aftermath = require('./aftermath.cjs');
import bundle = require('./bundle.cjs');
import hooks = require('./hooks.cjs');
import sextet = require('./sextet.cjs');
import warnings = require('./warnings.cjs');

interface MochaTest {
  readonly state?: string;
  readonly err?: { stack?: string };
}

/** In a hook, `test` is the hook itself. */
type Context = { readonly currentTest?: MochaTest; readonly test: { error(error: Error): void } };
type MochaHook = (run: (this: Context) => Promise<void> | void) => void;
declare const before: MochaHook, beforeEach: MochaHook, afterEach: MochaHook, after: MochaHook;

function reportIfFailed(logs: () => string, { currentTest: test }: Context): void {
  if (test?.state === 'failed' && test.err?.stack !== undefined) test.err.stack += `\n${logs()}`.trimEnd();
}

// Mocha defines its globals after it has loaded the modules of `--require`, so they are read on each call.
const { useServer, useCluster, useClient } = hooks.onHooks<[Context]>(
  {
    before: (run) => before(() => run()),
    beforeEach: (run) => beforeEach(() => run()),
    afterEach: (run) =>
      afterEach(function () {
        return run(this);
      }),
    after: (run) => after(() => run()),
  },
  reportIfFailed,
  (error, { test }) => test.error(error), // throwing would skip the remaining tests
);

/** Mocha awaits this function before it loads the test files, so they can read the variables as they load. */
const mochaHooks: typeof api.mochaHooks = async () => {
  const server = await sextet.startServer(bundle.withWarmUp({ control: true }));
  Object.assign(process.env, bundle.environmentOf(server));
  const initial = await server.snapshot();
  let logs = (): string => '';
  let writesOutsideTests = await bundle.trackWrites(server);
  return {
    async beforeEach() {
      warnings.lostWrites(await writesOutsideTests());
      await server.restore(initial);
      logs = aftermath.followLogs(server);
    },
    async afterEach(this: Context) {
      reportIfFailed(logs, this);
      writesOutsideTests = await bundle.trackWrites(server);
    },
  };
};

export = { useServer, useCluster, useClient, mochaHooks };
