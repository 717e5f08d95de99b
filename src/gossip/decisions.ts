/** Replacements for decisions of the cluster core. Only the simulator sets any, to run a student's rule. */
import type { mustBumpEpoch } from './epochs.js';
import type { decideVote } from './failover/vote.js';
import type { Node } from './node-table.js';
import type { judgeClaim } from './slot-claims.js';

export interface Decisions {
  readonly decideVote?: typeof decideVote;
  readonly judgeClaim?: typeof judgeClaim;
  readonly mustBumpEpoch?: typeof mustBumpEpoch;
  /** Returns true if this many failure reports turn PFAIL into FAIL. */
  readonly isFailureAgreed?: (reports: number) => boolean;
  /** Returns the replica rank to use instead of `rank`. */
  readonly replaceRank?: (rank: number, offset: number, rivals: readonly Node[]) => number;
}
