/**
 * Nodes as processes: started in their folders, told to stop, and their end noticed.
 *
 * A process writes to the node's log file by itself, so it lives on when its launcher ends; and it is a process group
 * of its own, so a Ctrl-C in the terminal reaches only the launcher, which then stops the nodes in order. A node that
 * is not detached ends with its launcher: its standard input is a line to it, on which nothing is said, and which the
 * system cuts even if the launcher is killed.
 */
import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { Socket } from 'node:net';
import { dirname } from 'node:path';
import { DETACHED, LENT, NODE_VARIABLE } from '../server/start/terms.js';
import { Connection, type Login } from './connection.js';
import { type ClusterFolder, isCode, type Member } from './folder.js';
import { fieldOf } from './manager.js';
import { LOCALHOST } from './ports.js';
import { UserError } from './trouble.js';
import { until, within } from './wait.js';

/** The command that starts a server: a program and the arguments in front of the path of redis.conf. */
export interface ServerCommand {
  readonly program: string;
  readonly args: readonly string[];
}

/** How a process ended. */
export interface Ending {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface NodeProcess {
  readonly member: Member;
  /** The folder that the process runs in. */
  readonly home: string;
  /** The path of its log file. */
  readonly log: string;
  readonly pid: number;
  readonly ended: Promise<Ending>;
  /** Null while the process runs. */
  ending(): Ending | null;
  /** The last lines it wrote since it was started. */
  lastWords(lines: number): string;
  /** Lets the node run on when the process of this program ends. */
  detach(): void;
  /** Lets this program end while the node runs. The node then ends at once, and its folder goes with it. */
  lend(): void;
}

/** A node reads its configuration and listens; a machine that is short of everything takes seconds for that. */
const START_PATIENCE = { everyMs: 10, atMostMs: 20_000 };
/** Enough for the block that a configuration error prints. */
export const LAST_WORDS = 10;
/** A node saves what it has to save before it goes. */
const STOP_PATIENCE_MS = 10_000;

/**
 * glibc gives each thread a heap of its own: 2.3 MB a node (61.8 to 59.5 MB), which are of no use here. And what it
 * once took for a buffer it keeps, unless the buffer has a mapping of its own: after a hundred clients that did not
 * read 580 MB a node stayed at 629 MB; with a fixed limit from which on there are mappings it is at 59 MB.
 */
const FRUGAL = { MALLOC_ARENA_MAX: '1', MALLOC_MMAP_THRESHOLD_: '131072' };

/** Our own server, or the program that SEXTET_SERVER_BIN names, which must take what redis-server takes. */
export function serverCommand(root: string, environment: NodeJS.ProcessEnv): ServerCommand {
  const other = environment.SEXTET_SERVER_BIN;
  if (other) return { program: other, args: [] };
  return { program: process.execPath, args: [`${root}/bin/sextet-server.js`] };
}

export function startNode(folder: ClusterFolder, member: Member, command: ServerCommand): NodeProcess {
  const log = folder.logOf(member);
  const home = folder.folderOf(member);
  const output = openSync(log, 'a');
  const alreadyThere = statSync(log).size;
  const child = spawn(command.program, [...command.args, 'redis.conf'], {
    cwd: home,
    env: { ...FRUGAL, ...process.env, [NODE_VARIABLE]: home },
    stdio: ['pipe', output, output],
    detached: true, // on Windows, libuv kills every other child when its parent exits
    windowsHide: true,
  });
  closeSync(output);
  child.stdin?.on('error', () => {}); // it has ended: `exit` tells
  let ending: Ending | null = null;
  const ended = new Promise<Ending>((resolve, reject) => {
    child.once('error', (error) => reject(new UserError(`Cannot start ${command.program}: ${error.message}`)));
    child.once('exit', (code, signal) => resolve((ending = { code, signal })));
  });
  ended.catch(() => {}); // the part that waits for the start is told
  return {
    member,
    home,
    log,
    pid: child.pid ?? 0,
    ended,
    ending: () => ending,
    lastWords: (lines) => lastLines(readFileSync(log).subarray(alreadyThere).toString(), lines),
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

/** Error for a node that ended before it listened: most often its configuration is not what the server takes. */
export class NeverStarted extends UserError {}

export class PortWasTaken extends NeverStarted {
  constructor(
    message: string,
    readonly port: number,
  ) {
    super(message);
  }
}

/** Waits until the node listens, and connects to it. Rejects with its last words if it ends instead. */
export async function whenReady(node: NodeProcess, login: Login | null): Promise<Connection> {
  const { port, name } = node.member;
  const connection = await until(async () => {
    if (node.pid === 0 || node.ending()) return (await node.ended) && 'ended';
    return openIfListening(node, login);
  }, START_PATIENCE);
  if (connection instanceof Connection) return connection;
  const lastWords = `Its last lines:\n${node.lastWords(LAST_WORDS)}`;
  if (connection === null) throw new UserError(`${name} on port ${port} does not answer. ${lastWords}`);
  const text = `${name} on port ${port} ended at once (${describeEnding(node.ending())}). ${lastWords}`;
  throw lastWords.includes('Address already in use') ? new PortWasTaken(text, port) : new NeverStarted(text);
}

/**
 * Connects to the node once it serves. Another server that answers at its port gets no orders, though it may refuse the
 * password: the node is about to find its port taken, and to end.
 */
async function openIfListening({ ended, member, home }: NodeProcess, login: Login | null): Promise<Connection | null> {
  try {
    const connection = await Connection.open({ host: LOCALHOST, port: member.port }, login);
    const [reply, server] = await Promise.all([connection.ask('PING'), connection.ask('INFO', 'server')]);
    const isReady = Buffer.isBuffer(reply); // else -LOADING: it reads its data
    if (isReady && runsFrom(home, fieldOf(String(server), 'config_file'))) return connection;
    connection.close();
    return null;
  } catch (error) {
    if (isCode(error, 'ECONNREFUSED') || isCode(error, 'ECONNRESET')) return null;
    if ((await within(START_PATIENCE.atMostMs, ended)) !== null) return null;
    throw error;
  }
}

function runsFrom(home: string, configFile: string): boolean {
  return existsSync(configFile) && realpathSync(dirname(configFile)) === realpathSync(home);
}

export function describeEnding(ending: Ending | null): string {
  return ending?.signal ? `signal ${ending.signal}` : `exit code ${ending?.code}`;
}

/** A running node as a process sees it that did not start it. */
export interface StopTarget {
  readonly port: number;
  readonly pid: number;
}

/** Asks a node to shut down, waits, and ends it by force if it does not. True if it ended by itself. */
export async function stopNode(target: StopTarget, login: Login | null): Promise<boolean> {
  if (!isAlive(target.pid)) return true;
  await askToStop(target, login);
  const gone = await until(async () => !isAlive(target.pid) || null, { everyMs: 10, atMostMs: STOP_PATIENCE_MS });
  if (gone) return true;
  sendSignal(target.pid, 'SIGKILL');
  await until(async () => !isAlive(target.pid) || null, { everyMs: 10, atMostMs: STOP_PATIENCE_MS });
  return false;
}

/** Sends SIGTERM, but SHUTDOWN on Windows, where SIGTERM ends a process at once. */
async function askToStop(target: StopTarget, login: Login | null): Promise<void> {
  if (process.platform !== 'win32') return sendSignal(target.pid, 'SIGTERM');
  const connection = await Connection.open({ host: LOCALHOST, port: target.port }, login).catch(() => null);
  if (connection) await shutDown(connection);
}

/** Sends SHUTDOWN. The node closes the connection instead of an answer. */
export async function shutDown(connection: Connection): Promise<void> {
  const closing = connection.ask('SHUTDOWN').catch(() => null);
  await within(STOP_PATIENCE_MS, closing);
  connection.close();
}

/** Sends a signal to a process that may have ended a moment ago. */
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
    return !isUnburied(pid);
  } catch (error) {
    return isCode(error, 'EPERM');
  }
}

/**
 * True if the process has ended, but its parent has not asked for its exit code: in a container the first process often
 * does not.
 */
function isUnburied(pid: number): boolean {
  if (process.platform !== 'linux') return false;
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  return stat.slice(stat.lastIndexOf(')') + 2).startsWith('Z');
}

function lastLines(text: string, count: number): string {
  return text.trimEnd().split('\n').slice(-count).join('\n');
}
