/**
 * `import { startServer, startCluster } from 'sextet'`: real nodes inside of another program, mostly a test.
 *
 * The promises are in public.d.ts. `main` is the program `sextet-server`: both are in one bundle, dist/server.cjs.
 */
import { RealHost } from '../server/real-host.js';
import { EmbeddedCluster } from './in-process/cluster.js';
import { EmbeddedServer } from './in-process/server.js';
import { Time } from './in-process/time.js';
import type * as promised from './public.js';
import { whole } from './whole.js';

export { main } from '../server/main.js';

export const startServer: typeof promised.startServer = (options = {}) =>
  whole(new EmbeddedServer({ machine: theMachine(), time: new Time(), reaches: () => true }, options), options);

export const startCluster: typeof promised.startCluster = (options = {}) =>
  whole(new EmbeddedCluster(theMachine(), options), options);

let machine: RealHost | null = null;

/** Made once for all servers of the process: its facts, its chance, and Lua, which is compiled once. */
function theMachine(): RealHost {
  machine ??= new RealHost({ log: () => {} }, '');
  return machine;
}
