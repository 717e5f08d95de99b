/**
 * Implements `startServer` and `startCluster` for `isolation: 'process'`. Few tests need this mode, so it is bundled in
 * dist/cli.cjs rather than in dist/server.cjs, which every test loads.
 */
import { serverCommand } from '../../deploy/spawn.js';
import { withCallerStack } from '../error.js';
import { checkClusterOptions, checkServerOptions } from '../options.js';
import type * as api from '../public.js';
import { startWithData } from '../start-with-data.js';
import { ProcessCluster } from './cluster.js';
import { ProcessServer } from './server.js';

/** Returns `startServer` and `startCluster`. `root` is the directory of the sextet package. */
export function subprocessStarters(root: string): Pick<typeof api, 'startServer' | 'startCluster'> {
  const program = serverCommand(root, {});
  return {
    startServer: (options = {}) =>
      withCallerStack(() => {
        checkServerOptions(options);
        return startWithData(new ProcessServer(program, options), options);
      }),
    startCluster: (options = {}) =>
      withCallerStack(() => {
        checkClusterOptions(options);
        return startWithData(new ProcessCluster(program, options), options);
      }),
  };
}
