/**
 * The decisions of `copy --follow` and `--cutover`, as a state machine without I/O. Any failure ends a session, and the
 * next one starts from the state, exactly as after a crash of this process.
 *
 *   connect ─▶ count losses ─▶ open feeds ─▶ copy ─▶ round ─▶ round … ─▶ stop, or a cutover (cutover.ts)
 *              after a restart
 *
 *   round: take changes ─▶ apply ─▶ survey ─▶ wait for replicas ─▶ save ─▶ acknowledge
 *
 * Invariants:
 *   F1  The target has every change up to the saved checkpoints, unless it has lost writes since `state.written`.
 *   F2  Every value in the target was read at or before `state.read`. That is saved before the value is written, so a
 *       source that loses the write is noticed even if this process dies in between.
 *   F3  If either side has lost writes, the checkpoints are dropped and the keys are copied again.
 *   F4  A source that has restarted without most of its keys is not mirrored, unless the user accepts the loss.
 *   F5  A key leaves the ledger only after the target's replicas have its deletion.
 *   F6  The source never sees an acknowledgement of its exact offset, except while it shuts down.
 *   F7  After a verified cutover, a target that may have new writes is left alone, unless the user accepts their loss.
 *   F8  A cutover is saved before its verdict, and its timers before they start. If it fails, both are undone.
 *   F9  A slot that has changed its shard stays marked in the state until its keys have been copied again.
 */
import { AuditSchedule, type AuditScope, describeSilentSource } from './audit.js';
import { Cutover, type Next } from './cutover.js';
import type { FollowState } from './follow-state.js';
import {
  acknowledgedOffset,
  continues,
  describeTargetLoss,
  hasKeptAll,
  hasLostHistory,
  type NodeStatus,
  type TargetLoss,
  targetLossOf,
  wasEmptied,
} from './lineage.js';
import { describeStale } from './plan.js';
import {
  type Applied,
  type Effect,
  type Event,
  giveUp,
  interrupt,
  type Losses,
  type Outcome,
  type Status,
  type Survey,
  type TakenChanges,
} from './protocol.js';
import { markMoves, movedSlotsOf, renumberOwners } from './slot-owners.js';

export interface FollowerSettings {
  /** For a cutover: the time for which the source stays paused after the verification. Otherwise null. */
  readonly holdMs: number | null;
  /** Goes on where F4 or F7 would stop. */
  readonly acceptsLoss: boolean;
}

const IDLE_MS = 20;
const RETRY_DELAY_MS = { first: 100, most: 2000 };
const THOROUGH_EVERY_MS = 1000;
/** A stream that is behind its primary and delivers nothing for this long has been cut off. */
const STREAM_SILENCE_MS = 30_000;
/** DUMP blocks the source, so after large dumps the follower rests for this multiple of their time. */
const REST_FACTOR = 4;
/** An audit of moved slots scans both sides, so it waits for a lull in a resharding, and rests after a long scan. */
const SLOT_AUDIT = { lullMs: 5000, restFactor: 10 };
/** A cutover starts once a round is this short, or once this many rounds in a row have not become shorter. */
const CAUGHT_UP = { roundMs: 1000, roundsWithoutGain: 3 };
/** After a stop request, the follower tries for this long to reach the source's position. */
const STOP_TIMEOUT_MS = 10_000;

const SOURCE_LOSS = 'The source may have lost writes in a failover or a restart.';
const TIMER_LOSS = 'The timers of TEMPORARY indexes may have deleted keys in the target.';
const WRITTEN_SINCE_CUTOVER =
  'A cutover of this copy has been verified, and the target may have been written to since. Copying again would ' +
  'overwrite those writes, so the target is unchanged. Add --accept-loss if the clients still use the source.';
const REPEATED_SYNC =
  'The stream was lost again before the copy had caught up. A source drops a replica that falls behind by more than ' +
  'client-output-buffer-limit replica, and can resume one only within repl-backlog-size. Raise them, or the --rate.';

/** A request to apply everything that the source has at its next survey. */
interface Goal {
  /** Null until that survey. */
  offsets: readonly number[] | null;
  hadChanges: boolean;
}

interface Round {
  readonly startedAt: number;
  readonly taken: TakenChanges;
  /** True if the round began after the survey of the goal, and its changes reach that far. */
  readonly reachesGoal: boolean;
  auditsSlots: boolean;
  applied: Applied | null;
}

