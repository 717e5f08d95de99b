/** A proxy on the simulator's clock and network, in front of a simulated cluster, and clients that connect to it. */
import type { Heap, Host, Timer } from '../../src/base/host.js';
import type { ClientSocket, ProxyClient } from '../../src/proxy/clients/client.js';
import { bulks, bytesOf, decode, FrameScanner } from '../../src/proxy/frames.js';
import { ClusterProxy } from '../../src/proxy/proxy.js';
import { defaultSettings, type Settings } from '../../src/proxy/settings.js';
import { type Reply, ReplyError } from '../../src/resp/reply-parser.js';
import { compileLua } from '../../src/server/lua-module.js';
import { Random } from '../../src/sim/random.js';
import type { Endpoint } from '../../src/sim/simulation/endpoint.js';
import { addMachines, agree, clusterCommand, formCluster } from '../../src/sim/simulation/formation.js';
import type { Machine } from '../../src/sim/simulation/machine.js';
import type { Party } from '../../src/sim/simulation/network.js';
import { Simulation } from '../../src/sim/simulation/simulation.js';
import { slotOfKey } from '../../src/proxy/routing/keys.js';

const LIMIT_MS = 120_000;
let lua: ReturnType<typeof compileLua> | undefined;

export interface StageOptions {
  readonly seed?: number;
  readonly primaries?: number;
  readonly replicasEach?: number;
  readonly conf?: readonly string[];
  readonly settings?: Partial<Settings>;
  readonly hasScripts?: boolean;
}

/** The proxy's process in the simulation. */
class ProxyProcess implements Party {
  readonly name = 'proxy';
  readonly address = '10.0.7.1';
  readonly aheadMs = 0;
  readonly ends = new Set<Endpoint>();
  readonly lines: string[] = [];
  readonly host: Host;
  private callbacks: (() => void)[] = [];
  private isRunning = false;

  constructor(private readonly sim: Simulation) {
    const { process, files } = sim.machine('7001').instance as Host;
    this.host = {
      process,
      files,
      monotonicMs: () => sim.clock.now,
      wallMs: () => sim.clock.now,
      random: new Random(sim.seed, 77).next,
      endOfIteration: (run) => void this.callbacks.push(run),
      after: (ms, run) => this.schedule(ms, run, false),
      every: (ms, run) => this.schedule(ms, run, true),
      connect: (address, events) => sim.network.connect(this, address, events),
      luaModule: compileLua,
      log: { log: (_level, text) => void this.lines.push(text) },
    };
  }

  /** Runs one event. Like a real socket, an endpoint that the proxy closes reports this later. */
  deliver(run: () => void): void {
    if (this.isRunning) return void this.callbacks.push(run);
    this.isRunning = true;
    run();
    while (this.callbacks.length > 0) for (const callback of this.callbacks.splice(0)) callback();
    this.isRunning = false;
  }

  private schedule(ms: number, run: () => void, repeats: boolean): Timer {
    let isCancelled = false;
    const fire = (): void => {
      if (isCancelled) return;
      if (repeats) this.sim.clock.after(ms, fire);
      this.deliver(run);
    };
    this.sim.clock.after(Math.max(ms, 0.01), fire);
    return { cancel: () => void (isCancelled = true) };
  }
}

export class ProxyStage {
  readonly sim: Simulation;
  readonly machines: Machine[];
  readonly process: ProxyProcess;
  readonly proxy: ClusterProxy;

  constructor({ seed = 1, primaries = 3, replicasEach = 0, conf = [], settings, hasScripts }: StageOptions = {}) {
    this.sim = new Simulation(seed);
    if (hasScripts) this.sim.lua = lua ??= compileLua();
    const shape = { primaries, replicasEach, firstPort: 7001, conf: ['cluster-node-timeout 2000', ...conf] };
    this.machines = addMachines(this.sim, shape);
    if (!formCluster(this.sim, this.machines, shape)) throw new Error('The cluster did not form');
    this.process = new ProxyProcess(this.sim);
    this.proxy = this.startProxy(settings);
  }

  startProxy(settings: Partial<Settings> = {}, heap?: Heap): ClusterProxy {
    const { host } = this.process;
    const process = Object.create(host.process, { heap: { value: heap } });
    const entryPoints = this.machines.map(({ address, port }) => ({ host: address, port }));
    const proxy = new ClusterProxy(
      { ...host, process },
      { settings: { ...defaultSettings(), ...settings }, entryPoints },
    );
    let problems: string[] | null | undefined;
    this.process.deliver(() => proxy.start((result) => (problems = result)));
    this.until(() => problems !== undefined);
    if (problems !== null) throw new Error(String(problems));
    return proxy;
  }

  connect(proxy = this.proxy, host = '10.0.6.1'): StageClient {
    return new StageClient(this, proxy, host);
  }

  until(condition: () => boolean): void {
    const { clock } = this.sim;
    const end = clock.now + LIMIT_MS;
    while (!condition()) {
      if (this.sim.violation !== null) throw new Error(this.sim.violation.message);
      if (clock.now > end) throw new Error(`Timed out waiting for ${condition}`);
      this.sim.pass(2);
    }
  }

  /** Runs a command on a node, bypassing the proxy. */
  on(machine: Machine, ...args: string[]): unknown {
    return plain(decode(machine.command(...args) as Buffer));
  }

  idOf(machine: Machine): string {
    return machine.node?.membership?.cluster.myId ?? '';
  }

  ownerOf(key: string): Machine {
    const owns = ({ node }: Machine) => node?.membership?.cluster.view.slots.isMine(slotOfKey(key));
    return this.sim.running.find(owns) as Machine;
  }

