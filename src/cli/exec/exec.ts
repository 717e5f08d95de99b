/**
 * `sextet exec`: runs a command with a temporary server or cluster. The servers run in this process with their files in
 * memory, so nothing is left behind even if the process is killed. For `--dir`, see development.ts.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hasRawBytes } from '../../base/raw-text.js';
import { wantsProxy } from '../../deploy/spec.js';
import { withSettings } from '../../deploy/redis-conf.js';
import { warnIfUnprotected } from '../up/exposure-options.js';
import { childEnvironment, runChild } from '../../terminal/child.js';
import { reportClusterCheck, validateClusterCheck } from './cluster-check.js';
import { serveControl } from './control.js';
import { CONTROL_VARIABLE } from './control-client.js';
import { closeAll, startDeployments } from './deployments.js';
import { validateDevelopment, withDevServer } from './development.js';
import { exploreProgram, validateExplore } from './explore.js';
import { EXEC_OPTIONS, type ExecOptions } from './options.js';
import { type Plan, plansOf } from './plans.js';
import { checkUrl } from './url-check.js';
import { execVariables } from './variables.js';
import { type Subcommand, UsageError } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';

export const execCommand: Subcommand<typeof EXEC_OPTIONS> = {
  name: 'exec',
  args: '[deployment...] [--] <command> [arg...]',
  passesThrough: true,
  summary: 'run a command with a temporary server or cluster',
  description:
    'Start the deployments of sextet.toml, or else a server, a cluster, a Sentinel group or several of them. Run a ' +
    'command with REDIS_URL set, and exit with its exit code. The ports are free ones unless you name them. ' +
    'The servers accept the SEXTET command, which controls their clock and injects ' +
    'faults, as "sextet fault" and "sextet node" do. Their hints and warnings go to stderr. With --dir, use a development server instead, which keeps its ' +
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
  const [program, ...args] = given.args;
  if (!program) throw new UsageError('expected a command to run, such as "sextet exec -- pytest"');
  validateExplore(given);
  validateClusterCheck(given);
  if (given.dir !== null) validateDevelopment(given);
  const plans = plansOf(given, terminal);
  requireOneTarget(given, plans);
  const options = plans[0]!;
  if (options.dir !== null)
    return withDevServer(options, terminal, root, (variables) => runChild(program, args, variables, terminal));
  const exposed = plans.filter(({ bind }) => bind !== null);
  warnIfUnprotected(
    exposed.map(({ settings }) => withSettings('', settings)),
    terminal,
  );
  const deployments = await startDeployments(plans, terminal, root);
  const authorities = new Set(deployments.flatMap(({ tls }) => tls?.ca ?? []));
  const tlsDir = authorities.size > 0 ? mkdtempSync(join(tmpdir(), 'sextet-exec-')) : undefined;
  const control = await serveControl(
    deployments,
    plans.map(({ name }) => name),
  );
  try {
    for (const [i, plan] of plans.entries()) await checkUrl(deployments[i]!, plan, terminal);
    const caFile = tlsDir && join(tlsDir, 'ca.crt');
    if (caFile) writeFileSync(caFile, [...authorities].join('\n'));
    const variables = execVariables(deployments, plans, caFile);
    variables[CONTROL_VARIABLE] = control.secret;
    if (hasRawBytes(variables.REDIS_PASSWORD ?? '')) {
      terminal.printError('sextet: The password is not UTF-8, so REDIS_PASSWORD is not set. REDIS_URL has its bytes.');
      variables.REDIS_PASSWORD = undefined;
    }
    // A service's certificate is publicly trusted, so production code names no CA.
    if (caFile && plans.some((plan) => plan.like?.service))
      variables.NODE_EXTRA_CA_CERTS = writeExtraAuthorities(`${caFile}.node`, authorities, terminal);
    if (options.explore)
      return await exploreProgram(deployments[0]!, options, childEnvironment(variables), terminal, root);
    const code = await runChild(program, args, variables, terminal);
    const checkCode = options.checkCluster ? reportClusterCheck(deployments[0]!, options, terminal) : 0;
    return code || checkCode;
  } finally {
    control.close();
    if (tlsDir) rmSync(tlsDir, { recursive: true, force: true });
    await closeAll(deployments);
  }
}

/** Node.js reads only one file of additional CAs, so the new one includes the user's. Returns `path`. */
function writeExtraAuthorities(path: string, authorities: Iterable<string>, terminal: Terminal): string {
  const inherited = process.env.NODE_EXTRA_CA_CERTS;
  const texts = [...authorities];
  try {
    if (inherited) texts.push(readFileSync(inherited, 'utf8'));
  } catch (error) {
    terminal.printError(`sextet: Ignoring NODE_EXTRA_CA_CERTS: ${(error as Error).message}`); // as Node.js does
  }
  writeFileSync(path, texts.join('\n'));
  return path;
}

/** The search and the check watch one deployment, so a test that used another would pass unchecked. */
function requireOneTarget({ explore, checkCluster }: ExecOptions, plans: readonly Plan[]): void {
  const [first, other] = plans as [Plan, Plan?];
  const isSimple = first.kind === 'standalone' || (explore && first.kind === 'cluster' && !wantsProxy(first));
  if (!(explore || checkCluster) || (isSimple && other === undefined)) return;
  const [flag, target] = explore
    ? ['--explore', 'server or cluster without a proxy']
    : ['--check-cluster', 'standalone server'];
  throw new UsageError(
    `${flag} needs one ${target}${plans[0]?.name ? `. Name it, as in "sextet exec NAME ${flag} --"` : ''}`,
  );
}
