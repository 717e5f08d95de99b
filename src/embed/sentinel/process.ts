/** A sentinel inside the test process. Its file is in memory and survives restarts. */
import type { InspectOptions } from 'node:util';
import type { Server as Listener, Socket } from 'node:net';
import { isPortInUse } from '../../deploy/ports.js';
import { displayText } from '../../base/text.js';
import { inMemoryEnv } from '../../node/config/env.js';
import { parseSentinelCommandLine } from '../../node/sentinel/config-file.js';
import { type NodeAction, NO_RUN_FAULTS, type Outcome, type RunFaults } from '../../faults/actions.js';
import { DisturbedSentinel } from '../../faults/disturbed-sentinel.js';
import { FaultRun } from '../../server/faults/run.js';
import { accepted, type TestMember, type TestNetwork } from '../network.js';
import type { State } from '../../sentinel/state.js';
import { openClientPorts } from '../../server/net/open-ports.js';
import { REAL_SYSTEM } from '../../server/sentinel/system.js';
import { Tls } from '../../server/tls/tls.js';
import { pause } from '../../system/wait.js';
import { apiCall } from '../calls.js';
import { type CommandArgs, checkCommand } from '../connection.js';
import { decodeReply } from '../decode-reply.js';
import { SextetError } from '../error.js';
import { INSPECT, summary } from '../inspect.js';
import { DirectClient } from '../in-process/direct-client.js';
import { EmbeddedHost, type NodeContext } from '../in-process/host.js';
import { MemoryFiles } from '../in-process/memory-files.js';
import { HOST } from '../ports.js';
import type { CommonOptions, Reply, RestartOptions, SentinelProcess } from '../public.js';

const CONFIG_PATH = '/sentinel.conf';
const MAX_ATTEMPTS = 5;
const RETRY_DELAY_MS = 50;

/** One run of the sentinel, from start to exit. */
interface Run {
  readonly host: EmbeddedHost;
  readonly server: DisturbedSentinel;
  readonly faults: FaultRun;
  readonly listeners: Listener[];
  readonly sockets: Set<Socket>;
  client: DirectClient | null;
  isPaused: boolean;
  /** A listener that is closed before it has reported its start would never report it. */
  isOpening: boolean;
}

export class EmbeddedSentinel implements SentinelProcess, TestMember {
  readonly name: string;
  readonly port: number;
  readonly clientPorts: readonly number[];
  readonly busPorts = [];
  readonly network: TestNetwork;
  readonly host = HOST;
  readonly log: string[] = [];
  private run: Run | null = null;
  /** Counts the calls of `kill`, which also end the retries of a start. */
  private kills = 0;
  private readonly files = new MemoryFiles(new Map(), (ms, run) => void this.run?.host.after(ms, run));

  constructor(
    private readonly context: NodeContext,
    place: Pick<EmbeddedSentinel, 'name' | 'port' | 'network'>,
    lines: readonly string[],
    private readonly onLog: CommonOptions['onLog'],
  ) {
    ({ name: this.name, port: this.port, network: this.network } = place);
    this.clientPorts = [this.port];
    this.files.write(CONFIG_PATH, Buffer.from(`${lines.join('\n')}\n`));
  }

  [INSPECT](_depth: number, options: InspectOptions): string {
    return summary('SentinelProcess', { address: `${this.host}:${this.port}`, isRunning: this.isRunning }, options);
  }

  get isRunning(): boolean {
    return this.run !== null;
  }

  get isPaused(): boolean {
    return this.run?.isPaused === true;
  }

  /** The state of the core, or null while the sentinel is stopped, paused or unreachable. */
  get state(): State | null {
    return this.run?.isPaused === false && !this.run.host.network.isUnreachable ? this.run.server.core.state : null;
  }

  async start(): Promise<void> {
    for (let attempt = 1; this.run === null; attempt++) {
      try {
        await this.open();
      } catch (error) {
        if (!(error instanceof SextetError && error.code === 'NOT_RUNNING')) this.kill(); // else it is a later run
        if (attempt === MAX_ATTEMPTS || !isPortInUse(error)) throw error;
        const { kills } = this;
        await pause(RETRY_DELAY_MS);
        if (this.kills !== kills) throw error;
      }
    }
  }

