/**
 * `sextet up`: claims a cluster directory, starts its nodes and prints them. Without --detach it keeps running until
 * Ctrl-C or until the last node has exited.
 *
 *    another `sextet up` owns the directory ─▶ ask that process to restart the stopped nodes
 *    nodes are running detached             ─▶ restart the stopped nodes
 *    no node is running                     ─▶ start the cluster
 */
import { startCluster, completeDetached, DEFAULT_SHAPE, type RunningCluster } from '../tools/cluster.js';
import { ClusterDirectory } from '../tools/cluster-directory.js';
import { type ServerCommand, serverCommand } from '../tools/launch.js';
import type { Progress } from '../tools/manager.js';
import { PRIMARIES_FOR_FAILOVER } from '../tools/plan.js';
import { DEFAULT_PORT, startAnywhere } from '../tools/ports.js';
import { inQuotes, parseSetting, type Setting } from '../tools/redis-conf.js';
import {
  askLauncher,
  claimDirectory,
  type DirectoryClaim,
  type LauncherResponse,
} from '../tools/running/directory-claim.js';
import { killOrphans, orphansOf } from '../tools/running/orphans.js';
import { stopNodes, isRunning, discoverNodes } from '../tools/running/discovery.js';
import { counted, UserError } from '../tools/user-error.js';
import { pause } from '../tools/wait.js';
import { DIR_OPTION, MAX_NODES, NO_COLOR_OPTION, PORT_RANGE } from './common-options.js';
import {
  flagOption,
  integerOption,
  type ParsedOptions,
  type Subcommand,
  stringOption,
  UsageError,
} from './subcommand.js';
import { ForegroundSupervisor } from './cluster/foreground.js';
import { catchStopSignals, onParentExit } from './cluster/stop-request.js';
import { connectionExamples } from './cluster/connection-examples.js';
import { currentShell, formatCommand } from './cluster/shell-command.js';
import { clusterTable } from './cluster/cluster-table.js';
import { runStatus } from './status.js';
import type { Terminal } from './terminal.js';

const OPTIONS = {
  nodes: integerOption('--nodes <n>', 'total number of nodes in a new cluster', {
    min: 1,
    max: MAX_NODES,
    defaultText: `${DEFAULT_SHAPE.nodes}`,
    env: 'SEXTET_NODES',
  }),
  replicas: integerOption('--replicas <n>', 'replicas per primary in a new cluster', {
    min: 0,
    max: MAX_NODES,
    defaultText: `${DEFAULT_SHAPE.replicas}`,
    env: 'SEXTET_REPLICAS',
  }),
  port: integerOption('--port <port>', 'first of the consecutive client ports; 0 picks a free range', {
    ...PORT_RANGE,
    defaultText: `the previous ports or ${DEFAULT_PORT}`,
    env: 'SEXTET_PORT',
  }),
  password: stringOption('--password <password>', 'require this password from clients and replicas'),
  tls: flagOption('--tls', 'use TLS for clients and nodes, with generated certificates'),
  dir: DIR_OPTION,
  settings: {
    flags: '--config <name=value>',
    description: 'set a redis.conf directive on all nodes; can be repeated',
    parse: (values: readonly string[]) => values.map(parseDirective),
  },
  detach: flagOption('--detach', 'run the nodes in the background'),
  noColor: NO_COLOR_OPTION,
};

type UpOptions = ParsedOptions<typeof OPTIONS>;

export const upCommand: Subcommand<typeof OPTIONS> = {
  name: 'up',
  summary: 'start or restart a local cluster',
  description:
    'Start a cluster on this machine and keep it running until Ctrl-C. If the data directory already holds a ' +
    'cluster, restart its stopped nodes with their data.',
  options: OPTIONS,
  examples: [
    'up',
    'up --detach --nodes 9 --replicas 2 --port 7100',
    'up --tls --password secret --config maxmemory=64mb',
  ],
  run: runUp,
};

function parseDirective(text: string): Setting {
  try {
    return parseSetting(text);
  } catch (error) {
    throw error instanceof UserError ? new UsageError(error.message) : error;
  }
}

