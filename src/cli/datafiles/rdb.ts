/**
 * `sextet rdb`: lists the keys of an RDB file (`--json`, `--csv`) or summarizes their memory usage (`--stats`).
 *
 *   memory        MEMORY USAGE of the key after loading into sextet
 *   redisMemory   the same for redis-server 7.0; `estimated` is true for module values
 *   bytes         the size of the key in the file
 *   length        the bytes of a string, or the number of elements of any other type
 *
 * A corrupt file is listed up to the corruption, and the exit code is 1.
 */
import { statSync } from 'node:fs';
import { verifyBackup } from '../../copy/backup.js';
import { isHeaderError, RdbFile, type RdbKey, type RdbListener } from '../../datafiles/rdb-file.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import {
  flagOption,
  integerOption,
  type ParsedOptions,
  type Subcommand,
  UsageError,
  withDefault,
} from '../../terminal/subcommand.js';
import { fileArgument, scanFile } from './file-scan.js';
import { csvKey, jsonKey, jsonText, printable } from '../../terminal/key-text.js';
import { RdbReport } from './rdb-report.js';
import type { Terminal } from '../../terminal/terminal.js';

const OPTIONS = {
  stats: flagOption('--stats', 'summarize memory usage; this is the default format'),
  top: withDefault(
    integerOption('--top <n>', 'number of largest keys, prefixes and slots in the summary', { min: 0, max: 100_000 }),
    10,
  ),
  json: flagOption('--json', 'list the keys as JSON, one object per line', {
    env: 'SEXTET_JSON',
    envDisabledBy: ['--csv', '--stats'],
  }),
  csv: flagOption('--csv', 'list the keys as CSV'),
  noColor: NO_COLOR_OPTION,
};

type RdbOptions = ParsedOptions<typeof OPTIONS>;

export const rdbCommand: Subcommand<typeof OPTIONS> = {
  name: 'rdb',
  args: '<file>',
  summary: 'list the keys of an RDB file or summarize their memory usage',
  description:
    'Summarize the memory usage of the keys in an RDB file by type, prefix, expiry time and slot, or list every key. ' +
    'The file may also be a directory written by "backup".',
  options: OPTIONS,
  examples: ['rdb dump.rdb --top 20', 'rdb dump.rdb --csv'],
  run: runRdb,
};

type Value = string | number | boolean | null;

// biome-ignore format: a table
const COLUMNS: readonly (readonly [name: string, cellOf: (key: RdbKey) => Value])[] = [
  ['database',    ({ database }) => database],
  ['slot',        ({ slot }) => slot],
  ['type',        ({ type }) => type],
  ['encoding',    ({ encoding }) => encoding],
  ['form',        ({ form }) => form],
  ['length',      ({ length }) => length],
  ['bytes',       ({ bytes }) => bytes],
  ['memory',      ({ memory }) => memory],
  ['expireAt',    ({ expireAt }) => expireAt],
  ['idleSeconds', ({ idleSeconds }) => idleSeconds],
  ['frequency',   ({ frequency }) => frequency],
  ['offset',      ({ offset }) => offset],
];

/** The columns that follow `key`. Add new columns here, so that existing CSV columns keep their positions. */
// biome-ignore format: a table
const COLUMNS_AFTER_KEY: typeof COLUMNS = [
  ['redisMemory', ({ redisMemory }) => redisMemory],
  ['estimated',   ({ isEstimate }) => isEstimate],
];

export async function runRdb(options: RdbOptions, terminal: Terminal): Promise<number> {
  const { json, csv, stats } = options;
  if ([json, csv, stats].filter((one) => one).length > 1)
    throw new UsageError('only one of --json, --csv and --stats can be used');
  const path = fileArgument(options.args);
  const paths = statSync(path, { throwIfNoEntry: false })?.isDirectory() ? (await verifyBackup(path)).paths : [path];
  if (json) return list(paths, jsonLine, terminal);
  if (!csv) return report(paths, options.top, terminal);
  const namesOf = (columns: typeof COLUMNS): string => columns.map(([name]) => name).join(',');
  terminal.print(`${namesOf(COLUMNS)},key,${namesOf(COLUMNS_AFTER_KEY)}`);
  return list(paths, csvLine, terminal);
}

/** Reads the files up to the first damaged one, and returns the last one that was read. */
async function scanFiles(paths: readonly string[], listener: RdbListener, terminal: Terminal): Promise<RdbFile> {
  const [path = '', ...others] = paths;
  const file = new RdbFile(path, listener);
  const isComplete = (await scanFile(file, terminal)) && file.damage === null;
  return isComplete && others.length > 0 ? scanFiles(others, listener, terminal) : file;
}

async function list(paths: readonly string[], lineOf: (key: RdbKey) => string, terminal: Terminal): Promise<number> {
  const file = await scanFiles(paths, { key: (key) => terminal.print(lineOf(key)), note: () => {} }, terminal);
  return exitCodeOf(file, terminal);
}

function jsonLine(key: RdbKey): string {
  const members = [...COLUMNS, ...COLUMNS_AFTER_KEY].map(([name, cellOf]) => `"${name}":${jsonValue(cellOf(key))}`);
  return `{${jsonKey(key.key)},${members.join(',')}}`;
}

function jsonValue(value: Value): string {
  return typeof value === 'string' ? jsonText(value) : String(value);
}

function csvLine(key: RdbKey): string {
  const cellsOf = (columns: typeof COLUMNS): string => columns.map(([, cellOf]) => cellOf(key) ?? '').join(',');
  return `${cellsOf(COLUMNS)},${csvKey(key.key)},${cellsOf(COLUMNS_AFTER_KEY)}`;
}

async function report(paths: readonly string[], top: number, terminal: Terminal): Promise<number> {
  const text = new RdbReport(Date.now(), top);
  const file = await scanFiles(paths, text, terminal);
  terminal.print(text.text(terminal));
  if (file.libraries > 0) terminal.print(`\nFunction libraries: ${file.libraries}`);
  if (file.definitions.length > 0) terminal.print(`\nDefinitions: ${file.definitions.join(', ')}`);
  if (file.moduleWarning !== null) terminal.print(`\n${file.moduleWarning}`);
  return exitCodeOf(file, terminal);
}

function exitCodeOf(file: RdbFile, terminal: Terminal): number {
  const { damage, otherKind } = file;
  if (damage === null) return 0;
  const { isForeign, offset, reason } = damage;
  if (otherKind !== null) terminal.printError(printable(otherKind));
  else if (isHeaderError(damage))
    terminal.printError('This is not an RDB file: it does not start with REDIS or VALKEY.');
  else if (isForeign) terminal.printError(`The file has unsupported content at offset ${offset}: ${reason}`);
  else
    terminal.printError(
      `The file is corrupt at offset ${offset}: ${reason}. Run "${terminal.program} check-rdb" for details.`,
    );
  return 1;
}
