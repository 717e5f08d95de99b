/**
 * A world that plays a plot: a cluster is formed, then deeds are done at their moments, by hand or by a lesson.
 *
 *   −FORMED_IN_MS                       0                 1234           the moments of a show
 *        └─ machines, slots, MEET … ────┴─ deeds, beats ───┴──▶
 *
 * In one moment, what the world does comes first, then the beat (ten a second), then deeds: so a deed done live and the
 * same one in a plot give the same run.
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

/** All that a play takes from outside of its plot. */
export interface Props {
  readonly lessons: readonly Lesson[];
  /** Stock Lua 5.1 for scripts; null: there is none. */
  readonly lua: WasmModule | null;
}

/** Slow enough to see a packet fly. */
const LAG: Lag = [30, 90];
const FORMED_IN_MS = 20_000;
const FIRST_PORT = 7001;
/** A failover takes some four seconds: long enough to watch, short enough to wait for. */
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

/** Without Lua a script is refused, and does no harm. */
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
      throw new Error('no cluster forms with this configuration');
    for (let i = 0; i < plot.loners; i++) this.addMachine();
    this.runTo(0);
  }

  private addMachine(): Machine {
    const machine = this.sim.addMachine(FIRST_PORT + this.sim.machines.length, this.conf);
    machine.boot();
    return machine;
  }

  /** Moment of the show. */
  get now(): number {
    return this.sim.clock.now - FORMED_IN_MS;
  }

  /** Goes on with other steps; those that are done already are the same. */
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

  /** Checksum of the run until the last beat before a moment. */
  checksum(atMs: number): string {
    return this.checksums[Math.floor(atMs / BEAT_MS)] ?? '';
  }
}
