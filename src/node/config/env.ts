/**
 * The environment needed to load a configuration: files, a working directory and the command names. `server/` provides
 * the real environment, and `inMemoryEnv` provides one for nodes without a file system.
 *
 * Paths in this interface are ordinary JavaScript strings, not byte strings.
 */
import type { CommandGroup } from '../../commands/table.js';
import type { BuiltinModule } from '../../modules/module.js';

/** The contents of a file, or the system's error message, such as 'No such file or directory'. */
export type FileRead = { ok: true; bytes: Uint8Array } | { ok: false; error: string };

export interface ConfigEnv {
  /** Returns the working directory, against which relative paths are resolved. */
  cwd(): string;
  /** Changes the working directory. Returns null on success, or an error message. */
  chdir(cwd: string): string | null;
  read(path: string): FileRead;
  /** True if `read` has found a pipe or a descriptor at this path, which CONFIG REWRITE must not replace. */
  isOneTime?(path: string): boolean;
  /** Returns the paths that match a glob pattern, in order. */
  matching(pattern: string): readonly string[];
  /** Checks that a log file can be opened for appending. Returns null on success, or an error message. */
  tryAppend(path: string): string | null;
  standardInput(): Uint8Array;
  knowsCommand(name: string): boolean;
  /** The number of CPUs, on which some defaults depend. */
  cpuCount(): number;
  /** The modules that the program has, whether they are switched on or not. */
  readonly modules: readonly BuiltinModule[];
  /** The value of SEXTET_LIKE, which is the default of `--like`. */
  readonly like?: string | undefined;
  /** True for a node that `sextet up` or the API has started as a process. */
  readonly hasLauncher?: boolean;
  /** Set for a sentinel, which accepts `sentinel` lines and has its own commands and default values. */
  readonly sentinel?: {
    readonly groups: readonly CommandGroup<unknown>[];
    readonly defaults: Readonly<Record<string, string>>;
  };
}

/**
 * Creates an environment that reads files through `read`. `chdir` and `tryAppend` always succeed, glob patterns
 * match no files, and there is one CPU on every machine.
 */
export function inMemoryEnv(
  read: (path: string) => Uint8Array | null,
  modules: readonly BuiltinModule[] = [],
): ConfigEnv {
  let cwd = '/';
  return {
    cwd: () => cwd,
    chdir(path) {
      cwd = path.startsWith('/') ? path : `${cwd === '/' ? '' : cwd}/${path}`;
      return null;
    },
    read(path) {
      const bytes = read(path);
      return bytes === null ? { ok: false, error: 'No such file or directory' } : { ok: true, bytes };
    },
    matching: () => [],
    tryAppend: () => null,
    standardInput: () => new Uint8Array(0),
    cpuCount: () => 1,
    modules,
    knowsCommand: () => true,
  };
}
