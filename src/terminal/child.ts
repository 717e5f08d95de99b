/** Runs the command of `sextet exec` as a shell would. */
import { once } from 'node:events';
import { constants } from 'node:os';
import spawn from 'cross-spawn';
import { isCode } from '../system/user-error.js';
import type { Terminal } from './terminal.js';

/** The exit codes of a POSIX shell. */
export const EXIT = { notExecutable: 126, notFound: 127, signalBase: 128 };
export const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** SEXTET_INVOCATION describes this process only. A nested sextet may be another installation. */
export function childEnvironment(variables: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return { ...process.env, ...variables, SEXTET_INVOCATION: undefined };
}

export async function runChild(
  program: string,
  args: readonly string[],
  variables: NodeJS.ProcessEnv,
  terminal: Terminal,
): Promise<number> {
  // A terminal sends Ctrl-C to the command as well. A second SIGINT would make a test runner skip its cleanup.
  const hasTerminal = process.stdin.isTTY || process.stderr.isTTY;
  for (const signal of SIGNALS) process.on(signal, () => (signal === 'SIGINT' && hasTerminal) || child.kill(signal));
  // Without the handlers above, a signal right after the spawn would end this process and leave the command running.
  const child = spawn(program, args, { stdio: 'inherit', env: childEnvironment(variables) });
  try {
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals];
    return code ?? EXIT.signalBase + constants.signals[signal];
  } catch (error) {
    return reportSpawnError(program, error, terminal);
  }
}

/** Returns the exit code. */
export function reportSpawnError(program: string, error: unknown, terminal: Terminal): number {
  const isMissing = isCode(error, 'ENOENT');
  terminal.printError(`sextet: Cannot run ${program}: ${isMissing ? 'command not found' : (error as Error).message}`);
  return isMissing ? EXIT.notFound : EXIT.notExecutable;
}
