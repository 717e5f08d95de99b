/**
 * One run of a situation. The situation's script acts and waits for conditions, and the trial records each action with
 * its time, so that the run can be replayed as an ordinary scenario.
 */
import { THREE_PRIMARIES } from '../lessons/helpers.js';
import { TICK_MS } from '../playback/recording/flights.js';
import { ScenarioRun } from '../playback/scenario-run.js';
import type { Action, Scenario, Snapshot, Step } from '../playback/types.js';
import type { Answerer } from './substitution.js';
import type { ExerciseName } from './types.js';

export interface Situation {
  readonly title: string;
  /** Default: three primaries without replicas, seed 1 and a node timeout of one second. */
  readonly setup?: Partial<Pick<Scenario, 'seed' | 'primaries' | 'replicasEach' | 'conf'>>;
  /** Throws `Harm` if the student's rule does damage. */
  play(trial: Trial): void;
}

/** Ends a situation. The message is one sentence that names the damage. */
export class Harm extends Error {}

export class Trial {
  readonly run: ScenarioRun;
  readonly scenario: Scenario;
  private readonly steps: Step[] = [];
  private readonly checks: ((trial: Trial) => void)[] = [];

  constructor(exercise: ExerciseName, { setup }: Situation, answerer: Answerer) {
    const conf = ['cluster-node-timeout 1000', ...(setup?.conf ?? [])];
    this.scenario = { ...THREE_PRIMARIES, ...setup, conf, exercise, lesson: null, steps: this.steps };
    this.run = new ScenarioRun(this.scenario, { lessons: [], lua: null, answerer });
  }

  get snapshot(): Snapshot {
    return this.run.recording.snapshot(this.run.now);
  }

  do(...actions: readonly Action[]): void {
    this.steps.push(...actions.map((action) => ({ atMs: this.run.now, action })));
    this.run.runTo(this.run.now);
  }

  /** Runs a check after every tick from now on. */
  always(check: (trial: Trial) => void): void {
    this.checks.push(check);
  }

  /** Advances until the condition holds. Returns false if it does not within the time. */
  until(condition: (snapshot: Snapshot) => boolean, withinMs: number): boolean {
    const endMs = this.run.now + withinMs;
    while (!condition(this.snapshot)) {
      if (this.run.now >= endMs) return false;
      this.run.runTo(this.run.now + TICK_MS);
      for (const check of this.checks) check(this);
    }
    return true;
  }

  /** Like `until`, but the situation ends with `harm` if the time runs out. */
  expect(condition: (snapshot: Snapshot) => boolean, withinMs: number, harm: string): void {
    if (!this.until(condition, withinMs)) throw new Harm(harm);
  }

  pass(ms: number): void {
    this.until(() => false, ms);
  }
}
