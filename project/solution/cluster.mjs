/** This node's view of the cluster. There is no shared state: each node has its own view, and packets align them. */
import { randomBytes } from 'node:crypto';
import { loadConfig, saveConfig } from '../starter/js/nodes-conf.mjs';
import { Replicas } from '../starter/js/replicas.mjs';
import { Replication } from '../starter/js/replication.mjs';
import { Store } from '../starter/js/store.mjs';

/**
 * @typedef {import('../starter/js/packet.mjs').Packet} Packet
 * @typedef {import('../starter/js/packet.mjs').GossipEntry} GossipEntry
 * @typedef {import('../starter/js/packet.mjs').Claim} Claim
 * @typedef {import('../starter/js/runtime.mjs').Link} Link
 */

/** A monotonic clock, so that setting the time of day causes no failover. */
export const now = () => performance.now();

export class Member {
  flags = new Set(['primary']);
  /** @type {string | null} */
  primaryId = null;
  /** The version of this member's claim to its slots. */
  configEpoch = 0;
  /** @type {Set<number>} */
  slots = new Set();

  // The remaining fields are not saved.
  /** @type {Link | null} The link that this node has opened to the member. */
  link = null;
  pingedAt = -Infinity;
  /** @type {number | null} The time of the oldest unanswered PING. */
  waitingSince = null;
  /** @type {Map<Member, number>} Who suspects this member, and when they last said so. */
  reports = new Map();
  failedAt = -Infinity;
  /** When this node last voted to replace the member. */
  votedAt = -Infinity;
  replOffset = 0;

  /** @param {Omit<GossipEntry, 'flags'>} address */
  constructor({ id, ip, port, busPort }) {
    this.id = id;
    this.ip = ip;
    this.port = port;
    this.busPort = busPort;
  }

  /** Only primaries with slots count in a majority. */
  get isVoter() {
    return this.slots.size > 0;
  }

  get isReachable() {
    return !this.flags.has('pfail') && !this.flags.has('fail');
  }

  /** @param {string | null} primaryId null makes the member a primary */
  setPrimaryId(primaryId) {
    this.primaryId = primaryId;
    this.flags.delete(primaryId === null ? 'replica' : 'primary');
    this.flags.add(primaryId === null ? 'primary' : 'replica');
    if (primaryId !== null) this.slots.clear();
  }
}

export class Cluster {
  replicas = new Replicas();
  /** @type {Map<number, Member>} The target of each slot that is leaving. */
  migrating = new Map();
  /** @type {Set<number>} */
  importing = new Set();
  /** @type {WeakSet<Link>} The links on which a MEET awaits its PONG. */
  meetings = new WeakSet();
  /** @type {Replication | null} */
  replication = null;
  /** @type {{ startsAt: number, epoch: number | null, votes: Set<Member> } | null} */
  election = null;

  /** @param {import('../starter/js/runtime.mjs').Options} options */
  constructor({ ip, port, busPort, dir, nodeTimeoutMs }) {
    this.dir = dir;
    this.data = new Store(dir);
    this.nodeTimeoutMs = nodeTimeoutMs;
    const saved = loadConfig(dir);
    const members = saved?.members ?? [{ id: randomBytes(20).toString('hex'), flags: new Set(['myself', 'primary']) }];
    this.members = members.map((fields) => Object.assign(new Member(fields), fields));
    this.myself = this.members.find(({ flags }) => flags.has('myself'));
    Object.assign(this.myself, { ip, port, busPort });
    /** The cluster's logical clock: the highest epoch that this node has seen. */
    this.currentEpoch = saved?.currentEpoch ?? 0;
    this.lastVoteEpoch = saved?.lastVoteEpoch ?? 0;
    this.setPrimary(this.primary ?? null);
  }

  get peers() {
    return this.members.filter((member) => member !== this.myself);
  }

  get primary() {
    return this.find(this.myself.primaryId);
  }

  /** @param {string | null} id */
  find(id) {
    return this.members.find((member) => member.id === id);
  }

  /** @param {number} slot */
  ownerOf(slot) {
    return this.members.find(({ slots }) => slots.has(slot));
  }

  /** @type {(slot: number, owner: Member) => void} */
  assign(slot, owner) {
    this.ownerOf(slot)?.slots.delete(slot);
    owner.slots.add(slot);
    this.migrating.delete(slot);
  }

  /**
   * Any two majorities share a voter, so the two sides of a partition cannot both decide. Failed voters stay in the
   * total, because they may be alive on the other side.
   * @param {(voter: Member) => boolean} agrees
   */
  hasMajority(agrees) {
    const voters = this.members.filter(({ isVoter }) => isVoter);
    return voters.filter(agrees).length > voters.length / 2;
  }

  /**
   * Changes this node's role, saves it and announces it.
   * @param {Member | null} primary null makes this node a primary, which keeps its data
   */
  setPrimary(primary) {
    this.myself.setPrimaryId(primary?.id ?? null);
    this.replication?.close();
    this.replication = this.election = null;
    if (primary !== null) {
      this.data.clear();
      this.importing.clear();
      this.replication = new Replication(primary, this.myself.port, ([name, ...args]) => {
        if (name.toUpperCase() === 'SET' && args.length === 2) this.data.set(args[0], args[1]);
        else console.log(`Cannot replicate this ${name}: only a plain SET is supported`);
      });
    }
    console.log(primary === null ? 'This node is a primary' : `This node is a replica of ${primary.port}`);
    this.save();
    this.broadcast('PONG');
  }

  /** Must precede any packet that reveals the change. Otherwise a restart could take back what others rely on. */
  save() {
    saveConfig(this.dir, this);
  }

  /**
   * Every packet describes its sender. A replica sends its primary's claim, which it would inherit in a failover.
   * @type {(type: string, body?: Partial<Packet>) => Packet}
   */
  packet(type, body = {}) {
    const { slots, configEpoch } = this.primary ?? this.myself;
    return {
      type,
      sender: { ...this.myself, slots, configEpoch },
      currentEpoch: this.currentEpoch,
      replOffset: this.replication?.offset ?? 0,
      gossip: this.peers, // Redis sends a random tenth, to keep the packets of a large cluster small.
      ...body,
    };
  }

  /** @type {(type: string, body?: Partial<Packet>) => void} */
  broadcast(type, body) {
    for (const { link } of this.peers) link?.send(this.packet(type, body));
  }
}
