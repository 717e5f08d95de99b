/**
 * Runs one side of one atomic slot migration on a node: collects the facts and events for the state machine
 * (slots/atomic/job.ts) and performs its effects.
 *
 *   source   keys, WriteTap ──▶ SlotExporter ──▶ CommandBuffer ──▶ PeerChannel
 *   target   PeerChannel ──┬─ CLUSTER SYNCSLOTS … ──▶ Job
 *                          └─ other commands ──────▶ SlotImporter
 */
import { sha256 } from '../../../base/sha256.js';
import { isHandingOff, isUndecided } from '../../../gossip/durable/transfers.js';
import type { Timer } from '../../../base/host.js';
import type { MigrationSwitches } from '../../../commands/cluster/api.js';
import { mayBeReplaced } from '../../../gossip/members/coverage.js';
import { hasStalled } from '../../../gossip/members/stall.js';
import { hasAnswered, hasQuorum, type Probe } from '../../../gossip/slot-handoff.js';
import type { Request } from '../../../resp/request.js';
import { type Channel, type Failure, type States, slotsOf } from '../../../slots/atomic/dialect.js';
import type { Facts, Job, JobEffect, JobEvent } from '../../../slots/atomic/job.js';
import { bitmapOf, containsSlots } from '../../../slots/slot-set.js';
import { OutboundConnection } from '../../connections/outbound-connection.js';
import type { Node } from '../../node.js';
import { KeyThrottle } from '../../persistence/key-throttle.js';
import type { Membership } from '../membership.js';
import { type ChannelListener, PeerChannel } from './peer-channel.js';
import { CommandBuffer, SlotExporter } from './slot-exporter.js';
import { SlotImporter } from './slot-importer.js';

/** The scan pauses while this many bytes are queued in the socket. */
const MAX_QUEUED_BYTES = 4 << 20;
/** One time slice of the scan, or of applying buffered input, ends at whichever limit comes first. */
const SLICE = { ms: 2, bytes: 512 * 1024 };
const RETRY_MS = 1;
/** `key-load-delay` applies once per this many bytes of drained writes. */
const DELAYED_BYTES = 16 * 1024;
/** The flags of a migration's connections in CLIENT LIST. */
const CLIENT_FLAGS = { valkey: { source: 'E', target: 'i' }, redis: { source: 'g' } } as const;

/** What a runner needs from the list of migrations. */
export interface RunnerOwner {
  readonly debug: MigrationSwitches;
  /** The most input that an import has had waiting. */
  peakInputBytes: number;
  addExporter(exporter: SlotExporter): void;
  removeExporter(exporter: SlotExporter | null): void;
  /** Returns false if another export is committed and its target may still be alive. */
  mayFence(runner: JobRunner): boolean;
  holdChanged(): void;
  finished(runner: JobRunner): void;
}

export class JobRunner {
  readonly slots: readonly number[];
  /** The commands that clients may not run on the job's slots. */
  hold: 'writes' | 'all' | null = null;
  heldAt = 0;
  exporter: SlotExporter | null = null;
  /** The states as of the last step. Once the job has ended, they are the states in which it ended. */
  states: States;
  private readonly channels = new Map<Channel, PeerChannel>();
  private readonly importers = new Map<Channel, SlotImporter>();
  private readonly buffers: Record<Channel, CommandBuffer> = {
    main: new CommandBuffer(),
    snapshot: new CommandBuffer(),
  };
  private readonly events: JobEvent[] = [];
  private readonly bitmap: Uint8Array;
  private readonly flushCount: number;
  private readonly throttle: KeyThrottle;
  private readonly loadThrottle: KeyThrottle;
  private probe: Probe | null = null;
  /** The job's name in the shard records, once it has requested its handoff there. */
  private handoffId: string | null = null;
  private streamBytes = 0;
  private lastUnsentBytes = 0;
  /** The most that one slice of the scan has produced. A huge key does not count towards the output limit. */
  private largestSliceBytes = 0;
  private isPumpScheduled = false;
  private timer: Timer | null = null;
  private scanResumesAt = 0;
  /** Connections that the peer has closed. They are reported once their input has been processed. */
  private readonly closed = new Map<Channel, JobEvent>();

