/** The virtual clock. */
import { expect, test } from 'vitest';
import { Random } from '../../../src/sim/random.js';
import { Clock } from '../../../src/sim/simulation/clock.js';

const never = (): boolean => false;

test('callbacks run in time order, and callbacks with equal times run in insertion order', () => {
  const clock = new Clock();
  const random = new Random(1);
  const expected: [number, number][] = [];
  const ran: [number, number][] = [];
  for (let i = 0; i < 500; i++) {
    const at = random.below(50);
    expected.push([at, i]);
    clock.at(at, () => ran.push([clock.now, i]));
  }
  clock.runUntil(1000, never);
  expect(ran).toEqual(expected.sort((a, b) => a[0] - b[0] || a[1] - b[1]));
  expect(clock.now).toBe(1000);
});

test('runUntil() leaves later callbacks pending and runs overdue callbacks at the current time', () => {
  const clock = new Clock();
  const ran: string[] = [];
  clock.at(20, () => ran.push('later'));
  clock.at(5, () => clock.at(1, () => ran.push(`at ${clock.now}`)));
  clock.runUntil(10, never);
  expect(ran).toEqual(['at 5']);
});
