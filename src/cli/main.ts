/**
 * The entry point of the `sextet` command. Exit codes: 0 success, 1 failure, 2 usage error.
 *
 * An error that the user can fix is printed as a message. Any other error is a bug and keeps its stack trace.
 */
import { SEXTET_VERSION } from '../base/version.js';
import { saveCodeCache } from '../server/bundle/api.js';
import { isStorageError } from '../server/file-error.js';
import { describeDenial } from '../server/permissions.js';
import { UserError } from '../tools/user-error.js';
import { isClientShim } from './client/program.js';
import { currentShell, program } from './cluster/shell-command.js';
import { findSubcommand, parseCommandLine } from './command-line.js';
import { redactCredentials } from './redact.js';
import { decodingHints } from './server-url.js';
import { UsageError } from './subcommand.js';
import { Terminal } from './terminal.js';

export { DevClient } from '../embed/dev/client.js';
export { findDevDirectory } from '../embed/dev/location.js';
export { serveDirectory } from '../embed/dev/server.js';
export { subprocessStarters } from '../embed/subprocess/start.js';
export { serveGrading } from './exercise/worker.js';
export { serveSeeds } from './seeds/worker.js';

// Here and not in `main`, because the other exports need the cache too.
saveCodeCache('started');

/** Called by bin/sextet.js with the root directory of the package. */
export async function main(root: string): Promise<void> {
  // Ignore write errors. Otherwise a pipe that closes early (`sextet up | head`) would crash this process and stop the
  // nodes.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  process.exitCode = await runCommand(process.argv.slice(2), root);
}

async function runCommand(args: readonly string[], root: string): Promise<number> {
  const environment = args.includes('--no-color') ? { ...process.env, NO_COLOR: '1' } : process.env;
  const terminal = new Terminal(process.stdout, process.stderr, environment, program(currentShell(root)));
  const code = await runIn(terminal, args, root);
  if (terminal.hasShownWrongPassword)
    for (const hint of new Set(args.flatMap((arg) => decodingHints(arg.replace(/^(--url=|-u)/, '')))))
      terminal.printError(hint);
  return code;
}

async function runIn(terminal: Terminal, args: readonly string[], root: string): Promise<number> {
  try {
    const invocation = parseCommandLine(args, process.env);
    if (invocation.kind === 'run') return await invocation.command.run(invocation.options, terminal, root);
    terminal.print(invocation.kind === 'help' ? invocation.text : `sextet ${SEXTET_VERSION}`);
    return 0;
  } catch (error) {
    const denial = describeDenial(error) ?? (isStorageError(error) ? error.message : null);
    if (denial !== null) {
      terminal.printError(`sextet: ${denial}`);
      return 1;
    }
    if (!(error instanceof UsageError || error instanceof UserError)) throw error;
    terminal.printError(`sextet: ${redactCredentials(error.message, args)}`);
    if (!(error instanceof UsageError)) return 1;
    const helpArgs = findSubcommand(args[0]) ? `${args[0]} --help` : '--help';
    terminal.printError(`Run "${terminal.program} ${helpArgs}" for usage.`);
    return args[0] === 'cli' && isClientShim(process.env) ? 1 : 2; // redis-cli has no exit code 2
  }
}