  constructor(
    readonly job: Job,
    private readonly node: Node,
    private readonly membership: Membership,
    private readonly owner: RunnerOwner,
  ) {
    this.slots = [...slotsOf(job.spec.ranges)];
    this.bitmap = bitmapOf(this.slots);
    this.flushCount = node.engine.flushCount;
    this.throttle = new KeyThrottle(node.host, () => node.config.rdbKeySaveDelay);
    this.loadThrottle = new KeyThrottle(node.host, () => node.config.keyLoadDelay);
    this.states = job.dialect.statesOf({ phase: job.phase }, job.spec.side);
  }

  get peerId(): string {
    const { side, sourceId, targetId } = this.job.spec;
    return side === 'source' ? targetId : sourceId;
  }

  get isPeerGone(): boolean {
    const peer = this.membership.cluster.node(this.peerId);
    return peer === null || peer.health === 'failed' || peer.role === 'replica';
  }

  private get isPeerReplaced(): boolean {
    const { view } = this.membership.cluster;
    if (!this.isPeerGone) return false;
    const nodes = view.table.members();
    if (nodes.some((node) => node.isReportedPromoted && node.primaryId === this.peerId)) return true;
    if (view.slots.countOf(this.peerId) > 0) return false;
    return nodes.some((node) => node.role === 'primary' && node.formerPrimaryId === this.peerId);
  }

  get unsentBytes(): number {
    return (this.channels.get('main')?.queuedBytes ?? 0) + this.buffers.main.length;
  }

  /** The memory of input that has not been applied yet. */
  get inputBytes(): number {
    return [...this.channels.values()].reduce((sum, channel) => sum + channel.inputBytes, 0);
  }

  /** The memory of all input and output that the job buffers. */
  get memoryBytes(): number {
    let sum = 0;
    for (const buffer of Object.values(this.buffers)) sum += buffer.length;
    for (const channel of this.channels.values()) sum += channel.capacity + channel.queuedBytes;
    return sum;
  }

  /** Passes an event to the job. An event caused by an effect waits until the current step's effects are done. */
  step(event: JobEvent): void {
    const { events, job } = this;
    if (job.isFinished || events.push(event) > 1) return;
    for (let i = 0; i < events.length; i++) {
      this.updateStates(); // a connection may have come up
      if (this.node.engine.flushCount !== this.flushCount) this.run({ kind: 'Abort', failure: { why: 'flushed' } });
      this.run(events[i]!);
      this.updateStates();
    }
    events.length = 0;
  }

  private run(event: JobEvent): void {
    const { job } = this;
    const wasWaiting = job.awaitsReplicas;
    this.perform(job.step(event, this.facts()));
    if (wasWaiting && !job.awaitsReplicas) this.schedulePump(); // to apply the input that has waited
  }

  /** Updates `states`, and injects the faults that DEBUG has set up for them. */
  private updateStates(): void {
    const { job } = this;
    if (job.isFinished) return;
    const { phase, pendingRequest: request, spec } = job;
    const isConnected = request !== undefined && this.channels.get(request.channel)?.isUp === true;
    const progress = { phase, request, isConnected, isScanning: this.exporter?.hasBegun === true };
    const states = (this.states = job.dialect.statesOf(progress, spec.side));
    const { debug } = this.owner;
    const { failpoint } = debug;
    if (debug.stopsWhenDraining && phase === 'draining') {
      debug.stopsWhenDraining = false;
      this.node.machine.suspend?.();
    }
    if (failpoint?.side !== spec.side) return;
    const { channel } = failpoint;
    if (failpoint.state !== states[spec.side === 'source' ? 'main' : channel]) return;
    this.channels.get(channel)?.close();
    this.run({ kind: 'LinkDown', channel, wasUp: true, reason: '' });
  }

  abort(failure: Failure): void {
    this.step({ kind: 'Abort', failure });
  }

  tick(): void {
    const now = this.node.host.monotonicMs();
    // The peer is silent on some connections for a long time, which must not count towards the idle timeout.
    for (const { client } of this.channels.values()) if (client !== null) client.lastActiveAt = now;
    const client = this.job.spec.side === 'source' ? this.channels.get('main')?.client : null;
    const writeBytes = this.unsentBytes - MAX_QUEUED_BYTES - this.largestSliceBytes;
    if (client?.gone === false && !this.node.clientLimits.checkOutput(client, writeBytes))
      this.abort({ why: 'output-limit' });
    this.step({ kind: 'Check' });
    this.schedulePump();
  }

