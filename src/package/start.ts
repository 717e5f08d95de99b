/**
 * The entry point of dist/server.cjs: the `start…` functions for in-process nodes, as declared in
 * public.d.ts. The same bundle also exports `main`, the `sextet-server` program.
 */
import { RealHost } from '../server/real-host.js';
import { withCallerStack } from '../embed/error.js';
import { exploreFunction } from '../explore/function.js';
import { searchPairs } from '../explore/pairs.js';
import type { PairCaller } from '../explore/pairs/caller.js';
import { PairSearch } from '../explore/pairs/search.js';
import { search } from '../explore/search.js';
import { StepwiseSearch } from '../explore/stepwise.js';
import { InMemoryTarget } from '../embed/in-memory.js';
import { EmbeddedCluster } from '../embed/in-process/cluster.js';
import { EmbeddedServer } from '../embed/in-process/server.js';
import { VirtualClock } from '../embed/in-process/virtual-clock.js';
import { warmUp } from '../embed/in-process/warm-up.js';
import { checkClusterOptions, checkServerOptions } from '../embed/options.js';
import type { MockServerOptions } from '../embed/public-ioredis.js';
import type * as api from '../embed/public.js';
import { EmbeddedDeployment } from '../embed/sentinel/deployment.js';
import { checkSentinelOptions } from '../embed/sentinel/options.js';
import { startWithData } from '../embed/start-with-data.js';

export { main, runServer } from '../server/main.js';
export { SextetError } from '../embed/error.js';
export { expiring, sortedSet, stream } from '../embed/data.js';

// For the entry points in lib/.
export { keepAlive } from '../embed/calls.js';
export { flushLoopback } from '../embed/loopback.js';
export { trackWrites } from '../embed/write-tracker.js';
export { checkInMemoryOptions } from '../embed/in-memory.js';
export { checkSetupOptions, withWarmUp } from '../embed/options.js';
export { isServiceHint } from '../base/services/names.js';
export { environmentOf } from '../embed/environment.js';

export const startServer: typeof api.startServer = (options = {}) =>
  withCallerStack(() => {
    checkServerOptions(options);
    return whenWarm(options, (realHost) => {
      const context = { realHost, clock: new VirtualClock(undefined, options.clock) };
      return startWithData(new EmbeddedServer(context, options), options);
    });
  });

export const startCluster: typeof api.startCluster = (options = {}) =>
  withCallerStack(() => {
    checkClusterOptions(options);
    return whenWarm(options, (realHost) => startWithData(new EmbeddedCluster(realHost, options), options));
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
    return whenWarm(options, (realHost) => startWithData(new EmbeddedDeployment(realHost, options), options));
  });

/** Under Jest, a test has another global object than this bundle. */
export function exploreIn(globals: object): typeof api.explore {
  return (target, test, options = {}) => withCallerStack(() => exploreFunction(target, test, options, globals));
}

export const explore = exploreIn(globalThis);

export function explorePairsIn(globals: object): typeof api.explorePairs {
  return (target, options) => withCallerStack(() => searchPairs(target, options, globals));
}

export const explorePairs = explorePairsIn(globalThis);

/** For the pytest plugin, which runs the function itself. */
export function exploreStepwise(target: unknown, options: api.ExploreOptions, hasCheck: boolean): StepwiseSearch {
  return new StepwiseSearch(target, options, hasCheck);
}

/** For `sextet exec --explore`, which runs a program. */
export const exploreWithDriver: typeof search = (target, driver, options) => search(target, driver, options);

/** For `sextet race`. */
export function pairSearch<T>(target: unknown, options: api.ExplorePairsOptions<T>, caller: PairCaller): PairSearch<T> {
  return new PairSearch(target, options, caller);
}

async function whenWarm<T extends EmbeddedServer | EmbeddedCluster | EmbeddedDeployment>(
  options: api.CommonOptions,
  start: (realHost: RealHost) => Promise<T>,
): Promise<T> {
  if (!options.warmUp) return start(sharedRealHost());
  await warmUp(sharedRealHost(), options);
  const target = await start(sharedRealHost());
  // Only the code is shared. Each server has its own Lua instance.
  for (const { instance } of serversOf(target))
    if (instance?.node.isReplica === false) instance.node.scripting.prepare();
  return target;
}

function serversOf(target: EmbeddedServer | EmbeddedCluster | EmbeddedDeployment): readonly EmbeddedServer[] {
  if ('nodes' in target) return target.nodes;
  return 'servers' in target ? target.servers : [target];
}

let realHost: RealHost | null = null;

/** Returns the `RealHost` that all servers in this process share, so that the Lua module is compiled only once. */
function sharedRealHost(): RealHost {
  realHost ??= new RealHost({ log: () => {} }, '');
  return realHost;
}
