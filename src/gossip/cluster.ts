/**
 * The cluster core of a node: a state machine that does no I/O and reads no clock.
 *
 *   Tick                   ──▶ members/cron (links, pings, PFAIL) · failover/ (elections) · members/health
 *   PING, PONG, MEET       ──▶ process-heartbeat: the sender's role, slots and epochs, and gossip about other nodes
 *   FAIL                   ──▶ members/failure
 *   UPDATE                 ──▶ slot-claims
 *   FAILOVER_AUTH_REQUEST  ──▶ failover/voter
 *   FAILOVER_AUTH_ACK      ──▶ failover/candidate
 *   MODULE                 ──▶ durable/: under `durability quorum` it replaces the elections and the slot claims
 *   AdminCommand           ──▶ operator/: the CLUSTER subcommands that change state
 *
 * The decisions are pure functions, each tested with a truth table: see failover/vote, failover/election, slot-claims
 * and members/coverage. This file only dispatches events to the code that collects the inputs of those decisions.
 */

import type { Decisions } from './decisions.js';
import { executeDurably } from './durable/commands.js';
import { sendStatus } from './durable/exchange.js';
import { admits, onDurableInput, onDurableMessage, onDurableTick, settle } from './durable/protocol.js';
import { DurableState } from './durable/state.js';
import type { AdminCommand } from './operator/admin-command.js';
import type { LightPacket } from './bus/light-packet.js';
import { batchSize, type MessageBatch } from './bus/message-batch.js';
import { FLAG } from './bus/packet-layout.js';
import { NO_DETAILS } from './node-details.js';
import { runHandoff } from './slot-handoff.js';
import { announcedAddress, type ClusterOptions, ClusterState, randomId } from './cluster-state.js';
import { onVote, advanceElection } from './failover/candidate.js';
import { agreeIfCaughtUp, abortOnTimeout, onManualFailoverStart, onOffsetKnown } from './failover/manual-failover.js';
import { migrateIfNeeded, trackOrphans } from './failover/replica-migration.js';
import { recordEmptied, onResyncOffered } from './failover/rescue.js';
import { onVoteRequest } from './failover/voter.js';
import { buildHeader, sendFirstPacket, sendPongs } from './heartbeat.js';
import { announceOwedImports, tickImports } from './import-claims.js';
import { processHeartbeat, processHeader } from './process-heartbeat.js';
import { verifyPrimary } from './members/addresses.js';
import { processFail } from './members/failure.js';
import { updateHealth } from './members/health.js';
import { acceptLink, onLinkCongested, onLinkDown } from './members/links.js';
import { adoptLoadedSlots } from './members/loaded-slots.js';
import { clusterCron } from './members/cron.js';
import { followWhenPossible } from './members/roles.js';
import { detectStall, recordTick } from './members/stall.js';
import type { LinkId, Node, NodeId, SavedCluster } from './node-table.js';
import { NEVER } from './node-table.js';
import { executeAdminCommand } from './operator/execute.js';
import { type ExplainSubject, explain, explainSubject, type ExplainValue } from './operator/explain.js';
import type { ClusterCounts, ClusterView, LinkView } from './operator/views.js';
import { snapshot, viewCluster, viewCounts, viewLinks } from './operator/views.js';
import { describeMalformed, type Packet, type Sender } from './bus/packet-codec.js';
import { restore } from './members/restore.js';
import { forgetLosses } from './lost-slots.js';
import { checkSubReplica } from './members/sub-replica.js';
import { processUpdate, releaseUpdates } from './slot-claims.js';
import { adaptLogLine } from './text/log-line.js';
import { type Clocks, type Effect, type Event, type Received, type Replicated, StepContext } from './step.js';

export class Cluster {
  private readonly state: ClusterState;
  private readonly isNew: boolean;

  /**
   * `saved` is the content of nodes.conf, or null for a new node. `random` returns numbers in [0, 1); a seeded
   * generator makes a run reproducible.
   */
  constructor(options: ClusterOptions, saved: SavedCluster | null, random: () => number, clocks: Clocks) {
    this.isNew = saved === null;
    this.state =
      saved === null
        ? new ClusterState(options, randomId(random), random, clocks.nowMs)
        : restore(saved, options, random, clocks.nowMs);
    if (saved === null) this.state.startedAt = NEVER;
    if (options.isDurable) this.state.durable = new DurableState(this.state, saved?.durable);
  }