  replicaOf(primary: Machine): Machine {
    const follows = (machine: Machine) => String(this.on(machine, 'ROLE')).startsWith(`slave,${primary.address},`);
    return this.sim.running.find(follows) as Machine;
  }

  untilStable(): void {
    const isSynced = (machine: Machine) => /^master|,connected,/.test(String(this.on(machine, 'ROLE')));
    if (!this.sim.passUntil(() => agree(this.sim.running) && this.sim.running.every(isSynced), LIMIT_MS))
      throw new Error('The cluster did not become stable');
  }

  /** Starts to migrate the slot of a key. */
  beginMove(key: string, to: Machine): { migrate(...keys: string[]): void; finish(): void } {
    const [from, slot] = [this.ownerOf(key), String(slotOfKey(key))];
    clusterCommand(to, 'SETSLOT', slot, 'IMPORTING', this.idOf(from));
    clusterCommand(from, 'SETSLOT', slot, 'MIGRATING', this.idOf(to));
    const migrate = (...keys: string[]): void => {
      from.command('MIGRATE', to.address, String(to.port), '', '0', '5000', 'KEYS', ...keys);
      this.until(() => keys.every((name) => !left().includes(name)));
    };
    const left = () => this.on(from, 'CLUSTER', 'GETKEYSINSLOT', slot, '1000') as string[];
    const finish = (): void => {
      while (left().length > 0) migrate(...left());
      for (const machine of [to, from]) machine.command('CLUSTER', 'SETSLOT', slot, 'NODE', this.idOf(to));
      this.sim.pass(20); // the nodes save nodes.conf
    };
    return { migrate, finish };
  }
}

/** Converts a reply for comparison: strings for bulks, and `-CODE text` for errors. */
export function plain(reply: Reply): unknown {
  if (reply instanceof ReplyError) return `-${reply.text}`;
  if (Array.isArray(reply)) return reply.map(plain);
  return Buffer.isBuffer(reply) ? reply.toString('latin1') : reply;
}

export class StageClient implements ClientSocket {
  readonly remote: string;
  readonly local = '10.0.7.1:7777';
  readonly client: ProxyClient | null;
  /** The replies and messages that have arrived and were not taken yet. */
  readonly frames: Buffer[] = [];
  onFrame: (frame: Buffer) => void = (frame) => this.frames.push(frame);
  isClosed = false;
  isReadByProxy = true;
  /** The number of writes that the proxy has made. */
  writes = 0;
  unsentBytes = 0;
  /** True if the proxy has closed the socket without waiting for its queued bytes. */
  isAborted = false;
  private unread: Buffer[] | null = null;
  private partial: Buffer = Buffer.alloc(0);

  constructor(
    private readonly stage: ProxyStage,
    private readonly proxy: ClusterProxy,
    host: string,
  ) {
    this.remote = `${host}:${40_000 + proxy.connectionCount}`;
    let client: ProxyClient | null = null;
    stage.process.deliver(() => (client = proxy.accept(this)));
    this.client = client;
  }

  /** Sends commands in one write. Arguments are separated by spaces, unless a command is an array. */
  send(...commands: (string | readonly string[])[]): void {
    this.sendBytes(commands.map((it) => bulks(typeof it === 'string' ? it.split(' ') : it)).join(''));
  }

  sendBytes(text: string): void {
    const { proxy, client } = this;
    const bytes = bytesOf(text);
    for (let at = 0; at < bytes.length && client !== null; at += proxy.shared.length)
      this.stage.process.deliver(() => proxy.received(client, bytes.copy(proxy.shared, 0, at)));
  }

  takeRaw(count = 1): string[] {
    this.stage.until(() => this.frames.length >= count);
    return this.frames.splice(0, count).map((frame) => frame.toString('latin1'));
  }

  take(count = 1): unknown[] {
    return this.takeRaw(count).map((frame) => plain(decode(bytesOf(frame))));
  }

  pipeline(...commands: (string | readonly string[])[]): unknown[] {
    this.send(...commands);
    return this.take(commands.length);
  }

  call(command: string | readonly string[]): unknown {
    return this.pipeline(command)[0];
  }

  stopReading(): void {
    this.unread = [];
  }

  resumeReading(): void {
    const { unread } = this;
    this.unread = null;
    for (const bytes of unread ?? []) this.write(bytes);
  }

  /** Closes the client's side of the connection. */
  hangUp(): void {
    this.stage.process.deliver(() => this.proxy.ended(this.client as ProxyClient));
  }

  /** Closes the socket with unread replies, so that the proxy gets a reset. */
  reset(): void {
    this.isClosed = true;
    this.stage.process.deliver(() => this.proxy.gone(this.client as ProxyClient));
  }

  // ── ClientSocket ──────────────────────────────────────────────────────────

  write(bytes: Buffer): void {
    this.writes++;
    if (this.unread !== null) return void this.unread.push(bytes);
    let rest = Buffer.concat([this.partial, bytes]);
    for (let end = new FrameScanner().scan(rest, 0); end > 0; end = new FrameScanner().scan(rest, 0)) {
      this.onFrame(rest.subarray(0, end));
      rest = rest.subarray(end);
    }
    this.partial = rest;
  }

  queuedBytes(): number {
    return this.unread?.reduce((sum, { length }) => sum + length, 0) ?? 0;
  }

  setReading(isReading: boolean): void {
    this.isReadByProxy = isReading;
  }

  end(): void {
    this.isClosed = true;
  }

  close(): void {
    this.isClosed = this.isAborted = true;
  }
}
