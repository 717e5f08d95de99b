/**
 * The base class of embedded servers. Each start or restart creates a new `Instance`, which uses the same port and
 * files as the previous one.
 *
 * The subclasses are in `in-process/` and `subprocess/`.
 */
import type { InspectOptions } from 'node:util';
import { isPortInUse } from '../deploy/ports.js';
import { percentEncoded } from '../base/raw-text.js';
import { type NodeAction, NO_RUN_FAULTS, type Outcome, type RunFaults } from '../faults/actions.js';
import type { Timer } from '../base/host.js';
import { KEY_TYPE_NAMES } from '../keyspace/types/modules/module-type.js';
import type { Reply as RawReply } from '../resp/reply-reader.js';
import { realTimeout } from '../server/real-timers.js';
import { createRestEndpoint, type RestEndpoint, restLines } from '../deploy/rest-endpoint.js';
import { pause } from '../system/wait.js';
import { apiCall, keepAlive } from './calls.js';
import { acquireCertificates, type Certificates } from './certificates.js';
import { type ApiConnection, checkCommand, executeAll } from './connection.js';
import type { CommandArg, CommandArgs, CommandRunner } from './connection.js';
import { commandsFor } from './data.js';
import { bufferReply, decodeReply } from './decode-reply.js';
import { SextetError } from './error.js';
import { INSPECT, summary, withHiddenTokens } from './inspect.js';
import { rdbFileName, readInputFile } from './input-files.js';
import { flushLoopback } from './loopback.js';
import { accepted, type TestMember, TestNetwork } from './network.js';
import { addressLines, isSameSetup, type Setup, setupFor, withLike } from './restart.js';
import { checkDisturbance, checkRestartOptions, configLines, hostOf, listenerLines, restOptionsOf } from './options.js';
import { freePorts, HOST, requireUnshared } from './ports.js';
import type {
  BufferReply,
  ClusterNode,
  Data,
  Disturbance,
  HealScope,
  KeyType,
  Latency,
  Reply,
  RestartOptions,
  Server,
  ServerOptions,
  Snapshot,
} from './public.js';
import { type Relayed, Relays } from './relay/relays.js';
import { captureState, type KeyRecorder, type RestoreScope, restoreState, type ServerState } from './server-state.js';
import { Snapshots } from './snapshots.js';
import { checkArgument, DURATION } from './validate.js';
import { defaultDirectives, type Kind } from '../deploy/defaults.js';
import { linesOf } from '../deploy/redis-conf.js';

export { keepAlive } from './calls.js';
export type { CommandArg } from './connection.js';

/** One run of a server, from start to exit. `execute` uses the built-in connection, which `command` shares. */
export interface Instance extends CommandRunner {
  readonly isPaused: boolean;
  readonly isUnreachable: boolean;
  readonly faults: RunFaults;
  /** Resolves when the dataset has been loaded. */
  readonly loaded: Promise<void>;
  /** The sources of the cached scripts, or null if they cannot be read. */
  readonly scripts: readonly Buffer[] | null;
  /** Only an in-process server can record its changes. */
  readonly recorder?: KeyRecorder;
  /** Called when the instance has stopped, for any reason. */
  onStop: () => void;
  /** Closes the built-in connection. The next `execute` opens a new one. */
  disconnect(): void;
  /** Opens a connection that no command of the test has blocked or changed. */
  connectAsAdmin(): Promise<ApiConnection>;
  /** Sends MONITOR and passes each line of its output to `onLine`. Resolves once monitoring is active. */
  monitor(onLine: (line: string) => void): Promise<unknown>;
  /** Returns when the action has taken effect. */
  perform(action: NodeAction): Outcome;
  /** Ends a CLIENT PAUSE without sending a command, where that is possible. */
  unpauseClients(): void;
  pause(): void;
  resume(): void;
  /** Stops the instance immediately, without saving. */
  stop(): void;
}

/** The ports that a server announces in place of its own. 0 stands for none. */
export interface Announced {
  readonly clientPorts: readonly number[];
  readonly busPort: number;
}

