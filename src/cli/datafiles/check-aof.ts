/**
 * `sextet check-aof`: validates an append-only file, or all files of a manifest, and can truncate a corrupt tail.
 *
 * The output and exit codes match redis-check-aof: 0 if the file is valid, empty or was repaired, otherwise 1. An RDB
 * preamble is checked as by `check-rdb`. A table of the commands in the file follows the output.
 */
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline/promises';
import {
  AofFile,
  truncateFile,
  describeManifestError,
  kindOfFile,
  type Manifest,
  type ManifestPart,
  otherKindOf,
  readManifest,
  removeCopyIds,
  sizeOf,
} from '../../datafiles/aof-file.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import {
  flagOption,
  integerOption,
  type ParsedOptions,
  type Subcommand,
  UsageError,
} from '../../terminal/subcommand.js';
import { checkRdbFile } from './check-rdb.js';
import { fileArgument, scanFile } from './file-scan.js';
import { printable } from '../../terminal/key-text.js';
import type { Terminal } from '../../terminal/terminal.js';
import { AofStats } from './aof-stats.js';
import { describeCorruption } from './aof-messages.js';

const OPTIONS = {
  fix: flagOption('--fix', 'truncate the last file after its valid part; asks for confirmation'),
  until: integerOption(
    '--truncate-to-timestamp <seconds>',
    'remove the commands written after this Unix time; needs aof-timestamp-enabled',
    { min: 0, max: Number.MAX_SAFE_INTEGER },
  ),
  noColor: NO_COLOR_OPTION,
};

type CheckAofOptions = ParsedOptions<typeof OPTIONS>;

export const checkAofCommand: Subcommand<typeof OPTIONS> = {
  name: 'check-aof',
  args: '<file>',
  summary: 'validate or repair an append-only file',
  description:
    'Validate an append-only file, or all files of a manifest, as redis-check-aof does. The exit code is 1 if a file is ' +
    'corrupt and was not repaired.',
  options: OPTIONS,
  examples: ['check-aof appendonlydir/appendonly.aof.manifest', 'check-aof --fix appendonly.aof'],
  run: (options, terminal) => checkAof(options, terminal, promptOnStdin),
};

/** Prompts the user and returns the line entered, or an empty string if stdin is closed. */
type Prompt = (question: string) => Promise<string>;

/** The result of checking one file. For `failed`, the reason has already been printed. */
type CheckResult = 'valid' | 'empty' | 'truncated' | 'truncated-to-timestamp' | 'failed';

interface Part {
  /** The name to use in messages. */
  readonly name: string;
  readonly path: string;
  readonly isLast: boolean;
}

export async function checkAof(options: CheckAofOptions, terminal: Terminal, prompt: Prompt): Promise<number> {
  const path = fileArgument(options.args);
  if (options.fix && options.until !== null)
    throw new UsageError('--fix and --truncate-to-timestamp cannot be used together');
  const check = new AofChecker(terminal, prompt, options.fix, options.until);
  const isValid = kindOfFile(path) === 'manifest' ? await check.manifest(path) : await check.singleFile(path);
  const table = check.stats.table(terminal);
  if (table !== null) terminal.print(`\n${table}`);
  return isValid ? 0 : 1;
}

async function promptOnStdin(question: string): Promise<string> {
  process.stdout.write(question);
  const lines = createInterface({ input: process.stdin });
  for await (const line of lines) return line;
  return '';
}

/** The position of a timestamp annotation that is later than --truncate-to-timestamp or cannot be parsed. */
interface TruncationPoint {
  readonly at: number;
  readonly why: 'later' | 'unreadable';
}

class AofChecker {
  readonly stats = new AofStats();

  constructor(
    private readonly terminal: Terminal,
    private readonly prompt: Prompt,
    private readonly shouldFix: boolean,
    /** The value of --truncate-to-timestamp: the latest Unix time to keep, in seconds. */
    private readonly until: number | null,
  ) {}

  private print(text: string): void {
    this.terminal.print(printable(text));
  }

  async manifest(path: string): Promise<boolean> {
    this.print('Start checking Multi Part AOF');
    const found = readManifest(path);
    if (!found.ok) {
      for (const line of describeManifestError(found.error))
        this.terminal.print(line.split('\n').map(printable).join('\n'));
      return false;
    }
    if (!(await this.parts(found.manifest, dirname(path)))) return false;
    this.print('All AOF files and manifest are valid');
    return true;
  }

  private async parts({ base, incrs }: Manifest, dir: string): Promise<boolean> {
    const last = incrs.at(-1) ?? base;
    const partOf = (part: ManifestPart): Part => {
      const name = Buffer.from(part.name, 'latin1').toString('utf8');
      return { name, path: join(dir, name), isLast: part === last };
    };
    if (base !== null && !(await this.base(partOf(base)))) return false;
    if (incrs.length > 0) this.print('Start to check INCR files.');
    for (const incr of incrs) {
      const part = partOf(incr);
      if (!this.report(`INCR AOF ${part.name}`, part.name, await this.checkFile(part, 'commands'))) return false;
    }
    return true;
  }

  private async base(part: Part): Promise<boolean> {
    const form = kindOfFile(part.path) === 'rdb' ? 'rdb' : 'commands';
    this.print(`Start to check BASE AOF (${form === 'rdb' ? 'RDB' : 'RESP'} format).`);
    return this.report(`BASE AOF ${part.name}`, part.name, await this.checkFile(part, form));
  }