  /**
   * With `mayDefer`, a step that changes neither keys nor links leaves its save to the caller. A transaction or a
   * pipeline of SETSLOT commands then costs one save, as in Redis.
   */
  step(event: Event, clocks: Clocks, mayDefer = false): Effect[] {
    const ctx = contextAt(clocks);
    detectStall(this.state, ctx);
    this.dispatch(event, ctx);
    const isInterim = event.kind === 'AdminCommand' && event.isInterim === true;
    if (this.state.healthIsStale && !isInterim) updateHealth(this.state, ctx);
    const effects = ctx.effects(() => snapshot(this.state, ctx), mayDefer);
    if (!this.state.profile.shardIds) return effects;
    for (const effect of effects)
      if (effect.kind === 'Log' && !effect.isVerbatim) effect.text = adaptLogLine(this.state, effect.text);
    return effects;
  }

  /** The content of nodes.conf, for a SaveBeforeReplies effect. */
  saved(clocks: Clocks): SavedCluster {
    return snapshot(this.state, contextAt(clocks));
  }

  replaceDecisions(decisions: Decisions): void {
    this.state.decisions = decisions;
  }

  // ── queries ───────────────────────────────────────────────────────────────
  get myId(): NodeId {
    return this.state.me.id;
  }
  get slots(): ClusterState['slots'] {
    return this.state.slots;
  }
  get moves(): ClusterState['moves'] {
    return this.state.moves;
  }
  get health(): ClusterState['health'] {
    return this.state.health;
  }
  get role(): 'primary' | 'replica' {
    return this.state.me.role === 'replica' ? 'replica' : 'primary';
  }
  /** The primary of our shard: this node, or the node that it replicates. */
  get shardPrimaryId(): NodeId {
    return this.state.table.shardPrimary().id;
  }

  /** Read-only access to the full cluster state, so that the simulator can check invariants. */
  get view(): Readonly<ClusterState> {
    return this.state;
  }

  node(id: NodeId): Readonly<Node> | null {
    return this.state.table.get(id);
  }
  nodes(): readonly Readonly<Node>[] {
    return this.state.table.all();
  }
  describeCluster(clocks: Clocks): ClusterView {
    return viewCluster(this.state, contextAt(clocks));
  }
  counts(): ClusterCounts {
    return viewCounts(this.state);
  }
  describeLinks(): LinkView[] {
    return viewLinks(this.state);
  }
  failureReportCount(id: NodeId, clocks: Clocks): number | null {
    const node = this.state.table.get(id);
    return node && this.state.failReportCount(node, contextAt(clocks).now);
  }
  /**
   * Returns the CLUSTER EXPLAIN summary: why the cluster is down, why this replica is not promoted, and how this node
   * voted.
   */
  explain(clocks: Clocks): string[] {
    return explain(this.state, contextAt(clocks).now);
  }
  explainSubject(subject: ExplainSubject, clocks: Clocks): ExplainValue {
    return explainSubject(this.state, subject, contextAt(clocks).now);
  }

  // ── events ────────────────────────────────────────────────────────────────
  private dispatch(event: Event, ctx: StepContext): void {
    const { state } = this;
    switch (event.kind) {
      case 'Start':
        return this.start(ctx);
      case 'Tick':
        return this.tick(ctx);
      case 'Resumed':
        return; // every step detects a stall
      case 'LinkAccepted':
        return acceptLink(state, event.link, event.remoteIp, event.localIp);
      case 'LinkUp':
        return this.onLinkUp(event.link, ctx);
      case 'LinkDown':
        return onLinkDown(state, event.link, event.reason, ctx);
      case 'LinkCongested':
        return onLinkCongested(state, event.link, event.queuedBytes, ctx);
      case 'Received':
        return this.onReceived(event, ctx);
      case 'ReceivedLight':
        return this.onLightPacket(event.link, event.packet, event.byteCount, ctx);
      case 'ReceivedRun':
        return state.countReceived(event.type, event.count, event.byteCount);
      case 'Handoff':
        return runHandoff(state, event.handoff, ctx);
      case 'ReceivedMalformed':
        return ctx.log('warning', describeMalformed(event.malformed));
      case 'Discarded':
        return state.countReceived(event.type, 1, event.byteCount);
      case 'ResetStatistics':
        return state.resetCounters();
      case 'AdminCommand':
        return this.execute(event.command, ctx);
      case 'Durable':
        return onDurableInput(state.durable!, event.input, ctx);
      case 'Configured':
        return this.configure(event.options, ctx);
      case 'AnnounceOffset':
        return sendPongs(state, state.table.members(), ctx);
      case 'AnnounceImports':
        return announceOwedImports(state, ctx);
      case 'Replicated':
        return this.onReplicated(event, ctx);
      case 'ResyncOffered':
        return onResyncOffered(state, event.offer, ctx);
      case 'VerifyPrimary':
        return verifyPrimary(state, ctx);
      case 'Loaded':
        return adoptLoadedSlots(state, event.populatedSlots, ctx);
      case 'Publish':
        return this.publish(event.batch, ctx);
      default:
        return event satisfies never;
    }
  }

