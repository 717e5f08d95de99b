/**
 * Starts, monitors and stops node processes. The process that starts them, usually `sextet up`, is called the launcher.
 *
 * Each node writes directly to its log file, so it can outlive the launcher. Each node also has its own process group,
 * so Ctrl-C reaches only the launcher, which then shuts the nodes down cleanly.
 *
 * A node that is not detached exits with the launcher. Its stdin is a pipe from the launcher, and the OS closes that
 * pipe even if the launcher is killed.
 */
import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { Socket } from 'node:net';
import { dirname } from 'node:path';
import { fieldOf } from '../../client/info.js';
import { DETACHED, LENT, NODE_VARIABLE } from '../../server/start/launcher-protocol.js';
import { Connection, type Login } from '../net/connection.js';
import { type ClusterDirectory, isCode, type Member } from './cluster-directory.js';
import { NoReply, socketErrorOf } from '../net/errors.js';
import { busPortOf, LOCALHOST } from '../../deploy/ports.js';
import { processInfo } from '../running/processes.js';
import { type Reply, ReplyError } from '../../resp/reply-parser.js';
import { UserError } from '../user-error.js';
import { pause, until, within } from '../wait.js';

/** The command that starts a server. The path of redis.conf is appended to `args`. */
export interface ServerCommand {
  readonly program: string;
  readonly args: readonly string[];
}

export interface ExitStatus {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface NodeProcess {
  readonly member: Member;
  /** The working directory of the process. */
  readonly home: string;
  /** The path of the node's log file. */
  readonly log: string;
  readonly pid: number;
  readonly ended: Promise<ExitStatus>;
  /** Returns the exit status, or null while the process is running. */
  exitStatus(): ExitStatus | null;
  /** Returns the last lines that the node has logged since it was started. */
  logTail(lines: number): string;
  /** Lets the node keep running after the launcher exits. */
  detach(): void;
  /**
   * Marks the node as temporary. It no longer keeps the launcher's event loop alive, and when the launcher exits, the
   * node deletes its directory and exits without saving.
   */
  lend(): void;
}

/** Polling for node startup. The timeout is long because startup can take seconds on an overloaded machine. */
const START_POLLING = { everyMs: 10, atMostMs: 20_000 };
const LOADING_POLL_MS = 50;
/** The number of log lines to show when a node fails. It is enough for a complete configuration error. */
export const LOG_TAIL_LINES = 10;
/** The time that a node gets to exit before it is killed. */
const STOP_TIMEOUT_MS = 10_000;
const STOP_RETRY_MS = 1_000;

/**
 * Environment variables that tune glibc's malloc.
 *
 * MALLOC_ARENA_MAX disables per-thread arenas, which have no benefit here and cost 2.3 MB per node (61.8 instead of
 * 59.5 MB).
 *
 * MALLOC_MMAP_THRESHOLD_ makes large buffers always use mmap, so that they are returned to the OS when freed. After 100
 * clients left 580 MB of replies unread, a node stayed at 629 MB without this setting and at 59 MB with it.
 */
const MALLOC_TUNING = { MALLOC_ARENA_MAX: '1', MALLOC_MMAP_THRESHOLD_: '131072' };

/**
 * Returns the command that starts sextet-server. If SEXTET_SERVER_BIN is set, that program is used instead; it must
 * accept the arguments of redis-server.
 */
export function serverCommand(root: string, environment: NodeJS.ProcessEnv): ServerCommand {
  const other = environment.SEXTET_SERVER_BIN;
  if (other) return { program: other, args: [] };
  return { program: process.execPath, args: [`${root}/bin/sextet-server.js`] };
}

export function startNode(
  dir: ClusterDirectory,
  member: Member,
  command: ServerCommand,
  options: readonly string[] = [],
): NodeProcess {
  const log = dir.logOf(member);
  const home = dir.dirOf(member);
  const output = openSync(log, 'a');
  const logStart = statSync(log).size;
  const child = spawn(
    command.program,
    [...command.args, 'redis.conf', ...(member.isSentinel ? ['--sentinel'] : options)],
    {
      cwd: home,
      env: { ...MALLOC_TUNING, ...process.env, [NODE_VARIABLE]: home },
      stdio: ['pipe', output, output],
      detached: true, // on Windows, libuv kills every other child when its parent exits
      windowsHide: true,
    },
  );
  closeSync(output);
  child.stdin?.on('error', () => {}); // a dead child is reported by the `exit` event
  let exitStatus: ExitStatus | null = null;
  const ended = new Promise<ExitStatus>((resolve, reject) => {
    child.once('error', (error) => reject(new UserError(`Cannot start ${command.program}: ${error.message}`)));
    child.once('exit', (code, signal) => resolve((exitStatus = { code, signal })));
  });
  ended.catch(() => {}); // `whenReady` reports the error
  return {
    member,
    home,
    log,
    pid: child.pid ?? 0,
    ended,
    exitStatus: () => exitStatus,
    logTail: (lines) => lastLines(readFileSync(log).subarray(logStart).toString(), lines),
    detach() {
      child.stdin?.end(DETACHED);
      child.unref();
    },
    lend() {
      child.stdin?.write(LENT);
      if (child.stdin instanceof Socket) child.stdin.unref();
      child.unref();
    },
  };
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
    const connection = await Connection.open({ host: LOCALHOST, port: member.port }, login, { prepare });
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
export interface StopTarget {
  readonly port: number;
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
  const connection = await Connection.open({ host: LOCALHOST, port: target.port }, login).catch(() => null);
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

function lastLines(text: string, count: number): string {
  return text.trimEnd().split('\n').slice(-count).join('\n');
}
