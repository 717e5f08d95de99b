/**
 * One run of `sextet copy` on a simulated machine. It is the real code, with this object as its host and its store.
 *
 * The tool uses promises, which the virtual clock cannot see. `Driver.pass` therefore stops the clock after every event
 * that has reached the tool, until all its promises have run. They run in a fixed order, so a seed is reproducible.
 */
import { type Files, replaceFile, type Timer } from '../../base/host.js';
import type { Address } from '../../parsers/address.js';
import { realImmediate } from '../../server/real-timers.js';
import type { Random } from '../../sim/random.js';
import { type Disk, DiskFiles } from '../../sim/simulation/disk.js';
import type { Endpoint } from '../../sim/simulation/endpoint.js';
import { START_WALL_MS } from '../../sim/simulation/instance.js';
import type { Party } from '../../sim/simulation/network.js';
import type { Simulation } from '../../sim/simulation/simulation.js';
import {
  type ClientHost,
  type ServerAddress,
  sleep,
  type Transport,
  type TransportEvents,
} from '../../client/client-host.js';
import { UserError } from '../../system/user-error.js';
import type { FollowStore } from '../follow-store.js';

export const TOOL = 'copy';
const SAVE_MS = 2;

export class Driver {
  hasToolRun = false;

  constructor(readonly sim: Simulation) {}

  async pass(ms: number): Promise<void> {
    const { sim } = this;
    const end = sim.clock.now + ms;
    do {
      this.hasToolRun = false;
      await new Promise<void>((resolve) => realImmediate(resolve));
      sim.clock.runUntil(end, () => this.hasToolRun || sim.violation !== null);
    } while (this.hasToolRun && sim.violation === null);
  }

  /** Returns false if the condition does not hold within the limit. */
  async passUntil(condition: () => boolean, limitMs: number, stepMs = 200): Promise<boolean> {
    const end = this.sim.clock.now + limitMs;
    while (!condition()) {
      if (this.sim.clock.now >= end || this.sim.violation !== null) return false;
      await this.pass(stepMs);
    }
    return true;
  }
}

export class ToolProcess implements ClientHost, Party, FollowStore {
  readonly name = TOOL;
  readonly address = '10.9.0.1';
  readonly aheadMs = 0;
  readonly ends = new Set<Endpoint>();
  readonly path = 'state.json';
  readonly ledgerDirectory = 'state.json.keys';
  readonly files: Files;
  readonly random: () => number;
  /** Sees every request of the tool. */
  onWrite: (to: Address, bytes: Uint8Array) => void = () => {};
  /** May change whole lines of the replies in place, as a proxy would. It does not see a replication stream. */
  onLines: ((from: Address, lines: Buffer) => void) | null = null;
  private isKilled = false;
  /** The events that wait while the process is suspended, or null while it runs. */
  private queued: (() => void)[] | null = null;

  constructor(
    private readonly driver: Driver,
    disk: Disk,
    random: Random,
  ) {
    this.random = random.next;
    const later = (ms: number, run: () => void): void => void this.after(ms, run);
    const atOnce = (): void => {};
    this.files = new DiskFiles(disk, atOnce, atOnce, later);
  }

  monotonicMs(): number {
    return this.driver.sim.clock.now;
  }

  wallMs(): number {
    return Math.floor(START_WALL_MS + this.driver.sim.clock.now);
  }

  after(ms: number, run: () => void): Timer {
    let isCancelled = false;
    this.driver.sim.clock.after(ms, () => isCancelled || this.deliver(() => isCancelled || run()));
    return { cancel: () => void (isCancelled = true) };
  }

  dial(to: ServerAddress, _tls: unknown, { onUp, onBytes, onDown }: TransportEvents): Transport {
    let [partialLine, isStream] = [Buffer.alloc(0), false];
    const link = this.driver.sim.network.connect(this, to as Address, {
      onUp: () => onUp(null),
      onBytes: (bytes) => {
        if (this.onLines === null || isStream) return onBytes(Buffer.from(bytes));
        const all = Buffer.concat([partialLine, bytes]);
        const lines = all.subarray(0, all.lastIndexOf('\n') + 1);
        partialLine = all.subarray(lines.length);
        this.onLines(to as Address, lines);
        if (lines.length > 0) onBytes(lines);
      },
      onDown: (reason) => onDown(reason === '' ? null : new Error(reason)),
    });
    return {
      write: (bytes, onWritten) => {
        this.onWrite(to as Address, bytes);
        isStream ||= this.onLines !== null && Buffer.from(bytes).includes('\r\nPSYNC\r\n');
        link.write(bytes);
        onWritten?.();
      },
      pauseReading: () => link.pauseReading(),
      resumeReading: () => link.resumeReading(),
      close: () => link.close(),
      unref: () => {},
    };
  }

  deliver(run: () => void): void {
    if (this.isKilled) return;
    if (this.queued !== null) return void this.queued.push(run);
    this.driver.hasToolRun = true;
    run();
  }

  load(): string | null {
    const bytes = this.files.read(this.path);
    return bytes && Buffer.from(bytes).toString();
  }

  async save(text: string): Promise<void> {
    await sleep(this, SAVE_MS);
    const failure = replaceFile(this.files, this.path, `${this.path}.tmp`, Buffer.from(text));
    if (failure !== null) throw new UserError(failure);
  }

  /** Like SIGSTOP, followed by SIGCONT. */
  suspend(ms: number): void {
    if (this.queued !== null) return;
    const queued: (() => void)[] = [];
    this.queued = queued;
    this.driver.sim.clock.after(ms, () => {
      this.queued = null;
      for (const run of queued) this.deliver(run);
    });
  }

  /** The tool's promises stay pending, because no further event reaches it. */
  kill(): void {
    this.isKilled = true;
    for (const end of [...this.ends]) end.closeOnExit();
  }
}
