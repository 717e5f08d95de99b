/** Chooses the replica to promote. Corresponds to Redis' `sentinelSelectSlave`. */
import { describeLink } from '../down.js';
import { isConnected, type Primary, type Replica } from '../model.js';
import { DEFAULT_PRIORITY } from '../server-info.js';
import type { State } from '../state.js';

export type ReplicaVerdict =
  | { readonly isEligible: true; readonly priority: number; readonly offset: number }
  | { readonly isEligible: false; readonly why: 'disconnected' | 'priority-zero' | 'no-info' }
  | { readonly isEligible: false; readonly why: 'down'; readonly forMs: number }
  | {
      readonly isEligible: false;
      readonly why: 'silent' | 'old-info' | 'link-down';
      readonly forMs: number;
      readonly limitMs: number;
    };

type Context = Pick<State, 'now' | 'periods'>;

export function judgeReplica({ now, periods }: Context, replica: Replica): ReplicaVerdict {
  const { primary, replication, info } = replica;
  const { priority = DEFAULT_PRIORITY, offset = 0 } = replication ?? {};
  if (replica.downAt !== null) return { isEligible: false, why: 'down', forMs: now - replica.downAt };
  if (!isConnected(replica)) return { isEligible: false, why: 'disconnected' };
  if (priority === 0) return { isEligible: false, why: 'priority-zero' };
  if (info === null) return { isEligible: false, why: 'no-info' };
  // Redis counts from +sdown. TILT mode delays that, after which every replica would seem to have lost its link early.
  // So does a primary that returns as a replica: it answers PING, but it takes no writes that a replica could miss.
  const workedAt = primary.reportedRole === 'slave' ? primary.seenAsPrimaryAt : primary.link.lastValidReplyAt;
  const failedAt = workedAt + primary.options['down-after-milliseconds'];
  const primaryDownMs = primary.downAt === null ? 0 : now - Math.min(primary.downAt, failedAt);
  const limits = [
    ['silent', now - replica.link.lastValidReplyAt, periods['ping-period'] * 5],
    [
      'old-info',
      now - replica.infoAt,
      primary.downAt === null ? periods['info-period'] * 3 : periods['ping-period'] * 5,
    ],
    // A replica that lost its primary long before the primary failed has old data.
    ['link-down', info.linkDownMs, primaryDownMs + primary.options['down-after-milliseconds'] * 10],
  ] as const;
  for (const [why, forMs, limitMs] of limits) if (forMs > limitMs) return { isEligible: false, why, forMs, limitMs };
  return { isEligible: true, priority, offset };
}

/** Returns the eligible replicas, best first: by lowest priority, then highest offset, then smallest run ID. */
export function rankReplicas(context: Context, primary: Primary): Replica[] {
  return primary.replicas
    .flatMap((replica) => {
      const verdict = judgeReplica(context, replica);
      return verdict.isEligible ? [{ replica, ...verdict }] : [];
    })
    .sort((a, b) => a.priority - b.priority || b.offset - a.offset || (a.replica.runId < b.replica.runId ? -1 : 1))
    .map(({ replica }) => replica);
}

export function describeVerdict(replica: Replica, verdict: ReplicaVerdict): string {
  if (verdict.isEligible) return `eligible with priority ${verdict.priority} and offset ${verdict.offset}`;
  const cause = describeLink(replica);
  const excess =
    'limitMs' in verdict ? `${Math.floor(verdict.forMs)} ms (limit ${Math.floor(verdict.limitMs)} ms)` : '';
  switch (verdict.why) {
    case 'down':
      return `not eligible: down for ${Math.floor(verdict.forMs)} ms${cause === '' ? '' : ` (${cause})`}`;
    case 'disconnected':
      return `not eligible: disconnected (${cause})`;
    case 'priority-zero':
      return 'not eligible: its replica-priority is 0';
    case 'no-info':
      return `not eligible: ${replica.link.refusals.has('INFO') ? 'its state is unknown' : 'it has not answered INFO'}`;
    case 'silent':
      return `not eligible: no valid reply to PING for ${excess}${cause === '' ? '' : ` (${cause})`}`;
    case 'old-info':
      return `not eligible: no valid reply to INFO for ${excess}`;
    case 'link-down':
      return `not eligible: its link to the primary has been down for ${excess}`;
    default:
      return verdict satisfies never;
  }
}
