/** `sextet/node-test`: fixtures built on the hooks of `node:test`. */
import nodeTest = require('node:test');
import hooks = require('./hooks.cjs');

/** What `afterEach` receives. The types of Node 20 lack `passed`. */
interface TestContext {
  readonly name: string;
  readonly passed?: boolean;
  diagnostic?(message: string): void;
  after?(run: () => Promise<void>): void;
}

function reportIfFailed(logs: () => string, test: TestContext): void {
  if (test.passed === false && logs() !== '') for (const line of logs().split('\n')) test.diagnostic?.(line);
}

/** A hook that throws skips the later ones, which close clients. The hook that is added here runs last. */
function failTest(error: Error, test: TestContext): void {
  if (test.after === undefined) throw error;
  test.after(() => Promise.reject(error));
}

const { useServer, useCluster, useClient } = hooks.onHooks<[TestContext]>(nodeTest, reportIfFailed, failTest);

export = { useServer, useCluster, useClient };