/** What is forgotten when a connection is lost. */
class Session {
  /** True if no earlier session can have written to the target. */
  isFirst = true;
  isFollowing = false;
  audits: AuditSchedule | null = null;
  round: Round | null = null;
  goal: Goal | null = null;
  cutover: Cutover | null = null;
  /** While the state has a cutover that awaits its verdict: the value of `heldUntil` before it. Otherwise null. */
  earlierHeldUntil: number | null = null;
  thoroughAt = Number.NEGATIVE_INFINITY;
  /** The earliest time for an audit of moved slots, unless there is a goal. */
  slotAuditAt = Number.NEGATIVE_INFINITY;
  /** True while the target's replicas may lack a write. */
  isUnconfirmed = true;
  /** For each stream: the bytes that it had delivered when it last made progress or was level, and that time. */
  readonly heard: { bytes: number; at: number }[] = [];
  shortestRoundMs = Number.POSITIVE_INFINITY;
  roundsWithoutGain = 0;
  /** The number of other writers' keys that was last reported. */
  keptKeys = 0;

  constructor(public survey: Survey) {}
}

export class Follower {
  private current: Session | null = null;
  private retry = { delayMs: RETRY_DELAY_MS.first, reason: '' };
  private stopRequestedAt: number | null = null;
  /** The sessions in a row that needed a snapshot without any loss, and have not caught up with the stream. */
  private unfinishedSyncs = 0;

  /** The machine changes `state`, and the effect `save` stores it. */
  constructor(
    readonly state: FollowState,
    private readonly settings: FollowerSettings,
  ) {}

  step(event: Event, now: number): readonly Effect[] {
    switch (event.kind) {
      case 'start':
      case 'woke':
        if (this.current !== null) return [{ kind: 'take-changes' }];
        return this.stopRequestedAt === null ? [{ kind: 'connect' }] : this.finish('stopped-early');
      case 'connected':
        return this.onConnected(event.survey);
      case 'losses-counted':
        return this.onLossesCounted(event.losses);
      case 'streams-opened':
        return this.beginCopy(event.hasSnapshot);
      case 'subscribed':
        this.session.audits = new AuditSchedule(event.activity, now);
        return this.beginCopy(null);
      case 'flushed':
        this.state.needsFlush = false;
        return [{ kind: 'save' }, { kind: 'copy' }];
      case 'copied':
        this.session.isFollowing = true;
        if (this.state.ledger === 'missing') this.state.ledger = 'partial';
        return [{ kind: 'take-changes' }];
      case 'changes-taken':
        return this.onChangesTaken(event, now);
      case 'keys-read':
        if (!hasKeptAll(this.state.read, event.source)) return this.startOver(interrupt(SOURCE_LOSS));
        this.state.read = event.source;
        return [{ kind: 'save' }];
      case 'target-lost':
        return this.onTargetLoss(event.loss);
      case 'applied':
        return this.onApplied(event, now);
      case 'surveyed':
        return this.onSurveyed(event.survey, now);
      case 'replicas-waited':
        this.session.isUnconfirmed = !event.isConfirmed;
        return this.endRound(now);
      case 'fence-inspected':
        return this.proceed(this.cutover.onInspected(event.nodes, now), now);
      case 'paused':
        return this.proceed(this.current?.cutover?.onPaused(event.effect, now) ?? [], now);
      case 'target-checked':
        return this.onTargetChecked(event.target, now);
      case 'lease-due':
        return this.current?.cutover?.onLeaseDue(now) ?? [];
      case 'compared':
        return event.isEqual ? this.onEqual(event.timedLabels, now) : this.finish('different');
      case 'timers-started':
        return this.proceed(this.cutover.onTimersStarted(), now);
      case 'stop':
        return this.onStop(now);
      case 'failed':
        return this.onFailed(event.reason, event.isTransient);
      default:
        return event satisfies never;
    }
  }

  private get session(): Session {
    if (this.current === null) throw new Error('the follower has no session');
    return this.current;
  }

  private get round(): Round {
    return this.session.round as Round;
  }

  private get cutover(): Cutover {
    return this.session.cutover as Cutover;
  }

  // ── the start of a session ────────────────────────────────────────────────

