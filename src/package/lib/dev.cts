/**
 * `sextet/dev`. In production, where `REDIS_URL` is set, it loads no other file of the package.
 *
 * A bundler may copy this file into an application. It therefore has no imports, and finds the package at run time.
 */
import type { DevClient, DevServer } from '../../embed/dev/client.js';
import type * as api from '../../embed/public-dev.js';

interface State {
  readonly client: DevClient;
  /** The REST URL that this module has put into the environment. It must not count as the user's. */
  assignedRestUrl?: string;
}

/** The package's name on npm, under which it is installed if it has no alias. scripts/build-lib.mjs defines it. */
declare const PUBLISHED_NAME: string;

/** The state is global, because a hot reload may evaluate this module again. */
const STATE = Symbol.for('sextet.dev');
const HAS_WARNED = Symbol.for('sextet.dev.warned');
const globals = globalThis as { [STATE]?: State; [HAS_WARNED]?: true };

/** `variable` is the one that would have named an existing server. */
function createClient(variable: string): DevClient {
  // `require` throws in a bundled ES module. Node 22 has `getBuiltinModule` only since 22.3.
  const { createRequire } = process.getBuiltinModule?.('node:module') ?? require('node:module');
  const path = process.getBuiltinModule?.('node:path') ?? require('node:path');
  let cause: unknown;
  for (const origin of [typeof __filename === 'string' && __filename, process.argv[1], 'package.json']) {
    if (!origin) continue;
    const load = createRequire(path.resolve(origin));
    for (const name of new Set([PUBLISHED_NAME, 'sextet'])) {
      let root: string;
      try {
        root = path.dirname(load.resolve(`${name}/package.json`));
      } catch (error) {
        cause = error;
        continue;
      }
      const bundle: { DevClient: typeof DevClient } = load(path.join(root, 'bin', 'run-bundle.js')).loadBundle('cli');
      return new bundle.DevClient(root);
    }
  }
  throw new Error(`${variable} is not set, and the package sextet is not installed to start a server.`, { cause });
}

async function useServer(options: api.DevOptions, variable: string): Promise<DevServer> {
  if (process.env.NODE_ENV === 'production' && options?.allowInProduction !== true)
    throw new Error(
      `NODE_ENV is production, but ${variable} is not set. With a development server, each instance of the ` +
        `application would have its own data and locks. Set ${variable}. To try a production build on this ` +
        'machine, run it with `sextet exec --dir .sextet --`, or pass the option allowInProduction: true.',
    );
  globals[STATE] ??= { client: createClient(variable) };
  const server = await globals[STATE].client.use(options);
  if (server.rest && !restUrl()) {
    Object.assign(process.env, server.rest.env);
    globals[STATE].assignedRestUrl = server.rest.url;
  }
  return server;
}

const redisUrl: typeof api.redisUrl = async (options = {}) => {
  if (!process.env.REDIS_URL) return (await useServer(options, 'REDIS_URL')).url;
  const wantsRest = options.rest ?? options.like === 'upstash';
  if (wantsRest && !restUrl() && !globals[HAS_WARNED]) {
    globals[HAS_WARNED] = true;
    process.emitWarning(
      'REDIS_URL is set, so sextet starts no server and no REST endpoint. Remove REDIS_URL from the environment and ' +
        'from .env files, or set UPSTASH_REDIS_REST_URL and UPSTASH_REDIS_REST_TOKEN too.',
      'SextetWarning',
    );
  }
  return process.env.REDIS_URL;
};

function restUrl(): string | undefined {
  return process.env.UPSTASH_REDIS_REST_URL || process.env.KV_REST_API_URL;
}

const restCredentials: typeof api.restCredentials = async (options = {}) => {
  const [url, token] = [restUrl(), process.env.UPSTASH_REDIS_REST_TOKEN || process.env.KV_REST_API_TOKEN];
  if (!process.env.REDIS_URL && (!url || url === globals[STATE]?.assignedRestUrl)) {
    const { rest } = await useServer({ ...options, rest: options.rest || true }, 'UPSTASH_REDIS_REST_URL');
    return { url: rest!.url, token: rest!.token };
  }
  if (url && token) return { url, token };
  throw new Error(
    url
      ? 'The environment has the URL of a REST endpoint, but no token. Set UPSTASH_REDIS_REST_TOKEN.'
      : 'REDIS_URL is set, so no server was started. Set UPSTASH_REDIS_REST_URL too, or give sextet the option rest.',
  );
};

export = { redisUrl, restCredentials };
