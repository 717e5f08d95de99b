/**
 * Finds the running nodes of a data directory from a process that did not start them.
 *
 * Pids and ports can be reused, so neither identifies a node. A process belongs to a node if its working directory is
 * the node's directory. A server belongs to a node if it reports the node's id and does not run from another existing
 * directory. The second condition is needed because a copy of the data directory has the same node ids. A server
 * without a nodes.conf has no known id, so it must run from the node's directory.
 */
import { realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fieldOf } from '../../client/info.js';
import { Connection, type Login } from '../net/connection.js';
import type { ClusterDirectory, ClusterDescription, Member } from '../up/cluster-directory.js';
import { describeRefusal, isAlive, killNode, refusalIn, shutDown } from '../up/launch.js';
import type { Progress } from '../up/manager.js';
import { LOCALHOST } from '../up/ports.js';
import { UserError } from '../user-error.js';
import { within } from '../wait.js';
import { requireUnlocked } from './node-locks.js';
import { processInfo, worksIn } from './processes.js';
import { describeKilled, stopMember } from './stop.js';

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
  // Without certificates no node can be asked, but a running node holds its lock.
  const login = dir.hasLostCertificates(description) ? null : dir.loginOf(description);
  if (login === null) await requireStopped(dir, description.members, pids);
  // All replies come first, because ps and lsof block the event loop while the requests' timeouts run.
  const answers = await Promise.all(description.members.map((member) => login && openOwn(dir, member, login)));
  return description.members.map((member, i) => {
    const [home, answer = null, noted = 0] = [dir.dataDirOf(member), answers[i], pids[member.name]];
    if (answer === null || 'refusal' in answer) {
      const pid = isAlive(noted) && worksIn(noted, home) ? noted : null;
      const failure =
        pid === null ? `${member.name} on port ${member.port} is not running` : whySilent(member, pid, answer);
      return { member, pid, connection: null, failure };
    }
    const isOurs = (pid: number) => isAlive(pid) && (worksIn(pid, home) ?? pid === noted);
    return { member, pid: [noted, answer.pid].find(isOurs) ?? null, connection: answer.connection, failure: null };
  });
}

async function requireStopped(
  dir: ClusterDirectory,
  members: readonly Member[],
  pids: Readonly<Record<string, number>>,
): Promise<void> {
  const running = members.flatMap((member) => {
    const pid = pids[member.name] ?? 0;
    return isAlive(pid) && worksIn(pid, dir.dataDirOf(member)) ? pid : [];
  });
  if (running.length === 0) return requireUnlocked(dir, members);
  throw new UserError(
    `Cannot connect to the running nodes, because a file in ${join(dir.displayPath, 'tls')} is empty or missing. Stop them with "kill ${running.join(' ')}". The next "up" generates new certificates`,
  );
}

function whySilent(member: Member, pid: number, answer: Refused | null): string {
  if (answer !== null) return describeRefusal(member, answer.refusal);
  const state = processInfo(pid)?.state === 'T' ? `suspended. Resume it with "kill -CONT ${pid}"` : 'not responding';
  return `${member.name} on port ${member.port} is ${state}`;
}

/** Connects to a running node after verifying its identity. */
export async function openRunning(dir: ClusterDirectory, member: Member, login: Login | null): Promise<Connection> {
  const answer = await openOwn(dir, member, login);
  if (answer !== null && 'connection' in answer) return answer.connection;
  throw new UserError(whySilent(member, dir.running()?.pids[member.name] ?? 0, answer));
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
  const connection = await Connection.open({ host: LOCALHOST, port: member.port }, login, options).catch(asRefused);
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

/**
 * Stops the running nodes of a data directory. Returns the names of those that had to be killed. A node that has no AOF
 * and cannot save keeps running, as in Redis.
 */
export async function stopNodes(
  dir: ClusterDirectory,
  description: ClusterDescription,
  nodes: readonly DiscoveredNode[],
  progress: Progress,
): Promise<string[]> {
  const killed: string[] = [];
  const unsaved: string[] = [];
  await Promise.all(
    nodes.map(async ({ member, pid, connection }) => {
      if (pid === null) return connection && shutDown(connection);
      connection?.close();
      const login = dir.loginOf(description);
      if (await stopMember(dir, member, pid, login, progress)) return;
      if (await hasUnsavedWrites(dir, member, login))
        return unsaved.push(`${member.name} on port ${member.port} could not save its data and is still running.`);
      await killNode(pid);
      return killed.push(member.name);
    }),
  );
  const advice = 'Fix the cause that node.log gives and try again, or discard the unsaved writes with SHUTDOWN NOSAVE';
  if (unsaved.length > 0) throw new UserError([...killed.map(describeKilled), ...unsaved, advice].join('\n'));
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
