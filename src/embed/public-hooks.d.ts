// The types of `sextet/jest`, `sextet/node-test` and `sextet/mocha`.
import type { Cluster, ClusterOptions, Server, ServerOptions } from './public.js';

/**
 * Shares one server among the tests of the current file or `describe` block. Each test finds the state that the first
 * one found, with the keys of `options.data` and `options.seed`. Use the result only inside tests and hooks.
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
 * Shares one cluster among the tests of the current file or `describe` block. Each test finds the nodes, roles, slots
 * and state that the first one found. Use the result only inside tests and hooks.
 */
export function useCluster(options?: ClusterOptions): Cluster;

/**
 * Connects a new client before each test, and closes it afterwards with its `destroy()`, `disconnect()` or `close()`
 * method. The result forwards everything to the current test's client, including `instanceof` and spies. Use it only
 * inside tests and hooks.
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