  private async open(): Promise<void> {
    const line = parseSentinelCommandLine(
      [CONFIG_PATH],
      inMemoryEnv((path) => this.files.read(path)),
    );
    if (!line.ok || !line.run) throw startFailed(line.ok ? line.print : line.stderr || line.log);
    const host = new EmbeddedHost(this.context, this.files, this.log, () => this.network.viewOf(this));
    host.onLog = (level, message) => this.onLog?.({ level, message, port: this.port, role: 'sentinel' });
    const applyLogLevel = (): void => void (host.loglevel = line.config.loglevel);
    applyLogLevel();
    line.config.onChange(applyLogLevel);
    const system: typeof REAL_SYSTEM = {
      ...REAL_SYSTEM,
      resolve: (name, done) => REAL_SYSTEM.resolve(name, (ips) => host.whenActive(() => done(ips))),
      spawn: (argv, exited) => REAL_SYSTEM.spawn(argv, (...result) => host.whenActive(() => exited(...result))),
    };
    const server = new DisturbedSentinel(host, line.config, system, host.network);
    const listeners: Listener[] = [];
    if (server.loadFailure !== null) throw startFailed(server.loadFailure.stderr);
    const run: Run = {
      host,
      server,
      listeners,
      faults: new FaultRun(server, listeners),
      sockets: new Set(),
      client: null,
      isPaused: false,
      isOpening: true,
    };
    this.run = run;
    server.machine = { ...server.machine, exit: () => this.kill() };
    const warnings: string[] = [];
    const note = (text: string): void => void warnings.push(text);
    const tls = new Tls(line.config, note);
    host.tls = tls;
    const hooks = { tls, note, isEmbedded: true, opened: (listener: Listener) => track(run, listener) };
    const isOpen = tls.begin() && (await openClientPorts(server, hooks));
    run.isOpening = false;
    if (this.run !== run) {
      for (const listener of run.listeners) listener.close();
      throw new SextetError('NOT_RUNNING', `The sentinel on port ${this.port} was stopped while it was starting`);
    }
    if (!isOpen) throw startFailed(warnings.join('\n'));
    server.start();
  }

  private get running(): Run {
    if (this.run !== null) return this.run;
    throw new SextetError('NOT_RUNNING', `The sentinel on port ${this.port} is not running. Call restart() first.`);
  }

  command(...args: CommandArgs): Promise<Reply> {
    return apiCall(async () => {
      checkCommand('command', args);
      const run = this.running;
      if (run.client?.isGone !== false) run.client = new DirectClient(run.server, (next) => run.host.whenActive(next));
      return decodeReply(await run.client.execute(args));
    });
  }

  pause(): void {
    if (this.run === null) return;
    this.run.isPaused = true;
    this.run.host.pause();
    for (const socket of this.run.sockets) socket.pause();
  }

  resume(): void {
    const { run } = this;
    if (run === null) return;
    run.isPaused = false;
    run.host.resume();
    for (const socket of run.sockets) socket.resume();
  }

  kill(): void {
    this.kills++;
    const { run } = this;
    if (run === null) return;
    this.run = null;
    run.host.stop();
    run.faults.stop();
    run.server.runner.stop();
    if (!run.isOpening) for (const listener of run.listeners) listener.close();
    for (const socket of run.sockets) socket.destroy();
    run.client?.onServerStop('The sentinel has stopped');
  }

  restart(options: RestartOptions = {}): Promise<void> {
    return apiCall(() => {
      if (Object.values(options).some((value) => value !== undefined))
        throw new SextetError('UNSUPPORTED', 'A sentinel restarts only with its own address and profile');
      this.kill();
      return this.start();
    });
  }

  networkChanged(): void {
    this.run?.host.network.refresh();
  }

  makeUnreachable(): void {
    accepted(this.running.faults.perform({ kind: 'unreachable', isOn: true }));
  }

  perform(action: NodeAction): Outcome {
    return this.run?.faults.perform(action) ?? {};
  }

  get faults(): RunFaults {
    return this.run?.faults.inForce ?? NO_RUN_FAULTS;
  }
}

function track(run: Run, listener: Listener): void {
  run.listeners.push(listener.unref());
  listener.on('connection', (socket) => {
    run.sockets.add(socket.unref());
    // Node.js starts reading from the socket later in this tick, so pause it in the next tick.
    if (run.isPaused) process.nextTick(() => run.isPaused && socket.pause());
    socket.once('close', () => run.sockets.delete(socket));
  });
}

function startFailed(text: string): SextetError {
  return new SextetError('START_FAILED', displayText(text).trim());
}
