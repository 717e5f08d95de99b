/** `sextet shims`: lets scripts and tutorials that call redis-server and redis-cli run without Redis. */
import { delimiter, resolve } from 'node:path';
import { plugAndPlayFlags } from '../embed/dev/launch.js';
import { writeShims } from '../deploy/shims.js';
import { shellQuote } from '../system/shell-quote.js';
import { NO_COLOR_OPTION } from '../terminal/common-options.js';
import { LIKE_OPTION } from '../terminal/like-option.js';
import { type ParsedOptions, type Subcommand, UsageError } from '../terminal/subcommand.js';
import type { Terminal } from '../terminal/terminal.js';

const OPTIONS = {
  // The shims read SEXTET_LIKE when they run, so its present value is not written into them.
  like: {
    flags: LIKE_OPTION.flags,
    description: 'what all the programs behave as, such as redis:8 or valkey/valkey:9',
    parse: LIKE_OPTION.parse,
  },
  noColor: NO_COLOR_OPTION,
};

export const shimsCommand: Subcommand<typeof OPTIONS> = {
  name: 'shims',
  args: '<dir>',
  summary: 'write redis-server, redis-cli and others that run sextet',
  description:
    "Write scripts with the names of Redis' and Valkey's programs into a directory, and print the command that puts " +
    'it on PATH. No other program is overwritten.',
  options: OPTIONS,
  examples: ['shims redis-bin', 'shims redis-bin --like redis:8'],
  run: runShims,
};

async function runShims(
  { args, like }: ParsedOptions<typeof OPTIONS>,
  terminal: Terminal,
  root: string,
): Promise<number> {
  if (args.length !== 1 || !args[0]) throw new UsageError('expected one directory');
  if (like?.rest || like?.service)
    throw new UsageError(`${like.name} has no programs. Use "${terminal.program} up --like ${like.name}".`);
  const dir = resolve(args[0]);
  if (dir.includes(delimiter) || /\p{Cc}/u.test(dir))
    throw new UsageError(`a directory on PATH cannot have "${delimiter}" or a control character in its path`);
  // Without `--`, Node.js looks for --env-file even among the arguments of the script.
  const endOfFlags = process.versions.bun === undefined ? ['--'] : [];
  const flags = process.versions.deno === undefined ? [...plugAndPlayFlags(root), ...endOfFlags] : ['run', '-A'];
  const names = await writeShims(dir, { runtime: [process.execPath, ...flags], root, like: like?.name ?? null });
  // Only the command goes to stdout, so that a script can evaluate it.
  terminal.printError(`Wrote redis-server, redis-cli and ${names.length - 2} more programs. To put them on PATH:`);
  terminal.print(
    process.platform === 'win32'
      ? `$env:Path = '${dir.replaceAll("'", "''")};' + $env:Path`
      : `export PATH=${shellQuote(dir)}:"$PATH"`,
  );
  return 0;
}