  /** Bounds the input that waits to be applied. Where possible, the source has to buffer the rest. */
  private limitInput(): void {
    const { config } = this.node;
    const main = this.channels.get('main');
    if (main === undefined || this.job.spec.side === 'source') return;
    this.owner.peakInputBytes = Math.max(this.owner.peakInputBytes, main.inputBytes);
    const limit = config.replicaFullSyncBufferLimit || config.clientOutputBufferLimit.replica.hard;
    const isFull = limit > 0 && main.inputBytes > limit;
    if (isFull && main.outbound === null) this.abort({ why: 'out-of-memory' });
    else if (main.setPaused(isFull) && isFull && !this.takesWrites)
      this.node.log(
        'notice',
        `Slots sync buffer limit has been reached (${limit} bytes). The source buffers the rest.`,
      );
  }

  /** Makes a connection that the peer has opened part of this job. */
  attach(name: Channel, channel: PeerChannel): void {
    channel.listener = this.listenerOf(name);
    this.channels.set(name, channel);
    const { client } = channel;
    if (client === null) return;
    const { side } = this.job.spec;
    client.migration = { side, flag: this.isValkey ? CLIENT_FLAGS.valkey[side] : CLIENT_FLAGS.redis.source };
    // The internal secret is not a login, and the output of a client without one is limited to a few bytes.
    if (client.user !== null) client.setUser(client.user, true);
  }

  private get isValkey(): boolean {
    return this.job.dialect.confirmsPause;
  }

  // ── facts and effects ─────────────────────────────────────────────────────

  private facts(): Facts {
    const { node, probe, peerId, job, isValkey } = this;
    const { preventsPause, failpoint } = this.owner.debug;
    const isSwitchedOff = preventsPause || (failpoint?.side === 'source' && failpoint.state === 'handoff-prep');
    const { view, role, health } = this.membership.cluster;
    const isUnsure = view.doubt !== null || mayBeReplaced(health);
    const isHeldBack = job.spec.side === 'source' ? isSwitchedOff || isUnsure : node.checks.pause !== null;
    const peerEpoch = view.table.get(peerId)?.configEpoch ?? 0;
    const { config } = node;
    const maxLagBytes = isValkey
      ? config.slotMigrationMaxFailoverReplBytes
      : config.clusterSlotMigrationHandoffMaxLagBytes;
    return {
      now: node.host.monotonicMs(),
      isPrimary: role === 'primary' && view.durable?.isServing !== false,
      handoff: this.handoffState(),
      hasStalled: hasStalled(view, node.host.monotonicMs()),
      mayBeReplaced: view.durable === null && view.isVoter(view.me) && isUnsure,
      owner: this.slotOwner(),
      isPeerGone: this.isPeerGone,
      isPeerReplaced: this.isPeerReplaced,
      isPeerKnown: this.membership.cluster.node(peerId) !== null,
      hasPeerAnswered: probe !== null && hasAnswered(view, probe, peerId),
      hasQuorumAnswered: probe !== null && hasQuorum(view, probe),
      outranksPeer: view.me.configEpoch > peerEpoch,
      isOutranked: view.me.configEpoch < peerEpoch,
      mayHandOff: !node.migration.isExecSuspended && !node.dispatcher.inCommand && !isHeldBack,
      mayFence: this.owner.mayFence(this),
      streamBytes: this.streamBytes + (job.spec.side === 'source' ? this.buffers.main.length : 0),
      unsentBytes: this.channels.get('main')?.queuedBytes ?? 0,
      unappliedBytes: this.channels.get('main')?.inputBytes ?? 0,
      replOffset: node.replication.history.offset,
      replicatedOffset: job.spec.side === 'target' ? this.replicatedOffset() : 0,
      limits: {
        maxLagBytes: maxLagBytes < 0 ? Number.POSITIVE_INFINITY : maxLagBytes,
        pauseTimeoutMs: isValkey
          ? 2 * config.clusterManualFailoverTimeout
          : config.clusterSlotMigrationWritePauseTimeout,
        drainTimeoutMs: isValkey ? Number.POSITIVE_INFINITY : config.clusterSlotMigrationSyncBufferDrainTimeout,
        timeoutMs: config.replTimeout * 1000,
      },
    };
  }

