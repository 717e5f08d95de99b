/**
 * A run that can be watched and touched, as plain data: all that a page, a link or a test has to know of the simulator.
 *
 *   Plot ──▶ Show ──▶ Picture of a moment, Marks of what mattered, Packets, Answers to "why"
 *     ▲                 │
 *     └── Deed ◀────────┘   whoever does something at a moment makes another plot, with another future
 *
 * The same plot gives the same run, byte for byte, on every machine. All of this survives `structuredClone` and, but
 * for the bytes of a packet, JSON. Nodes are called by their port, as in the stories; moments are milliseconds since
 * the run began, when the cluster stands already.
 */

// ── what a run follows from ─────────────────────────────────────────────────

export interface Plot {
  readonly seed: number;
  /** Primaries of the cluster that stands at the beginning; 0: none stands. */
  readonly primaries: number;
  readonly replicasEach: number;
  /** Machines without a cluster, after those of the cluster. */
  readonly loners: number;
  /** Clients that read and write by themselves. */
  readonly clients: number;
  /** Further lines of redis.conf for all nodes. */
  readonly conf: readonly string[];
  /** Name of the lesson that goes along; its own deeds are not in `steps`. */
  readonly lesson: string | null;
  /** Deeds by hand, in order of time. */
  readonly steps: readonly Step[];
}

export interface Step {
  readonly atMs: number;
  readonly deed: Deed;
}

/** Deed of a hand. Nothing ends by itself: each trouble has a deed that ends it. */
export type Deed =
  | { readonly kind: 'kill'; readonly node: string }
  | { readonly kind: 'start'; readonly node: string }
  | { readonly kind: 'pause'; readonly node: string }
  | { readonly kind: 'resume'; readonly node: string }
  /** Nothing of `from` reaches `to`; a split is two of them. */
  | { readonly kind: 'cut'; readonly from: readonly string[]; readonly to: readonly string[] }
  | { readonly kind: 'mend'; readonly from: readonly string[]; readonly to: readonly string[] }
  /** Everything from one to the other takes up to `ms` longer; 0 ends it. */
  | { readonly kind: 'delay'; readonly from: string; readonly to: string; readonly ms: number }
  /** This share (0 to 1) of what is sent is lost once or more often, and sent again; 0 ends it. */
  | { readonly kind: 'lose'; readonly from: string; readonly to: string; readonly share: number }
  /** The wall clock jumps. */
  | { readonly kind: 'clock'; readonly node: string; readonly byMs: number }
  | { readonly kind: 'disk'; readonly node: string; readonly isFull: boolean }
  /** A new machine is started and meets the cluster, as `redis-cli --cluster add-node` does it. */
  | { readonly kind: 'add' }
  | { readonly kind: 'move'; readonly from: string; readonly to: string; readonly slots: SlotRange }
  | { readonly kind: 'failover'; readonly node: string; readonly how: 'PLAIN' | 'FORCE' | 'TAKEOVER' }
  /** A line typed at a node as in redis-cli; `‹7002›` stands for the id of that node. */
  | { readonly kind: 'type'; readonly node: string; readonly line: string }
  /** How many clients read and write from now on. */
  | { readonly kind: 'clients'; readonly count: number }
  /** Sends a single request, as a visitor who follows redirections. */
  | { readonly kind: 'visit'; readonly node: string; readonly line: string };

export type DeedKind = Deed['kind'];

/** First and last slot. */
export type SlotRange = readonly [first: number, last: number];

// ── a moment ────────────────────────────────────────────────────────────────

export interface Picture {
  readonly atMs: number;
  readonly nodes: readonly NodePicture[];
  readonly clients: readonly ClientPicture[];
  /** Everything that is on its way. */
  readonly flights: readonly Flight[];
  /** Ways between two nodes on which something is wrong. */
  readonly ways: readonly WayPicture[];
}

