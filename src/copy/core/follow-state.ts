/** The state from which `copy --follow` resumes, and its file format. It has no password and no data. */
import type { Address } from '../../parsers/address.js';
import type { Lineage } from './lineage.js';
import type { SlotOwners } from './slot-owners.js';

const VERSION = 1;

/** A position in the replication stream of a primary. */
export interface StreamPosition {
  readonly replid: string;
  readonly offset: number;
}

/** A place to resume a stream. `database` is the one that the stream has selected there. */
export interface Checkpoint extends StreamPosition {
  readonly database: number;
}

export interface FollowState {
  /** The source, target and filters. A state is valid only for the same ones. */
  readonly job: string;
  /** Identifies this copy's connections. Copies on other machines can have the same `job`, from their own loopback. */
  id: string;
  /** The target has all changes up to these positions. A primary without one is copied from a new snapshot. */
  checkpoints: readonly Checkpoint[];
  /** The target may have keys that the source has deleted without this process seeing it. */
  needsPruning: boolean;
  /** The source's histories after the last read, and the target's after the last write. */
  read: readonly Lineage[];
  written: readonly Lineage[];
  /** For each slot, the primary in `read` whose keys the target has. */
  slotOwners: SlotOwners;
  /** Other nodes of each side, in case the node on the command line is down. */
  sourceNodes: readonly Address[];
  targetNodes: readonly Address[];
  /** The number of keys and libraries that could not be copied, in this and earlier runs. */
  problems: number;
  /** The target must be emptied before the first write. */
  needsFlush: boolean;
  /**
   * Whether the key ledger lists every key that this copy has in the target. A `missing` ledger is rebuilt from the
   * keys that both sides have. It is `partial` from then on, and also after the target has lost writes, because keys
   * that were deleted may be back.
   */
  ledger: 'complete' | 'partial' | 'missing';
  /** The names of the function libraries that this copy has loaded. */
  libraries: readonly string[];
  /** The search indexes and dictionaries that this copy has created, each with the commands that delete it. */
  definitions: readonly {
    readonly label: string;
    readonly drop: readonly (readonly string[])[];
    /** True for a TEMPORARY index whose timer a cutover may have started. The checkpoints are then void. */
    readonly isTimed?: boolean;
  }[];
  /** The Unix time in ms until which a verified cutover holds the source paused. */
  heldUntil: number;
  /** The `writeMark` of each primary of the target when a cutover was verified. Empty once another run has begun. */
  verifiedMarks: readonly string[];
}

/** The values of the fields that a file may lack. */
const OPTIONAL = {
  id: '',
  needsFlush: false,
  ledger: 'missing',
  slotOwners: [],
  libraries: [],
  definitions: [],
  heldUntil: 0,
  verifiedMarks: [],
} as const;

export function newState(job: string, needsFlush: boolean): FollowState {
  const positions = { checkpoints: [], needsPruning: false, read: [], written: [], sourceNodes: [], targetNodes: [] };
  return { job, ...positions, problems: 0, ...OPTIONAL, needsFlush, ledger: 'complete' };
}

/** Returns null if the text is not a state file of this version. */
export function parseState(text: string): FollowState | null {
  try {
    const { version, ownsTarget: _, ...fields } = JSON.parse(text);
    const state = { ...OPTIONAL, ...fields };
    const hasFields = Object.entries(newState('', false)).every(
      ([name, value]) => state[name]?.constructor === value.constructor,
    );
    return version === VERSION && hasFields ? state : null;
  } catch {
    return null;
  }
}

/** A release without a key ledger requires `ownsTarget`, and deletes no unseen key if it is false. */
export function formatState(state: FollowState): string {
  return `${JSON.stringify({ version: VERSION, ownsTarget: false, ...state })}\n`;
}
