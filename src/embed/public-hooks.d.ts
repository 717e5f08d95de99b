// The types of `sextet/jest` and `sextet/node-test`.
import type { Cluster, ClusterOptions, Server, ServerOptions } from './public.js';

/**
 * Shares one server among the tests of the current file or `describe` block. Before each test, the server is resumed or
 * restarted if necessary, and its keys are reset to `options.data`. Use the result only inside tests and hooks.
 *
 * @example
 * const server = useServer({ data: { greeting: 'hello' } });
 *
 * test('reads the initial data', async () => {
 *   assert.equal(await server.command('GET', 'greeting'), 'hello');
 * });
 */
export function useServer(options?: ServerOptions): Server;

/**
 * Shares one cluster among the tests of the current file or `describe` block. Before each test, its nodes are resumed
 * or restarted, the network is healed, the cluster settles and its keys are reset to `options.data`. Use the result
 * only inside tests and hooks.
 */
export function useCluster(options?: ClusterOptions): Cluster;

/**
 * Connects a new client before each test, and closes it afterwards with its `destroy()`, `disconnect()` or `close()`
 * method. Use the result only inside tests and hooks.
 *
 * @example
 * const server = useServer();
 * const client = useClient(() => new Redis(server.port));
 *
 * test('connects', async () => {
 *   assert.equal(await client.ping(), 'PONG');
 * });
 */
export function useClient<Client>(connect: () => Client | Promise<Client>): Client;
