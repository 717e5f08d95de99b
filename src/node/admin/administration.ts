/**
 * Implements `ServerApi`, the node state that the commands in `commands/server/` read and change: INFO, ROLE, TIME,
 * DEBUG, SHUTDOWN and the statistics.
 */
import { REDACTED } from '../../base/text.js';
import type { Session } from '../../commands/handler.js';
import type { CommandLogType } from '../../commands/server/commandlog.js';
import type { DebugApi } from '../../commands/server/debug/switches.js';
import type { Clock, ServerApi } from '../../commands/server/api.js';
import type { ReplicaInfo, PrimaryLinkState, Role } from '../../commands/server/time-role.js';
import type { LatencyApi } from '../../commands/server/latency.js';
import type { SlowLogApi } from '../../commands/server/slowlog.js';
import type { FollowState } from '../../replication/replica.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import type { Libraries } from '../../persistence/functions/libraries.js';
import type { Aof } from '../persistence/aof/aof.js';
import type { Saving } from '../persistence/saving.js';
import { EventLoopStats } from './event-loop.js';
import { infoText } from './info.js';
import { NodeMemory } from './memory-api.js';
import { OomScore } from './oom-score.js';
import { Rate } from './rates.js';
import { Shutdown } from './shutdown.js';

const SECOND_MS = 1000;
/** sextet could turn memory tracking on at any time, but a script that does so would fail on Redis. */
const ONLY_AT_STARTUP = 'memory tracking cannot be enabled at runtime';

/** Maps each replication link state to the name that ROLE reports. */
const LINK_STATES: Readonly<Record<FollowState, PrimaryLinkState>> = {
  none: 'none',
  connect: 'connect',
  connecting: 'connecting',
  ping: 'handshake',
  handshake: 'handshake',
  psync: 'handshake',
  transfer: 'sync',
  connected: 'connected',
};

export class Administration implements ServerApi {
  readonly clock: Clock;
  /** True while Redis would track the memory of each key, for the histograms or for the statistics of slots. */
  tracksKeyMemory: boolean;
  /** Unix time in ms at which the node started. */
  readonly startedAt: number;
  readonly rates = {
    commands: new Rate(),
    input: new Rate(),
    output: new Rate(),
    replicationInput: new Rate(),
    replicationOutput: new Rate(),
  };
  readonly eventLoop: EventLoopStats;
  readonly debug: DebugApi;
  readonly shutdown: Shutdown;
  readonly memory: NodeMemory;
  readonly oomScore: OomScore;
  private errorsBefore = 0;
  /** Monotonic time of the last memory sample. Sampling iterates over all clients, so it runs only once a second. */
  private memorySampledAt = 0;

  constructor(private readonly node: Node) {
    const { host } = node;
    this.clock = node.clock;
    this.startedAt = host.wallMs();
    this.eventLoop = new EventLoopStats(host.process);
    if (node.profile.disablesErrorStats) node.dispatcher.stats.onErrorsDisabled = (codes) => this.logErrorCodes(codes);
    node.config.onAct('key-memory', () => this.updateMemoryTracking());
    this.tracksKeyMemory = node.config.clusterEnabled ? this.wantsKeyMemory() : node.config.keyMemoryHistograms;
    this.debug = this.debugApi();
    this.shutdown = new Shutdown(node);
    this.memory = new NodeMemory(node);
    this.oomScore = new OomScore(node);
  }

  private wantsKeyMemory(): boolean {
    const { config, profile } = this.node;
    return config.keyMemoryHistograms || (profile.slotMemoryStats && config.clusterSlotStatsEnabled.includes('mem'));
  }

  /** Returns an error message if the configuration turns the tracking on. */
  private updateMemoryTracking(): string | null {
    const isWanted = this.wantsKeyMemory();
    if (isWanted && !this.tracksKeyMemory) return ONLY_AT_STARTUP;
    this.tracksKeyMemory = isWanted;
    return null;
  }

  get saving(): Saving {
    return this.node.storage.saving;
  }

  get aof(): Aof {
    return this.node.storage.aof;
  }

  get libraries(): Libraries {
    return this.node.storage.libraries;
  }

  private debugApi(): DebugApi {
    const { node } = this;
    const { expiry } = node.memory;
    return {
      switches: new Map(),
      cronPaused: false,
      ignoresNoScript: false,
      showsExpired: false,
      block: (ms) => node.machine.block(ms),
      crash: (what) => node.machine.crash(what),
      get activeExpire() {
        return expiry.enabled;
      },
      set activeExpire(on: boolean) {
        expiry.enabled = on;
      },
    };
  }

