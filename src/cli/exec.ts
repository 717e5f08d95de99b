/**
 * `sextet exec`: runs a command with a temporary server or cluster. The servers run in this process with their files in
 * memory, so nothing is left behind even if the process is killed. For `--dir`, see exec/development.ts.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { childEnvironment, runChild } from './exec/child.js';
import { reportClusterCheck, validateClusterCheck } from './exec/cluster-check.js';
import { closeAll, startDeployments } from './exec/deployments.js';
import { withDevServer } from './exec/development.js';
import { exploreProgram, validateExplore } from './exec/explore.js';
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
    'exec --explore -- go test -count=1 -run TestPay',
    'exec --cluster --replicas 1 -- go test ./...',
    'exec --like redis:8 -- mvn test',
    'exec --standalone --cluster --sentinel --clock manual -- cargo test',
    'exec --dir .sextet -- npm run dev',
  ],
  run: runExec,
};

async function runExec(given: ExecOptions, terminal: Terminal, root: string): Promise<number> {
  const allowsRest = given.standalone || given.cluster || given.proxy || !given.sentinel;
  const { likeSettings = [], ...applied } = applyLike(given, allowsRest, terminal);
  const options = { ...applied, like: null, settings: [...likeSettings, ...applied.settings] };
  const [program, ...args] = options.args;
  if (!program) throw new UsageError('expected a command to run, such as "sextet exec -- pytest"');
  validateExplore(options);
  validateClusterCheck(options);
  if (options.dir !== null)
    return withDevServer(options, terminal, root, (variables) => runChild(program, args, variables, terminal));
  const deployments = await startDeployments(options, terminal, root);
  const tls = deployments[0]?.tls; // all servers of a process share one certificate
  const tlsDir = tls && mkdtempSync(join(tmpdir(), 'sextet-exec-'));
  try {
    const caFile = tlsDir && join(tlsDir, 'ca.crt');
    if (tls && caFile) writeFileSync(caFile, tls.ca);
    const variables = execVariables(deployments, options, caFile);
    if (options.explore)
      return await exploreProgram(deployments[0]!, options, childEnvironment(variables), terminal, root);
    const code = await runChild(program, args, variables, terminal);
    const checkCode = options.checkCluster ? reportClusterCheck(deployments[0]!, options, terminal) : 0;
    return code || checkCode;
  } finally {
    if (tlsDir) rmSync(tlsDir, { recursive: true, force: true });
    await closeAll(deployments);
  }
}
