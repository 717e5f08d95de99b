/**
 * Gives a command its terminal and sets the exit code. An error that the user can fix is printed as a message. Any
 * other error is a bug and keeps its stack trace.
 */
import { isStorageError } from '../server/file-error.js';
import { describeDenial } from '../server/permissions.js';
import { UserError } from '../system/user-error.js';
import { redactCredentials } from './redact.js';
import { decodingHints } from './server-url.js';
import { UsageError } from './subcommand.js';
import { Terminal } from './terminal.js';

interface ProgramCall {
  readonly args: readonly string[];
  /** The command that starts sextet in the user's shell. */
  readonly name: string;
  readonly helpArgs: string;
  readonly usageExitCode: number;
}

export async function runProgram(call: ProgramCall, run: (terminal: Terminal) => Promise<number>): Promise<void> {
  const { args, name } = call;
  // Ignore write errors. Otherwise a pipe that closes early (`sextet up | head`) would crash this process and stop the
  // nodes.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  const environment = args.includes('--no-color') ? { ...process.env, NO_COLOR: '1' } : process.env;
  const terminal = new Terminal(process.stdout, process.stderr, environment, name);
  process.exitCode = await run(terminal).catch((error) => report(error, call, terminal));
  if (terminal.hasShownWrongPassword)
    for (const hint of new Set(args.flatMap((arg) => decodingHints(arg.replace(/^(--url=|-u)/, '')))))
      terminal.printError(hint);
}

function report(error: unknown, { args, name, helpArgs, usageExitCode }: ProgramCall, terminal: Terminal): number {
  const problem = describeSystemError(error);
  if (problem !== null) {
    terminal.printError(`sextet: ${problem}`);
    return 1;
  }
  if (!(error instanceof UsageError || error instanceof UserError)) throw error;
  terminal.printError(`sextet: ${redactCredentials(error.message, args)}`);
  if (!(error instanceof UsageError)) return 1;
  terminal.printError(`Run "${name} ${helpArgs}" for usage.`);
  return usageExitCode;
}

function describeSystemError(error: unknown): string | null {
  if (error instanceof Error && 'syscall' in error && error.syscall === 'uv_cwd')
    return 'The working directory no longer exists. Change to another one.';
  return describeDenial(error) ?? (isStorageError(error) ? error.message : null);
}
