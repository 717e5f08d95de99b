/** Stops the nodes of a data directory, and gives a node that is saving the time that it needs. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { tempName } from '../../node/persistence/rdb-file.js';
import type { Login } from '../../client/connection.js';
import { runningMs } from '../../system/running-time.js';
import type { ClusterDirectory, Member } from '../directory/cluster-directory.js';
import { requestStop } from '../up/launch.js';
import type { Progress } from '../up/manager.js';
import { workingDirectoryOf } from '../../system/processes.js';

/** Longer than the default `shutdown-timeout`, for which a primary waits for its replicas before it saves. */
const IDLE_LIMIT_MS = 15_000;
/** The file does not grow during its fsync, which can take minutes on a slow disk. */
const FINAL_SAVE_LIMIT_MS = 300_000;
/** An AOF rewrite and a background save may precede the final save. A save that fails starts again without end. */
const MAX_SAVES = 3;

/** Decides whether a shutdown advances. A node does not reply while it saves, so its files are the evidence. */
export class ShutdownWatch {
  private saves = 1;

  constructor(
    private bytes: number,
    private advancedAt: number,
  ) {}

  judge(bytes: number, isFinalSave: boolean, now: number): 'saving' | 'waiting' | 'stuck' {
    if (bytes < this.bytes) this.saves++;
    const isFailing = this.saves > MAX_SAVES;
    const hasAdvanced = bytes !== this.bytes && !isFailing;
    this.bytes = bytes;
    if (hasAdvanced) this.advancedAt = now;
    if (now - this.advancedAt > (isFinalSave && !isFailing ? FINAL_SAVE_LIMIT_MS : IDLE_LIMIT_MS)) return 'stuck';
    return isFinalSave || (hasAdvanced && bytes > 0) ? 'saving' : 'waiting';
  }
}

function tempFilesIn(home: string, pid: number): { bytes: number; isFinalSave: boolean } {
  try {
    const names = readdirSync(home, { withFileTypes: true })
      .filter((entry) => entry.isFile() && entry.name.startsWith('temp-'))
      .map(({ name }) => name);
    const sizes = names.map((name) => statSync(join(home, name), { throwIfNoEntry: false })?.size ?? 0);
    return { bytes: sizes.reduce((sum, size) => sum + size, 0), isFinalSave: names.includes(tempName(pid)) };
  } catch {
    return { bytes: 0, isFinalSave: false }; // the directory was moved or removed
  }
}

/** Returns false if the node is still running, and its shutdown has stopped advancing. */
export async function stopMember(
  dir: ClusterDirectory,
  member: Member,
  pid: number,
  login: Login | null,
  progress?: Progress,
): Promise<boolean> {
  const movedHome = dir.hasDirOf(member) ? null : workingDirectoryOf(pid);
  const home = movedHome ?? dir.dataDirOf(member);
  const watch = new ShutdownWatch(tempFilesIn(home, pid).bytes, runningMs());
  while (!(await requestStop({ ...member, pid }, login))) {
    const { bytes, isFinalSave } = tempFilesIn(home, pid);
    const state = watch.judge(bytes, isFinalSave, runningMs());
    if (state === 'stuck') return false;
    if (state === 'saving') progress?.step(`${member.name} is saving, ${(bytes / 2 ** 20).toFixed(1)} MB so far`);
  }
  return true;
}

export function describeKilled(name: string): string {
  return `${name} did not shut down and was killed. Writes that are not in its AOF or last snapshot are lost. See its log for details.`;
}
