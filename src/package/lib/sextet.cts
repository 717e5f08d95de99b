/**
 * The package's main entry point. It loads the server bundle with its code cache, and loads the CLI bundle only when a
 * test asks for `isolation: 'process'`.
 *
 * scripts/build-lib.mjs compiles each file of this directory to a file of the same name in `lib/`, without bundling.
 * Unlike the bundles, these files run in the caller's realm, and their relative paths start from `lib/`.
 */
import type * as api from '../../embed/public.js';
import inProcess = require('./bundle.cjs');
import path = require('node:path');

type Starters = Pick<typeof api, 'startServer' | 'startCluster'>;

interface Bundles {
  cli: { subprocessStarters(packageRoot: string): Starters };
}

const { loadBundle }: { loadBundle<Name extends keyof Bundles>(name: Name): Bundles[Name] } =
  require('../bin/run-bundle.js');

let subprocess: Starters | null = null;

/** The starters validate the options, so `options` may be any value here. */
function startersFor(options: api.CommonOptions | null): Starters {
  if (options?.isolation !== 'process') return inProcess;
  subprocess ??= loadBundle('cli').subprocessStarters(path.join(__dirname, '..'));
  return subprocess;
}

const startServer: Starters['startServer'] = async (options = {}) => startersFor(options).startServer(options);
const startCluster: Starters['startCluster'] = async (options = {}) => startersFor(options).startCluster(options);
const explore = inProcess.exploreIn(globalThis);
const explorePairs = inProcess.explorePairsIn(globalThis);
const { startSentinel, SextetError, expiring, sortedSet, stream } = inProcess;

// Node finds the named exports for `import` by parsing this literal, so it may contain plain names only.
export = { startServer, startCluster, startSentinel, explore, explorePairs, SextetError, expiring, sortedSet, stream };