  /**
   * The replicas that the cluster knows count, not those that are connected: a replica without a link to this node can
   * still be elected. Only Valkey's replicas state their node ID, so the others are matched by their number. A tool
   * that reads the stream announces no port, and does not count. Nor does any other node of the cluster, such as a
   * replica that is still marked FAIL or has not announced its role, because it would stand in for another one.
   */
  private replicatedOffset(): number {
    const { table, me } = this.membership.cluster.view;
    const ids = table.replicasOf(me).flatMap(({ id, health }) => (health === 'failed' ? [] : [id]));
    if (ids.length === 0) return Number.POSITIVE_INFINITY;
    const { replicas } = this.node.replication;
    const others = table
      .members()
      .flatMap(({ id, address }) => (ids.includes(id) ? [] : `${address.ip}:${address.port}`));
    const offsets = [...replicas.clients]
      .flatMap((client) => (others.includes(replicas.nameOf(client)) ? [] : (client.replicaState ?? [])))
      .filter(({ stage, listeningPort }) => stage === 'online' && listeningPort !== 0)
      .filter(({ nodeId }) => nodeId === '' || ids.includes(nodeId))
      .map(({ ackedOffset }) => ackedOffset);
    return offsets.sort((a, b) => b - a)[ids.length - 1] ?? 0;
  }

  private handoffState(): Facts['handoff'] {
    const { durable } = this.membership.cluster.view;
    if (durable === null) return undefined;
    if (this.handoffId === null) return isUndecided(durable, this.job.spec.ranges) ? 'blocked' : 'undecided';
    return isHandingOff(durable, this.handoffId) ? 'undecided' : 'decided';
  }

  private requestHandoff(): void {
    const { name, side, ranges } = this.job.spec;
    this.node.replyQueue.prepare(); // our own AOF must have the keys too
    // The peer chooses the name, which may contain any byte.
    const job = (this.handoffId = sha256(Buffer.from(name, 'latin1')).slice(0, 40));
    this.membership.durable({ what: 'handoff', request: { job, side, slots: ranges } });
  }

  private slotOwner(): Facts['owner'] {
    const { slots } = this.membership.cluster;
    const { sourceId, targetId } = this.job.spec;
    if (containsSlots(slots.bitmapOf(sourceId), this.bitmap)) return 'source';
    if (containsSlots(slots.bitmapOf(targetId), this.bitmap)) return 'target';
    const owners = new Set(this.slots.map((slot) => slots.ownerOf(slot)));
    return owners.has(sourceId) && !owners.has(targetId) ? 'split' : 'other';
  }

  private perform(effects: readonly JobEffect[]): void {
    for (const effect of effects) {
      switch (effect.kind) {
        case 'Connect':
          this.connect(effect.channel);
          break;
        case 'Send':
          this.send(effect.channel, effect.args, effect.expectsReply);
          break;
        case 'SendSnapshot':
          this.beginExport();
          break;
        case 'Hold':
          if (this.hold === null) this.beginHold();
          this.hold = effect.commands;
          if (this.hold === 'all') this.owner.removeExporter(this.exporter); // nothing may follow the grant
          this.owner.holdChanged();
          break;
        case 'ExpectClaim':
          this.membership.handoff({ step: 'grant', ranges: this.job.spec.ranges });
          break;
        case 'RequestAcks':
          this.node.replication.requestAcks();
          break;
        case 'Claim':
          this.node.replyQueue.prepare(); // the AOF and the replicas get the keys before other nodes see the claim
          this.probe = this.membership.handoff({ step: 'claim', ranges: this.job.spec.ranges });
          break;
        case 'RequestHandoff':
          this.requestHandoff();
          break;
        case 'WithdrawHandoff':
          if (this.handoffId !== null) this.membership.durable({ what: 'withdrawal', job: this.handoffId });
          break;
        case 'Probe':
        case 'Fence':
          this.probe = this.membership.handoff({ step: effect.kind === 'Probe' ? 'probe' : 'fence' });
          break;
        case 'Relay':
          this.membership.handoff({ step: 'relay', targetId: this.peerId });
          break;
        case 'Finished':
          this.timer?.cancel();
          for (const channel of this.channels.values()) {
            channel.close();
            if (channel.client !== null) this.node.gone(channel.client);
          }
          this.owner.finished(this);
          break;
        default:
          effect satisfies never;
      }
    }
  }

  private beginHold(): void {
    const { name, side } = this.job.spec;
    this.heldAt = this.node.host.monotonicMs();
    if (side === 'source')
      this.node.log(
        'notice',
        `Pausing writes (remaining_repl_size is ${this.unsentBytes}) to allow slot migration ${name} to finalize failover.`,
      );
  }

