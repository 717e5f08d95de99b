/**
 * pending-start.json lets a start decide from the same files as an earlier one that did not finish. `up` writes it
 * before it starts a node. The node removes it when it has loaded its data, before it accepts a write.
 */
import { existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { removeDurably, renameDurably, writeFilesSync, writeTransient } from '../../system/durable-files.js';
import { fingerprintOf, PENDING_START_FILE, readLastRun } from '../../server/start/last-run.js';
import { withFile } from '../../system/user-error.js';
import type { NodeFiles, Rename } from './node-files.js';

interface LogEnd {
  readonly size: number;
  readonly mtimeMs: number | null;
}

interface PendingStart {
  readonly log: LogEnd;
  readonly renames: readonly Rename[];
  /** The fingerprint of the AOF that the node was given. */
  readonly aof: string | null;
  /** True if that AOF is a copy of the RDB file. */
  readonly isConverted: boolean;
}

function pathOf({ dir, member }: Pick<NodeFiles, 'dir' | 'member'>): string {
  return join(dir.dirOf(member), PENDING_START_FILE);
}

function readPendingStart(files: NodeFiles): PendingStart | null {
  try {
    const pending = JSON.parse(readFileSync(pathOf(files), 'utf8'));
    return Array.isArray(pending.renames) ? pending : null;
  } catch {
    return null;
  }
}

/** Returns where the log ended after the last run, without the lines of starts that did not finish. */
export function logEndOf(files: NodeFiles): LogEnd {
  const stats = statSync(files.logPath, { throwIfNoEntry: false });
  if (!stats?.isFile()) return { size: 0, mtimeMs: null };
  return readPendingStart(files)?.log ?? { size: stats.size, mtimeMs: stats.mtimeMs };
}

/** Most starts rename nothing and need no log position, and then they need no sync. */
export function recordPendingStart(files: NodeFiles, renames: readonly Rename[] = [], isConverted = false): void {
  const pending: PendingStart = { log: logEndOf(files), renames, aof: fingerprintOf(files.aofFiles), isConverted };
  const [path, content] = [pathOf(files), JSON.stringify(pending)];
  const hasChanged = renames.length > 0 || isConverted;
  if (!hasChanged && readLastRun(files.recordPath)?.ids) endPendingStart(files);
  else if (hasChanged || files.hasAof || files.hasDump) writeFilesSync([{ path, content }]);
  else writeTransient(path, content);
}

/** For a server other than sextet, which does not remove the file itself. */
export function endPendingStart(node: Pick<NodeFiles, 'dir' | 'member'>): void {
  withFile(pathOf(node), () => removeDurably(pathOf(node)));
}

/** Puts back the files that an unfinished start has renamed, unless its AOF has been written since. */
export function undoPendingStart(files: NodeFiles): void {
  const pending = readPendingStart(files);
  withFile(files.home, () => {
    if (pending !== null && (!files.hasAof || pending.aof === fingerprintOf(files.aofFiles))) {
      if (pending.isConverted && files.hasAof) removeConversion(files);
      for (const rename of pending.renames) {
        const [from, to] = [join(files.dir.path, rename.from), join(files.dir.path, rename.to)];
        if (existsSync(to) && !existsSync(from)) renameDurably(to, from);
      }
    }
    recordPendingStart(files);
  });
}

/** If the RDB file has been removed or replaced, the AOF may be its only copy. */
function removeConversion(files: NodeFiles): void {
  const isDuplicate = fingerprintOf(files.aofFiles.slice(1)) === fingerprintOf([files.dumpPath]);
  // The rename comes first, so that a power failure does not leave half an AOF.
  const { to } = files.rename(files.aofPath);
  if (isDuplicate) rmSync(join(files.dir.path, to), { recursive: true });
}
