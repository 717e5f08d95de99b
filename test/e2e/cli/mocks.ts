/**
 * The `vi.mock` factories of the tests that run subcommands in their own process. Each test file calls `vi.mock`
 * itself, because only then does Vitest apply a mock before all of the file's imports, whatever their order.
 */
import { freePort } from '../../support/launcher.mjs';

/** For stop-request.js: `lab` stops as soon as it has started. */
export const stopRequest = () => ({
  catchStopSignals: () => ({ signal: AbortSignal.abort() }),
  onParentExit() {},
});

/** For ports.js: the own default of `cli` becomes a port of the test, so that it cannot reach a developer's server. */
export const ports = async (original: () => Promise<object>) => ({
  ...(await original()),
  DEFAULT_STANDALONE_PORT: await freePort(),
});
