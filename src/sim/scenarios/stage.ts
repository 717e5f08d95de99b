/**
 * The scripting API for scenarios. The constructor forms a cluster, and the scenario then drives it step by step.
 *
 *   const stage = new Stage({ seed: 1, primaries: 3, replicasEach: 1 });
 *   stage.narrate('A primary dies.');
 *   stage.kill('7001', 6000);
 *   stage.waitForPrimary('7004', 5000);
 *
 * The invariants in `invariants/` are checked throughout, and a violation stops the simulation.
 */
import { parseRedirect } from '../../parsers/redirect.js';
import { BUILTIN_MODULES } from '../../modules/builtin.js';
import { Ledger } from '../clients/ledger.js';
import { SlotMigrator } from '../clients/slot-migrator.js';
import { FaultInjector } from '../faults/injector.js';
import { CONF, NODE_TIMEOUT_MS } from '../setting.js';
import { watchInvariants } from '../invariants/all.js';
import { addMachines, agree, formCluster, type ClusterShape } from '../simulation/formation.js';
import type { ClusterState } from '../../gossip/cluster-state.js';
import { decodePacket, encodePacket } from '../../gossip/bus/packet-codec.js';
import type { Fault } from '../faults/fault.js';
import type { Machine } from '../simulation/machine.js';
import { Simulation } from '../simulation/simulation.js';

export interface StageOptions {
  readonly seed: number;
  readonly primaries: number;
  readonly replicasEach: number;
  readonly conf?: readonly string[];
}

const FIRST_PORT = 7001;
const MAX_REDIRECTIONS = 5;

/** Heartbeat extension types that Redis 7.2 sends and 7.0 does not. */
export const EXTENSION_OF_7_2 = { forgottenNode: 2, shardId: 3 } as const;

export class Stage {
  readonly sim: Simulation;
  readonly machines: readonly Machine[];
  readonly faults: FaultInjector;
  readonly migrator: SlotMigrator;
  readonly ledger = new Ledger();

  constructor(setting: StageOptions) {
    const sim = new Simulation(setting.seed);
    sim.modules = BUILTIN_MODULES;
    this.sim = sim;
    this.migrator = new SlotMigrator(sim, this.ledger);
    watchInvariants(sim, this.ledger, this.migrator, { nodeTimeoutMs: NODE_TIMEOUT_MS });
    const shape: ClusterShape = {
      primaries: setting.primaries,
      replicasEach: setting.replicasEach,
      firstPort: FIRST_PORT,
      conf: [...CONF, ...(setting.conf ?? [])],
    };
    this.machines = addMachines(sim, shape);
    if (!formCluster(sim, this.machines, shape)) throw new Error('the cluster failed to form');
    sim.pass(3000);
    this.faults = new FaultInjector(sim);
    sim.trace.isEnabled = true;
  }

  /** Adds an explanatory line to the trace. */
  narrate(text: string): void {
    this.sim.trace.lines.push('', `          ${text}`);
  }

  pass(ms: number): void {
    this.sim.pass(ms);
  }

  /** Waits for a condition and reports a violation on timeout. */
  until(what: string, condition: () => boolean, limitMs: number): void {
    if (!this.sim.passUntil(condition, limitMs)) this.sim.violate('scenario expectation', what);
  }

  /** Reports a violation unless `holds` is true. */
  expect(what: string, holds: boolean): void {
    if (!holds) this.sim.violate('scenario expectation', what);
  }

  /** Schedules faults. Their `atMs` is relative to the current time. */
  fault(...faults: readonly Fault[]): void {
    this.faults.schedule(faults);
  }

  /**
   * Adds an extension to all future heartbeats from the named machines. `extensionOf` builds the extension from the
   * sender's node ID.
   */
  addExtension(names: readonly string[], extensionOf: (senderId: string) => { type: number; bytes: Uint8Array }): void {
    this.sim.network.translate = ({ party }, bytes) => {
      const decoded = decodePacket(bytes);
      if (!names.includes(party.name) || !decoded.ok || !('extensions' in decoded.packet.body)) return bytes;
      const { packet } = decoded;
      decoded.packet.body.extensions.push({ kind: 'unknown', ...extensionOf(packet.sender.senderId) });
      return encodePacket(packet);
    };
  }