export interface NodeSnapshot {
  readonly setup: Setup;
  readonly state: ServerState;
  readonly scripts: readonly Buffer[];
  /** The RDB file, which a restart after `kill` would load. */
  readonly rdbFile: Uint8Array | null;
}

/** The part of a clock that a snapshot includes. */
export interface AdvancedTime {
  advancedMs: number;
}

const KEY_TYPES: readonly KeyType[] = KEY_TYPE_NAMES;
const SCAN_COUNT = 10_000;
const MAX_ATTEMPTS = 5;
const RETRY_DELAY_MS = 50;
/** The maximum delay that `setTimeout` accepts. */
const MAX_TIMER_MS = 2 ** 31 - 1;
/** Matches the timestamp, database and client address at the start of a MONITOR line. */
const MONITOR_PREFIX = /^\S+ \[.*?\] /;
/** The functions whose effect outlasts a script. Compiling all scripts again at each restore would be slow. */
const LUA_SETTING = /\b(?:(?:en|de)code_(?:sparse|max|number|keep|invalid|array)|randomseed)/;

export abstract class TestServer<I extends Instance = Instance> implements Server, TestMember {
  /** As under `sextet up`. A cluster or a Sentinel group replaces the name and the network. */
  name = 'node-1';
  network: TestNetwork = new TestNetwork(() => [this]);
  port: number;
  /** 0 without cluster mode. */
  busPort = 0;
  /** The loopback address to which `restart` has moved the server. */
  ip: string | null = null;
  /** Returns the options for another `like`. A cluster or a Sentinel group derives them from its own. */
  optionsLike = (like: string): ServerOptions => withLike(this.options, like);
  tls: { ca: string } | undefined;
  rest: RestEndpoint | undefined;
  abstract readonly log: readonly string[];
  protected abstract readonly clock: AdvancedTime;
  instance: I | null = null;
  certificates: Certificates | null = null;
  /** The kind of deployment that the server belongs to. */
  readonly kind: Kind = 'standalone';
  private hasInputFiles = false;
  /** Set by `close`, so that work which is still in progress does not start the server again. */
  isClosed = false;
  onClose: (() => void) | null = null;
  /** Called after a start and at the end of a pause. Never rejects. */
  onReturn: (() => Promise<void>) | null = null;
  /** Selects the clients that a restore leaves blocked. */
  staysBlocked: ((clientId: number) => boolean) | undefined;
  /** Ends a SEXTET KILL or PAUSE with FOR. Any other change of the server's state cancels it. */
  private recoveryTimer: Timer | null = null;
  readonly relays = new Relays(() => this.checkNotClosed());
  readonly snapshots = new Snapshots<NodeSnapshot & AdvancedTime>();
  /** The `resolve` functions of the commands that wait for a reply on the built-in connection, oldest first. */
  private readonly pending = new Set<(reply: RawReply) => void>();

  constructor(
    private readonly random: () => number,
    public options: ServerOptions,
  ) {
    this.port = options.port ?? 0;
  }

  /** Starts a new instance and resolves once it is listening. Rejects if startup fails. */
  protected abstract startInstance(conf: string): Promise<I>;
  protected abstract advanceClock(ms: number): Promise<void>;
  protected abstract readFile(name: string): Uint8Array | null;
  /** Null removes the file. */
  protected abstract writeFile(name: string, contents: Uint8Array | null): void;
  /** Removes the data files of a stopped server. */
  protected abstract removeFiles(): Promise<void>;

  abstract networkChanged(): void;

  get host(): string {
    return this.ip ?? hostOf(this.options);
  }

  protected get announced(): Announced {
    return { clientPorts: [], busPort: 0 };
  }

  get clientPorts(): number[] {
    return [this.port, ...this.announced.clientPorts].filter(Boolean);
  }

  get busPorts(): number[] {
    return [this.busPort, this.announced.busPort].filter(Boolean);
  }

