/**
 * One side of an atomic slot migration, as a state machine that does no I/O. A `Dialect` supplies the wire format.
 *
 *   source   handshake ─▶ snapshot ─▶ streaming ─▶ pausing ─▶ paused ─▶ granted ─▶ (probing) ─▶ completed
 *   target   handshake ─▶ snapshot ─▶ (replicating) ─▶ (draining) ─▶ streaming
 *                                                 ─▶ (confirming) ─▶ (paused) ─▶ claiming ───▶ completed
 *
 * A target whose snapshot has a connection of its own drains the writes that arrived in the meantime.
 *
 * The source deletes its keys when it sees the claim, so the target's replicas must have them by then. The target waits
 * for them twice: in `replicating` for the snapshot, while the source still serves the slots, and in `confirming` for
 * the last writes, while the source holds its clients.
 *
 * Until the grant, either side rolls back on any failure: the source keeps its slots, and the target deletes its copy.
 * After the grant the source cannot tell a lost grant from a lost claim. Three rules prevent two owners:
 *
 * 1. The target accepts a grant only while the connection has been live within GRANT_WINDOW_MS.
 * 2. The source holds all commands for the slots until it sees the claim, or until the window has passed and the target
 *    has answered a ping without a claim. If the cluster marks the target FAIL instead, the source takes a config epoch
 *    that outranks any claim the target may have saved.
 * 3. The target holds all commands for the slots until the source, or a majority of the primaries, has seen its claim.
 *
 * Redis and Valkey resume writes on a timer instead, which can lose writes (docs/operate/MIXED-CLUSTERS.md). Under
 * `durability quorum` the shard records decide the handoff, in place of rules 2 and 3 (gossip/durable/transfers.ts).
 */
import type { Channel, Dialect, Failure, HandshakeStep, JobSpec, Message, Outcome, Phase } from './dialect.js';

export const GRANT_WINDOW_MS = 4000;
/**
 * The source waits this long after the grant before it probes. The margin covers clocks that run at different rates.
 */
const PROBE_AFTER_MS = GRANT_WINDOW_MS + 1000;
/** Under `durability quorum`, records can complete a handoff without the link. They get this long after the grant. */
const WITHDRAW_AFTER_MS = 1000;
/** The interval of acknowledgements and of repeated probes. */
const REPEAT_MS = 1000;
/** The target's replicas have this long to acknowledge the last writes. The source holds its clients meanwhile. */
const CONFIRM_MS = 2000;

/** What the node knows at the time of a step. */
export interface Facts {
  readonly now: number;
  readonly isPrimary: boolean;
  /** Set under `durability quorum`. `blocked` means that an earlier handoff of the slots is undecided. */
  readonly handoff?: 'blocked' | 'undecided' | 'decided' | undefined;
  /** True after a stall, until this node knows that it has not been replaced. */
  readonly hasStalled: boolean;
  /** True while this node has slots that a replica may have taken over: after a restart, and in a minority. */
  readonly mayBeReplaced: boolean;
  /** The node that owns all of the job's slots. `split` means that the source still has some, and the target none. */
  readonly owner: 'source' | 'target' | 'split' | 'other';
  /** True if the peer is marked FAIL, was forgotten, or is no longer a primary. */
  readonly isPeerGone: boolean;
  /** True if the peer is gone, and one of its replicas has been promoted. Another node's report suffices. */
  readonly isPeerReplaced: boolean;
  readonly isPeerKnown: boolean;
  /** Who has answered the job's latest probe. */
  readonly hasPeerAnswered: boolean;
  readonly hasQuorumAnswered: boolean;
  /** True if this node's config epoch is higher than the peer's. */
  readonly outranksPeer: boolean;
  readonly isOutranked: boolean;
  /**
   * False while a transaction or script is partly executed. Also false on the source while a DEBUG switch holds the
   * handoff back or a replica with newer data may be replacing it, and on the target during a pause, in which one of
   * its replicas may be taking over.
   */
  readonly mayHandOff: boolean;
  /** False while a new config epoch would also take back slots that another job may have handed off. */
  readonly mayFence: boolean;
  /** The bytes of writes that the source has produced, or that the target has applied. */
  readonly streamBytes: number;
  readonly unsentBytes: number;
  /** On the target: the bytes of writes that have arrived and wait to be applied. */
  readonly unappliedBytes: number;
  /** This node's replication offset. */
  readonly replOffset: number;
  /** The offset that all replicas have acknowledged, except those marked FAIL. Infinite if there are none. */
  readonly replicatedOffset: number;
  readonly limits: Readonly<Record<'maxLagBytes' | 'pauseTimeoutMs' | 'drainTimeoutMs' | 'timeoutMs', number>>;
}

