/**
 * The student's position in a lesson, read from the `scene` and `outcome` marks.
 *
 *   scene 0 ──lead-in──▶ outcome 0 ──▶ scene 1 ──lead-in──▶ outcome 1 ──▶ … ──▶ question
 *                            ▲ pause                            ▲ pause            ▲ pause
 *
 * An outcome can have the same time as the start of the next scene. That instant still belongs to the earlier scene.
 */
import type { Lesson } from '../../../lessons/lesson.js';
import type { Mark } from '../../../playback/types.js';
import { sceneMarksIn } from '../marks.js';

export interface Progress {
  /** The zero-based index of the scene. The index after the last scene is the question. */
  readonly scene: number;
  readonly startedAtMs: number;
  /** The time of the scene's outcome, or null before it. */
  readonly outcomeAtMs: number | null;
}

export function progressAt(marks: readonly Mark[], atMs: number): Progress {
  const past = sceneMarksIn(marks).filter((mark) => mark.atMs <= atMs);
  const last = past.findLast((mark) => mark.kind === 'outcome' && mark.atMs === atMs) ?? past.at(-1);
  const start = past.find(({ kind, text }) => kind === 'scene' && text === last?.text);
  return {
    scene: Number(last?.text ?? 0),
    startedAtMs: start?.atMs ?? 0,
    outcomeAtMs: last?.kind === 'outcome' ? last.atMs : null,
  };
}

/** Returns the first time at which the question is shown, or Infinity if the run has not reached it. */
export function askedAt({ scenes }: Lesson, marks: readonly Mark[]): number {
  const start = sceneMarksIn(marks).find(({ kind, text }) => kind === 'scene' && Number(text) === scenes.length);
  if (start === undefined) return Number.POSITIVE_INFINITY;
  return sceneMarksIn(marks).some(({ kind, atMs }) => kind === 'outcome' && atMs === start.atMs)
    ? start.atMs + 1
    : start.atMs;
}

/** Returns the first time after `afterMs` at which playback pauses, or Infinity if none is known yet. */
export function nextPause(lesson: Lesson, marks: readonly Mark[], afterMs: number): number {
  const next =
    sceneMarksIn(marks).find(({ kind, atMs }) => kind === 'outcome' && atMs > afterMs)?.atMs ?? askedAt(lesson, marks);
  return next > afterMs ? next : Number.POSITIVE_INFINITY;
}

/** After its outcome, a scene keeps its speed for this long, so that the packets in flight arrive visibly. */
const SETTLE_MS = 300;
/** A long scene plays faster after this time. */
const OPENING_MS = 500;

/** Returns true while a scene only waits: for a long timer, or for its end after the outcome. */
export function isWaiting({ scenes }: Lesson, { scene, startedAtMs, outcomeAtMs }: Progress, atMs: number): boolean {
  if (outcomeAtMs !== null) return atMs > outcomeAtMs + SETTLE_MS;
  return scenes[scene]?.isLong === true && atMs > startedAtMs + OPENING_MS;
}
