/**
 * Detects nodes that run on a directory's files through another path, such as a bind mount or a container's volume.
 * Their pids, ports and paths mean nothing here, but a file lock belongs to the file.
 */
import { join } from 'node:path';
import { isLocked } from '../../server/lock/file-lock.js';
import { lockFileOf } from '../../server/start/launcher-protocol.js';
import type { ClusterDirectory, Member } from '../directory/cluster-directory.js';
import { UserError, withFile } from '../../system/user-error.js';
import { until } from '../../system/wait.js';

/** A process that was just killed keeps its lock until its last thread has ended. */
const POLLING = { everyMs: 100, atMostMs: 2_000 };

export function isInUse(dir: ClusterDirectory, member: Member): boolean {
  const paths = ['nodes.conf', lockFileOf(member.name)].map((name) => join(dir.dataDirOf(member), name));
  return paths.some((path) => withFile(path, () => isLocked(path)));
}

/** Call this before changing a file of nodes that appear to be stopped. Replacing nodes.conf would discard its lock. */
export async function requireUnlocked(dir: ClusterDirectory, members: readonly Member[]): Promise<void> {
  for (const member of members) {
    if (await until(async () => !isInUse(dir, member) || null, POLLING)) continue;
    throw new UserError(
      `The files of ${member.name} in ${dir.displayPath} are in use by a server that was started elsewhere, such as in a container or through another mount. Stop it there, or use another --dir`,
    );
  }
}
