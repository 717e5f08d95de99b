/**
 * Formats the commands that messages suggest, so that they work in the user's shell: `sextet down` if it is on PATH,
 * `npx sextet down` in a project that depends on it, otherwise `node path/to/sextet.js down`. Adds `--dir` for a
 * directory other than the default.
 *
 * npm adds the project's binaries to PATH and changes to the directory of package.json. Neither change applies in the
 * user's shell, so this module ignores both.
 */
import { existsSync, realpathSync } from 'node:fs';
import { delimiter, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { mayRead } from '../../server/permissions.js';
import { DEFAULT_DIR } from '../../terminal/common-options.js';
import { shellQuote } from '../../system/shell-quote.js';

/** The environment of the shell in which the user started this program. */
export interface ShellContext {
  readonly cwd: string;
  readonly environment: NodeJS.ProcessEnv;
  /** The root directory of this package. */
  readonly root: string;
}

export function currentShell(root: string): ShellContext {
  return { cwd: invocationDir(workingDir(), process.env), environment: process.env, root };
}

function workingDir(): string {
  try {
    return process.cwd();
  } catch {
    return '/'; // the directory was deleted, which does not matter to a command that uses no file
  }
}

/**
 * Returns the directory in which the user typed the command. npm runs scripts in the directory of package.json and
 * saves the original directory in INIT_CWD.
 */
export function invocationDir(current: string, { npm_package_json, INIT_CWD }: NodeJS.ProcessEnv): string {
  return INIT_CWD && npm_package_json && dirname(npm_package_json) === current ? INIT_CWD : current;
}

/**
 * Formats the command line that runs a subcommand on the cluster in `dir`, for example `npx sextet down --dir 'my
 * data'`. With sextet.toml, a command without --dir means all deployments, so the caller can insist on the option.
 */
export function formatCommand(shell: ShellContext, command: string, dir: string, needsDir = false): string {
  const isDefault = !needsDir && !shell.environment.SEXTET_DIR && resolve(shell.cwd, DEFAULT_DIR) === dir;
  const dirOption = isDefault ? '' : ` --dir ${shellQuote(displayPath(dir, shell.cwd))}`;
  return `${program(shell)} ${command}${dirOption}`;
}

export function program(shell: ShellContext): string {
  // The command of the Python wheel knows how it was started, and its user may have no `node` on PATH.
  if (shell.environment.SEXTET_INVOCATION) return shell.environment.SEXTET_INVOCATION;
  const bin = join(shell.root, 'bin', 'sextet.js');
  const path = (shell.environment.PATH ?? shell.environment.Path ?? '').split(delimiter);
  const isOnPath = path.some((dir) => isAbsolute(dir) && !isAddedByNpm(dir) && resolvesTo(join(dir, 'sextet'), bin));
  if (isOnPath) return 'sextet';
  const project = findProjectRoot(shell.cwd);
  const isInProject = project !== null && resolvesTo(join(project, 'node_modules', '.bin', 'sextet'), bin);
  if (isInProject || project === shell.root) return 'npx sextet'; // elsewhere, npx would fetch another project
  // Yarn's Plug'n'Play keeps packages in archives, which plain Node.js cannot read.
  if (/\.zip[\\/]node_modules[\\/]/.test(shell.root)) return 'yarn run sextet';
  return `node ${shellQuote(displayPath(bin, shell.cwd))}`;
}

/** True for the directories that npm prepends to PATH when it runs a script. */
function isAddedByNpm(dir: string): boolean {
  return /[\\/](node_modules[\\/]\.bin|node-gyp-bin)[\\/]?$/.test(dir);
}

/** Under Node's permission model, `existsSync` throws for a path that the process may not read. */
function exists(path: string): boolean {
  return mayRead(path) && existsSync(path);
}

function resolvesTo(link: string, program: string): boolean {
  if (process.platform === 'win32') return exists(`${link}.cmd`);
  return exists(link) && realpathSync(link) === realpathSync(program);
}

/** Finds the project root as npm does: the nearest directory that contains package.json or node_modules. */
function findProjectRoot(dir: string): string | null {
  if (exists(join(dir, 'package.json')) || exists(join(dir, 'node_modules'))) return dir;
  return dirname(dir) === dir ? null : findProjectRoot(dirname(dir));
}

/** Returns `path` relative to `cwd` if it is inside `cwd`, otherwise unchanged. */
export function displayPath(path: string, cwd: string): string {
  const relativePath = relative(cwd, path);
  if (relativePath === '') return '.';
  return relativePath.startsWith('..') || isAbsolute(relativePath) ? path : relativePath;
}
