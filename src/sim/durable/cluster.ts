/**
 * A cluster under `durability quorum`, with clients whose history of each key must be linearizable.
 *
 *   form ──▶ faults under load ──▶ heal and recover ──▶ use every key ──▶ fail one node ──▶ use every key
 */
import type { ProfileName } from '../../base/profiles.js';
import { slotOfKey } from '../../proxy/routing/keys.js';
import { type ClusterPhases, repeat } from '../cluster/workload.js';
import type { Fault } from '../faults/fault.js';
import type { FaultContext } from '../faults/plan.js';
import { RemovalWatcher } from '../invariants/removals.js';
import { StallWatcher } from '../invariants/stalls.js';
import { Random } from '../random.js';
import type { Counts, Run, Steps } from '../seeded/runner.js';
import { addMachines, formCluster } from '../simulation/formation.js';
import type { Machine, RunningMachine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';
import { Clients, claimantsOf } from './clients.js';
import { DurableFaults } from './faults.js';
import { KeyHistory } from './history.js';
import { INVARIANTS } from './invariants.js';
import { covers, Observer, stateOf } from './observer.js';
import { assignLostSlots, repairMembership } from './operator.js';
import { Recovery } from './recovery.js';
import { type DurableSetting, drawSetting, NODE_TIMEOUT_MS } from './setting.js';

/** One key in each quarter of the slots. */
const KEYS = ['b', 'c', 'd', 'a'];
const RECOVERY_MS = 30_000;
/** A replica retries a failed AOF rewrite within a minute. */
const AOF_RETRY_MS = 70_000;
/** Less than `repl-timeout`, which would also end the wait for a silent replica. */
const SERVED_IN_MS = 4500;
/** The mean time between two actions of each kind. */
const INTERVAL_MS = { command: 40, fault: 700, move: 600, repair: 500 };

export class DurableCluster implements ClusterPhases {
  readonly isDurable = true;
  readonly compat: ProfileName;
  readonly hasModules: boolean;
  readonly conf: string[];
  private readonly sim: Simulation;
  private readonly setting: DurableSetting;
  private readonly random: Random;
  private readonly histories: KeyHistory[];
  private readonly observer: Observer;
  private readonly clients: Clients;
  private readonly faults: DurableFaults;
  private readonly recovery: Recovery;
  private stranded = 0;

  constructor(readonly run: Run) {
    const sim = (this.sim = run.sim);
    const setting = (this.setting = drawSetting(run.options));
    this.compat = setting.compat;
    this.hasModules = setting.hasModules;
    this.conf = setting.conf;
    this.random = new Random(sim.seed, 80);
    this.histories = KEYS.map((key) => this.historyOf(key, () => !this.observer.takeovers.affectsSlot(slotOfKey(key))));
    this.observer = new Observer(sim, this.histories, setting.persistence);
    this.clients = new Clients(
      sim,
      (history) => this.histories.includes(history) && this.observer.checkCopies(history),
    );
    this.faults = new DurableFaults(run, this.observer, setting);
    this.recovery = new Recovery(sim, this.observer, this.histories);
    sim.watchers.push(new StallWatcher(sim, NODE_TIMEOUT_MS), new RemovalWatcher(sim));
  }

  get counts(): Counts {
    const { clients, observer, faults, run, stranded } = this;
    return { ...clients.counts, ...observer.counts, faults: run.faults.length, stranded, takeovers: faults.takeovers };
  }

  get keepsEveryWrite(): boolean {
    return this.faults.takeovers === 0;
  }

  copiesOf(slot: number): RunningMachine[] {
    const record = this.observer.shards.find(({ slots }) => covers(slots, slot));
    return record === undefined || !this.keepsEveryWrite ? [] : this.observer.holdersOf(record);
  }

  onCriticalMoment(machine: Machine): void {
    this.faults.aimAt(machine);
  }

  form(lines: readonly string[]): void {
    const { sim, setting } = this;
    this.conf.push(...lines);
    sim.trace.note(`configuration: ${this.conf.join(', ')}`);
    if (!formCluster(sim, addMachines(sim, setting), setting)) sim.violate(INVARIANTS.recovers, 'it does not form');
    this.awaitRecovery();
  }

  startFaults(hosts: readonly string[], drawFurther: (context: FaultContext) => Fault[]): void {
    const { sim, random, histories, observer, clients, faults, setting } = this;
    const { chaosMs } = this.run;
    observer.onStep = (step, machine) => {
      faults.onStep(step, machine);
      const claimed = histories.filter(({ slot }) => claimantsOf(sim, slot).includes(machine));
      const history = random.pick(claimed.length > 0 ? claimed : histories);
      for (const withinMs of [1, 10]) sim.clock.after(random.between(0, withinMs), () => clients.use(history));
    };
    const every = (meanMs: number, action: () => void): void => repeat(sim, random.fork(), meanMs, chaosMs, action);
    every(INTERVAL_MS.command, () => clients.use(random.pick(histories)));
    const density = this.run.features.includes('storm') ? 2 : 1;
    every(INTERVAL_MS.fault / density, () => faults.strikeAtRandom());
    every(INTERVAL_MS.repair, () => repairMembership(sim, observer, faults.spares));
    if (setting.movesSlots)
      every(INTERVAL_MS.move / density, () => faults.moveOneOf(histories.map(({ slot }) => slot)));
    const machines = sim.machines.map(({ name }) => name);
    const primaries = machines.slice(0, setting.primaries);
    const hasAof = this.conf.includes('appendonly yes');
    faults.schedule(
      drawFurther({ machines, primaries, others: hosts, chaosMs, nodeTimeoutMs: NODE_TIMEOUT_MS, hasAof }),
    );
  }

  *recover(): Steps<boolean> {
    const { sim, observer, recovery, faults } = this;
    faults.heal();
    repeat(sim, this.random, INTERVAL_MS.repair, Number.POSITIVE_INFINITY, () => {
      repairMembership(sim, observer);
      if (!this.keepsEveryWrite) assignLostSlots(sim, observer);
    });
    yield* this.run.passUntil(() => recovery.describeProblem() === null, this.recoveryMs);
    this.awaitRecovery(0);
    if (faults.takesOver) this.takeOverStranded();
    if (!this.keepsEveryWrite) this.startNewHistories();
    this.stranded = recovery.stranded.length;
    for (const { shard } of recovery.stranded) sim.allowances.use('stranded-shard', shard);
    this.expectServed(recovery.availableKeys, INVARIANTS.recovers);
    this.awaitRecovery();
    return this.stranded === 0;
  }

  finish(): void {
    if (this.sim.violation !== null || this.stranded > 0) return;
    this.awaitRecovery();
    if (this.faults.failOneNode()) this.expectServed(this.histories, INVARIANTS.survives);
  }

  /** Does what the manual advises for a shard without a complete copy or a majority. */
  private takeOverStranded(): void {
    const { sim, recovery } = this;
    for (const { shard } of recovery.stranded) {
      const members = sim.running.filter((machine) => stateOf(machine)?.shardId === shard);
      if (members.length === 0 || sim.violation !== null) continue;
      const member = this.random.pick(members);
      if (stateOf(member)?.awaitsAof) {
        this.faults.takeOver(member); // refused, but it starts the rewrite if the AOF is off
        sim.passUntil(() => !stateOf(member)?.awaitsAof, AOF_RETRY_MS);
      }
      this.faults.takeOver(member);
      if (!sim.passUntil(() => recovery.stranded.every((each) => each.shard !== shard), RECOVERY_MS))
        sim.violate(INVARIANTS.recovers, `TAKEOVER does not recover the shard ${shard}`);
    }
    this.awaitRecovery();
  }

  /** TAKEOVER may lose writes. Once the cluster has recovered from it, the promise holds again for new ones. */
  private startNewHistories(): void {
    this.sim.allowances.use('durable-takeover', this);
    const { histories, observer } = this;
    for (const [i, { key, slot }] of histories.entries())
      if (observer.takeovers.affectsSlot(slot)) histories[i] = this.historyOf(`{${key}}later`, () => true);
    observer.hasRecovered = true;
  }

  private historyOf(key: string, isChecked: () => boolean): KeyHistory {
    return new KeyHistory(key, (text) => isChecked() && this.sim.violate(INVARIANTS.linearizable, text));
  }

  private get recoveryMs(): number {
    return RECOVERY_MS + Math.max(0, this.faults.bannedUntil - this.sim.clock.now);
  }

  private awaitRecovery(limitMs = this.recoveryMs): void {
    const { sim, recovery } = this;
    if (!sim.passUntil(() => recovery.describeProblem() === null, limitMs))
      sim.violate(INVARIANTS.recovers, recovery.describeProblem() ?? '');
  }

  private expectServed(histories: readonly KeyHistory[], invariant: string): void {
    const waiting = new Set(histories);
    const probe = (): boolean => {
      for (const history of waiting) this.clients.probe(history, () => waiting.delete(history));
      return waiting.size === 0;
    };
    if (!this.sim.passUntil(probe, SERVED_IN_MS))
      this.sim.violate(invariant, `clients cannot use the keys ${[...waiting].map(({ key }) => key).join(' ')}`);
  }
}
