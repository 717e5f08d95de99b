/**
 * The cases in which an invariant tolerates what it otherwise forbids. A summary counts them, so that one that begins
 * to occur often is noticed. The real servers have each case too, or the manual states the limit.
 */

// biome-ignore format: a table
export const ALLOWANCES = {
  /** The write, or the MIGRATE that moved its key, had not reached the replica that was promoted. */
  'lost-in-failover':      'writes that had not reached the promoted replica',
  /** The primary restarted before the write was persisted or replicated. */
  'lost-in-restart':       'writes that a primary lost in a restart',
  /** The node that accepted the write had already been replaced (invariant 24). */
  'replaced-primary':      'writes that a primary accepted after it was replaced',
  /**
   * A config epoch that was created without a vote (BUMPEPOCH, a slot migration, a collision or TAKEOVER) overruled an
   * election.
   */
  'epoch-without-vote':    'writes lost to a config epoch that was created without a vote',
  /**
   * A failover, a restart or a failed MIGRATE interrupted a migration, and left a key on two nodes. The write was in
   * the copy that the operator discarded, or it was a DEL that removed only one copy. The allowance also covers a
   * SETSLOT NODE that completes a migration after a replica has replaced the source, which strands that replica's keys.
   */
  'diverged-migration':    'writes that a key-by-key migration dropped after a failover, a restart or a failed MIGRATE',
  /** The source of an atomic migration restarted and accepted the write while its grant was delayed. */
  'forgotten-grant':       'writes that a restarted source accepted while its grant of the slot was delayed',
  /**
   * An index reappears after FT.DROPINDEX, because no primary remembers the command. Each one has since been replaced,
   * or has restarted without `appendfsync always`. Under `durability quorum`, this is allowed only after a TAKEOVER.
   */
  'lost-drop':             'drops of an index that every primary lost in a restart or a failover',
  /**
   * The write had reached the replicas, as WAIT or a plain CLUSTER FAILOVER confirmed. The primary then restarted
   * without the write, and a full sync removed it from the replica that was later promoted. This needs a primary
   * without `appendfsync always` that has not synced since its restart. Replicas refuse to sync from a primary that has
   * lost all its data. That protection ends when the primary gets its first key (scenario `late-heir`), and it does not
   * apply to a primary that loaded an older file. A plain CLUSTER FAILOVER also loses writes if the primary restarts
   * during it.
   */
  'confirmed-forgotten':   'writes confirmed by WAIT or before CLUSTER FAILOVER, whose primary then lost them in a restart',
  /** Two replicas win one epoch, because one of them has missed a change of the voters. */
  'disjoint-voters':       'epochs that two replicas won with different voters',
  /** Candidates split one epoch's votes and retry late, perhaps with data that is too old (invariant 40). */
  'split-vote':            'final failovers that were late because candidates split the votes of one epoch',
  /**
   * A primary in a minority accepts writes for longer than invariants 22 and 23 allow, because fsyncs, scripts or
   * pauses delayed its timer. Each delay was under half the node timeout, which is too short to be detected as a stall.
   * The limit grows by their sum, up to one node timeout. Redis 7.0 is late after a pause of any length.
   */
  'late-tick':             'primaries in a minority that stopped late because of a slow disk, a script or a short pause',
  /**
   * A primary accepts writes until it hears of a higher epoch that a command created or its majority missed, as when
   * TAKEOVER gives both sides of a partition a majority.
   */
  'unseen-epoch':          'primaries that kept writing until they heard of an epoch that their majority had missed',
  /**
   * A replica that restarts and gets TAKEOVER serves at once, even if it has missed an election (invariants 22 to 24).
   * Only primaries wait after a start.
   */
  'takeover-at-start':     'replicas that served right after a restart and TAKEOVER',
  /** A key outlives its TTL, or differs in a follower's target, while a wall clock is wrong. */
  'wrong-clock':           'keys that outlived their TTL beside a wrong clock',
  /**
   * While its writes are paused, a primary hides an expired key without deleting it, as in Redis. Its successor's clock
   * then decides (E1).
   */
  'expired-in-pause':      'expired keys that a primary could not delete because its writes were paused',
  /** `appendfsync everysec` lost more than two seconds on a slow, full or paused machine. */
  'late-fsync':            'writes that `everysec` lost beyond two seconds on a slow, full or paused machine',
  /**
   * A crash or power failure tears nodes.conf while its log lacks disk space. Redis 7.0 has no such log. The simulator
   * restores the previous file.
   */
  'torn-on-full-disk':     'nodes.conf files that a crash tore while the disk had no room for their log',
  /** A replica keeps the data that its primary has lost, and does not sync. */
  'replica-keeps-data':    'replicas that kept data that their primary had lost',
  /**
   * The target of a migration does not wait for a replica that is marked FAIL, which then returns before the claim
   * (invariant 46). Real targets wait for no replica.
   */
  'returned-replica':      'replicas that lacked an import because they were marked FAIL until just before its claim',
  /**
   * A promoted replica can keep other shards' keys (docs/operate/MIXED-CLUSTERS.md), as can its successors and a node
   * that starts on a full disk (invariant 47).
   */
  'promoted-leftovers':    'keys of other shards that a replica kept when it was promoted',
  /** A shard has two primaries that both own slots (invariant 49). */
  'split-shard':           'shards with two primaries that both own slots',
  /** A manual Sentinel failover uses the epoch of another one (S4). */
  'manual-epoch':          'Sentinel epochs that a manual failover shared with another one',
  /** The proxy sends an abandoned write late, because it waited behind another request (docs/operate/PROXY.md). */
  'late-abandoned-write':  'abandoned writes that the proxy sent late, behind an unanswered request',
  /** A durable shard without a listed copy or a majority stays down. */
  'stranded-shard':        'durable shards left without a listed copy or a majority',
  /**
   * TAKEOVER may lose writes in its durable shard, and in shards that have exchanged slots with it. New keys must be
   * linearizable after the recovery. D1 to D3 hold throughout in the other shards.
   */
  'durable-takeover':      'durable clusters in which TAKEOVER was allowed to lose writes',
  /** A follower keeps a key and reports that it cannot know who wrote it. */
  'kept-keys':             'keys that a follower kept because it could not know who wrote them',
  /**
   * A copy is killed between a verified cutover and its exit. Its rerun (docs/operate/COPY.md) needs `--accept-loss`,
   * and must then verify.
   */
  'unreported-cutover':    'reruns that needed --accept-loss because the copy was killed right after it had verified',
  /** The target evicts keys in the last 10 ms of a copy, after its last check (docs/operate/COPY.md). */
  'late-eviction':         'copies whose target evicted keys between their last check and their exit',
  /** MIGRATE in the target of a copy shifts an expiry time by the difference of two clocks. */
  'shifted-expiry':        'expiry times that MIGRATE shifted in the target of a copy',
  /**
   * A primary that gives away its last slot becomes a replica. A node that hears of that first lists the slots as
   * unassigned until the new owner's claim arrives, as in Valkey.
   */
  'emptied-primary':       'CLUSTERDOWN replies because a node heard of an emptied primary before the new owner',
} as const;

export type Allowance = keyof typeof ALLOWANCES;

export class Allowances {
  private readonly subjects = new Map<Allowance, Set<unknown>>();

  /** Counts each subject, such as a write or a machine, once. Returns true, so that it can end a condition. */
  use(allowance: Allowance, subject: unknown): true {
    this.subjects.set(allowance, (this.subjects.get(allowance) ?? new Set()).add(subject));
    return true;
  }

  get counts(): Partial<Record<Allowance, number>> {
    return Object.fromEntries([...this.subjects].map(([allowance, { size }]) => [allowance, size]));
  }
}
