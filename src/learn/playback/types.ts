/**
 * The plain data types that the lab, lab links and tests use to interact with the simulator.
 *
 *   Scenario ──▶ Playback ──▶ Snapshots, Marks, packets, Answers of CLUSTER EXPLAIN
 *      ▲                         │
 *      └──────── Action ◀────────┘   an action creates a new scenario that diverges from that time
 *
 * Within one release, a scenario produces the same run, byte for byte, on every machine.
 *
 * All types can be copied with `structuredClone` and, except for packet bytes, serialized as JSON. Live mode sends them
 * over HTTP, so their field names must not change. Nodes are named after their ports. Times are milliseconds since the
 * start of the run, when the cluster has already been formed. For a live cluster, they are Unix times.
 */
import type { LiveReport } from './live-report.js';

// ── scenarios ───────────────────────────────────────────────────────────────

export interface Scenario {
  readonly seed: number;
  /** The number of primaries in the initial cluster. With 0, no cluster is formed. */
  readonly primaries: number;
  readonly replicasEach: number;
  /** The number of additional nodes that have not joined the cluster. */
  readonly loners: number;
  /** The number of background clients. */
  readonly clients: number;
  /** Additional redis.conf lines for all nodes. */
  readonly conf: readonly string[];
  /**
   * With `redis-cli`, the primaries get the slot ranges that `redis-cli --cluster create` and `sextet up` assign. New
   * runs set this field. Links without it round the boundaries down, and their actions can depend on slot ownership.
   */
  readonly slotSplit?: 'redis-cli';
  /** The number of sentinels. If set, the nodes are one primary and its replicas, outside cluster mode. */
  readonly sentinels?: number;
  /** True to run a cluster proxy. The background clients then connect only to the proxy. */
  readonly proxy?: boolean;
  /** The name of the exercise whose rule is replaced by `answers`. */
  readonly exercise?: string;
  /** The student's answers that differ from sextet's. Every other question gets sextet's answer. */
  readonly answers?: readonly RecordedAnswer[];
  /** The name of the lesson to run, or null. The lesson's actions are not included in `steps`. */
  readonly lesson: string | null;
  /** The user's actions, in chronological order. */
  readonly steps: readonly Step[];
}

export interface RecordedAnswer {
  /** A hash of the question's inputs, which stays valid when the user changes the run. */
  readonly question: number;
  /** The answer, encoded by the exercise's `AnswerType`. */
  readonly answer: number;
}

export interface Step {
  readonly atMs: number;
  readonly action: Action;
}

/** An operation that the user or a lesson performs on the cluster. A fault lasts until another action ends it. */
export type Action =
  | { readonly kind: 'kill'; readonly node: string }
  | { readonly kind: 'start'; readonly node: string }
  | { readonly kind: 'pause'; readonly node: string }
  | { readonly kind: 'resume'; readonly node: string }
  /** Blocks traffic in one direction. A full partition needs one `cut` action for each direction. */
  | { readonly kind: 'cut'; readonly from: readonly string[]; readonly to: readonly string[] }
  | { readonly kind: 'mend'; readonly from: readonly string[]; readonly to: readonly string[] }
  /** Adds up to `ms` of latency in one direction; 0 removes it. */
  | { readonly kind: 'delay'; readonly from: string; readonly to: string; readonly ms: number }
  /** Drops this fraction (0 to 1) of the traffic, which is then retransmitted. A value of 0 ends the packet loss. */
  | { readonly kind: 'lose'; readonly from: string; readonly to: string; readonly share: number }
  /** Shifts the node's wall clock. */
  | { readonly kind: 'clock'; readonly node: string; readonly byMs: number }
  | { readonly kind: 'disk'; readonly node: string; readonly isFull: boolean }
  /** Starts a node and joins it to the cluster, like `redis-cli --cluster add-node`. */
  | { readonly kind: 'add' }
  | { readonly kind: 'move'; readonly from: string; readonly to: string; readonly slots: SlotRange }
  | { readonly kind: 'failover'; readonly node: string; readonly how: 'PLAIN' | 'FORCE' | 'TAKEOVER' }
  /**
   * Enters a command in the node's redis-cli console. `‹7002›` is replaced with the ID of that node, and
   * the first `‹50KB›` with a value of that size.
   */
  | { readonly kind: 'type'; readonly node: string; readonly line: string }
  /** Sets the number of background clients. */
  | { readonly kind: 'clients'; readonly count: number }
  /** Sends one request and follows redirections, like `redis-cli -c`. */
  | { readonly kind: 'visit'; readonly node: string; readonly line: string };

export type ActionKind = Action['kind'];

/** `heal` ends all faults of a live cluster, including those that the lab cannot inject. No link can contain it. */
export type LiveAction = Action | { readonly kind: 'heal' };

/** An inclusive range of slots. */
export type SlotRange = readonly [first: number, last: number];

// ── snapshots ───────────────────────────────────────────────────────────────

