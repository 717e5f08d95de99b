/**
 * Draws the faults while the run goes on. The protocol's critical moments last a few milliseconds, so a schedule that
 * is drawn in advance would miss them. Each seed uses some kinds of fault, and aims them at some of the steps.
 */
import { AtomicMigrator } from '../clients/atomic-migrator.js';
import { describeFault, type Fault } from '../faults/fault.js';
import { FaultInjector } from '../faults/injector.js';
import { Random } from '../random.js';
import type { Run } from '../seeded/runner.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';
import { claimantsOf } from './clients.js';
import { HANDOFF_STEPS, type Observer, type ProtocolStep, SHARD_STEPS, stateOf } from './observer.js';
import { operate } from './operator.js';
import { type DurableSetting, FIRST_PORT, NODE_TIMEOUT_MS } from './setting.js';

type Untimed<T> = T extends unknown ? Omit<T, 'atMs'> : never;
type Strike = (victim: Machine) => unknown;

/** The share of the seeds that may destroy a shard's last copy or its majority. Such a shard must stop serving. */
const DESTRUCTIVE_SHARE = 0.1;
const TAKEOVER_SHARE = 0.15;
const FULL_DISK_SHARE = 0.25;
/** Aimed faults cause further steps, so their number is limited. */
const AIMED_PER_RANDOM_FAULT = 1;
const BAN_MS = 60_000;

export class DurableFaults {
  takeovers = 0;
  /** True if this seed's operator uses CLUSTER FAILOVER TAKEOVER. */
  readonly takesOver: boolean;
  /** Until then, the cluster may refuse a running node that was forgotten. */
  bannedUntil = 0;
  /** The added machines that wait for slots. */
  readonly spares: Machine[] = [];
  private readonly sim: Simulation;
  /** Each source of faults has its own generator, so that a fault that is left out does not shift the other sources. */
  private readonly sources: Readonly<Record<'random' | 'aimed' | 'move', Random>>;
  /** The generator of the fault that is being injected. */
  private random: Random;
  /** What that fault has done. */
  private readonly actions: string[] = [];
  private readonly injector: FaultInjector;
  private readonly migrator: AtomicMigrator;
  private readonly strikes: readonly Strike[];
  private readonly aimedAt: readonly ProtocolStep[];
  private readonly isDestructive: boolean;
  private aimedLeft = AIMED_PER_RANDOM_FAULT;
  private hasAdded = false;
  private isHealed = false;

  constructor(
    private readonly run: Run,
    private readonly observer: Observer,
    private readonly setting: DurableSetting,
  ) {
    const sim = (this.sim = run.sim);
    const random = (this.random = new Random(sim.seed, 82));
    this.injector = new FaultInjector(sim);
    this.migrator = new AtomicMigrator(sim);
    this.injector.onReshard = (slots, _from, to) => this.move(slots[0]!, sim.machine(to));
    const groups = [this.networkFaults(), this.processFaults(), this.operatorFaults()];
    const strikes = groups.flatMap((group) => random.shuffle(group).slice(0, 1 + random.below(3)));
    this.aimedAt = [...random.shuffle(SHARD_STEPS).slice(0, 2), ...random.shuffle(HANDOFF_STEPS).slice(0, 2)];
    this.isDestructive = random.chance(DESTRUCTIVE_SHARE);
    this.takesOver = random.chance(this.isDestructive ? 0.5 : TAKEOVER_SHARE);
    if (new Random(sim.seed, 89).chance(FULL_DISK_SHARE)) strikes.push((victim) => this.fillDisk(victim));
    this.strikes = this.takesOver ? [...strikes, (victim) => this.takeOver(victim)] : strikes;
    this.sources = { random: random.fork(), aimed: random.fork(), move: random.fork() };
  }

  /** Schedules the faults of the workloads. */
  schedule(faults: readonly Fault[]): void {
    this.injector.schedule(faults);
  }

  strikeAtRandom(): void {
    this.aimedLeft += AIMED_PER_RANDOM_FAULT;
    this.perform('random', () => this.strike(this.random.pick(this.sim.machines)));
  }

