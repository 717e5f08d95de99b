import { expect, test } from 'vitest';
import { LESSONS } from '../../../src/learn/lessons/table.js';
import { LONG } from '../../support/tries.js';
import { tryEverything } from './try-everything.js';

/** A lesson with nine nodes has over a thousand answers. The limit only ends a run that hangs. */
const TIMEOUT_MS = 3_600_000;

test.each(LESSONS.map(({ name }) => name))(
  'in lesson %s, every answer gets a verdict, "Correct" is earned, and "Try again" returns to the question',
  async (name) => {
    const { counts, faults } = await tryEverything(name);
    if (LONG) console.log(name, counts);
    expect(faults).toEqual([]);
  },
  TIMEOUT_MS,
);