  /** What `restart` can change, and `restore` must change back. */
  get setup(): Setup {
    const { options, ip, port, busPort } = this;
    return { options, ip, port, busPort };
  }

  set setup(setup: Setup) {
    Object.assign(this, setup);
  }

  get password(): string | undefined {
    return this.options.password;
  }

  get address(): string {
    return `${this.host}:${this.port}`;
  }

  get url(): string {
    const login = this.password === undefined ? '' : `default:${percentEncoded(this.password)}@`;
    return `${this.options.tls ? 'rediss' : 'redis'}://${login}${this.address}`;
  }

  /** Extra redis.conf lines. They come before the user's configuration, so the user can override them. */
  protected get extraConfig(): readonly string[] {
    return this.busPort === 0 ? [] : [`cluster-port ${this.busPort}`];
  }

  get isRunning(): boolean {
    return this.instance !== null;
  }

  get isPaused(): boolean {
    return this.instance?.isPaused === true;
  }

  /** True while the server is running, and neither paused nor unreachable. */
  get isActive(): boolean {
    return this.instance?.isPaused === false && !this.instance.isUnreachable;
  }

  /** Why the server is not active, and the call that changes that. */
  get downState(): readonly [state: string, remedy: string] {
    if (this.instance === null) return ['not running', 'restart()'];
    return this.instance.isPaused ? ['paused', 'resume()'] : ['unreachable', 'heal()'];
  }

  // ── starting and stopping ─────────────────────────────────────────────────

  /**
   * Starts the server, retrying if the port is in use. A port can stay in use briefly after it is closed, because a
   * child process that is being spawned holds copies of this process's sockets.
   */
  async start(): Promise<void> {
    this.checkNotClosed();
    this.cancelRecoveryTimer();
    if (!this.hasInputFiles) this.copyInputFiles();
    this.hasInputFiles = true;
    if (this.options.tls) {
      this.certificates ??= acquireCertificates(this.options.tls, this.host);
      this.tls = { ca: this.certificates.ca };
    }
    const isAnyPort = this.port === 0;
    const newRest = this.rest === undefined ? restOptionsOf(this.options) : null;
    const { fixedPorts } = this;
    if (this.instance === null && fixedPorts.some(Boolean)) await requireUnshared(fixedPorts);
    for (let attempt = 1; this.instance === null; attempt++) {
      if (isAnyPort) [this.port = 0] = await freePorts(1, this.random);
      if (newRest !== null) {
        const restPort = newRest.port || (await freePorts(1, this.random, [this.port]))[0]!;
        this.rest = withHiddenTokens(createRestEndpoint(restPort, newRest));
      }
      try {
        await keepAlive(this.startAndLoad());
      } catch (error) {
        if (attempt === MAX_ATTEMPTS || !isPortInUse(error)) throw error;
        await pause(RETRY_DELAY_MS);
      }
    }
    await this.onReturn?.();
  }

  /** The ports that the server will listen on, if the user has chosen them. */
  protected get fixedPorts(): readonly (number | undefined)[] {
    return [this.options.port && this.port, restOptionsOf(this.options)?.port];
  }

  protected copyInputFiles(): void {
    const { rdb } = this.options;
    if (rdb !== undefined && this.kind !== 'cluster')
      this.writeFile(rdbFileName(this.options), readInputFile(rdb, 'rdb'));
  }

  private async startAndLoad(): Promise<void> {
    this.checkNotClosed();
    const listeners = listenerLines(this.port, this.certificates?.files ?? null);
    if (this.rest !== undefined) listeners.push(...restLines(this.rest), `rest-bind ${HOST}`);
    const lines = [
      ...listeners,
      ...linesOf(defaultDirectives('api', this.kind)),
      ...this.extraConfig,
      ...configLines(this.options),
      ...addressLines(this.ip),
    ];
    const instance = await this.startInstance(lines.join('\n'));
    if (this.isClosed) {
      instance.loaded.catch(() => {}); // the error below says why the load ends
      instance.stop();
    }
    this.checkNotClosed();
    this.instance = instance;
    instance.onStop = () => {
      if (this.instance === instance) this.instance = null; // a newer instance may already be running
    };
    await instance.loaded.catch((error) => {
      instance.onStop();
      throw error;
    });
  }

