/** How far the reading of a source has come. Readers update these counters, and status reports show them. */

/** One shard of a running source. */
export class ShardProgress {
  /** The node that is being read, as host:port. */
  address = '';
  phase: 'handshake' | 'waiting' | 'snapshot' | 'stream' = 'handshake';
  /** The size of a diskless snapshot is 0 until it has ended. `sent` bytes have been passed on to the writer. */
  readonly snapshot = { bytes: 0, received: 0, sent: 0 };
  /** The bytes that have arrived, and the replication offsets that have arrived and that the target has. */
  readonly stream = { bytes: 0, received: 0, sent: 0 };
  /** `keys` and `expected` count the keys of the current database. */
  readonly scan = { database: 0, cursor: '0', keys: 0, expected: 0, isFinished: false };
  /** The keys that keyspace notifications have named, and that have not been copied yet. */
  pendingKeys = 0;
}

export class Progress {
  /** In the order of the source's primaries. */
  readonly shards: ShardProgress[] = [];
  /** The files of the source, together. */
  readonly files = { bytes: 0, read: 0 };

  shard(index: number): ShardProgress {
    return (this.shards[index] ??= new ShardProgress());
  }

  /** Returns a function to call when the keys that are pending now have been copied. */
  markPending(): () => void {
    const marked = this.shards.map((shard) => [shard, shard.pendingKeys] as const);
    return () => {
      for (const [shard, keys] of marked) shard.pendingKeys -= keys;
    };
  }
}
