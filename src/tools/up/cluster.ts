/**
 * Starts a local cluster of server processes from its data directory.
 *
 *    directory ─▶ ports ─▶ recovery/ ─▶ processes ─▶ connections ─▶ formCluster() ─▶ RunningCluster
 *
 * Other processes find a running cluster through `running/discovery.ts`.
 */
import { isPortFree } from '../../server/net/port-probe.js';
import type { Login } from '../net/connection.js';
import type { ClusterDirectory, ClusterDescription, Member } from './cluster-directory.js';
import {
  LOG_TAIL_LINES,
  StartupError,
  type NodeProcess,
  PortInUseError,
  type ServerCommand,
  whenReady,
} from './launch.js';
import { exposedHosts } from './exposure.js';
import { onHomePorts, withHomePorts } from './home-ports.js';
import { formCluster, type ManagedNode, type Progress, type StartOutcome } from './manager.js';
import {
  choosePorts,
  DEFAULT_PORT,
  DEFAULT_STANDALONE_PORT,
  portsFrom,
  startAnywhere,
  type TakePorts,
  takenOf,
} from './ports.js';
import { primaryCountOf, type Shape } from '../plan.js';
import { describePortOwner, describeTakenPort } from './port-owner.js';
import { type Setting, withReplicaPassword } from './redis-conf.js';
import { finishAofSwitch, recoverData } from './recovery/data.js';
import { relocateNodes, restoreNodesConfs, withJoining } from './recovery/nodes-conf.js';
import { endPendingStart } from './recovery/pending-start.js';
import { regroupNodes } from './recovery/regroup.js';
import { ChildNodes } from '../running/child-nodes.js';
import { requireUnlocked } from '../running/node-locks.js';
import { PortClaims } from '../running/port-claims.js';
import { openRunning } from '../running/discovery.js';
import { DEFAULT_REPLICAS, sentinelsOf, serversOf, whenMonitoring, withSentinels } from '../sentinel/local.js';
import { whenReplicating } from './standalone.js';
import { provideCertificates, WITH_TLS } from '../tls/local.js';
import type { Topology } from '../topology.js';
import { counted, UserError } from '../user-error.js';

export interface StartOptions {
  /** The number of nodes. If null, the number in cluster.json is used, or six for a new cluster. */
  readonly nodes: number | null;
  readonly replicas: number | null;
  /** The first port. 0 picks a free range, and null the directory's own ports. */
  readonly port: number | null;
  readonly settings: readonly Setting[];
  /** Further directives for the first node. */
  readonly firstSettings?: readonly Setting[];
  /** Enables TLS, with certificates generated in the data directory. */
  readonly tls?: boolean;
  /** Creates a primary and its replicas without cluster mode. */
  readonly standalone?: boolean;
  /** Creates a primary, its replicas and three sentinels. */
  readonly sentinel?: boolean;
  /** The `metrics-port` of the first node. The other nodes get the following ports. */
  readonly metricsPort?: number | null;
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
  /** Starts the nodes in cluster.json that are not running: those that have exited, and those that were added. */
  restartStopped(progress: Progress): Promise<readonly NodeProcess[]>;
  /** Stops all nodes. Returns the names of those that had to be killed. */
  stop(progress?: Progress): Promise<string[]>;
  /** Leaves the nodes running when this process ends. */
  detach(): void;
}

export const DEFAULT_SHAPE: Shape = { nodes: 6, replicas: 1 };

