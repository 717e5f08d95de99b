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
import { type NodeAction, NO_RUN_FAULTS, type Outcome, type RunFaults } from '../../faults/actions.js';
import type { NetworkView } from '../../faults/network.js';
import { MARKS } from '../../faults/openers.js';
import { readReport } from '../../server/faults/files.js';
import { confirmedSync, send } from '../../deploy/faults/channel.js';
import { UserError } from '../../system/user-error.js';
import { Connection, type Login } from '../../client/connection.js';
import { isAlive, type NodeProcess, sendSignal, StartupError, whenReady } from '../../deploy/up/launch.js';
import { addressOfMember } from '../../deploy/directory/moved-nodes.js';
import { within } from '../../system/wait.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { SextetError } from '../error.js';
import { type ApiConnection, type CommandArgs, type CommandRunner, wireArguments } from '../connection.js';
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
  isUnreachable = false;
  onStop: () => void = () => {};
  readonly loaded: Promise<void>;
  /** Resolves when the process has exited. */
  readonly exited: Promise<void>;
  private client: Promise<Connection>;
  private readonly monitors: Connection[] = [];
  private watchdog: ChildProcess | null = null;
  private isStopped = false;
  private hasHadFault = false;
  private polling: Promise<Connection> | null = null;

  constructor(
    private readonly node: NodeProcess,
    readonly login: Login,
    private readonly view: () => NetworkView,
  ) {
    node.lend();
    const onExit = (): void => this.onExit();
    this.exited = node.ended.then(onExit, onExit);
    this.client = whenReady(node, this.loginAs('api')).then(unref, (error) => this.giveUp(error));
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
    if ((connection === null || connection.isLost) && this.client === client) this.client = this.connect('api');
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
    const connection = await this.connect('tool');
    return { execute: (args) => this.ask(connection, args), close: () => connection.close() };
  }

  /** A connection that stays open, and that no fault and no command of the test affects. */
  readonly poller: CommandRunner = {
    execute: async (args) => {
      const { polling } = this;
      const connection = await polling?.catch(() => null);
      if ((!connection || connection.isLost) && this.polling === polling) this.polling = this.connect('tool');
      return this.ask(await this.polling!, args);
    },
  };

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

  /** The opener decides which faults hit the connection. */
  loginAs(opener: 'api' | 'tool'): Login {
    return opener === 'api' ? { ...this.login, mark: MARKS.api } : { ...this.login, hasService: true };
  }

  private connect(opener: 'api' | 'tool'): Promise<Connection> {
    // A command for a paused server waits until the test resumes it.
    return Connection.open(addressOfMember(this.node.member), this.loginAs(opener), {
      connectTimeoutMs: Number.POSITIVE_INFINITY,
    }).then(unref, fail);
  }

  async monitor(onLine: (line: string) => void): Promise<Reply> {
    await this.loaded;
    const monitor = await this.connect('api');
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
    if (this.isUnreachable) return !this.isStopped;
    try {
      const probe = await this.connect('tool');
      await probe.ask('PING').finally(() => probe.close());
      return true;
    } catch {
      return false;
    }
  }

  get faults(): RunFaults {
    return readReport(this.node.home) ?? NO_RUN_FAULTS;
  }

  perform(action: NodeAction): Outcome {
    const isEnd = action.kind === 'clear' || ('isOn' in action && !action.isOn);
    if (isEnd && !this.hasHadFault) return {};
    this.hasHadFault = true;
    const outcome = this.send([action]);
    if (action.kind === 'unreachable' && outcome.refusal === undefined) this.isUnreachable = action.isOn;
    return outcome;
  }

  /** Sends the present view of the network too. */
  send(actions: readonly NodeAction[] = []): Outcome {
    const { home, pid, member } = this.node;
    const label = `The server on port ${member.port}`;
    const receiver = { label, home, pid, isPaused: this.isPaused, hasExited: () => !isAlive(pid) };
    try {
      return confirmedSync(receiver, send(home, this.view(), actions));
    } catch (error) {
      throw error instanceof UserError ? new SextetError('TIMEOUT', error.message) : error;
    }
  }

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
    if (this.hasHadFault) this.send(); // waits for the faults that the pause has held up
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
    for (const opening of [this.client, this.polling])
      opening?.then(
        (connection) => connection.close(),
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