  private execute(command: AdminCommand, ctx: StepContext): void {
    const { durable } = this.state;
    ctx.requireWritten();
    const reply = durable ? executeDurably(durable, command, ctx) : executeAdminCommand(this.state, command, ctx);
    if (durable) settle(durable, ctx);
    ctx.emit({ kind: 'Reply', reply });
  }

  private start(ctx: StepContext): void {
    const { state } = this;
    const isMisfiled = (node: Node): boolean => node.shardId !== '' && node.shardId !== state.shardIdOf(node);
    if (state.rules.repairsNodesConf && state.table.all().some(isMisfiled))
      ctx.saveDurably("a replica's shard ID differed from its primary's");
    if (!this.isNew) return ctx.log('notice', `Node configuration loaded, I'm ${this.myId}`);
    ctx.log('notice', `Starting as a new cluster node with ID ${this.myId}`);
    ctx.saveDurably('new node');
  }

  private tick(ctx: StepContext): void {
    const { state } = this;
    state.startedAt ??= ctx.now;
    recordTick(state, ctx.now);
    state.tickCount++;
    clusterCron(state, ctx);
    tickImports(state, ctx);
    followWhenPossible(state, ctx);
    abortOnTimeout(state, ctx);
    agreeIfCaughtUp(state, ctx);
    trackOrphans(state, ctx);
    if (state.durable !== null) onDurableTick(state.durable, ctx);
    else if (state.me.role === 'replica') {
      checkSubReplica(state, ctx);
      advanceElection(state, ctx);
      migrateIfNeeded(state, ctx);
    }
    if (state.stall !== null) state.healthIsStale = true; // a doubt has deadlines
    if (state.health.state === 'ok') return;
    releaseUpdates(state, ctx);
    state.healthIsStale = true; // a startup or rejoin delay may have elapsed
  }

  private onLinkUp(id: LinkId, ctx: StepContext): void {
    const link = this.state.links.get(id);
    if (!link?.node || link.inbound) return;
    link.up = true;
    const { ip, busPort } = link.node.address;
    sendFirstPacket(this.state, link.node, ctx);
    if (this.state.durable !== null) sendStatus(this.state.durable, [link.node], ctx);
    ctx.log('debug', `Opened a bus link to ${link.node.id} at ${ip}:${busPort}`);
  }

  private onReplicated(facts: Replicated, ctx: StepContext): void {
    const { state } = this;
    const { offset, ageMs, synced, keysHeld, halt, emptySlots } = facts;
    state.isLoadingSnapshot = facts.isLoading === true;
    state.me.replOffset = offset;
    state.holdsKeys = keysHeld > 0;
    // The replication module does not remember a halt across a restart, so the halt is cleared only by a completed sync
    // or a promotion. A restarted replica reports `synced` until it is told to follow its primary again, because the
    // replication module starts out as a primary. That proves neither a recovery nor fresh data.
    const knowsRole = state.me.role === 'primary' || state.following !== null;
    const hasRecovered = synced && knowsRole;
    const wasHalted = state.halt !== null;
    state.halt = halt ?? (hasRecovered ? null : state.halt);
    if (wasHalted !== (state.halt !== null)) ctx.saveDurably('replication halted or recovered');
    state.replicatedAt = knowsRole ? ctx.now - Math.floor(ageMs) : NEVER; // the core uses integer milliseconds
    forgetLosses(state, emptySlots ?? []);
    if (state.me.role === 'replica') {
      if (synced) state.syncedWith = state.me.primaryId;
      if (synced) state.inheritance = 'unproven';
      // The offset of a primary stays 0 until its first replica attaches.
      const hasOwnKeys = state.data === 'of-shard' && facts.canResume === true && keysHeld > 0;
      if (synced || (offset === 0 && !hasOwnKeys) || state.data === 'none') state.data = synced ? 'synced' : 'none';
      else state.data = 'of-shard';
    } else recordEmptied(state, keysHeld, ctx);
    onOffsetKnown(state, ctx);
    agreeIfCaughtUp(state, ctx);
    if (state.manualFailover?.agreed) advanceElection(state, ctx);
  }

  private configure(options: ClusterOptions, ctx: StepContext): void {
    const { state } = this;
    const learntIp = options.announceIp === '' && state.options.announceIp !== '' ? '' : state.me.address.ip;
    state.options = options;
    state.me.address = announcedAddress(options, learntIp);
    state.me.hostname = options.hostname;
    state.me.details = options.details ?? NO_DETAILS;
    state.me.noFailover = options.noFailover;
    state.healthIsStale = true;
    ctx.save('the configuration changed');
  }

