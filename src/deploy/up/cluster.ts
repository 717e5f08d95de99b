/**
 * Starts a local cluster of server processes from its data directory.
 *
 *    directory ─▶ ports ─▶ recovery/ ─▶ processes ─▶ connections ─▶ formCluster() ─▶ RunningCluster
 *
 * Other processes find a running cluster through `running/discovery.ts`.
 */
import { LOG_TAIL_LINES, type ServerCommand } from '../spawn.js';
import type { Login } from '../../client/connection.js';
import type { ClusterDirectory, ClusterDescription, Member } from '../directory/cluster-directory.js';
import { StartupError, type NodeProcess, PortInUseError, whenReady } from './launch.js';
import { exposedHosts } from '../exposure.js';
import { formCluster, type ManagedNode, type Progress, type StartOutcome } from './manager.js';
import { type Layout, type PortOptions, reservePorts } from './port-plan.js';
import { busPortOf, takenOf } from '../ports.js';
import { describePortOwner } from './port-owner.js';
import { isSecure, type Setting, withSettings } from '../redis-conf.js';
import { finishAofSwitch, recoverData } from '../recovery/data.js';
import { relocateNodes, restoreNodesConfs, withJoining } from '../recovery/nodes-conf.js';
import { endPendingStart } from '../recovery/pending-start.js';
import { regroupNodes } from '../recovery/regroup.js';
import { ChildNodes } from '../running/child-nodes.js';
import { requireUnlocked } from '../running/node-locks.js';
import { isFreeFor, PortClaims } from '../running/port-claims.js';
import { openRunning, pausedNodes } from '../running/discovery.js';
import { serversOf, whenMonitoring } from './sentinels.js';
import { whenReplicating } from './standalone.js';
import { namingSettings, provideCertificates, WITH_TLS } from '../tls/local.js';
import type { Topology } from '../../parsers/topology.js';
import { counted, orNull, UserError } from '../../system/user-error.js';
import { type Origins, type UserSettings, userSettingsOf, withOrigin } from '../directory/user-settings.js';
import { until } from '../../system/wait.js';
import { LIKE_DIRECTIVES, withoutOwnLike } from '../directory/own-like.js';
import { isSeparated, prepareFaultFiles, unreachableNodes } from '../faults/in-force.js';
import { endFaultsBeforeStop } from '../faults/local.js';

export interface StartOptions extends Layout, PortOptions, UserSettings {
  /** Further fields for cluster.json. */
  readonly record?: Pick<ClusterDescription, 'applied' | 'seed'>;
  /** Further directives for the first node. */
  readonly firstSettings?: readonly Setting[];
  /** Enables TLS, with certificates generated in the data directory. */
  readonly tls?: boolean;
  /** The `metrics-port` of the first node. The other nodes get the following ports. */
  readonly metricsPort?: number | null;
  /** Also gives the deployment's profile and modules to the nodes that have their own. */
  readonly replacesLikes?: boolean;
  readonly server: ServerCommand;
}

export interface RunningCluster extends StartOutcome {
  readonly dir: ClusterDirectory;
  readonly description: ClusterDescription;
  /** The current process of each node. Restarting a node replaces its entry. */
  readonly processes: readonly NodeProcess[];
  readonly login: Login;
  /** False if the cluster was restarted from an existing data directory. */
  readonly isNew: boolean;
  /** Starts the nodes in cluster.json that have exited or were added, or those among them that `only` names. */
  restartStopped(progress: Progress, only?: readonly string[]): Promise<readonly NodeProcess[]>;
  /** Stops all nodes. Returns the names of those that had to be killed. */
  stop(progress?: Progress): Promise<string[]>;
  /** Stops all nodes, and leaves the directory as a failed start would. Call it before `detach`. */
  takeBack(): Promise<void>;
  /** Leaves the nodes running when this process ends. */
  detach(): void;
}

/**
 * Starts the cluster stored in the data directory, or creates a new one there. The caller must ensure that no node is
 * running and that no other launcher is using the directory. If startup fails, all nodes are stopped, and the directory
 * has its earlier settings.
 */
export async function startCluster(
  dir: ClusterDirectory,
  options: StartOptions,
  progress: Progress,
  signal: AbortSignal,
): Promise<RunningCluster> {
  const refused: number[] = [];
  for (;;) {
    try {
      return await tryStartCluster(dir, options, refused, progress, signal);
    } catch (error) {
      if (!(error instanceof PortInUseError) || refused.length === RETRIES || signal.aborted) throw error;
      refused.push(error.port);
    }
  }
}

