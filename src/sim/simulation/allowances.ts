/**
 * The cases in which an invariant tolerates what it otherwise forbids. A summary counts them, so that one that begins
 * to occur often is noticed. docs/SIMULATOR.md gives the reason for each.
 */

// biome-ignore format: a table
export const ALLOWANCES = {
  'lost-in-failover':      'writes that had not reached the promoted replica',
  'lost-in-restart':       'writes that a primary lost in a restart',
  'replaced-primary':      'writes that a primary accepted after it was replaced',
  'epoch-without-vote':    'writes lost to a config epoch that was created without a vote',
  'diverged-migration':    'writes that a key-by-key migration dropped after a failover, a restart or a failed MIGRATE',
  'forgotten-grant':       'writes that a restarted source accepted while its grant of the slot was delayed',
  'lost-drop':             'drops of an index that every primary lost in a restart or a failover',
  'confirmed-forgotten':   'writes confirmed by WAIT or before CLUSTER FAILOVER, whose primary then lost them in a restart',
  'disjoint-voters':       'epochs that two replicas won with different voters',
  'split-vote':            'final failovers that were late because candidates split the votes of one epoch',
  'late-tick':             'primaries in a minority that stopped late because of a slow disk, a script or a short pause',
  'unseen-epoch':          'primaries that kept writing until they heard of an epoch that their majority had missed',
  'takeover-at-start':     'replicas that served right after a restart and TAKEOVER',
  'wrong-clock':           'keys that outlived their TTL beside a wrong clock',
  'expired-in-pause':      'expired keys that a primary could not delete because its writes were paused',
  'late-fsync':            'writes that `everysec` lost beyond two seconds on a slow, full or paused machine',
  'torn-on-full-disk':     'nodes.conf files that a crash tore while the disk had no room for their log',
  'replica-keeps-data':    'replicas that kept data that their primary had lost',
  'returned-replica':      'replicas that lacked an import because they were marked FAIL until just before its claim',
  'promoted-leftovers':    'keys of other shards that a replica kept when it was promoted',
  'split-shard':           'shards with two primaries that both own slots',
  'manual-epoch':          'Sentinel epochs that a manual failover shared with another one',
  'late-abandoned-write':  'abandoned writes that the proxy sent late, behind an unanswered request',
  'stranded-shard':        'durable shards left without a listed copy or a majority',
  'durable-takeover':      'durable clusters in which TAKEOVER was allowed to lose writes',
  'kept-keys':             'keys that a follower kept because it could not know who wrote them',
  'unreported-cutover':    'reruns that needed --accept-loss because the copy was killed right after it had verified',
  'late-eviction':         'copies whose target evicted keys between their last check and their exit',
  'shifted-expiry':        'expiry times that MIGRATE shifted in the target of a copy',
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
