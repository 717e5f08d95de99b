/**
 * The directives that set the limits of the compact encodings.
 *
 * Each node has one instance. CONFIG SET updates it, and the next operation uses the new value. Values that were
 * already converted keep their encoding.
 */

/** The default of both IDMP settings. */
export const IDMP_DEFAULT = 100;

export class TypeLimits {
  /**
   * The `list-max-listpack-size` setting. Values from −1 to −5 limit a list node to 4, 8, 16, 32 or 64 KiB. A positive
   * value limits the number of elements per node.
   */
  listMaxListpackSize = -2;
  /** A list element of at least this many bytes is stored in its own node. Set by DEBUG QUICKLIST-PACKED-THRESHOLD. */
  listPackedThreshold = 1 << 30;
  hashMaxListpackEntries = 512;
  hashMaxListpackValue = 64;
  setMaxIntsetEntries = 512;
  setMaxListpackEntries = 128;
  setMaxListpackValue = 64;
  /** False in a profile that has no listpack encoding for sets and lists. */
  listpackSetsAndLists = false;
  zsetMaxListpackEntries = 128;
  zsetMaxListpackValue = 64;
  /** The profile's `shortestDoubles`. It decides how long a score is in a listpack. */
  shortestScores = false;
  /** The maximum size of a HyperLogLog in the sparse encoding, including its header. */
  hllSparseMaxBytes = 3000;
  /**
   * The `stream-node-max-bytes` and `stream-node-max-entries` settings. Deleted entries count towards both limits, and
   * 0 means no limit.
   */
  streamNodeMaxBytes = 4096;
  streamNodeMaxEntries = 100;
  /** The `stream-idmp-duration` (in seconds) and `stream-idmp-maxsize` settings, which a new stream adopts. */
  streamIdmpDuration = IDMP_DEFAULT;
  streamIdmpMaxsize = IDMP_DEFAULT;
}