  private checkNotClosed(): void {
    if (this.isClosed) throw new SextetError('NOT_RUNNING', `The server at ${this.address} was closed`);
  }

  /** Allows a closed server to start again. */
  reopen(): void {
    this.isClosed = false;
  }

  /** Restarts or resumes the server after `ms` of real time. */
  recoverAfter(ms: number, onError: (error: Error) => void): void {
    this.cancelRecoveryTimer();
    this.recoveryTimer = realTimeout(Math.min(ms, MAX_TIMER_MS), () => {
      if (this.isRunning) this.resume();
      else keepAlive(this.start()).catch(onError);
    });
  }

  private cancelRecoveryTimer(): void {
    this.recoveryTimer?.cancel();
    this.recoveryTimer = null;
  }

  kill(): void {
    this.cancelRecoveryTimer();
    this.instance?.stop();
  }

  /** Saves the data first. */
  async stop(): Promise<void> {
    this.resume();
    this.perform({ kind: 'unreachable', isOn: false });
    if (this.instance !== null) await this.withFreeConnection((runner) => runner.execute(['SAVE']));
    this.kill();
  }

  restart(options: RestartOptions = {}): Promise<void> {
    return apiCall(async () => {
      checkRestartOptions(options);
      const former = this.setup;
      const setup = Object.values(options).some((value) => value !== undefined)
        ? await setupFor(this, options, this.random)
        : former;
      this.reopen();
      await this.stop();
      await this.startWith(setup).catch(async (error) => {
        if (setup !== former) await this.startWith(former);
        throw error;
      });
    });
  }

  private async startWith(setup: Setup): Promise<void> {
    const hasMoved = setup.port !== this.port;
    this.setup = setup;
    if (hasMoved) this.network.membersChanged();
    await this.start();
  }

  /** Stops the server and discards its files, so that the next start is like the first. */
  async wipe(): Promise<void> {
    this.releaseConnection();
    this.kill();
    await this.removeFiles();
    this.hasInputFiles = false;
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.onClose?.();
    this.relays.close();
    this.kill();
    this.certificates?.release();
    this.certificates = null;
  }

