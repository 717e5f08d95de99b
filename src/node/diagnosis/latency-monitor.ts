/**
 * The latency monitor records events whose duration reaches `latency-monitor-threshold`. For each event, it keeps the
 * worst sample per second, up to 160 samples.
 *
 *   command, fast-command       executing a command
 *   active-defrag-cycle         one slice of compaction
 *   expire-cycle                one round of active expiry
 *   eviction-cycle              one round of eviction
 *   expire-del, eviction-del    freeing one key
 *   aof-…                       AOF file operations
 *
 * Redis has additional events, such as `fork`, for operations that do not delay clients in sextet.
 */
import { FLAG } from '../../commands/row.js';
import type { LatencyEvent, LatencySample } from '../../commands/server/latency.js';
import type { Command } from '../../commands/table.js';
import type { Stopwatch } from '../../keyspace/engine.js';

/** Number of samples kept per event. */
const SAMPLES = 160;

class Series implements LatencyEvent {
  worstMs = 0;
  /** Ordered from oldest to newest. */
  readonly samples: LatencySample[] = [];

  totalMs = 0;
  count = 0;

  constructor(readonly name: string) {}

  add(at: number, ms: number): void {
    this.worstMs = Math.max(this.worstMs, ms);
    this.totalMs += ms;
    this.count++;
    const last = this.samples.at(-1);
    if (last?.at === at) {
      if (ms > last.ms) this.samples[this.samples.length - 1] = { at, ms };
      return;
    }
    this.samples.push({ at, ms });
    if (this.samples.length > SAMPLES) this.samples.shift();
  }
}

export class LatencyMonitor {
  /** The value of `latency-monitor-threshold`, in ms. 0 disables the monitor. */
  thresholdMs = 0;
  private readonly series = new Map<string, Series>();

  constructor(private readonly wallMs: () => number) {}

  /** Records the execution time of a command. */
  recordCommand(command: Command, micros: number): void {
    if (this.thresholdMs > 0)
      this.addSample((command.flags & FLAG.FAST) !== 0 ? 'fast-command' : 'command', micros / 1000);
  }

  /** Adds a sample if `ms`, rounded down, reaches the threshold. */
  addSample(name: string, ms: number): void {
    const wholeMs = Math.floor(ms);
    if (this.thresholdMs === 0 || wholeMs < this.thresholdMs) return;
    let series = this.series.get(name);
    if (series === undefined) this.series.set(name, (series = new Series(name)));
    series.add(this.nowSeconds(), wholeMs);
  }

  /** Creates a stopwatch that measures with the monotonic clock and records its result as a sample. */
  stopwatch(monotonicMs: () => number): Stopwatch {
    let startedAt = 0;
    return {
      start: () => void (startedAt = monotonicMs()),
      stop: (event) => this.addSample(event, monotonicMs() - startedAt),
    };
  }

  get isOn(): boolean {
    return this.thresholdMs > 0;
  }

  nowSeconds(): number {
    return Math.floor(this.wallMs() / 1000);
  }

  /** Looks up an event by its case-sensitive name. */
  find(name: string): LatencyEvent | null {
    return this.series.get(name) ?? null;
  }

  all(): readonly LatencyEvent[] {
    return [...this.series.values()];
  }

  /** Deletes an event by its case-insensitive name. Returns the number of deleted events, 0 or 1. */
  forget(name: string): number {
    return this.series.delete(name.toLowerCase()) ? 1 : 0;
  }
}
