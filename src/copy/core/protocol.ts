/**
 * The events and effects of a follower (follower.ts). The caller performs the effects of a step in order. At most the
 * last one has a result, which is the next event; an effect that fails gives `failed` instead.
 */
import type { Address } from '../../parsers/address.js';
import type { Activity, AuditScope } from './audit.js';
import type { FenceNode } from './fence.js';
import type { Checkpoint } from './follow-state.js';
import type { NodeStatus, TargetLoss } from './lineage.js';
import type { SlotOwners } from './slot-owners.js';

/** Both sides at one time. Lists are in the order of the primaries, which is fixed during a session. */
export interface Survey {
  readonly source: readonly NodeStatus[];
  readonly target: readonly NodeStatus[];
  readonly sourceNodes: readonly Address[];
  readonly targetNodes: readonly Address[];
  readonly slotOwners: SlotOwners;
  /** True if the primaries of either side are no longer those of this session. */
  readonly hasNewPrimaries: boolean;
  /** Only in a thorough survey of a source that is followed by keyspace notifications. */
  readonly activity: readonly Activity[] | null;
  readonly wallMs: number;
}

/** Of the keys that this copy has written from one primary, the number that the source lacks. */
export interface Losses {
  readonly address: string;
  readonly copied: number;
  readonly lost: number;
}

export interface TakenChanges {
  /** The position of each stream after these changes, and the bytes that it has delivered. Empty without PSYNC. */
  readonly checkpoints: readonly Checkpoint[];
  readonly receivedBytes: readonly number[];
  readonly hasChanges: boolean;
  readonly hasFlush: boolean;
  readonly hasSwap: boolean;
}

export interface Applied {
  /** The time that the source has spent on dumps of large values. */
  readonly dumpMs: number;
  readonly auditMs: number;
  /** The number of keys that an audit has copied or deleted. */
  readonly repaired: number;
  /** The nodes on which an audit has found a changed value of a type that has keyspace events. */
  readonly differing: readonly string[];
  /** After the audit `deleted`: the keys that only the target has and that are not in the ledger. Otherwise null. */
  readonly keptKeys: number | null;
}

export type Event =
  | { readonly kind: 'start' | 'woke' | 'flushed' | 'copied' | 'timers-started' }
  | { readonly kind: 'connected' | 'surveyed'; readonly survey: Survey }
  | { readonly kind: 'losses-counted'; readonly losses: readonly Losses[] }
  | { readonly kind: 'streams-opened'; readonly hasSnapshot: readonly boolean[] }
  | { readonly kind: 'subscribed'; readonly activity: readonly Activity[] }
  | ({ readonly kind: 'changes-taken' } & TakenChanges)
  | ({ readonly kind: 'applied' } & Applied)
  | { readonly kind: 'replicas-waited'; readonly isConfirmed: boolean }
  | { readonly kind: 'fence-inspected'; readonly nodes: readonly FenceNode[] }
  | { readonly kind: 'paused'; readonly effect: Effect & { kind: 'pause' } }
  | { readonly kind: 'target-checked'; readonly target: readonly NodeStatus[] }
  /** `timedLabels` name the source's TEMPORARY indexes. */
  | { readonly kind: 'compared'; readonly isEqual: boolean; readonly timedLabels: readonly string[] }
  | { readonly kind: 'failed'; readonly reason: string; readonly isTransient: boolean }
  // The following events arrive while an effect is being performed.
  /** `apply` has read from the source, and writes only after the effects of this event. */
  | { readonly kind: 'keys-read'; readonly source: readonly NodeStatus[] }
  /** `copy` has found the loss between two batches. */
  | { readonly kind: 'target-lost'; readonly loss: TargetLoss }
  | { readonly kind: 'lease-due' | 'stop' };

