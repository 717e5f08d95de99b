/**
 * The configuration file, line by line: text in, a filled `Config` or the reason why not.
 *
 *    file ──┐
 *    stdin ─┼─▶ one text ──▶ lines ──▶ words ──┬─▶ a directive of the table takes its arguments
 *    argv ──┘                                  ├─▶ include: another text, read in place
 *                                              └─▶ user, loadmodule, rename-command, x.y: kept for others
 *
 * Lines from the command line stand behind the file's last line and are counted on, so an error there has a line number
 * too. The first error ends the reading; its block is that of Redis, with one line of ours below where we can guess the
 * cause.
 */
import { byteString, decodeText } from '../../base/text.js';
import { trim } from '../../base/quoting.js';
import { Declarations } from './user-lines.js';
import type { Config } from './config.js';
import { hintFor, isVariable } from './file/hints.js';
import { asMeant, beforeValue, isUtf8, type LookAlike, lookAlikes } from './file/look-alikes.js';
import { cText, splitArguments } from './setting.js';
import { textOf } from './file/text.js';
import type { ConfigEnv } from './env.js';

/** `stderr` goes there, `log` is a warning for the log; one of them is empty. The process exits with 1. */
export interface LoadFailure {
  readonly ok: false;
  readonly stderr: string;
  readonly log: string;
}

/** Old directives that are accepted without effect, as long as they have one argument. */
const DEPRECATED = ['list-max-ziplist-entries', 'list-max-ziplist-value', 'lua-replicate-commands'];

/** Redis recurses until its stack ends; a file that includes itself is told so here. */
const INCLUDE_DEPTH_MAX = 100;

const MEANT = 'If it belongs there, put the value in straight quotes.';

type Wrong = string | LoadFailure | null;

export class ConfigLoader {
  /** Warnings for the log, once it is open. */
  readonly notes: string[] = [];
  private inFile = false;
  private depth = 0;
  private line = { number: 0, text: '' };
  private readonly declarations: Declarations;
  private readonly removedCommands = new Set<string>();
  private readonly addedCommands = new Set<string>();

  constructor(
    private readonly config: Config,
    private readonly world: ConfigEnv,
  ) {
    this.declarations = new Declarations(config);
  }

