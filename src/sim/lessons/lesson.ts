/**
 * A lesson is a scenario with commentary. Each scene shows a text, performs its actions and lasts until its condition
 * holds. The lesson ends with a question that the student answers by acting on the cluster.
 *
 *   scene 1 ──until──▶ scene 2 ──until──▶ … ──▶ question ──the student acts──▶ check ──▶ correct
 *                                                  ▲                             │
 *                                                  └───────── incorrect ─────────┘
 *
 * Conditions and checks read only the recording, every 100 ms of virtual time, so a lesson is deterministic.
 *
 * Links replay a lesson by its name. Changing the actions or conditions of a released lesson changes their checksums.
 */
import type { Action, Snapshot, Scenario } from '../playback/types.js';

export interface Scene {
  /** The headline: one short sentence. */
  readonly text: string;
  /** One or two sentences that explain the headline. */
  readonly detail: string;
  /** The names of the nodes to highlight. */
  readonly focus: readonly string[];
  /** The key that the scene is about, so that the page can show its hash slot. */
  readonly key?: string;
  readonly actions: readonly Action[];
  /** The condition that ends the scene. If the condition is not met within `withinMs`, the lesson is aborted. */
  readonly until: (snapshot: Snapshot, sinceMs: number) => boolean;
  readonly withinMs: number;
}

export interface Term {
  readonly term: string;
  readonly definition: string;
}

/** What has happened since the question was asked, or since the last incorrect answer. */
export interface Attempt {
  /** The state just before the student's first action. */
  readonly before: Snapshot;
  readonly now: Snapshot;
  /** The student's actions, without the refused ones. The list is never empty. */
  readonly actions: readonly Action[];
  /** The commands that the student has entered in a console, once they have a reply. */
  readonly commands: readonly Exchange[];
}

export interface Exchange {
  readonly node: string;
  readonly line: string;
  /** The reply as redis-cli prints it. */
  readonly reply: string;
}

export interface Verdict {
  readonly isCorrect: boolean;
  readonly text: string;
}

export interface LessonQuestion {
  /** The question and the kind of action that answers it. */
  readonly text: string;
  /** Says which control or command to use, without giving the answer. */
  readonly hint: string;
  /** Returns null while the outcome is open. The verdict is recorded as a `correct` or `incorrect` mark. */
  readonly check: (attempt: Attempt) => Verdict | null;
  /** Returns a correct answer for the state in which the question is asked. */
  readonly solution: (snapshot: Snapshot) => readonly Action[];
}

export interface Lesson {
  readonly name: string;
  readonly title: string;
  /** A one-line summary for the list of lessons. */
  readonly summary: string;
  /** The terms that the lesson introduces. Each appears in the text of a scene. */
  readonly terms: readonly Term[];
  readonly setup: Omit<Scenario, 'lesson' | 'steps'>;
  readonly scenes: readonly Scene[];
  readonly question: LessonQuestion;
}
