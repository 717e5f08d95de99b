/**
 * The interface of the cluster core: its events, its effects, and the order of the effects.
 *
 *            Event, clocks                    Effect[]
 *    Host ────────────────▶ Cluster.step ────────────────▶ Host
 *   (clocks,                reads and writes               1. Save
 *    sockets,               its own fields,                2. the rest, in
 *    files)                 nothing else                      order of creation
 *
 * Save comes before every Send and Reply of the same step. A vote that was sent but not saved could be granted again
 * after a crash, giving one epoch two winners and a slot two owners. A handler cannot get this order wrong: it only
 * collects effects in a StepContext, and `effects` puts the Save first.
 *
 * Events and effects are plain data, so that a run can be recorded and replayed.
 */

import type { DurableInput } from './durable/protocol.js';
import type { LightPacket, MessageType } from './bus/light-packet.js';
import type { MessageBatch } from './bus/message-batch.js';
import type { Handoff } from './slot-handoff.js';
import type { ReplicationHalt } from './failover/election.js';
import type { ClusterOptions } from './cluster-state.js';
import type { ResyncOffer, ResyncVerdict } from './failover/rescue.js';
import type { LocalState } from './members/restart.js';
import type { LinkId, Millis, NodeId, SavedCluster } from './node-table.js';
import type { AdminCommand, AdminReply } from './operator/admin-command.js';
import type { Malformed, Packet, Sender } from './bus/packet-codec.js';
import type { MessageName } from './bus/packet-layout.js';

/**
 * The current time on both clocks. Timeouts use the monotonic `nowMs`, and timestamps in packets and files use
 * `wallMs`.
 */
export interface Clocks {
  nowMs: Millis;
  wallMs: Millis;
}

export type Event =
  | { kind: 'Start' } // once, before any other event
  | { kind: 'Tick' } // ten times a second
  | { kind: 'Resumed' } // a tick is overdue, and the host must know of a stall before it acts
  | { kind: 'LinkAccepted'; link: LinkId; remoteIp: string; localIp: string }
  | { kind: 'LinkUp'; link: LinkId } // the result of a Connect effect
  | { kind: 'LinkDown'; link: LinkId; reason: string } // a link closed, or a Connect failed
  | { kind: 'LinkCongested'; link: LinkId; queuedBytes: number } // over cluster-link-sendbuf-limit
  | Received
  | { kind: 'ReceivedLight'; link: LinkId; packet: LightPacket; byteCount: number }
  | { kind: 'ReceivedRun'; type: MessageType; count: number; byteCount: number } // see bus/message-run.ts
  | { kind: 'ReceivedMalformed'; link: LinkId; malformed: Malformed }
  | { kind: 'Discarded'; type: MessageName; byteCount: number } // a malformed or filtered packet, to be counted
  | { kind: 'ResetStatistics' } // CONFIG RESETSTAT
  | { kind: 'AdminCommand'; command: AdminCommand; isInterim?: true } // interim: the next step updates the health
  | { kind: 'Configured'; options: ClusterOptions } // CONFIG SET
  | Replicated
  | { kind: 'AnnounceOffset' } // sends a heartbeat to all nodes; see `Node.announcesFirstOffset`
  | { kind: 'AnnounceImports' } // a client has disconnected; see import-claims.ts
  | { kind: 'ResyncOffered'; offer: ResyncOffer } // before a full sync; yields one Resync effect
  | { kind: 'VerifyPrimary' } // before a sync, see members/addresses.ts
  | { kind: 'Loaded'; populatedSlots: readonly number[] } // data was loaded from disk; these slots have keys
  | { kind: 'Handoff'; handoff: Handoff } // a step of an atomic slot migration
  | { kind: 'Durable'; input: DurableInput } // only under `durability quorum`
  | { kind: 'Publish'; batch: MessageBatch };

export interface Received {
  kind: 'Received';
  link: LinkId;
  packet: Packet;
  byteCount: number;
  /** Set only for a PING with the `restarted` flag. */
  local?: LocalState | undefined;
}

/**
 * The replication state. The host sends it before each Tick, once WritesPaused has taken effect, in response to
 * OffsetWanted, and when a replica begins to load a snapshot.
 *
 * `offset`: what a replica has applied or a primary has sent; 0 without data.
 * `ageMs`: the time since our primary last sent anything; infinite if it never has; 0 on a primary.
 * `synced`: a sync with the current primary has completed and no new one is loading. It stays true when the connection
 * breaks, and is true on a primary.
 */
export interface Replicated {
  kind: 'Replicated';
  offset: number;
  ageMs: Millis;
  synced: boolean;
  keysHeld: number;
  /** True while a replica's data is what `offset` describes, even if that is 0. */
  canResume?: boolean;
  halt?: ReplicationHalt;
  /** True while a replica loads a snapshot that a promotion should wait for. */
  isLoading?: boolean;
  /** Those of `undeletedSlots` that have no keys, on a replica whose link is up. */
  emptySlots?: readonly number[];
}

/**
 * How durable a save of nodes.conf must be.
 *
 * `soon`: written on the next tick, or before a reply that could show it. Used for what other nodes have told us.
 * `written`: survives a killed process, but not necessarily a power failure. This is enough when we give up a slot,
 * because the new owner claims the slot with a higher epoch.
 * `durable`: synced before any later packet is sent. Used for votes, epochs and slot claims, which other nodes rely on.
 * `confirmed`: like `durable`, and also synced before the admin command replies, for changes that the operator acts on.
 */
export type Durability = 'soon' | 'written' | 'durable' | 'confirmed';

export function needsFsync(durability: Durability | null): boolean {
  return durability === 'durable' || durability === 'confirmed';
}

