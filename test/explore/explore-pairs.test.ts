import { randomUUID } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';
import { explorePairs } from '../../src/package/start.js';
import { errorOf, firstFailure, ioredis, newCluster, newServer, PATIENT } from './schedule/helpers.js';
import { captureReports } from './explore-output.js';

captureReports();

vi.setConfig({ testTimeout: 60_000 });

async function setUp(start = newServer) {
  const target = await start();
  const client = ioredis(target);
  async function setup() {
    const key = randomUUID();
    await client.set(key, 5, 'EX', 60);
    return key;
  }
  const visit = async (key) => client.set(key, Number(await client.get(key)) + 1);
  const defaults = {
    ...PATIENT,
    setup,
    actions: { visit, clear: (key) => client.del(key) },
    state: (key) => client.get(key),
  };
  return { target, client, search: (options = {}) => explorePairs(target, { ...defaults, ...options }) };
}

test.each([
  ['a server', newServer],
  ['a cluster', newCluster],
])('on %s, racy pairs fail and replay, and atomic ones pass', async (_, start) => {
  const { client, search } = await setUp(start);
  const { message, failures } = await errorOf(search());
  expect(message).toContain('raced 3 pairs, and 2 failed: visit+visit, visit+clear.');
  expect(message).toMatch(/ended with '6'\n +visit then clear ends with null\n +clear then visit ends with '1'/);
  expect(message).toContain("{ only: 'visit+clear:race@2B' }");
  for (const { case: only } of failures) expect(await firstFailure(search({ only }))).toBe(only);
  const { text } = await search({ actions: { visit: (key) => client.incr(key), clear: (key) => client.del(key) } });
  expect(text).toMatch(/raced 3 pairs in \d+ cases, and all passed\.\n.*complete/);
  expect(text).toContain('only if the action asserts on it');
});

test('a state may assume that two actions have run', async () => {
  const { client, search } = await setUp();
  const actions = { push: (key) => client.rpush(`${key}:log`, 'entry') };
  const state = async (key) => (await client.lindex(`${key}:log`, 1)).length;
  expect(await search({ actions, state })).toMatchObject({ complete: true });
});

test('a serial order includes the work of a worker', async () => {
  const { target, client, search } = await setUp();
  const worker = ioredis(target);
  async function work() {
    for (;;) {
      const [, key] = await worker.blpop('jobs', 0);
      for (let i = 0; i < 3; i++) await worker.incr(key);
    }
  }
  await worker.ping();
  work().catch(() => {}); // ends when its client closes
  expect((await search({ actions: { add: (key) => client.rpush('jobs', key) }, depth: 1 })).text).toContain(
    'all passed',
  );
});

test('a rule accepts one pair, and is unused only if no pair needs it', async () => {
  const { search } = await setUp();
  const { message } = await errorOf(search({ accept: ['* (assertion: visit+visit)', 'race DEL other'] }));
  expect(message).toContain('1 failed: visit+clear.');
  expect(message.match(/(?<=matches the rule ).*/g)).toEqual(["'race DEL other'."]);
});

test('a state that differs between equal runs is not called a race', async () => {
  const { search } = await setUp();
  let runs = 0;
  for (const state of [(key) => key, () => ++runs > 4])
    expect(await errorOf(search({ state }))).toMatchObject({
      message: expect.stringContaining('differ between equal runs'),
      failures: [],
    });
});

test('a difference at the end of a long state is found and shown', async () => {
  const { client, search } = await setUp();
  const state = async (key) => [[[[Buffer.from(`${'x'.repeat(500)}${await client.get(key)}`)]]]];
  expect((await errorOf(search({ state, only: 'visit+visit:race@2B' }))).message).toMatch(/78 36>.*\n.*78 37>/);
});

test('an action that always throws causes a warning', async () => {
  const { client, search } = await setUp();
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await search({ actions: { pop: (key) => client.lpop(key) } });
  expect(warn.mock.calls[0][0]).toContain('pop threw in every run: WRONGTYPE');
});

test('a result that no serial order gives fails, unless a rule accepts it', async () => {
  const { client, search } = await setUp();
  const take = (key) => client.get(key).finally(() => client.del(key));
  const actions = { redeem: async (key) => ((await take(key)) ? { code: randomUUID() } : null) };
  expect((await errorOf(search({ actions }))).message).toMatch(/B: \{ code: '\*' \}\n.*returns:\n.*\n +B: null/);
  expect((await search({ actions, accept: ['* (assertion: redeem+redeem returned)'] })).text).toContain('accepted');
});

test('a result that begins to vary during the search is not called a race', async () => {
  const { client, search } = await setUp();
  let calls = 0;
  const visit = async (key) => ({ count: await client.incr(key), second: ++calls > 8 });
  expect((await search({ actions: { visit } })).text).toContain('was complete');
});

test('a search that could not fail is refused', async () => {
  const { search } = await setUp();
  await expect(search({ state() {} })).rejects.toThrow('must return the data');
  await expect(search({ actions: { idle() {} } })).rejects.toThrow('sent no command');
  for (const options of [{ actions: {} }, { state: undefined }, { only: 'race@3B' }, { faults: 'all' }])
    expect((await errorOf(search(options))).code).toBe('INVALID_OPTION');
});

test.each([1, 5])('a restore in run %i ends the search of all pairs', async (last) => {
  const { target, search } = await setUp();
  const snapshot = await target.snapshot();
  let runs = 0;
  const state = async () => ++runs === last && target.restore(snapshot);
  await expect(search({ state })).rejects.toThrow('restore() was called');
  expect(runs).toBe(last);
});
