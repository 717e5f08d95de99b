/**
 * The entry point of dist/server.cjs: `startServer` and `startCluster` for in-process nodes, as declared in
 * public.d.ts. The same bundle also exports `main`, the `sextet-server` program.
 */
import { RealHost } from '../server/real-host.js';
import { EmbeddedCluster } from './in-process/cluster.js';
import { EmbeddedServer } from './in-process/server.js';
import { VirtualClock } from './in-process/virtual-clock.js';
import type * as api from './public.js';
import { startWithData } from './start-with-data.js';

export { main } from '../server/main.js';

export const startServer: typeof api.startServer = (options = {}) =>
  startWithData(
    new EmbeddedServer({ realHost: sharedRealHost(), clock: new VirtualClock(), reaches: () => true }, options),
    options,
  );

export const startCluster: typeof api.startCluster = (options = {}) =>
  startWithData(new EmbeddedCluster(sharedRealHost(), options), options);

let realHost: RealHost | null = null;

/** Returns the `RealHost` that all servers in this process share, so that the Lua module is compiled only once. */
function sharedRealHost(): RealHost {
  realHost ??= new RealHost({ log: () => {} }, '');
  return realHost;
}