export type JobEvent =
  | { kind: 'Start'; auth: readonly string[] }
  | { kind: 'Check' } // time has passed, or the facts may have changed
  | { kind: 'Reply'; line: string } // to a request of the handshake
  | { kind: 'Attached' } // the initiator has opened its last connection to us
  | { kind: 'Message'; message: Message }
  | { kind: 'Progress' } // the target has received data, or the source's queue has shrunk
  | { kind: 'SnapshotSent' }
  | { kind: 'LinkDown'; channel: Channel; wasUp: boolean; reason: string }
  | { kind: 'Abort'; failure: Failure };

export type JobEffect =
  | { kind: 'Connect'; channel: Channel }
  | { kind: 'Send'; channel: Channel; args: readonly string[]; expectsReply: boolean }
  | { kind: 'SendSnapshot' } // yields SnapshotSent; the writes to each slot follow its keys
  | { kind: 'Hold'; commands: 'writes' | 'all' } // for the job's slots, until Finished
  | { kind: 'RequestAcks' } // from this node's replicas
  | { kind: 'ExpectClaim' | 'Claim' | 'Probe' | 'Fence' | 'Relay' } // see gossip/slot-handoff.ts
  | { kind: 'RequestHandoff' | 'WithdrawHandoff' } // from the shard's leader
  | { kind: 'Finished'; outcome: Outcome };

export class Job {
  phase: Phase = 'handshake';
  failure: Failure | null = null;
  heardAt: number;
  enteredAt: number;
  private repeatedAt: number;
  private requests: HandshakeStep[] = [];
  private readonly connected = new Set<Channel>();
  /** On the source: the target's position in the stream, if it reports one. */
  private appliedBytes: number | null = null;
  /** On the target: the position that it last reported. */
  private reportedBytes = -1;
  /** On the target: its position in the stream once it has drained the writes that arrived during the snapshot. */
  private drainedBytes = 0;
  /** On the target: the replication offset that its replicas must acknowledge, and the time that they have for it. */
  private awaited = { offset: 0, limitMs: 0 };
  /** On the target: the time of the contact before the latest one. The window of a grant begins then. */
  private previouslyHeardAt: number;
  private isLinkDown = false;
  private hasWithdrawn = false;
  /** True if the operator cancelled after the grant. That takes effect if the target turns out not to claim. */
  private isCancelWanted = false;
  /** On the source: the last effect of `fenceReplacedTarget`. */
  private earlyFence: 'Probe' | 'Fence' | null = null;
  private effects: JobEffect[] = [];

  constructor(
    readonly spec: JobSpec,
    readonly dialect: Dialect,
    now: number,
  ) {
    this.heardAt = this.previouslyHeardAt = this.enteredAt = this.repeatedAt = now;
  }

  get isFinished(): boolean {
    return this.phase === 'completed' || this.phase === 'failed' || this.phase === 'cancelled';
  }

  /** True once the slots may have changed their owner. The job can then no longer be aborted. */
  get isCommitted(): boolean {
    return this.phase === 'granted' || this.phase === 'probing' || this.phase === 'claiming';
  }

  get awaitsReplicas(): boolean {
    return this.phase === 'replicating' || this.phase === 'confirming';
  }

  /** True while the target has a grant and has not claimed the slots yet. */
  private get holdsGrant(): boolean {
    return this.phase === 'confirming' && !this.dialect.confirmsPause;
  }