export type Status =
  | { readonly phase: 'connecting' | 'copying' | 'cutover' }
  /** `lagBytes` is null without PSYNC. */
  | { readonly phase: 'following'; readonly lagBytes: number | null }
  /** Nothing shows yet that these nodes send keyspace events. */
  | { readonly phase: 'unconfirmed'; readonly nodes: readonly string[] };

/** `stopped` means that the target had everything that the source had at the time of the stop request. */
export type Outcome = 'stopped' | 'stopped-early' | 'verified' | 'different' | 'failed';

export type Effect =
  /** Opens both sides and makes a plan (plan.ts). It changes nothing. */
  | { readonly kind: 'connect' }
  | { readonly kind: 'count-losses' }
  /** Resumes each stream at its checkpoint. Without PSYNC, it subscribes instead. */
  | { readonly kind: 'open-feeds'; readonly from: readonly (Checkpoint | undefined)[] }
  | { readonly kind: 'flush-target' }
  /** Adds the keys and libraries that both sides have to the ledger. */
  | { readonly kind: 'adopt-keys' }
  /** Copies the snapshots that the feeds have begun with, or scans the source. */
  | { readonly kind: 'copy' }
  | { readonly kind: 'take-changes' }
  /** Applies the taken changes, and then runs the audits. `movedSlots` are copied again. */
  | { readonly kind: 'apply'; readonly audits: readonly AuditScope[]; readonly movedSlots: readonly number[] }
  /** A thorough survey also asks for the topology and the activity. */
  | { readonly kind: 'survey'; readonly isThorough: boolean }
  | { readonly kind: 'wait-for-replicas' }
  /** Removes the deleted keys from the ledger. */
  | { readonly kind: 'forget-deleted' }
  /** Makes the ledger durable, and then the state. */
  | { readonly kind: 'save' }
  | { readonly kind: 'acknowledge'; readonly offsets: readonly number[] }
  | { readonly kind: 'inspect-fence' }
  /** Fails if a paused node has closed its connection by the time of the target's answer. */
  | { readonly kind: 'check-target' }
  /** Pauses writes at the inspected nodes. A renewal runs beside another effect, and its event has no effects. */
  | {
      readonly kind: 'pause';
      readonly ms: number;
      readonly sentAt: number;
      readonly hasReplicas: boolean;
      readonly isRenewal: boolean;
    }
  /** Asks for the event `lease-due`, unless the session has ended by then. */
  | { readonly kind: 'remind'; readonly ms: number }
  | { readonly kind: 'unpause' }
  | { readonly kind: 'compare' }
  /** Creates the TEMPORARY indexes again with timers that are longer by `extraMs`, and waits `buildMs` at most. */
  | { readonly kind: 'start-timers'; readonly extraMs: number; readonly buildMs: number }
  /** Makes those indexes permanent again, on connections of its own. A failure is only noted. */
  | { readonly kind: 'stop-timers' }
  /** Makes the running effect fail. The session remains, so that it can be ended in order. */
  | { readonly kind: 'abandon' }
  | { readonly kind: 'disconnect' }
  | { readonly kind: 'sleep'; readonly ms: number }
  /** Ends a running `sleep` early. */
  | { readonly kind: 'wake' }
  /** A problem makes the exit code 1. */
  | { readonly kind: 'note' | 'problem'; readonly text: string }
  | { readonly kind: 'status'; readonly status: Status }
  /** Fails with this reason, also in the effect that is waiting for this step. */
  | { readonly kind: 'fail'; readonly reason: string; readonly isTransient: boolean }
  /** `holdLeftMs` comes with the outcome `verified`. */
  | { readonly kind: 'finish'; readonly outcome: Outcome; readonly holdLeftMs?: number };

/** Ends the session, so that the next one starts from the state. */
export function interrupt(reason: string): Effect {
  return { kind: 'fail', reason, isTransient: true };
}

/** Ends the follower with an error. */
export function giveUp(reason: string): Effect {
  return { kind: 'fail', reason, isTransient: false };
}
