/**
 * The entry point of dist/server.cjs: `startServer` and `startCluster` for in-process nodes, as declared in
 * public.d.ts. The same bundle also exports `main`, the `sextet-server` program.
 */
import { RealHost } from '../server/real-host.js';
import { EmbeddedCluster } from './in-process/cluster.js';
import { EmbeddedServer } from './in-process/server.js';
import { Time } from './in-process/time.js';
import type * as api from './public.js';
import { whole } from './whole.js';

export { main } from '../server/main.js';

export const startServer: typeof api.startServer = (options = {}) =>
  whole(new EmbeddedServer({ machine: theMachine(), time: new Time(), reaches: () => true }, options), options);

export const startCluster: typeof api.startCluster = (options = {}) =>
  whole(new EmbeddedCluster(theMachine(), options), options);

let machine: RealHost | null = null;

/** All servers in the process share one `RealHost`, so Lua is compiled only once. */
function theMachine(): RealHost {
  machine ??= new RealHost({ log: () => {} }, '');
  return machine;
}
