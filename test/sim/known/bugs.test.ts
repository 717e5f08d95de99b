/**
 * Regression scenarios for known bugs in Redis, Valkey and Garnet. sextet must run each scenario without violating an
 * invariant.
 */
import { expect, test } from 'vitest';
import { KNOWN_BUGS, playScenario } from '../../../src/sim/scenarios/table.js';
import { some } from '../../support/tries.js';

test.each(some(KNOWN_BUGS).map((bug) => [bug.name, bug.title, bug] as const))('%s, %s', (_name, _title, bug) => {
  const { violation } = playScenario(bug).sim;
  expect(violation === null ? '' : `sextet sim story ${bug.name}\n${violation.invariant}: ${violation.message}`).toBe(
    '',
  );
});

/** These scenarios demonstrate deliberate differences from Redis (see docs/reference/*DIFFERENCES.md). */
test.each(['older-file', 'clock-and-log', 'rightly-empty'])(
  'the list of known bugs includes the scenario %s',
  (name) => {
    expect(KNOWN_BUGS.some((bug) => bug.name === name)).toBe(true);
  },
);
