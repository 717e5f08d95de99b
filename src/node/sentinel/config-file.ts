/** Connects the Sentinel core to its configuration file: parses the command line, and saves the state. */
import { type Files, messageOf, replaceFile } from '../../base/host.js';
import { directiveName } from '../../sentinel/directives.js';
import type { Sentinel } from '../../sentinel/sentinel.js';
import { type CommandLine, parseCommandLine } from '../config/command-line.js';
import type { Config } from '../config/config.js';
import type { ConfigEnv } from '../config/env.js';
import { textOf } from '../config/file/text.js';
import { formatArguments } from '../config/format-arguments.js';
import { fatal, type LoadFailure } from '../config/load.js';
import { rewriteConfig } from '../config/rewrite.js';
import { sentinelGroups } from './commands.js';

/** Parses the arguments of `sextet-sentinel`. The `sentinel` lines are checked later, by `loadSentinelLines`. */
export function parseSentinelCommandLine(argv: readonly string[], env: ConfigEnv): CommandLine {
  const groups = sentinelGroups();
  const knowsCommand = (name: string): boolean => groups.some(({ rows }) => rows.some((row) => row[0] === name));
  const defaults = { port: '26379', 'protected-mode': 'no' };
  return parseCommandLine(argv, { ...env, knowsCommand, sentinel: { groups, defaults } });
}

export function loadSentinelLines(core: Sentinel, { sentinelLines, profile }: Config): LoadFailure | null {
  const invalid = core.load(sentinelLines.map(({ args }) => args));
  return invalid === null ? null : fatal(`${sentinelLines[invalid.index]?.location}${invalid.error}`, profile);
}

/** The errors that mean that the file cannot be replaced, such as a file that is mounted into a container by itself. */
const CANNOT_REPLACE = /^(Device or resource busy|Permission denied|Operation not permitted|Read-only file system)/;

/** Rewrites and syncs the file. `users` has one line per ACL user. Returns the system's error message, or null. */
export function saveSentinelFile(
  files: Files,
  config: Config,
  core: Sentinel,
  users: readonly string[],
): string | null {
  const path = config.file;
  if (path === null) throw new Error('a sentinel cannot start without a file');
  const lines = core.directives().map(({ args, isDefault }) => ({
    name: args[0],
    text: `sentinel ${formatArguments(args)}`,
    needed: isDefault !== true,
  }));
  try {
    const old = textOf(files.read(path) ?? new Uint8Array(0));
    const text = rewriteConfig(old, config, { users, force: false, sentinel: { lines, nameOf: directiveName } });
    const bytes = Buffer.from(text, 'latin1');
    const error = replaceFile(files, path, `${path}.rewrite`, bytes);
    if (error === null || !CANNOT_REPLACE.test(error)) return error;
    const file = files.overwrite(path, bytes);
    try {
      file.sync();
    } finally {
      file.close();
    }
    return null;
  } catch (error) {
    return messageOf(error);
  }
}
