/**
 * A complete node with virtual time, in-memory files and in-memory connections. It runs only when the test drives it.
 *
 *   const server = new TestNode('maxmemory 10mb');     lines of redis.conf
 *   const client = server.connect();
 *   client.cmd('SET k v')                              → '+OK\r\n'
 *   server.advance(1000)                               advances one second and runs the timers that are due
 *   server.log                                         → ['notice: …']
 */
import type { ByteLink, Files, Host, LinkEvents, LogLevel, StreamAddress, Timer } from '../../src/base/host.js';
import { MemoryFiles } from '../../src/embed/in-process/memory-files.js';
import { BUILTIN_MODULES } from '../../src/modules/builtin.js';
import type { Client } from '../../src/node/client.js';
import type { BaseClient, Connection } from '../../src/node/connections/base-client.js';
import type { RespServer } from '../../src/node/connections/resp-server.js';
import { parseCommandLine } from '../../src/node/config/command-line.js';
import { inMemoryEnv } from '../../src/node/config/env.js';
import { Node } from '../../src/node/node.js';
import { encodeRequest } from '../../src/resp/reply-reader.js';
import { loadLibrary } from '../../src/server/libraries.js';
import { seeded } from '../golden/seeded.mjs';
import { regexCompiler } from '../../src/server/regex-engine.js';
import { LUA_MODULE } from '../scripting/lua-module.js';

const START_MS = 1_700_000_000_000;
const CONFIG_PATH = '/redis.conf';

interface PendingTimer {
  at: number;
  readonly everyMs: number | null;
  readonly run: () => void;
}

export class TestHost implements Host {
  nowMs = 0;
  /** Each read of the monotonic clock advances it by this many microseconds. Used to simulate slow work. */
  clockReadMicros = 0;
  /** The share of that time in which the process has a CPU. It is low on a busy or suspended machine. */
  cpuShare = 1;
  private cpuMs = 0;
  /** Whether that extra time is kept. If false, `advance` ends exactly at its target time. */
  keepsClockReadTime = false;
  /** The offset of the wall clock. Simulates a clock adjustment or a suspended machine. */
  wallOffsetMs = 0;
  heapIsShort = false;
  freeMemoryBytes = 4_000_000_000;
  readonly lines: string[] = [];
  readonly pages = new Map<string, Uint8Array>();
  private readonly due = new Set<PendingTimer>();
  private iterationCallbacks: (() => void)[] = [];
  readonly random = seeded(7);
  readonly library = loadLibrary;
  readonly compileRegex = regexCompiler();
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
      maxMapSize: 2 ** 23,
      isShort: () => this.heapIsShort,
      canAllocate: () => !this.heapIsShort,
    },
    totalMemoryBytes: () => 8_000_000_000,
    freeMemoryBytes: () => this.freeMemoryBytes,
    cpu: () => ({ user: 1.5 + this.cpuMs / 1000, system: 0.25, childrenUser: 0, childrenSystem: 0 }),
  };

  monotonicMs(): number {
    this.cpuMs += (this.cpuShare * this.clockReadMicros) / 1000;
    return (this.nowMs += this.clockReadMicros / 1000);
  }

  workMs(recentMs?: number): number {
    return recentMs ?? this.monotonicMs();
  }

  wallMs(): number {
    return START_MS + Math.floor(this.nowMs + this.wallOffsetMs);
  }

  endOfIteration(run: () => void): void {
    this.iterationCallbacks.push(run);
  }

  after(ms: number, run: () => void): Timer {
    return this.schedule({ at: this.nowMs + ms, everyMs: null, run });
  }

  every(ms: number, run: () => void): Timer {
    return this.schedule({ at: this.nowMs + ms, everyMs: ms, run });
  }

  connect(_address: StreamAddress, _events: LinkEvents): ByteLink {
    throw new Error('A TestNode has no peers. Use TestNetwork.');
  }

  private schedule(due: PendingTimer): Timer {
    this.due.add(due);
    return { cancel: () => void this.due.delete(due) };
  }

  finishIteration(): void {
    while (this.iterationCallbacks.length > 0) for (const run of this.iterationCallbacks.splice(0)) run();
  }

  advance(ms: number): void {
    const end = this.nowMs + ms;
    for (;;) {
      const next = [...this.due].sort((a, b) => a.at - b.at)[0];
      if (next === undefined || next.at > end) break;
      this.nowMs = Math.max(this.nowMs, next.at);
      if (next.everyMs === null) this.due.delete(next);
      else next.at += next.everyMs;
      next.run();
      this.finishIteration();
    }
    this.nowMs = this.keepsClockReadTime ? Math.max(this.nowMs, end) : end;
  }
}