  onStep(step: ProtocolStep, machine: Machine): void {
    if (this.aimedAt.includes(step)) this.aimAt(machine);
  }

  /** Strikes the machine or a peer within the next milliseconds, unless there have been enough aimed faults. */
  aimAt(machine: Machine): void {
    const { aimed } = this.sources;
    if (this.aimedLeft === 0 || aimed.chance(0.4)) return;
    this.aimedLeft--;
    this.sim.clock.after(aimed.chance(0.4) ? 0 : aimed.between(0, 5), () =>
      this.perform('aimed', () => this.strike(this.random.chance(0.6) ? machine : this.peerOf(machine))),
    );
  }

  moveOneOf(slots: readonly number[]): void {
    this.perform('move', () => {
      const slot = this.random.pick(slots);
      const targets = this.sim.running.filter(
        (each) => !each.node?.isReplica && !claimantsOf(this.sim, slot).includes(each),
      );
      if (targets.length > 0) this.move(slot, this.random.pick(targets));
    });
  }

  takeOver(machine: Machine): void {
    const { shards } = this.observer.takeovers;
    // The observer sees the new record before the reply arrives.
    shards.push(stateOf(machine)?.shardId ?? '');
    if (this.operate(machine, 'CLUSTER', 'FAILOVER', 'TAKEOVER').includes(': -')) shards.pop();
    else this.takeovers++;
  }

  heal(): void {
    this.isHealed = true;
    this.injector.heal();
    this.sim.trace.note('fault injection ends');
  }

