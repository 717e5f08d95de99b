/** A server inside the test process, with a virtual clock and files in memory. */
import type { Duplex } from 'node:stream';
import { byteString } from '../../base/text.js';
import { saveCodeCache } from '../../server/bundle/api.js';
import { holdDistFiles, releaseDistFiles } from '../../server/dist-files.js';
import { Findings, type Verdict } from '../check/findings.js';
import type { CommandArgs } from '../connection.js';
import { runControlCommand } from '../control/actions.js';
import { SextetError } from '../error.js';
import { filesForMemory } from '../input-files.js';
import { warnOfDifference } from '../like.js';
import type { BufferReply, Cluster, Data, Reply, SentinelDeployment, ServerOptions } from '../public.js';
import { type Announced, TestServer } from '../server.js';
import { EmbeddedHost, type NodeContext } from './host.js';
import { InProcessInstance } from './instance.js';
import { type LastingFault, undisturbedBy } from './lasting-fault.js';
import { MemoryFiles } from './memory-files.js';
import type { VirtualClock } from './virtual-clock.js';

export interface ServerContext extends NodeContext {
  /** The cluster that the server is a node of. */
  readonly cluster?: Cluster;
  /** The Sentinel group that the server belongs to. */
  readonly deployment?: SentinelDeployment;
}

export class EmbeddedServer extends TestServer<InProcessInstance> {
  readonly log: string[] = [];
  files = this.emptyFiles();
  /** Null without the option `checkCluster`. */
  readonly findings: Findings | null;
  lastingFault: LastingFault | null = null;
  private currentHost: EmbeddedHost | null = null;

  constructor(
    readonly context: ServerContext,
    options: ServerOptions,
  ) {
    super(() => context.realHost.random(), options);
    const { checkCluster } = options;
    const { accept, acceptFile } = typeof checkCluster === 'object' ? checkCluster : {};
    this.findings = checkCluster ? new Findings(accept, acceptFile) : null;
  }

  protected override get clock(): VirtualClock {
    return this.context.clock;
  }

  protected override get fixedPorts(): readonly (number | undefined)[] {
    return this.context.isOffline ? [] : super.fixedPorts;
  }

  protected override startInstance(conf: string): Promise<InProcessInstance> {
    const { context, files, log } = this;
    if (!context.isOffline) holdDistFiles(this); // nobody closes the servers behind the ioredis mock
    this.currentHost = new EmbeddedHost(context, files, log, () => this.network.viewOf(this));
    this.currentHost.onLog = (level, message) =>
      (this.options.onLog ?? warnOfDifference)({
        level,
        message,
        port: this.port,
        role: this.instance?.node.isReplica ? 'replica' : 'primary',
      });
    const target = { server: this, group: context.cluster ?? context.deployment ?? null };
    return InProcessInstance.start(this.currentHost, conf, {
      clock: context.clock,
      findings: this.findings,
      isOffline: context.isOffline === true,
      control: this.options.control ? (name, args) => runControlCommand(name, args, target) : null,
    });
  }

  override command(...args: CommandArgs): Promise<Reply> {
    return undisturbedBy(this.lastingFault, () => super.command(...args));
  }

  override commandBuffer(...args: CommandArgs): Promise<BufferReply> {
    return undisturbedBy(this.lastingFault, () => super.commandBuffer(...args));
  }

  override fill(data: Data): Promise<void> {
    return undisturbedBy(this.lastingFault, () => super.fill(data));
  }

  override revive(): Promise<void> {
    if (this.instance?.isRefusing) this.kill();
    return super.revive();
  }

  override async close(): Promise<void> {
    releaseDistFiles(this);
    await super.close();
    // Test runners kill their workers, so there may be no exit event.
    saveCodeCache('finished');
    const verdict = this.takeClusterVerdict();
    if (verdict?.hasErrors) throw new SextetError('CLUSTER_CHECK_FAILED', verdict.text);
    if (verdict !== null) console.warn(verdict.text);
  }

  /** The fixtures and the pytest plugin call this after each test. `close` reports what is left. */
  takeClusterVerdict(): Verdict | null {
    return this.findings?.takeVerdict() ?? null;
  }

  protected override advanceClock(ms: number): Promise<void> {
    return this.clock.advance(ms);
  }

  private emptyFiles(): MemoryFiles {
    return new MemoryFiles(new Map(), (ms, run) => void this.currentHost?.after(ms, run));
  }

  protected override copyInputFiles(): void {
    for (const [path, contents] of filesForMemory(this.options, { withData: this.kind !== 'cluster' }))
      this.files.write(path, contents);
    super.copyInputFiles();
  }

  protected override readFile(name: string): Uint8Array | null {
    return this.files.read(byteString(name));
  }

  protected override writeFile(name: string, contents: Uint8Array | null): void {
    if (contents === null) this.files.remove(byteString(name));
    else this.files.write(byteString(name), contents);
  }

  protected override async removeFiles(): Promise<void> {
    this.files = this.emptyFiles();
  }

  /** Returns a stream that is connected to the server without a socket. */
  connectInMemory(): Duplex {
    return this.running.connectInMemory();
  }

  /** Writes to the server's log, even if the server has stopped. */
  warn(message: string): void {
    this.currentHost?.log.log('warning', byteString(message));
  }

  networkChanged(): void {
    this.currentHost?.network.refresh();
  }

  protected override get announced(): Announced {
    const config = this.instance?.node.config;
    if (config === undefined) return super.announced;
    const clientPorts = [config.clusterAnnouncePort, config.clusterAnnounceTlsPort, config.replicaAnnouncePort];
    return { clientPorts, busPort: config.clusterAnnounceBusPort };
  }
}
