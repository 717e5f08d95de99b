/** Starts a node in its directory, waits until it is ready, and stops it. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { fieldOf } from '../../parsers/info.js';
import { NODE_VARIABLE } from '../../server/start/launcher-protocol.js';
import { Connection, type Login } from '../../client/connection.js';
import type { ClusterDirectory, Member } from '../directory/cluster-directory.js';
import { NoReply, socketErrorOf } from '../../client/errors.js';
import { busPortOf } from '../ports.js';
import { processInfo } from '../../system/processes.js';
import { type Reply, ReplyError } from '../../resp/reply-parser.js';
import { isCode, UserError } from '../../system/user-error.js';
import { pause, until, within } from '../../system/wait.js';
import { type ExitStatus, LOG_TAIL_LINES, type ServerCommand, type ServerProcess, spawnServer } from '../spawn.js';
import { addressOfMember } from '../directory/moved-nodes.js';

export interface NodeProcess extends ServerProcess {
  readonly member: Member;
}

/** Polling for node startup. The timeout is long because startup can take seconds on an overloaded machine. */
const START_POLLING = { everyMs: 10, atMostMs: 20_000 };
const LOADING_POLL_MS = 50;
/** The time that a node gets to exit before it is killed. */
const STOP_TIMEOUT_MS = 10_000;
const STOP_RETRY_MS = 1_000;

export function startNode(
  dir: ClusterDirectory,
  member: Member,
  command: ServerCommand,
  options: readonly string[] = [],
): NodeProcess {
  const args = [...command.args, 'redis.conf', ...(member.isSentinel ? ['--sentinel'] : options)];
  const home = dir.dirOf(member);
  return { member, ...spawnServer({ ...command, args }, home, dir.logOf(member), { [NODE_VARIABLE]: home }) };
}

/** A node exited before it started listening, usually because of an invalid configuration. */
export class StartupError extends UserError {}

export class PortInUseError extends StartupError {
  constructor(
    message: string,
    readonly port: number,
  ) {
    super(message);
  }
}

/**
 * Waits until the node is ready and connects to it. If the node exits or the wait times out, rejects with an error that
 * includes the last log lines.
 */
export async function whenReady(node: NodeProcess, login: Login | null): Promise<Connection> {
  const { port, name } = node.member;
  const attempt = async () => {
    if (node.pid === 0 || node.exitStatus()) return (await node.ended) && 'ended';
    return openIfListening(node, login);
  };
  let connection = await until(attempt, START_POLLING);
  // A large AOF can take minutes, so the timeout starts again with each LOADING reply.
  while (connection === 'loading') {
    await pause(LOADING_POLL_MS);
    connection = await until(attempt, START_POLLING);
  }
  if (connection instanceof Connection) return connection;
  const logTail = `Last log lines:\n${node.logTail(LOG_TAIL_LINES)}`;
  if (connection === null) throw new UserError(`${name} on port ${port} is not responding. ${logTail}`);
  const text = `${name} on port ${port} exited during startup (${describeExit(node.exitStatus())}). ${logTail}`;
  const isOwnPort = [port, busPortOf(node.member)].some((one) =>
    logTail.includes(`:${one}: bind: Address already in use`),
  );
  throw isOwnPort ? new PortInUseError(text, port) : new StartupError(text);
}

/**
 * Connects to the node, or returns null if it is not ready. An authentication error may come from an unrelated server
 * on the same port. Our node then fails to bind and exits, so the error is thrown only if the node keeps running.
 */
async function openIfListening(node: NodeProcess, login: Login | null): Promise<Connection | 'loading' | null> {
  const { member, home } = node;
  try {
    let replies: Reply[] = [];
    const prepare = async (opened: Connection): Promise<void> => {
      replies = await Promise.all([opened.ask('PING'), opened.ask('INFO', 'server')]);
    };
    const connection = await Connection.open(addressOfMember(member), login, { prepare });
    const [reply, server] = replies;
    const isReady = Buffer.isBuffer(reply); // a loading node replies with an error
    if (isReady && runsFrom(home, fieldOf(String(server), 'config_file'))) return connection;
    connection.close();
    const refused = [reply, server].find((one) => refusalIn(one) !== null);
    if (refused) throw refused;
    return reply instanceof ReplyError && reply.text.startsWith('LOADING') ? 'loading' : null;
  } catch (error) {
    // A node that loads a large value does not reply meanwhile.
    if (error instanceof NoReply) return null;
    const cause = socketErrorOf(error);
    if (isCode(cause, 'ECONNREFUSED') || isCode(cause, 'ECONNRESET')) return null;
    const refusal = refusalIn(error);
    const isListening = () => refusal !== null && node.logTail(Infinity).includes('Running mode=');
    await until(async () => node.exitStatus() !== null || isListening() || null, START_POLLING);
    if (node.exitStatus() !== null) return null;
    throw refusal === null ? error : new StartupError(describeRefusal(member, refusal));
  }
}

