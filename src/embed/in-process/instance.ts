/**
 * One run of an in-process node, with its listeners and client sockets.
 *
 * Startup parses the configuration, creates the node, joins the cluster, opens the ports and finally loads the data.
 */
import type { Server as Listener, Socket } from 'node:net';
import type { ByteLink, LinkEvents } from '../../base/host.js';
import type { NodeAction, Outcome, RunFaults } from '../../faults/actions.js';
import { linkOf } from '../../faults/disturbed-node.js';
import { FaultRun } from '../../server/faults/run.js';
import { displayText } from '../../base/text.js';
import { BUILTIN_MODULES } from '../../modules/builtin.js';
import type { Client } from '../../node/client.js';
import { parseCommandLine } from '../../node/config/command-line.js';
import { isCommandName } from '../../node/config/command-names.js';
import type { Config } from '../../node/config/config.js';
import { startRefusal } from '../../node/config/unsupported.js';
import { inMemoryEnv } from '../../node/config/env.js';
import type { Reply } from '../../resp/reply-reader.js';
import { openMetricsPort } from '../../server/metrics/metrics-port.js';
import { reclaimCompacted } from '../../server/memory/reclaim.js';
import { nodeInfo } from '../../server/metrics/node-info.js';
import { type BusHost, openBusPort, openClientPorts } from '../../server/net/open-ports.js';
import { nodeBackend } from '../../server/rest/node-backend.js';
import { openRestPort } from '../../server/rest/rest-port.js';
import { Tls } from '../../server/tls/tls.js';
import type { Transport, TransportEvents } from '../../client/client-host.js';
import { checkNextTick } from '../calls.js';
import type { Findings } from '../check/findings.js';
import { Inspector } from '../check/inspector.js';
import { SextetError } from '../error.js';
import { watchLoopback } from '../loopback.js';
import type { ApiConnection, CommandArgs } from '../connection.js';
import { controlGroup, type RunControl } from '../control/commands.js';
import type { Instance } from '../server.js';
import { ChangeRecord } from './change-record.js';
import type { EmbeddedHost } from './host.js';
import { DirectClient, type DirectClientOptions } from './direct-client.js';
import { MemorySocket } from './memory-socket.js';
import { InProcessNode } from './node.js';
import { timeUserOf } from './time-user.js';
import type { VirtualClock } from './virtual-clock.js';

const CONFIG_PATH = '/redis.conf';

interface InstanceOptions {
  readonly clock: VirtualClock;
  /** True to open no ports. */
  readonly isOffline: boolean;
  /** Runs the SEXTET commands. Null if the server does not have them. */
  readonly control: RunControl | null;
  /** Receives the findings of the cluster check. Null if the check is off. */
  readonly findings: Findings | null;
}

export class InProcessInstance implements Instance {
  readonly node: InProcessNode;
  private readonly run: FaultRun;
  readonly recorder: ChangeRecord;
  isStopped = false;
  isPaused = false;
  isRefusing = false;
  loaded: Promise<void> = Promise.resolve();
  onStop: () => void = () => {};
  private rejectLoad: (reason: Error) => void = () => {};
  private readonly listeners: Listener[] = [];
  private readonly sockets = new Set<Socket>();
  private readonly memorySockets = new Set<MemorySocket>();
  private readonly adminClients = new Set<DirectClient>();
  private client: DirectClient | null = null;
  private releaseLoopback = (): void => {};
  private readonly leaveClock: () => void;

  private constructor(
    private readonly host: EmbeddedHost,
    conf: string,
    { clock, control, findings }: InstanceOptions,
  ) {
    const { config, notes } = configOf(conf);
    if (findings !== null && config.clusterEnabled)
      throw new SextetError('INVALID_OPTION', "The cluster check needs a standalone server. Remove 'cluster-enabled'.");
    const applyLogLevel = (): void => void (host.loglevel = config.loglevel);
    applyLogLevel();
    config.onChange(applyLogLevel);
    for (const note of notes) host.log.log('warning', note);
    this.node = new InProcessNode(host, config, host.network, control === null ? [] : [controlGroup(this, control)]);
    this.run = new FaultRun(this.node, this.listeners);
    if (findings !== null) this.node.checks.inspectWith(new Inspector(this.node, findings));
    this.recorder = new ChangeRecord(this.node, clock);
    const timeUser = timeUserOf(this.node);
    clock.users.add(timeUser);
    this.leaveClock = () => void clock.users.delete(timeUser);
    if (!clock.isReal) this.node.engine.expiryLeadMs = 1;
    this.node.memory.expiryCycle.isEager = true;
    reclaimCompacted(this.node);
    this.node.fatal = (reason) => this.crash(reason);
    this.node.machine = {
      block: (ms) => clock.skip(ms),
      cleanUp: () => {},
      crash: (reason) => this.crash(reason),
      exit: () => this.stop(),
    };
  }

