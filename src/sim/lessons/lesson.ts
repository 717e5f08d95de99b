/**
 * A lesson: a run with a text that goes along. Scenes follow each other; each says what is to be seen, does something,
 * and lasts until its condition holds.
 *
 *   scene 1: text, deeds ──until──▶ scene 2: text, deeds ──until──▶ … ──▶ the learner's turn: `task`
 *
 * Conditions look at the picture alone, ten times a second of virtual time, so a lesson runs the same way everywhere.
 */
import type { Deed, Picture, Plot } from '../playback/terms.js';

export interface Scene {
  /** Two or three short sentences: what happens now, and where to look. */
  readonly text: string;
  readonly deeds: readonly Deed[];
  /** The scene is over when this holds, at the latest after `withinMs`: then the lesson is broken. */
  readonly until: (picture: Picture, sinceMs: number) => boolean;
  readonly withinMs: number;
}

export interface Lesson {
  readonly name: string;
  readonly title: string;
  /** A sentence for teachers: what is to be seen. */
  readonly shows: string;
  readonly ground: Omit<Plot, 'lesson' | 'steps'>;
  readonly scenes: readonly Scene[];
  /** Something to try at the end, and what then is to be seen. */
  readonly task: string;
}
