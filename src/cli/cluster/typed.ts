/**
 * Formats the commands that messages suggest, so that they work in the user's shell: `sextet down` if it is on PATH,
 * `npx sextet down` in a project that depends on it, otherwise `node path/to/sextet.js down`. Adds `--dir` for a
 * directory other than the default.
 *
 * npm adds the project's binaries to PATH and changes to the directory of package.json. The user's shell has neither
 * change, so both are undone here.
 */
import { existsSync, realpathSync } from 'node:fs';
import { delimiter, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { DEFAULT_DIR } from '../arguments.js';

/** The shell from which the user started this program. */
export interface Desk {
  readonly here: string;
  readonly environment: NodeJS.ProcessEnv;
  /** The root directory of this package. */
  readonly root: string;
}

export function deskOf(root: string): Desk {
  return { here: whereTyped(process.cwd(), process.env), environment: process.env, root };
}

/** Returns the user's working directory. `npm start` runs in the directory of package.json and sets INIT_CWD. */
export function whereTyped(current: string, { npm_package_json, INIT_CWD }: NodeJS.ProcessEnv): string {
  return INIT_CWD && npm_package_json && dirname(npm_package_json) === current ? INIT_CWD : current;
}

/** Formats a subcommand for a cluster directory, for example `npx sextet down --dir 'my data'`. */
export function typed(desk: Desk, command: string, folder: string): string {
  const isUsual = !desk.environment.SEXTET_DIR && resolve(desk.here, DEFAULT_DIR) === folder;
  const dirOption = isUsual ? '' : ` --dir ${quoted(shortest(folder, desk.here))}`;
  return `${program(desk)} ${command}${dirOption}`;
}

export function program(desk: Desk): string {
  const bin = join(desk.root, 'bin', 'sextet.js');
  const path = (desk.environment.PATH ?? desk.environment.Path ?? '').split(delimiter);
  const isThere = path.some((folder) => isAbsolute(folder) && !isOfNpm(folder) && leadsTo(join(folder, 'sextet'), bin));
  if (isThere) return 'sextet';
  const project = projectAt(desk.here);
  const isInProject = project !== null && leadsTo(join(project, 'node_modules', '.bin', 'sextet'), bin);
  if (isInProject || project === desk.root || /[\\/]_npx[\\/]/.test(desk.root)) return 'npx sextet';
  return `node ${quoted(shortest(bin, desk.here))}`;
}

/** True for the directories that npm prepends to PATH when it runs a script. */
function isOfNpm(folder: string): boolean {
  return /[\\/](node_modules[\\/]\.bin|node-gyp-bin)[\\/]?$/.test(folder);
}

function leadsTo(link: string, program: string): boolean {
  if (process.platform === 'win32') return existsSync(`${link}.cmd`);
  return existsSync(link) && realpathSync(link) === realpathSync(program);
}

/** Finds the project root as npm does: the nearest directory that contains package.json or node_modules. */
function projectAt(folder: string): string | null {
  if (existsSync(join(folder, 'package.json')) || existsSync(join(folder, 'node_modules'))) return folder;
  return dirname(folder) === folder ? null : projectAt(dirname(folder));
}

/** Returns `path` relative to `cwd` if it is inside `cwd`, otherwise unchanged. */
export function shortest(path: string, here: string): string {
  const fromHere = relative(here, path);
  if (fromHere === '') return '.';
  return fromHere.startsWith('..') || isAbsolute(fromHere) ? path : fromHere;
}

/** Quotes an argument for the platform's shell, if it needs quoting. */
export function quoted(word: string): string {
  if (/^[\w@%+=:,./\\-]+$/.test(word) && (process.platform === 'win32' || !word.includes('\\'))) return word;
  return process.platform === 'win32' ? `"${word}"` : `'${word.replaceAll("'", "'\\''")}'`;
}
