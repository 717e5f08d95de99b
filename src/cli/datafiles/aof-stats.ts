/**
 * Totals the number and size of the commands in append-only files, grouped by file, database and command name. A SELECT
 * counts toward the database that it selects. The database is unknown before the first SELECT.
 */
import type { Request } from '../../datafiles/aof-file.js';
import { printable, printableBytes } from '../../terminal/key-text.js';
import type { Cell, Terminal } from '../../terminal/terminal.js';

const HEADER = ['file', 'database', 'command', 'count', 'bytes'];
/**
 * The maximum number of table rows. Without a limit, a file that is not an AOF could produce a row for every command.
 */
const MAX_ROWS = 200;
const NAME_CHARS = 32;

interface Sum {
  readonly file: string;
  readonly database: string;
  readonly command: string;
  count: number;
  bytes: number;
}

export class AofStats {
  private readonly sums = new Map<string, Sum>();
  private file = '';
  private database = '-';

  /** Starts a new file. The selected database does not carry over from the previous file. */
  begin(file: string): void {
    this.file = file;
    this.database = '-';
  }

  add(request: Request, bytes: number): void {
    if (request.argc === 2 && request.is(0, 'select'))
      this.database = printableBytes(request.text(1).slice(0, NAME_CHARS));
    const sum = this.sumOf(printableBytes(request.text(0).slice(0, NAME_CHARS).toUpperCase()));
    sum.count++;
    sum.bytes += bytes;
  }

  private sumOf(command: string): Sum {
    const { file, database, sums } = this;
    const key = `${file} ${database} ${command}`;
    const known = sums.get(key);
    if (known !== undefined) return known;
    if (sums.size >= MAX_ROWS && command !== '…') return this.sumOf('…');
    const sum = { file: printable(file), database, command, count: 0, bytes: 0 };
    sums.set(key, sum);
    return sum;
  }

  /** Returns the table of commands, or null if no command was read. */
  table(terminal: Terminal): string | null {
    const rows = [...this.sums.values()].map(({ file, database, command, count, bytes }): Cell[] => [
      file,
      database,
      command,
      `${count}`,
      `${bytes}`,
    ]);
    return rows.length === 0 ? null : terminal.table(HEADER, rows);
  }
}
