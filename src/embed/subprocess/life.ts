/**
 * A server with a process of its own, from its start to its end. It is asked as any client would, and told by signals.
 *
 * It ends with the test, however that ends. A stopped process would not even notice, so a guard waits beside it:
 *
 *   test ──line──▶ server (stopped)           the test has gone ▸ guard: SIGCONT ▸ server goes, too
 *     └────line──▶ guard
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

/** A server that answers nobody any more is about to end, which takes a busy machine its time. */
const ENDS_IN_MS = 10_000;

export class ProcessLife implements Life {
  isPaused = false;
  onEnd: () => void = () => {};
  readonly loaded: Promise<void>;
  /** Resolves when the process has ended. */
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

  /** The text of its log file, with those of earlier lives. */
  get log(): string {
    return readFileSync(this.node.log, 'utf8');
  }

  async say(words: readonly Word[]): Promise<Reply> {
    const { console } = this;
    if ((await console).isLost && this.console === console) this.console = this.newcomer(); // others have thrown it out
    return this.ask(await this.console, words);
  }

  /** Ends a server that does not answer: for the test it has never begun, so nobody else would. */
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

  /** Tells why a connection was lost: a server that ends closes it first. */
  private async explain(error: unknown): Promise<Reply> {
    if (await this.answers()) return fail(error);
    return fail((await within(ENDS_IN_MS, this.node.ended)) === null ? error : new Error('the server has ended'));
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

  /** Ends it by force: its word could come when the server has been stopped again. */
  private dismissGuard(): void {
    this.guard?.kill('SIGKILL');
    this.guard = null;
  }

  end(): void {
    if (this.isOver) return; // its pid may be that of another one
    sendSignal(this.node.pid, 'SIGKILL');
    this.over();
  }

  /** Removes the folder at the end of the test, as a running server does by itself. One just killed may still write. */
  private readonly tidy = (): void => rmSync(this.node.home, { recursive: true, force: true, maxRetries: 9 });

  /** Leaves the folder to the next life, or to whoever removes it now. */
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
      () => {}, // who waits for the start is told
    );
    this.onEnd();
  }
}

/** Throws what kit has thrown, as an error of the test. */
function fail(error: unknown): never {
  throw new TestError(error instanceof Error ? error.message : String(error));
}

function unheld(connection: Connection): Connection {
  connection.unref();
  return connection;
}

/** Wakes the process when nobody holds the line any more. In a group of its own no Ctrl-C ends it before. */
function guardOf(pid: number): ChildProcess {
  const guard = spawn('sh', ['-c', 'read -r _; kill -CONT "$1"', 'sh', String(pid)], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  if (guard.stdin instanceof Socket) guard.stdin.unref();
  guard.unref();
  return guard;
}