  /**
   * Starts an instance and resolves once it is listening. If startup fails, stops the instance and rejects with the
   * error.
   */
  static async start(host: EmbeddedHost, conf: string, options: InstanceOptions): Promise<InProcessInstance> {
    const instance = new InProcessInstance(host, conf, options);
    try {
      await instance.open(options);
      return instance;
    } catch (error) {
      instance.stop();
      throw error;
    }
  }

  private async open({ isOffline }: InstanceOptions): Promise<void> {
    const { node } = this;
    node.announcesFirstOffset = true;
    const refusal =
      node.access.startupErrors ?? startRefusal(node.config) ?? (node.config.clusterEnabled ? node.join() : null);
    if (refusal !== null) throw new SextetError('START_FAILED', refusal.join('\n'));
    if (!isOffline) await this.listen();
    let ready = (): void => {};
    this.loaded = new Promise((resolve, reject) => {
      ready = resolve;
      this.rejectLoad = reject;
    });
    this.loaded.catch(() => {}); // if `start` throws, nobody awaits the load, and the caller gets that exception
    // Not inside the promise's executor, which would discard an exception that follows the call of `ready`.
    node.start(ready);
  }

  private async listen(): Promise<void> {
    const { node } = this;
    await checkNextTick();
    const loopback = watchLoopback();
    this.releaseLoopback = loopback.release;
    await loopback.opened;
    const warnings: string[] = [];
    const note = (text: string): void => {
      warnings.push(text);
      this.host.log.log('warning', text);
    };
    const tls = new Tls(node.config, note);
    this.host.tls = tls;
    const hooks = { tls, note, isEmbedded: true, opened: (listener: Listener) => this.opened(listener) };
    if (!tls.begin() || !(await openClientPorts(node, hooks)) || !(await openBusPort(this.bus, hooks)))
      throw new SextetError('START_FAILED', warnings.join('\n'));
    const backend = nodeBackend(node, (run) => this.host.whenActive(run));
    if (!(await openMetricsPort(node.config, () => nodeInfo(node), hooks)) || !(await openRestPort(backend, hooks)))
      throw new SextetError('START_FAILED', warnings.join('\n'));
  }

  /** The node's cluster bus handlers, wrapped so that events of inbound links are deferred while the node is paused. */
  private get bus(): BusHost {
    const { config, membership } = this.node;
    if (membership === null) return { config, membership };
    const { host } = this;
    const meet = (link: ByteLink): LinkEvents => host.network.acceptLink(link, (delayed) => membership.accept(delayed));
    return { config, membership: { accept: (link) => host.deferWhilePaused(() => meet(link)) } };
  }

  private opened(listener: Listener): void {
    this.listeners.push(listener.unref());
    listener.on('connection', (socket) => {
      this.sockets.add(socket.unref());
      // Node.js starts reading from the socket later in this tick, so pause it in the next tick.
      if (this.isPaused) process.nextTick(() => this.isPaused && socket.pause());
      socket.once('close', () => this.sockets.delete(socket));
    });
  }

  execute(args: CommandArgs): Promise<Reply> {
    if (this.client === null || this.client.isGone) this.client = this.connect();
    return this.client.execute(args);
  }

  monitor(onLine: (line: string) => void): Promise<Reply> {
    const monitor = this.connect();
    monitor.onMessage = (line) => onLine(String(line));
    return monitor.execute(['MONITOR']);
  }

  private connect(options: DirectClientOptions = {}): DirectClient {
    return new DirectClient(this.node, (run) => this.host.whenActive(run), options);
  }