  /** The request of the handshake that awaits its reply. */
  get pendingRequest(): HandshakeStep | undefined {
    return this.requests[0];
  }

  step(event: JobEvent, facts: Facts): JobEffect[] {
    this.effects = [];
    const { phase } = this;
    // Deadlines are checked first, so that a message that arrives after a long silence cannot revive the job.
    if (!this.isFinished && !this.isCommitted) this.checkPreconditions(facts);
    if (!this.isFinished) this.onEvent(event, facts);
    // A target that has just entered a phase decides in its next step, because these facts predate its effects.
    if (!this.isFinished && this.spec.side === 'source') this.advanceSource(facts);
    else if (!this.isFinished && this.phase === phase) this.advanceTarget(facts);
    return this.effects;
  }

  private checkPreconditions({ now, isPrimary, isPeerKnown, owner, limits, handoff, mayBeReplaced }: Facts): void {
    const waitedMs = this.awaited.limitMs;
    const isTarget = this.spec.side === 'target';
    const awaitsGrant = isTarget && this.phase === (this.dialect.confirmsPause ? 'paused' : 'streaming');
    // As in Redis, the source ends a task that has lost a slot. If the target closed the connection first, the source
    // would report that instead of the cause. The target goes no further than the snapshot, so it cannot claim.
    const awaitsSource = owner === 'split' && isTarget && this.phase === 'snapshot' && !this.dialect.confirmsPause;
    if (owner !== 'source' && !awaitsSource)
      this.fail({ why: isTarget && owner === 'target' ? 'assigned-to-me' : 'owner-changed' });
    else if (!isPrimary) this.fail({ why: 'demoted' });
    else if (handoff === 'blocked') this.fail({ why: 'handoff-undecided' });
    else if (!isPeerKnown) this.fail({ why: 'peer-forgotten' });
    else if (this.awaitsReplicas && now - this.enteredAt > waitedMs)
      this.fail(mayBeReplaced ? { why: 'in-minority' } : { why: 'replicas-behind', waitedMs });
    else if (awaitsGrant && now - this.heardAt > GRANT_WINDOW_MS) this.fail({ why: 'grant-timeout' });
    else if (now - this.heardAt > limits.timeoutMs) this.fail({ why: 'timeout' });
  }

  private onEvent(event: JobEvent, facts: Facts): void {
    switch (event.kind) {
      case 'Start':
        if (this.spec.side !== this.dialect.initiator) return;
        this.requests = this.dialect.handshake(this.spec, event.auth);
        return this.request(facts);
      case 'Reply':
        return this.onReply(event.line, facts);
      case 'Attached':
        return this.beginSnapshot(facts);
      case 'Message':
        this.heardAt = facts.now;
        return this.onMessage(event.message, facts);
      case 'Progress':
        this.previouslyHeardAt = this.heardAt;
        this.heardAt = facts.now;
        return;
      case 'SnapshotSent':
        this.send({ kind: 'snapshot-end' }, facts);
        return this.enter('streaming', facts);
      case 'LinkDown':
        if (event.channel === 'snapshot' && this.phase !== 'handshake' && this.phase !== 'snapshot') return;
        this.isLinkDown = true;
        if (this.isCommitted || this.holdsGrant) return; // a Redis source closes the connection after its grant
        if (event.wasUp) return this.fail({ why: 'link-lost', channel: event.channel });
        return this.fail({ why: 'cannot-connect', detail: event.reason });
      case 'Abort':
        if (!this.isCommitted) this.fail(event.failure);
        else if (event.failure.why === 'user-request') this.isCancelWanted = true;
        return;
      case 'Check':
        return;
      default:
        return event satisfies never;
    }
  }

  // ── handshake ─────────────────────────────────────────────────────────────

  private request(facts: Facts): void {
    const [next] = this.requests;
    if (next === undefined) return this.beginSnapshot(facts);
    const { channel, args } = next;
    if (!this.connected.has(channel)) this.effects.push({ kind: 'Connect', channel });
    this.connected.add(channel);
    this.effects.push({ kind: 'Send', channel, args, expectsReply: true });
  }