  /** Uses the light header where the peer reads it and our first ping on the link has identified us. */
  private publish(batch: MessageBatch, ctx: StepContext): void {
    const { state } = this;
    const full: LinkId[] = [];
    const light: LinkId[] = [];
    for (const { link, capabilities } of batch.type === 'PUBLISH' ? state.table.members() : this.shardMembers()) {
      if (link === null) continue;
      const readsLight = state.rules.lightHeaders && (capabilities & FLAG.supportsLightPublish) !== 0;
      const record = state.links.get(link);
      (record?.readsLight || (readsLight && record?.up) ? light : full).push(link);
    }
    if (full.length > 0) this.sendMessages(full, batch, buildHeader(state), ctx);
    if (light.length > 0) this.sendMessages(light, batch, null, ctx);
  }

  /** The recipients of a sharded message. Only the nodes of our shard serve the channel's slot. */
  private shardMembers(): Node[] {
    const { state } = this;
    const { table } = state;
    const shard = [table.shardPrimary(), ...table.replicasOf(table.shardPrimary())];
    // Include primaries without slots, because one may have joined this shard (CLUSTER REPLICATE) since its last
    // heartbeat.
    const mayHaveJoined = (node: Node) => node.role === 'primary' && state.slotCount(node) === 0;
    return table.members().filter((node) => shard.includes(node) || mayHaveJoined(node));
  }

  private sendMessages(links: readonly LinkId[], batch: MessageBatch, sender: Sender | null, ctx: StepContext): void {
    this.state.countSent(batch.type, links.length * batch.count, links.length * batchSize(batch, sender));
    ctx.emit({ kind: 'SendMessages', links, batch, sender });
  }

  // ── packets ───────────────────────────────────────────────────────────────
  /** The known node at the other end of a link, or null. */
  peerOf(id: LinkId): Node | null {
    const { links, table, me } = this.state;
    const link = links.get(id);
    const peer = link?.node ?? table.get(link?.senderId ?? '');
    return peer && peer !== me && !peer.inHandshake ? peer : null;
  }

  private onLightPacket(id: LinkId, packet: LightPacket, byteCount: number, ctx: StepContext): void {
    const sender = this.peerOf(id);
    if (sender === null) return;
    this.state.countReceived(packet.type, 1, byteCount);
    sender.heardAt = ctx.now;
    if (packet.type === 'MODULE') return;
    const { channel, message } = packet;
    ctx.emit({ kind: 'Published', channel, message, sharded: packet.type === 'PUBLISHSHARD' });
  }

  private onReceived({ link: id, packet, byteCount, local }: Received, ctx: StepContext): void {
    const { state } = this;
    const link = state.links.get(id);
    if (!link) return; // we closed the link while the packet was in flight
    state.countReceived(packet.type, 1, byteCount);
    if (state.durable !== null && !admits(state.durable, packet, link, ctx)) return;
    link.senderId = packet.sender.senderId;
    const found = state.table.get(packet.sender.senderId);
    const sender = found && found !== state.me && !found.inHandshake ? found : null;
    if (sender) processHeader(state, sender, packet, link, ctx);
    if (packet.type === 'PING' || packet.type === 'PONG' || packet.type === 'MEET') {
      processHeartbeat(state, packet, link, sender, ctx, local);
    } else if (sender) {
      this.onMessage(packet, sender, ctx);
    } else if (packet.type === 'FAIL') {
      const message =
        `${packet.sender.senderId} is not a member, ` + `so its FAIL about ${packet.body.nodeId} does not count`;
      ctx.log('notice', message);
    }
  }

  private onMessage(packet: Packet, sender: Node, ctx: StepContext): void {
    const { state } = this;
    switch (packet.type) {
      case 'FAIL':
        return processFail(state, packet.body.nodeId, sender, ctx);
      case 'UPDATE':
        return processUpdate(state, packet.body, ctx);
      case 'FAILOVER_AUTH_REQUEST':
        return onVoteRequest(state, sender, packet, ctx);
      case 'FAILOVER_AUTH_ACK':
        return onVote(state, sender, packet.sender.currentEpoch, ctx);
      case 'MFSTART':
        return onManualFailoverStart(state, sender, ctx);
      case 'PUBLISH':
      case 'PUBLISHSHARD': {
        const { channel, message } = packet.body;
        return ctx.emit({ kind: 'Published', channel, message, sharded: packet.type === 'PUBLISHSHARD' });
      }
      case 'PING':
      case 'PONG':
      case 'MEET':
        return; // handled by processHeartbeat
      case 'MODULE':
        if (state.durable !== null) onDurableMessage(state.durable, sender, packet.body.payload, ctx);
        return; // the messages of Redis modules are ignored
      default:
        return packet satisfies never;
    }
  }
}

/**
 * Rounds the clocks down to whole milliseconds. The host's clocks may have fractions, but log lines and packets use
 * integers.
 */
function contextAt({ nowMs, wallMs }: Clocks): StepContext {
  return new StepContext({ nowMs: Math.floor(nowMs), wallMs: Math.floor(wallMs) });
}
