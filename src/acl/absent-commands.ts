/**
 * The commands and categories that the real servers have and sextet lacks. A rule for one has no effect, but it must
 * not invalidate an ACL file that was written for such a server.
 */

/** Search and TimeSeries, which most distributions of Redis 8 load, and valkey-bloom's BF.LOAD. */
const IN_MODULES = /^(@search|@timeseries|bf\.load|(_?ft|search|ts|timeseries)\.[\w|-]+)$/;

export const isOfAbsentModule = (name: string): boolean => IN_MODULES.test(name);