  private onReply(line: string, facts: Facts): void {
    const answered = this.requests.shift();
    if (answered === undefined) return this.fail({ why: 'unexpected-message' });
    if (line !== answered.expected)
      return this.fail({ why: answered.args[0] === 'AUTH' ? 'auth-refused' : 'handshake-refused', detail: line });
    this.heardAt = facts.now;
    this.request(facts);
  }

  private beginSnapshot(facts: Facts): void {
    if (this.phase !== 'handshake') return this.fail({ why: 'unexpected-message' });
    this.enter('snapshot', facts);
    if (this.spec.side === 'target') return;
    this.send({ kind: 'ack' }, facts); // a Valkey target waits for one before it accepts the snapshot
    this.effects.push({ kind: 'SendSnapshot' });
  }

  // ── messages ──────────────────────────────────────────────────────────────

  private onMessage(message: Message, facts: Facts): void {
    const { phase, dialect } = this;
    if (message.kind === 'ack' || message.kind === 'ignored') return;
    if (this.isCommitted) {
      // The grant is queued after the writes. While the target is still applying them, its window stays open.
      if (phase !== 'granted' || message.kind !== 'ready' || message.appliedBytes === this.appliedBytes) return;
      this.appliedBytes = message.appliedBytes;
      this.enteredAt = facts.now;
      return;
    }
    switch (`${this.spec.side} ${phase} ${message.kind}`) {
      case 'source streaming ready':
      case 'source pausing ready':
      case 'source paused ready':
        this.appliedBytes = message.kind === 'ready' ? message.appliedBytes : null;
        if (phase === 'streaming') this.enter('pausing', facts);
        return;
      case 'source paused request-grant':
        return this.grant(facts);
      case 'target snapshot snapshot-end':
        // Under Redis' protocol the source hears nothing during this wait, which must end before its timeout.
        return this.awaitReplicas('replicating', facts.limits.timeoutMs / 2, facts);
      case 'target streaming paused':
        if (!dialect.confirmsPause) return this.fail({ why: 'unexpected-message' });
        return this.awaitReplicas('confirming', CONFIRM_MS, facts);
      case 'target paused grant':
        return this.claim(facts);
      case 'target streaming grant': {
        if (dialect.confirmsPause) return this.fail({ why: 'unexpected-message' });
        // The claim must still fall into the grant's window (rule 1).
        const leftMs = Math.floor(this.previouslyHeardAt + GRANT_WINDOW_MS - facts.now);
        return this.awaitReplicas('confirming', Math.max(0, Math.min(CONFIRM_MS, leftMs)), facts);
      }
      default:
        return this.fail({ why: message.kind === 'unknown' ? 'unknown-message' : 'unexpected-message' });
    }
  }

  private awaitReplicas(phase: 'replicating' | 'confirming', limitMs: number, facts: Facts): void {
    // A replica that has acknowledged nothing counts as being at offset 0.
    this.awaited = { offset: Math.max(1, facts.replOffset), limitMs };
    this.enter(phase, facts);
    if (this.isReplicated(facts)) this.onReplicated(facts);
    else this.effects.push({ kind: 'RequestAcks' });
  }

  /**
   * A claim's epoch applies to all slots of the target, and would take back those of a replica that has replaced it. So
   * a target in doubt waits, at the stage in which the source still serves its clients.
   */
  private isReplicated({ replicatedOffset, mayBeReplaced }: Facts): boolean {
    return replicatedOffset >= this.awaited.offset && !(mayBeReplaced && this.phase === 'replicating');
  }

  private onReplicated(facts: Facts): void {
    if (this.holdsGrant) return this.claim(facts);
    if (this.phase === 'confirming') {
      this.send({ kind: 'request-grant' }, facts);
      return this.enter('paused', facts);
    }
    if (this.dialect.snapshotChannel === 'main') return this.enter('streaming', facts);
    // A Redis source is silent while it has no writes to send. It grants only after the acknowledgement below, so the
    // window of its grant can begin now.
    this.heardAt = facts.now;
    this.drainedBytes = facts.streamBytes + facts.unappliedBytes;
    this.enter('draining', facts);
    this.send({ kind: 'ack' }, facts);
  }