/**
 * The maximum number of retries with other ports. A port that was free during the check can be assigned to an outgoing
 * connection before the node binds it, or can be in use on another address.
 */
const RETRIES = 4;

async function tryStartCluster(
  dir: ClusterDirectory,
  options: StartOptions,
  refused: readonly number[],
  progress: Progress,
  signal: AbortSignal,
): Promise<RunningCluster> {
  dir.make();
  const previous = dir.describe();
  const claims = new PortClaims();
  const children = new ChildNodes(dir, options.server);
  let origins: Origins = new Map();
  let undo = (_keepsData: boolean): void => {};
  const stop = async (stopProgress?: Progress) => {
    await endFaultsBeforeStop(dir);
    const killed = await children.stop(loginOf(dir), stopProgress);
    claims.drop();
    dir.clearRunning();
    return killed;
  };
  const takeBack = async (keepsData = previous !== null) => {
    await stop();
    undo(keepsData);
    dir.clearRunning();
  };
  try {
    const user = userSettingsOf(dir, options, options.nodes);
    origins = user.origins;
    let description = await reservePorts(dir, options, options, refused, claims, progress);
    const { conf: _, ...rest } = description;
    description = { ...rest, ...(user.record && { conf: user.record }), ...options.record };
    if (options.replacesLikes || user.edited.some((name) => LIKE_DIRECTIVES.includes(name)))
      description = { ...description, members: description.members.map(withoutOwnLike) };
    if (refused.length === 0) for (const text of user.notes) progress.note(text);
    undo = dir.checkpoint(description.members);
    const settings = [...(await prepareTls(dir, previous, options, user.settings, progress)), ...user.settings];
    if (previous) reportLostNodes(dir, previous, progress);
    if (previous && !previous.standalone) {
      restoreNodesConfs(dir, previous, previous.members, progress);
      await relocateNodes(dir, previous, description, progress);
    }
    description = { ...withJoining(dir, dir.withCurrentPath(description), description.members), origin: dir.identity };
    await dir.prepare(description, settings, options.metricsPort ?? null, options.firstSettings);
    if (dir.usersHash !== description.usersHash)
      dir.record((description = { ...description, usersHash: dir.usersHash }));
    prepareFaultFiles(dir, false);
    dir.loginOf(description); // throws if a certificate is unreadable
    const fromAof = await recoverData(dir, description, description.members, previous === null, progress);
    await regroupNodes(dir, description, options.server, fromAof, progress);
    progress.step(`starting ${counted(description.members.length, 'node', 'nodes')}`);
    const processes = children.start(description.members, fromAof);
    recordRunning(dir, children, false);
    const forming = connectAndForm(dir, description, processes, [], fromAof, progress);
    const { topology, problems } = await Promise.race([forming, rejectedBy(signal)]);
    return new FormedCluster(dir, description, children, claims, topology, problems, previous === null, stop, takeBack);
  } catch (error) {
    // A recreated node that has been running may have accepted writes.
    await takeBack(previous !== null && !(error instanceof StartupError));
    if (error instanceof StartupError) error.message = withOrigin(error.message, origins);
    throw error;
  }
}

/** Provides the certificates, and returns the directives that go before the user's `settings`. */
async function prepareTls(
  dir: ClusterDirectory,
  previous: ClusterDescription | null,
  options: StartOptions,
  settings: readonly Setting[],
  progress: Progress,
): Promise<Setting[]> {
  const tls = options.tls === true ? WITH_TLS : [];
  const before = dir.firstConfig;
  const after = withSettings(before, [...tls, ...settings]);
  const naming = namingSettings(before, after);
  const hasLostCertificates = previous !== null && dir.hasLostCertificates(previous);
  if (options.tls === true || hasLostCertificates || (naming.length > 0 && isSecure(after))) {
    const isReplaced = await provideCertificates(dir.path, Date.now(), exposedHosts(options.settings), after);
    if (isReplaced) progress.note('The certificate needs other host names. Clients need the new tls/ca.crt.');
  }
  if (hasLostCertificates) progress.note('A file in tls/ was empty or missing. Clients need the new tls/ca.crt.');
  return [...tls, ...naming];
}

