/**
 * What a sentinel knows about the instances that it monitors. Redis keeps all three kinds in `sentinelRedisInstance`.
 *
 *   Primary ─┬─ replicas: Replica[] ── Link ── command and subscription connections
 *            └─ peers:    Peer[]    ── Link ── command connection, shared by all entries of the same sentinel
 *
 * Timestamps are monotonic. `NEVER` is earlier than all of them, so every period has elapsed since then.
 */
import type { Reply } from '../resp/reply-parser.js';
import type { ServerInfo } from './server-info.js';
import type { Options } from './settings.js';

export const NEVER = Number.NEGATIVE_INFINITY;

export interface Address {
  /** The host as it was configured or announced: a name or an IP address. */
  readonly host: string;
  /** The last known IP address, or '' if the name has never been resolved. */
  ip: string;
  readonly port: number;
}

export interface PendingRequest {
  readonly instance: Instance;
  /** The command's original name, with the subcommand for CLIENT and CONFIG. */
  readonly command: string;
  readonly onReply: ((reply: Reply) => void) | undefined;
}

export interface Connection {
  readonly id: number;
  readonly kind: 'command' | 'subscription';
  /** The instance for which the connection was opened. */
  readonly instance: Instance;
  readonly openedAt: number;
  readonly pending: PendingRequest[];
  isUp: boolean;
  localHost: string;
  lastReceivedAt: number;
  /** Set if the connection is no longer used and only waits for its last replies. */
  retiredAt: number | null;
}

export class Link {
  refcount = 1;
  command: Connection | null = null;
  subscription: Connection | null = null;
  lastAttemptAt = NEVER;
  /** When the lookup that precedes the next connection attempt began. */
  lookupAt: number | null = null;
  /** The reason why the last connection attempt failed, or ''. */
  connectError = '';
  /** The error reply to the last PING or SUBSCRIBE, or ''. */
  replyError = '';
  /** The error of each other command whose last reply was one. */
  readonly refusals = new Map<string, string>();
  /** When the oldest PING without a valid reply was sent. A new link counts as pinged, so that it can time out. */
  unansweredPingAt: number | null;
  lastPingAt = NEVER;
  lastReplyAt: number;
  lastValidReplyAt: number;

  constructor(now: number) {
    this.unansweredPingAt = this.lastReplyAt = this.lastValidReplyAt = now;
  }
}

abstract class BaseInstance {
  link: Link;
  runId = '';
  /** When the instance became subjectively down (SDOWN), or null if it is up. */
  downAt: number | null = null;
  lastDownAt = NEVER;
  helloSentAt: number;
  isScriptKillSent = false;
  /** Set when the instance is forgotten, so that late replies are ignored. */
  isRemoved = false;

  constructor(
    public address: Address,
    now: number,
  ) {
    this.link = new Link(now);
    this.helloSentAt = now;
  }
}

abstract class BaseServer extends BaseInstance {
  info: ServerInfo | null = null;
  infoText: string | null = null;
  infoAt = NEVER;
  infoSentAt = NEVER;
  /** True to send INFO now instead of at the next period. */
  needsInfo = true;
  abstract reportedRole: 'master' | 'slave';
  roleReportedAt: number;

  constructor(address: Address, now: number) {
    super(address, now);
    this.roleReportedAt = now;
  }
}

export class Primary extends BaseServer {
  readonly kind = 'master';
  readonly primary: Primary = this;
  reportedRole: 'master' | 'slave' = 'master';
  replicas: Replica[] = [];
  peers: Peer[] = [];
  /** The commands that the servers know under another name, by their original name in lower case. */
  readonly renamedCommands = new Map<string, readonly [from: string, to: string]>();
  configEpoch = 0n;
  /** Counts the resets. An answer that was requested before a reset is about another server. */
  generation = 0;
  /** When the primary became objectively down (ODOWN), or null. */
  objectivelyDownAt: number | null = null;
  /** When a new run ID was seen, until the next PONG. */
  rebootedAt: number | null = null;
  /** When the server last reported the role of a primary, or when this sentinel began to monitor it as one. */
  seenAsPrimaryAt = this.roleReportedAt;
  /** This sentinel's latest vote. Only the epoch is saved, so `leader` is null after a restart. */
  vote: Vote = { leader: null, epoch: 0n, isSaved: true };
  failover: Failover | null = null;
  /** The start of the last election that this sentinel ran or voted in, plus a random delay. */
  lastElectionAt = NEVER;
  loggedElectionAt = NEVER;
  lastAbort: { readonly at: number; readonly reason: string } | null = null;