/** Returns the code with which a server has denied access, or null if the reply or error is of another kind. */
export function refusalIn(result: unknown): string | null {
  const text = result instanceof ReplyError ? result.text : result instanceof Error ? result.message : '';
  return /\b(NOAUTH|WRONGPASS|NOPERM)\b/.exec(text)?.[0] ?? null;
}

export function describeRefusal({ name, port }: Member, code: string): string {
  return (
    `${name} on port ${port} denies access to the default user (${code}). sextet manages the nodes as that user, ` +
    'so it must be on, with all commands and the password in redis.conf. Use --password to protect it'
  );
}

function runsFrom(home: string, configFile: string): boolean {
  return existsSync(configFile) && realpathSync(dirname(configFile)) === realpathSync(home);
}

export function describeExit(exitStatus: ExitStatus | null): string {
  return exitStatus?.signal ? `signal ${exitStatus.signal}` : `exit code ${exitStatus?.code}`;
}

/** Identifies a running node, which another process may have started. */
export interface StopTarget extends Pick<Member, 'host' | 'port'> {
  readonly pid: number;
}

/**
 * Asks a node to shut down, and sends SIGKILL if it has not exited within the timeout. Returns false if SIGKILL was
 * needed. A node whose data matters is stopped with `stopMember`.
 */
export async function stopNode(target: StopTarget, login: Login | null): Promise<boolean> {
  const hasStopped = async () => (await requestStop(target, login)) || null;
  if (await until(hasStopped, { everyMs: 0, atMostMs: STOP_TIMEOUT_MS })) return true;
  await killNode(target.pid);
  return false;
}

/**
 * Asks a node to shut down, and returns true if it exits within a second. Callers repeat the request, because a replica
 * refuses it while it writes the first AOF after a full sync.
 */
export async function requestStop(target: StopTarget, login: Login | null): Promise<boolean> {
  if (isAlive(target.pid)) await askToStop(target, login);
  return exitsWithin(STOP_RETRY_MS, target.pid);
}

export async function killNode(pid: number): Promise<void> {
  sendSignal(pid, 'SIGKILL');
  await exitsWithin(STOP_TIMEOUT_MS, pid);
}

async function exitsWithin(atMostMs: number, pid: number): Promise<boolean> {
  return (await until(async () => !isAlive(pid) || null, { everyMs: 10, atMostMs })) !== null;
}

/** Sends SIGTERM. On Windows, where SIGTERM kills a process immediately, sends SHUTDOWN instead. */
async function askToStop(target: StopTarget, login: Login | null): Promise<void> {
  if (process.platform !== 'win32') {
    sendSignal(target.pid, 'SIGTERM');
    return sendSignal(target.pid, 'SIGCONT'); // a suspended node could not save its data
  }
  const connection = await Connection.open(addressOfMember(target), login).catch(() => null);
  if (connection) await shutDown(connection);
}

/** Sends SHUTDOWN. On success the node closes the connection without a reply. */
export async function shutDown(connection: Connection): Promise<void> {
  const closing = connection.ask('SHUTDOWN').catch(() => null);
  await within(STOP_TIMEOUT_MS, closing);
  connection.close();
}

/** Sends a signal, ignoring a process that has already exited. */
export function sendSignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if (!isCode(error, 'ESRCH')) throw error;
  }
}

export function isAlive(pid: number): boolean {
  if (pid <= 0) return false;
  try {
    process.kill(pid, 0);
    return processInfo(pid)?.state !== 'Z'; // in a container, pid 1 often does not reap orphans
  } catch (error) {
    return isCode(error, 'EPERM');
  }
}
