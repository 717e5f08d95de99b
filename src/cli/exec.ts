/**
 * `sextet exec`: runs a command with a temporary server or cluster. The servers run in this process with their files in
 * memory, so nothing is left behind even if the process is killed. For `--dir`, see exec/development.ts.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import spawn from 'cross-spawn';
import { isCode } from '../tools/up/cluster-directory.js';
import { reportClusterCheck, validateClusterCheck } from './exec/cluster-check.js';
import { closeAll, startDeployments } from './exec/deployments.js';
import { withDevServer } from './exec/development.js';
import { EXEC_OPTIONS, type ExecOptions } from './exec/options.js';
import { execVariables } from './exec/variables.js';
import { applyLike } from './like-option.js';
import { type Subcommand, UsageError } from './subcommand.js';
import type { Terminal } from './terminal.js';

export const execCommand: Subcommand<typeof EXEC_OPTIONS> = {
  name: 'exec',
  args: '[--] <command> [arg...]',
  passesThrough: true,
  summary: 'run a command with a temporary server or cluster',
  description:
    'Start a server, a cluster, a Sentinel group or several of them on free ports, run a command with REDIS_URL set, ' +
    'and exit with its exit code. The servers accept the SEXTET command, which controls their clock and injects ' +
    'faults. Their hints and warnings go to stderr. With --dir, use a development server instead, which keeps its ' +
    'data and has no SEXTET command; if REDIS_URL is already set, start nothing.',
  options: EXEC_OPTIONS,
  examples: [
    'exec -- pytest',
    'exec --check-cluster -- npm test',
    'exec --cluster --replicas 1 -- go test ./...',
    'exec --like redis:8 -- mvn test',
    'exec --standalone --cluster --sentinel --clock manual -- cargo test',
    'exec --dir .sextet -- npm run dev',
  ],
  run: runExec,
};

/** The exit codes of a POSIX shell. */
const EXIT = { notExecutable: 126, notFound: 127, signalBase: 128 };

async function runExec(given: ExecOptions, terminal: Terminal, root: string): Promise<number> {
  const allowsRest = given.standalone || given.cluster || given.proxy || !given.sentinel;
  const { likeSettings = [], ...applied } = applyLike(given, allowsRest, terminal);
  const options = { ...applied, like: null, settings: [...likeSettings, ...applied.settings] };
  const [program, ...args] = options.args;
  if (!program) throw new UsageError('expected a command to run, such as "sextet exec -- pytest"');
  validateClusterCheck(options);
  if (options.dir !== null)
    return withDevServer(options, terminal, root, (variables) => runChild(program, args, variables, terminal));
  const deployments = await startDeployments(options, terminal, root);
  const tls = deployments[0]?.tls; // all servers of a process share one certificate
  const tlsDir = tls && mkdtempSync(join(tmpdir(), 'sextet-exec-'));
  try {
    const caFile = tlsDir && join(tlsDir, 'ca.crt');
    if (tls && caFile) writeFileSync(caFile, tls.ca);
    const code = await runChild(program, args, execVariables(deployments, options, caFile), terminal);
    const checkCode = options.checkCluster ? reportClusterCheck(deployments[0]!, options, terminal) : 0;
    return code || checkCode;
  } finally {
    if (tlsDir) rmSync(tlsDir, { recursive: true, force: true });
    await closeAll(deployments);
  }
}

async function runChild(
  program: string,
  args: readonly string[],
  variables: NodeJS.ProcessEnv,
  terminal: Terminal,
): Promise<number> {
  // A terminal sends Ctrl-C to the command as well. A second SIGINT would make a test runner skip its cleanup.
  const hasTerminal = process.stdin.isTTY || process.stderr.isTTY;
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.on(signal, () => (signal === 'SIGINT' && hasTerminal) || child.kill(signal));
  // SEXTET_INVOCATION describes this process only. A nested sextet may be another installation.
  const env = { ...process.env, ...variables, SEXTET_INVOCATION: undefined };
  // Without the handlers above, a signal right after the spawn would end this process and leave the command running.
  const child = spawn(program, args, { stdio: 'inherit', env });
  try {
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals];
    return code ?? EXIT.signalBase + constants.signals[signal];
  } catch (error) {
    const isMissing = isCode(error, 'ENOENT');
    terminal.printError(`sextet: Cannot run ${program}: ${isMissing ? 'command not found' : (error as Error).message}`);
    return isMissing ? EXIT.notFound : EXIT.notExecutable;
  }
}
