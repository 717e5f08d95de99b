/**
 * One attempt at a cutover, as a part of the follower's state machine.
 *
 *   inspecting ─▶ pausing ─▶ draining ─▶ fencing ─▶ comparing ─▶ confirming ─▶ rechecking ─▶ holding ─▶ closing
 *                 primaries   rounds     replicas       │          rounds                                   │
 *                                                       └─▶ different                            verified ◀─┘
 *
 * Invariants:
 *   C1  Nothing is paused unless the pause can stop all writes (fence.ts).
 *   C2  Until `holding`, the pause is a short lease, so the source recovers by itself if this process dies.
 *   C3  `verified` means that the lease never lapsed, that no change arrived after the drain, and that the same nodes
 *       in the same roles have accepted the hold.
 *   C4  The last question goes to the target, so that it cannot lose keys unnoticed while the source answers slowly.
 *
 * Replicas are paused after the drain, because a paused replica stops applying its primary's writes.
 */
import { decideFence, describeFenceRefusal, type FenceNode } from './fence.js';
import { type Effect, giveUp, interrupt } from './protocol.js';

export const LEASE_MS = 10_000;
const RENEWAL_MS = LEASE_MS / 10;
/** The part of the hold that may pass before the verdict. The rest is for switching the clients. */
const CLOSING_MS = LEASE_MS / 2;

type Stage =
  | 'inspecting'
  | 'pausing'
  | 'draining'
  | 'fencing'
  | 'comparing'
  | 'confirming'
  | 'rechecking'
  | 'holding'
  | 'closing';

/** The follower runs rounds until the target has everything that the source has now, and then calls `onCaughtUp`. */
export type Next = readonly Effect[] | 'catch-up' | 'verified';

export class Cutover {
  private stage: Stage = 'inspecting';
  private nodes = '';
  /** The time until which every paused node is known to stay paused. Null before the first pause. */
  private leaseEndsAt: number | null = null;
  private hasLapsed = false;
  private heldAt = 0;

  constructor(private readonly holdMs: number) {}

  /** True if some node may be paused. */
  get hasPaused(): boolean {
    return this.stage !== 'inspecting';
  }

  onInspected(nodes: readonly FenceNode[], now: number): Next {
    const verdict = decideFence(nodes);
    if (!verdict.holds) return [(verdict.why === 'changing' ? interrupt : giveUp)(describeFenceRefusal(verdict))];
    const names = String(nodes.map(({ address }) => address).sort());
    if (this.stage === 'rechecking') {
      if (names !== this.nodes) return [interrupt('The nodes of the source have changed during the cutover.')];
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

  /** A node starts its pause between the request and the reply, so the lease counts from the request. */
  onPaused({ sentAt, isRenewal }: Effect & { kind: 'pause' }, now: number): Next {
    this.hasLapsed ||= this.leaseEndsAt !== null && now >= this.leaseEndsAt;
    this.leaseEndsAt = Math.max(this.leaseEndsAt ?? 0, sentAt + LEASE_MS);
    if (isRenewal) return [];
    if (this.hasLapsed) return [interrupt('The pause of the source has lapsed during the cutover.')];
    if (this.stage === 'holding') {
      this.stage = 'closing';
      this.heldAt = now;
      return [{ kind: 'check-target' }];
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
    return now - this.heldAt < CLOSING_MS ? 'verified' : [interrupt('The target has stalled during the cutover.')];
  }

  onEqual(): Next {
    this.stage = 'confirming';
    return 'catch-up';
  }

  /** The effects that start the renewals, once the first pause has begun. */
  get renewals(): readonly Effect[] {
    return this.stage === 'draining' ? [{ kind: 'remind', ms: RENEWAL_MS }] : [];
  }

  private pause(ms: number, sentAt: number, isRenewal: boolean): Effect {
    const hasReplicas = this.stage !== 'pausing' && this.stage !== 'draining';
    return { kind: 'pause', ms, sentAt, hasReplicas, isRenewal };
  }
}