  private grant(facts: Facts): void {
    this.effects.push({ kind: 'Hold', commands: 'all' }, { kind: 'ExpectClaim' });
    this.send({ kind: 'grant' }, facts);
    if (facts.handoff !== undefined) this.effects.push({ kind: 'RequestHandoff' });
    this.enter('granted', facts);
  }

  private claim(facts: Facts): void {
    // A promoted replica has deleted its copy, and the claim's epoch could overrule its election.
    if (facts.hasStalled) return this.fail({ why: 'stalled' });
    this.effects.push({ kind: 'Hold', commands: 'all' }, { kind: facts.handoff ? 'RequestHandoff' : 'Claim' });
    this.enter('claiming', facts);
  }

  // ── decisions that depend on time and on the cluster ──────────────────────

  private advanceSource(facts: Facts): void {
    const { now, limits } = facts;
    if (this.isCommitted) return this.resolveGrant(facts);
    const waitedMs = now - this.enteredAt;
    if (this.phase === 'paused' && waitedMs >= limits.pauseTimeoutMs) return this.fail({ why: 'pause-timeout' });
    if (this.phase === 'pausing' && waitedMs > limits.drainTimeoutMs) return this.fail({ why: 'drain-timeout' });
    if (this.phase === 'paused' && !this.dialect.confirmsPause && facts.unsentBytes === 0) return this.grant(facts);
    if (this.phase !== 'handshake' && this.isRepeatDue(now)) this.send({ kind: 'ack' }, facts);
    if (this.phase !== 'pausing' || !facts.mayHandOff) return;
    const lagBytes = this.appliedBytes === null ? facts.unsentBytes : facts.streamBytes - this.appliedBytes;
    if (lagBytes > limits.maxLagBytes) return;
    this.effects.push({ kind: 'Hold', commands: 'writes' });
    this.send({ kind: 'paused' }, facts);
    this.enter('paused', facts);
  }

  private awaitRecords({ handoff, isPrimary, owner }: Facts): void {
    if (!isPrimary) return this.fail({ why: 'demoted' });
    if (handoff !== 'decided') return;
    const isSource = this.spec.side === 'source';
    if (isSource ? owner !== 'source' : owner === 'target') this.finish('completed', null);
    else this.fail({ why: isSource ? 'not-claimed' : 'handoff-cancelled' });
  }

  private resolveGrant(facts: Facts): void {
    const { now, owner, limits } = facts;
    if (facts.handoff === 'undecided' && this.isLinkDown && now - this.enteredAt >= WITHDRAW_AFTER_MS) {
      if (!this.hasWithdrawn) this.effects.push({ kind: 'WithdrawHandoff' });
      this.hasWithdrawn = true;
    }
    if (facts.handoff !== undefined) return this.awaitRecords(facts);
    if (owner === 'target') {
      this.effects.push({ kind: 'Relay' });
      return this.finish('completed', null);
    }
    if (owner !== 'source' || !facts.isPrimary) return this.fail({ why: 'owner-changed' });
    if (facts.isPeerReplaced && this.fenceReplacedTarget(facts)) return;
    if (this.phase === 'granted') {
      const waitMs = this.isLinkDown ? PROBE_AFTER_MS : Math.max(PROBE_AFTER_MS, limits.pauseTimeoutMs);
      if (now - this.enteredAt < waitMs) return;
      this.effects.push({ kind: 'Probe' });
      return this.enter('probing', facts);
    }
    const failure: Failure = { why: this.isCancelWanted ? 'user-request' : 'not-claimed' };
    if (facts.hasPeerAnswered && !facts.isPeerGone) return this.fail(failure);
    // The answers of a majority would have included an UPDATE if the target's claim had reached a majority.
    if (!facts.isPeerGone || !facts.hasQuorumAnswered || !facts.mayFence || now - this.enteredAt < REPEAT_MS) return;
    this.effects.push({ kind: 'Fence' });
    this.fail(failure);
  }