  /** Checks a single-file AOF, the format used before Redis 7.0. */
  async singleFile(path: string): Promise<boolean> {
    this.print('Start checking Old-Style AOF');
    const form = kindOfFile(path) === 'rdb' ? 'rdb' : 'commands';
    return this.report(`AOF ${path}`, path, await this.checkFile({ name: path, path, isLast: true }, form));
  }

  private report(title: string, name: string, result: CheckResult): boolean {
    if (result === 'valid') this.print(`${title} is valid`);
    else if (result === 'empty') this.print(`${title} is empty`);
    else if (result === 'truncated') this.print(`Successfully truncated AOF ${name}`);
    else if (result === 'truncated-to-timestamp')
      this.print(`Successfully truncated AOF ${name} to timestamp ${this.until}`);
    return result !== 'failed';
  }

  private async checkFile(part: Part, form: 'rdb' | 'commands'): Promise<CheckResult> {
    if (sizeOf(part.path) === 0) return 'empty';
    let offset = 0;
    if (form === 'rdb') {
      const rdb = await checkRdbFile(part.path, this.terminal);
      if (rdb === null) return 'failed';
      if (rdb.damage !== null) return this.failed('RDB preamble of AOF file is not sane, and --fix cannot repair it.');
      this.print('RDB preamble is OK, proceeding with AOF tail...');
      offset = rdb.endsAt;
    }
    return this.commands(part, offset);
  }

  private async commands(part: Part, offset: number): Promise<CheckResult> {
    this.stats.begin(basename(part.path));
    let cut: TruncationPoint | null = null;
    const file: AofFile = new AofFile(part.path, offset, {
      command: (request, bytes) => cut === null && this.stats.add(request, bytes),
      annotation: (text, at) => {
        cut ??= this.truncationPointAt(text, at);
        if (cut !== null) file.close();
      },
    });
    const isComplete = await scanFile(file, this.terminal);
    if (cut !== null) return this.truncateToTimestamp(part, cut);
    return isComplete ? this.analyze(part, file) : 'failed'; // never truncate a file that was only partly read
  }

  /** Returns where to truncate the file, or null if the commands after this annotation are kept. */
  private truncationPointAt(text: string, at: number): TruncationPoint | null {
    if (this.until === null || !text.startsWith('#TS:')) return null;
    const seconds = /^#TS:\s*([+-]?\d+)\r$/.exec(text)?.[1];
    if (seconds === undefined) return { at, why: 'unreadable' };
    return Number(seconds) > this.until ? { at, why: 'later' } : null;
  }

  private truncateToTimestamp({ path, isLast }: Part, { at, why }: TruncationPoint): CheckResult {
    const until = this.until ?? 0;
    if (why === 'unreadable') return this.failed('Invalid timestamp annotation');
    if (at === 0) return this.failed(`Nothing would be left of ${path}: its first timestamp is after ${until}.`);
    if (!isLast) {
      this.print(
        `Failed to truncate AOF ${path} to timestamp ${until} to offset ${at} because it is not the last file.`,
      );
      return this.failed('To cut the AOF there, remove the later files and their lines in the manifest first.');
    }
    this.truncate(path, at);
    return 'truncated-to-timestamp';
  }

  private async analyze(part: Part, file: AofFile): Promise<CheckResult> {
    const { bytes, damage, lineNumber, validUpTo } = file;
    const message = damage === null ? null : describeCorruption(damage, { ...part, isInMulti: file.isInMulti });
    if (message !== null) this.print(message);
    const lost = bytes - validUpTo;
    if (lost === 0 && this.until !== null) {
      this.print(`No record of ${part.name} is newer than ${this.until}`);
      return 'valid';
    }
    const summary = `size=${bytes}, ok_up_to=${validUpTo}, ok_up_to_line=${lineNumber}, diff=${lost}`;
    this.print(`AOF analyzed: filename=${part.name}, ${summary}`);
    if (lost === 0) return 'valid';
    const other = validUpTo === 0 ? otherKindOf(part.path) : null;
    // Refuse to repair a file in another format, because --fix would truncate it to zero bytes.
    if (other !== null) return this.failed(`${other} It cannot be repaired.`);
    if (this.shouldFix) return this.fix(part, bytes, validUpTo);
    return this.failed(`AOF ${part.name} is not valid. Use the --fix option to try fixing it.`);
  }

  private async fix({ name, path, isLast }: Part, bytes: number, soundUpTo: number): Promise<CheckResult> {
    if (!isLast) return this.failed(`Failed to truncate AOF ${name} because it is not the last file`);
    const lost = bytes - soundUpTo;
    this.print(`Repairing ${name} (${bytes} bytes) deletes its last ${lost} bytes and keeps ${soundUpTo}`);
    const answer = await this.prompt('Continue? [y/N]: ');
    if (!/^y/i.test(answer)) return this.failed('Aborting...');
    this.truncate(path, soundUpTo);
    return 'truncated';
  }

  private truncate(path: string, size: number): void {
    for (const name of removeCopyIds(path))
      this.print(`Removed ${name}, because the node may now lack acknowledged writes`);
    truncateFile(path, size);
  }

  private failed(text: string): CheckResult {
    this.print(text);
    return 'failed';
  }
}
