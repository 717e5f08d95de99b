import { expect, test } from 'vitest';
import { shouldPauseTopTier } from '../../src/server/top-tier.js';

const LIGHT = { atMs: 100, cpuMs: 30, commands: 800, clientReads: 500 };
const START = { atMs: 0, cpuMs: 0, commands: 0, clientReads: 0 };

test.each([
  ['an application that awaits each reply', {}, true],
  ["that application's replica", { clientReads: 0 }, true],
  ['an idle server', { commands: 2, clientReads: 2 }, false],
  ['pipelines or scripts', { clientReads: 50 }, false],
  ['the replica of a pipelined load', { commands: 20_000, clientReads: 0 }, false],
  ['a saturated server', { cpuMs: 95 }, false],
  ['CONFIG RESETSTAT', { commands: -800 }, false],
])('whether the top tier pauses for %s', (_, change, expected) => {
  expect(shouldPauseTopTier(START, { ...LIGHT, ...change })).toBe(expected);
});

test('the pause ends once the top tier would have paid for itself', () => {
  expect(shouldPauseTopTier({ ...START, cpuMs: 9990 }, { ...LIGHT, cpuMs: 10_020 })).toBe(false);
});
