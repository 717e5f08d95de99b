/**
 * `sextet up`: claims a cluster directory, starts its nodes and prints them. Without --detach it keeps running until
 * Ctrl-C or until the last node has exited.
 *
 *    another `sextet up` owns the directory ─▶ ask that process to restart the stopped nodes
 *    nodes are running detached             ─▶ restart the stopped nodes
 *    no node is running                     ─▶ start the cluster
 *
 * With sextet.toml, it first checks and claims every deployment, and then starts them side by side.
 */
import { resolve } from 'node:path';
import { type DeploymentSpec, wantsProxy, wantsRest } from '../deploy/spec.js';
import { DEFAULT_PORTS } from '../deploy/defaults.js';
import { type ServerCommand, serverCommand } from '../deploy/spawn.js';
import { formatAddress } from '../client/address.js';
import { QUORUM_DIRECTIVES } from '../client/durability.js';
import { startCluster, type RunningCluster, type StartOptions } from '../tools/up/cluster.js';
import { ClusterDirectory, DEFAULT_DEV_DIR } from '../tools/up/cluster-directory.js';
import { exposureSettings } from '../deploy/exposure.js';
import { recordHomePort } from '../tools/up/home-ports.js';
import { describeTakenPort } from '../tools/up/port-owner.js';
import type { Progress } from '../tools/up/manager.js';
import { PRIMARIES_FOR_FAILOVER } from '../tools/plan.js';
import { LOCALHOST } from '../deploy/ports.js';
import { membersThatLeft } from '../tools/up/recovery/nodes-conf.js';
import { NO_MODULES, NO_RELEASE, NO_SERVICE, type Setting } from '../deploy/redis-conf.js';
import type { DirectoryClaim } from '../tools/running/directory-claim.js';
import { killOrphans, orphansOf } from '../tools/running/orphans.js';
import { claimOrDelegate, restartDetachedNodes } from '../tools/running/restart.js';
import { PRIMARY_NAME, sentinelsOf } from '../tools/sentinel/local.js';
import { counted, firstFew, UserError } from '../tools/user-error.js';
import { DIR_OPTION, NO_COLOR_OPTION } from './common-options.js';
import { flagOf, flagOption, GIVEN, type ParsedOptions, type Subcommand } from './subcommand.js';
import { warnIfUnprotected } from './cluster/exposure-options.js';
import { ForegroundSupervisor } from './cluster/foreground.js';
import {
  checkRestOptions,
  describeRest,
  planRest,
  type RestPlan,
  restStatusOf,
  saveRest,
} from './cluster/local-rest.js';
import { unmetOptions } from './cluster/running-options.js';
import { catchStopSignals, onParentExit } from './cluster/stop-request.js';
import { connectionExamples } from './cluster/connection-examples.js';
import { currentShell, formatCommand } from './cluster/shell-command.js';
import { clusterTable } from './cluster/cluster-table.js';
import { FILE_NAME } from './deployment/file.js';
import { specIn } from './deployment/layout.js';
import { serviceIn } from './deployment/like.js';
import { DEPLOYMENT_OPTIONS } from './deployment/options.js';
import { forgetsShape, type Removal, withRemoval } from './deployment/removed-keys.js';
import { type Deployment, deploymentsOf, located, noDeploymentArgs, selectionOf } from './deployment/selection.js';
import { applyProxyOptions, stopLocalProxy } from './proxy/local.js';
import { directoryOf, mentionStrays } from './servers.js';
import { printLocalStatus } from './status.js';
import type { Terminal } from './terminal.js';
import { completeChange } from '../tools/up/pending-change.js';
import type { Layout } from '../tools/up/port-plan.js';
import { passwordSettings, profileSettings } from '../deploy/conf.js';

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

/** A deployment on its way through `up`. */
interface Job {
  readonly name: string | null;
  readonly options: DeploymentSpec<UpOptions> & Removal;
  readonly fileKeys: readonly string[] | undefined;
  readonly dir: ClusterDirectory;
  readonly layout: Layout & Pick<StartOptions, 'avoidPorts' | 'optionsFromFile'>;
}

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

async function runUp(given: UpOptions, terminal: Terminal, root: string): Promise<number> {
  const plan = (): Job[] =>
    deploymentsOf(given).map((deployment, i, all) => located(deployment, () => jobOf(deployment, all.slice(0, i))));
  const jobs = plan();
  for (const { options } of jobs) if (options.note !== null) terminal.printError(`sextet: ${options.note}`);
  mentionStrays(given, terminal, root);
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
    for (const job of running) code = Math.max(code, await reportAlreadyRunning(job, claims.size > 0, terminal, root));
    // Another `up` may have created a directory before this one claimed it.
    const current = plan();
    const stopped = [...claims].map(([job, claim]) => ({ ...current[jobs.indexOf(job)]!, claim }));
    return stopped.length === 0 ? code : Math.max(code, await start(stopped, given, terminal, root));
  } finally {
    for (const claim of claims.values()) claim.drop();
  }
}