  // ── common steps and checks ─────────────────────────────────────────────

  /** Kills a node and restarts it after `downMs`. */
  kill(machine: string, downMs: number): void {
    this.fault({ kind: 'kill', atMs: 0, machine, downMs });
  }

  /** Partitions `here` from `there`, which defaults to all other machines. */
  partition(here: readonly string[], forMs: number, there = this.others(here)): void {
    this.fault({ kind: 'split', atMs: 0, forMs, here, there });
  }

  private others(here: readonly string[]): string[] {
    return this.machines.map(({ name }) => name).filter((name) => !here.includes(name));
  }

  /** Waits until the node is a primary and the cluster state is ok on `witness`. */
  waitForPrimary(name: string, limitMs: number, witness = name): void {
    this.until(`${name} serves`, () => this.isPrimary(name) && this.isOk(witness), limitMs);
  }

  /** Waits until a node runs as a replica. */
  waitForReplica(name: string, limitMs: number): void {
    this.until(`${name} follows`, () => this.sim.machine(name).isRunning && !this.isPrimary(name), limitMs);
  }

  /** Checks that GET returns a value that contains `part`. */
  expectValue(key: string, part: string): void {
    this.expect(`${key} has ${part}`, this.client('7002', 'GET', key).includes(part));
  }

  /** Checks that the `view` callback returns `expected` for the cluster state of every running node. */
  expectOnAll(what: string, expected: string, view: (view: Readonly<ClusterState>) => string): void {
    for (const { name, node } of this.sim.running) {
      const facts = node?.membership?.cluster.view;
      const actual = facts === undefined ? 'nothing' : view(facts);
      this.expect(`${what}: ${name} reports ${actual} instead of ${expected}`, actual === expected);
    }
  }

  view(name: string): Readonly<ClusterState> {
    const view = this.sim.machine(name).node?.membership?.cluster.view;
    if (view === undefined) throw new Error(`${name} is not running`);
    return view;
  }

  waitForAgreement(limitMs: number): void {
    this.until('all nodes agree', () => agree(this.sim.running), limitMs);
  }

  /** Runs a command on one node and adds the command and its reply to the trace. */
  at(name: string, ...args: readonly string[]): string {
    const reply = this.send(name, [args]);
    this.sim.trace.note(`${args.join(' ')} at ${name}: ${reply}`);
    return reply;
  }

  private send(name: string, requests: readonly (readonly string[])[]): string {
    const reply = this.sim.machine(name).commands(...requests);
    return reply === null ? 'no answer' : reply.toString('latin1').trim().replaceAll('\r\n', ' ');
  }

  /** Runs a command like a cluster client, following MOVED and ASK. */
  client(first: string, ...args: readonly string[]): string {
    let port = first;
    let requests = [args];
    for (let i = 0; i < MAX_REDIRECTIONS; i++) {
      const reply = this.send(port, requests);
      this.sim.trace.note(`a client sends ${args.join(' ')} to ${port}: ${reply}`);
      const redirect = reply.startsWith('-') ? parseRedirect(reply.slice(1)) : null;
      if (redirect === null) return reply;
      requests = redirect.kind === 'ASK' ? [['ASKING'], args] : [args];
      port = String(redirect.to.port);
    }
    return 'too many redirects';
  }

  id(name: string): string {
    return this.sim.machine(name).node?.membership?.cluster.myId ?? '';
  }

  isPrimary(name: string): boolean {
    return this.sim.machine(name).node?.membership?.cluster.role === 'primary';
  }

  isOk(name: string): boolean {
    return this.sim.machine(name).node?.membership?.cluster.health.state === 'ok';
  }
}