  disconnect(): void {
    this.client?.disconnect();
    this.client = null;
  }

  async connectAsAdmin(): Promise<ApiConnection> {
    const client = this.connect({ isAdmin: true });
    this.adminClients.add(client);
    const close = (): void => {
      this.adminClients.delete(client);
      client.disconnect();
    };
    return {
      execute: (args) => client.execute(args),
      executeBatch: (commands) => client.executeBatch(commands),
      close,
    };
  }

  dialAsAdmin({ onUp, onBytes, onDown }: TransportEvents): Transport {
    // As on a socket, no event arrives during a call of the node or of the caller.
    const later = (run: () => void): void => void Promise.resolve().then(run);
    later(() => onUp(null));
    const raw = { onBytes: (bytes: Buffer) => later(() => onBytes(bytes)), onEnd: () => later(() => onDown(null)) };
    const client = this.connect({ isAdmin: true, raw });
    const write = (bytes: Uint8Array, onWritten?: () => void): void => {
      client.send(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
      onWritten?.();
    };
    return { write, close: () => client.disconnect(), pauseReading() {}, resumeReading() {}, unref() {} };
  }

  connectInMemory(): MemorySocket {
    const socket = new MemorySocket(this.node, (run) => this.host.whenActive(run));
    this.memorySockets.add(socket);
    return socket.once('close', () => this.memorySockets.delete(socket));
  }

  get controllers(): Set<Client> {
    return this.node.controllers;
  }

  /** Lets the connections that wait for a SEXTET command get its reply, and later send HEAL. */
  spareControllers(): void {
    for (const client of this.controllers) linkOf(client).isSpared = true;
  }

  get scripts(): readonly Buffer[] {
    return this.node.scripting.cachedSources;
  }

  unpauseClients(): void {
    this.node.clientControl.unpause();
  }

  get faults(): RunFaults {
    return this.run.inForce;
  }

  get isUnreachable(): boolean {
    return this.host.network.isUnreachable;
  }

  perform(action: NodeAction): Outcome {
    return this.run.perform(action);
  }

  /** Closes the ports permanently, and the connections of applications. The embedded API keeps working. */
  refuseClients(): void {
    this.isRefusing = true;
    for (const listener of this.listeners.splice(0)) listener.close();
    this.node.setOutage(true); // for the clients that need no new socket
  }

  /** Pauses the node as SIGSTOP would. The kernel still accepts connections and buffers incoming data. */
  pause(): void {
    this.isPaused = true;
    this.host.pause();
    for (const socket of this.sockets) socket.pause();
  }

  resume(): void {
    this.isPaused = false;
    this.host.resume();
    for (const socket of this.sockets) socket.resume();
  }

  private crash(reason: string): void {
    this.node.log('warning', reason);
    this.stop();
  }

  stop(): void {
    if (this.isStopped) return;
    this.isStopped = true;
    this.host.stop();
    this.run.stop();
    this.leaveClock();
    this.releaseLoopback();
    for (const listener of this.listeners) listener.close();
    const spared = [...this.controllers].map(({ link }) => link.remote);
    for (const client of this.controllers) client.closing = true;
    for (const socket of this.sockets)
      if (!spared.includes(`${socket.remoteAddress}:${socket.remotePort}`)) socket.destroy();
    for (const socket of this.memorySockets) socket.destroy();
    const sparedLinks = new Set<unknown>([...this.controllers].map((client) => linkOf(client).link));
    for (const client of [this.client, ...this.adminClients])
      if (!sparedLinks.has(client)) client?.onServerStop('The server has stopped');
    this.rejectLoad(
      new SextetError(
        'START_FAILED',
        `The server stopped while loading its data\n${this.host.lines.slice(-3).join('\n')}`,
      ),
    );
    this.onStop();
  }
}

function configOf(conf: string): { config: Config; notes: readonly string[] } {
  const file = Buffer.from(conf);
  const env = inMemoryEnv((path) => (path === CONFIG_PATH ? file : null), BUILTIN_MODULES);
  const line = parseCommandLine([CONFIG_PATH], { ...env, knowsCommand: isCommandName });
  if (line.ok && line.run) return line;
  throw new SextetError('START_FAILED', line.ok ? line.print : displayText(line.stderr || line.log).trim());
}
