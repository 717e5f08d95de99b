/**
 * Connects the dispatcher to the slow log, the latency monitor, HOTKEYS and MONITOR.
 *
 *   dispatcher ── took ──▶ slow log, latency monitor        settings: slowlog-*, latency-monitor-threshold
 *              └─ ran ───▶ monitors ──▶ reply queue
 *
 * Each command is timed individually (`timeEach`) only for HOTKEYS, the latency monitor or a low slow log threshold.
 * Otherwise fast commands share one clock reading, since they stay far below the default slow log threshold.
 */
import { decimalLength } from '../../base/bytes.js';
import { QUICK_BYTES } from '../../commands/dispatch.js';
import type { HotKeyOptions, HotKeysApi } from '../../commands/server/hotkeys.js';
import type { LatencyApi, LatencyEvent } from '../../commands/server/latency.js';
import type { Stopwatch } from '../../keyspace/engine.js';
import type { Histogram } from '../../commands/statistics/histogram.js';
import type { Command } from '../../commands/table.js';
import type { Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { HotKeys } from './hot-keys.js';
import { diagnose } from './latency-doctor.js';
import { drawLatency } from './latency-graph.js';
import { LatencyMonitor } from './latency-monitor.js';
import { Monitors } from './monitors.js';
import { SlowLog } from './slowlog.js';

/** At or below this slow log threshold, in µs, fast commands must be timed individually too. */
const PRECISE_TIMING_MICROS = 1000;

export class Diagnosis implements HotKeysApi {
  hotKeys: HotKeys | null = null;
  readonly slowlog: SlowLog;
  /** The other two logs of COMMANDLOG. */
  readonly largeRequests: SlowLog;
  readonly largeReplies: SlowLog;
  /** By command ID: the number of slow log entries, and the total and the longest duration in microseconds. */
  readonly slowStats = new Map<number, { count: number; sum: number; max: number }>();
  readonly events: LatencyMonitor;
  readonly monitors: Monitors;
  readonly latency: LatencyApi;
  private readonly stopwatch: Stopwatch;

  constructor(private readonly node: Node) {
    const { clock, config, checks, host, out, replyQueue } = node;
    const isSecret = (directive: string): boolean => config.isSecret(directive);
    this.slowlog = new SlowLog(isSecret, () => host.wallMs());
    this.largeRequests = new SlowLog(isSecret, () => host.wallMs());
    this.largeReplies = new SlowLog(isSecret, () => host.wallMs());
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
    this.slowlog.maxArguments = config.slowlogEntryMaxArgc;
    this.slowlog.maxBytes = config.slowlogEntryMaxStringLen;
    const isPrecise = slowerThan >= 0 && slowerThan <= PRECISE_TIMING_MICROS;
    checks.set(
      'timeEach',
      this.configureSizeLogs() || this.events.isOn || isPrecise || this.hotKeys?.isActive === true,
    );
  }

  trackHotKeys(options: HotKeyOptions): void {
    this.hotKeys = new HotKeys(options, this.node.host, () => this.applyConfig());
    this.applyConfig();
  }

  /** Returns true if a threshold is so low that the dispatcher must also report quick commands. */
  private configureSizeLogs(): boolean {
    const { config, profile } = this.node;
    if (!profile.commandLog) return false;
    this.largeRequests.slowerThan = config.commandlogRequestLargerThan;
    this.largeRequests.limitTo(config.commandlogLargeRequestMaxLen);
    this.largeReplies.slowerThan = config.commandlogReplyLargerThan;
    this.largeReplies.limitTo(config.commandlogLargeReplyMaxLen);
    return [this.largeRequests, this.largeReplies].some(
      ({ slowerThan }) => slowerThan >= 0 && slowerThan <= QUICK_BYTES * 2,
    );
  }

  private recordSlow(command: Command, request: Request, client: Client, micros: number): void {
    if (!this.slowlog.recordCommand(command, request, client, micros)) return;
    const { count, sum, max } = this.slowStats.get(command.id) ?? { count: 0, sum: 0, max: 0 };
    this.slowStats.set(command.id, { count: count + 1, sum: sum + micros, max: Math.max(max, micros) });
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
    if (!client.waiting) this.recordSlow(command, request, client, wholeMicros);
    if (this.node.profile.commandLog && !client.waiting) {
      this.largeRequests.recordCommand(command, request, client, wireSizeOf(request));
      this.largeReplies.recordCommand(command, request, client, this.node.dispatcher.replyBytes);
    }
    this.events.recordCommand(command, wholeMicros);
    // A script is charged to its declared keys, and a blocked command when it is served.
    if (this.hotKeys?.isActive && !client.isScript && !client.waiting)
      this.hotKeys.record(command, request, micros, wireSizeOf(request) + this.node.dispatcher.replyBytes);
  }

  /** Records a command that paused all other clients while it ran. The whole pause counts as its execution time. */
  onSuspendedCommand(request: Request, client: Client, micros: number): void {
    const command = this.node.table.commands[request.command];
    if (command === undefined) return;
    this.recordSlow(command, request, client, Math.round(micros));
    this.events.recordCommand(command, Math.round(micros));
  }

  /** Records the time spent serving a command that was blocked. */
  onUnblocked(request: Request, client: Client, micros: number, replyBytes: number): void {
    const command = this.node.table.commands[request.command];
    if (command === undefined) return;
    this.recordSlow(command, request, client, Math.round(micros));
    if (this.hotKeys?.isActive) this.hotKeys.record(command, request, micros, wireSizeOf(request) + replyBytes);
    this.events.addSample('command-unblocking', micros / 1000);
  }

  /** Feeds an executed command to the MONITOR clients. */
  feedMonitors(request: Request, client: Client): void {
    const command = this.node.table.commands[request.command];
    if (command !== undefined) this.monitors.feed(command, request, client);
  }
}

/** Returns the size of a request in RESP. */
function wireSizeOf({ argc, len }: Request): number {
  let bytes = 3 + decimalLength(argc);
  for (let i = 0; i < argc; i++) bytes += 5 + decimalLength(len[i]!) + len[i]!;
  return bytes;
}
