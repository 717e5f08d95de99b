/**
 * Finds orphans: nodes whose directory was deleted while they were running. They still use their ports, but no file
 * records their pids.
 *
 * On Linux, /proc identifies an orphan by two signs: it has `NODE_VARIABLE` in its environment, and its working
 * directory was in the data directory and has been deleted. That excludes nodes whose directory was only moved, and new
 * nodes at the same path. Without /proc, lsof shows the same: a server whose working directory is no longer at its
 * path, and whose output goes to the node.log there.
 */
import { existsSync, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { NODE_VARIABLE } from '../../server/start/launcher-protocol.js';
import { isAlive, sendSignal } from '../up/launch.js';
import { until } from '../wait.js';
import { canonical } from './directory-claim.js';
import { hasProc, openFilesOf, pidsMatching } from './processes.js';

export interface Orphan {
  readonly name: string;
  readonly pid: number;
}

/** Returns the orphans of a data directory, sorted by name. The path must be absolute. */
export async function orphansOf(dir: string): Promise<Orphan[]> {
  const found = (hasProc() ? inProc : inOpenFiles)(canonical(dir));
  return found.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
}

function inProc(dir: string): Orphan[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      const home = isLaunched(pid) ? deletedCwdOf(pid) : null;
      return home !== null && dirname(home) === dir ? [{ name: basename(home), pid: Number(pid) }] : [];
    });
}

function isLaunched(pid: string): boolean {
  try {
    return `\0${readFileSync(`/proc/${pid}/environ`, 'utf8')}`.includes(`\0${NODE_VARIABLE}=`);
  } catch {
    return false; // another user's process, or it has exited
  }
}

/** Linux appends " (deleted)" to the target of /proc/<pid>/cwd. Returns null if the directory still exists. */
function deletedCwdOf(pid: string): string | null {
  try {
    const dir = readlinkSync(`/proc/${pid}/cwd`);
    return existsSync(dir) ? null : (/^(.*) \(deleted\)$/s.exec(dir)?.[1] ?? null);
  } catch {
    return null;
  }
}

/** Narrows the search, because lsof is slow on all processes. */
const SERVER_TITLE = /(sextet|redis|valkey)-(server|sentinel)|redis\.conf/;

function inOpenFiles(dir: string): Orphan[] {
  const inodeAt = (path: string) => String(statSync(path, { bigint: true, throwIfNoEntry: false })?.ino);
  return (openFilesOf(pidsMatching(SERVER_TITLE), 'cwd') ?? [])
    .filter(({ path, inode }) => dirname(path) === dir && (!existsSync(path) || (inode && inode !== inodeAt(path))))
    .filter(({ pid, path }) => openFilesOf([pid], '1')?.[0]?.path === join(path, 'node.log'))
    .map(({ pid, path }) => ({ name: basename(path), pid }));
}

/** Kills orphans with SIGKILL. A graceful shutdown would fail, because they have no directory to save their data in. */
export async function killOrphans(orphans: readonly Orphan[]): Promise<void> {
  for (const { pid } of orphans) sendSignal(pid, 'SIGKILL');
  await until(async () => !orphans.some(({ pid }) => isAlive(pid)) || null, { everyMs: 10, atMostMs: 10_000 });
}
