/**
 * A simulated machine: a disk, a wall-clock offset and at most one running node process.
 *
 *   event ──deliver──▶ paused or blocked on the disk? ──yes──▶ queued until the process resumes
 *                           │ no
 *                           ▼
 *                        run it, end the event-loop iteration, notify the watchers
 *
 * `kill` keeps the page cache and `losePower` does not. During a pause (SIGSTOP), the kernel still accepts connections.
 */
import { Random } from '../random.js';
import { LOG_SUFFIXES, statesInLogs } from '../../node/cluster/state-record.js';
import { parseCommandLine } from '../../node/config/command-line.js';
import { inMemoryEnv } from '../../node/config/env.js';
import { Node } from '../../node/node.js';
import { Disk } from './disk.js';
import { type AnyServer, ServerConnection } from './server-connection.js';
import type { Endpoint } from './endpoint.js';
import type { Acceptor, Site } from './network.js';
import { Halt, Instance } from './instance.js';
import type { Simulation } from './simulation.js';

const CONFIG_PATH = '/redis.conf';
const NODES_FILE = 'nodes.conf';
/** Far more than fit into the few node timeouts that an invariant looks back. */
const KEPT_BLOCKS = 4096;

/** A client connection on the machine itself. */
export type LocalConsole = Pick<ServerConnection, 'send' | 'takeReplies'> & { readonly isOpen?: boolean };

/** A machine whose node is up. The type holds only until the next event, which may end the process. */
export type RunningMachine = Machine & { readonly node: Node };

export class Machine implements Site {
  readonly name: string;
  readonly disk: Disk;
  instance: Instance | null = null;
  isPowered = true;
  /** True if the next crash is also a power failure. */
  crashTakesPower = false;
  /** The offset of this machine's wall clock from the simulation's time. */
  wallErrorMs: number;
  instanceCount = 0;
  /** The name of the cluster that the machine belongs to. Only scenarios with several clusters change this name. */
  cluster = 'ours';
  private busyUntil = 0;
  /** The latest pauses, fsyncs and scripts that have held up the process, oldest first. */
  private readonly blocks: { endsAt: number; ms: number }[] = [];
  isExecuting = false;
  private readonly queued: (() => void)[] = [];
  /**
   * The time of the next attempt to run the queued events. The attempt is moved to an earlier time if a pause ends
   * early.
   */
  private wakeAt = Number.POSITIVE_INFINITY;
  /** The time at which the most recent pause or blocking call ends. */
  private stalledUntil = Number.NEGATIVE_INFINITY;

  constructor(
    readonly sim: Simulation,
    readonly index: number,
    public port: number,
    private readonly conf: readonly string[],
    /** The machine's IP address, which may previously have belonged to another machine. */
    public address: string,
  ) {
    this.name = String(port);
    const random = new Random(sim.seed, 500 + index);
    this.disk = new Disk(random);
    this.wallErrorMs = Math.floor(random.between(-100, 100));
  }

  get node(): Node | null {
    return this.instance?.node ?? null;
  }

  get isRunning(): boolean {
    return this.instance !== null && this.instance.haltedBy === null;
  }

  get isPaused(): boolean {
    return this.sim.clock.now < this.busyUntil;
  }

  // ── lifecycle ─────────────────────────────────────────────────────────────

  boot(): void {
    if (this.instance !== null) throw new Error(`${this.name} is already running`);
    this.isPowered = true;
    const instance = new Instance(this, ++this.instanceCount);
    this.instance = instance;
    this.deliver(instance, () => this.start(instance));
  }

  /** Assigns a new address and port to a machine that is down. The machine keeps its name and its disk. */
  moveTo({ address, port }: Pick<Machine, 'address' | 'port'>): void {
    if (this.instance !== null) throw new Error(`${this.name} cannot change its address while it is running`);
    this.sim.network.removeSite(this.address, this);
    this.address = address;
    this.port = port;
    this.sim.network.addSite(address, this);
  }