/**
 * Starts the cluster stored in the data directory, or creates a new one there. The caller must ensure that no node is
 * running and that no other launcher is using the directory. If startup fails, all nodes are stopped.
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
  const undo: (() => void)[] = [];
  const stop = async (stopProgress?: Progress) => {
    const killed = await children.stop(loginOf(dir), stopProgress);
    claims.drop();
    dir.clearRunning();
    return killed;
  };
  try {
    const shape = shapeOf(previous, options, dir);
    const take = async (ports: readonly number[]) => {
      const unavailable = ports.filter((port) => refused.includes(port));
      return unavailable.length > 0 ? unavailable : claims.take(ports, !shape.standalone);
    };
    const home = previous && onHomePorts(previous);
    const wanted = options.port === 0 ? startAnywhere(Math.random()) : options.port;
    let description = await reservePorts(home && { ...home, members: serversOf(home) }, shape, wanted, take, progress);
    const sentinels = home ? sentinelsOf(home) : [];
    const noteTaken = async (port: number): Promise<void> => progress.note(await describeTakenPort(port));
    if (options.sentinel || sentinels.length > 0)
      description = await withSentinels(description, sentinels, options.port !== null, take, noteTaken);
    description = withHomePorts(description, home && !dir.isCopy ? homesOf(home, description, options.port) : []);
    if (previous) reportHomePorts(previous, description, progress);
    const hasLostCertificates = previous !== null && dir.hasLostCertificates(previous);
    if (options.tls === true || hasLostCertificates)
      await provideCertificates(dir.path, Date.now(), exposedHosts(options.settings));
    if (hasLostCertificates) progress.note('A file in tls/ was empty or missing. Clients need the new tls/ca.crt.');
    const settings = [...(options.tls === true ? WITH_TLS : []), ...withReplicaPassword(options.settings)];
    if (previous) reportLostNodes(dir, previous, progress);
    if (previous && !previous.standalone) {
      restoreNodesConfs(dir, previous, previous.members, progress);
      await relocateNodes(dir, previous, description, progress);
    }
    description = { ...withJoining(dir, dir.withCurrentPath(description), description.members), origin: dir.identity };
    undo.push(await dir.prepare(description, settings, options.metricsPort ?? null, options.firstSettings));
    const fromAof = await recoverData(dir, description, description.members, previous === null, progress);
    await regroupNodes(dir, description, options.server, fromAof, progress);
    progress.step(`starting ${counted(description.members.length, 'node', 'nodes')}`);
    const processes = children.start(description.members, fromAof);
    recordRunning(dir, children, false);
    const forming = connectAndForm(dir, description, processes, [], fromAof, progress);
    const { topology, problems } = await Promise.race([forming, rejectedBy(signal)]);
    return new FormedCluster(dir, description, children, topology, problems, previous === null, stop);
  } catch (error) {
    await stop();
    if (error instanceof StartupError) for (const revert of undo.reverse()) revert();
    dir.clearRunning();
    throw error;
  }
}

/** Returns the credentials for the cluster's nodes, or null if the data directory has been removed. */
function loginOf(dir: ClusterDirectory): Login | null {
  const description = dir.describe();
  return description && dir.loginOf(description);
}

class FormedCluster implements RunningCluster {
  readonly login: Login;

  constructor(
    readonly dir: ClusterDirectory,
    public description: ClusterDescription,
    private readonly children: ChildNodes,
    readonly topology: Topology,
    readonly problems: readonly string[],
    readonly isNew: boolean,
    readonly stop: RunningCluster['stop'],
  ) {
    this.login = dir.loginOf(description);
  }

  get processes(): readonly NodeProcess[] {
    return this.children.processes;
  }

  async restartStopped(progress: Progress): Promise<readonly NodeProcess[]> {
    this.description = this.dir.describe() ?? this.description;
    const missing = this.children.missingOf(this.description.members);
    if (missing.length === 0) return [];
    const started = await restartNodes(this.dir, this.description, missing, this.children, progress);
    recordRunning(this.dir, this.children, false);
    return started;
  }

