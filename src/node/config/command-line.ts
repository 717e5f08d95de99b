/**
 * Parses the arguments of `sextet-server` as redis-server does. Both the file and the options are optional.
 *
 *   sextet-server /path/redis.conf --port 7001 --bind 127.0.0.1 ::1 --save "" -
 *                 └ the file       └ appended to the file as lines            └ stdin, read between file and options
 *
 * An argument that starts with `--` is an option name, unless the previous option has no value yet. So `--port --bind`
 * sets the port to "--bind" and fails. Only `--save` (which disables snapshots) and `--sentinel` may have no value.
 */
import { describeNoSentinel, expectedLike, findLike } from './like.js';
import { MODULE_NAMES, moduleFile } from '../../base/modules.js';
import { DEFAULT_PROFILE, isProfileName, PROFILE_NAMES, PROFILES } from '../../base/profiles.js';
import { byteString } from '../../base/text.js';
import { Config } from './config.js';
import { ConfigLoader, type LoadFailure } from './load.js';
import { quote, splitArguments } from './setting.js';
import { readShorthands } from './shorthands.js';
import { trim } from '../../base/quoting.js';
import type { ConfigEnv } from './env.js';

/** The result of parsing the command line. `notes` holds warnings to write once the log is open. */
export type CommandLine =
  | { ok: true; run: true; config: Config; notes: readonly string[] }
  | { ok: true; run: false; print: string }
  | (LoadFailure & { notes: readonly string[] });

const USAGE = `Usage: sextet-server [CONFIG-FILE] [options] [-]

Options override the file. A single dash adds the directives on standard input.

Options:
       -h, --help             show this text
       -v, --version          show the version
       --<directive> <value>  any directive of redis.conf
       --like <name>          what you run in production, such as redis:8, valkey/valkey:9 or redis/redis-stack
                              (default: the environment variable SEXTET_LIKE)
       --compat <profile>     the server to behave as: ${PROFILE_NAMES.join(', ')} (default: redis-7.0)
       --modules <names>      built-in modules, separated by commas: ${MODULE_NAMES.join(', ')}, or all
       --loadmodule <file>    switch on a built-in module: ${MODULE_NAMES.map(moduleFile).join(', ')}

Examples:
       sextet-server --port 7001 --cluster-enabled yes --appendonly yes
       sextet-server ./redis.conf --like redis:8
       cat base.conf secrets.conf | sextet-server -

To run a sentinel, add --sentinel or use sextet-sentinel. It needs a config file.
`;

/** Modes of redis-server that sextet does not support. */
const UNSUPPORTED_MODES = ['--test-memory', '--check-system'];

/** Parses the process arguments, excluding the program name. */
export function parseCommandLine(typed: readonly string[], env: ConfigEnv): CommandLine {
  const config = new Config(env);
  for (const [name, value] of Object.entries(env.sentinel?.defaults ?? {}))
    config.set(config.find(name)!, [value], { inFile: true });
  const argv = typed.map((word) => withPlainDashes(word, config));
  const [first] = argv;
  const options = first === '--compat' || first === '--like' ? argv.slice(2) : argv;
  if (first === '-h' || first === '--help') return { ok: false, stderr: USAGE, log: '', notes: [] };
  const defaultLike = argv.includes('--like') ? undefined : env.like;
  if (defaultLike !== undefined && findLike(defaultLike) === null)
    return refuse(`SEXTET_LIKE must be ${expectedLike(defaultLike)}, got ${quote(byteString(defaultLike))}`);
  if (options[0] === '-v' || options[0] === '--version') return versionOf(argv, defaultLike);
  const missing = UNSUPPORTED_MODES.find((mode) => argv.includes(mode));
  if (missing !== undefined) return refuse(`sextet-server has no ${missing} mode`);
  const loader = new ConfigLoader(config, env);
  if (first === undefined && defaultLike === undefined) return { ok: true, run: true, config, notes: [] };
  const file = first === undefined || first.startsWith('-') ? null : absolutePath(first, env.cwd());
  config.file = file === null ? null : byteString(file);
  const lines = new OptionLines();
  lines.addAll(argv.slice(file === null ? 0 : 1), file === null);
  const shorthands = readShorthands(lines.text);
  if (typeof shorthands === 'string') return refuse(shorthands);
  if (defaultLike !== undefined) shorthands.like ??= findLike(defaultLike);
  if (shorthands.like?.service && env.sentinel) return refuse(describeNoSentinel(shorthands.like.service));
  const failure = loader.load(file, lines.standardInput, shorthands.lines.join('\n'), shorthands);
  if (file !== null && env.isOneTime?.(file)) config.file = null;
  const { notes } = loader;
  if (failure !== null) return { ...failure, notes };
  if (!shorthands.like?.rest || config.restPort === 0 || config.restToken !== '')
    return { ok: true, run: true, config, notes };
  if (defaultLike === undefined)
    return refuse(`--like ${shorthands.like.name} needs --rest-token <token>, or --rest-port 0 for no REST endpoint`);
  // The variable may be meant for `up` and `exec`, which need no token.
  config.set(config.find('rest-port')!, ['0'], { inFile: true });
  return { ok: true, run: true, config, notes: [...notes, 'The REST endpoint is off, because rest-token is not set.'] };
}