  constructor(
    readonly name: string,
    address: Address,
    public quorum: number,
    readonly options: Options,
    now: number,
  ) {
    super(address, now);
  }
}

export class Replica extends BaseServer {
  readonly kind = 'slave';
  reportedRole: 'master' | 'slave' = 'slave';
  /** The last INFO in which the server was a replica. */
  replication: ServerInfo | null = null;
  /** When the server last reported another primary. */
  primaryChangedAt: number;
  reconfiguration: 'none' | 'sent' | 'inprog' | 'done' = 'none';
  reconfigurationSentAt = NEVER;

  constructor(
    readonly primary: Primary,
    address: Address,
    now: number,
  ) {
    super(address, now);
    this.primaryChangedAt = now;
  }
}

/** Another sentinel that monitors the same primary. */
export class Peer extends BaseInstance {
  readonly kind = 'sentinel';
  helloReceivedAt: number;
  askedAt = NEVER;
  answeredAt = NEVER;
  seesPrimaryDown = false;
  leader: string | null = null;
  leaderEpoch = 0n;

  constructor(
    readonly primary: Primary,
    address: Address,
    runId: string,
    now: number,
  ) {
    super(address, now);
    this.runId = runId;
    this.helloReceivedAt = now;
  }
}

export type Server = Primary | Replica;
export type Instance = Server | Peer;

export interface Vote {
  readonly leader: string | null;
  readonly epoch: bigint;
  /** A vote is neither counted nor revealed until it is on disk. */
  isSaved: boolean;
}

/**
 * Why a failover runs.
 *
 *   automatic     the primary is objectively down; needs an election
 *   manual        SENTINEL FAILOVER; a handover if the primary is reachable, otherwise forced
 *   coordinated   SENTINEL FAILOVER … COORDINATED; needs an election, and is never forced
 *   forced        SENTINEL FAILOVER … FORCE; promotes a replica without involving the primary
 */
export type FailoverMode = 'automatic' | 'manual' | 'coordinated' | 'forced';

export interface Failover {
  readonly mode: FailoverMode;
  readonly startedAt: number;
  epoch: bigint;
  state: 'wait_start' | 'select_slave' | 'send_slaveof_noone' | 'wait_promotion' | 'reconf_slaves';
  stateChangedAt: number;
  promoted: Replica | null;
  /** Set if that replica has refused its promotion. */
  refusal: string | null;
  /** Null if the replica is promoted without the primary's help. */
  handover: Handover | null;
}

export interface Handover {
  stage: 'ready' | 'requested' | 'switching' | 'detaching' | 'demoted';
  stageAt: number;
  polledAt: number;
  /** True once the primary is known to have started this sentinel's FAILOVER. */
  isAccepted: boolean;
  /** True from this sentinel's CLIENT PAUSE until its CLIENT UNPAUSE. */
  hasPaused: boolean;
  /** The primary's last error reply to FAILOVER, or ''. */
  refusal: string;
  /** Why the handover cannot go on, if a reply has shown that. */
  failure: string | null;
  /** The request that the new primary save its role, or null until it reports that role. */
  save: { readonly startedAt: number; isAnswered: boolean } | null;
}

export function instancesOf(primary: Primary): Instance[] {
  return [primary, ...primary.replicas, ...primary.peers];
}

export function isConnected({ kind, link }: Instance): boolean {
  return link.command?.isUp === true && (kind === 'sentinel' || link.subscription?.isUp === true);
}

/** Returns the address that clients are told. It changes at the promotion, before the failover ends. */
export function currentAddress({ failover, address }: Primary): Address {
  return failover?.state === 'reconf_slaves' && failover.promoted !== null ? failover.promoted.address : address;
}

export function majorityOf(primary: Primary): number {
  return Math.floor((primary.peers.length + 1) / 2) + 1;
}

export function votesNeeded(primary: Primary): number {
  return Math.max(primary.quorum, majorityOf(primary));
}

export function isSameAddress(a: Address, b: Address): boolean {
  return a.port === b.port && ((a.ip !== '' && a.ip === b.ip) || a.host.toLowerCase() === b.host.toLowerCase());
}
