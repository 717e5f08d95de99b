// The types of `sextet/global-setup`.
import type { ClusterOptions, ServerOptions } from './public.js';

/**
 * Creates a `globalSetup` function for Jest or Vitest. It starts a server or cluster with the `control` option, and sets
 * `REDIS_URL`, `REDIS_HOST` and `REDIS_PORT`. It also sets `REDIS_PASSWORD` if there is one, and `REDIS_CLUSTER_NODES`
 * for a cluster. The default export of the module is the result of `createGlobalSetup()`.
 *
 * @example
 * export default createGlobalSetup({ cluster: { replicas: 1 } });
 */
export function createGlobalSetup(options?: GlobalSetupOptions): () => Promise<() => Promise<void>>;

/** The options of `createGlobalSetup`. Set at most one of them. */
export interface GlobalSetupOptions {
  /** The options of the server. */
  readonly server?: ServerOptions;
  /** Starts a cluster with these options instead of a server. */
  readonly cluster?: ClusterOptions;
}
