/**
 * One seeded run of a cluster under `durability quorum`.
 *
 *   form ──▶ faults under load ──▶ heal and recover ──▶ use every key ──▶ fail one node ──▶ use every key
 */
import type { ProfileName } from '../../base/profiles.js';
import { Random } from '../random.js';
import { addMachines, formCluster } from '../simulation/formation.js';
import { Simulation, type Violation } from '../simulation/simulation.js';
import { Clients, claimantsOf } from './clients.js';
import { DurableFaults } from './faults.js';
import { KeyHistory } from './history.js';
import { INVARIANTS } from './invariants.js';
import { Observer } from './observer.js';
import { repairMembership } from './operator.js';
import { Recovery } from './recovery.js';
import { CHAOS_MS, type DurableSetting, drawSetting } from './setting.js';

/** One key in each quarter of the slots. */
const KEYS = ['b', 'c', 'd', 'a'];
const RECOVERY_MS = 30_000;
/** Less than `repl-timeout`, which would also end the wait for a silent replica. */
const SERVED_IN_MS = 4500;
/** The mean time between two actions of each kind. */
const INTERVAL_MS = { command: 40, fault: 700, move: 600, repair: 500 };

export interface DurableRunOptions {
  readonly seed: number;
  readonly chaosMs?: number;
  readonly compat?: ProfileName;
  readonly isTraced: boolean;
}

export interface DurableRunResult {
  readonly violation: Violation | null;
  readonly virtualMs: number;
  readonly counts: Readonly<Record<string, number>>;
  readonly checksum: string;
  readonly trace: readonly string[];
}

export function runDurable({ seed, chaosMs = CHAOS_MS, compat, isTraced }: DurableRunOptions): DurableRunResult {
  const sim = new Simulation(seed);
  sim.trace.isEnabled = isTraced;
  const counts = new DurableRun(sim, drawSetting(seed, compat)).run(chaosMs);
  const { checksum, lines } = sim.trace;
  return { violation: sim.violation, virtualMs: sim.clock.now, counts, checksum, trace: lines };
}

class DurableRun {
  private readonly random: Random;
  private readonly histories: readonly KeyHistory[];
  private readonly observer: Observer;
  private readonly clients: Clients;
  private readonly faults: DurableFaults;
  private readonly recovery: Recovery;

  constructor(
    private readonly sim: Simulation,
    private readonly setting: DurableSetting,
  ) {
    this.random = new Random(sim.seed, 80);
    this.histories = KEYS.map((key) => new KeyHistory(key, (text) => sim.violate(INVARIANTS.linearizable, text)));
    this.observer = new Observer(sim, this.histories, setting.persistence);
    this.clients = new Clients(sim, (history) => this.observer.checkCopies(history));
    this.faults = new DurableFaults(sim, this.observer, setting);
    this.recovery = new Recovery(sim, this.observer, this.histories);
  }

  run(chaosMs: number): DurableRunResult['counts'] {
    const { sim, setting, faults, recovery, observer } = this;
    sim.trace.note(`configuration: ${setting.conf.join(', ')}`);
    if (!formCluster(sim, addMachines(sim, setting), setting)) sim.violate(INVARIANTS.recovers, 'it does not form');
    this.awaitRecovery();
    this.injectFaults(chaosMs);
    faults.heal();
    this.repeat(INTERVAL_MS.repair, Number.POSITIVE_INFINITY, () => repairMembership(sim, observer));
    this.awaitRecovery();
    const stranded = recovery.stranded.length;
    this.expectServed(recovery.availableKeys, INVARIANTS.recovers);
    this.awaitRecovery();
    if (sim.violation === null && stranded === 0 && faults.failOneNode())
      this.expectServed(this.histories, INVARIANTS.survives);
    return { ...this.clients.counts, ...observer.counts, faults: faults.count, stranded };
  }

  private injectFaults(chaosMs: number): void {
    const { sim, random, histories, observer, clients, faults } = this;
    observer.onStep = (step, machine) => {
      faults.onStep(step, machine);
      const claimed = histories.filter(({ slot }) => claimantsOf(sim, slot).includes(machine));
      const history = random.pick(claimed.length > 0 ? claimed : histories);
      for (const withinMs of [1, 10]) sim.clock.after(random.between(0, withinMs), () => clients.use(history));
    };
    this.repeat(INTERVAL_MS.command, chaosMs, () => clients.use(random.pick(histories)));
    this.repeat(INTERVAL_MS.fault, chaosMs, () => faults.strikeAtRandom());
    this.repeat(INTERVAL_MS.repair, chaosMs, () => repairMembership(sim, observer, faults.spares));
    if (this.setting.movesSlots) this.repeat(INTERVAL_MS.move, chaosMs, () => faults.move(random.pick(histories).slot));
    sim.pass(chaosMs);
  }

  private repeat(meanMs: number, forMs: number, action: () => void): void {
    const delayMs = this.random.between(0, 2 * meanMs);
    if (delayMs >= forMs) return;
    this.sim.clock.after(delayMs, () => {
      action();
      this.repeat(meanMs, forMs - delayMs, action);
    });
  }

  private awaitRecovery(): void {
    const { sim, recovery, faults } = this;
    const limitMs = RECOVERY_MS + Math.max(0, faults.bannedUntil - sim.clock.now);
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