  private connect(name: Channel): void {
    const { config, host, requestHandler } = this.node;
    const peer = this.membership.cluster.node(this.peerId);
    if (peer === null) return this.abort({ why: 'cannot-connect', detail: 'node not found' });
    const { ip, port, plainPort } = peer.address;
    const from = config.bindSourceAddr === '' ? {} : { from: config.bindSourceAddr };
    const isSecure = config.tlsReplication;
    const address = { host: ip, port: isSecure === config.tlsCluster ? port : plainPort, isSecure, ...from };
    const channel = new PeerChannel(config, requestHandler.bufferPool, this.listenerOf(name)).connect(host, address);
    if (this.job.spec.side === 'source') {
      const connection = new OutboundConnection(channel.outbound!, () => channel.down(''));
      channel.client = this.node.clients.adopt(connection, host.monotonicMs());
      channel.client.peerChannel = channel;
    }
    this.attach(name, channel);
  }

  private send(name: Channel, args: readonly string[], expectsReply: boolean): void {
    const channel = this.channels.get(name);
    if (channel === undefined) return;
    channel.expectsReply ||= expectsReply;
    this.buffers[name].command(args);
    this.flush(name);
  }

  private flush(name: Channel): void {
    if (this.buffers[name].length === 0) return;
    const bytes = this.buffers[name].take();
    if (name === 'main' && this.exporter !== null) this.streamBytes += bytes.length;
    this.channels.get(name)?.write(bytes);
  }

  private listenerOf(name: Channel): ChannelListener {
    return {
      onInput: () => this.pump(),
      onDown: (wasUp, reason) => {
        this.closed.set(name, { kind: 'LinkDown', channel: name, wasUp, reason });
        this.schedulePump();
      },
    };
  }

  // ── moving data ───────────────────────────────────────────────────────────

  schedulePump(): void {
    if (this.isPumpScheduled) return;
    this.isPumpScheduled = true;
    this.node.host.endOfIteration(() => {
      this.isPumpScheduled = false;
      this.pump();
    });
  }

  private retryIn(ms: number): void {
    this.timer ??= this.node.host.after(ms, () => {
      this.timer = null;
      this.pump();
    });
  }

  /** Does one time slice of work. Never runs inside a client's command. */
  private pump(): void {
    const { job, node } = this;
    if (job.isFinished) return;
    // A suspended transaction or script has changed keys that it has not propagated yet.
    if (node.migration.isExecSuspended) return this.retryIn(RETRY_MS);
    const deadline = node.host.monotonicMs() + SLICE.ms;
    for (const [name, channel] of this.channels) this.read(name, channel, deadline);
    this.limitInput();
    if (job.spec.side === 'target') this.step({ kind: 'Check' });
    if (job.isFinished || this.exporter === null) return;
    if (job.phase === 'snapshot') this.scan(this.exporter, deadline);
    this.flush('main');
    // The first step can pause the writes, and the second can grant the slots.
    for (let i = 0; i < 2 && this.awaitsDrain; i++) this.step({ kind: 'Check' });
    if (this.awaitsDrain) this.retryIn(RETRY_MS);
  }

  /** True while the source waits for its output to shrink, which no event reports. */
  private get awaitsDrain(): boolean {
    return this.job.phase === 'pausing' || (this.job.phase === 'paused' && !this.isValkey);
  }

  private beginExport(): void {
    const { engine, dumps, storage } = this.node;
    const { snapshotChannel } = this.job.dialect;
    const snapshot = this.buffers[snapshotChannel];
    // Redis also copies the function libraries.
    if (snapshotChannel === 'snapshot' && [...storage.libraries.all].length > 0)
      snapshot.command(['FUNCTION', 'RESTORE', dumps.payloadOfLibraries(storage.libraries), 'REPLACE']);
    this.exporter = new SlotExporter(engine, dumps, this.slots, snapshot, this.buffers.main);
    this.owner.addExporter(this.exporter);
    this.schedulePump();
  }

