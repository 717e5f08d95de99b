/**
 * Loads a configuration into a `Config`, line by line.
 *
 *    file ──┐
 *    stdin ─┼─▶ one text ──▶ lines ──▶ args ──┬─▶ a directive from the table: sets its value
 *    argv ──┘                                 ├─▶ include: loads another file at this point
 *                                             └─▶ user, loadmodule, rename-command, x.y: stored for other modules
 *
 * Command-line options are appended to the file as lines, so their errors also have line numbers. Loading stops at the
 * first error. The error report matches Redis, followed by a hint if the cause can be guessed.
 */
import { messageOf } from '../../base/host.js';
import type { Profile } from '../../base/profiles.js';
import { settingsOf } from '../../base/services/table.js';
import { byteString, decodeText } from '../../base/text.js';
import { trim } from '../../base/quoting.js';
import { Declarations } from './user-lines.js';
import type { Config } from './config.js';
import { describeNewerDirectives, isNewerDirective, type Like } from './like.js';
import { hintFor, isVariable, OTHER_LINES } from './file/hints.js';
import { replaceLookAlikes, beforeValue, isUtf8, type LookAlike, lookAlikes } from './file/look-alikes.js';
import { cText, type Directive, splitArguments } from './setting.js';
import { expandShorthands, type Shorthands } from './shorthands.js';
import { textOf } from './file/text.js';
import type { ConfigEnv } from './env.js';

/**
 * A failure to load the configuration, after which the process exits with code 1. The message is in either `stderr` or
 * `log`, and the other field is empty.
 */
export interface LoadFailure {
  readonly ok: false;
  readonly stderr: string;
  readonly log: string;
}

/** Deprecated directives. They are accepted and ignored if they have exactly one argument. */
export const DEPRECATED = [
  'list-max-ziplist-entries',
  'list-max-ziplist-value',
  'lua-replicate-commands',
  'events-per-io-thread',
  // Not from Redis. A lab link or a node's redis.conf from an earlier release can have these.
  'cluster-verify-primary-id',
  'repl-stream-before-replies',
  'short-entry-header',
];

/**
 * The limit on nested includes, which catches a file that includes itself. Redis has no such limit and overflows its
 * stack.
 */
const INCLUDE_DEPTH_MAX = 100;

const MEANT = 'If this is intended, put the value in straight quotes.';

type LoadError = string | LoadFailure | null;

export class ConfigLoader {
  /** Warnings to write once the log is open. */
  readonly notes: string[] = [];
  private inFile = false;
  private depth = 0;
  private like: Like | null = null;
  private readonly newerDirectives = new Set<string>();
  private line = { number: 0, text: '' };
  private readonly declarations: Declarations;
  private readonly loaded = new Set<Directive>();
  private readonly removedCommands = new Set<string>();
  private readonly addedCommands = new Set<string>();

  constructor(
    private readonly config: Config,
    private readonly env: ConfigEnv,
  ) {
    this.declarations = new Declarations(config, env.sentinel?.groups);
  }

  /** Loads the file, stdin and `options`, which holds the command-line options as configuration lines. */
  load(file: string | null, withStandardInput: boolean, options: string, shorthands?: Shorthands): LoadFailure | null {
    this.like = shorthands?.like ?? null;
    const failure =
      this.loadPart(file, withStandardInput, options) ?? (shorthands ? this.loadShorthands(shorthands) : null);
    if (this.like && this.newerDirectives.size > 0)
      this.notes.push(`WARNING: ${describeNewerDirectives(this.like, [...this.newerDirectives])}`);
    this.config.applyModuleArguments();
    if (this.config.managedService !== 'none') this.applyServiceDefaults();
    // `compat` may be on any line, so the profile is known only now.
    for (const directive of this.loaded)
      if (!this.config.has(directive)) this.notes.push(this.config.describeForeign(directive));
    return failure;
  }

  private applyServiceDefaults(): void {
    const given = new Set([...this.loaded].map(({ field }) => field));
    for (const [name, value] of settingsOf(this.config.managedService)) {
      const directive = this.config.find(name)!;
      if (this.config.has(directive) && !given.has(directive.field))
        this.config.set(directive, [value], { inFile: true, atStartup: true });
    }
  }