  private onConnected(survey: Survey): readonly Effect[] {
    this.current = new Session(survey);
    const isUnwritten = (mark: string): boolean => survey.target.some(({ writeMark }) => writeMark === mark);
    if (!this.settings.acceptsLoss && !this.state.verifiedMarks.every(isUnwritten))
      return [giveUp(WRITTEN_SINCE_CUTOVER)];
    this.state.verifiedMarks = [];
    const isSuspect = !this.settings.acceptsLoss && hasLostHistory(this.state.read, survey.source);
    return [status({ phase: 'copying' }), ...(isSuspect ? [{ kind: 'count-losses' } as const] : this.openFeeds())];
  }

  /** The state has not been changed yet, so the next run stops here too. */
  private onLossesCounted(losses: readonly Losses[]): readonly Effect[] {
    const emptied = losses.find(({ copied, lost }) => lost > copied / 2);
    if (emptied === undefined) return this.openFeeds();
    const { address, copied, lost } = emptied;
    return [
      giveUp(
        `The source seems to have restarted without its data: ${address} lacks ${lost} of the ${copied} ` +
          `${copied === 1 ? 'key' : 'keys'} that the target has from it. The target is unchanged. Restore the ` +
          'source and run the same command again, or add --accept-loss to delete these keys in the target too.',
      ),
    ];
  }

  private openFeeds(): readonly Effect[] {
    const { state } = this;
    const { source, target, sourceNodes, targetNodes, slotOwners } = this.session.survey;
    const targetLoss = targetLossOf(state.written, target);
    const losses = [
      ...(hasKeptAll(state.read, source) ? [] : [SOURCE_LOSS]),
      ...(targetLoss === null ? [] : [describeTargetLoss(targetLoss)]),
      ...(targetLoss === null && wasEmptied(state.written, target) ? ['The target has been emptied.'] : []),
      ...(state.definitions.some(({ isTimed }) => isTimed) ? [TIMER_LOSS] : []),
    ];
    if (losses.length > 0) {
      state.checkpoints = [];
      this.unfinishedSyncs = 0;
    }
    // The lost writes may include deletions of keys that have left the ledger.
    if (!hasKeptAll(state.written, target) && state.ledger === 'complete') state.ledger = 'partial';
    this.session.isFirst = state.read.length === 0 || state.needsFlush;
    state.slotOwners = markMoves(renumberOwners(state.slotOwners, state.read, source), slotOwners);
    Object.assign(state, { read: source, written: target, sourceNodes, targetNodes });
    return [...losses.map(note), { kind: 'open-feeds', from: source.map((node) => this.checkpointOf(node)) }];
  }

  private checkpointOf(node: NodeStatus): FollowState['checkpoints'][number] | undefined {
    return this.state.checkpoints.find(({ replid, offset }) => continues(node, replid, offset));
  }

  /** `hasSnapshot` is null without PSYNC. The source has now been opened in every way that the copy needs. */
  private beginCopy(hasSnapshot: readonly boolean[] | null): readonly Effect[] {
    const { state } = this;
    const { isFirst } = this.session;
    const effects: Effect[] = [];
    if (hasSnapshot === null || hasSnapshot.includes(true)) {
      // A snapshot does not name the keys that were deleted before it.
      state.needsPruning = !isFirst;
      state.checkpoints = state.checkpoints.filter((checkpoint) =>
        this.session.survey.source.some(
          (node, i) => hasSnapshot?.[i] === false && this.checkpointOf(node) === checkpoint,
        ),
      );
      if (!isFirst) effects.push(note('Copying from a new snapshot, because the stream cannot be resumed.'));
      if (hasSnapshot !== null && ++this.unfinishedSyncs === 2) effects.push(note(REPEATED_SYNC));
    }
    if (hasSnapshot?.includes(false) !== true) state.slotOwners = this.session.survey.slotOwners;
    state.needsPruning ||= state.ledger === 'missing';
    effects.push({ kind: 'save' });
    if (state.ledger === 'missing') effects.push({ kind: 'adopt-keys' });
    return [...effects, { kind: state.needsFlush ? 'flush-target' : 'copy' }];
  }

  // ── rounds ────────────────────────────────────────────────────────────────

