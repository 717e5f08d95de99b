/**
 * Connects the dispatcher to the slow log, the latency monitor and MONITOR.
 *
 *   dispatcher ── took ──▶ slow log, latency monitor        settings: slowlog-*, latency-monitor-threshold
 *              └─ ran ───▶ monitors ──▶ reply queue
 *
 * Each command is timed individually (`timeEach`) only if the latency monitor is on or the slow log threshold is low.
 * Otherwise fast commands share one clock reading, since they stay far below the default slow log threshold.
 */
import type { LatencyApi, LatencyEvent } from '../../commands/server/latency.js';
import type { Stopwatch } from '../../keyspace/engine.js';
import type { Histogram } from '../../commands/statistics/histogram.js';
import type { Command } from '../../commands/table.js';
import type { Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { diagnose } from './latency-doctor.js';
import { drawLatency } from './latency-graph.js';
import { LatencyMonitor } from './latency-monitor.js';
import { Monitors } from './monitors.js';
import { SlowLog } from './slowlog.js';

/** At or below this slow log threshold, in µs, fast commands must be timed individually too. */
const PRECISE_TIMING_MICROS = 1000;

export class Diagnosis {
  readonly slowlog: SlowLog;
  readonly events: LatencyMonitor;
  readonly monitors: Monitors;
  readonly latency: LatencyApi;
  private readonly stopwatch: Stopwatch;

  constructor(private readonly node: Node) {
    const { clock, config, checks, host, out, replyQueue } = node;
    const isSecret = (directive: string): boolean => config.isSecret(directive);
    this.slowlog = new SlowLog(isSecret, () => host.wallMs());
    this.events = new LatencyMonitor(() => host.wallMs());
    this.stopwatch = this.events.stopwatch(() => host.monotonicMs());
    this.monitors = new Monitors(
      out,
      replyQueue,
      isSecret,
      () => clock.wallMicros(),
      (some) => checks.set('monitored', some),
      (client) => node.drop(client),
    );
    this.latency = this.latencyApi();
    this.applyConfig();
    config.onChange(() => this.applyConfig());
  }

  private latencyApi(): LatencyApi {
    const { events, slowlog } = this;
    return {
      find: (name: string) => events.find(name),
      all: () => events.all(),
      reset: (name: string) => events.forget(name),
      graph: (event: LatencyEvent) => drawLatency(event, events.nowSeconds()),
      diagnosis: () =>
        diagnose(events.all(), {
          thresholdMs: events.thresholdMs,
          nowSeconds: events.nowSeconds(),
          slowerThan: slowlog.slowerThan,
        }),
      histogramOf: (command: Command): Histogram | null => this.node.dispatcher.stats.histogramOf(command.id),
    };
  }

  private applyConfig(): void {
    const { config, engine, checks, memory } = this.node;
    const slowerThan = config.slowlogLogSlowerThan;
    this.slowlog.slowerThan = slowerThan;
    this.slowlog.limitTo(config.slowlogMaxLen);
    this.events.thresholdMs = config.latencyMonitorThreshold;
    memory.onCycle = this.events.isOn ? this.recordCycle : null;
    engine.stopwatch = this.events.isOn ? this.stopwatch : null;
    checks.set('timeEach', this.events.isOn || (slowerThan >= 0 && slowerThan <= PRECISE_TIMING_MICROS));
  }

  private readonly recordCycle = (event: string, ms: number): void => this.events.addSample(event, ms);

  /**
   * Records an individually timed command. If the command blocked, it is considered for the slow log only when it is
   * unblocked.
   */
  recordCommand(request: Request, id: number, client: Client, micros: number): void {
    const command = this.node.table.commands[id];
    if (command === undefined) return;
    const wholeMicros = Math.round(micros);
    if (!client.waiting) this.slowlog.recordCommand(command, request, client, wholeMicros);
    this.events.recordCommand(command, wholeMicros);
  }

  /** Records a command that paused all other clients while it ran. The whole pause counts as its execution time. */
  onSuspendedCommand(request: Request, client: Client, micros: number): void {
    const command = this.node.table.commands[request.command];
    if (command === undefined) return;
    this.slowlog.recordCommand(command, request, client, Math.round(micros));
    this.events.recordCommand(command, Math.round(micros));
  }

  /** Records the time spent serving a command that was blocked. */
  onUnblocked(request: Request, client: Client, micros: number): void {
    const command = this.node.table.commands[request.command];
    if (command !== undefined) this.slowlog.recordCommand(command, request, client, Math.round(micros));
    this.events.addSample('command-unblocking', micros / 1000);
  }

  /** Feeds an executed command to the MONITOR clients. */
  feedMonitors(request: Request, client: Client): void {
    const command = this.node.table.commands[request.command];
    if (command !== undefined) this.monitors.feed(command, request, client);
  }
}
