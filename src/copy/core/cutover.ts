/**
 * One attempt at a cutover, as a part of the follower's state machine.
 *
 *   inspecting ─▶ pausing ─▶ draining ─▶ fencing ───────────────▶ comparing ─▶ different
 *                 primaries   rounds     replicas                   │
 *                                                                   ▼
 *   verified ◀─ closing ◀─ holding ◀─ rechecking ◀─ confirming ◀─ timing
 *                                                     rounds
 *
 * Invariants:
 *   C1  Nothing is paused unless the pause can stop all writes (fence.ts).
 *   C2  Until `holding`, the pause is a short lease, so the source recovers by itself if this process dies.
 *   C3  `verified` means that the lease never lapsed, that no change arrived after the drain, and that the same nodes
 *       in the same roles have accepted the hold.
 *   C4  The last question goes to the target, so that it cannot lose keys unnoticed while the source answers slowly.
 *       Nothing is awaited after its answer, because this process could be suspended there while the hold runs out.
 *   C5  A timer of a TEMPORARY index outlasts the hold, so the target deletes no document earlier than the source.
 *
 * The stage `timing` starts those timers, if there are any. It precedes the hold, because an index can take long to
 * build. It precedes the last rounds, which wait until the target's replicas have the new indexes too.
 *
 * Replicas are paused after the drain, because a paused replica stops applying its primary's writes.
 */
import { decideFence, describeFenceRefusal, type FenceNode } from './fence.js';
import { type Effect, giveUp, interrupt } from './protocol.js';

export const LEASE_MS = 10_000;
const RENEWAL_MS = LEASE_MS / 10;
/** The part of the hold that may pass before the verdict. The rest is for switching the clients. */
const CLOSING_MS = LEASE_MS / 2;

const SLOW_TIMERS =
  'The target has taken longer than --hold to start the timers of its TEMPORARY indexes, which could then expire too ' +
  'early. Raise --hold.';

type Stage =
  | 'inspecting'
  | 'pausing'
  | 'draining'
  | 'fencing'
  | 'comparing'
  | 'timing'
  | 'confirming'
  | 'rechecking'
  | 'holding'
  | 'closing';

/**
 * On `catch-up`, the follower runs rounds until the target has everything that the source has now, and then calls
 * `onCaughtUp`. On `held`, it saves the cutover in its state, checks the target and calls `onTargetKept`.
 */
export type Next = readonly Effect[] | 'catch-up' | 'held' | 'verified';

export class Cutover {
  private stage: Stage = 'inspecting';
  private nodes = '';
  /** The time until which every paused node is known to stay paused. Null before the first pause. */
  private leaseEndsAt: number | null = null;
  private hasLapsed = false;
  private heldAt = 0;
  /** The time before which no timer was started. Null if there are none. */
  private timedAt: number | null = null;

  constructor(private readonly holdMs: number) {}

  /** True if some node may be paused. */
  get hasPaused(): boolean {
    return this.stage !== 'inspecting';
  }

  /** True if some index of the target may have its timer. */
  get hasTimers(): boolean {
    return this.timedAt !== null;
  }

  holdLeftMs(now: number): number {
    return this.heldAt + this.holdMs - now;
  }

  onInspected(nodes: readonly FenceNode[], now: number): Next {
    const verdict = decideFence(nodes);
    if (!verdict.holds) return [(verdict.why === 'changing' ? interrupt : giveUp)(describeFenceRefusal(verdict))];
    const names = String(nodes.map(({ address }) => address).sort());
    if (this.stage === 'rechecking') {
      if (names !== this.nodes) return [interrupt('The nodes of the source have changed during the cutover.')];
      if (now - (this.timedAt ?? now) >= this.holdMs) return [giveUp(SLOW_TIMERS)];
      this.stage = 'holding';
      return [this.pause(this.holdMs, now, false)];
    }
    this.nodes = names;
    this.stage = 'pausing';
    return [{ kind: 'status', status: { phase: 'cutover' } }, this.pause(LEASE_MS, now, false)];
  }

  onLeaseDue(now: number): readonly Effect[] {
    return [{ kind: 'remind', ms: RENEWAL_MS }, this.pause(LEASE_MS, now, true)];
  }

  /** A node starts its pause between the request and the reply, so the lease and the hold count from the request. */
  onPaused({ sentAt, isRenewal }: Effect & { kind: 'pause' }, now: number): Next {
    this.hasLapsed ||= this.leaseEndsAt !== null && now >= this.leaseEndsAt;
    this.leaseEndsAt = Math.max(this.leaseEndsAt ?? 0, sentAt + LEASE_MS);
    if (isRenewal) return [];
    if (this.hasLapsed) return [interrupt('The pause of the source has lapsed during the cutover.')];
    if (this.stage === 'holding') {
      this.stage = 'closing';
      this.heldAt = sentAt;
      return 'held';
    }
    this.stage = this.stage === 'pausing' ? 'draining' : 'comparing';
    return this.stage === 'draining' ? 'catch-up' : [{ kind: 'compare' }];
  }

  onCaughtUp(hadChanges: boolean, now: number): Next {
    if (this.stage === 'draining') {
      this.stage = 'fencing';
      return [this.pause(LEASE_MS, now, false)];
    }
    if (hadChanges) return [interrupt('The source has accepted writes during the cutover.')];
    this.stage = 'rechecking';
    return [{ kind: 'inspect-fence' }];
  }

  onTargetKept(now: number): Next {
    if (now - this.heldAt < CLOSING_MS) return 'verified';
    return [interrupt('The target or this process has stalled during the cutover.')];
  }

  /** The timers cover the hold, and as much time again for the stages before it (C5). Half of that is for building. */
  onEqual(hasTimers: boolean, now: number): Next {
    if (!hasTimers) return this.confirm();
    this.stage = 'timing';
    this.timedAt = now;
    return [{ kind: 'save' }, { kind: 'start-timers', extraMs: 2 * this.holdMs, buildMs: this.holdMs / 2 }];
  }

  onTimersStarted(): Next {
    return this.confirm();
  }

  /** The effects that start the renewals, once the first pause has begun. */
  get renewals(): readonly Effect[] {
    return this.stage === 'draining' ? [{ kind: 'remind', ms: RENEWAL_MS }] : [];
  }

  private confirm(): Next {
    this.stage = 'confirming';
    return 'catch-up';
  }

  private pause(ms: number, sentAt: number, isRenewal: boolean): Effect {
    const hasReplicas = this.stage !== 'pausing' && this.stage !== 'draining';
    return { kind: 'pause', ms, sentAt, hasReplicas, isRenewal };
  }
}