  private onChangesTaken(taken: TakenChanges, now: number): readonly Effect[] {
    const { session, state } = this;
    if (this.stopRequestedAt !== null) session.goal ??= { offsets: null, hadChanges: false };
    const offsets = session.goal?.offsets ?? null;
    const reachesGoal = offsets !== null && taken.checkpoints.every(({ offset }, i) => offset >= (offsets[i] ?? 0));
    session.round = { startedAt: now, taken, reachesGoal, auditsSlots: false, applied: null };
    if (taken.hasSwap) return this.startOver(interrupt('The source has swapped databases.'));
    const audits = new Set<AuditScope>(session.audits?.take(now, offsets !== null));
    if (taken.hasFlush || state.needsPruning) audits.add('deleted');
    const movedSlots = offsets !== null || now >= session.slotAuditAt ? movedSlotsOf(state.slotOwners) : [];
    session.round.auditsSlots = movedSlots.length > 0;
    if (taken.hasChanges || audits.size + movedSlots.length > 0)
      return [{ kind: 'apply', audits: [...audits], movedSlots }];
    const hasMoved = JSON.stringify(taken.checkpoints) !== JSON.stringify(state.checkpoints);
    const isDue = session.goal !== null || now - session.thoroughAt >= THOROUGH_EVERY_MS;
    return hasMoved || isDue ? [this.survey(now)] : [{ kind: 'sleep', ms: IDLE_MS }];
  }

  private onApplied(applied: Applied, now: number): readonly Effect[] {
    const { session, round } = this;
    round.applied = applied;
    session.isUnconfirmed = true;
    if (applied.auditMs > 0) session.audits?.finished(now, applied.auditMs);
    if (round.auditsSlots) session.slotAuditAt = now + SLOT_AUDIT.restFactor * applied.auditMs;
    if (session.goal !== null) session.goal.hadChanges ||= round.taken.hasChanges || applied.repaired > 0;
    return [...this.reportKeptKeys(applied.keptKeys), this.survey(now)];
  }

  private reportKeptKeys(count: number | null): readonly Effect[] {
    const { state, session } = this;
    if (count === 0) state.ledger = 'complete';
    if (count === null || count === 0 || count === session.keptKeys) return [];
    session.keptKeys = count;
    const keys = `${count} ${count === 1 ? 'key' : 'keys'} of the target`;
    if (state.ledger === 'complete') return [note(`Kept ${keys} that this copy has not written.`)];
    const text = `${keys} may have been deleted at the source. They are kept, because it is not known who wrote them`;
    return [{ kind: 'problem', text: `${text}; "compare" lists them` }];
  }

  private survey(now: number): Effect {
    const { session } = this;
    const hasSuspects = (this.round.applied?.differing.length ?? 0) > 0;
    const isThorough = hasSuspects || session.goal !== null || now - session.thoroughAt >= THOROUGH_EVERY_MS;
    if (isThorough) session.thoroughAt = now;
    return { kind: 'survey', isThorough };
  }

  /** The checkpoints are dropped at once, because the evidence may be gone with its node by the next session. */
  private startOver(failure: Effect): readonly Effect[] {
    this.state.checkpoints = [];
    this.unfinishedSyncs = 0;
    return [{ kind: 'save' }, failure];
  }

  private onTargetLoss(loss: TargetLoss): readonly Effect[] {
    return this.startOver((loss.why === 'evicted' ? giveUp : interrupt)(describeTargetLoss(loss)));
  }

  private onSurveyed(survey: Survey, now: number): readonly Effect[] {
    const { session, state, round } = this;
    const { source, target, sourceNodes, targetNodes, activity } = survey;
    if (!hasKeptAll(state.read, source)) return this.startOver(interrupt(SOURCE_LOSS));
    const loss = targetLossOf(state.written, target);
    if (loss !== null) return this.onTargetLoss(loss);
    if (survey.hasNewPrimaries) return [interrupt('The primaries have changed.')];
    const stale = source.find(({ isStale }) => isStale);
    if (stale !== undefined) return [interrupt(describeStale(stale))];
    const cutOff = source.find((node, i) => this.isCutOff(node, i, now));
    if (cutOff !== undefined) return [interrupt(`${cutOff.address}: the replication stream has stopped`)];
    if (activity !== null) session.audits?.observe(activity);
    const silent = session.audits?.silentNodeAmong(round.applied?.differing ?? []) ?? null;
    if (silent !== null) return [giveUp(describeSilentSource(silent))];
    this.noteSlotOwners(survey, now);
    session.survey = survey;
    Object.assign(state, { read: source, written: target, sourceNodes, targetNodes });
    if (session.goal !== null) session.goal.offsets ??= source.map(({ offset }) => offset);
    return session.isUnconfirmed ? [{ kind: 'wait-for-replicas' }] : this.endRound(now);
  }