export type LogLevel = 'debug' | 'verbose' | 'notice' | 'warning';

export type DurableChange = 'stepped-down' | 'copy-discarded' | 'round-wanted' | 'aof-wanted';

export type Effect =
  | { kind: 'Save'; reasons: readonly string[]; durability: Durability; state: SavedCluster }
  | { kind: 'SaveBeforeReplies'; durability: Durability } // a Save of whatever the state is by then; see `Cluster.step`
  | { kind: 'Connect'; link: LinkId; nodeId: NodeId; ip: string; busPort: number }
  | { kind: 'CloseLink'; link: LinkId } // no LinkDown follows: the core has already dropped the link
  // Encoded once for all links. A claim announces only the current slots, so the next claim on its link may replace it.
  | { kind: 'Send'; links: readonly LinkId[]; packet: Packet; isClaim?: true }
  | { kind: 'SendMessages'; links: readonly LinkId[]; batch: MessageBatch; sender: Sender | null } // null: light
  | { kind: 'RoleChanged'; role: 'primary' }
  | { kind: 'RoleChanged'; role: 'replica'; primary: { id: NodeId; ip: string; port: number } }
  | { kind: 'PrimaryVerified' } // at most once, for the latest VerifyPrimary
  | { kind: 'PrimaryRestarted' } // our primary has loaded its data, so replication need not wait for its next retry
  | { kind: 'SlotsLost'; slots: readonly number[]; needsBackup?: true } // we remain a primary; delete their keys
  | { kind: 'KeysOutdated' } // a replica was reset; delete all keys
  | { kind: 'WritesPaused'; untilMs: Millis } // monotonic time; the host responds with Replicated
  | { kind: 'WritesResumed' }
  | { kind: 'OffsetWanted' } // the host must respond with Replicated
  | { kind: 'Resync'; verdict: ResyncVerdict } // exactly one per ResyncOffered
  | { kind: 'StateChanged'; state: 'ok' | 'fail' }
  | { kind: 'Published'; channel: Uint8Array; message: Uint8Array; sharded: boolean } // deliver to local subscribers
  | { kind: 'Durable'; change: DurableChange }
  | { kind: 'Fsync' } // block until the Save is on disk
  | { kind: 'Reply'; reply: AdminReply } // exactly one per AdminCommand
  | { kind: 'Log'; level: LogLevel; text: string; isVerbatim?: true };

/** The effects that may run before a save that precedes the replies. */
const UNORDERED: readonly Effect['kind'][] = ['Reply', 'Log', 'StateChanged'];

/** The context of one `step` call: its clocks and the effects collected so far. */
export class StepContext {
  private readonly collected: Effect[] = [];
  private readonly saveReasons: string[] = [];
  private durability: Durability = 'soon';

  constructor(private readonly clocks: Clocks) {}

  get now(): Millis {
    return this.clocks.nowMs;
  }

  /** Converts a monotonic time to the wall time used in packets, files and replies. NEVER becomes 0. */
  toWallTime(at: Millis): Millis {
    // A negative time would make nodes.conf unreadable.
    return Math.max(0, Math.round(this.clocks.wallMs - (this.now - at)));
  }

  /** Converts a wall time from another node to our monotonic clock. */
  toMonotonic(wallMs: Millis): Millis {
    return this.now - (this.clocks.wallMs - wallMs);
  }

  log(level: LogLevel, text: string): void {
    this.collected.push({ kind: 'Log', level, text });
  }

  /** Logs a line that text/log-line.ts must not change. */
  logVerbatim(level: LogLevel, text: string): void {
    this.collected.push({ kind: 'Log', level, text, isVerbatim: true });
  }

  send(links: readonly LinkId[], packet: Packet): void {
    if (links.length > 0) this.collected.push({ kind: 'Send', links, packet });
  }

  sendClaim(link: LinkId, packet: Packet): void {
    this.collected.push({ kind: 'Send', links: [link], packet, isClaim: true });
  }

  emit(effect: Exclude<Effect, { kind: 'Save' | 'Send' | 'Log' }>): void {
    this.collected.push(effect);
  }

  /** Requests a save of nodes.conf. All requests of a step are merged into one Save effect. */
  save(reason: string): void {
    if (!this.saveReasons.includes(reason)) this.saveReasons.push(reason);
  }

  /** Requests a save that is fsynced before any further packet is sent. */
  saveDurably(reason: string): void {
    if (this.durability !== 'confirmed') this.durability = 'durable';
    this.save(reason);
  }

  /** Requests a save that is fsynced before any further packet is sent and before the admin command replies. */
  saveAndConfirm(reason: string): void {
    this.durability = 'confirmed';
    this.save(reason);
  }

  /** Requests a save that is written immediately without waiting for an fsync, so it survives a process crash. */
  saveWritten(reason: string): void {
    this.requireWritten();
    this.save(reason);
  }

  /**
   * Raises the durability of any save in this step to at least `written`. Once an admin command has replied, its change
   * must survive a crash of this process.
   */
  requireWritten(): void {
    if (this.durability === 'soon') this.durability = 'written';
  }

  effects(snapshot: () => SavedCluster, mayDefer = false): Effect[] {
    if (this.saveReasons.length === 0) return this.collected;
    const { durability } = this;
    // The host holds packets back only for a save that needs an fsync.
    const isHeld = (kind: Effect['kind']): boolean => kind === 'Send' && needsFsync(durability);
    if (mayDefer && this.collected.every(({ kind }) => UNORDERED.includes(kind) || isHeld(kind)))
      return [{ kind: 'SaveBeforeReplies', durability }, ...this.collected];
    return [{ kind: 'Save', reasons: this.saveReasons, durability, state: snapshot() }, ...this.collected];
  }
}
