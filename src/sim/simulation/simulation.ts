/**
 * A set of machines that share a virtual clock and a network. All randomness derives from one seed, so a run is
 * identical on every platform.
 *
 * `faults/` injects failures, and `invariants/` checks correctness through the `Watcher` interface.
 */
import type { LogLevel, WasmModule } from '../../base/host.js';
import type { BuiltinModule } from '../../modules/module.js';
import { Random } from '../random.js';
import type { Effect, Event } from '../../gossip/step.js';
import type { Node } from '../../node/node.js';
import { Allowances } from './allowances.js';
import { Clock } from './clock.js';
import type { Endpoint } from './endpoint.js';
import { Instance } from './instance.js';
import { Machine, type RunningMachine } from './machine.js';
import { type Lag, Network, DEFAULT_LAG } from './network.js';
import { Trace } from './trace.js';

/** Observes a simulation. A watcher must not change the simulation's state. */
export interface Watcher {
  booted?(machine: Machine, node: Node): void;
  died?(machine: Machine, instance: Instance, reason: string): void;
  /** Called after a node's cluster core has processed an event, before the resulting effects are performed. */
  stepped?(machine: Machine, event: Event, effects: readonly Effect[]): void;
  /** Called after a node has written bytes to a connection. */
  sent?(machine: Machine, to: string, bytes: Uint8Array, end: Endpoint): void;
  /** Called after a node has executed a command. `changes` is the number of changes that it made to the keyspace. */
  served?(machine: Machine, node: Node, end: Endpoint, changes: number): void;
  /** Called after MIGRATE has deleted a key that its target acknowledged, before the deletion is propagated. */
  migrated?(machine: Machine, key: string): void;
  /** Called after a primary has appended a write command to its replication stream that its replicas cannot apply. */
  replicatedUnknownWrite?(node: Node): void;
  /** Called when a node writes a line to its log. */
  logged?(machine: Machine, level: LogLevel, text: string): void;
  /** Called after a node has finished handling an event. */
  ran?(machine: Machine, instance: Instance): void;
}

/** A violation of one of the invariants in docs/internals/SIMULATOR.md. */
export interface Violation {
  readonly invariant: string;
  readonly message: string;
  readonly atMs: number;
}

export class Simulation {
  readonly clock = new Clock();
  readonly network: Network;
  readonly trace: Trace;
  readonly machines: Machine[] = [];
  /** The machines that are not members of the cluster, such as a proxy. Watchers see only what they send. */
  readonly outsiders: Machine[] = [];
  readonly allowances = new Allowances();
  /** Watchers can be added at any time, but not removed. */
  readonly watchers: Watcher[] = [];
  private byCallback = groupByCallback([]);
  /** The first invariant violation, or null. The run stops as soon as it is set. */
  violation: Violation | null = null;
  events = 0;
  /** The modules that the machines can switch on. */
  modules: readonly BuiltinModule[] = [];
  /** The Lua 5.1 module, or a function that loads it. Needed only if clients run scripts. */
  lua: WasmModule | (() => WasmModule) | null = null;
  /** A script consumes virtual time by reading the clock. Without scripts, a long pipeline should not. */
  runsScripts = true;

  constructor(
    readonly seed: number,
    lag: Lag = DEFAULT_LAG,
  ) {
    this.network = new Network(this.clock, new Random(seed, 1), lag);
    this.trace = new Trace(() => this.clock.now);
    this.network.onArrival = (length, bytes) => {
      this.trace.mix(length);
      if (bytes !== null) this.trace.mixBytes(bytes);
    };
    this.network.onWrite = (end, bytes) => this.onWrite(end, bytes);
  }

  addMachine(port: number, conf: readonly string[], address = addressOf(this.machineCount)): Machine {
    const machine = new Machine(this, this.machineCount, port, conf, address);
    this.machines.push(machine);
    this.network.addSite(machine.address, machine);
    return machine;
  }

  get machineCount(): number {
    return this.machines.length + this.outsiders.length;
  }

  /** Makes a machine that has not started an outsider. */
  setAside(machine: Machine): void {
    this.outsiders.push(...this.machines.splice(this.machines.indexOf(machine), 1));
  }

  /** Makes a running outsider a member. To the watchers, it starts now. */
  admit(machine: Machine): void {
    this.machines.push(...this.outsiders.splice(this.outsiders.indexOf(machine), 1));
    if (machine.node !== null) this.onBoot(machine, machine.node);
  }

  machine(name: string): Machine {
    const found = [...this.machines, ...this.outsiders].find((machine) => machine.name === name);
    if (found === undefined) throw new Error(`unknown machine ${name}`);
    return found;
  }

