/**
 * A whole node without a machine: virtual time, files in memory, connections as objects. Nothing runs by itself.
 *
 *   const server = new LoneNode('maxmemory 10mb');     lines of redis.conf
 *   const client = server.connect();
 *   client.run('PING')                                 → '+PONG\r\n'
 *   server.pass(1000)                                  a second passes, and what is due then runs
 *   server.log                                         → ['notice: …']
 */
import type { ByteLink, Files, Host, LinkEvents, LogLevel, StreamAddress, Timer } from '../../src/base/host.js';
import { MemoryFiles } from '../../src/embed/in-process/memory-files.js';
import type { Client } from '../../src/node/client.js';
import type { BaseClient, Connection } from '../../src/node/connections/base-client.js';
import type { RespServer } from '../../src/node/connections/resp-server.js';
import { parseCommandLine } from '../../src/node/config/command-line.js';
import { pagesWorld } from '../../src/node/config/env.js';
import { Node } from '../../src/node/node.js';
import { encodeRequest } from '../../src/resp/reply-reader.js';
import { seeded } from '../golden/chance.mjs';
import { LUA_MODULE } from '../scripting/lua-module.js';

const START_MS = 1_700_000_000_000;
const CONFIG_PATH = '/redis.conf';

interface Due {
  at: number;
  readonly everyMs: number | null;
  readonly run: () => void;
}

export class TestHost implements Host {
  nowMs = 0;
  /** Microseconds that each look at the clock takes, in a test that is about time. */
  lookMicros = 0;
  /** Whether that time has passed for timers, too. If not, a step ends at its time however often somebody looked. */
  looksTakeTime = false;
  /** By how much somebody has set the wall clock, or how long the machine has slept. */
  wallErrorMs = 0;
  heapIsShort = false;
  freeMemoryBytes = 4_000_000_000;
  readonly lines: string[] = [];
  readonly pages = new Map<string, Uint8Array>();
  private readonly due = new Set<Due>();
  private turn: (() => void)[] = [];
  readonly random = seeded(7);
  readonly luaModule = (): typeof LUA_MODULE => LUA_MODULE;
  readonly files: Files = new MemoryFiles(this.pages, (ms, run) => void this.after(ms, run));
  readonly log = { log: (level: LogLevel, text: string) => void this.lines.push(`${level}: ${text}`) };
  readonly process = {
    pid: 4711,
    executable: '/usr/bin/sextet-server',
    configFile: '',
    os: 'Linux 6.1 x86_64',
    archBits: 64,
    runId: '0123456789abcdef0123456789abcdef01234567',
    rssBytes: () => 50_000_000,
    heap: {
      limitBytes: 128 * 2 ** 20,
      isShort: () => this.heapIsShort,
      canAllocate: () => !this.heapIsShort,
    },
    totalMemoryBytes: () => 8_000_000_000,
    freeMemoryBytes: () => this.freeMemoryBytes,
    cpu: () => ({ user: 1.5, system: 0.25, childrenUser: 0, childrenSystem: 0 }),
  };

  monotonicMs(): number {
    return (this.nowMs += this.lookMicros / 1000);
  }

  wallMs(): number {
    return START_MS + Math.floor(this.nowMs + this.wallErrorMs);
  }

  endOfIteration(run: () => void): void {
    this.turn.push(run);
  }

  after(ms: number, run: () => void): Timer {
    return this.schedule({ at: this.nowMs + ms, everyMs: null, run });
  }

  every(ms: number, run: () => void): Timer {
    return this.schedule({ at: this.nowMs + ms, everyMs: ms, run });
  }

  connect(_address: StreamAddress, _events: LinkEvents): ByteLink {
    throw new Error('a lone node has no peers');
  }

  private schedule(due: Due): Timer {
    this.due.add(due);
    return { cancel: () => void this.due.delete(due) };
  }

  finishTurn(): void {
    while (this.turn.length > 0) for (const run of this.turn.splice(0)) run();
  }

