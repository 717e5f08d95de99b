/**
 * Draws the faults while the run goes on. The protocol's critical moments last a few milliseconds, so a schedule that
 * is drawn in advance would miss them. Each seed uses some kinds of fault, and aims them at some of the steps.
 */
import { AtomicMigrator } from '../clients/atomic-migrator.js';
import type { Fault } from '../faults/fault.js';
import { FaultInjector } from '../faults/injector.js';
import { Random } from '../random.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';
import { claimantsOf } from './clients.js';
import { HANDOFF_STEPS, type Observer, type ProtocolStep, SHARD_STEPS, stateOf } from './observer.js';
import { operate } from './operator.js';
import { type DurableSetting, FIRST_PORT, NODE_TIMEOUT_MS } from './setting.js';

type Untimed<T> = T extends unknown ? Omit<T, 'atMs'> : never;
type Strike = (victim: Machine) => void;

/** The share of the seeds that may destroy a shard's last copy or its majority. Such a shard must stop serving. */
const DESTRUCTIVE_SHARE = 0.1;
/** Aimed faults cause further steps, so their number is limited. */
const AIMED_PER_RANDOM_FAULT = 1;
const BAN_MS = 60_000;

export class DurableFaults {
  count = 0;
  /** Until then, the cluster may refuse a running node that was forgotten. */
  bannedUntil = 0;
  /** The added machines that wait for slots. */
  readonly spares: Machine[] = [];
  private readonly random: Random;
  private readonly injector: FaultInjector;
  private readonly migrator: AtomicMigrator;
  private readonly strikes: readonly Strike[];
  private readonly aimedAt: readonly ProtocolStep[];
  private readonly isDestructive: boolean;
  private aimedLeft = AIMED_PER_RANDOM_FAULT;
  private hasAdded = false;
  private isHealed = false;

  constructor(
    private readonly sim: Simulation,
    private readonly observer: Observer,
    private readonly setting: DurableSetting,
  ) {
    const random = (this.random = new Random(sim.seed, 82));
    this.injector = new FaultInjector(sim);
    this.migrator = new AtomicMigrator(sim);
    const groups = [this.networkFaults(), this.processFaults(), this.operatorFaults()];
    this.strikes = groups.flatMap((group) => random.shuffle(group).slice(0, 1 + random.below(3)));
    this.aimedAt = [...random.shuffle(SHARD_STEPS).slice(0, 2), ...random.shuffle(HANDOFF_STEPS).slice(0, 2)];
    this.isDestructive = random.chance(DESTRUCTIVE_SHARE);
  }

  strikeAtRandom(): void {
    this.aimedLeft += AIMED_PER_RANDOM_FAULT;
    this.strike(this.random.pick(this.sim.machines));
  }

  onStep(step: ProtocolStep, machine: Machine): void {
    const { random, sim } = this;
    if (this.aimedLeft === 0 || !this.aimedAt.includes(step) || random.chance(0.4)) return;
    this.aimedLeft--;
    const victim = random.chance(0.6) ? machine : this.peerOf(machine);
    sim.clock.after(random.chance(0.4) ? 0 : random.between(0, 5), () => this.strike(victim));
  }

  move(slot: number): void {
    const [source] = claimantsOf(this.sim, slot);
    const targets = this.sim.running.filter((each) => each !== source && !each.node?.isReplica);
    if (source !== undefined && targets.length > 0) this.migrator.move([slot], source, this.random.pick(targets), 1);
  }

  heal(): void {
    this.isHealed = true;
    this.injector.heal();
    this.sim.trace.note('fault injection ends');
  }

  /** Makes one node fail for the rest of the run. Returns false if the cluster can spare none. */
  failOneNode(): boolean {
    const { sim, random } = this;
    if (sim.clock.now < this.bannedUntil) return false; // gossip can remove the forgotten node again
    const dispensable = sim.machines.filter((machine) => this.hasOtherCopy(machine));
    if (sim.machines.length < 3 || dispensable.length === 0) return false;
    const victim = random.pick(dispensable);
    const how = random.pick(['killed', 'paused', 'isolated']);
    sim.trace.note(`${victim.name} is ${how} for the rest of the run`);
    if (how === 'killed') this.injector.killPermanently([victim]);
    if (how === 'paused') victim.pause(Number.MAX_SAFE_INTEGER);
    for (const other of how === 'isolated' ? this.namesWithout([victim.name]) : []) {
      sim.network.cut(victim.name, other);
      sim.network.cut(other, victim.name);
    }
    return true;
  }

  private strike(victim: Machine): void {
    if (this.isHealed) return;
    this.count++;
    this.random.pick(this.strikes)(victim);
  }

  private networkFaults(): Strike[] {
    const { random } = this;
    const cut = (from: string[], to: string[]): void => this.inject({ kind: 'cut', from, to, forMs: this.drawMs() });
    const split = (here: string[], there = this.namesWithout(here)): void =>
      this.inject({ kind: 'split', here, there, forMs: this.drawMs() });
    const some = (name: string): string[] => this.namesWithout([name]).filter(() => random.chance(0.5));
    const link = (victim: Machine) => ({ a: victim.name, b: this.peerOf(victim).name });
    return [
      ({ name }) => split([name]),
      ({ name }) => split([name, ...some(name)]),
      ({ name }) => cut([name], random.pick([some(name), this.namesWithout([name])])),
      ({ name }) => cut(random.pick([some(name), this.namesWithout([name])]), [name]),
      (victim) => this.inject({ kind: 'reset', ...link(victim) }),
      (victim) => this.inject({ kind: 'skew', ...link(victim), maxMs: random.below(400), forMs: this.drawMs() }),
      (victim) => {
        // The old primary is deposed before any of its timeouts can stop it.
        const peer = this.peerOf(victim);
        split([peer.name], random.chance(0.5) ? [victim.name] : undefined);
        for (const each of [victim, peer]) operate(each, 'CLUSTER', 'FAILOVER', 'FORCE');
      },
    ];
  }

