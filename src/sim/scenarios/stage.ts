/**
 * The scripting API for scenarios. The constructor forms a cluster, and the scenario then drives it step by step.
 *
 *
 *   const stage = new Stage({ seed: 1, primaries: 3, replicasEach: 1 });
 *   stage.narrate('A primary dies.');
 *   stage.kill('7001', 6000);
 *   stage.waitForPrimary('7004', 5000);
 *
 * The invariants in `invariants/` are checked throughout, and a violation stops the simulation.
 */
import { Ledger } from '../clients/ledger.js';
import { Mover } from '../clients/mover.js';
import { Performer } from '../faults/perform.js';
import { CONF, NODE_TIMEOUT_MS } from '../setting.js';
import { watchRules } from '../rules/all.js';
import { addMachines, agree, formCluster, type Shape } from '../simulation/formation.js';
import type { ClusterState } from '../../gossip/cluster-state.js';
import { decodePacket, encodePacket } from '../../gossip/bus/packet-codec.js';
import type { Fault } from '../faults/fault.js';
import type { Machine } from '../simulation/machine.js';
import { Simulation } from '../simulation/simulation.js';

export interface Setting {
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
  readonly faults: Performer;
  readonly mover: Mover;

  constructor(setting: Setting) {
    const sim = new Simulation(setting.seed);
    this.sim = sim;
    const ledger = new Ledger();
    this.mover = new Mover(sim, ledger);
    watchRules(sim, ledger, this.mover, { nodeTimeoutMs: NODE_TIMEOUT_MS });
    const shape: Shape = {
      primaries: setting.primaries,
      replicasEach: setting.replicasEach,
      firstPort: FIRST_PORT,
      conf: [...CONF, ...(setting.conf ?? [])],
    };
    this.machines = addMachines(sim, shape);
    if (!formCluster(sim, this.machines, shape)) throw new Error('the cluster failed to form');
    sim.pass(3000);
    this.faults = new Performer(sim);
    sim.story.isTold = true;
  }

  /** Adds an explanatory line to the trace. */
  say(text: string): void {
    this.sim.story.lines.push('', `          ${text}`);
  }

  pass(ms: number): void {
    this.sim.pass(ms);
  }

  /** Waits for a condition and reports a violation on timeout. */
  until(what: string, condition: () => boolean, limitMs: number): void {
    if (!this.sim.passUntil(condition, limitMs)) this.sim.violate('scenario expectation', what);
  }

  /** Reports a violation unless `holds` is true. */
  must(what: string, holds: boolean): void {
    if (!holds) this.sim.violate('scenario expectation', what);
  }

  /** Schedules faults. Their `atMs` is relative to the current time. */
  fault(...faults: readonly Fault[]): void {
    this.faults.schedule(faults);
  }

  /** Adds an extension, built from the sender's ID, to all future heartbeats of these machines. */
  speakLater(names: readonly string[], extensionOf: (senderId: string) => { type: number; bytes: Uint8Array }): void {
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
  cutOff(here: readonly string[], forMs: number, there = this.others(here)): void {
    this.fault({ kind: 'split', atMs: 0, forMs, here, there });
  }

  private others(here: readonly string[]): string[] {
    return this.machines.map(({ name }) => name).filter((name) => !here.includes(name));
  }

  /** Waits until the node is a primary and the cluster state is ok on `witness`. */
  serves(name: string, limitMs: number, witness = name): void {
    this.until(`${name} serves`, () => this.isPrimary(name) && this.isOk(witness), limitMs);
  }

  /** Waits until a node runs as a replica. */
  follows(name: string, limitMs: number): void {
    this.until(`${name} follows`, () => this.sim.machine(name).isRunning && !this.isPrimary(name), limitMs);
  }

  /** Checks that GET returns a value that contains `part`. */
  holds(key: string, part: string): void {
    this.must(`${key} has ${part}`, this.client('7002', 'GET', key).includes(part));
  }

  /** Checks that `view` returns the expected value on every running node. */
  allSay(what: string, expected: string, view: (facts: Readonly<ClusterState>) => string): void {
    for (const { name, node } of this.sim.running) {
      const facts = node?.membership?.cluster.facts;
      const said = facts === undefined ? 'nothing' : view(facts);
      this.must(`${what}: ${name} reports ${said} instead of ${expected}`, said === expected);
    }
  }

  facts(name: string): Readonly<ClusterState> {
    const facts = this.sim.machine(name).node?.membership?.cluster.facts;
    if (facts === undefined) throw new Error(`${name} is not running`);
    return facts;
  }

  allAgree(limitMs: number): void {
    this.until('all nodes agree', () => agree(this.sim.running), limitMs);
  }

  /** Runs a command on one node and adds the command and its reply to the trace. */
  at(name: string, ...words: readonly string[]): string {
    const answer = this.ask(name, [words]);
    this.sim.story.note(`${words.join(' ')} at ${name}: ${answer}`);
    return answer;
  }

  private ask(name: string, requests: readonly (readonly string[])[]): string {
    const reply = this.sim.machine(name).commands(...requests);
    return reply === null ? 'no answer' : reply.toString('latin1').trim().replaceAll('\r\n', ' ');
  }

  /** Runs a command like a cluster client, following MOVED and ASK. */
  client(first: string, ...words: readonly string[]): string {
    let place = first;
    let requests = [words];
    for (let i = 0; i < MAX_REDIRECTIONS; i++) {
      const answer = this.ask(place, requests);
      this.sim.story.note(`a client says ${words.join(' ')} to ${place}: ${answer}`);
      const isAsk = answer.startsWith('-ASK ');
      if (!isAsk && !answer.startsWith('-MOVED ')) return answer;
      requests = isAsk ? [['ASKING'], words] : [words];
      place = answer.slice(answer.lastIndexOf(':') + 1);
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
