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
import { faultInPlot, LAST_MOMENT_MS } from './bounds.js';
import { dissect } from './packet/dissect.js';
import { Play, type Props } from './play.js';
import type { Answer, Deed, PacketPicture, Plot, Question, View } from './terms.js';
import { answerTo } from './why.js';

/** How far `next` searches ahead. */
const SEARCH_MS = 60_000;

export class Show {
  private play: Play;
  /** A second run of the same scenario, stopped at an earlier time. */
  private replay: Play | null = null;
  private marksGiven = 0;

  /** Throws if the scenario is invalid. */
  constructor(
    private plot: Plot,
    private readonly props: Props,
  ) {
    const fault = faultInPlot(plot, props.lessons);
    if (fault !== null) throw new Error(fault);
    this.play = new Play(plot, props);
  }

  look(atMs: number): View {
    const moment = momentOf(atMs);
    this.reach(moment);
    const { film, now } = this.play;
    const marks = film.marks.slice(this.marksGiven);
    this.marksGiven = film.marks.length;
    return { picture: film.picture(moment), marks, knownUntilMs: now };
  }

  private reach(moment: number): void {
    if (moment > this.play.now) this.play.runTo(moment);
  }

  /** Returns the time of the next event or heartbeat, at most one minute ahead. */
  next(afterMs: number, what: 'event' | 'heartbeat'): number {
    const after = momentOf(afterMs);
    const end = Math.min(after + SEARCH_MS, LAST_MOMENT_MS);
    this.reach(after);
    for (;;) {
      const next = Math.ceil(this.play.film.next(after, what));
      if (next <= this.play.now || this.play.now >= end) return Math.min(next, end);
      this.reach(Math.min(next, end, this.play.now + 100));
    }
  }

  act(atMs: number, deed: Deed): Plot {
    const moment = momentOf(atMs);
    const past = this.plot.steps.filter((step) => step.atMs <= moment);
    this.play = this.playAt(moment);
    this.replay = null;
    this.marksGiven = Math.min(this.marksGiven, this.play.film.marks.length);
    this.plot = { ...this.plot, steps: [...past, { atMs: moment, deed }] };
    this.play.follow(this.plot.steps);
    this.play.runTo(moment);
    return this.plot;
  }

  ask(atMs: number, question: Question): Answer | null {
    const { sim, film } = this.playAt(momentOf(atMs));
    const machine = sim.machines.find(({ name }) => name === question.node);
    return machine === undefined ? null : answerTo(machine, question, film.nameOf);
  }

  /** Decodes a flight. Returns null for an unknown id. */
  packet(id: number): PacketPicture | null {
    const { film } = this.play;
    const flight = film.flights.flight(id);
    if (flight === null) return null;
    const leftAt = Math.max(0, Math.ceil(flight.leftAtMs));
    const bytes = film.flights.bytesOf(id) ?? this.replayAt(leftAt).film.flights.bytesOf(id);
    return bytes && dissect(flight, bytes, film.named);
  }

  /** Returns the checksum at the last tick at or before `atMs`. It is the same on every platform. */
  checksum(atMs: number): string {
    this.reach(momentOf(atMs));
    return this.play.checksum(atMs);
  }

  /** Returns a run of this scenario that is stopped at the given time. */
  private playAt(moment: number): Play {
    if (this.play.now > moment) return this.replayAt(moment);
    this.play.runTo(moment);
    return this.play;
  }

  private replayAt(moment: number): Play {
    if (this.replay === null || this.replay.now > moment) this.replay = new Play(this.plot, this.props);
    this.replay.runTo(moment);
    return this.replay;
  }
}

/** Rounds down to whole milliseconds and clamps to the maximum length of a run. */
function momentOf(ms: number): number {
  return Math.min(LAST_MOMENT_MS, Math.max(0, Math.floor(ms) || 0));
}
