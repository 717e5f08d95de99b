import { assert, describe, expect, it } from 'vitest';
import { EXERCISES } from '../../../src/learn/exercises/catalogue.js';
import { grade } from '../../../src/learn/exercises/grade.js';
import { SOLUTIONS } from '../../../src/learn/exercises/solutions.js';
import { ANSWERS, sourceOf } from './answers.js';
import { expectReplay } from './replay.js';

describe.each(EXERCISES)('exercise $name', ({ name, starter }) => {
  const { right, wrong } = ANSWERS[name];

  it('passes the reference, which answers as sextet does', () => {
    expect(grade(name, SOLUTIONS[name].source)).toMatchObject({ outcome: 'passed', differences: [] });
  });

  it(`passes another right answer: ${right[0]}`, () => {
    expect(grade(name, sourceOf(name, right[1]))).toMatchObject({ outcome: 'passed' });
  });

  it('fails the starting function', () => {
    const verdict = grade(name, starter);
    assert(verdict.outcome === 'failed', verdict.outcome);
    expectReplay(verdict);
  });

  it.each(wrong)('fails a wrong answer: %s', (_label, code, situation, harm) => {
    const verdict = grade(name, sourceOf(name, code), { startWith: situation });
    assert(verdict.outcome === 'failed', verdict.outcome);
    expect(verdict).toMatchObject({ situation, harm: expect.stringMatching(harm) });
    expectReplay(verdict);
  });
});
