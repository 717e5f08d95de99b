/**
 * Finds the running nodes of a data directory from a process that did not start them.
 *
 * Pids and ports can be reused, so neither identifies a node. A process belongs to a node if its working directory is
 * the node's directory. A server belongs to a node if it reports the node's id and does not run from another existing
 * directory. The second condition is needed because a copy of the data directory has the same node ids. A server
 * without a nodes.conf has no known id, so it must run from the node's directory.
 */
import { realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { fieldOf } from '../../parsers/info.js';
import { Connection, type Login } from '../../client/connection.js';
import type { ClusterDirectory, ClusterDescription, Member } from '../directory/cluster-directory.js';
import { describeRefusal, isAlive, killNode, refusalIn, shutDown } from '../up/launch.js';
import type { Progress } from '../up/manager.js';
import { orNull, UserError } from '../../system/user-error.js';
import { within } from '../../system/wait.js';
import { isInUse, requireUnlocked } from './node-locks.js';
import { isPaused, worksIn } from '../../system/processes.js';
import { describeKilled, stopMember } from './stop.js';
import { addressOfMember } from '../directory/moved-nodes.js';
import { unreachableNodes } from '../faults/in-force.js';

/** The state of a node as seen from another process. */
export interface DiscoveredNode {
  readonly member: Member;
  /** The node's pid, or null if its process cannot be found or identified. */
  readonly pid: number | null;
  /** An open connection, if the node responded and belongs to this directory. The caller closes it. */
  readonly connection: Connection | null;
  /** A sentence that says why there is no connection, or null if there is one. */
  readonly failure: string | null;
}

/** The timeout for each request, so that a hung node does not block the command. */
const REPLY_TIMEOUT_MS = 2_000;

export function isRunning({ pid, connection }: DiscoveredNode): boolean {
  return pid !== null || connection !== null;
}

/** Checks each node for a running process and for a response on its port. */
export async function discoverNodes(dir: ClusterDirectory, description: ClusterDescription): Promise<DiscoveredNode[]> {
  const pids = dir.running()?.pids ?? {};
  const login = await loginOrNull(dir, description);
  const silent = silentNodes(dir, description.members);
  // All replies come first, because ps and lsof block the event loop while the requests' timeouts run.
  const answers = await Promise.all(
    description.members.map((member) => (login && !silent.includes(member) ? openOwn(dir, member, login) : null)),
  );
  return description.members.map((member, i) => {
    const [home, answer = null, noted = 0] = [dir.dataDirOf(member), answers[i], pids[member.name]];
    if (answer === null || 'refusal' in answer) {
      const pid = isAlive(noted) && homesOf(dir, member).some((path) => worksIn(noted, path)) ? noted : null;
      const failure =
        pid === null ? `${member.name} on port ${member.port} is not running` : whySilent(dir, member, pid, answer);
      return { member, pid, connection: null, failure };
    }
    const isOurs = (pid: number) => isAlive(pid) && (worksIn(pid, home) ?? pid === noted);
    return { member, pid: [noted, answer.pid].find(isOurs) ?? null, connection: answer.connection, failure: null };
  });
}

/** The user may have edited `dir` since the node was started. */
function homesOf(dir: ClusterDirectory, member: Member): string[] {
  return [...new Set([dir.dataDirOf(member), dir.dirOf(member)])];
}

/** Finds the nodes by the pids in running.json, without a connection. */
export function recordedNodes(dir: ClusterDirectory, members: readonly Member[]): DiscoveredNode[] {
  const pids = dir.running()?.pids ?? {};
  return members.map((member) => {
    const pid = pids[member.name] ?? 0;
    // Windows cannot tell, so there the node must hold its lock.
    const isAtHome = (home: string) => worksIn(pid, home) ?? (!dir.isCopy && isInUse(dir, member));
    const isOurs = isAlive(pid) && homesOf(dir, member).some(isAtHome);
    return { member, pid: isOurs ? pid : null, connection: null, failure: null };
  });
}

export function pausedNodes(dir: ClusterDirectory, members: readonly Member[]): { member: Member; pid: number }[] {
  const pids = dir.running()?.pids ?? {};
  const paused = members.filter(({ name }) => pids[name] !== undefined && isPaused(pids[name]));
  return recordedNodes(dir, paused).flatMap(({ member, pid }) => (pid === null ? [] : { member, pid }));
}

/** Returns null if the nodes are stopped and their certificates are unreadable, which the next start may correct. */
async function loginOrNull(dir: ClusterDirectory, description: ClusterDescription): Promise<Login | null> {
  try {
    return dir.loginOf(description);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    if (recordedNodes(dir, description.members).some(isRunning)) {
      const next = orNull(() => dir.hasLostCertificates(description))
        ? '. The next "up" generates new certificates'
        : '';
      throw new UserError(`Cannot connect to the running nodes. ${error.message}. Stop them with "sextet down"${next}`);
    }
    await requireUnlocked(dir, description.members);
    return null;
  }
}

/** The nodes that no connection attempt needs to wait for. */
function silentNodes(dir: ClusterDirectory, members: readonly Member[]): Member[] {
  return [...pausedNodes(dir, members).map(({ member }) => member), ...unreachableNodes(dir, members)];
}

function whySilent(dir: ClusterDirectory, member: Member, pid: number, answer: Refused | null): string {
  if (answer !== null) return describeRefusal(member, answer.refusal);
  if (unreachableNodes(dir, [member]).length > 0)
    return `${member.name} on port ${member.port} is unreachable. Run "sextet fault heal"`;
  return isPaused(pid) ? describePaused(member) : `${member.name} on port ${member.port} is not responding`;
}

export function describePaused({ name, port }: Member): string {
  return `${name} on port ${port} is paused. Run "sextet node resume ${name}"`;
}

/** Connects to a running node after verifying its identity. */
export async function openRunning(dir: ClusterDirectory, member: Member, login: Login | null): Promise<Connection> {
  const answer = silentNodes(dir, [member]).length > 0 ? null : await openOwn(dir, member, login);
  if (answer !== null && 'connection' in answer) return answer.connection;
  throw new UserError(whySilent(dir, member, dir.running()?.pids[member.name] ?? 0, answer));
}

interface Refused {
  readonly refusal: string;
}

function asRefused(error: unknown): Refused | null {
  const refusal = refusalIn(error);
  return refusal === null ? null : { refusal };
}

interface Seen {
  readonly connection: Connection;
  /** The pid reported by the server, which may be in another pid namespace. */
  readonly pid: number;
}

async function openOwn(dir: ClusterDirectory, member: Member, login: Login | null): Promise<Seen | Refused | null> {
  const [id, home] = [dir.nodeIdOf(member), dir.dirOf(member)];
  let replies: [id: string | null, server: string] = [null, ''];
  const prepare = async (opened: Connection): Promise<void> => {
    replies = await Promise.all([id && opened.text('CLUSTER', 'MYID'), opened.text('INFO', 'server')]);
  };
  const options = { connectTimeoutMs: REPLY_TIMEOUT_MS, prepare };
  const connection = await Connection.open(addressOfMember(member), login, options).catch(asRefused);
  if (!(connection instanceof Connection)) return connection;
  const [reportedId, server] = replies;
  const pid = Number(fieldOf(server, 'process_id'));
  const serverHome = homeOf(fieldOf(server, 'config_file'));
  const isAtHome = serverHome === null ? id !== null && !dir.isCopy : serverHome === realPathOf(home);
  if (reportedId === id && (isAtHome || worksIn(pid, home))) return { connection, pid };
  connection.close();
  return null;
}

/** Returns the directory of a configuration file, or null if there is no such directory. */
function homeOf(configFile: string): string | null {
  return configFile === '' ? null : realPathOf(dirname(configFile));
}

function realPathOf(path: string): string | null {
  try {
    return realpathSync(path);
  } catch {
    return null;
  }
}

export class UnsavedDataError extends UserError {
  constructor(
    message: string,
    readonly pids: readonly number[],
  ) {
    super(message);
  }
}

/**
 * Stops the running nodes of a data directory. Returns the names of those that had to be killed. A node that has no AOF
 * and cannot save keeps running, as in Redis.
 */
export async function stopNodes(
  dir: ClusterDirectory,
  login: Login | null,
  nodes: readonly DiscoveredNode[],
  progress: Progress,
): Promise<string[]> {
  const killed: string[] = [];
  const unsaved = new Map<number, string>();
  await Promise.all(
    nodes.map(async ({ member, pid, connection }) => {
      if (pid === null) return connection && shutDown(connection);
      connection?.close();
      if (await stopMember(dir, member, pid, login, progress)) return;
      // A node that cannot be asked may have the only copy of its data.
      if (login === null || (await hasUnsavedWrites(dir, member, login)))
        return unsaved.set(
          pid,
          `${member.name}${member.port ? ` on port ${member.port}` : ''} could not save its data and is still running.`,
        );
      await killNode(pid);
      return killed.push(member.name);
    }),
  );
  const advice = 'Fix the cause that node.log gives and try again, or discard the unsaved writes with SHUTDOWN NOSAVE';
  const lines = [...killed.map(describeKilled), ...unsaved.values(), advice];
  if (unsaved.size > 0) throw new UnsavedDataError(lines.join('\n'), [...unsaved.keys()]);
  await requireUnlocked(
    dir,
    nodes.filter((node) => !isRunning(node)).map(({ member }) => member),
  );
  dir.clearRunning();
  return killed;
}

async function hasUnsavedWrites(dir: ClusterDirectory, member: Member, login: Login): Promise<boolean> {
  const answer = await openOwn(dir, member, login);
  if (answer === null || 'refusal' in answer) return false;
  const info = String(
    await within(
      REPLY_TIMEOUT_MS,
      answer.connection.ask('INFO', 'persistence').catch(() => null),
    ),
  );
  answer.connection.close();
  return fieldOf(info, 'aof_enabled') === '0' && Number(fieldOf(info, 'rdb_changes_since_last_save')) > 0;
}