/** A node by its own word; what it thinks of others is `suspects` and `failed`. */
export interface NodePicture {
  readonly name: string;
  readonly id: string;
  readonly life: 'runs' | 'paused' | 'dead';
  /** null: it is dead, and says nothing. */
  readonly role: 'primary' | 'replica' | null;
  /** Name of the primary that it follows. */
  readonly primary: string | null;
  /** Whether it would serve requests, and the reason of CLUSTERDOWN where it does not. */
  readonly state: 'ok' | 'fail';
  readonly why: string | null;
  readonly currentEpoch: number;
  readonly configEpoch: number;
  readonly slots: readonly SlotRange[];
  /** Place in the stream of writes. */
  readonly offset: number;
  readonly keys: number;
  /** Other nodes that it knows, those left out that it has only been told to meet. */
  readonly knows: readonly string[];
  /** Nodes that it suspects (PFAIL), and that it holds for failed (FAIL). */
  readonly suspects: readonly string[];
  readonly failed: readonly string[];
  /** Whether it asks for votes just now, with how many it has and needs. */
  readonly election: { readonly epoch: number; readonly votes: number; readonly needed: number } | null;
  readonly clockErrorMs: number;
  readonly diskIsFull: boolean;
}

export interface ClientPicture {
  readonly name: string;
  /** The last request, the node that it went to, and the answer, null while there is none. */
  readonly request: string;
  readonly node: string;
  readonly answer: string | null;
  readonly acknowledged: number;
  readonly refused: number;
  /** Writes that were acknowledged, and are not there any more. */
  readonly lost: number;
}

export interface WayPicture {
  readonly from: string;
  readonly to: string;
  readonly isCut: boolean;
  readonly delayMs: number;
  readonly lossShare: number;
}

/** How a flight is drawn. The first ones are the packets of the bus, in their words. */
export type Look =
  | 'ping'
  | 'pong'
  | 'meet'
  | 'fail'
  | 'publish'
  | 'update'
  | 'vote-request'
  | 'vote'
  | 'failover-start'
  /** Between a primary and its replica. */
  | 'stream'
  | 'request'
  | 'reply';

export interface Flight {
  readonly id: number;
  readonly from: string;
  readonly to: string;
  readonly look: Look;
  readonly leftAtMs: number;
  /** Arrival; a way that is cut holds it back until it is mended. */
  readonly dueAtMs: number;
}

/** A flight with all that is in it. */
export interface PacketPicture extends Flight {
  /** In one sentence. */
  readonly words: string;
  readonly fields: readonly PacketField[];
  readonly bytes: Uint8Array;
}

export interface PacketField {
  readonly name: string;
  readonly value: string;
  /** First byte of the field. */
  readonly from: number;
  readonly length: number;
}

// ── what mattered ───────────────────────────────────────────────────────────

export interface Mark {
  readonly atMs: number;
  readonly kind: MarkKind;
  /** Node or client; null: the world. */
  readonly who: string | null;
  readonly text: string;
}

export type MarkKind =
  /** A deed, by hand or of the lesson. */
  | 'deed'
  /** A deed that could not be done, and why. */
  | 'refusal'
  /** A line of a node's log; of a node that really runs, a keyspace event. */
  | 'log'
  /** Something that belongs on the line of time: suspicion, failure, election, new primary, cluster down or up. */
  | 'turn'
  /** A line that was typed at a node, and its answer as redis-cli shows it. */
  | 'typed'
  | 'answer'
  /** Another scene of the lesson begins; the text is its number, from 0. */
  | 'scene'
  /** A promise was broken: an acknowledged write is gone. */
  | 'loss';

// ── why ─────────────────────────────────────────────────────────────────────

export type Question =
  /** Asks what a node thinks of the cluster, and of its own part in it. */
  | { readonly about: 'cluster'; readonly node: string }
  /** Asks what a node thinks of another. */
  | { readonly about: 'node'; readonly node: string; readonly other: string }
  | { readonly about: 'slot'; readonly node: string; readonly slot: number };

/** An answer of CLUSTER EXPLAIN: its fields in their order, ids replaced by names. */
export interface Answer {
  readonly question: Question;
  readonly facts: readonly Fact[];
}

export interface Fact {
  readonly name: string;
  readonly value: string | number | null | readonly (readonly Fact[])[] | readonly string[];
}

// ── a look at it ────────────────────────────────────────────────────────────

export interface View {
  readonly picture: Picture;
  /** Marks that were not given yet, of moments that may lie ahead of the picture; a deed makes those behind it void. */
  readonly marks: readonly Mark[];
  /** The run has been there. */
  readonly knownUntilMs: number;
}
