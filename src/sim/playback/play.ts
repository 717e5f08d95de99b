/**
 * Runs a scenario in a simulation: forms the cluster, then applies the actions of the user or the lesson.
 *
 *   −FORMED_IN_MS                       0                 1234           playback time
 *        └─ machines, slots, MEET … ────┴─ actions, ticks ─┴──▶
 *
 * Within one instant, simulation events run first, then the tick (every 100 ms), then actions. An action therefore has
 * the same effect whether it is applied interactively or read from a scenario.
 */
import type { WasmModule } from '../../base/host.js';
import type { Lesson } from '../lessons/lesson.js';
import { addMachines, agree, formCluster, type ClusterShape } from '../simulation/formation.js';
import type { Machine } from '../simulation/machine.js';
import type { Lag } from '../simulation/network.js';
import { Simulation } from '../simulation/simulation.js';
import { Company } from './clients/company.js';
import { Hand } from './hand/deeds.js';
import { Film } from './film/film.js';
import { BEAT_MS } from './film/flights.js';
import { Teacher } from './teacher.js';
import type { Plot, Step } from './terms.js';

/** The dependencies of a run that are not part of its scenario. */
export interface Props {
  readonly lessons: readonly Lesson[];
  /** The Lua 5.1 module, or null to disable scripting. */
  readonly lua: WasmModule | null;
}

/** Network latency in ms, high enough to watch a packet travel. */
const LAG: Lag = [30, 90];
const FORMED_IN_MS = 20_000;
const FIRST_PORT = 7001;
/** With these settings a failover takes about four seconds. */
const CONF: readonly string[] = [
  'cluster-node-timeout 2500',
  'repl-timeout 10',
  'repl-diskless-sync-delay 0',
  'appendonly no',
  // No address is reused in the lab, and the extra request would change the checksum of every v1 link.
  'cluster-verify-primary-id no',
  // The order of a node's writes decides their latencies, so it is part of the checksum too.
  'repl-stream-before-replies no',
];

/** Without Lua, an ACL rule rejects scripts. */
const NO_SCRIPTS: readonly string[] = ['user default on nopass ~* &* +@all -@scripting'];

export class Play {
  readonly film: Film;
  readonly sim: Simulation;
  private readonly hand: Hand;
  private readonly company: Company;
  private readonly clients: number;
  private readonly conf: readonly string[];
  private readonly teacher: Teacher | null;
  private steps: readonly Step[];
  private stepsDone = 0;
  private beats = 0;
  private readonly checksums: string[] = [];

  constructor(plot: Plot, props: Props) {
    this.steps = plot.steps;
    this.sim = new Simulation(plot.seed, LAG);
    this.sim.trace.hashesContents = true;
    this.sim.lua = props.lua;
    this.film = new Film(this.sim, () => this.now);
    this.company = new Company(this.sim, this.film);
    this.hand = new Hand(this.sim, this.film, this.company, () => this.addMachine());
    const lesson = props.lessons.find(({ name }) => name === plot.lesson);
    this.teacher = lesson === undefined ? null : new Teacher(lesson, this.film, (deed) => this.hand.do(deed));
    this.clients = plot.clients;
    this.conf = [...CONF, ...(props.lua === null ? NO_SCRIPTS : []), ...plot.conf];
    const shape: ClusterShape = { ...plot, firstPort: FIRST_PORT, conf: this.conf };
    const machines = addMachines(this.sim, shape);
    if (plot.primaries > 0 && !(formCluster(this.sim, machines, shape) && agree(machines)))
      throw new Error('the cluster does not form with this configuration');
    for (let i = 0; i < plot.loners; i++) this.addMachine();
    this.runTo(0);
  }

  private addMachine(): Machine {
    const machine = this.sim.addMachine(FIRST_PORT + this.sim.machines.length, this.conf);
    machine.boot();
    return machine;
  }

  /** The playback time. */
  get now(): number {
    return this.sim.clock.now - FORMED_IN_MS;
  }

  /** Replaces the steps. Those that have already been applied must be unchanged. */
  follow(steps: readonly Step[]): void {
    this.steps = steps;
  }

  runTo(atMs: number): void {
    for (;;) {
      const beatAt = this.beats * BEAT_MS;
      const step = this.steps[this.stepsDone];
      const until = Math.min(atMs, beatAt, step?.atMs ?? atMs);
      this.sim.clock.runUntil(FORMED_IN_MS + until, () => false);
      if (until === beatAt) this.beat(beatAt);
      else if (step !== undefined && until === step.atMs) {
        this.stepsDone++;
        this.hand.do(step.deed);
      } else return;
    }
  }

  private beat(atMs: number): void {
    this.beats++;
    this.film.flights.beat();
    this.checksums.push(this.sim.trace.checksum);
    if (atMs === 0) this.company.resize(this.clients);
    this.company.beat(atMs);
    this.teacher?.beat(atMs);
  }

  /** Returns the checksum at the last tick at or before `atMs`. */
  checksum(atMs: number): string {
    return this.checksums[Math.floor(atMs / BEAT_MS)] ?? '';
  }
}