  /** `options` is text in the form of a file, from the command line. */
  load(file: string | null, withStandardInput: boolean, options: string): LoadFailure | null {
    return this.loadPart(file, withStandardInput, options);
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
      text += textOf(this.world.standardInput());
    }
    return this.loadText(options === null ? text : `${text}\n${options}`);
  }

  private readFile(path: string): string | LoadFailure {
    const isPattern = path.includes('*') || path.includes('?') || path.includes('[');
    let text = '';
    for (const found of isPattern ? this.world.matching(path) : [path]) {
      const read = this.world.read(found);
      if (!read.ok)
        return {
          ok: false,
          stderr: '',
          log: byteString(`Fatal error, can't open config file '${found}': ${read.error}`),
        };
      text += textOf(read.bytes);
    }
    return text;
  }

  private loadText(text: string): LoadFailure | null {
    this.inFile = true;
    for (const [i, line] of text.split('\n').entries()) {
      this.line = { number: i + 1, text: trim(cText(line)) };
      const wrong = this.loadTyped(line);
      if (typeof wrong === 'string') return fatal(this.place + wrong);
      if (wrong !== null) return wrong;
    }
    const wrong = this.checkWhole();
    this.inFile = false; // also behind an include: the lines that follow it are read as CONFIG SET reads
    return wrong === null ? null : fatal(wrong);
  }

  private get place(): string {
    return `Reading the configuration file, at line ${this.line.number}\n>>> '${this.line.text}'\n`;
  }

  private warn(text: string): void {
    this.notes.push(`WARNING: line ${this.line.number} of the configuration ${text}`);
  }

  /**
   * Reads a line that may have been typed badly or copied from a web page. Letters that look like others are read as
   * what they look like, unless the value is free text, which may have them: then only if it cannot be read as it
   * stands.
   */
  private loadTyped(typed: string): Wrong {
    const whole = cText(typed);
    const letters = lookAlikes(whole);
    const early = beforeValue(whole, letters);
    const line = trim(asMeant(whole, early));
    if (line === '' || line.startsWith('#')) return null;
    if (trim(typed.slice(whole.length).replaceAll('\0', '')) !== '')
      this.warn('has a zero byte, which hides its rest.');
    const [name = '', value = ''] = splitArguments(line) ?? [];
    const meant = trim(asMeant(whole, letters));
    const isFree = this.config.find(name)?.isFreeText ?? true;
    const wrong = this.loadLine(isFree ? line : meant);
    if (typeof wrong === 'string')
      return isFree && line !== meant && this.loadLine(meant) === null
        ? null
        : wrong + hintFor(line, letters, this.config);
    if (wrong === null && isFree) this.doubt(cText(name), value, letters.slice(early.length));
    return wrong;
  }

  /**
   * Warns of free text that was taken as it stands, but may not be what was meant. It may be a secret, so it is not
   * shown.
   */
  private doubt(name: string, value: string, letters: readonly LookAlike[]): void {
    const [letter] = letters;
    if (letter !== undefined)
      this.warn(`has ${letter.name} at column ${letter.column}, which is taken as a part of '${name}'. ${MEANT}`);
    else if (isVariable(value)) this.warn(`gives '${name}' the name of a variable: nobody replaces it in this file.`);
    else if (!isUtf8(this.line.text))
      this.warn(`is not in UTF-8, and '${name}' has its bytes as they are: clients may send others for it.`);
  }

  private checkWhole(): string | null {
    const { logfile } = this.config;
    const closed = logfile === '' ? null : this.world.tryAppend(decodeText(logfile));
    if (closed !== null) return `Can't open the log file: ${closed}`;
    const isBoth = this.config.clusterEnabled && this.config.replicaof !== null;
    return isBoth ? 'replicaof directive not allowed in cluster mode' : null;
  }

  private loadLine(line: string): Wrong {
    const words = splitArguments(line);
    if (words === null) return 'Unbalanced quotes in configuration line';
    const [first, ...args] = words;
    if (first === undefined) return null;
    const name = cText(first).toLowerCase();
    const directive = this.config.find(name);
    if (directive === undefined) return this.loadOther(name, args);
    if (!directive.severalArgs && args.length !== 1) return 'wrong number of arguments';
    const isOneText = directive.severalArgs && args.length === 1 && args[0] !== '';
    const taken = this.config.take(directive, isOneText ? (splitArguments(args[0]!) ?? []) : args, {
      inFile: this.inFile,
    });
    if (!taken.ok) return taken.error;
    if (taken.note !== undefined) this.notes.push(taken.note);
    return null;
  }

  private loadOther(name: string, args: readonly string[]): Wrong {
    if (DEPRECATED.includes(name) && args.length === 1) return null;
    if (name === 'include' && args.length === 1) return this.include(decodeText(cText(args[0]!)));
    if (name === 'rename-command' && args.length === 2) return this.renameCommand(args[0]!, args[1]!);
    if (name === 'user' && args.length >= 1) return this.declarations.wrongIn(args) ?? keep(this.config.users, args);
    if (name === 'loadmodule' && args.length >= 1) return keep(this.config.modules, args);
    if (name.includes('.'))
      return args.length === 0
        ? 'Module config specified without value'
        : keep(this.config.moduleSettings, [name, args.join(' ')]);
    if (name === 'sentinel') return args.length === 0 ? null : 'sentinel directive while not in sentinel mode';
    return 'Bad directive or wrong number of arguments';
  }

  private include(path: string): Wrong {
    if (this.depth === INCLUDE_DEPTH_MAX) return 'include is nested too deeply, does a file include itself?';
    this.depth += 1;
    const { line } = this;
    const failure = this.loadPart(path, false, null);
    this.line = line;
    this.depth -= 1;
    return failure;
  }

  private renameCommand(from: string, to: string): Wrong {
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
    return this.addedCommands.has(name) || (!this.removedCommands.has(name) && this.world.knowsCommand(name));
  }
}

function keep(list: (readonly string[])[], args: readonly string[]): null {
  list.push(args);
  return null;
}

function fatal(text: string): LoadFailure {
  return { ok: false, stderr: `\n*** FATAL CONFIG FILE ERROR (Redis 7.0.15) ***\n${text}\n`, log: '' };
}
