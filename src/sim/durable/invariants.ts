/**
 * The invariants of `sextet sim --durability quorum`.
 *
 * A *copy* is one node's data. It gets a new ID when it may have lost a write, and it is *listed* while the shard's
 * record names that ID.
 *
 * The faults are partitions, link resets, pauses, slow fsyncs, full disks, clock jumps, kills, crashes at I/O steps,
 * lost files, and power failures and shutdowns of one or all nodes. An operator adds nodes, moves slots, and sends
 * FAILOVER, BUMPEPOCH, REPLICATE, FORGET, RESET and, in a fifth of the runs, TAKEOVER. Many faults strike just after a
 * vote, a new record or a step of a handoff.
 */
export const INVARIANTS = {
  /** Each key's history is linearizable. A command with an error reply has not run. One without a reply may have. */
  linearizable: 'D1: each key is linearizable',
  /** Every copy in the committed record has all that a reply has shown. */
  copies: 'D2: a listed copy has every acknowledged write',
  /**
   * A term has one leader, which starts from the last committed record or a newer one. A slot has one shard. In a shard
   * that TAKEOVER affects, this applies once the cluster has recovered.
   */
  records: 'D3: the records of a shard form one history',
  /** A listed copy keeps its ID across a crash under `appendfsync always`, and across a shutdown that saves. */
  restarts: 'D4: a restart keeps a complete copy',
  /**
   * After the faults, each shard with a listed copy and a majority serves and lists all its nodes. If that is every
   * shard, all nodes vote and none has foreign keys.
   */
  recovers: 'D5: the cluster recovers',
  /** Every key can then be used while one node stays killed, paused or isolated. */
  survives: 'D6: the cluster survives one fault',
} as const;
