/**
 * One run of a server in a child process. It is controlled through a client connection and signals.
 *
 * The server exits when its pipe to the test process closes. A paused process cannot notice that, so a watchdog runs
 * during a pause:
 *
 *   test ──pipe──▶ server (paused)         the test exits ▸ the watchdog sends SIGCONT ▸ the server exits
 *     └────pipe──▶ watchdog
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { Connection, type Login } from '../../tools/net/connection.js';
import { type NodeProcess, sendSignal, StartupError, whenReady } from '../../tools/up/launch.js';
import { within } from '../../tools/wait.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { SextetError } from '../error.js';
import { HOST } from '../ports.js';
import { type ApiConnection, type CommandArgs, wireArguments } from '../connection.js';
import type { Instance } from '../server.js';
import { unsupportedError } from './unsupported.js';

/**
 * How long to wait for a server to exit after it has stopped accepting connections. Exiting can be slow on a busy
 * machine.
 */
const EXIT_TIMEOUT_MS = 10_000;

export class ProcessInstance implements Instance {
  readonly scripts = null;
  isPaused = false;
  onStop: () => void = () => {};
  readonly loaded: Promise<void>;
  /** Resolves when the process has exited. */
  readonly exited: Promise<void>;
  private client: Promise<Connection>;
  private readonly monitors: Connection[] = [];
  private watchdog: ChildProcess | null = null;
  private isStopped = false;

  constructor(
    private readonly node: NodeProcess,
    readonly login: Login | null,
  ) {
    node.lend();
    const onExit = (): void => this.onExit();
    this.exited = node.ended.then(onExit, onExit);
    this.client = whenReady(node, login).then(unref, (error) => this.giveUp(error));
    this.loaded = this.client.then(() => {});
  }

  get logFile(): string {
    return this.node.log;
  }

  /** The contents of the log file, including the output of earlier instances. */
  get log(): string {
    return readFileSync(this.node.log, 'utf8');
  }

  async execute(args: CommandArgs): Promise<Reply> {
    const { client } = this;
    const connection = await client.catch(() => null);
    if ((connection === null || connection.isLost) && this.client === client) this.client = this.connect();
    return this.ask(await this.client, args);
  }

  disconnect(): void {
    this.client = this.client.then((connection) => {
      connection.close();
      return connection;
    });
    this.client.catch(() => {}); // the next `execute` connects again
  }

  async connectAsAdmin(): Promise<ApiConnection> {
    const connection = await this.connect();
    return { execute: (args) => this.ask(connection, args), close: () => connection.close() };
  }

  unpauseClients(): void {}

  /**
   * Kills a server that failed to become ready, and rethrows the error. The test never gets a reference to this server,
   * so it cannot stop the server itself.
   */
  private giveUp(error: unknown): never {
    this.stop();
    if (error instanceof StartupError) throw new SextetError('START_FAILED', error.message);
    return fail(error);
  }

  private connect(): Promise<Connection> {
    const { port } = this.node.member;
    // A command for a paused server waits until the test resumes it.
    return Connection.open({ host: HOST, port }, this.login, { connectTimeoutMs: Number.POSITIVE_INFINITY }).then(
      unref,
      fail,
    );
  }

  async monitor(onLine: (line: string) => void): Promise<Reply> {
    await this.loaded;
    const monitor = await this.connect();
    this.monitors.push(monitor);
    monitor.onMessage = (line) => onLine(String(line));
    return this.ask(monitor, ['MONITOR']);
  }

  private async ask(connection: Connection, args: CommandArgs): Promise<Reply> {
    const reply = await connection.ask(...wireArguments(args)).catch((error) => this.explain(error));
    if (reply instanceof ReplyError) throw new SextetError('REPLY_ERROR', reply.text);
    return reply;
  }

  /**
   * Rejects with the reason for a lost connection. A server closes its connections before it exits, so if it no longer
   * responds, this waits for the exit in order to report "The server has stopped".
   */
  private async explain(error: unknown): Promise<Reply> {
    if (await this.isResponding()) return fail(error);
    return fail(
      (await within(EXIT_TIMEOUT_MS, this.node.ended)) === null ? error : new Error('The server has stopped'),
    );
  }

  private async isResponding(): Promise<boolean> {
    try {
      const probe = await this.connect();
      await probe.ask('PING').finally(() => probe.close());
      return true;
    } catch {
      return false;
    }
  }

  disturb(): void {
    throw unsupportedError('disturb');
  }

  setOutage(hasOutage: boolean): void {
    if (hasOutage) throw unsupportedError('startOutage');
  }

  clearDisturbances(): void {}

  pause(): void {
    if (this.isPaused) return;
    if (process.platform === 'win32') throw unsupportedError('pause');
    this.watchdog = spawnWatchdog(this.node.pid);
    sendSignal(this.node.pid, 'SIGSTOP');
    this.isPaused = true;
  }

  resume(): void {
    if (process.platform === 'win32') return; // Windows has no SIGCONT, and pause() throws there
    this.killWatchdog();
    sendSignal(this.node.pid, 'SIGCONT');
    this.isPaused = false;
  }

  /**
   * Kills the watchdog with SIGKILL. Closing its pipe instead would make it send SIGCONT, which could arrive during the
   * next pause.
   */
  private killWatchdog(): void {
    this.watchdog?.kill('SIGKILL');
    this.watchdog = null;
  }

  stop(): void {
    if (this.isStopped) return; // do not signal again, because the PID may have been reused
    sendSignal(this.node.pid, 'SIGKILL');
    this.onExit();
  }

  /**
   * Removes the server's directory when the test process exits. The removal is retried because a killed server may
   * still be writing.
   */
  private readonly removeDirectory = (): void =>
    rmSync(this.node.home, { recursive: true, force: true, maxRetries: 9 });

  /**
   * Cancels the removal of the directory at process exit, because the next instance or `close` becomes responsible for
   * it.
   */
  keepDirectory(): void {
    process.off('exit', this.removeDirectory);
  }

  private onExit(): void {
    if (this.isStopped) return;
    this.isStopped = true;
    process.once('exit', this.removeDirectory);
    this.killWatchdog();
    for (const monitor of this.monitors) monitor.close();
    this.client.then(
      (client) => client.close(),
      () => {}, // `loaded` reports the error
    );
    this.onStop();
  }
}

/** Rethrows an error as an instance of the caller's `Error` class. */
function fail(error: unknown): never {
  throw new SextetError('CONNECTION_CLOSED', error instanceof Error ? error.message : String(error));
}

function unref(connection: Connection): Connection {
  connection.unref();
  return connection;
}

/**
 * Spawns a shell that sends SIGCONT to `pid` when the shell's stdin closes. The shell is detached, so that Ctrl-C does
 * not kill it along with the test process.
 */
function spawnWatchdog(pid: number): ChildProcess {
  const watchdog = spawn('sh', ['-c', 'read -r _; kill -CONT "$1"', 'sh', String(pid)], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  if (watchdog.stdin instanceof Socket) watchdog.stdin.unref();
  watchdog.unref();
  return watchdog;
}
