/**
 * One run of a node's process, from start to exit. This class implements the `Host` interface that the node runs on.
 *
 * When the process exits, its timers, connections and callbacks are discarded. A process can also crash during an I/O
 * step. A `Halt` error then unwinds the stack, so earlier I/O steps keep their effect and later steps fail.
 */
import type {
  ByteLink,
  Files,
  Host,
  LinkEvents,
  LogLevel,
  LogSink,
  StreamAddress,
  Timer,
  WasmModule,
} from '../../base/host.js';
import { Random } from '../random.js';
import type { Node } from '../../node/node.js';
import { DiskFiles } from './disk.js';
import type { Endpoint } from './endpoint.js';
import type { Machine } from './machine.js';
import type { Party } from './network.js';

/** Thrown through the node's code to terminate the simulated process. */
export class Halt extends Error {}

export const START_WALL_MS = 1_700_000_000_000;
const GIGABYTE = 1024 ** 3;
/**
 * The number of clock reads per event that take no virtual time once Lua is loaded. Each further read advances virtual
 * time by 1 ms. A script is interrupted only after enough time has elapsed, so an infinite loop would otherwise hang
 * the simulation.
 */
const FREE_CLOCK_READS = 32;

export class Instance implements Host, Party {
  readonly name: string;
  readonly address: string;
  readonly ends = new Set<Endpoint>();
  readonly files: Files;
  readonly log: LogSink;
  readonly random: () => number;
  readonly startedAt: number;
  node: Node | null = null;
  /** Virtual time that the current event has consumed so far, for example in a slow fsync. */
  aheadMs = 0;
  /** The number of clock reads in the current event. */
  clockReads = 0;
  /** The reason for the exit, set before the stack unwinds. Null while the process is running. */
  haltedBy: string | null = null;
  private hasLua = false;
  private iterationCallbacks: (() => void)[] = [];

  constructor(
    readonly machine: Machine,
    readonly number: number,
  ) {
    const { sim } = machine;
    this.name = machine.name;
    this.address = machine.address;
    this.startedAt = sim.clock.now;
    const random = new Random(sim.seed, 1000 * (machine.index + 1) + number);
    this.random = random.next;
    this.files = new DiskFiles(
      machine.disk,
      (what, path) => this.ioStep(what, path),
      (ms) => this.waitForDisk(ms),
      (ms, run) => void this.after(ms, run),
    );
    this.log = { log: (level: LogLevel, text: string) => sim.onLog(machine, level, text) };
  }

  // ── Host ──────────────────────────────────────────────────────────────────

  luaModule(): WasmModule {
    const { lua } = this.machine.sim;
    if (lua === null) throw new Error('cannot run scripts: Simulation.lua is not set');
    this.hasLua = this.machine.sim.runsScripts;
    return typeof lua === 'function' ? lua() : lua;
  }

  monotonicMs(): number {
    if (this.hasLua && this.machine.isExecuting && ++this.clockReads > FREE_CLOCK_READS) this.aheadMs++;
    return this.machine.sim.clock.now + this.aheadMs - this.startedAt;
  }

  workMs(recentMs?: number): number {
    return recentMs ?? this.monotonicMs();
  }

  wallMs(): number {
    return Math.floor(START_WALL_MS + this.machine.sim.clock.now + this.aheadMs + this.machine.wallErrorMs);
  }

  endOfIteration(run: () => void): void {
    this.iterationCallbacks.push(run);
  }

  after(ms: number, run: () => void): Timer {
    return this.schedule(ms, run, false);
  }

  every(ms: number, run: () => void): Timer {
    return this.schedule(ms, run, true);
  }

  private schedule(ms: number, run: () => void, again: boolean): Timer {
    const { clock } = this.machine.sim;
    let isCancelled = false;
    const fire = (): void => {
      if (isCancelled) return;
      run();
      if (again) clock.after(this.aheadMs + ms, ring);
    };
    const ring = (): void => this.deliver(fire);
    clock.after(this.aheadMs + Math.max(ms, 0.01), ring);
    return { cancel: () => void (isCancelled = true) };
  }

  connect(address: StreamAddress, events: LinkEvents): ByteLink {
    return this.machine.sim.network.connect(this, address, events);
  }

  readonly process = {
    pid: 4711,
    executable: '/usr/bin/sextet-server',
    configFile: '',
    os: 'Linux 6.1 x86_64',
    archBits: 64,
    get runId(): string {
      return this.id();
    },
    id: (): string => this.runId(),
    rssBytes: () => GIGABYTE / 16,
    totalMemoryBytes: () => 8 * GIGABYTE,
    freeMemoryBytes: () => 4 * GIGABYTE,
    cpu: () => ({ user: 1, system: 1, childrenUser: 0, childrenSystem: 0 }),
  };

  private cachedRunId = '';
  private runId(): string {
    while (this.cachedRunId.length < 40) this.cachedRunId += Math.floor(this.random() * 16).toString(16);
    return this.cachedRunId;
  }

  // ── Party ─────────────────────────────────────────────────────────────────

  deliver(run: () => void): void {
    this.machine.deliver(this, run);
  }

  // ── lifecycle ─────────────────────────────────────────────────────────────

  /** Runs the callbacks registered with `endOfIteration`. */
  finishIteration(): void {
    while (this.iterationCallbacks.length > 0) for (const run of this.iterationCallbacks.splice(0)) run();
  }

  /**
   * Adds the duration of an fsync to the time that the current event has consumed. A slow-disk fault can end between
   * two fsyncs of one event, in which case the later ones take no time.
   */
  private waitForDisk(ms: number): void {
    const { disk, sim } = this.machine;
    if (sim.clock.now + this.aheadMs < disk.slowUntil) this.aheadMs += ms;
  }

  private ioStep(what: string, path: string): void {
    const { disk } = this.machine;
    disk.steps++;
    if (this.haltedBy !== null) throw new Halt(this.haltedBy);
    if (disk.crashIn === null || --disk.crashIn > 0) return;
    disk.crashIn = null;
    this.halt(`crashed when about to ${what} ${path}`);
  }

  /** Terminates the process immediately. */
  halt(reason: string): never {
    this.haltedBy ??= reason;
    throw new Halt(reason);
  }

  /**
   * Closes all connections. If `isAnnounced` is true, the peers receive a FIN, as they do when a process exits.
   * Otherwise they are not notified, as in a power failure.
   */
  dropEnds(isAnnounced: boolean): void {
    for (const end of [...this.ends]) {
      if (isAnnounced) end.closeOnExit();
      else end.discard();
    }
  }
}
