/**
 * `sextet check-rdb`: validates an RDB file and reports the first corruption. It never modifies the file.
 *
 * The output and exit codes match redis-check-rdb: 0 if the file is valid, 1 if it is corrupt or unreadable. A table of
 * the keys read before any corruption follows the output.
 */
import { describeType, type RdbDamage, RdbFile } from '../../tools/rdb/rdb-file.js';
import type { CliOptions } from '../arguments.js';
import { fileOf, walk } from '../file-walk.js';
import { printable, printableBytes, shownKey } from '../key-text.js';
import { describeUnloadable, Tally, tallyTable } from './rdb-tally.js';
import type { Terminal } from '../terminal.js';

const KEY_CHARS = 128;

export async function runCheckRdb(told: CliOptions, terminal: Terminal): Promise<number> {
  const file = await sayRdb(fileOf(told), terminal);
  if (file === null) return 1;
  const { damage, trailingBytes } = file;
  if (trailingBytes > 0) terminal.say(`\n[info] ${trailingBytes} bytes after the end of the RDB file`);
  return damage === null ? 0 : 1;
}

/** Checks an RDB file, or the RDB preamble of an AOF, and prints the report. Returns null if stdout was closed. */
export async function sayRdb(path: string, terminal: Terminal): Promise<RdbFile | null> {
  const tally = new Tally(Date.now());
  const note = (offset: number, text: string): void => terminal.say(`[offset ${offset}] ${printableBytes(text)}`);
  const file = new RdbFile(path, { key: (key) => tally.add(key), note });
  terminal.say(`[offset 0] Checking RDB file ${printable(path)}`);
  if (!(await walk(file, terminal))) return null;
  const { damage } = file;
  if (damage === null) note(file.endsAt, '\\o/ RDB looks OK! \\o/');
  else sayDamage(damage, terminal);
  if (damage !== null && file.otherKind !== null) terminal.say(`[info] ${printable(file.otherKind)}`);
  if (file.isPacked) terminal.say('[info] compressed with gzip: offsets refer to the uncompressed data');
  terminal.say(`[info] ${tally.keys} keys read`);
  terminal.say(`[info] ${tally.mortals} expires`);
  terminal.say(`[info] ${tally.expired} already expired`);
  if (file.libraries > 0) terminal.say(`[info] ${file.libraries} function libraries`);
  if (file.emptyKeys > 0) terminal.say(`[info] ${file.emptyKeys} empty keys, which are skipped on load`);
  for (const line of describeUnloadable(tally)) terminal.say(`[info] ${line}`);
  if (tally.keys > 0) terminal.say(`\n${tallyTable(tally, terminal)}`);
  return file;
}

function sayDamage({ reason, offset, doing, isForeign, key }: RdbDamage, terminal: Terminal): void {
  terminal.say(isForeign ? '--- NOT CORRUPT, BUT NOT SUPPORTED BY SEXTET ---' : '--- RDB ERROR DETECTED ---');
  terminal.say(`[offset ${offset}] ${printable(reason)}`);
  terminal.say(`[additional info] While doing: ${doing}`);
  if (key === null) return;
  terminal.say(`[additional info] Reading key '${shownKey(key.key, KEY_CHARS)}'`);
  terminal.say(`[additional info] Reading type ${describeType(key.rdbType)}`);
  terminal.say(`[additional info] This key starts at offset ${key.offset}; all earlier data was read`);
}
