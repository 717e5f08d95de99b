/**
 * A run that can be inspected and changed at any point in time. This is the entry point of this directory.
 *
 *   view(5000)            runs to 5 s and returns the snapshot at that time
 *   view(2000)            returns a past snapshot
 *   act(2000, action)     applies an action at 2 s and discards everything after it
 *
 * Times are rounded down to whole milliseconds. Past snapshots come from the recording. Anything that is not recorded
 * (CLUSTER EXPLAIN replies, old payloads) comes from a replay of the scenario, and an action in the past continues from
 * that replay.
 */
import { validateScenario, MAX_RUN_MS } from './bounds.js';
import { recordLesson } from './lesson-record.js';
import { dissect } from './packet/dissect.js';
import { ScenarioRun, type PlaybackOptions } from './scenario-run.js';
import type { Answer, Action, LessonRecord, PacketDetails, Scenario, Question, View } from './types.js';
import { answerTo } from './explain.js';

/** How many milliseconds ahead `next()` searches for an event. */
const SEARCH_MS = 60_000;

export class Playback {
  private run: ScenarioRun;
  /** A second run of the same scenario, stopped at an earlier time. */
  private replay: ScenarioRun | null = null;
  private marksReturned = 0;
  private counterpart: LessonRecord | undefined;

  /** Throws if the scenario is invalid. */
  constructor(
    private scenario: Scenario,
    private readonly options: PlaybackOptions,
  ) {
    const fault = validateScenario(scenario, options.lessons);
    if (fault !== null) throw new Error(fault);
    this.run = new ScenarioRun(scenario, options);
  }

  view(atMs: number): View {
    const timeMs = clampTime(atMs);
    this.reach(timeMs);
    const { recording, now } = this.run;
    const marks = recording.marks.slice(this.marksReturned);
    this.marksReturned = recording.marks.length;
    const view = { picture: recording.snapshot(timeMs), marks, knownUntilMs: now };
    if (timeMs > 0) return view;
    const { comparison } = this.options.lessons.find(({ name }) => name === this.scenario.lesson) ?? {};
    if (comparison === undefined) return { ...view, initialNodes: recording.initialNodes };
    this.counterpart ??= recordLesson(comparison.counterpart, this.options);
    return { ...view, initialNodes: recording.initialNodes, counterpart: this.counterpart };
  }

  private reach(timeMs: number): void {
    if (timeMs > this.run.now) this.run.runTo(timeMs);
  }

  /** Returns the time of the next event or heartbeat, at most one minute ahead. */
  next(afterMs: number, what: 'event' | 'heartbeat'): number {
    const after = clampTime(afterMs);
    const end = Math.min(after + SEARCH_MS, MAX_RUN_MS);
    this.reach(after);
    for (;;) {
      const next = Math.ceil(this.run.recording.next(after, what));
      if (next <= this.run.now || this.run.now >= end) return Math.min(next, end);
      this.reach(Math.min(next, end, this.run.now + 100));
    }
  }

  act(atMs: number, action: Action): Scenario {
    const timeMs = clampTime(atMs);
    const past = this.scenario.steps.filter((step) => step.atMs <= timeMs);
    this.run = this.runAt(timeMs);
    this.replay = null;
    this.marksReturned = Math.min(this.marksReturned, this.run.recording.marks.length);
    this.scenario = { ...this.scenario, steps: [...past, { atMs: timeMs, action }] };
    this.run.setSteps(this.scenario.steps);
    this.run.runTo(timeMs);
    return this.scenario;
  }

  ask(atMs: number, question: Question): Answer | null {
    const { sim, recording } = this.runAt(clampTime(atMs));
    const machine = sim.machines.find(({ name }) => name === question.node);
    return machine === undefined ? null : answerTo(machine, question, recording.nameOf);
  }

  /** Decodes the network transmission with this ID. Returns null if the ID is unknown. */
  packet(id: number): PacketDetails | null {
    const { recording } = this.run;
    const flight = recording.flights.flight(id);
    if (flight === null) return null;
    const leftAt = Math.max(0, Math.ceil(flight.leftAtMs));
    const bytes = recording.flights.bytesOf(id) ?? this.replayAt(leftAt).recording.flights.bytesOf(id);
    return bytes && dissect(flight, bytes, recording.named);
  }

  /** Returns the trace checksum at the last tick at or before `atMs`. The checksum is the same on every platform. */
  checksum(atMs: number): string {
    this.reach(clampTime(atMs));
    return this.run.checksum(atMs);
  }

  /** Returns a run of this scenario that has been simulated exactly up to the given time. */
  private runAt(timeMs: number): ScenarioRun {
    if (this.run.now > timeMs) return this.replayAt(timeMs);
    this.run.runTo(timeMs);
    return this.run;
  }

  private replayAt(timeMs: number): ScenarioRun {
    if (this.replay === null || this.replay.now > timeMs) this.replay = new ScenarioRun(this.scenario, this.options);
    this.replay.runTo(timeMs);
    return this.replay;
  }
}

/** Rounds down to whole milliseconds and clamps to the maximum length of a run. */
function clampTime(ms: number): number {
  return Math.min(MAX_RUN_MS, Math.max(0, Math.floor(ms) || 0));
}
