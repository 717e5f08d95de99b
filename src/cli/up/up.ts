/**
 * `sextet up`: claims a cluster directory, starts its nodes and prints them. Without --detach it keeps running until
 * Ctrl-C or until the last node has exited.
 *
 *    another `sextet up` owns the directory ─▶ ask that process to restart the stopped nodes
 *    nodes are running detached             ─▶ restart the stopped nodes
 *    no node is running                     ─▶ start the cluster
 *
 * With sextet.toml, it first applies the edits of the file (../deployment/apply.ts). It then claims every deployment,
 * and starts them side by side.
 */
import { resolve } from 'node:path';
import { type ServerCommand, serverCommand } from '../../deploy/spawn.js';
import { QUORUM_DIRECTIVES } from '../../parsers/durability.js';
import { startCluster, type RunningCluster } from '../../deploy/up/cluster.js';
import { type ClusterDescription, ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { recordHomePort } from '../../deploy/directory/home-ports.js';
import { describeTakenPort } from '../../deploy/up/port-owner.js';
import type { Progress } from '../../deploy/up/manager.js';
import { membersThatLeft } from '../../deploy/recovery/nodes-conf.js';
import { canonical, type DirectoryClaim } from '../../deploy/running/directory-claim.js';
import { acquireLock } from '../../system/named-lock.js';
import { until } from '../../system/wait.js';
import { killOrphans, orphansOf } from '../../deploy/running/orphans.js';
import { claimOrDelegate, restartDetachedNodes } from '../../deploy/running/restart.js';
import { counted, UserError } from '../../system/user-error.js';
import { DIR_OPTION, NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { flagOf, flagOption, GIVEN, type ParsedOptions, type Subcommand } from '../../terminal/subcommand.js';
import { warnIfUnprotected } from './exposure-options.js';
import { ForegroundSupervisor } from './foreground.js';
import { describeRest, planRest, type RestPlan, restStatusOf, saveRest } from './local-rest.js';
import { unmetOptions } from './running-options.js';
import { catchStopSignals, onParentExit } from '../../terminal/stop-request.js';
import { currentShell, formatCommand } from './shell-command.js';
import { DEPLOYMENT_OPTIONS } from '../deployment/options.js';
import {
  applyShape,
  checkEdits,
  hasEdits,
  hasRunningNodes,
  mustRestart,
  resume,
  stopForRestart,
} from '../deployment/apply.js';
import { type Job, jobOf, labelled, labelOf, settingsOf } from '../deployment/job.js';
import { deploymentsOf, located, noDeploymentArgs, selectionOf } from '../deployment/selection.js';
import { applyProxyOptions, stopLocalProxy } from '../proxy/local.js';
import { mentionStrays } from '../servers.js';
import { printLocalStatus } from '../status/status.js';
import type { Terminal } from '../../terminal/terminal.js';
import { completeChange } from '../../deploy/directory/pending-change.js';
import { printCluster } from './start-report.js';
import { fillIfNew, seedRecordOf } from '../deployment/seed.js';
import { snapshotCleanupFor } from '../../deploy/running/carry-over.js';

const OPTIONS = {
  ...DEPLOYMENT_OPTIONS,
  dir: DIR_OPTION,
  detach: flagOption('--detach', 'run the nodes in the background'),
  noColor: NO_COLOR_OPTION,
};

export type UpOptions = ParsedOptions<typeof OPTIONS>;

export const upCommand: Subcommand<typeof OPTIONS> = {
  name: 'up',
  args: '[deployment...]',
  checkArgs: noDeploymentArgs,
  summary: 'start or restart a local cluster',
  description:
    'Start the deployments of sextet.toml, or else a cluster of three primaries with a replica each, and keep them ' +
    'running until Ctrl-C. If the data directory already holds a cluster, restart its stopped nodes with their data.',
  options: OPTIONS,
  examples: [
    'up',
    'up --standalone',
    'up --standalone --like upstash',
    'up --sentinel',
    'up --durability quorum --compat redis-8',
    'up --bind 0.0.0.0 --password secret --metrics-port 9121',
    'up --detach --primaries 3 --replicas 2 --port 7100',
    'up --ports 6379,6380,7001 --conf redis.conf',
    'up --tls --password secret --config maxmemory=64mb',
  ],
  run: runUp,
};

interface Claimed extends Job {
  readonly claim: DirectoryClaim;
}

interface Running extends Job {
  readonly restarted: readonly string[];
  /** The `up` that runs the nodes in the foreground. */
  readonly ownerPid: number | null;
}

interface Started extends Claimed {
  readonly cluster: RunningCluster;
  readonly rest: RestPlan;
  readonly isCopy: boolean;
  readonly tookMs: number;
}

interface Run {
  readonly given: UpOptions;
  /** Reads the directories again. */
  plan(): Job[];
  /** Called when the nodes that had to start are running. */
  onStarted(): void;
  readonly hasApplied: boolean;
}

/** Another `up` may be moving slots. */
const EDIT_POLLING = { everyMs: 50, atMostMs: 3_600_000 };

async function runUp(given: UpOptions, terminal: Terminal, root: string): Promise<number> {
  const deployments = deploymentsOf(given);
  const wasRunning = await Promise.all(
    deployments.map(({ name, options }) => name !== null && hasRunningNodes(new ClusterDirectory(options.dir))),
  );
  // Each step changes the directories, and so may another `up` until this one has their locks.
  const plan = (): Job[] =>
    deployments.map((one, i) => located(one, () => jobOf(one, deployments.slice(0, i), wasRunning[i]!)));
  const jobs = plan();
  for (const { options } of jobs) if (options.note !== null) terminal.printError(`sextet: ${options.note}`);
  mentionStrays(given, terminal, root);
  const cleanups: (() => void)[] = [];
  const restarted: number[] = [];
  const onStarted = (): void => {
    restarted.length = 0;
    for (const cleanup of cleanups.splice(0).reverse()) cleanup();
  };
  try {
    for (const { dir } of jobs.filter(hasEdits)) {
      const lock = await until(
        () => acquireLock(`edits ${canonical(dir.path)}`, (caller) => caller.end()),
        EDIT_POLLING,
      );
      if (lock === null) throw new UserError(`Another "sextet up" is still changing ${dir.displayPath}`);
      cleanups.push(lock.drop, snapshotCleanupFor(dir));
    }
    const edited = cleanups.length > 0 ? plan() : [];
    for (const job of edited.filter(hasEdits)) await checkEdits(job, edited, root).catch(labelled(job));
    for (const job of edited.filter(hasEdits)) await applyShape(job, terminal, root).catch(labelled(job));
    for (const [i, job] of (edited.length > 0 ? plan() : []).entries()) {
      if (!wasRunning[i] || !mustRestart({ ...job, edits: edited[i]!.edits })) continue;
      restarted.push(i);
      await stopForRestart(job, terminal).catch(labelled(job));
    }
    return await startAll({ plan, given, onStarted, hasApplied: edited.some(hasEdits) }, terminal, root);
  } finally {
    for (const i of restarted) await resumeAfterFailure(jobs[i]!, terminal, root);
    onStarted();
  }
}

async function resumeAfterFailure(job: Job, terminal: Terminal, root: string): Promise<void> {
  try {
    if (await hasRunningNodes(job.dir)) return;
    await resume(job, null, terminal, root);
    terminal.printError(`${labelOf(job)}The nodes are running in the background, with their earlier settings.`);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    terminal.printError(`${labelOf(job)}The nodes stay stopped. ${error.message}`);
  }
}

async function startAll(run: Run, terminal: Terminal, root: string): Promise<number> {
  const { plan, hasApplied } = run;
  const jobs = plan();
  const claims = new Map<Job, DirectoryClaim>();
  try {
    const running: Running[] = [];
    // One at a time, so that two `up` do not each wait for a directory that the other has claimed.
    for (const job of jobs) {
      const found = await findRunning(job, (claim) => claims.set(job, claim), terminal, root);
      if (found === null) continue;
      running.push({ ...job, ...found });
      claims.get(job)?.drop();
      claims.delete(job);
    }
    let code = 0;
    for (const job of running)
      code = Math.max(code, await reportAlreadyRunning(job, claims.size > 0 || hasApplied, terminal, root));
    const current = plan();
    const stopped = [...claims].map(([job, claim]) => ({ ...current[jobs.indexOf(job)]!, claim }));
    return stopped.length === 0 ? code : Math.max(code, await start(stopped, run, terminal, root));
  } finally {
    for (const claim of claims.values()) claim.drop();
  }
}

/** Restarts the stopped nodes of a deployment that is running. Returns null if it is not running. */
async function findRunning(
  job: Job,
  onClaim: (claim: DirectoryClaim) => void,
  terminal: Terminal,
  root: string,
): Promise<Omit<Running, keyof Job> | null> {
  const { dir } = job;
  const found = await terminal.withProgress(async (progress) => {
    await clearOrphans(dir, progress);
    const owner = await claimOrDelegate(dir, progress);
    if ('pid' in owner) return { restarted: owner.broughtBack ?? [], ownerPid: owner.pid };
    onClaim(owner);
    completeChange(dir.path);
    const restarted = await restartDetachedNodes(dir, serverOf(root), progress);
    return restarted && { restarted, ownerPid: null };
  });
  if (found === null) return null;
  const down = formatCommand(currentShell(root), 'down', dir.path);
  if (found.restarted.length > 0)
    terminal.printError(`Restarted ${found.restarted.join(', ')}. Run "${down}" to stop the cluster.`);
  requireOptionsInEffect(job, down);
  return found;
}

/** Starts all of the deployments or none. */
async function start(
  jobs: readonly Claimed[],
  { given, onStarted }: Run,
  terminal: Terminal,
  root: string,
): Promise<number> {
  const stopRequest = catchStopSignals();
  const { signal } = stopRequest;
  if (!given.detach) onParentExit(() => stopRequest.abort(PARENT_EXITED));
  const results = await terminal.withProgress((progress) =>
    Promise.allSettled(jobs.map((job) => startNodes(job, progress, signal, root).catch(labelled(job)))),
  );
  const started = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  try {
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    for (const job of started) await finishStart(job, terminal, root).catch(labelled(job));
    if (signal.aborted && given.detach) throw new UserError('Startup was interrupted');
  } catch (error) {
    const takeBack = ({ dir, cluster }: Started) => stopLocalProxy(dir).then(() => cluster.takeBack());
    await Promise.all(started.map(takeBack));
    // With --detach, 0 tells a script that the nodes are running.
    if (signal.aborted && !given.detach) return 0;
    throw error;
  }
  if (given.detach) for (const { cluster } of started) cluster.detach();
  onStarted();
  const shell = currentShell(root);
  if (given.detach) {
    const isPlain = selectionOf(given) !== undefined && !given[GIVEN].has('dir');
    const [status, down] = ['status', 'down'].map((name) =>
      terminal.paint('bold', isPlain ? `${terminal.program} ${name}` : formatCommand(shell, name, resolve(given.dir))),
    );
    terminal.print(
      `\n  The nodes are running in the background. Use ${status} to check them and ${down} to stop them.`,
    );
    return started.every(({ cluster }) => cluster.problems.length === 0) ? 0 : 1;
  }
  terminal.print(`\n  ${terminal.paint('bold', 'Ctrl-C')} stops all nodes.`);
  const codes = started.map(async ({ cluster, claim, dir }) => {
    const supervisor = new ForegroundSupervisor(cluster, terminal, signal, `"${formatCommand(shell, 'up', dir.path)}"`);
    claim.serve((note, request) => supervisor.restartStopped(note, request));
    // The other deployments keep this process alive, and another `up` may want to start this one.
    return supervisor.run().finally(() => stopLocalProxy(dir).finally(() => claim.drop()));
  });
  return Math.max(...(await Promise.all(codes)));
}

async function startNodes(job: Claimed, progress: Progress, signal: AbortSignal, root: string): Promise<Started> {
  const startedAt = performance.now();
  const { options, dir, layout } = job;
  const { isCopy } = dir;
  await stopLocalProxy(dir); // a proxy that has outlived the nodes has their former ports and password
  const rest = await planRest(options, dir);
  // Later runs keep the persistence settings in the nodes' files.
  const durable = options.durability === 'quorum' && !dir.isDurable ? Object.entries(QUORUM_DIRECTIVES) : [];
  const settings = [...rest.settings, ...durable, ...settingsOf(options)];
  let lastStep = '';
  const own: Progress = {
    // The steps of several deployments alternate, so the indicator would print each again and again.
    step(text) {
      const [summary = ''] = job.name === null ? [text] : text.split(': ');
      if (summary !== lastStep) progress.step(labelOf(job) + summary);
      lastStep = summary;
    },
    note: (text) => progress.note(labelOf(job) + text),
  };
  const { firstSettings } = rest;
  const cluster = await startCluster(
    dir,
    { ...options, ...layout, record: recordOf(job), settings, firstSettings, server: serverOf(root) },
    own,
    signal,
  );
  return { ...job, cluster, rest, isCopy, tookMs: performance.now() - startedAt };
}

function recordOf(job: Job): Pick<ClusterDescription, 'applied' | 'seed'> {
  return { ...(job.applied && { applied: job.applied }), seed: seedRecordOf(job) };
}

/** Prints the nodes, loads the seed and starts the proxy. */
async function finishStart(job: Started, terminal: Terminal, root: string): Promise<void> {
  const { options, dir, cluster, rest } = job;
  printCluster(cluster, labelOf(job), job.tookMs, terminal, currentShell(root).cwd);
  await fillIfNew(job, terminal, root);
  saveRest(dir, rest.endpoint);
  recordHomePort(dir, 'rest', rest.homePort);
  await applyProxyOptions(dir, options, terminal, root);
  // A copy must not take the ports of its original later.
  if (job.isCopy) for (const name of ['rest', 'proxy'] as const) recordHomePort(dir, name, undefined);
  const status = await restStatusOf(dir);
  if (status !== null) terminal.print(describeRest(status));
  await warnOfMovedServices(dir, terminal);
  // The nodes' files keep the address of an earlier --bind.
  const configs = cluster.description.members.map((member) => dir.configOf(member) ?? '');
  warnIfUnprotected(configs, terminal);
  warnOfMembersThatLeft(cluster, terminal, root);
}

async function warnOfMovedServices(dir: ClusterDirectory, terminal: Terminal): Promise<void> {
  const { proxy, rest } = dir.describe()?.homePorts ?? {};
  for (const [name, port] of Object.entries({ proxy, 'REST endpoint': rest }))
    if (port !== undefined)
      terminal.printError(`${await describeTakenPort(port)} The next start tries it for the ${name} again.`);
}

function warnOfMembersThatLeft({ dir, description }: RunningCluster, terminal: Terminal, root: string): void {
  for (const { name } of membersThatLeft(dir, { ...description, joining: [] })) {
    const remove = formatCommand(currentShell(root), 'remove-node', dir.path);
    terminal.printError(`${name} is not in the cluster, and runs on its own. "${remove} ${name}" deletes it.`);
  }
}

const PARENT_EXITED = 'The parent process has exited. Use --detach to keep the nodes running after the parent exits.';

function serverOf(root: string): ServerCommand {
  return serverCommand(root, process.env);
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

async function reportAlreadyRunning(
  job: Running,
  hasOtherWork: boolean,
  terminal: Terminal,
  root: string,
): Promise<number> {
  const { options, dir, restarted, ownerPid } = job;
  await applyProxyOptions(dir, { ...options, detach: true }, terminal, root);
  const description = dir.describe();
  const updated = description && { ...description, ...recordOf(job) };
  if (updated && JSON.stringify(updated) !== JSON.stringify(description)) dir.record(updated);
  if (restarted.length > 0 || hasOtherWork) return printLocalStatus(dir, terminal, root);
  const down = formatCommand(currentShell(root), 'down', dir.path);
  const foreground = ownerPid === null ? '' : ` (in the foreground, pid ${ownerPid})`;
  terminal.printError(`A cluster is already running in ${dir.displayPath}${foreground}. Run "${down}" to stop it.`);
  const code = await printLocalStatus(dir, terminal, root);
  return options.detach ? code : 1; // otherwise `up` would return at once, as if it had been stopped
}

/** The keys of sextet.toml are left out. They have been applied, and the user may have changed the servers since. */
function requireOptionsInEffect({ options, dir: clusterDir, layout }: Job, downCommand: string): void {
  const restart = `Run "${downCommand}", which keeps the data, and then this command again.`;
  const isFromFile = (name: keyof typeof OPTIONS): boolean => !!layout.optionsFromFile?.includes(flagOf(OPTIONS[name]));
  const isFromLike = (name: keyof typeof OPTIONS) =>
    ['compat', 'modules', 'rest'].includes(name) && !options[GIVEN].has(name) && !isFromFile(name);
  const unmet = unmetOptions(options, clusterDir)
    .map(({ name, change }) => ({ name: isFromLike(name) ? 'like' : name, change }))
    .filter(({ name }) => !isFromFile(name));
  if (unmet.length === 0) return;
  const names = new Set(unmet.map(({ name }) => name));
  const flags = [...names].map((name) => flagOf(OPTIONS[name])).join(', ');
  const advice = unmet.every(({ change }) => change === 'restart')
    ? restart
    : 'A directory keeps its mode and its nodes. Use add-node or remove-node, or another --dir.';
  throw new UserError(
    `Cannot apply ${flags}: the nodes in ${clusterDir.displayPath} are already running with other settings. ${advice}`,
  );
}
