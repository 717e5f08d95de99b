import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { ExploreContext } from '../../../src/embed/public.js';
import { explore } from '../../../src/package/start.js';
import { errorOf, ioredis, newCluster, newServer, PATIENT } from './helpers.js';
import { captureReports } from '../explore-output.js';

captureReports();

test.each([
  ['actors on a server', newServer, true],
  ['actors on a cluster', newCluster, true],
  ['a plain function', newServer, false],
])('restore() during a search discards the remaining writes of %s', async (_, start, hasActors) => {
  const target = await start();
  const client = ioredis(target);
  const snapshot = await target.snapshot();
  let restored: Promise<void> | undefined;
  let working: Promise<void> | undefined;
  const work = async () => {
    await client.incr('n');
    restored = target.restore(snapshot); // as a fixture does after the runner's time limit
    await sleep(150);
    await client.incr('n');
  };
  const actor = () => (working = work());
  await errorOf(explore(target, ({ together }) => (hasActors ? together(actor) : actor()), PATIENT));
  await Promise.all([restored, working]);
  expect(await client.get('n')).toBeNull();
});

test('an assertion that fails because together() was not awaited names that cause', async () => {
  const server = await newServer();
  const client = ioredis(server);
  const run = ({ together }: ExploreContext) => {
    let count = 0;
    void together(async () => (count = await client.incr('n')));
    expect(count).toBe(1);
  };
  await expect(explore(server, run, PATIENT)).rejects.toThrow(/Await together\(\).*expected/s);
});

test('together() says how to pass an array', async () => {
  const search = explore(await newServer(), ({ together }) => together([() => 1] as never), PATIENT);
  await expect(search).rejects.toThrow('together(...actors)');
});

test("a test that expects a crashed actor's work is pointed to `crashed`", async () => {
  const server = await newServer();
  const client = ioredis(server);
  const run = async ({ together }: ExploreContext) => expect(await together(() => client.incr('n'))).toEqual([1]);
  await expect(explore(server, run, { ...PATIENT, faults: ['crash'] })).rejects.toThrow("'crashed'");
});

test('restart@0 notes that a client may have connected only after the port had reopened', async () => {
  const server = await newServer();
  let runs = 0;
  const run = async () => {
    if (++runs === 3) await sleep(1000);
    await ioredis(server).get('k');
  };
  const { notes } = await explore(server, run, { ...PATIENT, only: 'restart@0' });
  expect(notes).toEqual([expect.stringMatching(/^restart@0 refused connections for \d+ ms/)]);
});
