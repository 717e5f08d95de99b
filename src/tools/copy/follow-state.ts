/** The file from which `copy --follow` resumes. It holds addresses and offsets, and no password or data. */
import { readFileSync } from 'node:fs';
import type { Address } from '../../client/address.js';
import { codeOf } from '../../server/file-error.js';
import { UserError, withFile } from '../user-error.js';
import { writeAtomically } from './files.js';
import type { Checkpoint } from './feeds.js';
import type { Lineage } from './lineage.js';

const VERSION = 1;

export interface FollowState {
  /** The source, target and filters. A state is valid only for the same ones. */
  readonly job: string;
  /** True if the target had none of the selected keys at the start, so that every such key came from the source. */
  readonly ownsTarget: boolean;
  /** The target has all changes up to these positions. A primary without one is copied from a new snapshot. */
  checkpoints: readonly Checkpoint[];
  /** The target may have keys that the source has deleted without this process seeing it. */
  needsPruning: boolean;
  /** The source's histories after the last read, and the target's after the last write. */
  read: readonly Lineage[];
  written: readonly Lineage[];
  /** Other nodes of each side, in case the node on the command line is down. */
  sourceNodes: readonly Address[];
  targetNodes: readonly Address[];
  /** The number of keys and libraries that could not be copied, in this and earlier runs. */
  problems: number;
}

export function newState(job: string, ownsTarget: boolean): FollowState {
  return {
    job,
    ownsTarget,
    checkpoints: [],
    needsPruning: false,
    read: [],
    written: [],
    sourceNodes: [],
    targetNodes: [],
    problems: 0,
  };
}

/** Returns null if there is no file. */
export function loadState(path: string, job: string): FollowState | null {
  const text = withFile(path, () => {
    try {
      return readFileSync(path, 'utf8');
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return null;
      throw error;
    }
  });
  if (text === null) return null;
  const state = parse(text);
  if (state === null) throw new UserError(`${path} is not a state file of this version. Remove it to start again.`);
  if (state.job !== job)
    throw new UserError(`${path} belongs to another copy (${state.job}). Use --state to choose another file.`);
  return state;
}

function parse(text: string): FollowState | null {
  try {
    const { version, ...state } = JSON.parse(text);
    const hasFields = Object.entries(newState('', false)).every(
      ([name, value]) => state[name]?.constructor === value.constructor,
    );
    return version === VERSION && hasFields ? state : null;
  } catch {
    return null;
  }
}

export function saveState(path: string, state: FollowState): Promise<void> {
  return writeAtomically(path, `${JSON.stringify({ version: VERSION, ...state })}\n`);
}
