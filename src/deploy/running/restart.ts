/** Starts the stopped nodes of a running cluster, either directly or through the `sextet up` that owns it. */
import type { ServerCommand } from '../spawn.js';
import { completeDetached, connectAndForm } from '../up/cluster.js';
import type { ClusterDescription, ClusterDirectory } from '../directory/cluster-directory.js';
import type { Progress } from '../up/manager.js';
import { orNull, UserError } from '../../system/user-error.js';
import { pause } from '../../system/wait.js';
import { askLauncher, claimDirectory, type DirectoryClaim, type LauncherResponse } from './directory-claim.js';
import { discoverNodes, isRunning, pausedNodes, recordedNodes, stopNodes } from './discovery.js';
import { isPaused, setPaused } from '../../system/processes.js';
import { describeKilled } from './stop.js';
import { isSeparated } from '../faults/in-force.js';

/** How long to wait for another `sextet up` before showing a "waiting" message. */
const SILENT_WAIT_MS = 300;

/**
 * Claims the directory. If another `sextet up` already owns it, asks that process to restart any stopped nodes instead.
 * Unless `only` names the nodes to restart, it first resumes those that are paused.
 */
export async function claimOrDelegate(
  clusterDir: ClusterDirectory,
  progress: Progress,
  only?: readonly string[],
): Promise<DirectoryClaim | LauncherResponse> {
  clusterDir.refuseIfDevelopment();
  if (!only) await resumePaused(clusterDir, progress);
  let timer: NodeJS.Timeout | undefined;
  const reportWaiting = (pid: number) => {
    timer ??= setTimeout(() => progress.step(`waiting for "sextet up" (pid ${pid})`), SILENT_WAIT_MS);
  };
  try {
    for (let attempts = 1; ; attempts++) {
      const claim = await claimDirectory(clusterDir.path);
      if (claim !== null) return claim;
      // the directory is new, or was removed and its owner is about to exit
      const isEmpty = clusterDir.describe() === null;
      const owner =
        isEmpty && attempts < MAX_ATTEMPTS_WHILE_EMPTY
          ? null
          : await askLauncher(clusterDir.path, reportWaiting, { only });
      for (const text of owner?.notes ?? []) progress.note(text);
      if (owner?.trouble) throw new UserError(owner.trouble);
      if (owner?.broughtBack) return owner;
      await pause(RETRY_MS); // the owner has exited, so try to claim the directory again
    }
  } finally {
    clearTimeout(timer);
  }
}

async function resumePaused(dir: ClusterDirectory, progress: Progress): Promise<void> {
  const description = orNull(() => dir.describe());
  const paused = pausedNodes(dir, description?.members ?? []);
  if (description === null || paused.length === 0) return;
  for (const { member, pid } of paused) {
    await setPaused(pid, false);
    progress.note(`Resumed ${member.name}, which was paused.`);
  }
  await untilAgreed(dir, description, progress);
}

/** Waits after the end of a fault, during which a replica may have taken over. */
export async function untilAgreed(
  dir: ClusterDirectory,
  description: ClusterDescription,
  progress: Progress,
): Promise<void> {
  const nodes = recordedNodes(dir, description.members);
  if (isSeparated(dir) || nodes.some(({ pid }) => pid !== null && isPaused(pid))) return;
  // If a node is stopped or still joining, its start does the waiting.
  if (nodes.every(isRunning) && !description.joining?.length)
    await connectAndForm(dir, description, [], description.members, [], progress);
}

const RETRY_MS = 20;
const MAX_ATTEMPTS_WHILE_EMPTY = 500;

/**
 * Handles nodes that are running without a `sextet up` process. If they belong to a detached cluster, restarts its
 * stopped nodes and returns their names. If they were left behind by a foreground `sextet up` that was killed, stops
 * them. Returns null if no node is running afterwards.
 */
export async function restartDetachedNodes(
  clusterDir: ClusterDirectory,
  server: ServerCommand,
  progress: Progress,
): Promise<readonly string[] | null> {
  const description = clusterDir.describe();
  if (description === null) return null;
  const processes = await discoverNodes(clusterDir, description);
  for (const { connection } of processes) connection?.close();
  const wasForeground = clusterDir.running()?.detached === false;
  if (wasForeground || !processes.some(isRunning)) {
    if (processes.some(isRunning)) progress.step('waiting for the nodes of a killed "sextet up" to exit');
    // A node that answers without a process here may belong to a living `sextet up` in a container.
    const local = processes.map((node) => ({ ...node, connection: null }));
    const login = orNull(() => clusterDir.loginOf(description));
    for (const name of await stopNodes(clusterDir, login, local, progress)) progress.note(describeKilled(name));
    return null;
  }
  if (description.origin && description.origin.pathHash !== clusterDir.identity.pathHash) {
    progress.note(
      `${clusterDir.displayPath} was moved while its nodes were running. Until "sextet down" and "sextet up", ` +
        'they cannot rewrite their redis.conf, and sentinels cannot fail over.',
    );
  }
  const missing = processes.filter((one) => !isRunning(one)).map(({ member }) => member);
  if (missing.length > 0) await completeDetached(clusterDir, description, missing, server, progress);
  return missing.map(({ name }) => name);
}
