/**
 * Writes scripts that run sextet under the names of Redis' and Valkey's programs.
 *
 * A shell script ends with `exec`, so the pid, the signals and the exit code are those of sextet's process. It passes
 * its name in SEXTET_PROGRAM, for the process title and `--version`. NODE_OPTIONS belongs to the application that
 * calls the script, and may load its instrumentation or open its debugger port, so the script replaces it.
 */
import { lstatSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMissing, makeDirectory, writeFiles } from '../system/durable-files.js';
import { asFileError } from '../server/file-error.js';
import { firstFew, UserError } from '../system/user-error.js';

/** Identifies a file that may be replaced, so it must stay the same in later releases. */
const MARKER = 'Written by "sextet shims".';
const MAX_SHIM_BYTES = 64 * 1024;

const PROGRAMS: Readonly<Record<string, readonly [script: string, ...args: string[]]>> = {
  server: ['sextet-server.js'],
  cli: ['sextet.js', 'cli'],
  sentinel: ['sextet-sentinel.js'],
  'check-rdb': ['sextet.js', 'check-rdb'],
  'check-aof': ['sextet.js', 'check-aof'],
};
/** The first word of each name, and its value of SEXTET_LIKE if the user gives none. */
const FAMILIES: Readonly<Record<string, string>> = { redis: '', valkey: 'valkey/valkey' };

export interface ShimTarget {
  /** The path of Node.js, and the flags that it needs to run this package. */
  readonly runtime: readonly [node: string, ...flags: string[]];
  /** The root directory of this package. */
  readonly root: string;
  readonly like: string | null;
}

interface Shim extends ShimTarget {
  readonly name: string;
  readonly args: readonly [script: string, ...args: string[]];
  readonly defaultLike: string;
}

/** Writes nothing if another program has one of the names. Returns the names. */
export async function writeShims(dir: string, target: ShimTarget): Promise<string[]> {
  const shims = Object.entries(FAMILIES).flatMap(([family, defaultLike]) =>
    Object.entries(PROGRAMS).map(([program, [script, ...args]]): Shim => {
      return {
        ...target,
        name: `${family}-${program}`,
        args: [join(target.root, 'bin', script), ...args],
        defaultLike,
      };
    }),
  );
  // Windows gets the shell scripts too, for Git Bash.
  const files = new Map(shims.map((shim) => [join(dir, shim.name), shellScript(shim)]));
  if (process.platform === 'win32') for (const shim of shims) files.set(join(dir, `${shim.name}.cmd`), batchFile(shim));
  try {
    const taken = [...files.keys(), ...shims.map(({ name }) => join(dir, `${name}.exe`))].filter(isOtherProgram);
    if (taken.length > 0)
      throw new UserError(
        `Wrote nothing, because other programs have these names:\n${firstFew(taken)}\nUse another directory.`,
      );
    makeDirectory(dir);
    await writeFiles([...files].map(([path, content]) => ({ path, content, mode: 0o755, isShared: true })));
  } catch (error) {
    const cause = error instanceof UserError ? error.cause : error;
    if (cause === undefined) throw error;
    throw new UserError(`Cannot write to ${dir}: ${asFileError(cause).message}. Use another directory.`);
  }
  return shims.map(({ name }) => name);
}

function isOtherProgram(path: string): boolean {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return false;
  if (!stats.isFile() || stats.size > MAX_SHIM_BYTES) return true;
  return !isMissing(path) && !readFileSync(path, 'utf8').split('\n')[1]?.includes(MARKER);
}

function shellScript({ name, runtime: [node, ...flags], root, args, like, defaultLike }: Shim): string {
  const quote = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;
  // With Yarn's Plug'n'Play, the shell can see only the archive that contains the package.
  const installed = /^.*?\.zip(?=[\\/])/.exec(root)?.[0] ?? args[0];
  const missing = `${name}: sextet is no longer in ${root}. Run "sextet shims" again.`;
  return `#!/bin/sh
# ${MARKER}
[ -e ${quote(installed)} ] || { printf '%s\\n' ${quote(missing)} >&2; exit 127; }
sextet_node=${quote(node)}
# An upgrade of Node.js can remove that path.
[ -x "$sextet_node" ] || sextet_node=node
export SEXTET_PROGRAM=${name} SEXTET_LIKE=${like === null ? `"\${SEXTET_LIKE:-${defaultLike}}"` : quote(like)}
export NODE_OPTIONS="\${SEXTET_NODE_OPTIONS-}"
exec "$sextet_node" ${[...flags, ...args].map(quote).join(' ')} "$@"
`;
}

function batchFile({ name, runtime, args, like, defaultLike }: Shim): string {
  const quote = (word: string): string => `"${word.replaceAll('%', '%%')}"`;
  const lines = [
    '@echo off',
    `rem ${MARKER}`,
    'setlocal',
    'set "NODE_OPTIONS=%SEXTET_NODE_OPTIONS%"',
    `set "SEXTET_PROGRAM=${name}"`,
    `${like === null ? 'if not defined SEXTET_LIKE ' : ''}set ${quote(`SEXTET_LIKE=${like ?? defaultLike}`)}`,
    `${[...runtime, ...args].map(quote).join(' ')} %*`,
  ];
  return `${lines.join('\r\n')}\r\n`;
}
