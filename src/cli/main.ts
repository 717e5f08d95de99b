/** The entry point of the `sextet` command. Exit codes: 0 success, 1 failure, 2 usage error. */
import { SEXTET_VERSION } from '../base/version.js';
import { saveCodeCache } from '../server/bundle/api.js';
import { runningDeployments } from '../deploy/running/deployments.js';
import { ORIGIN_VARIABLE } from '../deploy/running/launched.js';
import { clientArguments } from './redis-cli.js';
import { isClientShim } from '../redis-cli/program.js';
import { currentShell, program } from './up/shell-command.js';
import { findSubcommand, parseCommandLine } from './command-line.js';
import { findProject, type Project } from './deployment/project.js';
import { isStart, selectionOf } from './deployment/selection.js';
import { runProgram } from '../terminal/run-program.js';
import type { Subcommand } from '../terminal/subcommand.js';
import type { Terminal } from '../terminal/terminal.js';

export { DevClient } from '../embed/dev/client.js';
export { findDevDirectory } from '../embed/dev/location.js';
export { serveDirectory } from '../embed/dev/server.js';
export { subprocessStarters } from '../embed/subprocess/start.js';
export { serveGrading } from '../learn/homework/worker.js';
export { serveSeeds } from './sim/worker.js';

// Here and not in `main`, because the other exports need the cache too.
saveCodeCache('started');

/** Called by bin/sextet.js with the root directory of the package. */
export function main(root: string): Promise<void> {
  const args = process.argv.slice(2);
  const isClient = args[0] === 'cli';
  const isShim = isClient && isClientShim(process.env);
  const call = {
    args,
    name: program(currentShell(root)),
    helpArgs: findSubcommand(args[0]) ? `${args[0]} --help` : '--help',
    usageExitCode: isShim ? 1 : 2, // redis-cli has no exit code 2
  };
  return runProgram(call, async (terminal) => {
    const words = isClient ? ['cli', ...clientArguments(args.slice(1))] : args;
    const invocation = parseCommandLine(words, process.env, (command) =>
      isShim ? null : projectFor(command, words, terminal),
    );
    if (invocation.kind === 'run') {
      const { command, options } = invocation;
      const origin = selectionOf(options)?.origin;
      if (origin && !command.passesThrough) process.env[ORIGIN_VARIABLE] = JSON.stringify(origin);
      return command.run(options, terminal, root);
    }
    terminal.print(invocation.kind === 'help' ? invocation.text : `sextet ${SEXTET_VERSION}`);
    return 0;
  });
}

function projectFor(command: Subcommand, words: readonly string[], terminal: Terminal): Project | null {
  let from: string;
  try {
    from = process.cwd();
  } catch {
    return null; // the directory was deleted, which does not matter to a command with an address
  }
  // Scripts call `cli -p` in loops, and without /proc the search for processes takes longer than the command.
  const needsProcesses = command.name !== 'exec' && !(command.name === 'cli' && /^-[hpsu]$/.test(words[1] ?? ''));
  const running = (): string[] =>
    needsProcesses ? runningDeployments().flatMap((one) => (one.isDevelopment ? [] : (one.folder ?? []))) : [];
  const project = findProject(from, { isStart: isStart(command), running });
  if (project.foreign) terminal.printError(`sextet: Ignoring ${project.foreign}, which belongs to another user.`);
  // A development directory can hide the project that `up` has started from the same folder.
  const outer = ['down', 'status'].includes(command.name) ? findProject(from, { isStart: true, running }).folder : from;
  if (outer.length < project.folder.length && outer !== from && !words.includes('--dir'))
    terminal.printError(`For the deployments of "up", run this command in ${outer}.`);
  return project;
}
