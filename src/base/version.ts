/**
 * The sextet version, and the Redis version that sextet is compatible with.
 *
 * Clients and tools use the Redis version to decide which features are available.
 */

export const REDIS_VERSION = '7.0.15';
/** A test checks that this matches package.json. */
export const SEXTET_VERSION = '0.1.0';
