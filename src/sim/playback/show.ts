/**
 * A run that can be watched and touched, at any moment: the door to all of this folder.
 *
 *   look(5000)            runs on to 5 s, and gives the picture of then
 *   look(2000)            gives a picture of the past
 *   act(2000, deed)       does something there: what came after it has never been
 *
 * Moments are whole milliseconds; others are rounded down. The past is a film: for what is not on it, answers and old
 * bytes, a second play of the same plot goes there. A deed in the past goes on from that one.
 */
import { faultInPlot, LAST_MOMENT_MS } from './bounds.js';
import { dissect } from './packet/dissect.js';
import { Play, type Props } from './play.js';
import type { Answer, Deed, PacketPicture, Plot, Question, View } from './terms.js';
import { answerTo } from './why.js';

/** How far it looks for something to happen. */
const SEARCH_MS = 60_000;

export class Show {
  private play: Play;
  /** The same plot, played to an earlier moment. */
  private replay: Play | null = null;
  private marksGiven = 0;

  /** Throws an error with the reason where a plot cannot be played. */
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

  /** The next moment at which something happens, or a minute later if nothing does. */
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

  /** A flight with all that is in it; null if there was none of this number. */
  packet(id: number): PacketPicture | null {
    const { film } = this.play;
    const flight = film.flights.flight(id);
    if (flight === null) return null;
    const leftAt = Math.max(0, Math.ceil(flight.leftAtMs));
    const bytes = film.flights.bytesOf(id) ?? this.replayAt(leftAt).film.flights.bytesOf(id);
    return bytes && dissect(flight, bytes, film.named);
  }

  /** Checksum of the run until the last tenth of a second before a moment: the same for the same plot everywhere. */
  checksum(atMs: number): string {
    this.reach(momentOf(atMs));
    return this.play.checksum(atMs);
  }

  /** A play of this plot that stands at this moment. */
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

/** Whole milliseconds, from the beginning to the end of all runs. */
function momentOf(ms: number): number {
  return Math.min(LAST_MOMENT_MS, Math.max(0, Math.floor(ms) || 0));
}