/** Checks the options against each other and against the directory. */
function jobOf(deployment: Deployment<UpOptions>, earlier: readonly Deployment<UpOptions>[]): Job {
  const { name, options: given, keys, otherPorts = [], optionsFromFile = [] } = deployment;
  const dir = new ClusterDirectory(given.dir);
  const removed = (keys && dir.describe()?.fileKeys?.filter((key) => !keys.all.includes(key))) ?? [];
  const options = withRemoval(specIn(dir, given, name, forgetsShape(removed)), removed);
  if (options.dir === DEFAULT_DEV_DIR) directoryOf(options).refuseIfDevelopment(); // it may be in a parent folder
  if (options.like === null && !options.resets.includes('managed-service')) checkProxy(options, dir);
  checkDurability(options, dir);
  checkRestOptions(options, dir);
  // The first table gets a default port that several want, whichever starts sooner.
  const defaults = earlier
    .filter(({ options }) => (options.port ?? options.ports) === null && dir.describe() === null)
    .map(({ isCluster }) => (isCluster ? DEFAULT_PORTS.cluster : DEFAULT_PORTS.standalone));
  const mode = { standalone: options.kind !== 'cluster', hasSentinels: options.kind === 'sentinel' };
  const layout = { ...options.shape, ...mode, avoidPorts: [...otherPorts, ...defaults], optionsFromFile };
  return { name, options, fileKeys: keys?.inFile, dir, layout };
}

/** Restarts the stopped nodes of a deployment that is running. Returns null if it is not running. */
async function findRunning(
  { options, dir }: Job,
  onClaim: (claim: DirectoryClaim) => void,
  terminal: Terminal,
  root: string,
): Promise<Omit<Running, keyof Job> | null> {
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
  requireOptionsInEffect(options, dir, down);
  return found;
}

/** `resolveSpec` knows only the service of the options, and a directory keeps that of an earlier start. */
function checkProxy(options: Job['options'], dir: ClusterDirectory): void {
  const service = serviceIn(dir);
  const needsProxy = wantsProxy(options) || (options.kind === 'cluster' && wantsRest(options));
  if (needsProxy && service?.isSingleShard)
    throw new UserError(`${dir.displayPath} imitates ${service.title}, which has no proxy. Connect to its first port.`);
}

function checkDurability({ durability }: Job['options'], clusterDir: ClusterDirectory): void {
  if (durability === null || clusterDir.describe() === null) return;
  const actual = clusterDir.isDurable ? 'quorum' : 'async';
  if (durability === actual) return;
  throw new UserError(
    `${clusterDir.displayPath} was created with --durability ${actual}, and cannot change its mode. ` +
      'Omit --durability, or use another --dir and move the data with "sextet copy".',
  );
}

