/**
 * Starts a local cluster of server processes from its data directory.
 *
 *
 *    directory ─▶ ports ─▶ processes ─▶ connections ─▶ formCluster() ─▶ RunningCluster
 *
 * Other processes find a running cluster through `running/discovery.ts`.
 */
import type { Login } from './connection.js';
import type { ClusterFolder, Description, Member } from './folder.js';
import { LAST_WORDS, NeverStarted, type NodeProcess, PortWasTaken, type ServerCommand, whenReady } from './launch.js';
import { formCluster, type ManagedNode, type Progress } from './manager.js';
import { choosePorts, DEFAULT_PORT, portIsFree, portsFrom, type TakePorts, takenOf } from './ports.js';
import { primaryCountOf, type Shape } from './plan.js';
import { whoHolds } from './port-owner.js';
import { type Setting, withReplicaPassword } from './redis-conf.js';
import { Crew } from './running/crew.js';
import { PortClaims } from './running/port-claims.js';
import { openRunning } from './running/sightings.js';
import { provideCertificates, WITH_TLS } from './tls/local.js';
import type { Topology } from './topology.js';
import { counted, UserError } from './trouble.js';

export interface Wishes {
  /** The number of nodes. If null, the number in cluster.json is used, or six for a new cluster. */
  readonly nodes: number | null;
  readonly replicas: number | null;
  readonly port: number | null;
  readonly settings: readonly Setting[];
  /** Enables TLS, with certificates generated in the data directory. */
  readonly tls?: boolean;
  readonly server: ServerCommand;
}

export interface RunningCluster {
  readonly folder: ClusterFolder;
  readonly description: Description;
  /** The latest process of each node. A restarted process replaces the one that exited. */
  readonly processes: readonly NodeProcess[];
  readonly topology: Topology;
  readonly login: Login;
  /** False if the cluster was restarted from an existing data directory. */
  readonly isNew: boolean;
  /** Restarts the nodes that have exited. */
  bringBack(progress: Progress): Promise<readonly NodeProcess[]>;
  /** Stops all nodes. Returns the names of those that had to be killed. */
  stop(): Promise<string[]>;
  /** Leaves the nodes running when this process ends. */
  detach(): void;
}

export const DEFAULT_SHAPE: Shape = { nodes: 6, replicas: 1 };

/**
 * Starts the cluster stored in the data directory, or creates a new one there. The caller must ensure that none of its
 * nodes is running and that no other launcher is starting it. If the start fails, all nodes are stopped.
 */
export async function bringUp(
  folder: ClusterFolder,
  wishes: Wishes,
  progress: Progress,
  signal: AbortSignal,
): Promise<RunningCluster> {
  const refused: number[] = [];
  for (;;) {
    try {
      return await tryToBringUp(folder, wishes, refused, progress, signal);
    } catch (error) {
      if (!(error instanceof PortWasTaken) || refused.length === RETRIES || signal.aborted) throw error;
      refused.push(error.port);
    }
  }
}

/**
 * How often to retry with other ports. A free port can be assigned to an outgoing connection before the node binds it,
 * or be in use on another address.
 */
const RETRIES = 4;

async function tryToBringUp(
  folder: ClusterFolder,
  wishes: Wishes,
  refused: readonly number[],
  progress: Progress,
  signal: AbortSignal,
): Promise<RunningCluster> {
  folder.make();
  const earlier = folder.describe();
  const claims = new PortClaims();
  const crew = new Crew(folder, wishes.server);
  let takeBack = () => {};
  const stop = async () => {
    const byForce = await crew.stop(loginOf(folder));
    claims.drop();
    folder.forgetRunning();
    return byForce;
  };
  try {
    const take = async (ports: readonly number[]) => {
      const inTheWay = ports.filter((port) => refused.includes(port));
      return inTheWay.length > 0 ? inTheWay : claims.take(ports);
    };
    const description = await settlePorts(earlier, shapeOf(earlier, wishes, folder), wishes.port, take, progress);
    if (wishes.tls === true) provideCertificates(folder.path, Date.now());
    const settings = [...(wishes.tls === true ? WITH_TLS : []), ...withReplicaPassword(wishes.settings)];
    takeBack = folder.prepare(description, settings);
    progress.step(`starting ${counted(description.members.length, 'node', 'nodes')}`);
    const processes = crew.start(description.members);
    noteRunning(folder, crew, false);
    const forming = formed(folder, description, processes, [], progress);
    const topology = await Promise.race([forming, rejectedBy(signal)]);
    return new FormedCluster(folder, description, crew, topology, earlier === null, stop);
  } catch (error) {
    await stop();
    if (error instanceof NeverStarted) takeBack();
    folder.forgetRunning();
    throw error;
  }
}

/** Returns null if the data directory has been removed. */
function loginOf(folder: ClusterFolder): Login | null {
  const description = folder.describe();
  return description && folder.loginOf(description);
}

class FormedCluster implements RunningCluster {
  readonly login: Login;

  constructor(
    readonly folder: ClusterFolder,
    readonly description: Description,
    private readonly crew: Crew,
    readonly topology: Topology,
    readonly isNew: boolean,
    readonly stop: () => Promise<string[]>,
  ) {
    this.login = folder.loginOf(description);
  }

