/**
 * A lesson is a scenario with commentary. Each scene shows a text, performs its actions and lasts until its condition
 * holds.
 *
 *   scene 1: text, actions ──until──▶ scene 2: text, actions ──until──▶ … ──▶ `task` for the student
 *
 * Conditions read only the snapshot, every 100 ms of virtual time, so a lesson is deterministic.
 */
import type { Action, Snapshot, Scenario } from '../playback/types.js';

export interface Scene {
  /** Two or three short sentences that explain what happens in the scene. */
  readonly text: string;
  readonly actions: readonly Action[];
  /** The condition that ends the scene. If the condition is not met within `withinMs`, the lesson is aborted. */
  readonly until: (snapshot: Snapshot, sinceMs: number) => boolean;
  readonly withinMs: number;
}

export interface Lesson {
  readonly name: string;
  readonly title: string;
  /** A one-line summary for the list of lessons. */
  readonly summary: string;
  readonly setup: Omit<Scenario, 'lesson' | 'steps'>;
  readonly scenes: readonly Scene[];
  /** An exercise that is shown after the last scene. */
  readonly task: string;
}
