/**
 * `startServer` and `startCluster` with `isolation: 'process'`.
 * Few tests need it, so it is no part of dist/server.cjs, which is loaded for all of them, but of dist/cli.cjs.
 */
import { serverCommand } from '../../tools/launch.js';
import type * as promised from '../public.js';
import { whole } from '../whole.js';
import { ProcessCluster } from './cluster.js';
import { ProcessServer } from './server.js';

/** `root` is the folder of the package. */
export function apart(root: string): Pick<typeof promised, 'startServer' | 'startCluster'> {
  const program = serverCommand(root, {});
  return {
    startServer: (options = {}) => whole(new ProcessServer(program, options), options),
    startCluster: (options = {}) => whole(new ProcessCluster(program, options), options),
  };
}
