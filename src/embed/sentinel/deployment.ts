/** A primary, its replicas and their sentinels inside the test process, on one virtual clock. */
import type { InspectOptions } from 'node:util';
import { randomBytes } from 'node:crypto';
import { isPortInUse } from '../../deploy/ports.js';
import { nextElectionAt } from '../../sentinel/failover/failover.js';
import { healthOf } from '../../sentinel/down.js';
import { currentAddress, isConnected, type Primary } from '../../sentinel/model.js';
import { explain } from '../../sentinel/operator/explain.js';
import type { State } from '../../sentinel/state.js';
import type { RealHost } from '../../server/real-host.js';
import { within } from '../../system/wait.js';
import { apiCall } from '../calls.js';
import { acquireCertificates, type Certificates } from '../certificates.js';
import { SextetError } from '../error.js';
import { INSPECT, summary } from '../inspect.js';
import { EmbeddedServer, type ServerContext } from '../in-process/server.js';
import { VirtualClock } from '../in-process/virtual-clock.js';
import { commonOptionsOf, listenerLines, WAIT_RULES } from '../options.js';
import { freePorts, HOST, requireUnshared } from '../ports.js';
import type * as api from '../public.js';
import type { AdvancedTime } from '../server.js';
import { TestNetwork } from '../network.js';
import { isSameSetup, withLike } from '../restart.js';
import { Snapshots } from '../snapshots.js';
import { checkArgument, checkOptions, DURATION, FUNCTION } from '../validate.js';
import { sentinelConfigOf } from './options.js';
import { EmbeddedSentinel } from './process.js';
import { captureGroup, type GroupSnapshot, restoreGroup } from './snapshot.js';
import { SENTINEL } from '../../deploy/defaults.js';

/** The largest step of the clock. It equals a sentinel's longest tick, so no reply seems late. */
const STEP_MS = 100;
/** Long enough for TILT mode and one failed attempt to pass. `downAfterMs` is added to it. */
const SETTLE_TIMEOUT_MS = 120_000;
/** A sentinel's own time can be one step old. */
const SOON_MS = 2 * STEP_MS;
const MAX_ATTEMPTS = 3;
/** How long to wait, in real time, for replicas that may be unreachable. */
const REPLICA_TIMEOUT_MS = 1000;

type Member = MonitoredServer | EmbeddedSentinel;

class MonitoredServer extends EmbeddedServer {
  override readonly kind = 'sentinel';
  /** The role until a sentinel has changed it. */
  initialPrimaryPort: number | null = null;

  /** Keeps the role that CONFIG REWRITE has saved, as a real server does when it restarts. */
  protected override get extraConfig(): readonly string[] {
    const saved = this.files.read('/redis.conf');
    const initial = this.initialPrimaryPort === null ? '' : `replicaof ${HOST} ${this.initialPrimaryPort}`;
    return /^replicaof .*/m.exec(saved === null ? initial : Buffer.from(saved).toString()) ?? [];
  }

  /** Sentinels are clients, so they see a server in an outage as down. */
  override get isActive(): boolean {
    return super.isActive && this.instance?.node.hasOutage === false;
  }

  get isPrimary(): boolean {
    return this.isActive && this.instance?.node.isReplica === false;
  }

  get isLinked(): boolean {
    return this.instance?.node.replication.isConnected === true;
  }

  get primaryPort(): number | undefined {
    return this.instance?.node.config.replicaof?.port;
  }
}

export class EmbeddedDeployment implements api.SentinelDeployment {
  readonly name: string;
  readonly servers: MonitoredServer[] = [];
  readonly sentinels: EmbeddedSentinel[] = [];
  private readonly clock: VirtualClock;
  private readonly timeoutMs: number;
  private certificates: Certificates | null = null;
  readonly network = new TestNetwork(
    () => [...this.servers, ...this.sentinels],
    (given) => this.own(given),
  );
  private readonly snapshots = new Snapshots<GroupSnapshot & AdvancedTime>();

