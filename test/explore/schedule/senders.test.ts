/** To which actor the scheduler gives a request on a connection where another actor waits. */
import { expect, test } from 'vitest';
import { parseSchedule } from '../../../src/explore/schedule/changes.js';
import { Scheduler } from '../../../src/explore/schedule/scheduler.js';

/** A waits on connection 1 when B starts. `turns` has the connections that get a request after each step of B. */
function stepsAfter(turns: number[][]): { steps: string; isShared: boolean } {
  const scheduler = new Scheduler(parseSchedule('race@2B')!);
  const steps: string[] = [];
  scheduler.step({ kind: 'together', count: 2 }, 0);
  for (const connections of [[1], ...turns, []]) {
    for (const effect of scheduler.step({ kind: 'idle' }, 0)) {
      if (effect.kind !== 'step' || effect.step.task.kind !== 'run') continue;
      const { connection } = effect.step.task;
      steps.push(`${'AB'[effect.step.actor]}${connection}`);
      scheduler.step({ kind: 'replied', connection, reply: 'OK', hasWritten: true }, 0);
    }
    for (const connection of connections) scheduler.step({ kind: 'request', connection, signature: 'set' }, 0);
  }
  return { steps: steps.join(' '), isShared: scheduler.sharesConnection };
}

test.each([
  ['as B starts', [[1, 2], [2], [2]]],
  ['just before a request of B', [[2], [1, 2], [2]]],
  ['just after a request of B', [[2], [2, 1], [2]]],
])('a timer of A that fires %s does not interrupt B', (_, turns) => {
  expect(stepsAfter(turns)).toEqual({ steps: 'B2 B2 B2', isShared: false });
});

test("the only request after a step is the running actor's", () => {
  expect(stepsAfter([[2], [1], [1]])).toEqual({ steps: 'B2 A1 B1', isShared: true });
});
