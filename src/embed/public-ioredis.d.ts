// The types of `sextet/ioredis`, apart from those that it takes over from ioredis.
import type * as ioredis from 'ioredis';

/**
 * The `Redis` class of the installed ioredis, connected in memory to an in-process server. Clients with the same host
 * and port share a server. The options `username`, `password` and `tls` are dropped. It is also the default export.
 *
 * @example
 * const redis = new Redis({ data: { 'user:1': { name: 'Ann' } } });
 * assert.equal(await redis.hget('user:1', 'name'), 'Ann');
 */
export class Redis extends ioredis.Redis {
  constructor(options?: MockOptions);
  constructor(portOrUrl: number | string, options?: MockOptions);
  constructor(port: number, host: string, options?: MockOptions);
}

/**
 * The `Cluster` class of the installed ioredis, connected to an in-process cluster of three primaries. Clients with the
 * same first node share a cluster.
 */
export class Cluster extends ioredis.Cluster {
  constructor(nodes?: ioredis.ClusterNode[], options?: ioredis.ClusterOptions & Pick<MockOptions, 'data'>);
}

/** Disconnects all clients of this module and discards their servers. A process exits without this call too. */
export function closeAll(): Promise<void>;

/** The options of ioredis, and one more. */
export interface MockOptions extends ioredis.RedisOptions {
  /**
   * Keys to write to the client's database, with its `keyPrefix`. They replace keys of the same name. Values are those
   * of `Data`, or sorted sets and streams in the formats of ioredis-mock.
   */
  data?: Record<string, unknown>;
}