  /** An audit counts only for the owners that were known before it, because a slot may have moved again meanwhile. */
  private noteSlotOwners({ slotOwners }: Survey, now: number): void {
    const { session, state } = this;
    const before = session.survey.slotOwners;
    state.slotOwners = markMoves(this.round.auditsSlots ? before : state.slotOwners, slotOwners);
    if (String(before) !== String(slotOwners))
      session.slotAuditAt = Math.max(session.slotAuditAt, now + SLOT_AUDIT.lullMs);
  }

  private isCutOff({ offset }: NodeStatus, i: number, now: number): boolean {
    const { heard } = this.session;
    const { checkpoints, receivedBytes } = this.round.taken;
    const bytes = receivedBytes[i] ?? 0;
    if (heard[i]?.bytes !== bytes || offset <= (checkpoints[i]?.offset ?? offset)) heard[i] = { bytes, at: now };
    // The time is that of the take: a long `apply` says nothing about the stream.
    return this.round.startedAt - (heard[i]?.at ?? now) > STREAM_SILENCE_MS;
  }

  /** The checkpoints advance even if the target's replicas are late, because `state.written` reveals a loss (F1). */
  private endRound(now: number): readonly Effect[] {
    const { session, state } = this;
    const { checkpoints } = this.round.taken;
    const { source } = session.survey;
    state.checkpoints = checkpoints;
    state.needsPruning = false;
    this.retry = { delayMs: RETRY_DELAY_MS.first, reason: '' };
    const lagBytes = checkpoints.reduce(
      (sum, { offset }, i) => sum + Math.max(0, (source[i]?.offset ?? 0) - offset),
      0,
    );
    if (lagBytes === 0 || now - this.round.startedAt < CAUGHT_UP.roundMs) this.unfinishedSyncs = 0;
    const offsets = checkpoints.map(({ offset }, i) => acknowledgedOffset(offset, source[i]?.isShuttingDown === true));
    const nodes = session.audits?.unconfirmed ?? [];
    const following: Status =
      nodes.length > 0
        ? { phase: 'unconfirmed', nodes }
        : { phase: 'following', lagBytes: session.audits === null ? lagBytes : null };
    return [
      ...(session.isUnconfirmed ? [] : [{ kind: 'forget-deleted' } as const]),
      { kind: 'save' },
      { kind: 'acknowledge', offsets },
      ...(session.cutover === null ? [status(following)] : []),
      ...this.afterRound(now),
    ];
  }

  private afterRound(now: number): readonly Effect[] {
    const { session, round, stopRequestedAt } = this;
    const { goal, cutover } = session;
    if (goal !== null && round.reachesGoal && !session.isUnconfirmed) {
      session.goal = null;
      return cutover === null ? this.finish('stopped') : this.proceed(cutover.onCaughtUp(goal.hadChanges, now), now);
    }
    if (stopRequestedAt !== null && now - stopRequestedAt > STOP_TIMEOUT_MS) return this.finish('stopped-early');
    const { holdMs } = this.settings;
    if (holdMs !== null && cutover === null && stopRequestedAt === null && this.hasCaughtUp(now - round.startedAt)) {
      session.cutover = new Cutover(holdMs);
      return [{ kind: 'inspect-fence' }];
    }
    const restMs = goal === null ? REST_FACTOR * (round.applied?.dumpMs ?? 0) : 0;
    if (round.applied !== null && restMs === 0) return [{ kind: 'take-changes' }];
    return [{ kind: 'sleep', ms: round.applied === null && goal === null ? IDLE_MS : Math.max(1, restMs) }];
  }

  /** The pause lasts about one round plus the comparison. Waiting helps only while rounds get shorter. */
  private hasCaughtUp(roundMs: number): boolean {
    const { session } = this;
    session.roundsWithoutGain = roundMs < 0.9 * session.shortestRoundMs ? 0 : session.roundsWithoutGain + 1;
    session.shortestRoundMs = Math.min(session.shortestRoundMs, roundMs);
    return roundMs < CAUGHT_UP.roundMs || session.roundsWithoutGain >= CAUGHT_UP.roundsWithoutGain;
  }

