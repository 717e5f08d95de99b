/**
 * Grades an answer by running the exercise's situations with it. An answer fails only for harm, never for differing
 * from sextet's rule. Grading runs the student's code: see compile.ts.
 */
import { linkOf } from '../playback/link.js';
import type { RecordedAnswer } from '../playback/types.js';
import { ANSWER_TYPES, type AnswerType } from './answer-types.js';
import { compile, describeThrown, signatureHint, type StudentFunction, type SyntaxErrorLocator } from './compile.js';
import { literal } from './literal.js';
import { SITUATIONS } from './situations/table.js';
import { SOLUTIONS } from './solutions.js';
import type { Answerer } from './substitution.js';
import { Harm, type Situation, Trial } from './trial.js';
import type {
  CodeError,
  Difference,
  Errored,
  ExerciseName,
  Failed,
  Progress,
  SituationResult,
  Verdict,
} from './types.js';

export interface GradeOptions {
  /** The title of the situation to run first, usually the one that failed last time. */
  readonly startWith?: string | undefined;
  /** Called before each situation and every 100 simulated milliseconds. */
  readonly onProgress?: (progress: Progress) => void;
  /** Called when the student's code starts and stops running, so that a time limit can leave out the simulation. */
  readonly onStudentCode?: (isRunning: boolean) => void;
  /** Needed for the line number in the message for a syntax error. */
  readonly locateSyntaxError?: SyntaxErrorLocator;
}

/** Stops at the first situation that fails. */
export function grade(name: ExerciseName, source: string, options: GradeOptions = {}): Verdict {
  const { startWith, onProgress, onStudentCode, locateSyntaxError } = options;
  const order = [...SITUATIONS[name]].sort((a, b) => Number(b.title === startWith) - Number(a.title === startWith));
  const resultsAt = (current: number, status: SituationResult['status']): SituationResult[] =>
    order.map(({ title }, i) => ({ title, status: i < current ? 'passed' : i === current ? status : 'not-run' }));

  onProgress?.({ situations: resultsAt(0, 'not-run') });
  onStudentCode?.(true);
  const rule = compile(name, source, locateSyntaxError);
  onStudentCode?.(false);
  if (typeof rule !== 'function') return { outcome: 'error', ...rule, situations: resultsAt(0, 'not-run') };
  const differences = new Map<number, Difference>();
  for (const [i, situation] of order.entries()) {
    const progress = { situations: resultsAt(i, 'running') };
    const failure = runSituation(situation, { name, rule, differences, onStudentCode }, () => onProgress?.(progress));
    if (failure !== null)
      return { ...withHint(failure, signatureHint(name, rule)), situations: resultsAt(i, 'failed') };
  }
  const situations = resultsAt(order.length, 'passed');
  return { outcome: 'passed', differences: [...differences.values()], solution: SOLUTIONS[name], situations };
}

interface Submission {
  readonly name: ExerciseName;
  readonly rule: StudentFunction;
  /** Collects the differences of all situations, by question. */
  readonly differences: Map<number, Difference>;
  readonly onStudentCode: GradeOptions['onStudentCode'];
}

type Failure = Omit<Failed, 'situations'> | Omit<Errored, 'situations'>;

function withHint(failure: Failure, hint: string | null): Failure {
  if (hint === null) return failure;
  return failure.outcome === 'error'
    ? { ...failure, message: `${failure.message} ${hint}` }
    : { ...failure, harm: `${failure.harm} ${hint}` };
}

function runSituation(
  situation: Situation,
  { name, rule, differences, onStudentCode }: Submission,
  onTick: () => void,
): Failure | null {
  const type: AnswerType<unknown> = ANSWER_TYPES[name];
  const answers: RecordedAnswer[] = [];
  const errors: CodeError[] = [];
  // An exception here would crash the node that asks. The node gets sextet's answer, and the next tick ends the run.
  const answerer: Answerer = (question, inputs, ours) => {
    onStudentCode?.(true);
    const answer = call(rule, inputs, type);
    onStudentCode?.(false);
    if (typeof answer !== 'number') {
      errors.push(answer);
      return ours;
    }
    if (answer === ours) return ours;
    answers.push({ question, answer });
    differences.set(question, {
      question: literal(inputs),
      yours: literal(type.decode(answer)),
      ours: literal(type.decode(ours)),
    });
    return answer;
  };

  onTick();
  const trial = new Trial(name, situation, answerer);
  const { run } = trial;
  trial.always(() => {
    onTick();
    if (errors[0]) throw new Harm(errors[0].message);
    if (run.sim.violation) throw new Error(`The simulation failed: ${run.sim.violation.message}`);
  });
  const harm = harmIn(situation, trial);
  if (errors[0]) return { outcome: 'error', ...errors[0] };
  if (harm === null) return null;
  if (answers.length === 0) throw new Error(`sextet’s own rule fails "${situation.title}". This is a bug in sextet.`);
  const link = linkOf({ ...trial.scenario, answers }, run.now);
  return { outcome: 'failed', situation: situation.title, harm, link, checksum: run.checksum(run.now) };
}

function harmIn(situation: Situation, trial: Trial): string | null {
  try {
    situation.play(trial);
    return null;
  } catch (error) {
    if (error instanceof Harm) return error.message;
    throw error;
  }
}

/** Returns the encoded answer. The function gets a copy of the inputs, so that it may sort an array in place. */
function call(rule: StudentFunction, inputs: object, type: AnswerType<unknown>): number | CodeError {
  const copy = Object.entries(inputs).map(([name, value]) => [name, Array.isArray(value) ? [...value] : value]);
  try {
    const value = rule(Object.fromEntries(copy));
    return (
      type.encode(value) ?? {
        kind: 'return-type',
        message: `Your function returned ${literal(value)} for ${literal(inputs)}. It must return ${type.expected}.`,
      }
    );
  } catch (error) {
    return { kind: 'exception', message: `Your function threw ${describeThrown(error)} for ${literal(inputs)}.` };
  }
}
