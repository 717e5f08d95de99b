/** What `status` and `doctor` say about a deployment that differs from its table in sextet.toml. */
import { ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { UserError } from '../../system/user-error.js';
import { UsageError } from '../../terminal/subcommand.js';
import { describeEdits, describeFlags, editsIn } from './edits.js';
import { FILE_NAME } from './file.js';
import type { Deployment } from './selection.js';

/** `status --json` prints these fields unchanged. */
export interface Drift {
  /** What `up` would apply. */
  readonly edits: readonly string[];
  /** The flags of earlier starts that are still in force. */
  readonly flags: readonly string[];
}

const INVALID = 'it has a mistake that you must correct first: ';

export function driftOf({ options, source }: Deployment<{ dir: string }>): Drift {
  try {
    const edits = source ? editsIn(new ClusterDirectory(options.dir), source) : null;
    return edits === null ? { edits: [], flags: [] } : { edits: describeEdits(edits), flags: describeFlags(edits) };
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof UserError)) throw error;
    return { edits: [`${INVALID}${error.message}`], flags: [] };
  }
}

export function describeUnapplied({ edits }: Drift): string | null {
  return edits.length === 0 ? null : `${FILE_NAME} has changed since the last start: ${edits.join('; ')}`;
}

export function describeInForce({ flags }: Drift): string | null {
  return flags.length === 0 ? null : `flags of an earlier start are still in force: ${flags.join(', ')}`;
}