  pass(ms: number): void {
    const end = this.nowMs + ms;
    for (;;) {
      const next = [...this.due].sort((a, b) => a.at - b.at)[0];
      if (next === undefined || next.at > end) break;
      this.nowMs = Math.max(this.nowMs, next.at);
      if (next.everyMs === null) this.due.delete(next);
      else next.at += next.everyMs;
      next.run();
      this.finishTurn();
    }
    this.nowMs = this.looksTakeTime ? Math.max(this.nowMs, end) : end;
  }
}

/** One client's end of a connection. */
export class TestConnection<C extends BaseClient = Client> implements Connection {
  readonly local = '127.0.0.1:6379';
  readonly kind = 'tcp';
  readonly descriptor: number;
  open = true;
  client: C | null = null;
  /** Reads nothing: what is written waits. */
  isDeaf = false;
  private waiting: Buffer[] = [];
  private heard: Buffer[] = [];

  constructor(
    private readonly server: { readonly node: RespServer<C, unknown>; readonly host: TestHost },
    readonly remote: string,
    number: number,
  ) {
    this.descriptor = 8 + number;
  }

  write(bytes: Buffer): void {
    if (this.open) (this.isDeaf ? this.waiting : this.heard).push(Buffer.from(bytes));
  }

  queuedBytes(): number {
    return this.waiting.reduce((sum, bytes) => sum + bytes.length, 0);
  }

  get unsentBytes(): number {
    return this.queuedBytes();
  }

  /** Reads what was written first. */
  readOne(): void {
    this.heard.push(...this.waiting.splice(0, 1));
  }

  /** From now on it reads, and what waited has been sent. */
  listenAgain(): void {
    this.isDeaf = false;
    this.heard.push(...this.waiting.splice(0));
  }

  end(): void {
    this.close();
  }

  close(): void {
    if (!this.open) return;
    this.open = false;
    this.waiting = [];
    const { client } = this;
    if (client !== null) this.server.host.endOfIteration(() => this.server.node.gone(client));
  }

  /** What has come since the last look, as latin1 text. */
  take(): string {
    return Buffer.concat(this.heard.splice(0)).toString('latin1');
  }

  send(bytes: Buffer): void {
    const { node, host } = this.server;
    if (!this.open || this.client === null) throw new Error('the connection is closed');
    for (let at = 0; at < bytes.length; at += node.requestHandler.readBuffer.length)
      node.received(this.client, bytes.copy(node.requestHandler.readBuffer, 0, at));
    host.finishTurn();
  }

  /** Says something; what is heard stays to be taken. */
  tell(args: readonly (string | Uint8Array)[]): void {
    this.send(encodeRequest(args));
  }

  runBytes(args: readonly (string | Uint8Array)[]): Buffer {
    this.tell(args);
    return Buffer.concat(this.heard.splice(0));
  }

  run(...args: readonly (string | Uint8Array)[]): string {
    return this.runBytes(args).toString('latin1');
  }

  /** Words parted by blanks. */
  say(line: string): string {
    return this.run(...line.split(' '));
  }
}

/** A node with these lines of redis.conf, which has not begun yet. */
export function nodeOn(host: Host, conf: readonly string[]): Node {
  const file = Buffer.from(conf.join('\n'));
  const line = parseCommandLine(
    [CONFIG_PATH],
    pagesWorld((path) => (path === CONFIG_PATH ? file : null)),
  );
  if (!line.ok || !line.run) throw new Error(line.ok ? line.print : line.stderr);
  return new Node(host, line.config);
}

export class LoneNode {
  readonly host = new TestHost();
  readonly node: Node;
  private connections = 0;

  constructor(...conf: readonly string[]) {
    this.node = nodeOn(this.host, conf);
    this.node.start();
  }

  get log(): string[] {
    return this.host.lines;
  }

  pass(ms: number): void {
    this.host.pass(ms);
  }

  connect(remote?: string): TestConnection {
    const number = this.connections++;
    const connection = new TestConnection(this, remote ?? `127.0.0.1:${50_000 + number}`, number);
    connection.client = this.node.accept(connection);
    return connection;
  }
}