  [INSPECT](_depth: number, options: InspectOptions): string {
    const { address, isRunning, role, state }: TestServer & Partial<Pick<ClusterNode, 'role' | 'state'>> = this;
    if (this.kind === 'cluster')
      return summary('ClusterNode', { address, role: isRunning ? role : undefined, state }, options);
    return summary('Server', { address, isRunning, isPaused: this.instance?.isPaused || undefined }, options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  // ── commands ──────────────────────────────────────────────────────────────

  protected get running(): I {
    if (this.instance === null)
      throw new SextetError(
        'NOT_RUNNING',
        `The server at ${this.address} is not running. Call restart() to start it again.`,
      );
    return this.instance;
  }

  command(...args: CommandArgs): Promise<Reply> {
    return apiCall(async () => {
      checkCommand('command', args);
      return decodeReply(await this.execute(args));
    });
  }

  commandBuffer(...args: CommandArgs): Promise<BufferReply> {
    return apiCall(async () => {
      checkCommand('commandBuffer', args);
      return bufferReply(await this.execute(args));
    });
  }

  /** Executes a command on the built-in connection and resolves with the undecoded reply. */
  execute(args: readonly CommandArg[]): Promise<RawReply> {
    // SEXTET RESTORE replaces the built-in connection, so it cannot wait for its reply there.
    if (this.options.control && String(args[0]).toUpperCase() === 'SEXTET')
      return this.withAdminConnection((runner) => runner.execute(args));
    return new Promise((resolve, reject) => {
      const reply = this.running.execute(args).finally(() => this.pending.delete(resolve));
      this.pending.add(resolve);
      reply.then(resolve, reject);
    });
  }

  async withAdminConnection<T>(use: (runner: CommandRunner) => Promise<T>): Promise<T> {
    const connection = await this.running.connectAsAdmin();
    try {
      return await use(connection);
    } finally {
      connection.close();
    }
  }

  /** Uses the built-in connection, unless a command may be blocking it. */
  withFreeConnection<T>(use: (runner: CommandRunner) => Promise<T>): Promise<T> {
    return this.pending.size === 0 ? use(this) : this.withAdminConnection(use);
  }

  /**
   * Replaces the built-in connection. A command that blocks it gets the reply of a timeout, because a test that has
   * ended no longer handles a rejection.
   */
  private releaseConnection(): void {
    const [blocked] = this.pending;
    blocked?.(null);
    this.pending.clear();
    this.instance?.disconnect();
  }

  keys(): Promise<Map<string, KeyType>> {
    return apiCall(async () => {
      const keys = new Map<string, KeyType>();
      for (const type of KEY_TYPES) {
        let cursor = '0';
        do {
          const page = (await this.command('SCAN', cursor, 'COUNT', SCAN_COUNT, 'TYPE', type)) as [string, string[]];
          cursor = page[0];
          for (const key of page[1]) keys.set(key, type);
        } while (cursor !== '0');
      }
      return keys;
    });
  }

  monitor(): Promise<readonly string[]> {
    return apiCall(async () => {
      const lines: string[] = [];
      await this.running.monitor((line) => void lines.push(line.replace(MONITOR_PREFIX, '')));
      return lines;
    });
  }

  fill(data: Data): Promise<void> {
    return apiCall(() => this.write(commandsFor(data)));
  }

  async write(commands: readonly CommandArgs[]): Promise<void> {
    if (commands.length > 0) await this.withFreeConnection((runner) => executeAll(runner, commands));
  }

  clear(): Promise<void> {
    return apiCall(async () => {
      this.clearDisturbances();
      const waiting = [...this.pending];
      await this.write([['FLUSHALL'], ['FUNCTION', 'FLUSH']]);
      if (waiting.some((each) => this.pending.has(each))) this.releaseConnection();
    });
  }

  // ── time and faults ───────────────────────────────────────────────────────

  advance(ms: number): Promise<void> {
    return apiCall(() => {
      checkArgument('The argument of advance()', ms, DURATION);
      return this.advanceClock(ms);
    });
  }

  disturb(command: string, disturbance: Disturbance): void {
    checkDisturbance(command, disturbance);
    accepted(this.running.perform({ kind: 'disturb', command, disturbance }));
  }

  startOutage(): void {
    this.running.perform({ kind: 'outage', isOn: true });
  }

  endOutage(): void {
    this.perform({ kind: 'outage', isOn: false });
  }

  clearDisturbances(): void {
    this.perform({ kind: 'clear' });
  }

  makeUnreachable(): void {
    accepted(this.running.perform({ kind: 'unreachable', isOn: true }));
  }

  slowClients(latency: Latency): void {
    this.network.slowClients([this], latency);
  }

  heal(scope?: HealScope): void {
    this.network.heal(scope);
  }

  perform(action: NodeAction): Outcome {
    const wasUnreachable = this.instance?.isUnreachable;
    const outcome = this.instance?.perform(action) ?? {};
    if (wasUnreachable && this.isActive) void this.onReturn?.();
    return outcome;
  }

  get faults(): RunFaults {
    return this.instance?.faults ?? NO_RUN_FAULTS;
  }

  relay<T>(target: T): Promise<Relayed<T>> {
    return this.relays.open(target);
  }

  dropConnections(): Promise<number> {
    return apiCall(async () => accepted(this.running.perform({ kind: 'drop' })));
  }

  pause(): void {
    if (this.isRunning) this.cancelRecoveryTimer();
    this.instance?.pause();
  }

  resume(): void {
    if (this.isRunning) this.cancelRecoveryTimer();
    const wasPaused = this.instance?.isPaused;
    this.instance?.resume();
    if (wasPaused) void this.onReturn?.();
  }

  // ── snapshots ─────────────────────────────────────────────────────────────

  snapshot(): Promise<Snapshot> {
    return apiCall(async () => {
      this.checkStandalone('snapshot');
      const snapshot = await this.capture();
      return this.snapshots.add({ ...snapshot, advancedMs: this.clock.advancedMs }, snapshot.state.keys.length);
    });
  }

  restore(snapshot?: Snapshot): Promise<void> {
    return apiCall(async () => {
      this.checkStandalone('restore');
      const saved = this.snapshots.stateOf(snapshot);
      this.clock.advancedMs = saved.advancedMs;
      this.reopen();
      if (!isSameSetup(saved.setup, this.setup)) {
        await this.wipe();
        this.setup = saved.setup;
      }
      try {
        await this.revive();
        await this.snapshots.untilAbandonedRunEnds?.();
        await flushLoopback(); // a write that the previous test did not await must not reach the next one
        await this.finish(await this.apply(saved));
      } catch {
        this.checkNotClosed();
        // The test may have made the server unusable, for example with another password or a corrupt AOF.
        await this.wipe();
        await this.start();
        await this.finish(await this.apply(saved));
      }
    });
  }

  private checkStandalone(method: string): void {
    if (this.kind === 'cluster')
      throw new SextetError('UNSUPPORTED', `A cluster node has no ${method}() of its own. Call cluster.${method}().`);
  }

  async capture(): Promise<NodeSnapshot> {
    if (this.running.isPaused || this.running.isUnreachable) {
      const [state, remedy] = this.downState;
      throw new SextetError('UNSUPPORTED', `Cannot take a snapshot while ${this.address} is ${state}. Call ${remedy}.`);
    }
    const limits: CommandArgs[] = [];
    const { recorder } = this.running;
    const state = await this.withAdminConnection((runner) => captureState(runner, limits, recorder)).finally(() =>
      this.finish(limits),
    );
    const rdbFile = this.readFile(rdbFileName(this.options));
    return { setup: this.setup, state, scripts: this.running.scripts ?? [], rdbFile };
  }

  /** Makes the server answer commands again, whatever fault the test has injected. */
  async revive(): Promise<void> {
    if (this.kind === 'standalone') this.heal(); // a cluster or a Sentinel group has healed its network
    this.clearDisturbances();
    this.instance?.unpauseClients();
    this.resume();
    await this.start();
  }

  /** Call this before the restore of any of these servers begins. */
  restoreScope(replicas: readonly TestServer[]): RestoreScope {
    const mustFlush = !replicas.every(({ instance }) => instance?.recorder?.mirrorsPrimary);
    return { mustFlush, replicaCount: replicas.length };
  }

  /** Restores everything but the limits. Pass the result to `finish` once no more data is on its way. */
  async apply({ state, scripts, rdbFile }: NodeSnapshot, scope = this.restoreScope([])): Promise<CommandArgs[]> {
    const limits = await this.withAdminConnection(async (runner) => {
      await runner.execute(['PING']); // lets commands that do not block get their replies
      this.releaseConnection();
      const cached = this.running.scripts;
      const isSame = cached?.length === scripts.length && cached.every((code, i) => scripts[i]?.equals(code));
      if (!isSame || scripts.some((code) => LUA_SETTING.test(code.toString('latin1'))))
        await executeAll(runner, [['SCRIPT', 'FLUSH'], ...scripts.map((code) => ['SCRIPT', 'LOAD', code])]);
      return restoreState(runner, state, scope, this.running.recorder, this.staysBlocked);
    });
    this.writeFile(rdbFileName(this.options), rdbFile);
    return limits;
  }

  async finish(limits: readonly CommandArgs[]): Promise<void> {
    if (limits.length > 0) await this.withAdminConnection((runner) => executeAll(runner, limits));
  }
}
