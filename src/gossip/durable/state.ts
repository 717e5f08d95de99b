/**
 * What a node keeps under `durability quorum`, and the queries on it.
 *
 * A leader is a node that has won a term and has not restarted or seen a higher term since. A node can be a primary in
 * CLUSTER NODES without being the leader; it then serves nothing.
 */
import type { SlotRange } from '../../slots/slot-set.js';
import type { ClusterState } from '../cluster-state.js';
import type { Millis, NodeId } from '../node-table.js';
import { type CopyId, lists, type Position, type ShardId, type ShardRecord, type Transfer } from './record.js';
import type { Rounds } from './rounds.js';

export interface StoredShard {
  /** The highest term in which this node has voted or stored a record. */
  promised: number;
  /** The newest record. It and `promised` are on disk before another node hears of them. */
  record: ShardRecord;
  /** The newest record that is known to be committed. */
  committed: ShardRecord | null;
}

export interface SavedShards {
  readonly shardId: ShardId | null;
  readonly shards: readonly StoredShard[];
}

/** What a node has stored about one shard. */
export interface Progress {
  readonly shard: ShardId;
  readonly promised: number;
  readonly stored: Position;
  readonly committed: Position;
}

export interface Status {
  readonly shard: ShardId | null;
  readonly isLeader: boolean;
  readonly progress: readonly Progress[];
}

/** A migration that has reached its handoff. */
export interface HandoffRequest {
  readonly side: 'source' | 'target';
  readonly job: string;
  readonly slots: readonly SlotRange[];
}

export interface Leadership {
  readonly rounds: Rounds;
  /** The tick at which the newest record was written. */
  writtenAtTick: number;
  /** The slots of ADDSLOTS and DELSLOTS that wait for the next record. */
  added: readonly SlotRange[];
  deleted: readonly SlotRange[];
  readonly handoffs: Map<string, HandoffRequest & { readonly round: number; readonly expiresAt: Millis }>;
}

export interface Candidacy {
  readonly record: ShardRecord;
  readonly term: number;
  readonly isPreVote: boolean;
  readonly votes: Set<NodeId>;
}

export class DurableState {
  /** Null on a primary that has had neither slots nor replicas, and on a replica that has yet to learn its shard. */
  shardId: ShardId | null;
  readonly shards = new Map<ShardId, StoredShard>();
  /** Null until the data is loaded. */
  copy: CopyId | null = null;
  /**
   * True after a full sync under `appendfsync always`, until the AOF has been rewritten. A crash would lose the copy
   * and all writes to it, so this node must not list that copy by a takeover or in a new shard.
   */
  awaitsAof = false;
  /**
   * True while a shutdown is pending. Nodes that are stopped together exit in any order, and the last one must not
   * make its copy the only one that can be elected. It therefore removes no replica, and does not run for election.
   */
  isStopping = false;
  /** True on a replica whose replication link is up. The node reports it before each CLUSTER command. */
  hasPrimaryLink = false;
  leadership: Leadership | null = null;
  candidacy: Candidacy | null = null;
  /** When the next election starts, or null if none is needed. */
  electionAt: Millis | null = null;
  /** The latest status of each other node. */
  readonly peers = new Map<NodeId, Status>();
  /** Our slots that an operator has also assigned to another shard. */
  contested: readonly SlotRange[] = [];
  /** The inputs of the last update of the slot map. */
  topology = '';
  /** When a node without the mode was last logged. */
  refusalLoggedAt: Millis = Number.NEGATIVE_INFINITY;

  constructor(
    readonly cluster: ClusterState,
    saved: SavedShards | undefined,
  ) {
    this.shardId = saved?.shardId ?? null;
    for (const shard of saved?.shards ?? []) this.shards.set(shard.record.shard, { ...shard });
  }

  get saved(): SavedShards {
    return { shardId: this.shardId, shards: [...this.shards.values()].map((shard) => ({ ...shard })) };
  }

  get own(): StoredShard | undefined {
    return this.shardId === null ? undefined : this.shards.get(this.shardId);
  }

  get committedRecords(): ShardRecord[] {
    return [...this.shards.values()].flatMap(({ committed }) => committed ?? []);
  }

  /** True if this node may execute commands as a primary. A leader may once a record of its term is committed. */
  get isServing(): boolean {
    if (this.shardId === null) return this.cluster.me.role === 'primary';
    return this.leadership !== null && this.own?.committed?.term === this.leadership.rounds.term;
  }

  /** True if the shard may depend on this node's data. */
  get isListed(): boolean {
    return lists(this.own?.record, this.copy) || lists(this.own?.committed, this.copy);
  }

  get inSyncReplicas(): number {
    return (this.own?.committed?.inSync.length ?? 1) - 1;
  }

  /** The transfers in our shard's committed record and in the one that may replace it. */
  get transfers(): Transfer[] {
    return [...(this.own?.committed?.transfers ?? []), ...(this.own?.record.transfers ?? [])];
  }

  /** The slots whose keys must not be deleted, because the shard owns them or may come to own them. */
  get keptSlots(): SlotRange[] {
    const received = this.transfers.flatMap(({ state, slots }) => (state === 'received' ? slots : []));
    return [...(this.own?.committed?.slots ?? []), ...(this.own?.record.slots ?? []), ...received];
  }

  /**
   * The winner of an election has stored a record of its term, so the old leader gets no more echoes from it.
   *
   * This is a second safeguard. The promotion closes the link, but is saved lazily, so a winner that has served can
   * restart as a replica of the old leader. Only the lack of a partial resync after a crash keeps that link down.
   */
  mayEcho(term: number): boolean {
    return this.own !== undefined && term >= this.own.record.term;
  }

  progressOf(node: NodeId, shard: ShardId): Progress | undefined {
    return this.peers.get(node)?.progress.find((each) => each.shard === shard);
  }

  /** The highest term of our shard that any node is known to have promised. */
  highestTerm({ promised, record }: StoredShard): number {
    return Math.max(promised, ...[...this.peers.keys()].map((id) => this.progressOf(id, record.shard)?.promised ?? 0));
  }

  isReachable(id: NodeId): boolean {
    return this.cluster.table.get(id)?.health === 'ok';
  }

  /** True if the node that wrote the record has restarted or stepped down since. */
  hasResigned({ primary, shard, term }: ShardRecord): boolean {
    if (primary === this.cluster.me.id) return this.leadership === null || shard !== this.shardId;
    const status = this.peers.get(primary);
    const isCurrent = (this.progressOf(primary, shard)?.stored.term ?? 0) >= term;
    return status !== undefined && isCurrent && !(status.isLeader && status.shard === shard);
  }
}
