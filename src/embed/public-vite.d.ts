// The types of `sextet/vite`.
import type { DevOptions } from './public-dev.js';

/**
 * A Vite plugin that calls `redisUrl()` and sets `process.env.REDIS_URL` for server-side code. The default `dir` is
 * in the project's root, at or above Vite's `root`. Any other is relative to Vite's `root`.
 * The plugin does nothing in a build or in Vitest.
 *
 * @example
 * export default { plugins: [sextet({ modules: ['json'] })] };
 */
export function sextet(options?: DevOptions): { name: string };