  get processes(): readonly NodeProcess[] {
    return this.crew.processes;
  }

  async bringBack(progress: Progress): Promise<readonly NodeProcess[]> {
    const { missing } = this.crew;
    if (missing.length === 0) return [];
    const started = await startBeside(this.folder, this.description, missing, this.crew, progress);
    noteRunning(this.folder, this.crew, false);
    return started;
  }

  detach(): void {
    noteRunning(this.folder, this.crew, true);
    this.crew.detach();
  }
}

function noteRunning(folder: ClusterFolder, crew: Crew, detached: boolean): void {
  folder.noteRunning({ launcher: process.pid, detached, pids: { ...folder.running()?.pids, ...crew.pids() } });
}

/** Restarts the missing nodes of a detached cluster and detaches them too. */
export async function completeDetached(
  folder: ClusterFolder,
  description: Description,
  missing: readonly Member[],
  server: ServerCommand,
  progress: Progress,
): Promise<void> {
  const crew = new Crew(folder, server);
  try {
    await startBeside(folder, description, missing, crew, progress);
  } catch (error) {
    await crew.stop(folder.loginOf(description));
    throw error;
  }
  noteRunning(folder, crew, true);
  crew.detach();
}

async function startBeside(
  folder: ClusterFolder,
  description: Description,
  missing: readonly Member[],
  crew: Crew,
  progress: Progress,
): Promise<readonly NodeProcess[]> {
  for (const { name, port } of missing) {
    const [taken] = await takenOf([port], portIsFree);
    if (taken === undefined) continue;
    throw new UserError(`Cannot restart ${name}: port ${taken} is in use by ${await whoHolds(taken)}`);
  }
  folder.prepare(description, []); // recreates deleted node directories
  progress.step(`starting ${missing.map(({ name }) => name).join(', ')}`);
  const processes = crew.start(missing);
  const others = description.members.filter((member) => !missing.includes(member));
  await formed(folder, description, processes, others, progress);
  return processes;
}

function rejectedBy(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    const stop = () => reject(new UserError('Startup was interrupted'));
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop, { once: true });
  });
}

function shapeOf(earlier: Description | null, wishes: Wishes, folder: ClusterFolder): Shape {
  const nodes = wishes.nodes ?? earlier?.members.length ?? DEFAULT_SHAPE.nodes;
  const replicas = wishes.replicas ?? earlier?.replicas ?? DEFAULT_SHAPE.replicas;
  if (earlier && (nodes !== earlier.members.length || replicas !== earlier.replicas)) {
    throw new UserError(
      `${folder.shown} contains a cluster of ${counted(earlier.members.length, 'node', 'nodes')} with ${counted(earlier.replicas, 'replica', 'replicas')} per primary. Omit --nodes and --replicas, or use another --dir`,
    );
  }
  primaryCountOf({ nodes, replicas }); // throws if the shape is invalid
  return { nodes, replicas };
}

/** Chooses and reserves the ports, preferring those of the previous run. */
async function settlePorts(
  earlier: Description | null,
  shape: Shape,
  wanted: number | null,
  take: TakePorts,
  progress: Progress,
): Promise<Description> {
  const before = earlier?.members.map(({ port }) => port) ?? [];
  if (earlier && wanted === null && (await take(before)).length === 0) return earlier;
  const from = wanted ?? before[0] ?? DEFAULT_PORT;
  const { ports, taken } = await choosePorts(from, shape.nodes, take);
  for (const port of taken.slice(0, 3)) progress.note(`Port ${port} is in use by ${await whoHolds(port)}.`);
  if (taken.length > 3) progress.note(`Other ports in use: ${taken.length - 3}.`);
  if (taken.length > 0)
    progress.note(`Using ports ${ports[0]}-${ports.at(-1)} instead of ${from}-${portsFrom(from, shape.nodes).at(-1)}.`);
  const members = ports.map((port, i) => ({ name: earlier?.members[i]?.name ?? `node-${i + 1}`, port }));
  return { replicas: shape.replicas, members };
}

/** Connects to all nodes and forms the cluster. `processes` were just started; `others` were already running. */
async function formed(
  folder: ClusterFolder,
  description: Description,
  processes: readonly NodeProcess[],
  others: readonly Member[],
  progress: Progress,
): Promise<Topology> {
  const login = folder.loginOf(description);
  const connected = await Promise.all([
    ...processes.map(async (node) => ({ ...node.member, connection: await whenReady(node, login) })),
    ...others.map(async (member) => ({ ...member, connection: await openRunning(folder, member, login) })),
  ]);
  const nodes = description.members.flatMap(({ name }): ManagedNode[] => connected.filter((one) => one.name === name));
  try {
    const shape = { nodes: description.members.length, replicas: description.replicas };
    return await Promise.race([formCluster(nodes, shape, progress), firstDeath(processes)]);
  } finally {
    for (const { connection } of nodes) connection.close();
  }
}

/** Rejects as soon as a process exits, because the cluster can then no longer form. */
async function firstDeath(processes: readonly NodeProcess[]): Promise<never> {
  const dead = await Promise.race(processes.map(async (node) => node.ended.then(() => node)));
  throw new UserError(
    `${dead.member.name} on port ${dead.member.port} exited. Last log lines:\n${dead.lastWords(LAST_WORDS)}`,
  );
}