/** Returns the credentials for the cluster's nodes, or null if their files are missing or unreadable. */
function loginOf(dir: ClusterDirectory): Login | null {
  const description = orNull(() => dir.describe());
  return description && orNull(() => dir.loginOf(description));
}

class FormedCluster implements RunningCluster {
  readonly login: Login;

  constructor(
    readonly dir: ClusterDirectory,
    public description: ClusterDescription,
    private readonly children: ChildNodes,
    private readonly claims: PortClaims,
    readonly topology: Topology,
    readonly problems: readonly string[],
    readonly isNew: boolean,
    readonly stop: RunningCluster['stop'],
    readonly takeBack: RunningCluster['takeBack'],
  ) {
    this.login = dir.loginOf(description);
  }

  get processes(): readonly NodeProcess[] {
    return this.children.processes;
  }

  async restartStopped(progress: Progress, only?: readonly string[]): Promise<readonly NodeProcess[]> {
    this.description = this.dir.describe() ?? this.description;
    const missing = this.children.missingOf(this.description.members);
    if (!missing.some(({ name }) => only?.includes(name) ?? true)) return [];
    const started = await restartNodes(this.dir, this.description, missing, this.children, progress, only);
    recordRunning(this.dir, this.children, false);
    return started;
  }

  detach(): void {
    recordRunning(this.dir, this.children, true);
    this.children.detach();
    this.claims.drop(); // this process may start the nodes again
  }
}

function recordRunning(dir: ClusterDirectory, children: ChildNodes, detached: boolean): void {
  dir.recordRunning({ launcher: process.pid, detached, pids: { ...dir.running()?.pids, ...children.pids() } });
}

/** Restarts the stopped nodes of a detached cluster. The restarted nodes also keep running after this process exits. */
export async function completeDetached(
  dir: ClusterDirectory,
  description: ClusterDescription,
  missing: readonly Member[],
  server: ServerCommand,
  progress: Progress,
  only?: readonly string[],
): Promise<void> {
  const children = new ChildNodes(dir, server);
  try {
    await restartNodes(dir, description, missing, children, progress, only);
  } catch (error) {
    await children.stop(dir.loginOf(description));
    throw error;
  }
  recordRunning(dir, children, true);
  children.detach();
}

/** Recovery covers all `missing` nodes, also those that `only` leaves stopped, because one may have the newest data. */
async function restartNodes(
  dir: ClusterDirectory,
  description: ClusterDescription,
  missing: readonly Member[],
  children: ChildNodes,
  progress: Progress,
  only?: readonly string[],
): Promise<readonly NodeProcess[]> {
  await requireUnlocked(dir, missing);
  const due = missing.filter(({ name }) => only?.includes(name) ?? true);
  for (const member of due) {
    const { name, port } = member;
    const ports = description.standalone ? [port] : [port, busPortOf(member)];
    const [taken] = await takenOf(ports, (one) => isFreeFor(member, one), false);
    if (taken === undefined) continue;
    throw new UserError(`Cannot restart ${name}: port ${taken} is in use by ${await describePortOwner(taken)}`);
  }
  // Recovery fails if it needs the data of a paused or unreachable node.
  const paused = only ? pausedNodes(dir, description.members).map(({ member }) => member) : [];
  const silent = [...paused, ...unreachableNodes(dir, description.members)];
  const others = description.members.filter((member) => !missing.includes(member) && !silent.includes(member));
  // A node that cannot be asked may have the newest data, so nothing starts without it.
  for (const member of others) (await openRunning(dir, member, dir.loginOf(description))).close();
  reportLostNodes(dir, description, progress);
  if (!description.standalone) restoreNodesConfs(dir, description, missing, progress);
  const marked = withJoining(dir, dir.withCurrentPath(description), missing);
  await dir.prepare(marked, []); // recreates deleted node directories
  prepareFaultFiles(dir, true);
  const fromAof = await recoverData(dir, description, missing, false, progress);
  progress.step(`starting ${due.map(({ name }) => name).join(', ')}`);
  const processes = children.start(due, fromAof);
  if (due.length + others.length < description.members.length || isSeparated(dir)) {
    await Promise.all(processes.map((node) => whenServing(dir, description, node, fromAof)));
    return processes;
  }
  const { problems } = await connectAndForm(dir, marked, processes, others, fromAof, progress);
  for (const problem of problems) progress.note(problem);
  return processes;
}