  private processFaults(): Strike[] {
    const { random, sim } = this;
    const { persistence } = this.setting;
    const isAlways = persistence === 'always';
    const stop = (kind: 'kill' | 'power', { name }: Machine): void =>
      this.inject({ kind, machine: name, downMs: this.drawMs() });
    const crash = ({ name }: Machine): void =>
      this.inject({ kind: 'crash', machine: name, steps: 1 + random.below(12), power: random.chance(0.5) });
    const shutDown = (victim: Machine): void => operate(victim, 'SHUTDOWN', ...random.pick([[], ['NOW']]));
    const one = (keepsCopy: boolean, strike: Strike) => (victim: Machine) => {
      if (keepsCopy || this.mayLoseCopy(victim)) strike(victim);
      else this.inject({ kind: 'pause', machine: victim.name, forMs: this.drawMs() });
    };
    const all = (keepsCopy: boolean, strike: Strike) => (victim: Machine) => {
      if ((keepsCopy || this.isDestructive) && random.chance(0.3)) for (const machine of sim.running) strike(machine);
      else one(keepsCopy, strike)(victim);
    };
    return [
      one(isAlways, (victim) => stop('kill', victim)),
      all(isAlways, (victim) => stop('power', victim)),
      one(isAlways, crash),
      all(persistence !== 'none', shutDown),
      one(false, (victim) => this.loseFiles(victim)),
      ({ name }) => this.inject({ kind: 'pause', machine: name, forMs: this.drawMs() }),
      ({ name }) => this.inject({ kind: 'slow-sync', machine: name, syncMs: random.below(80), forMs: this.drawMs() }),
    ];
  }

  private operatorFaults(): Strike[] {
    const { random, observer } = this;
    return [
      (victim) => operate(victim.node?.isReplica ? victim : this.peerOf(victim), 'CLUSTER', 'FAILOVER'),
      (victim) => operate(victim.node?.isReplica ? victim : this.peerOf(victim), 'CLUSTER', 'FAILOVER', 'FORCE'),
      (victim) => operate(victim, 'CLUSTER', 'BUMPEPOCH'),
      (victim) => operate(victim, 'CLUSTER', 'REPLICATE', random.pick(observer.shards).primary),
      (victim) => {
        this.bannedUntil = this.sim.clock.now + BAN_MS;
        operate(victim, 'CLUSTER', 'FORGET', random.pick(random.pick(observer.shards).voters));
      },
      (victim) => victim.node?.isReplica && this.mayLoseVoter(victim) && operate(victim, 'CLUSTER', 'RESET'),
      ({ name }) => this.inject({ kind: 'clock', machine: name, byMs: random.below(7_200_000) - 3_600_000 }),
      () => this.addNode(),
    ];
  }

  private addNode(): void {
    if (this.hasAdded) return;
    this.hasAdded = true;
    const machine = this.sim.addMachine(FIRST_PORT + this.sim.machines.length, this.setting.conf);
    this.sim.trace.note(`${machine.name} is added`);
    if (this.setting.movesSlots) this.spares.push(machine);
    machine.boot();
  }

  private loseFiles(victim: Machine): void {
    const { disk } = victim;
    const choices = [['nodes.conf'], ['nodes.conf', '.copy-id']];
    const kept = this.random.chance(0.5) && this.mayLoseVoter(victim) ? [] : this.random.pick(choices);
    victim.kill(`it loses its files, and keeps ${kept.join(' and ') || 'none'}`);
    for (const path of disk.paths()) if (!kept.some((name) => path.includes(name))) disk.remove(path);
    disk.syncNames();
    this.observer.savedCopies.delete(victim);
    if (kept.length === 0) this.observer.ids.delete(victim);
  }

  private mayLoseCopy(victim: Machine): boolean {
    return this.isDestructive || this.hasOtherCopy(victim);
  }

  private hasOtherCopy(victim: Machine): boolean {
    const record = stateOf(victim)?.own?.record;
    if (record === undefined) return false;
    return [record, this.observer.committed.get(record.shard) ?? record].every((each) =>
      this.observer.holdersOf(each).some((holder) => holder !== victim && holder.disk.crashIn === null),
    );
  }

  private mayLoseVoter(victim: Machine): boolean {
    const { ids, shards } = this.observer;
    const others = [...ids.values()].filter((id) => id !== ids.get(victim));
    const isSafe = shards.every(({ voters }) => 2 * voters.filter((id) => others.includes(id)).length > voters.length);
    return isSafe || this.isDestructive;
  }

  /** Returns another machine, usually of the same shard. */
  private peerOf(machine: Machine): Machine {
    const others = this.sim.machines.filter((each) => each !== machine);
    const inShard = others.filter((each) => stateOf(each)?.shardId === stateOf(machine)?.shardId);
    return this.random.pick(inShard.length > 0 && this.random.chance(0.8) ? inShard : others);
  }

  private namesWithout(names: readonly string[]): string[] {
    return this.sim.machines.map(({ name }) => name).filter((name) => !names.includes(name));
  }

  /** Some faults end before any node notices, and others outlast an election. */
  private drawMs(): number {
    return this.random.below(this.random.pick([0.2, 2, 5]) * NODE_TIMEOUT_MS);
  }

  private inject(fault: Untimed<Fault>): void {
    this.injector.schedule([{ ...fault, atMs: 0 }]);
  }
}
