/**
 * The runner of all seeded simulations. A simulation supplies its deployment, clients, faults and final checks. The
 * runner supplies the virtual machines, draws the features, and keeps the list of faults that `shrink.ts` reduces.
 */
import type { WasmModule } from '../../base/host.js';
import type { ProfileName } from '../../base/profiles.js';
import { BUILTIN_MODULES } from '../../modules/builtin.js';
import { describeFault, type Fault } from '../faults/fault.js';
import { Random } from '../random.js';
import type { Allowance } from '../simulation/allowances.js';
import { Simulation, type Violation } from '../simulation/simulation.js';

export type Counts = Readonly<Record<string, number>>;

/**
 * A computation that yields whatever a participant from an impure layer returns, such as the copy tool's promises. Its
 * caller awaits each value before it resumes the computation.
 */
export type Steps<T> = Generator<unknown, T, void>;

export interface SeededSimulation {
  /** The default length of the fault phase. */
  chaosMs(features: readonly string[]): number;
  /** The words that follow the total of each count in a summary. */
  readonly labels: Readonly<Record<string, string>>;
  /**
   * The optional features, each with the share of the seeds that draw it. A feature with the share 1 cannot be left
   * out. New rows go last, so that the earlier ones keep their draws.
   */
  readonly features: Readonly<Record<string, number>>;
  play(run: Run): Steps<Counts>;
}

export interface RunOptions {
  readonly seed: number;
  readonly isTraced?: boolean;
  readonly hashesContents?: boolean;
  /** Needed if the run has scripts. */
  readonly lua?: () => WasmModule;
  /** The virtual time during which faults begin. */
  readonly chaosMs?: number;
  /** These options are otherwise drawn from the seed. */
  readonly compat?: ProfileName;
  readonly primaries?: number;
  readonly replicasEach?: number;
  readonly features?: readonly string[];
  /** Replaces the faults that an asynchronous cluster draws. */
  readonly faults?: readonly Fault[];
  /** The IDs of the faults to inject. Default: all. */
  readonly keptFaults?: ReadonlySet<string>;
}

export interface InjectedFault {
  /** Names the same fault in every run of the seed, whichever other faults are left out. */
  readonly id: string;
  readonly atMs: number;
  readonly text: string;
}

export interface RunResult {
  readonly violation: Violation | null;
  readonly features: readonly string[];
  readonly faults: readonly InjectedFault[];
  readonly counts: Counts;
  readonly allowances: Readonly<Partial<Record<Allowance, number>>>;
  readonly checksum: string;
  readonly trace: readonly string[];
  readonly virtualMs: number;
  readonly events: number;
}

const FEATURE_STREAM = 9;
const STEP_MS = 100;

export function* runSeed(simulation: SeededSimulation, options: RunOptions): Steps<RunResult> {
  const run = new Run(simulation, options);
  const counts = yield* simulation.play(run);
  const { sim, features, faults } = run;
  return {
    violation: sim.violation,
    features,
    faults: faults.filter(({ atMs }) => atMs <= sim.clock.now).sort((a, b) => a.atMs - b.atMs),
    counts,
    allowances: sim.allowances.counts,
    checksum: sim.trace.checksum,
    trace: sim.trace.lines,
    virtualMs: sim.clock.now,
    events: sim.events,
  };
}

export class Run {
  readonly sim: Simulation;
  readonly features: readonly string[];
  readonly chaosMs: number;
  readonly faults: InjectedFault[] = [];
  /** Advances the clock. A participant that uses promises replaces this function, so its result must be yielded. */
  pass: (ms: number) => unknown = (ms) => this.sim.pass(ms);
  private readonly drawnBySource = new Map<string, number>();

  constructor(
    simulation: SeededSimulation,
    readonly options: RunOptions,
  ) {
    const sim = (this.sim = new Simulation(options.seed));
    sim.modules = BUILTIN_MODULES;
    sim.lua = options.lua ?? null;
    sim.trace.isEnabled = options.isTraced ?? false;
    sim.trace.hashesContents = options.hashesContents ?? false;
    const random = new Random(options.seed, FEATURE_STREAM);
    this.features = Object.entries(simulation.features)
      .filter(([name, share]) => share === 1 || (options.features?.includes(name) ?? random.chance(share)))
      .map(([name]) => name);
    this.chaosMs = options.chaosMs ?? simulation.chaosMs(this.features);
  }

  /** Like `Simulation.passUntil`, for a condition that needs every participant to run. */
  *passUntil(condition: () => boolean, limitMs: number): Steps<boolean> {
    const { sim } = this;
    for (const end = sim.clock.now + limitMs; sim.clock.now < end && sim.violation === null; ) {
      if (condition()) return true;
      yield this.pass(Math.min(STEP_MS, end - sim.clock.now));
    }
    return condition();
  }

  /** Returns the planned faults that this run keeps. Their times count from now. */
  plan(source: string, faults: readonly Fault[]): Fault[] {
    return faults.filter((fault) => {
      const id = this.nextId(source);
      if (id !== null) this.faults.push({ id, atMs: this.sim.clock.now + fault.atMs, text: describeFault(fault) });
      return id !== null;
    });
  }

  /**
   * Injects a fault that depends on the state of the run, unless shrinking has left it out. `inject` describes what it
   * has done, or returns null. Its generator is forked from `random`, so that leaving it out shifts no other draw.
   */
  strike(source: string, random: Random, inject: (random: Random) => string | null): void {
    const [id, own, atMs] = [this.nextId(source), random.fork(), this.sim.clock.now];
    if (id === null) return;
    const text = inject(own);
    if (text !== null) this.faults.push({ id, atMs, text });
  }

  private nextId(source: string): string | null {
    const number = (this.drawnBySource.get(source) ?? 0) + 1;
    this.drawnBySource.set(source, number);
    const id = `${source} ${number}`;
    return (this.options.keptFaults?.has(id) ?? true) ? id : null;
  }
}