/** Starts all of the deployments or none. */
async function start(jobs: readonly Claimed[], given: UpOptions, terminal: Terminal, root: string): Promise<number> {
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
  const shell = currentShell(root);
  if (given.detach) {
    for (const { cluster } of started) cluster.detach();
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

function labelOf({ name }: Pick<Job, 'name'>): string {
  return name === null ? '' : `[${name}] `;
}

function labelled(job: Job): (error: unknown) => never {
  return (error) => {
    if (error instanceof UserError) error.message = labelOf(job) + error.message;
    throw error;
  };
}

async function startNodes(job: Claimed, progress: Progress, signal: AbortSignal, root: string): Promise<Started> {
  const startedAt = performance.now();
  const { options, fileKeys, dir, layout } = job;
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
    { ...options, ...layout, fileKeys, settings, firstSettings, server: serverOf(root) },
    own,
    signal,
  );
  return { ...job, cluster, rest, isCopy, tookMs: performance.now() - startedAt };
}

/** Prints the nodes, and starts the proxy. */
async function finishStart(job: Started, terminal: Terminal, root: string): Promise<void> {
  const { options, dir, cluster, rest } = job;
  printCluster(job, terminal, currentShell(root).cwd);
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

/** Returns the redis.conf directives given by the options. --config overrides those that make the nodes reachable. */
function settingsOf(spec: Job['options']): readonly Setting[] {
  // The directory may have the directives of another image.
  const unset = [
    ...(spec.compat === null ? [] : [NO_RELEASE]),
    ...(spec.like === null ? [] : [NO_SERVICE, NO_MODULES]),
  ];
  return [
    ...exposureSettings(spec),
    ...unset,
    ...profileSettings(spec),
    ...spec.settings,
    ...passwordSettings(spec.password),
  ];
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
  { options, fileKeys, dir, restarted, ownerPid }: Running,
  startsOthers: boolean,
  terminal: Terminal,
  root: string,
): Promise<number> {
  await applyProxyOptions(dir, { ...options, detach: true }, terminal, root);
  const description = dir.describe();
  if (description && fileKeys && String(fileKeys) !== String(description.fileKeys))
    dir.record({ ...description, fileKeys });
  if (restarted.length > 0) return printLocalStatus(dir, terminal, root);
  const down = formatCommand(currentShell(root), 'down', dir.path);
  const foreground = ownerPid === null ? '' : ` (in the foreground, pid ${ownerPid})`;
  terminal.printError(`A cluster is already running in ${dir.displayPath}${foreground}. Run "${down}" to stop it.`);
  const code = await printLocalStatus(dir, terminal, root);
  return options.detach || startsOthers ? code : 1; // otherwise `up` would return at once, as if it had been stopped
}

function requireOptionsInEffect(options: Job['options'], clusterDir: ClusterDirectory, downCommand: string): void {
  const restart = `Run "${downCommand}", which keeps the data, and then this command again.`;
  if (options.needsRestart.length > 0) {
    throw new UserError(
      `The nodes in ${clusterDir.displayPath} are running with ${options.needsRestart.join(', ')}, which ${FILE_NAME} no longer has. ${restart}`,
    );
  }
  const unmet = unmetOptions(options, clusterDir);
  if (unmet.length === 0) return;
  const isFromLike = (name: string) => ['compat', 'modules', 'rest'].includes(name) && !options[GIVEN].has(name);
  const names = new Set(unmet.map(({ name }) => (isFromLike(name) ? 'like' : name)));
  const flags = [...names].map((name) => flagOf(OPTIONS[name])).join(', ');
  const advice = unmet.every(({ change }) => change === 'restart')
    ? restart
    : 'A directory keeps its mode and its nodes. Use add-node or remove-node, or another --dir.';
  throw new UserError(
    `Cannot apply ${flags}: the nodes in ${clusterDir.displayPath} are already running with other settings. ${advice}`,
  );
}

function printCluster({ name, cluster, tookMs }: Started, terminal: Terminal, cwd: string): void {
  const { members, standalone = false } = cluster.description;
  const lines = new Map([...cluster.topology.members.values()].map((line) => [line.port, line]));
  const rows = [
    ...cluster.processes.map(({ member, pid }) => {
      const line = lines.get(member.port) ?? null;
      return { member, pid, line, hasLeft: !standalone && line === null };
    }),
    ...cluster.topology.unqueried
      .filter(({ port, host }) => port > 0 && !(host === LOCALHOST && members.some((member) => member.port === port)))
      .map((line) => ({
        member: { name: formatAddress(line), port: line.port },
        id: line.id,
        host: line.host,
        pid: null,
        line: line.linked ? line : null,
        hasLeft: false,
      })),
  ];
  const isHealthy = cluster.problems.length === 0;
  const primaries = rows.filter(({ line }) => line?.role === 'primary').length;
  const sentinels = sentinelsOf(cluster.description).length;
  const mode = sentinels > 0 ? `${PRIMARY_NAME}, ${sentinels} sentinels` : 'standalone';
  const summary = standalone
    ? `${mode}, ${counted(members.length - sentinels - primaries, 'replica', 'replicas')}`
    : `${counted(rows.filter(({ hasLeft }) => !hasLeft).length, 'node', 'nodes')}, ${counted(primaries, 'primary', 'primaries')}${isHealthy ? ', all 16384 slots' : ''}`;
  const state = !isHealthy ? 'degraded' : cluster.isNew ? 'ready' : 'running again';
  terminal.print(
    `\n  ${terminal.paint(isHealthy ? 'green' : 'yellow', '●')} ${terminal.paint('bold', `${labelOf({ name })}The ${standalone ? 'server' : 'cluster'} is ${state}`)}: ${summary} (took ${(tookMs / 1000).toFixed(2)} s)\n`,
  );
  terminal.print(clusterTable(terminal, rows));
  if (!isHealthy) terminal.printError(`\n${firstFew(cluster.problems)}`);
  const examples = connectionExamples(cluster, cwd, terminal.program).map(([line, comment]) =>
    `  ${line}   ${terminal.paint('dim', comment)}`.trimEnd(),
  );
  terminal.print(`\n${examples.join('\n')}`);
  terminal.print(`\n  Data and logs are in ${cluster.dir.displayPath}.`);
  const service = serviceIn(cluster.dir);
  if (service !== null)
    terminal.print(`  Clients get the restrictions of ${service.title}. The logs explain each refusal.`);
  if (cluster.dir.isDurable) {
    terminal.print('  Durability is quorum (experimental): a write is acknowledged when all in-sync replicas have it.');
    if (members.length === 2) terminal.printError('With two nodes, one failure leaves no majority.');
  } else if (!standalone && !service?.isSingleShard && primaries < PRIMARIES_FOR_FAILOVER) {
    terminal.printError(
      `Automatic failover needs at least ${PRIMARIES_FOR_FAILOVER} primaries: with fewer, one failure leaves no majority.`,
    );
  }
}
