/** Finds the project that a command means: the nearest folder with a sextet.toml or a data directory. */
import { existsSync, type Stats, statSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { mayRead } from '../../server/permissions.js';
import { isMissing } from '../../system/durable-files.js';
import { canonical } from '../../deploy/running/directory-claim.js';
import { DEFAULT_DEV_DIR, DEV_LOCK_FILE } from '../../deploy/directory/cluster-directory.js';
import { readTextFile } from '../../system/user-error.js';
import { DEFAULT_DIR } from '../../terminal/common-options.js';
import { FILE_NAME } from './file.js';

export interface Project {
  /** An absolute path. It is the working directory if the search has found nothing. */
  readonly folder: string;
  /** The text of sextet.toml. */
  readonly text: string | null;
  /** The file or directory at which the search has ended, because it is another user's. */
  readonly foreign?: string;
}

/** The key of the project's folder in a command's options. It is absent if --dir or SEXTET_DIR is set. */
export const PROJECT = Symbol('project');

export function projectOf(options: object): string | undefined {
  return (options as { [PROJECT]?: string })[PROJECT];
}

export interface Search {
  /** True for `up` and `exec`. A development directory says nothing about what they start. */
  readonly isStart: boolean;
  /** Returns the folders of the projects that have running deployments. Their files may be gone. */
  running?(): readonly string[];
}

export function findProject(from: string, { isStart, running }: Search): Project {
  let folders: readonly string[] | undefined;
  const names = [FILE_NAME, DEFAULT_DIR, ...(isStart ? [] : [join(DEFAULT_DEV_DIR, DEV_LOCK_FILE)])];
  for (const folder of foldersFrom(from)) {
    const marker = names.map((name) => join(folder, name)).find(exists);
    if (marker === undefined) {
      if ((folders ??= running?.() ?? []).includes(folder)) return { folder, text: null };
    } else if (folder !== from && !isTrusted(marker, from)) return { folder: from, text: null, foreign: marker };
    else
      return { folder, text: marker === join(folder, FILE_NAME) && !isMissing(marker) ? readTextFile(marker) : null };
  }
  return { folder: from, text: null };
}

/**
 * Returns a folder and its parents up to the root of its repository. Outside a repository, the list ends below the
 * folders that unrelated projects share.
 */
export function foldersFrom(from: string): string[] {
  const all = [from];
  for (let folder = from; dirname(folder) !== folder; ) all.push((folder = dirname(folder)));
  const root = all.findIndex(isRepository);
  if (root !== -1) return all.slice(0, root + 1);
  const shared = [all.at(-1), ...[tmpdir(), '/tmp', process.env.HOME ?? homeOrRoot()].map(canonical)];
  const end = all.findIndex((folder) => shared.includes(folder));
  return all.slice(0, Math.max(end, 1));
}

/** In a worktree and in a submodule, `.git` is a file. */
export function isRepository(folder: string): boolean {
  return exists(join(folder, '.git'));
}

function homeOrRoot(): string {
  try {
    return homedir();
  } catch {
    return '/'; // a container's user may have no entry in /etc/passwd
  }
}

function exists(path: string): boolean {
  return mayRead(path) && existsSync(path);
}

function statOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

/** In a container, a mounted checkout often has another owner than the process. */
function isTrusted(path: string, from: string): boolean {
  const owner = statOf(path)?.uid;
  return owner === undefined || [0, process.getuid?.(), statOf(from)?.uid].includes(owner);
}
