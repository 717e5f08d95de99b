/**
 * A set of machines that share a virtual clock and a network. All randomness derives from one seed, so a run is
 * identical on every platform.
 *
 * `faults/` injects failures, and `invariants/` checks correctness through the `Watcher` interface.
 */
import type { LogLevel, WasmModule } from '../../base/host.js';
import { Random } from '../random.js';
import type { Effect, Event } from '../../gossip/step.js';
import type { Node } from '../../node/node.js';
import { Clock } from './clock.js';
import type { End } from './end.js';
import { Life } from './life.js';
import { Machine } from './machine.js';
import { type Lag, Network, USUAL_LAG } from './network.js';
import { Story } from './story.js';

/** Observes a simulation. A watcher must not change its state. */
export interface Watcher {
  booted?(machine: Machine, node: Node): void;
  died?(machine: Machine, life: Life, reason: string): void;
  /** A node's cluster core has taken a step. The effects have not been performed yet. */
  stepped?(machine: Machine, event: Event, effects: readonly Effect[]): void;
  /** A node has written bytes to a connection. */
  sent?(machine: Machine, to: string, bytes: Uint8Array, end: End): void;
  /** A node has executed requests, which made `changes` changes to the keyspace. */
  served?(machine: Machine, node: Node, end: End, changes: number): void;
  /** The replication stream of this primary now ends with a write that no replica can apply. */
  replicatedUnknownWrite?(node: Node): void;
  /** A node writes a line to its log. */
  logged?(machine: Machine, level: LogLevel, text: string): void;
  /** A node has finished handling an event. */
  ran?(machine: Machine, life: Life): void;
}

/** A violation of one of the invariants in docs/SIMULATOR.md. */
export interface Violation {
  readonly rule: string;
  readonly what: string;
  readonly atMs: number;
}

export class Simulation {
  readonly clock = new Clock();
  readonly network: Network;
  readonly story: Story;
  readonly machines: Machine[] = [];
  readonly watchers: Watcher[] = [];
  /** The first violation. It stops the run. */
  violation: Violation | null = null;
  events = 0;
  /** The Lua 5.1 module. Needed only if clients run scripts. */
  lua: WasmModule | null = null;

  constructor(
    readonly seed: number,
    lag: Lag = USUAL_LAG,
  ) {
    this.network = new Network(this.clock, new Random(seed, 1), lag);
    this.story = new Story(() => this.clock.now);
    this.network.onArrival = (length, bytes) => {
      this.story.mix(length);
      if (bytes !== null) this.story.mixBytes(bytes);
    };
    this.network.onWrite = (end, bytes) => this.onWrite(end, bytes);
  }

  addMachine(port: number, conf: readonly string[], address = addressOf(this.machines.length)): Machine {
    const machine = new Machine(this, this.machines.length, port, conf, address);
    this.machines.push(machine);
    this.network.addSite(machine.address, machine);
    return machine;
  }

  machine(name: string): Machine {
    const found = this.machines.find((machine) => machine.name === name);
    if (found === undefined) throw new Error(`unknown machine ${name}`);
    return found;
  }

  get running(): Machine[] {
    return this.machines.filter((machine) => machine.isRunning);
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

  violate(rule: string, what: string): void {
    if (this.violation !== null) return;
    this.violation = { rule, what: this.story.readable(what), atMs: this.clock.now };
    this.story.note(`VIOLATION of ${rule}: ${what}`);
  }

  // ── callbacks from machines ───────────────────────────────────────────────

  onBoot(machine: Machine, node: Node): void {
    const { membership } = node;
    if (membership !== null) {
      this.story.call(membership.cluster.myId, `‹${machine.name}›`);
      membership.onStep = (event, effects) => {
        for (const watcher of this.watchers) watcher.stepped?.(machine, event, effects);
      };
    }
    for (const watcher of this.watchers) watcher.booted?.(machine, node);
  }

  onDeath(machine: Machine, life: Life, reason: string): void {
    this.story.note(`${machine.name} is gone: ${reason}`);
    for (const watcher of this.watchers) watcher.died?.(machine, life, reason);
  }

  onException(machine: Machine, error: unknown): void {
    const stack = error instanceof Error ? (error.stack ?? error.message) : String(error);
    this.violate('0: no node throws', `${machine.name}: ${stack}`);
  }

  onRequest(machine: Machine, node: Node, end: End, run: () => void): void {
    const before = node.engine.dirty;
    run();
    const changes = node.engine.dirty - before;
    for (const watcher of this.watchers) watcher.served?.(machine, node, end, changes);
  }

  onLog(machine: Machine, level: LogLevel, text: string): void {
    this.story.log(machine, level, text);
    for (const watcher of this.watchers) watcher.logged?.(machine, level, text);
  }

  onEvent(machine: Machine, life: Life): void {
    this.events++;
    for (const watcher of this.watchers) watcher.ran?.(machine, life);
  }

  private onWrite(end: End, bytes: Uint8Array): void {
    const { party } = end;
    if (!(party instanceof Life) || party.machine.life !== party) return;
    const { machine } = party;
    const to = this.network.nameAt(end.remoteHost);
    this.story.sent(machine.name, to, bytes);
    for (const watcher of this.watchers) watcher.sent?.(machine, to, bytes, end);
  }
}

/** The number of host addresses in a /24 subnet. */
const IN_A_NETWORK = 254;

function addressOf(index: number): string {
  return `10.${Math.floor(index / IN_A_NETWORK)}.0.${(index % IN_A_NETWORK) + 1}`;
}