  private loadShorthands(shorthands: Shorthands): LoadFailure | null {
    const isGiven = (name: string): boolean => [...this.loaded].some((directive) => directive.name === name);
    const { lines, note } = expandShorthands(shorthands, this.config, isGiven, this.env.sentinel !== undefined);
    if (note !== null) this.notes.push(note);
    return lines.length === 0 ? null : this.loadText(lines.join('\n'));
  }

  private loadPart(file: string | null, withStandardInput: boolean, options: string | null): LoadFailure | null {
    let text = '';
    if (file !== null) {
      const read = this.readFile(file);
      if (typeof read !== 'string') return read;
      text = read;
    }
    if (withStandardInput) {
      this.notes.push('Reading config from stdin');
      const read = decode('-', this.env.standardInput());
      if (typeof read !== 'string') return read;
      text += read;
    }
    return this.loadText(options === null ? text : `${text}\n${options}`);
  }

  private readFile(path: string): string | LoadFailure {
    const isPattern = path.includes('*') || path.includes('?') || path.includes('[');
    let text = '';
    for (const found of isPattern ? this.env.matching(path) : [path]) {
      const read = this.env.read(found);
      const part = read.ok ? decode(found, read.bytes) : cannotOpen(found, read.error);
      if (typeof part !== 'string') return part;
      text += part;
    }
    return text;
  }

  private loadText(text: string): LoadFailure | null {
    this.inFile = true;
    for (const [i, line] of text.split('\n').entries()) {
      this.line = { number: i + 1, text: trim(cText(line)) };
      const wrong = this.loadTyped(line);
      if (typeof wrong === 'string') return fatal(this.location + wrong, this.config.profile);
      if (wrong !== null) return wrong;
    }
    const wrong = this.checkConsistency();
    // As in Redis, the end of an included file also clears `inFile`, so the lines after an `include` follow the rules
    // of CONFIG SET.
    this.inFile = false;
    return wrong === null ? null : fatal(wrong, this.config.profile);
  }

  private get location(): string {
    return `Reading the configuration file, at line ${this.line.number}\n>>> '${this.line.text}'\n`;
  }

  private warn(text: string): void {
    this.notes.push(`WARNING: line ${this.line.number} of the configuration ${text}`);
  }

  /**
   * Loads a line that may contain look-alike characters, replacing them with ASCII. In a free-text value such
   * characters may be intentional, so they are replaced only if the line is otherwise invalid.
   */
  private loadTyped(typed: string): LoadError {
    const raw = cText(typed);
    const chars = lookAlikes(raw);
    const early = beforeValue(raw, chars);
    const line = trim(replaceLookAlikes(raw, early));
    if (line === '' || line.startsWith('#')) return null;
    if (trim(typed.slice(raw.length).replaceAll('\0', '')) !== '')
      this.warn('has a zero byte; the rest of the line is ignored.');
    const [name = '', value = ''] = splitArguments(line) ?? [];
    const meant = trim(replaceLookAlikes(raw, chars));
    const isFree = this.config.find(name)?.isFreeText ?? true;
    const wrong = this.loadLine(isFree ? line : meant);
    if (typeof wrong === 'string')
      return isFree && line !== meant && this.loadLine(meant) === null
        ? null
        : wrong + hintFor(line, chars, this.config);
    if (wrong === null && isFree) this.warnIfSuspicious(cText(name), value, chars.slice(early.length));
    return wrong;
  }

  /**
   * Warns about a free-text value that was accepted but looks unintended. The value may be a secret, so the warning
   * does not include it.
   */
  private warnIfSuspicious(name: string, value: string, chars: readonly LookAlike[]): void {
    const [char] = chars;
    if (char !== undefined)
      this.warn(`has ${char.name} at column ${char.column}, which becomes part of '${name}'. ${MEANT}`);
    else if (isVariable(value)) this.warn(`sets '${name}' to a variable name, but variables are not expanded.`);
    else if (!isUtf8(this.line.text))
      this.warn(`is not valid UTF-8; '${name}' keeps the raw bytes, which may differ from what clients send.`);
  }

