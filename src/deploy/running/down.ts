/** Stops a deployment of `sextet up`, whichever process started it, and deletes its files. */
import { existsSync, readdirSync } from 'node:fs';
import type { ClusterDirectory, Member } from '../directory/cluster-directory.js';
import { killNode } from '../up/launch.js';
import type { Progress } from '../up/manager.js';
import { describeUnloaded } from '../recovery/data.js';
import { orNull, UserError } from '../../system/user-error.js';
import { until } from '../../system/wait.js';
import { claimDirectory } from './directory-claim.js';
import { discoverNodes, isRunning, recordedNodes, stopNodes, UnsavedDataError } from './discovery.js';
import { killOrphans, orphansOf } from './orphans.js';
import { endFaultsBeforeStop } from '../faults/local.js';

export interface Stopped {
  /** False if the directory has no deployment. */
  readonly isFound: boolean;
  readonly stopped: number;
  /** The number of stopped nodes whose directory had been removed. */
  readonly orphans: number;
  /** The names of the nodes that did not shut down. */
  readonly killed: readonly string[];
  readonly notes: readonly string[];
}

/** If a file is corrupt or unreadable, finds the nodes by their process IDs. */
export async function stopDeployment(dir: ClusterDirectory, progress: Progress): Promise<Stopped> {
  const orphans = await orphansOf(dir.path);
  await killOrphans(orphans);
  await endFaultsBeforeStop(dir);
  const description = orNull(() => dir.describe());
  const recorded = Object.keys(dir.running()?.pids ?? {}).map((name): Member => ({ name, port: 0 }));
  const members = description?.members ?? recorded;
  const login = description && orNull(() => dir.loginOf(description));
  const nodes = description && login ? await discoverNodes(dir, description) : recordedNodes(dir, members);
  const isFound = members.length > 0;
  const killed = isFound ? await stopNodes(dir, login, nodes, progress) : [];
  const notes = orNull(() => describeUnloaded(dir, members)) ?? [];
  return { isFound, stopped: nodes.filter(isRunning).length, orphans: orphans.length, killed, notes };
}

/** A foreground `sextet up` exits when its nodes have stopped. */
const CLAIM_POLLING = { everyMs: 20, atMostMs: 10_000 };

/** `kept` has the entries of the directory that `up` did not write. The directory stays if there are any. */
export async function deleteDeployment(
  dir: ClusterDirectory,
  progress: Progress,
): Promise<Stopped & { readonly kept: readonly string[] }> {
  const result = await stopDeployment(dir, progress).catch(async (error) => {
    if (!(error instanceof UnsavedDataError)) throw error;
    await Promise.all(error.pids.map(killNode));
    return { ...(await stopDeployment(dir, progress)), stopped: error.pids.length };
  });
  // Only a valid cluster.json shows that the files are those of `up`.
  const description = dir.describe();
  if (description !== null) {
    const claim = await until(() => claimDirectory(dir.path), CLAIM_POLLING);
    if (claim === null) throw new UserError(`Cannot delete ${dir.displayPath}: a "sextet up" is still using it`);
    try {
      if (dir.running() !== null) throw new UserError(`Cannot delete ${dir.displayPath}: it has been started again`);
      dir.delete(description);
    } finally {
      claim.drop();
    }
  }
  const kept = description !== null && existsSync(dir.path) ? readdirSync(dir.path) : [];
  return { ...result, isFound: description !== null, killed: [], notes: [], kept };
}
