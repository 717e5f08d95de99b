/**
 * A lesson is a scenario with commentary. Each scene shows a text, performs its actions and lasts until its condition
 * holds. The lesson ends with a question that the student answers by acting on the cluster.
 *
 *   scene 1 ──until──▶ scene 2 ──until──▶ … ──▶ question ──the student acts──▶ check ──▶ correct
 *                                                  ▲                             │
 *                                                  └── incorrect or unfinished ──┘
 *
 * Playback pauses once in each scene, at its outcome: the moment at which the diagram shows what the headline says.
 *
 * Conditions and checks read only the recording, every 100 ms of virtual time, so a lesson is deterministic.
 *
 * Links replay a lesson by its name. Changing the actions or conditions of a released lesson changes their checksums.
 */
import type { Action, Mark, Snapshot, Scenario } from '../playback/types.js';

/** `sinceMs` is the time since the start of the scene. */
export type Condition = (snapshot: Snapshot, sinceMs: number) => boolean;

/**
 * A detail that the diagram shows only on request. `value` is a node's value of the scene's key. `heartbeats` are
 * the PING and PONG packets, and `gossip` adds their contents.
 */
export type Topic =
  | 'value'
  | 'keys'
  | 'knows'
  | 'configEpoch'
  | 'currentEpoch'
  | 'offset'
  | 'syncs'
  | 'heartbeats'
  | 'gossip';

export interface Scene {
  /** The headline until the outcome, if `text` is not true from the start. */
  readonly leadIn?: string;
  /** The headline: one short sentence. */
  readonly text: string;
  /** One or two sentences that explain the headline. A counterpart's scenes have none. */
  readonly detail?: string;
  /** The names of the nodes to highlight. */
  readonly focus: readonly string[];
  /** The key that the scene is about, so that the page can show its hash slot. */
  readonly key?: string;
  /** The details to show. Those of nodes appear on the highlighted nodes, and on a small screen only the first does. */
  readonly facts?: readonly Topic[];
  /** True to hide the vote count of an election that has begun but belongs to the next scene. */
  readonly hidesVotes?: boolean;
  /** True if the scene mostly waits for a long timer. It then plays faster. */
  readonly isLong?: boolean;
  readonly actions: readonly Action[];
  /** The condition that ends the scene. If the condition is not met within `withinMs`, the lesson is aborted. */
  readonly until: Condition;
  readonly withinMs: number;
  /** The condition for the outcome. It does not affect the run. Default: `until`. */
  readonly shows?: Condition;
}

export interface Term {
  readonly term: string;
  readonly definition: string;
}

/** What has happened since the question was asked, or since the last `incorrect` verdict. */
export interface Attempt {
  /** The state just before the student's first action. */
  readonly before: Snapshot;
  readonly now: Snapshot;
  /** The student's actions, without the refused ones. */
  readonly actions: readonly Action[];
  /** The student's commands, once they have a reply. */
  readonly commands: readonly Exchange[];
  readonly history: History;
}

/** Everything since the question was asked. A verdict undoes nothing, so an earlier mistake can spoil an attempt. */
export interface History {
  readonly actions: readonly Action[];
  readonly commands: readonly Exchange[];
  readonly kills: readonly Kill[];
  /** The state transitions of the nodes. */
  readonly turns: readonly Mark[];
}

/** A node has stopped, because of the Kill button or a command such as SHUTDOWN. */
export interface Kill {
  readonly name: string;
  /** The last state in which the node ran. */
  readonly before: Snapshot;
}

export interface Exchange {
  /** The node that replied. */
  readonly node: string;
  /** `redirected` is a request of the cluster client that first went to another node. */
  readonly via: 'console' | 'client' | 'redirected';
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
  /** A fact that the student needs for the first try and cannot work out, such as the syntax of a command. */
  readonly given?: string;
  /** Shown only after an incorrect answer, or on request. */
  readonly hint: string;
  /** Completes "The question still asks for …" in every verdict but the correct one. */
  readonly goal: string;
  /** Recognizes the goal and the typical mistakes. For anything else it returns null, and `QuestionChecker` judges. */
  readonly check: (attempt: Attempt) => Verdict | null;
  /** Returns a correct answer for the state in which the question is asked. */
  readonly solution: (snapshot: Snapshot) => readonly Action[];
}

/** A figure that is computed from the marks of a run. It is null until the run has produced it. */
export interface Measure {
  readonly label: string;
  readonly unit: 'ms' | 'count';
  readonly of: (marks: readonly Mark[]) => number | null;
}

/** Another design, which is drawn beside the lesson's own run. */
export interface Comparison {
  /** The name of the design that the lesson itself runs. */
  readonly title: string;
  /** The same task in the other design, with one scene for each scene of the lesson. Its question is not asked. */
  readonly counterpart: Lesson;
  readonly measures: readonly Measure[];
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
  readonly comparison?: Comparison;
  readonly question: LessonQuestion;
}