  detach(): void {
    recordRunning(this.dir, this.children, true);
    this.children.detach();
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
): Promise<void> {
  const children = new ChildNodes(dir, server);
  try {
    await restartNodes(dir, description, missing, children, progress);
  } catch (error) {
    await children.stop(dir.loginOf(description));
    throw error;
  }
  recordRunning(dir, children, true);
  children.detach();
}

async function restartNodes(
  dir: ClusterDirectory,
  description: ClusterDescription,
  missing: readonly Member[],
  children: ChildNodes,
  progress: Progress,
): Promise<readonly NodeProcess[]> {
  await requireUnlocked(dir, missing);
  for (const { name, port } of missing) {
    const [taken] = await takenOf([port], isPortFree, !description.standalone);
    if (taken === undefined) continue;
    throw new UserError(`Cannot restart ${name}: port ${taken} is in use by ${await describePortOwner(taken)}`);
  }
  const others = description.members.filter((member) => !missing.includes(member));
  // A node that cannot be asked may have the newest data, so nothing starts without it.
  for (const member of others) (await openRunning(dir, member, dir.loginOf(description))).close();
  reportLostNodes(dir, description, progress);
  if (!description.standalone) restoreNodesConfs(dir, description, missing, progress);
  const marked = withJoining(dir, dir.withCurrentPath(description), missing);
  await dir.prepare(marked, []); // recreates deleted node directories
  const fromAof = await recoverData(dir, description, missing, false, progress);
  progress.step(`starting ${missing.map(({ name }) => name).join(', ')}`);
  const processes = children.start(missing, fromAof);
  const { problems } = await connectAndForm(dir, marked, processes, others, fromAof, progress);
  for (const problem of problems) progress.note(problem);
  return processes;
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

type Layout = Shape & { readonly standalone?: boolean };

function standaloneShapeOf(previous: ClusterDescription | null, options: StartOptions, dir: ClusterDirectory): Layout {
  if (previous && options.sentinel && sentinelsOf(previous).length === 0)
    throw new UserError(`${dir.displayPath} was created without sentinels. Omit --sentinel, or use another --dir`);
  if (previous && !previous.standalone)
    throw new UserError(`${dir.displayPath} contains a cluster. Omit --standalone, or use another --dir`);
  const replicas = options.replicas ?? previous?.replicas ?? (options.sentinel ? DEFAULT_REPLICAS : 0);
  if (previous && (replicas !== previous.replicas || (options.nodes ?? replicas + 1) !== replicas + 1)) {
    throw new UserError(
      `${dir.displayPath} contains a standalone server with ${counted(previous.replicas, 'replica', 'replicas')}. Omit --nodes and --replicas, or use another --dir`,
    );
  }
  return { nodes: replicas + 1, replicas, standalone: true };
}

function shapeOf(previous: ClusterDescription | null, options: StartOptions, dir: ClusterDirectory): Layout {
  if (options.standalone || options.sentinel || previous?.standalone) return standaloneShapeOf(previous, options, dir);
  const nodes = options.nodes ?? previous?.members.length ?? DEFAULT_SHAPE.nodes;
  const replicas = options.replicas ?? previous?.replicas ?? DEFAULT_SHAPE.replicas;
  if (previous && (nodes !== previous.members.length || replicas !== previous.replicas)) {
    throw new UserError(
      `${dir.displayPath} contains a cluster of ${counted(previous.members.length, 'node', 'nodes')} with ${counted(previous.replicas, 'replica', 'replicas')} per primary. Omit --nodes and --replicas, or use another --dir`,
    );
  }
  primaryCountOf({ nodes, replicas }); // throws if the shape is invalid
  return { nodes, replicas };
}

/** Returns the members with the ports that later starts try first, or nothing if they keep the `chosen` ports. */
function homesOf(home: ClusterDescription, chosen: ClusterDescription, wanted: number | null): readonly Member[] {
  if (wanted === 0) return [];
  // A script repeats its --port, which may have been in use since the first start.
  const isSameFallback = wanted === home.requestedPort && chosen.members[0]?.port !== wanted;
  if (wanted === null || isSameFallback) return home.members;
  return chosen.members.map((member, i) => ({ ...member, port: wanted + i }));
}

function reportHomePorts(
  previous: ClusterDescription,
  { members, homePorts }: ClusterDescription,
  progress: Progress,
): void {
  const away = members.find(({ name }) => homePorts?.[name] !== undefined);
  const isBack = members.some(({ name, port }) => previous.homePorts?.[name] === port);
  if (away) progress.note(`The next start tries port ${homePorts?.[away.name]} for ${away.name} again.`);
  else if (isBack) progress.note('Returning to the original ports, which are free again.');
}

/** Chooses and reserves the ports, preferring those in `previous`. */
async function reservePorts(
  previous: ClusterDescription | null,
  shape: Layout,
  wanted: number | null,
  take: TakePorts,
  progress: Progress,
): Promise<ClusterDescription> {
  const before = previous?.members.map(({ port }) => port) ?? [];
  if (previous && wanted === null && (await take(before)).length === 0) return previous;
  const from = wanted ?? before[0] ?? (shape.standalone ? DEFAULT_STANDALONE_PORT : DEFAULT_PORT);
  const { ports, taken } = await choosePorts(from, shape.nodes, take, !shape.standalone);
  for (const port of taken.slice(0, 3)) progress.note(await describeTakenPort(port));
  if (taken.length > 3) progress.note(`${counted(taken.length - 3, 'more port is', 'more ports are')} in use.`);
  if (taken.length > 0 && shape.nodes === 1) progress.note(`Using port ${ports[0]} instead of ${from}.`);
  else if (taken.length > 0)
    progress.note(`Using ports ${ports[0]}-${ports.at(-1)} instead of ${from}-${portsFrom(from, shape.nodes).at(-1)}.`);
  const members = ports.map((port, i) => ({ name: `node-${i + 1}`, ...previous?.members[i], port }));
  return {
    ...previous,
    replicas: shape.replicas,
    members,
    requestedPort: from,
    ...(shape.standalone && { standalone: true }),
  };
}

/** Connects to all nodes and forms the cluster from the newly started `processes` and the already running `others`. */
async function connectAndForm(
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