  /**
   * A replica that is promoted without the claim deletes its copy, and the target may return with the claim but without
   * its data. So the source fences early. It keeps holding the slots, because the grant's window may still be open.
   * Returns true if it has emitted an effect, which outdates the facts.
   */
  private fenceReplacedTarget({ hasQuorumAnswered, mayFence }: Facts): boolean {
    if (this.earlyFence === null) this.earlyFence = 'Probe';
    else if (this.earlyFence === 'Probe' && hasQuorumAnswered && mayFence) this.earlyFence = 'Fence';
    else return false;
    this.effects.push({ kind: this.earlyFence });
    return true;
  }

  private advanceTarget(facts: Facts): void {
    if (this.phase === 'claiming') return this.resolveClaim(facts);
    if (this.phase === 'handshake') return;
    const isDue = this.isRepeatDue(facts.now);
    if (isDue) this.send({ kind: 'ack' }, facts);
    const mayGoOn = this.awaitsReplicas && (facts.mayHandOff || !this.holdsGrant);
    if (mayGoOn && this.isReplicated(facts)) return this.onReplicated(facts);
    if (this.awaitsReplicas && isDue) this.effects.push({ kind: 'RequestAcks' });
    if (this.phase === 'draining' && (facts.unappliedBytes === 0 || facts.streamBytes >= this.drainedBytes))
      this.enter('streaming', facts);
    if (this.phase !== 'streaming') return;
    // Valkey's request is sent once. Redis' is also the acknowledgement, and is repeated with each new position.
    const isNews = !this.dialect.confirmsPause && (isDue || facts.streamBytes !== this.reportedBytes);
    if (this.reportedBytes >= 0 && !isNews) return;
    this.reportedBytes = facts.streamBytes;
    this.send({ kind: 'ready', appliedBytes: facts.streamBytes }, facts);
  }

  private resolveClaim(facts: Facts): void {
    if (facts.handoff !== undefined) return this.awaitRecords(facts);
    if (facts.owner !== 'target') return this.fail({ why: 'claim-lost' });
    const isLate = facts.now - this.enteredAt >= REPEAT_MS;
    const isSeen = facts.hasPeerAnswered || (isLate && facts.hasQuorumAnswered);
    // A source that has taken a higher epoch since would have won the slots back if it still claimed them.
    const hasLetGo = facts.isOutranked && isLate && facts.hasPeerAnswered && facts.hasQuorumAnswered;
    if (hasLetGo || (isSeen && (facts.outranksPeer || facts.isPeerGone))) this.finish('completed', null);
    // With equal config epochs the source has ignored the claim. Ask again until the collision is resolved.
    else if (facts.hasPeerAnswered && !facts.isOutranked) this.effects.push({ kind: 'Probe' });
  }

  // ── helpers ───────────────────────────────────────────────────────────────

  private isRepeatDue(now: number): boolean {
    if (now - this.repeatedAt < REPEAT_MS) return false;
    this.repeatedAt = now;
    return true;
  }

  private send(message: Message, { streamBytes }: Facts): void {
    const args = this.dialect.encode(message, this.phase, streamBytes);
    const channel = message.kind === 'snapshot-end' ? this.dialect.snapshotChannel : 'main';
    if (args !== null) this.effects.push({ kind: 'Send', channel, args, expectsReply: false });
  }

  private enter(phase: Phase, { now }: Facts): void {
    this.phase = phase;
    this.enteredAt = now;
  }

  private fail(failure: Failure): void {
    this.finish(this.dialect.cancels(failure, this.spec.side) ? 'cancelled' : 'failed', failure);
  }

  private finish(outcome: Outcome, failure: Failure | null): void {
    this.phase = outcome;
    this.failure = failure;
    this.effects.push({ kind: 'Finished', outcome });
  }
}