  // ── the end of a session ──────────────────────────────────────────────────

  private onEqual(timedLabels: readonly string[], now: number): readonly Effect[] {
    const { session, state } = this;
    session.isUnconfirmed = true; // the comparison copies read counters, and the timers are writes too
    state.definitions = state.definitions.map((one) =>
      timedLabels.includes(one.label) ? { ...one, isTimed: true } : one,
    );
    return this.proceed(this.cutover.onEqual(timedLabels.length > 0, now), now);
  }

  private onTargetChecked(target: readonly NodeStatus[], now: number): readonly Effect[] {
    const loss = targetLossOf(this.state.written, target);
    return loss === null ? this.proceed(this.cutover.onTargetKept(now), now) : this.onTargetLoss(loss);
  }

  private proceed(next: Next, now: number): readonly Effect[] {
    if (next === 'held') return this.onHeld(now);
    if (next === 'verified') {
      const holdLeftMs = this.cutover.holdLeftMs(now);
      this.current = null;
      return [{ kind: 'disconnect' }, { kind: 'finish', outcome: 'verified', holdLeftMs }];
    }
    if (next !== 'catch-up') return next;
    this.session.goal = { offsets: null, hadChanges: false };
    return [...this.cutover.renewals, { kind: 'take-changes' }];
  }

  /** A save can take any time, so it precedes the last check (C4). */
  private onHeld(now: number): readonly Effect[] {
    const { session, state } = this;
    // The survey is later than the start of its round, so this time is not too early.
    const wallMs = session.survey.wallMs + Math.ceil(now - this.round.startedAt);
    session.earlierHeldUntil = state.heldUntil;
    state.heldUntil = Math.max(state.heldUntil, wallMs + (this.settings.holdMs ?? 0));
    state.verifiedMarks = session.survey.target.map(({ writeMark }) => writeMark ?? '');
    return [{ kind: 'save' }, { kind: 'check-target' }];
  }

  /** Between rounds, the follower first catches up. Anything else is abandoned. */
  private onStop(now: number): readonly Effect[] {
    this.stopRequestedAt ??= now;
    const isBetweenRounds = this.current?.isFollowing && this.current.cutover === null;
    return isBetweenRounds ? [{ kind: 'wake' }] : [{ kind: 'abandon' }, { kind: 'wake' }];
  }

  private onFailed(reason: string, isTransient: boolean): readonly Effect[] {
    if (this.stopRequestedAt !== null && isTransient) return this.finish('stopped-early');
    // Before the first contact, an unreachable server is more likely a wrong address than an outage.
    if (!isTransient || this.state.read.length === 0) return this.finish('failed');
    const { delayMs, reason: previous } = this.retry;
    this.retry = { delayMs: Math.min(2 * delayMs, RETRY_DELAY_MS.most), reason };
    return [
      ...this.endSession(),
      ...(reason === previous ? [] : [note(`${reason.replace(/\.$/, '')}. Reconnecting.`)]),
      status({ phase: 'connecting' }),
      { kind: 'sleep', ms: delayMs },
    ];
  }

  private finish(outcome: Outcome): readonly Effect[] {
    return [...this.endSession(), { kind: 'finish', outcome }];
  }

  /** Ends a session without a verified cutover. The save is last, because the effects after a failure are skipped. */
  private endSession(): readonly Effect[] {
    const session = this.current;
    this.current = null;
    const heldUntil = session?.earlierHeldUntil ?? null;
    if (heldUntil !== null) Object.assign(this.state, { heldUntil, verifiedMarks: [] });
    // CLIENT UNPAUSE would also end the hold of a verified cutover, whose clients may have switched already.
    const mustUnpause = session?.cutover?.hasPaused && session.survey.wallMs >= this.state.heldUntil;
    return [
      ...(mustUnpause ? [{ kind: 'unpause' } as const] : []),
      { kind: 'disconnect' },
      ...(session?.cutover?.hasTimers ? [{ kind: 'stop-timers' } as const] : []),
      ...(heldUntil === null ? [] : [{ kind: 'save' } as const]),
    ];
  }
}

function note(text: string): Effect {
  return { kind: 'note', text };
}

function status(status: Status): Effect {
  return { kind: 'status', status };
}