/** The client side of an in-memory connection. */
export class TestConnection<C extends BaseClient = Client> implements Connection {
  readonly local = '127.0.0.1:6379';
  readonly kind = 'tcp';
  readonly descriptor: number;
  open = true;
  client: C | null = null;
  /** While true, the client does not read and the server's writes are queued. */
  isReadPaused = false;
  private queued: Buffer[] = [];
  private received: Buffer[] = [];

  constructor(
    private readonly server: { readonly node: RespServer<C, unknown>; readonly host: TestHost },
    readonly remote: string,
    number: number,
  ) {
    this.descriptor = 8 + number;
  }

  write(bytes: Buffer): void {
    if (this.open) (this.isReadPaused ? this.queued : this.received).push(Buffer.from(bytes));
  }

  queuedBytes(): number {
    return this.queued.reduce((sum, bytes) => sum + bytes.length, 0);
  }

  get unsentBytes(): number {
    return this.queuedBytes();
  }

  /** Reads the oldest queued write. */
  readOne(): void {
    this.received.push(...this.queued.splice(0, 1));
  }

  /** Reads all queued writes and resumes reading. */
  resumeReads(): void {
    this.isReadPaused = false;
    this.received.push(...this.queued.splice(0));
  }

  end(): void {
    this.close();
  }

  close(): void {
    if (!this.open) return;
    this.open = false;
    this.queued = [];
    const { client } = this;
    if (client !== null) this.server.host.endOfIteration(() => this.server.node.gone(client));
  }

  /** Removes and returns the received output as a latin1 string. */
  take(): string {
    return Buffer.concat(this.received.splice(0)).toString('latin1');
  }

  send(bytes: Buffer): void {
    const { node, host } = this.server;
    if (!this.open || this.client === null) throw new Error('The connection is closed');
    for (let at = 0; at < bytes.length; at += node.requestHandler.readBuffer.length)
      node.received(this.client, bytes.copy(node.requestHandler.readBuffer, 0, at));
    host.finishIteration();
  }

  /** Sends a command and leaves the reply for `take`. */
  sendCommand(args: readonly (string | Uint8Array)[]): void {
    this.send(encodeRequest(args));
  }

  runBytes(args: readonly (string | Uint8Array)[]): Buffer {
    this.sendCommand(args);
    return Buffer.concat(this.received.splice(0));
  }

  run(...args: readonly (string | Uint8Array)[]): string {
    return this.runBytes(args).toString('latin1');
  }

  /** Runs a command given as one space-separated string. */
  cmd(line: string): string {
    return this.run(...line.split(' '));
  }
}

/** Creates a node from lines of redis.conf without starting it. */
export function nodeOn(host: Host, conf: readonly string[]): Node {
  const file = Buffer.from(conf.join('\n'));
  const line = parseCommandLine(
    [CONFIG_PATH],
    inMemoryEnv((path) => (path === CONFIG_PATH ? file : null), BUILTIN_MODULES),
  );
  if (!line.ok || !line.run) throw new Error(line.ok ? line.print : line.stderr);
  return new Node(host, line.config);
}

export class TestNode {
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

  advance(ms: number): void {
    this.host.advance(ms);
  }

  connect(remote?: string): TestConnection {
    const number = this.connections++;
    const connection = new TestConnection(this, remote ?? `127.0.0.1:${50_000 + number}`, number);
    connection.client = this.node.accept(connection);
    return connection;
  }
}
