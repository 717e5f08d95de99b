/** `sextet/global-setup`: one server or cluster for a whole run of Jest or Vitest, in the runner's main process. */
import type * as api from '../../embed/public-global-setup.js';
import type { Cluster, Server } from '../../embed/public.js';
import bundle = require('./bundle.cjs');
import sextet = require('./sextet.cjs');

const createGlobalSetup: typeof api.createGlobalSetup = (options = {}) => {
  bundle.checkSetupOptions(options);
  // Jest never calls the teardown, which would report the findings.
  if (options.server?.checkCluster)
    throw new bundle.SextetError(
      'INVALID_OPTION',
      "createGlobalSetup() does not support 'checkCluster'. Use a fixture, or 'sextet exec --check-cluster' instead.",
    );
  let running: Server | Cluster | null = null;
  const teardown = async (): Promise<void> => running?.close();
  return async () => {
    await teardown(); // Jest's watch mode runs the setup again, and never calls the returned function
    const { server, cluster } = options;
    const control = (cluster ?? server)?.isolation !== 'process';
    running = await (cluster
      ? sextet.startCluster(bundle.withWarmUp({ control, ...cluster }))
      : sextet.startServer(bundle.withWarmUp({ control, ...server })));
    Object.assign(process.env, bundle.environmentOf(running));
    return teardown;
  };
};

export = Object.assign(createGlobalSetup(), { createGlobalSetup });
