/**
 * Finds the running nodes of a data directory from a process that did not start them.
 *
 * Pids and ports can be reused, so neither identifies a node. A process belongs to a node if its working directory is
 * the node's directory. A server belongs to a node if it reports the node's id and does not run from another existing
 * directory. The second condition is needed because a copy of the data directory has the same node ids. A standalone
 * server has no node id, so it must run from the node's directory.
 */
import { readlinkSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { fieldOf } from '../../client/info.js';
import { Connection, type Login } from '../net/connection.js';
import type { ClusterDirectory, ClusterDescription, Member } from '../up/cluster-directory.js';
import { isAlive, shutDown, stopNode } from '../up/launch.js';
import { LOCALHOST } from '../up/ports.js';
import { UserError } from '../user-error.js';
import { within } from '../wait.js';

/** The state of a node as seen from another process. */
export interface DiscoveredNode {
  readonly member: Member;
  /** The node's pid, or null if its process cannot be found or identified. */
  readonly pid: number | null;
  /** An open connection, if the node responded and belongs to this directory. The caller closes it. */
  readonly connection: Connection | null;
}

/** The timeout for each request, so that a hung node does not block the command. */
const REPLY_TIMEOUT_MS = 2_000;

export function isRunning({ pid, connection }: DiscoveredNode): boolean {
  return pid !== null || connection !== null;
}

/** Checks each node for a running process and for a response on its port. */
export async function discoverNodes(dir: ClusterDirectory, description: ClusterDescription): Promise<DiscoveredNode[]> {
  const pids = dir.running()?.pids ?? {};
  const login = dir.loginOf(description);
  return Promise.all(
    description.members.map(async (member) => {
      const home = dir.dirOf(member);
      const seen = await openOwn(dir, member, login);
      const noted = pids[member.name] ?? 0;
      const isOurs = isAlive(noted) && (worksIn(noted, home) ?? seen !== null);
      const byHand = seen && isAlive(seen.pid) && worksIn(seen.pid, home) ? seen.pid : null;
      return { member, pid: isOurs ? noted : byHand, connection: seen?.connection ?? null };
    }),
  );
}

/** Connects to a running node after verifying its identity. */
export async function openRunning(dir: ClusterDirectory, member: Member, login: Login | null): Promise<Connection> {
  const seen = await openOwn(dir, member, login);
  if (seen !== null) return seen.connection;
  throw new UserError(`${member.name} should be running on port ${member.port} but is not responding`);
}

interface Seen {
  readonly connection: Connection;
  /** The pid reported by the server, which may be in another pid namespace. */
  readonly pid: number;
}

async function openOwn(dir: ClusterDirectory, member: Member, login: Login | null): Promise<Seen | null> {
  const [id, home] = [dir.nodeIdOf(member), dir.dirOf(member)];
  if (id === null && !dir.describe()?.standalone) return null;
  const connection = await within(
    REPLY_TIMEOUT_MS,
    Connection.open({ host: LOCALHOST, port: member.port }, login).catch(() => null),
  );
  if (connection === null) return null;
  const replies = await within(
    REPLY_TIMEOUT_MS,
    Promise.all([id && connection.text('CLUSTER', 'MYID'), connection.text('INFO', 'server')]).catch(() => null),
  );
  const [reportedId, server = ''] = replies ?? [];
  const pid = Number(fieldOf(server, 'process_id'));
  const serverHome = homeOf(fieldOf(server, 'config_file'));
  const isAtHome = serverHome === null ? id !== null : serverHome === realPathOf(home);
  if (reportedId === id && (isAtHome || worksIn(pid, home))) return { connection, pid };
  connection.close();
  return null;
}

/** Returns the directory of a configuration file, or null if there is no such directory. */
function homeOf(configFile: string): string | null {
  return configFile === '' ? null : realPathOf(dirname(configFile));
}

/** Returns true if `dir` is the working directory of process `pid`. Returns null on systems other than Linux. */
export function worksIn(pid: number, dir: string): boolean | null {
  if (process.platform !== 'linux') return null;
  try {
    return readlinkSync(`/proc/${pid}/cwd`) === realpathSync(dir);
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

/** Stops the running nodes of a data directory. Returns the names of those that had to be killed. */
export async function stopNodes(
  dir: ClusterDirectory,
  description: ClusterDescription,
  nodes: readonly DiscoveredNode[],
): Promise<string[]> {
  const login = dir.loginOf(description);
  const killed: string[] = [];
  await Promise.all(
    nodes.map(async ({ member, pid, connection }) => {
      if (pid === null) return connection && shutDown(connection);
      connection?.close();
      if (!(await stopNode({ pid, port: member.port }, login))) killed.push(member.name);
    }),
  );
  dir.clearRunning();
  return killed;
}
