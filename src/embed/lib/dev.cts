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
  const { url, rest } = await globals[CLIENT].use(options);
  if (!givenRestUrl()) Object.assign(process.env, rest?.env);
  return url;
};

function givenRestUrl(): string | undefined {
  return process.env.UPSTASH_REDIS_REST_URL || process.env.KV_REST_API_URL;
}

const restCredentials: typeof api.restCredentials = async (options = {}) => {
  if (!givenRestUrl()) await redisUrl({ ...options, rest: options.rest || true });
  const [url, token] = [givenRestUrl(), process.env.UPSTASH_REDIS_REST_TOKEN || process.env.KV_REST_API_TOKEN];
  if (url && token) return { url, token };
  throw new Error(
    url
      ? 'The environment has the URL of a REST endpoint, but no token. Set UPSTASH_REDIS_REST_TOKEN.'
      : 'REDIS_URL is set, so no server was started. Set UPSTASH_REDIS_REST_URL too, or give sextet the option rest.',
  );
};

export = { redisUrl, restCredentials };
