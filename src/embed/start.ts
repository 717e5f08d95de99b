/**
 * The entry point of dist/server.cjs: the `start…` functions for in-process nodes, as declared in
 * public.d.ts. The same bundle also exports `main`, the `sextet-server` program.
 */
import { RealHost } from '../server/real-host.js';
import { withCallerStack } from './error.js';
import { exploreFunction } from './explore/function.js';
import { StepwiseSearch } from './explore/stepwise.js';
import { InMemoryTarget } from './in-memory.js';
import { EmbeddedCluster } from './in-process/cluster.js';
import { EmbeddedServer } from './in-process/server.js';
import { VirtualClock } from './in-process/virtual-clock.js';
import { checkClusterOptions, checkServerOptions } from './options.js';
import type { MockServerOptions } from './public-ioredis.js';
import type * as api from './public.js';
import { EmbeddedDeployment } from './sentinel/deployment.js';
import { checkSentinelOptions } from './sentinel/options.js';
import { startWithData } from './start-with-data.js';

export { main, runServer } from '../server/main.js';
export { SextetError } from './error.js';
export { expiring, sortedSet, stream } from './data.js';

// For the entry points in lib/.
export { keepAlive } from './calls.js';
export { flushLoopback } from './loopback.js';
export { trackWrites } from './write-tracker.js';
export { checkInMemoryOptions } from './in-memory.js';
export { checkSetupOptions } from './options.js';
export { environmentOf } from './environment.js';

export const startServer: typeof api.startServer = (options = {}) =>
  withCallerStack(() => {
    checkServerOptions(options);
    const context = {
      realHost: sharedRealHost(),
      clock: new VirtualClock(undefined, options.clock),
      reaches: () => true,
    };
    return startWithData(new EmbeddedServer(context, options), options);
  });

export const startCluster: typeof api.startCluster = (options = {}) =>
  withCallerStack(() => {
    checkClusterOptions(options);
    return startWithData(new EmbeddedCluster(sharedRealHost(), options), options);
  });

export function startInMemory(
  kind: 'server' | 'cluster',
  now: () => number,
  options: MockServerOptions,
): InMemoryTarget {
  return new InMemoryTarget(sharedRealHost(), kind, now, options);
}

export const startSentinel: typeof api.startSentinel = (options = {}) =>
  withCallerStack(() => {
    checkSentinelOptions(options);
    return startWithData(new EmbeddedDeployment(sharedRealHost(), options), options);
  });

export const explore: typeof api.explore = (target, test, options = {}) =>
  withCallerStack(() => exploreFunction(target, test, options));

/** For the pytest plugin, which runs the function itself. */
export function exploreStepwise(target: unknown, options: api.ExploreOptions): StepwiseSearch {
  return new StepwiseSearch(target, options);
}

let realHost: RealHost | null = null;

/** Returns the `RealHost` that all servers in this process share, so that the Lua module is compiled only once. */
function sharedRealHost(): RealHost {
  realHost ??= new RealHost({ log: () => {} }, '');
  return realHost;
}
