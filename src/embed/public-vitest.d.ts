// The types of `sextet/vitest`.
import type { TestAPI } from 'vitest';
import type { Cluster, ClusterOptions, Server, ServerOptions } from './public.js';

/**
 * Vitest's `test`, with `server` and `cluster` fixtures that use the default options. A fixture starts when a test
 * first uses it.
 *
 * @example
 * test('starts empty', async ({ server }) => {
 *   expect(await server.command('DBSIZE')).toBe(0);
 * });
 */
export const test: TestAPI<Fixtures>;

/**
 * Creates a `test` function whose fixtures use the given options. Call it at the top level of a file, not inside
 * `describe`.
 *
 * @example
 * const testWithClient = testWith({
 *   server: { config: { maxmemory: '3mb' } },
 *   client: (server) => new Redis(server.port),
 * });
 *
 * testWithClient('connects', async ({ client }) => {
 *   expect(await client.ping()).toBe('PONG');
 * });
 */
export function testWith<Client = never, ClusterClient = never>(
  options: FixtureOptions<Client, ClusterClient>,
): TestAPI<Fixtures & { client: Client; clusterClient: ClusterClient }>;

/** The fixtures that every test can use. Tests that run at the same time get separate instances. */
export interface Fixtures {
  /** A server shared by the tests of the file. Each test finds it as its options set it up. */
  server: Server;
  /** A cluster shared by the tests of the file. Each test finds it as its options set it up. */
  cluster: Cluster;
}

/** The options of `testWith`. */
export interface FixtureOptions<Client = never, ClusterClient = never> {
  /** The options of the `server` fixture. */
  readonly server?: ServerOptions;
  /** The options of the `cluster` fixture. */
  readonly cluster?: ClusterOptions;
  /** Creates the `client` fixture for each test that uses it. The client is closed after the test. */
  readonly client?: (server: Server) => Client | Promise<Client>;
  /** Creates the `clusterClient` fixture for each test that uses it. The client is closed after the test. */
  readonly clusterClient?: (cluster: Cluster) => ClusterClient | Promise<ClusterClient>;
}
