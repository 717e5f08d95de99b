/** Finds the development directory of a project from any of its subfolders. */
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { mayRead } from '../../server/permissions.js';
import { DEFAULT_DEV_DIR, DEV_LOCK_FILE } from '../../deploy/directory/cluster-directory.js';

const PROJECT_FILES = ['package.json', 'pyproject.toml', 'manage.py', 'go.mod', '.git'];

const exists = (...parts: string[]): boolean => mayRead(join(...parts)) && existsSync(join(...parts));

/** Returns an absolute path. Only the default name is searched for; any other is relative to `from`. */
export function findDevDirectory(dir: string = DEFAULT_DEV_DIR, from: string = process.cwd()): string {
  if (dir !== DEFAULT_DEV_DIR || exists(from, dir)) return resolve(from, dir);
  const folders = [from, ...parentsOf(from)];
  const rootIndex = folders.findIndex((folder) => PROJECT_FILES.some((name) => exists(folder, name)));
  const inProject = folders.slice(0, rootIndex + 1);
  return join(inProject.find((folder) => exists(folder, dir, DEV_LOCK_FILE)) ?? inProject.at(-1) ?? from, dir);
}

/** For a directory that does not exist yet, returns one of the same name further up, which the user may have meant. */
export function shadowedDirectory(path: string): string | undefined {
  if (exists(path)) return undefined;
  return parentsOf(dirname(path))
    .map((folder) => join(folder, basename(path)))
    .find((other) => exists(other, DEV_LOCK_FILE));
}

/** Ends below the folders that unrelated projects share. A stray package.json there must not merge their data. */
function parentsOf(folder: string): string[] {
  const parent = dirname(folder);
  const shared = [dirname(parent), tmpdir(), process.env.HOME, process.env.USERPROFILE];
  return shared.includes(parent) ? [] : [parent, ...parentsOf(parent)];
}
