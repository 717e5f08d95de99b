/**
 * Runs a scenario in a simulation: forms the cluster, then applies the actions of the user or the lesson.
 *
 *   −FORMED_IN_MS                       0                 1234           playback time
 *        └─ machines, slots, MEET … ────┴─ actions, ticks ─┴──▶
 *
 * Within one instant, simulation events run first, then the tick (every 100 ms), then actions. An action therefore has
 * the same effect whether it is applied interactively or read from a scenario.
 */
import { type Answerer, substitute } from '../exercises/substitution.js';
import type { Lesson } from '../lessons/lesson.js';
import { addMachines, agree, formCluster, type ClusterShape } from '../../sim/simulation/formation.js';
import type { Machine } from '../../sim/simulation/machine.js';
import type { Lag } from '../../sim/simulation/network.js';
import { Simulation } from '../../sim/simulation/simulation.js';
import { Workload } from './clients/workload.js';
import { ActionRunner } from './actions/action-runner.js';
import { Recording } from './recording/recording.js';
import { TICK_MS } from './recording/flights.js';
import { LessonRunner, nextObservation } from './lesson-runner.js';
import { type Service, type ServiceName, serviceNameOf } from './services/service.js';
import type { Scenario, Step } from './types.js';

/** The dependencies of a run that are not part of its scenario. */
export interface PlaybackOptions {
  readonly lessons: readonly Lesson[];
  /** The Lua 5.1 module, a function that loads it, or null to disable scripting. */
  readonly lua: Simulation['lua'];
  /** Needed for scenarios with sentinels or a proxy. */
  readonly services?: Readonly<Partial<Record<ServiceName, Service>>>;
  /** Answers the questions of an exercise while it is graded. Default: the scenario's recorded answers. */
  readonly answerer?: Answerer;
}

/** The network latency range in milliseconds. The latency is high enough for the user to watch a packet travel. */
const LAG: Lag = [30, 90];
const FORMED_IN_MS = 20_000;
/** A verdict needs several runs, and most of their cost would be the idle time after a small cluster has formed. */
const EXERCISE_FORMED_IN_MS = 8000;
const FIRST_PORT = 7001;
/** With these settings a failover takes about four seconds. */
const CONF: readonly string[] = [
  'cluster-node-timeout 2500',
  'repl-timeout 10',
  'repl-diskless-sync-delay 0',
  'appendonly no',
];

/** An ACL rule that rejects scripts. It is used when no Lua module is available. */
const NO_SCRIPTS: readonly string[] = ['user default on nopass ~* &* +@all -@scripting'];

export class ScenarioRun {
  readonly recording: Recording;
  readonly sim: Simulation;
  private readonly actionRunner: ActionRunner;
  readonly workload: Workload;
  private readonly clients: number;
  private readonly conf: readonly string[];
  private readonly lessonRunner: LessonRunner | null;
  private readonly formedInMs: number;
  private steps: readonly Step[];
  private stepsDone = 0;
  private ticks = 0;
  private observedAtMs = 0;
  private readonly checksums: string[] = [];

  constructor(scenario: Scenario, options: PlaybackOptions) {
    this.steps = scenario.steps;
    this.formedInMs = scenario.exercise === undefined ? FORMED_IN_MS : EXERCISE_FORMED_IN_MS;
    this.sim = new Simulation(scenario.seed, LAG);
    this.sim.trace.hashesContents = true;
    this.sim.lua = options.lua;
    const lesson = options.lessons.find(({ name }) => name === scenario.lesson);
    const followedKey = lesson?.scenes.find(({ facts }) => facts?.includes('value'))?.key;
    const service = serviceFor(scenario, options);
    this.recording = new Recording(this.sim, () => this.now, { service, followedKey });
    this.workload = new Workload(this.sim, this.recording, substitute(scenario, this, options.answerer));
    this.actionRunner = new ActionRunner(this.sim, this.recording, this.workload, () => this.addMachine());
    this.clients = scenario.clients;
    this.conf = [...CONF, ...(options.lua === null ? NO_SCRIPTS : []), ...scenario.conf];
    this.lessonRunner =
      lesson === undefined
        ? null
        : new LessonRunner(lesson, this.recording, this.actionRunner, nodeTimeoutIn(this.conf));
    if (!scenario.sentinels) this.startCluster(scenario);
    service?.start(this.sim, scenario, this.conf);
    this.runTo(0);
  }

  private startCluster(scenario: Scenario): void {
    const shape: ClusterShape = { ...scenario, firstPort: FIRST_PORT, conf: this.conf };
    const machines = addMachines(this.sim, shape);
    if (scenario.primaries > 0 && !(formCluster(this.sim, machines, shape) && agree(machines)))
      throw new Error('the cluster does not form with this configuration');
    for (let i = 0; i < scenario.loners; i++) this.addMachine();
  }

  private addMachine(): Machine {
    const machine = this.sim.addMachine(FIRST_PORT + this.sim.machines.length, this.conf);
    machine.boot();
    return machine;
  }

  /** The playback time in milliseconds, which is negative while the initial cluster forms. */
  get now(): number {
    return this.sim.clock.now - this.formedInMs;
  }

  /** Replaces the scenario's steps. The new list must begin with the steps that have already been applied. */
  setSteps(steps: readonly Step[]): void {
    this.steps = steps;
  }

  runTo(atMs: number): void {
    for (;;) {
      const tickAt = this.ticks * TICK_MS;
      const step = this.steps[this.stepsDone];
      const observeAt = this.lessonRunner?.isObserving ? nextObservation(this.observedAtMs) : Number.POSITIVE_INFINITY;
      const until = Math.min(atMs, tickAt, observeAt, step?.atMs ?? atMs);
      this.sim.clock.runUntil(this.formedInMs + until, () => false);
      if (until === tickAt) this.tick(tickAt);
      else if (until === observeAt) this.observe(observeAt);
      else if (step !== undefined && until === step.atMs) {
        this.stepsDone++;
        this.applyStep(step);
      } else return;
    }
  }

  private applyStep({ atMs, action }: Step): void {
    if (this.lessonRunner === null) this.actionRunner.do(action);
    else this.lessonRunner.studentActs(atMs, action);
  }

  private observe(atMs: number): void {
    this.observedAtMs = atMs;
    this.lessonRunner?.observe(atMs);
  }

  private tick(atMs: number): void {
    this.ticks++;
    this.recording.flights.tick();
    this.checksums.push(this.sim.trace.checksum);
    if (atMs === 0) this.workload.resize(this.clients);
    this.workload.tick(atMs);
    this.observe(atMs);
    this.lessonRunner?.tick(atMs);
  }

  /** Returns the checksum at the last tick at or before `atMs`. */
  checksum(atMs: number): string {
    return this.checksums[Math.floor(atMs / TICK_MS)] ?? '';
  }
}

function nodeTimeoutIn(conf: readonly string[]): number {
  return Number(/\d+/.exec(conf.findLast((line) => line.startsWith('cluster-node-timeout '))!));
}

function serviceFor(scenario: Scenario, { services = {} }: PlaybackOptions): Service | undefined {
  const name = serviceNameOf(scenario);
  if (name !== null && services[name] === undefined) throw new Error(`the ${name} service is not loaded`);
  return name === null ? undefined : services[name];
}