  private scan(exporter: SlotExporter, deadline: number): void {
    const { host } = this.node;
    const name = this.job.dialect.snapshotChannel;
    const queuedBytes = this.channels.get(name)?.queuedBytes ?? 0;
    const isStuck = queuedBytes > MAX_QUEUED_BYTES && queuedBytes >= this.lastUnsentBytes;
    this.lastUnsentBytes = queuedBytes;
    // A Redis target says nothing during the snapshot, so a queue that drains is the only sign that it is alive.
    if (!isStuck && name === 'snapshot') this.step({ kind: 'Progress' });
    if (this.job.isFinished) return;
    const { isEnabled } = this.throttle;
    const waitMs = isEnabled ? this.scanResumesAt - host.monotonicMs() : 0;
    if (queuedBytes > MAX_QUEUED_BYTES || waitMs > 0) return this.retryIn(Math.max(RETRY_MS, waitMs));
    do exporter.step(isEnabled);
    while (!exporter.isDone && !isEnabled && this.buffers[name].length < SLICE.bytes && host.monotonicMs() < deadline);
    if (name === 'main') this.largestSliceBytes = Math.max(this.largestSliceBytes, this.buffers[name].length);
    this.flush(name);
    const aheadMs = this.throttle.aheadMs(exporter.keys);
    this.scanResumesAt = host.monotonicMs() + aheadMs;
    this.updateStates();
    if (exporter.isDone && aheadMs === 0) this.step({ kind: 'SnapshotSent' });
    else this.schedulePump();
  }

  private read(name: Channel, channel: PeerChannel, deadline: number): void {
    const { job, node } = this;
    while (channel.inputBytes > 0 && !job.isFinished) {
      if (channel.expectsReply) {
        const line = channel.takeLine();
        if (line === null) break;
        channel.expectsReply = false;
        this.step({ kind: 'Reply', line });
      } else if (job.spec.side === 'source') this.readChunk(name, channel);
      else if (name === 'main' && job.dialect.snapshotChannel !== 'main' && !this.takesWrites) break;
      // During a pause, such as for a manual failover, the replication offset must not advance.
      else if (node.checks.pause !== null || (job.phase === 'paused' && this.owner.debug.preventsFailover))
        return this.retryIn(10 * RETRY_MS);
      else if (node.host.monotonicMs() > deadline) return this.schedulePump();
      else if (job.phase === 'draining' && this.loadThrottle.aheadMs(this.streamBytes / DELAYED_BYTES) > 0)
        return this.retryIn(10 * RETRY_MS);
      else this.readChunk(name, channel);
    }
    const down = this.closed.get(name);
    if (down === undefined) return;
    this.closed.delete(name);
    this.step(down);
  }

  /** False while the writes on a connection of their own must wait for the snapshot. */
  private get takesWrites(): boolean {
    const { phase } = this.job;
    return phase !== 'handshake' && phase !== 'snapshot' && phase !== 'replicating';
  }

  private readChunk(name: Channel, channel: PeerChannel): void {
    const { job } = this;
    const { parser } = channel;
    const isTarget = job.spec.side === 'target';
    const before = channel.inputBytes + parser.pendingBytes;
    if (isTarget) this.step({ kind: 'Progress' });
    const error = channel.parseChunk((count) => {
      for (let from = 0, k = 0; k <= count && !job.isFinished; k++) {
        if (k < count && !isSyncSlots(parser.reqs[k]!)) continue;
        if (from < k) this.apply(name, channel, from, k);
        if (k < count) this.step({ kind: 'Message', message: job.dialect.decode(argumentsOf(parser.reqs[k]!, 2)) });
        from = k + 1;
      }
      return !job.isFinished;
    });
    if (error !== null) return this.abort({ why: 'bad-command', detail: error });
    if (!isTarget || job.isFinished) return;
    if (name === 'main') this.streamBytes += before - channel.inputBytes - parser.pendingBytes;
    else if (this.takesWrites) this.schedulePump(); // the writes that arrived during the snapshot come next
    this.step({ kind: 'Check' });
  }

  private apply(name: Channel, channel: PeerChannel, from: number, to: number): void {
    if (this.job.spec.side === 'source' || this.job.isCommitted) return this.abort({ why: 'unexpected-message' });
    const importer =
      this.importers.get(name) ?? new SlotImporter(this.node, channel.client?.user ?? null, !this.isValkey);
    this.importers.set(name, importer);
    const failure = importer.apply(channel.parser.reqs, from, to);
    if (failure !== null) this.abort(failure);
  }
}

export function isSyncSlots(request: Request): boolean {
  return request.argc >= 3 && request.is(0, 'cluster') && request.is(1, 'syncslots');
}

export function argumentsOf(request: Request, from: number): string[] {
  return Array.from({ length: request.argc - from }, (_, i) => request.text(from + i));
}
