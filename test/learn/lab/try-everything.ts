/**
 * A student who tries everything at each question: every gesture that the page offers, every partition into two groups,
 * and seeded pairs of gestures. The full-length run takes all of them, and any other run a sample.
 */
import { deepStrictEqual } from 'node:assert';
import { LESSONS } from '../../../src/learn/lessons/table.js';
import { actionText, linkOf } from '../../../src/learn/playback/link.js';
import type { Snapshot } from '../../../src/learn/playback/types.js';
import { Random } from '../../../src/sim/random.js';
import { LONG, seeds } from '../../support/tries.js';
import { Learner } from './learner.js';
import { type Gesture, linkGestures, nodeGestures, partitions } from './offered-answers.js';
import { GOALS, Teacher } from './question-goals.js';

const MAX_NODE_TIMEOUTS = 4;
/** The solution runs after one in this many answers. After the others, the run must equal one in which it has run. */
const SOLVE_EVERY = LONG ? 50 : 4;

interface Answer {
  readonly gestures: readonly Gesture[];
  /** The time between two gestures. With `verdict`, the student waits for the verdict on the first. */
  readonly gap?: number | 'verdict';
}

function answersAt(asked: Snapshot, solution: Gesture, number: number): Answer[] {
  const groups = [nodeGestures(asked, solution), partitions(asked), linkGestures(asked)];
  const random = new Random(Number(process.env.SEXTET_SEED ?? 1), number);
  const singles = LONG ? groups.flat() : groups.slice(0, 2).map((group) => random.pick(group));
  // A random pair is rarely near the goal, so most pairs have a part of the solution.
  const near = [solution, ...solution.map((action) => [action])];
  const any = (): Gesture => random.pick(groups[random.pick([0, 0, 0, 1, 2])]!);
  const pairs = seeds(60, 1).map((seed) => ({
    gestures: seed % 3 === 0 ? [any(), any()] : random.shuffle([any(), random.pick(near)]),
    gap: random.pick([0, 500, 3000, 'verdict'] as const),
  }));
  return [...singles.map((gesture) => ({ gestures: [gesture] })), ...pairs];
}

/** Returns the kind of the last verdict, and what is wrong with the verdicts. */
async function give(learner: Learner, { gestures, gap }: Answer): Promise<{ kind?: string; fault?: string }> {
  const { lab, lesson } = learner;
  const askedAtMs = lab.player.atMs;
  const nodeTimeoutMs = lesson.setup.conf.includes('cluster-node-timeout 1000') ? 1000 : 2500;
  for (const gesture of gestures) {
    const isAwaited = gap === 'verdict' || gesture === gestures.at(-1);
    const verdict = await learner.answer(gesture, isAwaited ? MAX_NODE_TIMEOUTS * nodeTimeoutMs + 100 : gap);
    if (verdict?.kind === 'correct') {
      const actions = lab.scenario.steps.map(({ action }) => action);
      const isEarned = GOALS[lesson.name]!(new Teacher(learner.run, actions, askedAtMs));
      return isEarned ? { kind: 'correct' } : { fault: 'correct, but the goal does not hold' };
    }
    if (isAwaited && !verdict?.text.endsWith(`${lesson.question.goal}.`)) return { fault: 'no verdict' };
  }
  return { kind: lab.verdict!.kind };
}

/** Returns the number of verdicts of each kind, and a link to each answer that was judged wrongly. */
export async function tryEverything(name: string): Promise<{ counts: Record<string, number>; faults: string[] }> {
  const learner = await Learner.atQuestion(name);
  const { lab, lesson } = learner;
  const stateOf = () => ({
    link: linkOf(lab.scenario, lab.player.atMs),
    checksum: learner.run.sim.trace.checksum,
    nodes: lab.snapshot!.nodes,
    marks: lab.marks.length,
  });
  const asked = stateOf();
  const solution = lesson.question.solution(lab.snapshot!);
  const answers = answersAt(lab.snapshot!, solution, LESSONS.indexOf(lesson));
  const counts: Record<string, number> = {};
  const faults: string[] = [];
  for (const [i, answer] of answers.entries()) {
    const { kind = 'faulty', fault } = await give(learner, answer);
    counts[kind] = (counts[kind] ?? 0) + 1;
    if (fault) faults.push(`${fault}: ${linkOf(lab.scenario, lab.player.atMs)}`);
    await learner.tryAgain();
    deepStrictEqual(stateOf(), asked, `"Try again" after ${answer.gestures.flat().map(actionText)}`);
    if (i % SOLVE_EVERY !== 0) continue;
    deepStrictEqual(await give(learner, { gestures: [solution] }), { kind: 'correct' });
    await learner.tryAgain();
  }
  return { counts, faults };
}
