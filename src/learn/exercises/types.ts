/** The plain data that the lab and the CLI exchange with the grader. All of it can be serialized as JSON. */

/** In teaching order. Links contain these names, so they must not change. */
export const EXERCISE_NAMES = ['slot', 'failure', 'vote', 'rank', 'collision', 'claim', 'redirect', 'client'] as const;

export type ExerciseName = (typeof EXERCISE_NAMES)[number];

export function isExerciseName(name: string): name is ExerciseName {
  return EXERCISE_NAMES.some((known) => known === name);
}

/** What a student sees before solving an exercise. In the texts, backticks enclose code. */
export interface Exercise {
  readonly name: ExerciseName;
  readonly title: string;
  /** The name of the lesson that this exercise follows. */
  readonly lesson: string;
  /** The paragraphs of the task. */
  readonly task: readonly string[];
  readonly functionName: string;
  /** The properties of the function's only argument. */
  readonly inputs: readonly { readonly name: string; readonly type: string; readonly meaning: string }[];
  readonly returns: string;
  /** The source of the starting function, which runs but does not pass. */
  readonly starter: string;
  readonly hints: readonly string[];
}

export interface Solution {
  /** sextet's rule, as JavaScript that passes the exercise. */
  readonly source: string;
  readonly specification: { readonly heading: string; readonly url: string; readonly summary: string };
}

export interface SituationResult {
  /** Unique within the exercise. */
  readonly title: string;
  readonly status: 'passed' | 'failed' | 'running' | 'not-run';
}

export interface Progress {
  /** All situations of the exercise, in the order in which they run. */
  readonly situations: readonly SituationResult[];
}

/** A question that the student and sextet answer differently. The fields are JavaScript literals. */
export interface Difference {
  readonly question: string;
  readonly yours: string;
  readonly ours: string;
}

/** A fault in the student's code, as opposed to harm that its answers cause. */
export interface CodeError {
  readonly kind: 'syntax' | 'no-function' | 'exception' | 'return-type';
  readonly message: string;
}

export interface Passed extends Progress {
  readonly outcome: 'passed';
  readonly differences: readonly Difference[];
  readonly solution: Solution;
}

export interface Failed extends Progress {
  readonly outcome: 'failed';
  /** The title of the situation that failed. */
  readonly situation: string;
  /** One sentence, and a hint if the function's parameters look wrong. */
  readonly harm: string;
  /** A lab link, without `#`, to the moment of the harm. It contains answers, but no code. */
  readonly link: string;
  /** The checksum of the run at that moment. */
  readonly checksum: string;
}

export interface Errored extends Progress, CodeError {
  readonly outcome: 'error';
}

export type Verdict = Passed | Failed | Errored;