  /** The machines with a running node. A process that is paused before its start has no node yet. */
  get running(): RunningMachine[] {
    return this.machines.filter((machine): machine is RunningMachine => machine.isRunning && machine.node !== null);
  }

  /** Returns the running machine with this node ID. */
  machineOf(id: string): Machine | null {
    return this.machines.find((machine) => machine.node?.membership?.cluster.myId === id) ?? null;
  }

  // ── time ──────────────────────────────────────────────────────────────────

  pass(ms: number): void {
    this.clock.runUntil(this.clock.now + ms, () => this.violation !== null);
  }

  /** Advances time until the condition holds, checking every 100 ms. Returns false on timeout. */
  passUntil(condition: () => boolean, limitMs: number): boolean {
    const end = this.clock.now + limitMs;
    while (this.clock.now < end && this.violation === null) {
      if (condition()) return true;
      this.pass(Math.min(100, end - this.clock.now));
    }
    return condition();
  }

  violate(invariant: string, message: string): void {
    if (this.violation !== null) return;
    this.violation = { invariant, message: this.trace.readable(message), atMs: this.clock.now };
    this.trace.note(`VIOLATION of ${invariant}: ${message}`);
  }

  // ── callbacks from machines ───────────────────────────────────────────────

  private get subscribers(): Subscribers {
    if (this.byCallback.count !== this.watchers.length) this.byCallback = groupByCallback(this.watchers);
    return this.byCallback;
  }

  onBoot(machine: Machine, node: Node): void {
    if (this.outsiders.includes(machine)) return;
    const { membership } = node;
    if (membership !== null) {
      this.trace.setName(membership.cluster.myId, `‹${machine.name}›`);
      membership.onStep = (event, effects) => {
        for (const watcher of this.subscribers.stepped) watcher.stepped?.(machine, event, effects);
      };
    }
    node.migration.onKeyMoved = (key) => {
      for (const watcher of this.watchers) watcher.migrated?.(machine, Buffer.from(key).toString());
    };
    for (const watcher of this.watchers) watcher.booted?.(machine, node);
  }

  onDeath(machine: Machine, instance: Instance, reason: string): void {
    this.trace.note(`${machine.name} is down: ${reason}`);
    if (this.outsiders.includes(machine)) return;
    for (const watcher of this.watchers) watcher.died?.(machine, instance, reason);
  }

  onException(machine: Machine, error: unknown): void {
    const stack = error instanceof Error ? (error.stack ?? error.message) : String(error);
    this.violate('0: no node throws', `${machine.name}: ${stack}`);
  }

  onCommand(machine: Machine, node: Node, end: Endpoint, run: () => void): void {
    const before = node.engine.dirty;
    run();
    const changes = node.engine.dirty - before;
    for (const watcher of this.subscribers.served) watcher.served?.(machine, node, end, changes);
  }

  onLog(machine: Machine, level: LogLevel, text: string): void {
    this.trace.log(machine, level, text);
    if (this.outsiders.includes(machine)) return;
    for (const watcher of this.subscribers.logged) watcher.logged?.(machine, level, text);
  }

  onEvent(machine: Machine, instance: Instance): void {
    this.events++;
    if (this.outsiders.includes(machine)) return;
    for (const watcher of this.subscribers.ran) watcher.ran?.(machine, instance);
  }

  private onWrite(end: Endpoint, bytes: Uint8Array): void {
    const { party } = end;
    if (!(party instanceof Instance) || party.machine.instance !== party) return;
    const { machine } = party;
    const to = this.network.nameAt(end.remoteHost);
    this.trace.sent(machine.name, to, bytes);
    for (const watcher of this.subscribers.sent) watcher.sent?.(machine, to, bytes, end);
  }
}

/** The watchers that have each of the frequent callbacks. Most watchers have only one or two. */
type Subscribers = Record<'stepped' | 'sent' | 'served' | 'logged' | 'ran', readonly Watcher[]> & { count: number };

function groupByCallback(watchers: readonly Watcher[]): Subscribers {
  const having = (callback: keyof Watcher): Watcher[] => watchers.filter((watcher) => callback in watcher);
  return {
    stepped: having('stepped'),
    sent: having('sent'),
    served: having('served'),
    logged: having('logged'),
    ran: having('ran'),
    count: watchers.length,
  };
}

/** The number of host addresses in a /24 subnet. */
const HOSTS_PER_SUBNET = 254;

function addressOf(index: number): string {
  return `10.${Math.floor(index / HOSTS_PER_SUBNET)}.0.${(index % HOSTS_PER_SUBNET) + 1}`;
}