  constructor(
    private readonly realHost: RealHost,
    private readonly options: api.SentinelOptions,
  ) {
    this.name = options.name ?? SENTINEL.name;
    const { downAfterMs = SENTINEL.downAfterMs } = options;
    this.timeoutMs = SETTLE_TIMEOUT_MS + downAfterMs;
    // The longest period of Sentinel: a replica is not promoted after ten times `downAfterMs` without its primary.
    this.clock = new VirtualClock(STEP_MS, options.clock, this.timeoutMs + downAfterMs * 10);
    // Sentinels avoid split votes by ticking at random times. In one large step they would all tick at once.
    this.clock.needsExactSteps = () => this.sentinels.some((sentinel) => this.isElectionNear(sentinel));
  }

  /** Retries with other ports if another process takes one of them first. */
  async start(): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.startMembers();
      } catch (error) {
        if (attempt === MAX_ATTEMPTS || !isPortInUse(error)) throw error;
        await this.close();
        this.servers.length = this.sentinels.length = 0;
      }
    }
  }

  private async startMembers(): Promise<void> {
    const { options, realHost } = this;
    const { replicas = SENTINEL.replicas, sentinels = SENTINEL.sentinels } = options;
    await requireUnshared(options.ports ?? []);
    const ports = options.ports?.slice() ?? (await freePorts(1 + replicas + sentinels, () => realHost.random()));
    const layout = {
      servers: ports.splice(0, 1 + replicas),
      sentinels: ports.map((port) => ({ port, id: randomBytes(20).toString('hex') })),
    };
    for (const port of layout.servers) {
      const server = new MonitoredServer(this.newContext(), { ...commonOptionsOf(options), port });
      server.name = `node-${this.servers.length + 1}`;
      server.network = this.network;
      server.optionsLike = (like) => ({ ...commonOptionsOf(withLike(options, like)), port });
      server.initialPrimaryPort = this.servers[0]?.port ?? null;
      this.servers.push(server);
      await server.start();
    }
    this.certificates = options.tls ? acquireCertificates(options.tls) : null;
    const { compat } = commonOptionsOf(options);
    for (const { port } of layout.sentinels) {
      const lines = [
        ...listenerLines(port, this.certificates?.files ?? null),
        ...sentinelConfigOf(options, layout, port),
      ];
      if (compat !== undefined) lines.unshift(`compat ${compat}`);
      const place = { name: `sentinel-${this.sentinels.length + 1}`, port, network: this.network };
      this.sentinels.push(new EmbeddedSentinel(this.newContext(), place, lines, options.onLog));
    }
    for (const sentinel of this.sentinels) await sentinel.start();
    await this.settle();
    this.clock.advancedMs = 0;
  }

  private newContext(): ServerContext {
    return { deployment: this, realHost: this.realHost, clock: this.clock };
  }

  async close(): Promise<void> {
    for (const sentinel of this.sentinels) sentinel.kill();
    await Promise.all(this.servers.map((server) => server.close()));
    this.certificates?.release();
    this.certificates = null;
  }

  [INSPECT](_depth: number, options: InspectOptions): string {
    const { name, servers, sentinels } = this;
    return summary('SentinelDeployment', { name, servers, sentinels }, options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  // ── members ───────────────────────────────────────────────────────────────

  get addresses(): { host: string; port: number }[] {
    return this.sentinels.map(({ host, port }) => ({ host, port }));
  }

  get password(): string | undefined {
    return this.options.password;
  }

  get tls(): { ca: string } | undefined {
    return this.servers[0]?.tls;
  }

  /** What the sentinels that are neither stopped nor paused know about the primary. */
  private get views(): Primary[] {
    return this.sentinels.flatMap(({ state }) => state?.primaries.get(this.name) ?? []);
  }

  get primary(): MonitoredServer {
    const [newest] = this.views.sort((a, b) => Number(b.configEpoch - a.configEpoch));
    const primary = newest && this.servers.find(({ port }) => port === currentAddress(newest).port);
    if (primary === undefined)
      throw new SextetError('NOT_RUNNING', `No running sentinel knows the primary ${this.name}`);
    return primary;
  }

  get replicas(): MonitoredServer[] {
    const { primary } = this;
    return this.servers.filter((server) => server !== primary && server.isRunning);
  }

  fill(data: api.Data): Promise<void> {
    return apiCall(async () => {
      await this.primary.fill(data);
      await this.untilReplicated();
    });
  }

  private async untilReplicated(): Promise<void> {
    const count = this.replicas.filter((replica) => replica.isActive && replica.isLinked).length;
    // WAIT covers the writes up to the connection's previous command. Its own timeout would be on the virtual clock.
    await this.primary.withAdminConnection(async (runner) => {
      for (const args of [['PING'], ['WAIT', count, 0]]) await within(REPLICA_TIMEOUT_MS, runner.execute(args));
    });
  }

  // ── snapshots ─────────────────────────────────────────────────────────────

  snapshot(): Promise<api.Snapshot> {
    return apiCall(async () => {
      await this.settle();
      const saved = await captureGroup(this.servers, this.primary);
      return this.snapshots.add({ ...saved, advancedMs: this.clock.advancedMs }, saved.primaryState.keys.length);
    });
  }

  restore(snapshot?: api.Snapshot): Promise<void> {
    return apiCall(async () => {
      const saved = this.snapshots.stateOf(snapshot);
      this.heal();
      for (const [server, { setup }] of saved.servers) {
        if (isSameSetup(setup, server.setup)) continue;
        await server.wipe();
        server.setup = setup;
      }
      await Promise.all(this.servers.map((server) => server.revive()));
      for (const sentinel of this.sentinels) sentinel.resume();
      await Promise.all(this.sentinels.map((sentinel) => sentinel.start()));
      await this.settle();
      this.clock.advancedMs = saved.advancedMs;
      await restoreGroup(saved, this.primary, () => this.untilReplicated());
    });
  }

  // ── time ──────────────────────────────────────────────────────────────────

  advance(ms: number): Promise<void> {
    return apiCall(() => {
      checkArgument('The argument of advance()', ms, DURATION);
      return this.clock.advance(ms);
    });
  }

  settle(): Promise<void> {
    return apiCall(async () => {
      if (await this.pollUntil(() => this.obstacle === null, this.timeoutMs)) return;
      throw this.timeoutError(`The sentinels did not settle in time: ${this.obstacle}`);
    });
  }

  waitFor(condition: () => boolean | Promise<boolean>, options: { readonly withinMs?: number } = {}): Promise<void> {
    return apiCall(async () => {
      checkArgument('The condition of waitFor()', condition, FUNCTION);
      checkOptions('waitFor', options, WAIT_RULES);
      const { withinMs = this.timeoutMs } = options;
      if (await this.pollUntil(condition, withinMs)) return;
      throw this.timeoutError(`Timed out after ${withinMs} ms waiting for ${condition}`);
    });
  }

  private async pollUntil(condition: () => boolean | Promise<boolean>, withinMs: number): Promise<boolean> {
    const end = this.clock.monotonicMs() + withinMs;
    for (let stepMs = 0; this.clock.monotonicMs() <= end; stepMs = STEP_MS) {
      await this.clock.advance(stepMs, 1);
      if (await condition()) return true;
    }
    return false;
  }

  /** Why the deployment has not settled, or null. */
  private get obstacle(): string | null {
    const { views } = this;
    if (views.length === 0) return 'no sentinel is running';
    const { primary } = this;
    if (!primary.isPrimary) return `${primary.address} is named as the primary, but is down or a replica`;
    if (this.sentinels.some(({ state }) => state !== null && state.tilt !== null)) return 'a sentinel is in TILT mode';
    const active = [...this.servers.filter(({ isActive }) => isActive), ...this.sentinels.filter(({ state }) => state)];
    for (const view of views) {
      if (view.address.port !== primary.port || view.failover !== null)
        return 'a failover has not reached every sentinel';
      const usable = [view, ...view.replicas, ...view.peers].filter(
        (each) => isConnected(each) && each.downAt === null && each.runId !== '',
      );
      const seen = active.filter(({ port }) => usable.some(({ address }) => address.port === port));
      if (seen.length < active.length - 1) return 'a sentinel is not connected to all running servers and sentinels';
    }
    const stray = this.replicas.find((each) => each.isActive && (each.primaryPort !== primary.port || !each.isLinked));
    if (stray !== undefined) return `${stray.address} does not replicate from ${primary.address}`;
    // Clients that read from replicas skip one whose link is down according to SENTINEL REPLICAS.
    const isOutdated = views
      .flatMap(({ replicas }) => [...replicas])
      .some(({ address, replication }) => !replication?.isLinkUp && active.some(({ port }) => port === address.port));
    return isOutdated ? 'a sentinel has not seen the link of a replica come up' : null;
  }

  private timeoutError(what: string): SextetError {
    const reports = this.sentinels.map(({ port, state }) => {
      const view = state?.primaries.get(this.name);
      return `sentinel ${port}:\n${state && view ? explain(state, view) : 'down\n'}`;
    });
    return new SextetError('TIMEOUT', `${what}\n${reports.join('')}`.trimEnd());
  }

  // ── faults ────────────────────────────────────────────────────────────────

  failover(): Promise<void> {
    return apiCall(async () => {
      await this.settle();
      const former = this.primary;
      const leader = this.sentinels.find(({ state }) => state?.primaries.has(this.name));
      await leader?.command('SENTINEL', 'FAILOVER', this.name);
      await this.waitFor(() => this.views.every(({ failover }) => failover === null));
      if (this.primary === former) throw this.timeoutError('The failover was aborted');
      await this.settle();
    });
  }

  partition(...groups: readonly (readonly api.SentinelMember[])[]): void {
    this.network.partition(groups);
  }

  cut(from: api.SentinelMember, to: api.SentinelMember): void {
    this.network.cut(from, to);
  }

  slowLink(first: api.SentinelMember, second: api.SentinelMember, latency: api.Latency): void {
    this.network.slowLink(first, second, latency);
  }

  heal(scope?: api.HealScope): void {
    this.network.heal(scope);
  }

  /** True if the sentinel is a candidate, or may become one in the next step. That takes a quorum within its reach. */
  private isElectionNear(sentinel: EmbeddedSentinel): boolean {
    const { state } = sentinel;
    return [...(state?.primaries.values() ?? [])].some((primary) => {
      if (primary.failover !== null) return primary.failover.state === 'wait_start';
      if (!isDownSoon(state, primary.name) || nextElectionAt(primary) > state!.now + SOON_MS) return false;
      const agreeing = this.sentinels.filter(
        (each) => this.network.canConnect(sentinel, each) && isDownSoon(each.state, primary.name),
      );
      return primary.objectivelyDownAt !== null || agreeing.length >= primary.quorum;
    });
  }

  private own(given: unknown): Member {
    const member = [...this.servers, ...this.sentinels].find((each) => each === given);
    if (member !== undefined) return member;
    throw new SextetError('INVALID_ARGUMENT', 'Expected one of the servers or sentinels of this deployment');
  }
}

function isDownSoon(state: State | null, name: string): boolean {
  const primary = state?.primaries.get(name);
  if (state === null || primary === undefined) return false;
  const health = healthOf(state, primary);
  return health.isDown || health.silentMs + SOON_MS >= primary.options['down-after-milliseconds'];
}