async function runUp(options: UpOptions, terminal: Terminal, root: string): Promise<number> {
  const clusterDir = new ClusterDirectory(options.dir);
  const found = await withProgress(terminal, async (progress) => {
    await clearOrphans(clusterDir, progress);
    return claimOrDelegate(clusterDir, progress);
  });
  if ('pid' in found) return reportAlreadyRunning(options, terminal, root, found.broughtBack ?? [], found.pid);
  try {
    const restarted = await withProgress(terminal, (progress) =>
      restartDetachedNodes(clusterDir, serverOf(root), progress),
    );
    if (restarted !== null) return await reportAlreadyRunning(options, terminal, root, restarted, null);
    return await start(options, terminal, root, clusterDir, found);
  } finally {
    found.drop();
  }
}

async function start(
  options: UpOptions,
  terminal: Terminal,
  root: string,
  clusterDir: ClusterDirectory,
  claim: DirectoryClaim,
): Promise<number> {
  const startedAt = performance.now();
  const stopRequest = catchStopSignals();
  if (!options.detach) onParentExit(() => stopRequest.abort(PARENT_EXITED));
  const port = options.port === 0 ? startAnywhere(Math.random()) : options.port;
  let cluster: RunningCluster;
  try {
    cluster = await withProgress(terminal, (progress) =>
      startCluster(
        clusterDir,
        { ...options, settings: settingsOf(options), port, server: serverOf(root) },
        progress,
        stopRequest.signal,
      ),
    );
  } catch (error) {
    if (stopRequest.signal.aborted) return 0;
    throw error;
  }
  printCluster(cluster, performance.now() - startedAt, terminal, currentShell(root).cwd);
  const command = (name: string) => terminal.paint('bold', formatCommand(currentShell(root), name, clusterDir.path));
  if (options.detach) {
    cluster.detach();
    terminal.print(
      `\n  The nodes are running in the background. Use ${command('status')} to check them and ${command('down')} to stop them.`,
    );
    return 0;
  }
  terminal.print(`\n  ${terminal.paint('bold', 'Ctrl-C')} stops all nodes.`);
  const supervisor = new ForegroundSupervisor(
    cluster,
    terminal,
    stopRequest.signal,
    `"${formatCommand(currentShell(root), 'up', clusterDir.path)}"`,
  );
  claim.serve(() => supervisor.restartStopped());
  return supervisor.run();
}

/** Returns the redis.conf directives given by --config and --password. */
function settingsOf({ settings, password }: UpOptions): readonly Setting[] {
  return password === null ? settings : [...settings, ['requirepass', inQuotes(password)]];
}

const PARENT_EXITED = 'The parent process has exited. Use --detach to keep the nodes running after the parent exits.';

function serverOf(root: string): ServerCommand {
  return serverCommand(root, process.env);
}

async function withProgress<T>(terminal: Terminal, work: (progress: Progress) => Promise<T>): Promise<T> {
  const progress = terminal.progress();
  try {
    return await work(progress);
  } finally {
    progress.done();
  }
}

/**
 * Stops nodes that are still running although their data directory was removed. This happens when a user deletes the
 * directory to start over without stopping the cluster first.
 */
async function clearOrphans(clusterDir: ClusterDirectory, progress: Progress): Promise<void> {
  const orphans = await orphansOf(clusterDir.path);
  if (orphans.length === 0) return;
  progress.note(
    `${clusterDir.displayPath} was removed while its nodes were running. Stopping ${counted(orphans.length, 'node', 'nodes')}.`,
  );
  await killOrphans(orphans);
}

/** How long to wait for another `sextet up` before showing a "waiting" message. */
const SILENT_WAIT_MS = 300;

/**
 * Claims the directory. If another `sextet up` already owns it, asks that process to restart any stopped nodes instead.
 */
