/**
 * The toolbox, from arguments to an exit code: 0 done, 1 it did not work, 2 it was told wrongly.
 *
 * The commands are a table; each is a file beside this one, gets the parsed arguments, and returns the exit code. An
 * error that people can put right is shown as its sentence alone; a bug of this program keeps its stack.
 */
import { UserError } from '../tools/trouble.js';
import { type CommandName, describeOptions, parseArguments, type CliOptions, UsageError } from './arguments.js';
import { runCheckAof } from './aof/check-aof.js';
import { runCheckRdb } from './rdb/check-rdb.js';
import { currentShell, program } from './cluster/shell-command.js';
import { runDoctor } from './doctor.js';
import { runDown } from './down.js';
import { runLab } from './lab/lab.js';
import { runRdb } from './rdb/rdb.js';
import { runSim } from './sim.js';
import { runStatus } from './status.js';
import { Terminal } from './terminal.js';
import { runUp } from './up.js';

export { subprocessStarters } from '../embed/subprocess/start.js';

declare const SEXTET_VERSION: string; // put in by the build

type Run = (told: CliOptions, terminal: Terminal, root: string) => Promise<number>;

// biome-ignore format: a table
const COMMANDS: readonly (readonly [CommandName, Run, string])[] = [
  ['up',        runUp,       'starts a cluster on this machine and stays in front; starts it again where one was'],
  ['status',    runStatus,   'shows the nodes, their roles and slots, and whether they agree'],
  ['down',      runDown,     'stops a cluster; its data stays'],
  ['doctor',    runDoctor,   'looks at running servers, Redis included, and says what is wrong and what to do: doctor [ADDRESS …]'],
  ['sim',       runSim,      'runs worlds of nodes in which things go wrong, and proves the rules; sim story [NAME] tells of one, sim LINK a run of the lab'],
  ['lab',       runLab,      'a page on which one sees a cluster think, and makes things go wrong in it: lab [LINK]; or a running one: lab ADDRESS'],
  ['check-rdb', runCheckRdb, 'says what stands in an RDB file, and where the first damage is: check-rdb FILE'],
  ['check-aof', runCheckAof, 'says what stands in an append-only file, and where the first damage is: check-aof FILE or MANIFEST'],
  ['rdb',       runRdb,      'lists the keys of an RDB file with their sizes, and the largest ones: rdb FILE'],
];

/** Called by bin/sextet.js with the folder of the package. */
export async function main(root: string): Promise<void> {
  // The reader may close the pipe early (`sextet status | head`): that is no reason to end the nodes as well.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  process.exitCode = await runCommand(process.argv.slice(2), root);
}

async function runCommand(args: readonly string[], root: string): Promise<number> {
  const environment = args.includes('--no-color') ? { ...process.env, NO_COLOR: '1' } : process.env;
  const terminal = new Terminal(process.stdout, process.stderr, environment, program(currentShell(root)));
  const [name = '--help', ...rest] = args;
  const command = COMMANDS.find(([one]) => one === name);
  try {
    if (command) return await runOne(command, rest, terminal, root);
    return runWithoutCommand(name, terminal);
  } catch (error) {
    if (error instanceof UsageError) {
      terminal.printError(
        `sextet: ${withoutLogins(error.message)}. "${terminal.program} ${command ? `${name} ` : ''}--help" shows what there is.`,
      );
      return 2;
    }
    if (!(error instanceof UserError)) throw error;
    terminal.printError(`sextet: ${withoutLogins(error.message)}`);
    return 1;
  }
}

/** Removes the passwords of addresses from arguments, so that an error may repeat them. */
function withoutLogins(text: string): string {
  return text.replace(/:\/+(?!\/|user:password@)\S*@/g, '://…@');
}

function runOne(
  [name, run, what]: (typeof COMMANDS)[number],
  args: string[],
  terminal: Terminal,
  root: string,
): Promise<number> {
  const told = parseArguments(name, args, process.env);
  if (!told.help) return run(told, terminal, root);
  terminal.print(`sextet ${name}: ${what}\n\n${describeOptions(name)}`);
  return Promise.resolve(0);
}

function runWithoutCommand(word: string, terminal: Terminal): number {
  if (word === '--version' || word === '-v') {
    terminal.print(`sextet ${SEXTET_VERSION}`);
    return 0;
  }
  if (!['--help', '-h', 'help'].includes(word)) throw new UsageError(`there is no command "${word}"`);
  const width = Math.max(...COMMANDS.map(([name]) => name.length));
  const lines = COMMANDS.map(([name, , what]) => `  ${name.padEnd(width)}  ${what}`);
  terminal.print(
    `sextet: a Redis Cluster in TypeScript\n\n${lines.join('\n')}\n\n${terminal.program} <command> --help tells the options of each.`,
  );
  return 0;
}
