/**
 * Active expiry gets the same time budget as in Redis, split into short time slices. Each clock read takes 0.25 ms in
 * these tests.
 */
import { expect, test } from 'vitest';
import { Expiry } from '../../../src/keyspace/maintenance/expiry.js';
import { ExpiryCycle } from '../../../src/node/time/expiry-cycle.js';
import { CommandRunner } from '../../support/command-runner.js';

/** Creates a server with the given number of expired keys in each database. */
function withExpiredKeys(...counts: number[]) {
  const server = new CommandRunner();
  for (const [index, count] of counts.entries()) {
    server.run('SELECT', String(index));
    for (let i = 0; i < count; i++) server.run('SET', `k${i}`, 'v', 'PX', '1');
  }
  server.now += 10;
  let now = 0;
  const due: (() => void)[] = [];
  const slices: number[] = [];
  const expiry = new Expiry(server.engine);
  const sleeps: number[] = [];
  const after = (ms: number, run: () => void) => {
    sleeps.push(ms);
    due.push(run);
    return { cancel: () => {} };
  };
  const host = { after, monotonicMs: () => (now += 0.25), endOfIteration: (run: () => void) => void due.push(run) };
  const cycle = new ExpiryCycle(expiry, host, (ms) => slices.push(ms));
  const serveInTurnsOf = (ms: number): void => {
    for (now += ms; due.length > 0; now += ms) due.shift()?.();
  };
  const sizes = (): number[] => counts.map((_, index) => server.engine.database(index).size);
  return { sleeps, cycle, expiry, slices, serveInTurnsOf, sizes };
}

test('active expiry runs in short steps for 25% of a tick, and a large database does not starve a small one', () => {
  const { cycle, expiry, slices, serveInTurnsOf, sizes } = withExpiredKeys(4000, 30);
  cycle.tick(100);
  serveInTurnsOf(0);
  expect(Math.max(...slices)).toBe(1);
  expect(Math.floor(slices.reduce((sum, ms) => sum + ms))).toBe(25);
  expect([sizes()[1], expiry.timeCapReached]).toEqual([0, 1]);
});

test.for([false, true])('the event loop sleeps between slices unless the cycle is eager: %s', (isEager) => {
  const { cycle, sleeps, slices, serveInTurnsOf } = withExpiredKeys(500);
  cycle.isEager = isEager;
  cycle.tick(100);
  serveInTurnsOf(1);
  expect(slices.length).toBeGreaterThan(1);
  expect(sleeps).toEqual(isEager ? [] : slices.slice(1).map(() => 1));
});

test('the active expiry cycle ends when no database has expired keys', () => {
  const { cycle, expiry, serveInTurnsOf, sizes } = withExpiredKeys(200, ...Array(15).fill(1));
  cycle.tick(100);
  serveInTurnsOf(0);
  expect([...sizes(), expiry.timeCapReached]).toEqual(Array(17).fill(0));
});

test('active expiry uses longer time slices after long event-loop iterations', () => {
  const { cycle, slices, serveInTurnsOf } = withExpiredKeys(4000);
  cycle.tick(100);
  serveInTurnsOf(30);
  expect(slices).toEqual([1, 10.5, 10.5, 3.5]);
});

test('no key expires while periodic tasks are paused, and the next tick resumes expiry', () => {
  const { cycle, serveInTurnsOf, sizes } = withExpiredKeys(500);
  cycle.tick(100);
  const before = sizes();
  cycle.isPaused = () => true;
  serveInTurnsOf(0);
  expect(sizes()).toEqual(before);
  cycle.isPaused = () => false;
  cycle.tick(100);
  serveInTurnsOf(0);
  expect(sizes()).toEqual([0]);
});

test('the cycle at the start ends when both its steps and its time are used up', () => {
  const stepsWithClockReadsOf = (ms: number): number => {
    let [now, steps] = [0, 0];
    const run = (shouldStop: () => boolean) => {
      while (steps < 1000 && !shouldStop()) steps++;
    };
    new ExpiryCycle({ run }, { monotonicMs: () => (now += ms) }, () => {}).runAtStartup();
    return steps;
  };
  expect([100, 1].map(stepsWithClockReadsOf)).toEqual([64, 64 + 25]);
});
