/** `sextet/dev`. In production, where `REDIS_URL` is set, it loads no other file of the package. */
import type { DevClient } from '../dev/client.js';
import type * as api from '../public-dev.js';
import path = require('node:path');

/** The client is global, because a hot reload may evaluate this module again. */
const CLIENT = Symbol.for('sextet.dev');
const globals = globalThis as { [CLIENT]?: DevClient };

function createClient(): DevClient {
  const bundle: { DevClient: typeof DevClient } = require('../bin/run-bundle.js').loadBundle('cli');
  return new bundle.DevClient(path.join(__dirname, '..'));
}

const redisUrl: typeof api.redisUrl = async (options = {}) => {
  if (process.env.REDIS_URL) return process.env.REDIS_URL;
  globals[CLIENT] ??= createClient();
  return (await globals[CLIENT].use(options)).url;
};

export = { redisUrl };