  protected start(instance: Instance): void {
    const conf = [`port ${this.port}`, 'cluster-enabled yes', 'protected-mode no', 'save ""', ...this.conf];
    const file = Buffer.from(conf.join('\n'));
    const line = parseCommandLine(
      [CONFIG_PATH],
      inMemoryEnv((path) => (path === CONFIG_PATH ? file : null), this.sim.modules),
    );
    if (!line.ok || !line.run) throw new Error(`invalid configuration: ${line.ok ? line.print : line.stderr}`);
    const node = new Node(instance, line.config);
    instance.node = node;
    node.fatal = (reason) => instance.halt(reason);
    node.machine = {
      block: (ms) => void (instance.aheadMs += ms),
      cleanUp: () => {},
      crash: (what) => instance.halt(what),
      exit: (code) => instance.halt(`exit ${code}`),
    };
    ServerConnection.watchCommands(this, node);
    const refusal = node.join();
    if (refusal?.at(-1)?.endsWith('No space left on device')) return instance.halt('nodes.conf cannot be written');
    if (refusal !== null) throw new Error(`startup failed: ${refusal.join(' ')}`);
    this.sim.onBoot(this, node);
    node.start();
  }

  /** Simulates kill -9 or a crash. The page cache survives, and the kernel closes the connections. */
  kill(reason: string): void {
    const { instance } = this;
    if (instance === null) return;
    this.end(instance, reason);
    instance.dropEnds(true);
  }

  /** Simulates a power failure. Peers are not notified, and unsynced data may be lost. */
  losePower(): void {
    const { instance } = this;
    this.isPowered = false;
    this.losePageCache();
    if (instance === null) return;
    this.end(instance, 'power failure');
    instance.dropEnds(false);
  }

  /** On a full disk, nodes.conf is overwritten without its log, as in Redis. An operator restores a torn one. */
  private losePageCache(): void {
    const { disk } = this;
    const [saved, written] = [disk.durable(NODES_FILE), disk.inode(NODES_FILE)?.bytes];
    const logs = LOG_SUFFIXES.map((suffix) => disk.durable(NODES_FILE + suffix));
    disk.losePower();
    const left = disk.durable(NODES_FILE);
    if (saved === null || left === null || left === saved || left === written || !disk.lacksSpace) return;
    if (statesInLogs(left, logs)?.length) return;
    this.sim.allowances.use('torn-on-full-disk', this);
    disk.replace(NODES_FILE, saved);
    disk.sync(NODES_FILE);
  }

  /** A crash during that overwrite also tears the file in the page cache, with or without a power failure. */
  private restoreInterruptedOverwrite(): void {
    const { disk } = this;
    const file = disk.inode(NODES_FILE);
    if (!file?.beforeTear) return;
    const before = file.beforeTear;
    file.beforeTear = null;
    const logs = LOG_SUFFIXES.map((suffix) => disk.inode(NODES_FILE + suffix)?.bytes ?? null);
    if (!disk.lacksSpace || statesInLogs(file.bytes, logs)?.length) return;
    this.sim.allowances.use('torn-on-full-disk', this);
    file.bytes = before;
  }

  private crash(reason: string): void {
    this.restoreInterruptedOverwrite();
    if (!this.crashTakesPower) return this.kill(reason);
    this.crashTakesPower = false;
    this.losePower();
  }

  private end(instance: Instance, reason: string): void {
    instance.haltedBy ??= reason;
    this.instance = null;
    this.queued.length = 0;
    this.busyUntil = 0;
    this.sim.onDeath(this, instance, reason);
  }

  // ── time ──────────────────────────────────────────────────────────────────

  /** Suspends the process for `ms` without losing any state, like SIGSTOP. */
  pause(ms: number): void {
    this.block(ms);
    this.setWake();
  }

  resume(): void {
    this.busyUntil = this.stalledUntil = this.sim.clock.now;
    this.setWake();
  }

