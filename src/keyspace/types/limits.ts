/**
 * The directives that set the limits of the compact encodings.
 *
 * Each node has one instance. CONFIG SET updates it, and the next operation uses the new value. Values that were
 * already converted keep their encoding.
 */

export class TypeLimits {
  /** list-max-listpack-size: −1 to −5 limit a node to 4 to 64 KiB; a positive value limits its number of elements. */
  listMaxListpackSize = -2;
  /** DEBUG QUICKLIST-PACKED-THRESHOLD: an element of at least this size gets its own node. */
  listPackedThreshold = 1 << 30;
  hashMaxListpackEntries = 512;
  hashMaxListpackValue = 64;
  setMaxIntsetEntries = 512;
  zsetMaxListpackEntries = 128;
  zsetMaxListpackValue = 64;
  /** The maximum size of a HyperLogLog in the sparse encoding, including its header. */
  hllSparseMaxBytes = 3000;
  /** The maximum size and number of entries of a stream node, including deleted entries. 0 means no limit. */
  streamNodeMaxBytes = 4096;
  streamNodeMaxEntries = 100;
}