  private checkConsistency(): string | null {
    const { logfile } = this.config;
    const closed = logfile === '' ? null : this.env.tryAppend(decodeText(logfile));
    if (closed !== null) return `Can't open the log file: ${closed}`;
    const isBoth = this.config.clusterEnabled && this.config.replicaof !== null;
    return isBoth ? 'replicaof directive not allowed in cluster mode' : null;
  }

  private loadLine(line: string): LoadError {
    const words = splitArguments(line);
    if (words === null) return 'Unbalanced quotes in configuration line';
    const [first, ...args] = words;
    if (first === undefined) return null;
    const name = cText(first).toLowerCase();
    const directive = this.config.find(name);
    if (directive === undefined) return this.loadOther(name, args);
    if (!directive.severalArgs && args.length !== 1) return 'wrong number of arguments';
    const isOneText = directive.severalArgs && args.length === 1 && args[0] !== '';
    const taken = this.config.set(directive, isOneText ? (splitArguments(args[0]!) ?? []) : args, {
      inFile: this.inFile,
      atStartup: true,
    });
    if (!taken.ok)
      return this.config.profile.server === 'valkey' ? taken.error.replace('master port', 'primary port') : taken.error;
    this.loaded.add(directive);
    if (taken.note !== undefined) this.notes.push(taken.note);
    return null;
  }

  private loadOther(name: string, args: readonly string[]): LoadError {
    if (DEPRECATED.includes(name) && args.length === 1) return null;
    if (name === 'include' && args.length === 1) return this.include(decodeText(cText(args[0]!)));
    if (name === 'rename-command' && args.length === 2) return this.renameCommand(args[0]!, args[1]!);
    if (name === 'user' && args.length >= 1) return this.declarations.validate(args) ?? keep(this.config.users, args);
    if (name === 'loadmodule' && args.length >= 1) return keep(this.config.modules, args);
    if (this.like && isNewerDirective(this.like, name, () => [...this.config.names(), ...OTHER_LINES, ...DEPRECATED])) {
      this.newerDirectives.add(name);
      return null;
    }
    if (name.includes('.'))
      return args.length === 0
        ? 'Module config specified without value'
        : keep(this.config.moduleSettings, [name, args.join(' ')]);
    if (name === 'sentinel') return args.length === 0 ? null : this.keepSentinelLine(args);
    return 'Bad directive or wrong number of arguments';
  }

  private keepSentinelLine(args: readonly string[]): LoadError {
    if (this.env.sentinel === undefined) return 'sentinel directive while not in sentinel mode';
    this.config.sentinelLines.push({ args, location: this.location });
    return null;
  }

  private include(path: string): LoadError {
    if (this.depth === INCLUDE_DEPTH_MAX) return 'includes are nested too deeply; check whether a file includes itself';
    this.depth += 1;
    const { line } = this;
    const failure = this.loadPart(path, false, null);
    this.line = line;
    this.depth -= 1;
    return failure;
  }

  private renameCommand(from: string, to: string): LoadError {
    const [old, name] = [from.toLowerCase(), to.toLowerCase()];
    if (old.includes('|') || !this.isCommand(old)) return 'No such command in rename-command';
    this.removedCommands.add(old);
    this.addedCommands.delete(old);
    if (to !== '') {
      if (this.isCommand(name)) return 'Target command name already exists';
      this.addedCommands.add(name);
    }
    this.config.renamedCommands.push([from, to]);
    return null;
  }

  private isCommand(name: string): boolean {
    return this.addedCommands.has(name) || (!this.removedCommands.has(name) && this.env.knowsCommand(name));
  }
}

function keep(list: (readonly string[])[], args: readonly string[]): null {
  list.push(args);
  return null;
}

export function fatal(text: string, { server, version }: Profile): LoadFailure {
  const product = server === 'valkey' ? 'Version' : 'Redis';
  return { ok: false, stderr: `\n*** FATAL CONFIG FILE ERROR (${product} ${version}) ***\n${text}\n`, log: '' };
}

function decode(path: string, bytes: Uint8Array): string | LoadFailure {
  try {
    return textOf(bytes);
  } catch (error) {
    return cannotOpen(path, messageOf(error));
  }
}

function cannotOpen(path: string, reason: string): LoadFailure {
  return { ok: false, stderr: '', log: byteString(`Fatal error, can't open config file '${path}': ${reason}`) };
}
