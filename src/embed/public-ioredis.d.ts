// The types of `sextet/ioredis`, apart from those that it takes over from ioredis.
import type * as ioredis from 'ioredis';
import type * as sextet from './public.js';

/**
 * The `Redis` class of the installed ioredis, connected in memory to an in-process server. Clients with the same host
 * and port share a server. The options `username`, `password` and `tls` are dropped. It is also the default export.
 *
 * @example
 * const redis = new Redis({ data: { 'user:1': { name: 'Ann' } } });
 * assert.equal(await redis.hget('user:1', 'name'), 'Ann');
 */
export class Redis extends ioredis.Redis {
  static Cluster: typeof Cluster;
  constructor(options?: MockOptions);
  constructor(portOrUrl: number | string, options?: MockOptions);
  constructor(port: number, host: string, options?: MockOptions);
}

/**
 * The `Cluster` class of the installed ioredis, connected to an in-process cluster of three primaries. Clients with the
 * same first node share a cluster.
 */
export class Cluster extends ioredis.Cluster {
  constructor(
    nodes?: ioredis.ClusterNode[],
    options?: ioredis.ClusterOptions & MockServerOptions & Pick<MockOptions, 'data'>,
  );
}

/** Disconnects all clients of this module and discards their servers. A process exits without this call too. */
export function closeAll(): Promise<void>;

/**
 * Sets the options of all servers and clusters of this module, in place of those of an earlier call. Throws if one has
 * already started without them.
 *
 * @example
 * configure({ like: 'redis:8' });
 */
export function configure(options: MockServerOptions): void;

/**
 * Returns the server of a client, port or URL. The default is the server that all clients use, or `localhost:6379` if
 * there is no client yet. The server has no address, because it opens no port.
 *
 * @example
 * const redis = new Redis();
 * (await serverOf(redis)).disturb('GET', { error: 'ERR unavailable' });
 * await assert.rejects(redis.get('key'), /unavailable/);
 */
export function serverOf(
  client?: ioredis.Redis | number | string,
): Promise<Omit<sextet.Server, 'host' | 'port' | 'url'>>;

/** Like `serverOf()`, for the cluster of a client or of the port or URL of its first node. */
export function clusterOf(client?: ioredis.Cluster | number | string): Promise<sextet.Cluster>;

/**
 * The options of a server or cluster of this module. Those of its first client override those of `configure()`.
 * The default `clock` is `() => Date.now()`, which follows fake timers.
 */
export type MockServerOptions = Pick<sextet.CommonOptions, 'like' | 'compat' | 'modules' | 'config' | 'clock'>;

/** The options of ioredis, `MockServerOptions`, and one more. */
export interface MockOptions extends ioredis.RedisOptions, MockServerOptions {
  /**
   * Keys to write to the client's database, with its `keyPrefix`. They replace keys of the same name. Values are those
   * of `Data`, or sorted sets and streams in the formats of ioredis-mock.
   */
  data?: Record<string, unknown>;
}