  get slowlog(): SlowLogApi {
    return this.node.diagnosis.slowlog;
  }

  commandLog(type: CommandLogType): SlowLogApi {
    const { slowlog, largeRequests, largeReplies } = this.node.diagnosis;
    return { slow: slowlog, 'large-request': largeRequests, 'large-reply': largeReplies }[type];
  }

  get latency(): LatencyApi {
    return this.node.diagnosis.latency;
  }

  monitor(session: Session): void {
    this.node.diagnosis.monitors.add(session as Client);
  }

  random(): number {
    return this.node.host.random();
  }

  /** Called ten times a second. */
  tick(): void {
    const { dispatcher, host, requestHandler, replyQueue, replication } = this.node;
    const now = host.monotonicMs();
    this.rates.commands.sample(dispatcher.processed, now);
    this.rates.input.sample(requestHandler.receivedBytes + replication.traffic.received, now);
    this.rates.output.sample(replyQueue.sentBytes + replication.traffic.sent, now);
    this.rates.replicationInput.sample(replication.traffic.received, now);
    this.rates.replicationOutput.sample(replication.traffic.sent, now);
    this.eventLoop.sample(now);
    if (now - this.memorySampledAt >= SECOND_MS) {
      this.memorySampledAt = now;
      this.node.memory.usedBytes(); // Called for its side effect of updating peak memory usage.
    }
    this.shutdown.tick();
  }

  info(requested: readonly string[]): string {
    return infoText(this.node, requested);
  }

  /**
   * Total number of error replies. If a script returns the error of a command that it called, the error counts once.
   */
  private get totalErrors(): number {
    const { out } = this.node;
    return out.errorCount - out.repeatedErrors;
  }

  /** Number of error replies since the last CONFIG RESETSTAT. */
  get errorReplies(): number {
    return this.totalErrors - this.errorsBefore;
  }

  private logErrorCodes(codes: readonly string[]): void {
    const { node } = this;
    node.log('warning', 'Errorstats stopped adding new errors: there are too many codes. CONFIG RESETSTAT resumes it.');
    node.log('warning', `Current errors code list: ${node.config.hideUserDataFromLog ? REDACTED : codes.join(', ')}`);
  }

  /** Implements CONFIG RESETSTAT. */
  resetStatistics(): void {
    const { clientEviction, clients, dispatcher, dumps, engine, requestHandler, memory, replyQueue, replication } =
      this.node;
    for (const part of [
      clientEviction,
      clients,
      dispatcher,
      dumps,
      engine,
      requestHandler,
      memory,
      replyQueue,
      replication,
    ])
      part.resetStatistics();
    this.node.clusterApi?.slotCounters?.reset();
    this.node.compaction.resetStatistics();
    this.node.membership?.resetStatistics();
    this.errorsBefore = this.totalErrors;
    this.node.diagnosis.slowStats.clear();
    this.node.access.denialCounts.clear();
    this.node.scripting.evictedCount = 0;
    this.node.compatibility.incompatibleCount = 0;
    Object.assign(this.node.clientLimits.disconnections, { query: 0, output: 0 });
    for (const rate of Object.values(this.rates)) rate.reset();
    this.eventLoop.reset();
  }

  role(): Role {
    const { replication, membership } = this.node;
    const { primary, history, replicas, primaryLink } = replication;
    if (primary !== null) {
      const offset = primaryLink.stream === null ? -1 : history.offset;
      return { is: 'replica', ...primary, feed: LINK_STATES[primaryLink.follower.state], offset };
    }
    if (membership?.cluster.role === 'replica') {
      // The primary's address is unknown until the handshake with it completes.
      const address = membership.cluster.node(membership.cluster.shardPrimaryId)?.address;
      return { is: 'replica', host: address?.ip ?? '', port: address?.port ?? 0, feed: 'connect', offset: -1 };
    }
    const online: ReplicaInfo[] = [];
    for (const client of replicas.clients)
      if (
        client.replicaState !== null &&
        (client.replicaState.stage === 'online' || client.replicaState.stage === 'sent')
      )
        online.push({
          host: replicas.hostOf(client),
          port: client.replicaState.listeningPort,
          offset: client.replicaState.ackedOffset,
        });
    return { is: 'primary', offset: history.offset, replicas: online };
  }
}