export interface Snapshot {
  readonly atMs: number;
  readonly nodes: readonly NodeSnapshot[];
  readonly clients: readonly ClientSnapshot[];
  /** The transmissions in progress. */
  readonly flights: readonly Flight[];
  /** The network links that have a fault. */
  readonly ways: readonly LinkFault[];
  /** The parts of the user's last request that the proxy has sent to nodes. Absent for a live cluster. */
  readonly forwards?: readonly Forward[];
  /** Present only for a live cluster. */
  readonly report?: LiveReport;
}

export interface Forward {
  readonly node: string;
  readonly request: string;
  /** The redirection with which the node replied, if any. */
  readonly redirection: Redirection | null;
}

/** A node's own view of itself and the cluster. */
export interface NodeSnapshot {
  readonly name: string;
  readonly id: string;
  /** Absent for a cluster node. The other kinds have no slots, no cluster bus and no CLUSTER EXPLAIN. */
  readonly kind?: 'standalone' | 'sentinel' | 'proxy';
  /**
   * For a sentinel, the server that it reports as the primary. Its `suspects` are the servers that it has marked SDOWN,
   * and `failed` holds the primary once it is ODOWN.
   */
  readonly monitors?: string | null;
  /** True for a sentinel that has won an election and is running the failover. */
  readonly isLeader?: boolean;
  /** The atomic slot migration that this node takes part in, if any. */
  readonly atomicMigration?: AtomicMigration | null;
  readonly life: 'runs' | 'paused' | 'dead';
  /** Set for a live node that cannot be queried. It counts as `dead`, although it may be running. */
  readonly isUnreachable?: true;
  /** For a live node of `sextet up`, the state of its process, whether or not the node is reachable. */
  readonly process?: 'runs' | 'paused' | 'dead';
  /** Null while the node is down, and for a sentinel or a proxy. */
  readonly role: 'primary' | 'replica' | null;
  /** The name of this node's primary, or null if this node is not a replica. */
  readonly primary: string | null;
  /** The cluster state as this node sees it. When the state is `fail`, `why` gives the reason. */
  readonly state: 'ok' | 'fail';
  readonly why: string | null;
  readonly currentEpoch: number;
  readonly configEpoch: number;
  readonly slots: readonly SlotRange[];
  /** The replication offset. */
  readonly offset: number;
  /** The syncs that the node has served since its start. Present only for a running, simulated cluster node. */
  readonly syncs?: SyncCounts;
  readonly keys: number;
  /** The value of the key that the lesson follows, or null if the node does not have that key. */
  readonly value?: string | null;
  /** The other known nodes, excluding those still in handshake. */
  readonly knows: readonly string[];
  /** The names of the nodes that this node has marked PFAIL. Nodes marked FAIL are listed in `failed`. */
  readonly suspects: readonly string[];
  readonly failed: readonly string[];
  /** Under `durability quorum`, the in-sync set in the last committed record that the node has of its shard. */
  readonly inSync?: readonly string[] | undefined;
  /** Under `durability quorum`, the ID of the node's shard, and the last committed record that it has of each shard. */
  readonly shard?: string | null;
  readonly records?: readonly RecordSnapshot[];
  /** The election that this replica is running, if any. */
  readonly election: {
    readonly epoch: number;
    readonly votes: number;
    readonly needed: number;
    /** Set under `durability quorum`, where `epoch` is the shard's term. */
    readonly isTerm?: true;
  } | null;
  readonly clockErrorMs: number;
  readonly diskIsFull: boolean;
  /** The node's running timers. Absent for a live node. */
  readonly timers?: readonly Timer[];
  /** The slots that are marked MIGRATING or IMPORTING. */
  readonly openSlots?: readonly OpenSlots[];
}

export interface SyncCounts {
  readonly full: number;
  readonly partial: number;
}

export interface Timer {
  readonly kind: 'node-timeout' | 'election-delay';
  /** The peer whose pong is overdue, or the replica that waits to start its election. */
  readonly node: string;
  readonly endsAtMs: number;
  readonly lengthMs: number;
}

export interface OpenSlots {
  readonly state: 'MIGRATING' | 'IMPORTING';
  readonly peer: string;
  /** The lowest of the `count` slots. */
  readonly first: number;
  readonly count: number;
}

export interface Redirection {
  readonly kind: 'MOVED' | 'ASK';
  readonly from: string;
  readonly to: string;
}

export interface AtomicMigration {
  readonly direction: 'export' | 'import';
  readonly peer: string;
  readonly slots: readonly SlotRange[];
}

export interface ClientSnapshot {
  readonly name: string;
  /** The last request. It was sent to `node`, and `answer` is null until the reply arrives. */
  readonly request: string;
  readonly node: string;
  readonly answer: string | null;
  /** The latest redirection that the last request received. */
  readonly redirection?: Redirection | null;
  /** True if the request ended with that redirection. */
  readonly hasGivenUp?: boolean;
  readonly acknowledged: number;
  readonly refused: number;
  /** The number of acknowledged writes that were lost. */
  readonly lost: number;
}

