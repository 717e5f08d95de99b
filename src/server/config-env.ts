/**
 * Gives the configuration parser access to files, the working directory and stdin.
 *
 * Errors are returned as strerror() texts, which the parser includes in its messages.
 */
import { appendFileSync, readdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { Glob } from '../base/glob.js';
import { BUILTIN_MODULES } from '../modules/builtin.js';
import type { ConfigEnv } from '../node/config/env.js';
import { asFileError } from './file-error.js';
import { OneTimeInputs } from './start/one-time-inputs.js';
import type { Startup } from './start/startup.js';

export function realConfigEnv(
  knowsCommand: (name: string) => boolean,
  { inputs, like, hasLauncher = false }: Startup = { inputs: new OneTimeInputs(), like: undefined },
): ConfigEnv {
  return {
    like,
    hasLauncher,
    cwd: () => process.cwd(),
    chdir: (dir) => errorOf(() => process.chdir(dir)),
    read(path) {
      try {
        return { ok: true, bytes: inputs.readFile(path) };
      } catch (error) {
        return { ok: false, error: asFileError(error).message };
      }
    },
    isOneTime: (path) => inputs.has(path),
    matching,
    tryAppend: (path) => errorOf(() => appendFileSync(path, '')),
    standardInput: () => inputs.readStandardInput(),
    knowsCommand,
    cpuCount: availableParallelism,
    modules: BUILTIN_MODULES,
  };
}

function errorOf(action: () => void): string | null {
  try {
    action();
    return null;
  } catch (error) {
    return asFileError(error).message;
  }
}

/** Expands a glob in the last path component. Wildcards in directory names are not supported. */
export function matching(pattern: string): string[] {
  const dir = dirname(pattern);
  const glob = new Glob(Buffer.from(basename(pattern)));
  try {
    return readdirSync(dir)
      .filter((name) => glob.matches(Buffer.from(name)))
      .sort()
      .map((name) => join(dir, name));
  } catch {
    return [];
  }
}
