/**
 * The sextet version, and the Redis version that sextet is compatible with.
 *
 * Clients and tools use the Redis version to decide which features are available.
 */

export const REDIS_VERSION = '7.0.15';
/** `npm run release:prepare` copies this from package.json, which a pure layer cannot read. */
export const SEXTET_VERSION = '0.10.0';