function refuse(reason: string): CommandLine {
  return { ok: false, stderr: `${reason}.\n`, log: '', notes: [] };
}

/** The output of `--version`, for the chosen profile. External tools look for `v=`, `malloc=` and `bits=`. */
function versionOf(argv: readonly string[], defaultLike: string | null = null): CommandLine {
  const after = (flag: string): string | null => (argv.includes(flag) ? (argv[argv.indexOf(flag) + 1] ?? '') : null);
  const like = after('--like') ?? defaultLike;
  const name = after('--compat') ?? (like === null ? DEFAULT_PROFILE.name : findLike(like)?.compat);
  if (name === undefined) return refuse(`--like must be ${expectedLike(like ?? '')}`);
  if (!isProfileName(name)) return refuse(`--compat must be one of ${PROFILE_NAMES.join(', ')}`);
  const { title, version } = PROFILES[name];
  return { ok: true, run: false, print: `${title} server v=${version} sha=00000000:0 malloc=libc bits=64 build=0\n` };
}

/** Turns `—port` back into `--port`. Web pages and word processors replace two hyphens with a dash. */
function withPlainDashes(word: string, config: Config): string {
  const [dashes, name] = /^[\u2010-\u2015\u2212]-?([a-z][\w-]*)/i.exec(word) ?? [];
  if (dashes === undefined || !(config.find(name!) || name === 'like' || name === 'modules')) return word;
  return `--${word.slice(dashes.length - name!.length)}`;
}

/** Converts command-line options to configuration file lines. */
class OptionLines {
  text = '';
  standardInput = false;
  private waitsForValue = false;

  addAll(words: readonly string[], fromTheFirst: boolean): void {
    for (const [i, word] of words.entries()) {
      const isLast = i === words.length - 1;
      if (word === '-' && (isLast || (i === 0 && fromTheFirst))) this.standardInput = true;
      else if (!this.waitsForValue && word.startsWith('--')) this.addName(byteString(word), words[i + 1]);
      else this.addValue(byteString(word));
    }
  }

  private addName(word: string, next: string | undefined): void {
    if (this.text !== '') this.text += '\n';
    this.text += `${word.slice(2)} `;
    this.waitsForValue = splitArguments(word)?.length === 1; // "--port 6380" may be a single argument
    if (word === '--sentinel' && (next === undefined || next.startsWith('--'))) this.waitsForValue = false;
    if (!this.waitsForValue || word.toLowerCase() !== '--save') return;
    if (next !== undefined && !next.startsWith('--')) return;
    this.text += '""';
    this.waitsForValue = next === undefined;
  }

  private addValue(word: string): void {
    this.text += `${quote(word)} `;
    this.waitsForValue = false;
  }
}

/** Resolves a path like Redis' `getAbsolutePath`: trims whitespace and resolves only leading `../` segments. */
export function absolutePath(path: string, cwd: string): string {
  let relative = trim(path);
  // Also matches absolute Windows paths, such as \\server\share and C:\redis.conf.
  if (/^(\/|\\\\|.:)/.test(relative)) return relative;
  let base = cwd.endsWith('/') ? cwd : `${cwd}/`;
  while (relative.startsWith('../')) {
    relative = relative.slice(3);
    if (base.length > 1) base = base.slice(0, base.lastIndexOf('/', base.length - 2) + 1);
  }
  return base + relative;
}
