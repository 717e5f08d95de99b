/**
 * A cluster of processes on this machine, from its folder.
 *
 *    folder ─▶ ports ─▶ processes ─▶ connections ─▶ formCluster() ─▶ RunningCluster
 *
 * A process that did not start it looks at it through `running/sightings.ts`.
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
  /** Number of nodes; null: as the folder says, or six with one replica each. */
  readonly nodes: number | null;
  readonly replicas: number | null;
  readonly port: number | null;
  readonly settings: readonly Setting[];
  /** True for TLS, with certificates that are made in the folder. */
  readonly tls?: boolean;
  readonly server: ServerCommand;
}

export interface RunningCluster {
  readonly folder: ClusterFolder;
  readonly description: Description;
  /** The running processes: one that was brought back has taken the place of the one that ended. */
  readonly processes: readonly NodeProcess[];
  readonly topology: Topology;
  readonly login: Login;
  /** False when the nodes came back from an earlier run. */
  readonly isNew: boolean;
  /** Starts the nodes again that have ended. */
  bringBack(progress: Progress): Promise<readonly NodeProcess[]>;
  /** Stops all. Names the nodes that had to be ended by force. */
  stop(): Promise<string[]>;
  /** Leaves the nodes running when this process ends. */
  detach(): void;
}

export const DEFAULT_SHAPE: Shape = { nodes: 6, replicas: 1 };

/**
 * Starts what the folder describes, or a new cluster in it. None of its nodes may be running, and no other launcher
 * about to start it. If the start fails, no node is left running.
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
 * Retries with other ports: one that was free may be given to an outgoing connection before the node listens, or be
 * taken at another address.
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

/** Null also if the folder has been removed meanwhile. */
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

/** Starts again the nodes that are missing beside those that run without a launcher, and leaves them so as well. */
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
    throw new UserError(`${name} cannot come back, because port ${taken} is taken by ${await whoHolds(taken)}`);
  }
  folder.prepare(description, []); // its folder may be what is missing
  progress.step(`starting ${missing.map(({ name }) => name).join(', ')}`);
  const processes = crew.start(missing);
  const others = description.members.filter((member) => !missing.includes(member));
  await formed(folder, description, processes, others, progress);
  return processes;
}

function rejectedBy(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    const stop = () => reject(new UserError('stopped on request'));
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop, { once: true });
  });
}

function shapeOf(earlier: Description | null, wishes: Wishes, folder: ClusterFolder): Shape {
  const nodes = wishes.nodes ?? earlier?.members.length ?? DEFAULT_SHAPE.nodes;
  const replicas = wishes.replicas ?? earlier?.replicas ?? DEFAULT_SHAPE.replicas;
  if (earlier && (nodes !== earlier.members.length || replicas !== earlier.replicas)) {
    throw new UserError(
      `${folder.shown} holds a cluster of ${counted(earlier.members.length, 'node', 'nodes')} with ${counted(earlier.replicas, 'replica', 'replicas')} of each primary: leave --nodes and --replicas away, or give another --dir`,
    );
  }
  primaryCountOf({ nodes, replicas }); // refuses what cannot be
  return { nodes, replicas };
}

/** Chooses the ports, those of the last time if they are free, and claims them. */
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
  for (const port of taken.slice(0, 3)) progress.note(`Port ${port} is taken by ${await whoHolds(port)}.`);
  if (taken.length > 3) progress.note(`So are ${taken.length - 3} more.`);
  if (taken.length > 0)
    progress.note(`Taking ${ports[0]}-${ports.at(-1)} instead of ${from}-${portsFrom(from, shape.nodes).at(-1)}.`);
  const members = ports.map((port, i) => ({ name: earlier?.members[i]?.name ?? `node-${i + 1}`, port }));
  return { replicas: shape.replicas, members };
}

/** `processes` have just been started, `others` run already. */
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

/** Rejects when one of the processes ends: there is no need to wait for a cluster that cannot form. */
async function firstDeath(processes: readonly NodeProcess[]): Promise<never> {
  const dead = await Promise.race(processes.map(async (node) => node.ended.then(() => node)));
  throw new UserError(
    `${dead.member.name} on port ${dead.member.port} ended. Its last lines:\n${dead.lastWords(LAST_WORDS)}`,
  );
}
