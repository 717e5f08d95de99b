/**
 * Replaces one rule in a run, and marks the decisions that differ from sextet's.
 *
 *   node or client ──▶ adapter ──▶ question ──▶ grading: the student's function
 *                                               playback: the answers in the link
 */
import type { Router } from '../playback/clients/cli-client.js';
import type { ScenarioRun } from '../playback/scenario-run.js';
import type { Scenario } from '../playback/types.js';
import { ADAPTERS, type Adapter, type Ask } from './adapters.js';
import { ANSWER_TYPES, type AnswerType } from './answer-types.js';
import { literal } from './literal.js';
import { isExerciseName } from './types.js';

/** Returns the encoded answer to a question. `question` is the hash of `inputs`, and `ours` is sextet's answer. */
export type Answerer = (question: number, inputs: object, ours: number) => number;

/** Must be called before the first node boots. Returns the client's router if the exercise replaces it. */
export function substitute(
  { exercise, answers = [] }: Scenario,
  run: Pick<ScenarioRun, 'sim' | 'recording' | 'now'>,
  answerer?: Answerer,
): Router | undefined {
  if (exercise === undefined || !isExerciseName(exercise)) return undefined;
  const type: AnswerType<unknown> = ANSWER_TYPES[exercise];
  const { install, router } = ADAPTERS[exercise] as Adapter<unknown>;
  const known = new Map(answers.map(({ question, answer }) => [question, answer]));

  function askerFor(who: string): Ask<unknown> {
    let previous: number | null = null;
    return (inputs, ourAnswer) => {
      if (run.now < 0) return ourAnswer; // the cluster forms with sextet's rule
      const question = hash(JSON.stringify(inputs));
      const ours = type.encode(ourAnswer)!;
      if (answerer && !known.has(question)) known.set(question, answerer(question, inputs, ours));
      const code = known.get(question) ?? ours;
      const answer = type.decode(code);
      // A node repeats some questions on every tick, or for every slot. Such a series is one decision.
      if (code !== ours && question !== previous)
        run.recording.mark('decision', who, `your function returns ${literal(answer)} for ${literal(inputs)}`);
      previous = question;
      return answer;
    };
  }

  if (install) run.sim.watchers.push({ booted: ({ name }, node) => install(node, askerFor(name)) });
  return router && ((client) => router(run.sim, client, askerFor(client.name)));
}

/** 32-bit FNV-1a. Links contain its results, so it must not change. */
function hash(text: string): number {
  let result = 0x811c_9dc5;
  for (let i = 0; i < text.length; i++) result = Math.imul(result ^ text.charCodeAt(i), 0x0100_0193);
  return result >>> 0;
}
