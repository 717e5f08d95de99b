/**
 * `sextet check-rdb`: validates an RDB file and reports the first corruption. It never modifies the file.
 *
 * The output and exit codes match redis-check-rdb: 0 if the file is valid, 1 if it is corrupt or unreadable. A table of
 * the keys read before any corruption follows the output. Unlike redis-check-rdb, it also reports a key that occurs
 * twice in a database, because no server loads such a file.
 */
import { describeType, type RdbDamage, RdbFile } from '../../datafiles/rdb-file.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import type { ParsedOptions, Subcommand } from '../../terminal/subcommand.js';
import { fileArgument, scanFile } from './file-scan.js';
import { printable, printableBytes, formatKey } from '../../terminal/key-text.js';
import { describeUnloadable, RdbStats, statsTable } from './rdb-stats.js';
import type { Terminal } from '../../terminal/terminal.js';

const OPTIONS = {
  noColor: NO_COLOR_OPTION,
};

type CheckRdbOptions = ParsedOptions<typeof OPTIONS>;

export const checkRdbCommand: Subcommand<typeof OPTIONS> = {
  name: 'check-rdb',
  args: '<file>',
  summary: 'validate an RDB file',
  description:
    'Validate an RDB file from sextet, Redis or Valkey, as redis-check-rdb does. The file may be compressed with gzip. ' +
    'The exit code is 1 if it is corrupt or unreadable.',
  options: OPTIONS,
  examples: ['check-rdb dump.rdb'],
  run: runCheckRdb,
};

const KEY_CHARS = 128;

async function runCheckRdb(options: CheckRdbOptions, terminal: Terminal): Promise<number> {
  const file = await checkRdbFile(fileArgument(options.args), terminal);
  if (file === null) return 1;
  const { damage, trailingBytes } = file;
  if (trailingBytes > 0) terminal.print(`\n[info] ${trailingBytes} bytes after the end of the RDB file`);
  return damage === null ? 0 : 1;
}

/** Checks an RDB file, or the RDB preamble of an AOF, and prints the report. Returns null if stdout was closed. */
export async function checkRdbFile(path: string, terminal: Terminal): Promise<RdbFile | null> {
  const stats = new RdbStats(Date.now());
  const note = (offset: number, text: string): void => terminal.print(`[offset ${offset}] ${printableBytes(text)}`);
  const file = new RdbFile(path, { key: (key) => stats.add(key), note });
  terminal.print(`[offset 0] Checking RDB file ${printable(path)}`);
  if (!(await scanFile(file, terminal))) return null;
  const { damage } = file;
  if (damage === null) note(file.endsAt, '\\o/ RDB looks OK! \\o/');
  else printCorruption(damage, terminal);
  if (damage !== null && file.otherKind !== null) terminal.print(`[info] ${printable(file.otherKind)}`);
  if (file.isCompressed) terminal.print('[info] compressed with gzip: offsets refer to the uncompressed data');
  terminal.print(`[info] ${stats.keys} keys read`);
  terminal.print(`[info] ${stats.volatileKeys} expires`);
  terminal.print(`[info] ${stats.expired} already expired`);
  if (file.libraries > 0) terminal.print(`[info] ${file.libraries} function libraries`);
  for (const label of file.definitions) terminal.print(`[info] ${label}`);
  if (file.moduleWarning !== null) terminal.print(`[warning] ${file.moduleWarning}`);
  if (file.emptyKeys > 0) terminal.print(`[info] ${file.emptyKeys} empty keys, which are skipped on load`);
  for (const line of describeUnloadable(stats)) terminal.print(`[info] ${line}`);
  if (stats.keys > 0) terminal.print(`\n${statsTable(stats, terminal)}`);
  return file;
}

function printCorruption({ reason, offset, doing, isForeign, key }: RdbDamage, terminal: Terminal): void {
  terminal.print(isForeign ? '--- NOT CORRUPT, BUT NOT SUPPORTED BY SEXTET ---' : '--- RDB ERROR DETECTED ---');
  terminal.print(`[offset ${offset}] ${printable(reason)}`);
  terminal.print(`[additional info] While doing: ${doing}`);
  if (key === null) return;
  terminal.print(`[additional info] Reading key '${formatKey(key.key, KEY_CHARS)}'`);
  terminal.print(`[additional info] Reading type ${describeType(key.rdbType)}`);
  terminal.print(`[additional info] This key starts at offset ${key.offset}; all earlier data was read`);
}
