/** The messages between the node that coordinates a command and the shards. All strings are byte strings. */
import type { SlotMove } from '../../slots/slot-moves.js';
import type { SlotRange } from '../../slots/slot-set.js';

export interface Question {
  readonly body: unknown;
  /** The glob patterns of the keys that the caller may read, or null for all keys. */
  readonly readable: readonly string[] | null;
  /** True if the answer changes data, so that it must wait while writes are paused. */
  readonly writes: boolean;
}

/** How a shard counts the slots that are open for a key-by-key migration. */
export interface OpenSlots {
  readonly hold: number;
  readonly slots: readonly number[];
  /** The keys that another shard counts. */
  readonly skipped: readonly string[];
}

export type ShardRequest =
  /** For one node in any role. */
  | { readonly kind: 'call'; readonly question: Question }
  /** Without `open`, a shard that has open slots reports only its layout. */
  | { readonly kind: 'ask'; readonly question: Question; readonly open: OpenSlots | null }
  | { readonly kind: 'hold' | 'release'; readonly hold: number }
  | { readonly kind: 'list-keys'; readonly slots: readonly number[] };

/** A shard's own view of its slots at the moment of its answer. */
export interface Layout {
  readonly owned: readonly SlotRange[];
  readonly migrating: readonly SlotMove<string>[];
  readonly importing: readonly number[];
}

export type ShardResponse =
  | { readonly kind: 'answer'; readonly value: unknown; readonly layout: Layout }
  /** The error reply for the client. */
  | { readonly kind: 'error'; readonly message: string }
  /** `refused` guarantees that the request had no effect. */
  | { readonly kind: 'refused' | 'lost'; readonly reason: string };

export const KEYS_MOVED = 'its keys moved during the query';

export function openSlotsOf({ migrating, importing }: Layout): number[] {
  return [...migrating.map(({ slot }) => slot), ...importing];
}