  /** Makes one node fail for the rest of the run. Returns false if the cluster can spare none. */
  failOneNode(): boolean {
    const { sim } = this;
    const { random } = this.sources;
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

  private perform(source: keyof DurableFaults['sources'], action: () => void): void {
    if (this.isHealed) return;
    this.run.strike(source, this.sources[source], (random) => {
      this.random = random;
      this.actions.length = 0;
      action();
      return this.actions.length > 0 ? this.actions.join('; ') : null;
    });
  }

  private strike(victim: Machine): void {
    this.random.pick(this.strikes)(victim);
  }

  private move(slot: number, target: Machine): void {
    const [source] = claimantsOf(this.sim, slot);
    if (source === undefined || !this.setting.movesSlots) return;
    this.actions.push(`slot ${slot} moves from ${source.name} to ${target.name}`);
    this.migrator.move([slot], source, target, 1);
  }

  private operate(machine: Machine, ...args: readonly string[]): string {
    const note = operate(machine, ...args);
    this.actions.push(note);
    return note;
  }

  private networkFaults(): Strike[] {
    const cut = (from: string[], to: string[]): void => this.inject({ kind: 'cut', from, to, forMs: this.drawMs() });
    const split = (here: string[], there = this.namesWithout(here)): void =>
      this.inject({ kind: 'split', here, there, forMs: this.drawMs() });
    const some = (name: string): string[] => this.namesWithout([name]).filter(() => this.random.chance(0.5));
    const link = (victim: Machine) => ({ a: victim.name, b: this.peerOf(victim).name });
    return [
      ({ name }) => split([name]),
      ({ name }) => split([name, ...some(name)]),
      ({ name }) => cut([name], this.random.pick([some(name), this.namesWithout([name])])),
      ({ name }) => cut(this.random.pick([some(name), this.namesWithout([name])]), [name]),
      (victim) => this.inject({ kind: 'reset', ...link(victim) }),
      (victim) => this.inject({ kind: 'skew', ...link(victim), maxMs: this.random.below(400), forMs: this.drawMs() }),
      (victim) => {
        // The old primary is deposed before any of its timeouts can stop it.
        const peer = this.peerOf(victim);
        split([peer.name], this.random.chance(0.5) ? [victim.name] : undefined);
        for (const each of [victim, peer]) this.operate(each, 'CLUSTER', 'FAILOVER', 'FORCE');
      },
    ];
  }

  private processFaults(): Strike[] {
    const { sim } = this;
    const { persistence } = this.setting;
    const isAlways = persistence === 'always';
    const stop = (kind: 'kill' | 'power', { name }: Machine): void =>
      this.inject({ kind, machine: name, downMs: this.drawMs() });
    const crash = ({ name }: Machine): void =>
      this.inject({ kind: 'crash', machine: name, steps: 1 + this.random.below(12), power: this.random.chance(0.5) });
    const shutDown = (victim: Machine): unknown => this.operate(victim, 'SHUTDOWN', ...this.random.pick([[], ['NOW']]));
    const one = (keepsCopy: boolean, strike: Strike) => (victim: Machine) => {
      if (keepsCopy || this.mayLoseCopy(victim)) strike(victim);
      else this.inject({ kind: 'pause', machine: victim.name, forMs: this.drawMs() });
    };
    const all = (keepsCopy: boolean, strike: Strike) => (victim: Machine) => {
      if ((keepsCopy || this.isDestructive) && this.random.chance(0.3))
        for (const machine of sim.running) strike(machine);
      else one(keepsCopy, strike)(victim);
    };
    return [
      one(isAlways, (victim) => stop('kill', victim)),
      all(isAlways, (victim) => stop('power', victim)),
      one(isAlways, crash),
      all(persistence !== 'none', shutDown),
      one(false, (victim) => this.loseFiles(victim)),
      ({ name }) => this.inject({ kind: 'pause', machine: name, forMs: this.drawMs() }),
      ({ name }) =>
        this.inject({ kind: 'slow-sync', machine: name, syncMs: this.random.below(80), forMs: this.drawMs() }),
    ];
  }

  private operatorFaults(): Strike[] {
    const { observer } = this;
    return [
      (victim) => this.operate(victim.node?.isReplica ? victim : this.peerOf(victim), 'CLUSTER', 'FAILOVER'),
      (victim) => this.operate(victim.node?.isReplica ? victim : this.peerOf(victim), 'CLUSTER', 'FAILOVER', 'FORCE'),
      (victim) => this.operate(victim, 'CLUSTER', 'BUMPEPOCH'),
      (victim) => this.operate(victim, 'CLUSTER', 'REPLICATE', this.random.pick(observer.shards).primary),
      (victim) => {
        this.bannedUntil = this.sim.clock.now + BAN_MS;
        this.operate(victim, 'CLUSTER', 'FORGET', this.random.pick(this.random.pick(observer.shards).voters));
      },
      (victim) => victim.node?.isReplica && this.mayLoseVoter(victim) && this.operate(victim, 'CLUSTER', 'RESET'),
      ({ name }) => this.inject({ kind: 'clock', machine: name, byMs: this.random.below(7_200_000) - 3_600_000 }),
      () => this.addNode(),
    ];
  }

  /** Several nodes can share a disk. */
  private fillDisk(victim: Machine): void {
    const room = this.random.chance(0.6) ? 0 : this.random.below(2000);
    for (const { name } of this.random.chance(0.3) ? this.sim.machines : [victim])
      this.inject({ kind: 'full', machine: name, room, forMs: this.drawMs() });
  }

  private addNode(): void {
    if (this.hasAdded) return;
    this.hasAdded = true;
    const machine = this.sim.addMachine(FIRST_PORT + this.sim.machineCount, this.setting.conf);
    this.sim.trace.note(`${machine.name} is added`);
    this.actions.push(`${machine.name} is added`);
    if (this.setting.movesSlots) this.spares.push(machine);
    machine.boot();
  }

  private loseFiles(victim: Machine): void {
    const { disk } = victim;
    const choices = [['nodes.conf'], ['nodes.conf', '.copy-id']];
    const kept = this.random.chance(0.5) && this.mayLoseVoter(victim) ? [] : this.random.pick(choices);
    const loss = `loses its files, and keeps ${kept.join(' and ') || 'none'}`;
    this.actions.push(`${victim.name} ${loss}`);
    victim.kill(`it ${loss}`);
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
    this.actions.push(describeFault({ ...fault, atMs: 0 }));
    this.injector.schedule([{ ...fault, atMs: 0 }]);
  }
}
