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
import { Connection, type Login } from '../../tools/connection.js';
import { type NodeProcess, sendSignal, whenReady } from '../../tools/launch.js';
import { within } from '../../tools/wait.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { TestError } from '../error.js';
import { HOST } from '../ports.js';
import type { Life, Word } from '../server.js';
import { notApart } from './refusal.js';

/** How long to wait for the exit of a server that has stopped accepting connections. A busy machine needs a while. */
const ENDS_IN_MS = 10_000;

export class ProcessLife implements Life {
  isPaused = false;
  onEnd: () => void = () => {};
  readonly loaded: Promise<void>;
  /** Resolves when the process has exited. */
  readonly gone: Promise<void>;
  private console: Promise<Connection>;
  private readonly ears: Connection[] = [];
  private guard: ChildProcess | null = null;
  private isOver = false;

  constructor(
    private readonly node: NodeProcess,
    private readonly login: Login | null,
  ) {
    node.lend();
    const over = (): void => this.over();
    this.gone = node.ended.then(over, over);
    this.console = whenReady(node, login).then(unheld, (error) => this.giveUp(error));
    this.loaded = this.console.then(() => {});
  }

  /** The contents of the log file, including earlier instances. */
  get log(): string {
    return readFileSync(this.node.log, 'utf8');
  }

  async say(words: readonly Word[]): Promise<Reply> {
    const { console } = this;
    if ((await console).isLost && this.console === console) this.console = this.newcomer(); // killed by another client
    return this.ask(await this.console, words);
  }

  /** Kills a server that never became ready. The test has no handle to it, so nothing else would. */
  private giveUp(error: unknown): never {
    this.end();
    return fail(error);
  }

  private newcomer(): Promise<Connection> {
    const { port } = this.node.member;
    return Connection.open({ host: HOST, port }, this.login).then(unheld, fail);
  }

  async monitor(hear: (line: string) => void): Promise<Reply> {
    await this.loaded;
    const ear = await this.newcomer();
    this.ears.push(ear);
    ear.onMessage = (line) => hear(String(line));
    return this.ask(ear, ['MONITOR']);
  }

  private async ask(connection: Connection, words: readonly Word[]): Promise<Reply> {
    const reply = await connection.ask(...words).catch((error) => this.explain(error));
    if (reply instanceof ReplyError) throw new TestError(reply.text);
    return reply;
  }

  /** Rejects with the reason for a lost connection. A server that shuts down closes its connections before it exits. */
  private async explain(error: unknown): Promise<Reply> {
    if (await this.answers()) return fail(error);
    return fail((await within(ENDS_IN_MS, this.node.ended)) === null ? error : new Error('The server has stopped'));
  }

  private async answers(): Promise<boolean> {
    try {
      const visitor = await this.newcomer();
      await visitor.ask('PING').finally(() => visitor.close());
      return true;
    } catch {
      return false;
    }
  }

  disturb(): void {
    throw notApart('disturb');
  }

  calm(): void {}

  pause(): void {
    if (this.isPaused) return;
    if (process.platform === 'win32') throw notApart('pause');
    this.guard = guardOf(this.node.pid);
    sendSignal(this.node.pid, 'SIGSTOP');
    this.isPaused = true;
  }

  resume(): void {
    if (process.platform === 'win32') return; // Windows has no SIGCONT, and pause() throws there
    this.dismissGuard();
    sendSignal(this.node.pid, 'SIGCONT');
    this.isPaused = false;
  }

  /** Uses SIGKILL. If the pipe were closed instead, the watchdog's SIGCONT could arrive during the next pause. */
  private dismissGuard(): void {
    this.guard?.kill('SIGKILL');
    this.guard = null;
  }

  end(): void {
    if (this.isOver) return; // the PID may have been reused
    sendSignal(this.node.pid, 'SIGKILL');
    this.over();
  }

  /** Removes the directory when the test process exits. It retries because a killed server may still be writing. */
  private readonly tidy = (): void => rmSync(this.node.home, { recursive: true, force: true, maxRetries: 9 });

  /** Cancels the removal at exit, because the next instance or `close` takes over the directory. */
  handOver(): void {
    process.off('exit', this.tidy);
  }

  private over(): void {
    if (this.isOver) return;
    this.isOver = true;
    process.once('exit', this.tidy);
    this.dismissGuard();
    for (const ear of this.ears) ear.close();
    this.console.then(
      (console) => console.close(),
      () => {}, // `loaded` reports the error
    );
    this.onEnd();
  }
}

/** Rethrows an error as an instance of the caller's `Error` class. */
function fail(error: unknown): never {
  throw new TestError(error instanceof Error ? error.message : String(error));
}

function unheld(connection: Connection): Connection {
  connection.unref();
  return connection;
}

/**
 * Spawns a shell that sends SIGCONT to `pid` once its stdin closes. It is detached, so Ctrl-C does not kill it first.
 */
function guardOf(pid: number): ChildProcess {
  const guard = spawn('sh', ['-c', 'read -r _; kill -CONT "$1"', 'sh', String(pid)], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  if (guard.stdin instanceof Socket) guard.stdin.unref();
  guard.unref();
  return guard;
}