  private block(ms: number): void {
    this.busyUntil = Math.max(this.busyUntil, this.sim.clock.now + ms);
    this.stalledUntil = this.busyUntil;
    if (this.blocks.push({ endsAt: this.busyUntil, ms }) > KEPT_BLOCKS) this.blocks.shift();
  }

  /** Runs an event in the process. If the process is paused or is handling another event, the event is queued. */
  deliver(instance: Instance, run: () => void): void {
    if (instance !== this.instance) return;
    if (this.queued.length === 0 && !this.isPaused && !this.isExecuting) return this.execute(instance, run);
    this.queued.push(run);
    this.setWake();
  }

  /** True if the process was paused or blocked within the last `ms` milliseconds. */
  hasStalledWithin(ms: number): boolean {
    return this.sim.clock.now - this.stalledUntil <= ms;
  }

  /** The lengths of the times for which the process was paused or blocked within the last `ms` milliseconds. */
  blocksWithin(ms: number): number[] {
    return this.blocks.filter(({ endsAt }) => this.sim.clock.now - endsAt <= ms).map((block) => block.ms);
  }

  private setWake(): void {
    const at = this.busyUntil;
    if (this.wakeAt <= at) return;
    this.wakeAt = at;
    this.sim.clock.at(at, () => {
      if (this.wakeAt !== at) return;
      this.wakeAt = Number.POSITIVE_INFINITY;
      this.wake();
    });
  }

  private wake(): void {
    while (this.queued.length > 0 && this.instance !== null && !this.isPaused)
      this.execute(this.instance, this.queued.shift() as () => void);
    if (this.queued.length > 0) this.setWake();
  }

  private execute(instance: Instance, run: () => void): void {
    instance.aheadMs = 0;
    instance.clockReads = 0;
    this.isExecuting = true;
    try {
      run();
      instance.finishIteration();
    } catch (error) {
      if (!(error instanceof Halt)) this.sim.onException(this, error);
      instance.haltedBy ??= String(error);
    }
    this.isExecuting = false;
    if (instance.haltedBy !== null) return this.crash(instance.haltedBy);
    if (instance.aheadMs > 0) this.block(instance.aheadMs);
    instance.aheadMs = 0;
    this.sim.onEvent(this, instance);
  }

  // ── Site ──────────────────────────────────────────────────────────────────

  get party(): Instance | null {
    return this.instance;
  }

  acceptorAt(port: number): Acceptor | null {
    const node = this.node;
    if (node === null) return null;
    const { membership } = node;
    if (port === membership?.busPort) return (end) => membership.accept(end);
    return port === node.config.port ? (end: Endpoint) => ServerConnection.accept(end, node) : null;
  }

  /** The server that local connections reach, or null if the process is down. */
  get server(): AnyServer | null {
    return this.node;
  }

  /** Opens a connection that bypasses the network. Returns null if the process does not accept clients. */
  openConsole(): LocalConsole | null {
    return this.server && ServerConnection.console(this.server);
  }

  /** Runs a command locally and synchronously. Returns null if the process is down or paused. */
  command(...args: readonly string[]): Buffer | null {
    return this.commands(args);
  }

  /** Runs several commands on one local connection and returns the last reply. */
  commands(...requests: readonly (readonly string[])[]): Buffer | null {
    return this.isPaused ? null : this.submit(...requests);
  }

  /**
   * Like `commands`, for those that must not be lost. A process that is paused, or blocked by an fsync or a fork, runs
   * them when it continues. The result is then null.
   */
  submit(...requests: readonly (readonly string[])[]): Buffer | null {
    const { instance, server } = this;
    if (instance === null || server === null) return null;
    let reply: Buffer | null = null;
    this.deliver(instance, () => {
      const operator = ServerConnection.console(server);
      for (const args of requests) {
        operator.send(args);
        instance.finishIteration();
        reply = operator.takeReplies();
      }
      operator.disconnect();
    });
    return reply;
  }
}