/** The time in which a restarted primary begins to accept writes, unless the cluster is down. */
const REJOIN_POLLING = { everyMs: 15, atMostMs: 3_000 };

/** Waits for one node, because the nodes cannot agree while some of them are stopped, paused or cut off. */
async function whenServing(
  dir: ClusterDirectory,
  description: ClusterDescription,
  node: NodeProcess,
  fromAof: readonly Member[],
): Promise<void> {
  const connection = await whenReady(node, dir.loginOf(description));
  const isOk = async () => (await connection.text('CLUSTER', 'INFO')).includes('cluster_state:ok') || null;
  try {
    endPendingStart({ dir, member: node.member });
    if (fromAof.includes(node.member)) await finishAofSwitch({ ...node.member, connection });
    if (!description.standalone) await until(isOk, REJOIN_POLLING);
  } finally {
    connection.close();
  }
}

function reportLostNodes(dir: ClusterDirectory, description: ClusterDescription, progress: Progress): void {
  const lost = description.members.filter((member) => dir.configOf(member) === null);
  if (lost.length === 0) return;
  progress.note(`Recreating ${lost.map(({ name }) => name).join(', ')}, whose files are missing.`);
  if (serversOf(description).every((server) => lost.includes(server)))
    progress.note('The earlier settings are lost, including any password and TLS. Only the options given now apply.');
}

function rejectedBy(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    const stop = () => reject(new UserError('Startup was interrupted'));
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop, { once: true });
  });
}

/** Connects to all nodes and forms the cluster from the newly started `processes` and the already running `others`. */
export async function connectAndForm(
  dir: ClusterDirectory,
  description: ClusterDescription,
  processes: readonly NodeProcess[],
  others: readonly Member[],
  fromAof: readonly Member[],
  progress: Progress,
): Promise<StartOutcome> {
  const login = dir.loginOf(description);
  const connecting = [
    ...processes.map(async (node) => ({ ...node.member, connection: await whenReady(node, login) })),
    ...others.map(async (member) => ({ ...member, connection: await openRunning(dir, member, login) })),
  ];
  const connected = await Promise.all(connecting).catch((error) => {
    // A connection to a node that keeps running would keep this process from exiting.
    for (const one of connecting) one.then(({ connection }) => connection.close()).catch(() => {});
    throw error;
  });
  const nodes = serversOf(description).flatMap(({ name }): ManagedNode[] =>
    connected.filter((one) => one.name === name),
  );
  try {
    for (const { member } of processes) endPendingStart({ dir, member });
    for (const node of nodes) if (fromAof.some(({ name }) => name === node.name)) await finishAofSwitch(node);
    const shape = { nodes: description.members.length, replicas: description.replicas };
    const sentinels = connected.filter(({ isSentinel }) => isSentinel);
    // A sentinel disconnects the clients of a server whose role it changes.
    const reconnect = async () => {
      for (const node of connected)
        if ((await node.connection.ask('PING').catch(() => null)) === null)
          node.connection = await openRunning(dir, node, login);
    };
    const replicate = async (): Promise<StartOutcome> => {
      const unmonitored = await whenMonitoring(sentinels, description, progress);
      await reconnect();
      const { topology, problems } = await whenReplicating(nodes, progress);
      return { topology, problems: [...unmonitored, ...problems] };
    };
    const { standalone, joining = [] } = description;
    const marked = nodes.map((node) => ({ ...node, isJoining: joining.includes(node.name) }));
    const outcome = await Promise.race([
      standalone ? replicate() : formCluster(marked, shape, progress),
      firstExit(processes),
    ]);
    if (joining.length > 0) {
      // A node saves a new member only on its next tick. Until then, its files would show that member as having left.
      await Promise.all(nodes.map(({ connection }) => connection.ask('CLUSTER', 'SAVECONFIG')));
      dir.record({ ...description, joining: [] });
    }
    return outcome;
  } finally {
    for (const { connection } of connected) connection.close();
  }
}

/** Rejects as soon as any node exits, so that startup fails without waiting for a timeout. */
async function firstExit(processes: readonly NodeProcess[]): Promise<never> {
  const exited = await Promise.race(processes.map(async (node) => node.ended.then(() => node)));
  throw new UserError(
    `${exited.member.name} on port ${exited.member.port} exited. Last log lines:\n${exited.logTail(LOG_TAIL_LINES)}`,
  );
}