async function claimOrDelegate(
  clusterDir: ClusterDirectory,
  progress: Progress,
): Promise<DirectoryClaim | LauncherResponse> {
  let timer: NodeJS.Timeout | undefined;
  const reportWaiting = (pid: number) => {
    timer ??= setTimeout(() => progress.step(`waiting for another "sextet up" (pid ${pid})`), SILENT_WAIT_MS);
  };
  try {
    for (let attempts = 1; ; attempts++) {
      const claim = await claimDirectory(clusterDir.path);
      if (claim !== null) return claim;
      // the directory is new, or was removed and its owner is about to exit
      const isEmpty = clusterDir.describe() === null;
      const owner =
        isEmpty && attempts < MAX_ATTEMPTS_WHILE_EMPTY ? null : await askLauncher(clusterDir.path, reportWaiting);
      if (owner?.trouble) throw new UserError(owner.trouble);
      if (owner?.broughtBack) return owner;
      await pause(RETRY_MS); // the owner has exited, so try to claim the directory again
    }
  } finally {
    clearTimeout(timer);
  }
}

const RETRY_MS = 20;
const MAX_ATTEMPTS_WHILE_EMPTY = 500;

/**
 * Handles nodes that are running without a `sextet up` process. If they belong to a detached cluster, restarts its
 * stopped nodes and returns their names. If they were left behind by a foreground `sextet up` that was killed, stops
 * them. Returns null if no node is running afterwards.
 */
async function restartDetachedNodes(
  clusterDir: ClusterDirectory,
  server: ServerCommand,
  progress: Progress,
): Promise<readonly string[] | null> {
  const description = clusterDir.describe();
  if (description === null) return null;
  const processes = await discoverNodes(clusterDir, description);
  const wasForeground = clusterDir.running()?.detached === false;
  if (wasForeground || !processes.some(isRunning)) {
    if (processes.some(isRunning)) progress.step('waiting for the nodes of a killed "sextet up" to exit');
    await stopNodes(clusterDir, description, processes);
    return null;
  }
  for (const { connection } of processes) connection?.close();
  const missing = processes.filter((one) => !isRunning(one)).map(({ member }) => member);
  if (missing.length > 0) await completeDetached(clusterDir, description, missing, server, progress);
  return missing.map(({ name }) => name);
}

async function reportAlreadyRunning(
  options: UpOptions,
  terminal: Terminal,
  root: string,
  broughtBack: readonly string[],
  ownerPid: number | null,
): Promise<number> {
  const clusterDir = new ClusterDirectory(options.dir);
  const down = formatCommand(currentShell(root), 'down', clusterDir.path);
  const printStatus = () => runStatus({ dir: options.dir, watch: false, json: false }, terminal, root);
  if (broughtBack.length > 0) {
    terminal.printError(`Restarted ${broughtBack.join(', ')}. Run "${down}" to stop the cluster.`);
    return printStatus();
  }
  const foreground = ownerPid === null ? '' : ` (in the foreground, pid ${ownerPid})`;
  terminal.printError(
    `A cluster is already running in ${clusterDir.displayPath}${foreground}. Run "${down}" to stop it.`,
  );
  const code = await printStatus();
  return options.detach ? code : 1; // with --detach, an already running cluster is not an error
}

function printCluster(cluster: RunningCluster, tookMs: number, terminal: Terminal, cwd: string): void {
  const { members } = cluster.description;
  const lines = new Map([...cluster.topology.members.values()].map((line) => [line.port, line]));
  const rows = cluster.processes.map(({ member, pid }) => ({ member, pid, line: lines.get(member.port) ?? null }));
  const primaries = rows.filter(({ line }) => line?.role === 'primary').length;
  const summary = `${counted(members.length, 'node', 'nodes')}, ${counted(primaries, 'primary', 'primaries')}, all 16384 slots`;
  const state = cluster.isNew ? 'ready' : 'running again';
  terminal.print(
    `\n  ${terminal.paint('green', '●')} ${terminal.paint('bold', `The cluster is ${state}`)}: ${summary} (took ${(tookMs / 1000).toFixed(2)} s)\n`,
  );
  terminal.print(clusterTable(terminal, rows));
  const examples = connectionExamples(cluster, cwd).map(([line, comment]) =>
    `  ${line}   ${terminal.paint('dim', comment)}`.trimEnd(),
  );
  terminal.print(`\n${examples.join('\n')}`);
  terminal.print(`\n  Data and logs are in ${cluster.dir.displayPath}.`);
  if (primaries < PRIMARIES_FOR_FAILOVER) {
    terminal.printError(
      `Automatic failover needs at least ${PRIMARIES_FOR_FAILOVER} primaries: with fewer, one failure leaves no majority.`,
    );
  }
}
