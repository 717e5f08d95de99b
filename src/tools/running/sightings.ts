/**
 * Finds the running nodes of a folder from outside, for a process that did not start them.
 *
 * A pid alone may belong to another process by now, and so may a port. A process counts if it works in the node's
 * folder, a server if it says that it is this node, and does not run from another folder that exists: a copy of a
 * folder has the same ids in it.
 */
import { readlinkSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { Connection, type Login } from '../connection.js';
import type { ClusterFolder, Description, Member } from '../folder.js';
import { isAlive, shutDown, stopNode } from '../launch.js';
import { fieldOf } from '../manager.js';
import { LOCALHOST } from '../ports.js';
import { UserError } from '../trouble.js';
import { within } from '../wait.js';

/** A node of a folder, as far as it can be seen from outside. */
export interface Sighting {
  readonly member: Member;
  /** Pid of the node; null if its process is not seen, or cannot be told from others. */
  readonly pid: number | null;
  /** An open connection to the node, if it answers and is the one of this folder; the caller closes it. */
  readonly connection: Connection | null;
}

/** A node that is healthy answers at once; one that hangs must not hang us. */
const ANSWER_MS = 2_000;

export function isRunning({ pid, connection }: Sighting): boolean {
  return pid !== null || connection !== null;
}

/** Looks at each node of the folder: is its process there, and does it answer where it should? */
export async function lookAround(folder: ClusterFolder, description: Description): Promise<Sighting[]> {
  const pids = folder.running()?.pids ?? {};
  const login = folder.loginOf(description);
  return Promise.all(
    description.members.map(async (member) => {
      const home = folder.folderOf(member);
      const seen = await openOwn(member, folder.nodeIdOf(member), home, login);
      const noted = pids[member.name] ?? 0;
      const isOurs = isAlive(noted) && (worksIn(noted, home) ?? seen !== null);
      const byHand = seen && isAlive(seen.pid) && worksIn(seen.pid, home) ? seen.pid : null;
      return { member, pid: isOurs ? noted : byHand, connection: seen?.connection ?? null };
    }),
  );
}

/** Connects to a node that runs already; it may get orders. */
export async function openRunning(folder: ClusterFolder, member: Member, login: Login | null): Promise<Connection> {
  const seen = await openOwn(member, folder.nodeIdOf(member), folder.folderOf(member), login);
  if (seen !== null) return seen.connection;
  throw new UserError(`${member.name} should run on port ${member.port}, but does not answer there`);
}

interface Seen {
  readonly connection: Connection;
  /** The pid that the server says; another container counts otherwise. */
  readonly pid: number;
}

async function openOwn(member: Member, id: string | null, home: string, login: Login | null): Promise<Seen | null> {
  if (id === null) return null;
  const connection = await within(
    ANSWER_MS,
    Connection.open({ host: LOCALHOST, port: member.port }, login).catch(() => null),
  );
  if (connection === null) return null;
  const answers = await within(
    ANSWER_MS,
    Promise.all([connection.text('CLUSTER', 'MYID'), connection.text('INFO', 'server')]).catch(() => null),
  );
  const [hisId, server = ''] = answers ?? [];
  const pid = Number(fieldOf(server, 'process_id'));
  if (hisId === id && !(runsElsewhere(fieldOf(server, 'config_file'), home) && !worksIn(pid, home))) {
    return { connection, pid };
  }
  connection.close();
  return null;
}

function runsElsewhere(configFile: string, home: string): boolean {
  const his = configFile === '' ? null : realPathOf(dirname(configFile));
  return his !== null && his !== realPathOf(home);
}

/** Whether a process works in that folder, as a node does; null where the system does not tell. */
export function worksIn(pid: number, folder: string): boolean | null {
  if (process.platform !== 'linux') return null;
  try {
    return readlinkSync(`/proc/${pid}/cwd`) === realpathSync(folder);
  } catch {
    return false;
  }
}

function realPathOf(path: string): string | null {
  try {
    return realpathSync(path);
  } catch {
    return null;
  }
}

/** Stops what runs of the folder. Names the nodes that had to be ended by force. */
export async function bringDown(
  folder: ClusterFolder,
  description: Description,
  sightings: readonly Sighting[],
): Promise<string[]> {
  const login = folder.loginOf(description);
  const byForce: string[] = [];
  await Promise.all(
    sightings.map(async ({ member, pid, connection }) => {
      if (pid === null) return connection && shutDown(connection);
      connection?.close();
      if (!(await stopNode({ pid, port: member.port }, login))) byForce.push(member.name);
    }),
  );
  folder.forgetRunning();
  return byForce;
}