export interface LinkFault {
  readonly from: string;
  readonly to: string;
  readonly isCut: boolean;
  readonly delayMs: number;
  readonly lossShare: number;
}

/**
 * The kind of a network transmission, which determines how it is drawn. The first nine kinds are cluster bus packets.
 */
export type FlightKind =
  | 'ping'
  | 'pong'
  | 'meet'
  | 'fail'
  | 'publish'
  | 'update'
  | 'vote-request'
  | 'vote'
  | 'failover-start'
  /** The packets of `durability quorum`, other than its votes. */
  | 'shard-record'
  | 'shard-status'
  /** Replication traffic. */
  | 'stream'
  | 'request'
  | 'reply';

export interface Flight {
  readonly id: number;
  readonly from: string;
  readonly to: string;
  readonly look: FlightKind;
  /** For RESP, the name of the first command, or the status or error code of a reply. */
  readonly name?: string;
  /** For a cluster bus packet, the number of nodes in its gossip section. */
  readonly gossip?: number;
  readonly leftAtMs: number;
  /** The scheduled arrival time. If the link is cut, delivery is delayed until the link is restored. */
  readonly dueAtMs: number;
}

/** A network transmission with its decoded contents. */
export interface PacketDetails extends Flight {
  /** A one-line summary. */
  readonly words: string;
  readonly fields: readonly PacketField[];
  readonly bytes: Uint8Array;
}

export interface PacketField {
  readonly name: string;
  readonly value: string;
  /** The byte offset of the field. */
  readonly from: number;
  readonly length: number;
}

// ── marks: notable events ───────────────────────────────────────────────────

export interface Mark {
  readonly atMs: number;
  readonly kind: MarkKind;
  /** The node or client that the event concerns, or null if it concerns the whole run. */
  readonly who: string | null;
  readonly text: string;
}

export type MarkKind =
  /** An action performed by the user or the lesson. */
  | 'deed'
  /** The reason why an action failed. */
  | 'refusal'
  /** A log line from a simulated node, or a keyspace event from a live node. */
  | 'log'
  /** A state transition: PFAIL, FAIL, election, promotion, cluster down or up. */
  | 'turn'
  /** A console command. The reply follows as an `answer` mark, formatted as redis-cli prints it. */
  | 'typed'
  | 'answer'
  /** The start of a lesson's scene. The text is the zero-based scene index. */
  | 'scene'
  /** The moment at which playback pauses in a scene. The text is the scene index. */
  | 'outcome'
  /** The verdict on the student's answer to the lesson's question. The text explains the verdict. */
  | 'correct'
  | 'incorrect'
  /** The verdict on an answer that has neither reached the goal nor made a known mistake. */
  | 'unfinished'
  /** The lesson's text may be untrue from here on, because the student has changed a scene. The text says how. */
  | 'broken'
  /** In an exercise, the student's function gave a different answer than sextet's rule. */
  | 'decision'
  /** An acknowledged write was lost. */
  | 'loss';

// ── CLUSTER EXPLAIN ─────────────────────────────────────────────────────────

export type Question =
  /** Asks for a node's view of the cluster and of its own role. */
  | { readonly about: 'cluster'; readonly node: string }
  /** Asks for a node's view of another node. */
  | { readonly about: 'node'; readonly node: string; readonly other: string }
  | { readonly about: 'slot'; readonly node: string; readonly slot: number };

/** A CLUSTER EXPLAIN reply: its fields in order, with node IDs replaced by names. */
export interface Answer {
  readonly question: Question;
  readonly facts: readonly Fact[];
}

export interface Fact {
  readonly name: string;
  readonly value: string | number | null | readonly (readonly Fact[])[] | readonly string[];
}

// ── views ───────────────────────────────────────────────────────────────────

export interface View {
  readonly picture: Snapshot;
  /**
   * The marks that have not been returned in an earlier `View`. Their timestamps can be later than the snapshot.
   * Applying an action invalidates all marks after the time of the action.
   */
  readonly marks: readonly Mark[];
  /** The time up to which the run has been simulated. */
  readonly knownUntilMs: number;
  /** In a view of time 0: the nodes before the first action, which can itself be at time 0. */
  readonly initialNodes?: readonly NodeSnapshot[];
  /** In a view of time 0: the run with which the lesson compares itself, if any. */
  readonly counterpart?: LessonRecord;
}

export interface LessonRecord {
  readonly initialNodes: readonly NodeSnapshot[];
  /** The snapshot at the outcome of each scene. */
  readonly outcomes: readonly Snapshot[];
  readonly marks: readonly Mark[];
}

/** A shard record of `durability quorum`, with node names in place of node IDs. */
export interface RecordSnapshot {
  readonly shard: string;
  readonly term: number;
  readonly version: number;
  readonly primary: string;
  readonly inSync: readonly string[];
}
