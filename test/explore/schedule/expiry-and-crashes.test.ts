/** The faults `expiry`, `pause` and `crash`, with and without `together`. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import { describe, expect, test, vi } from 'vitest';
import type { ExploreContext, ExploreOptions } from '../../../src/embed/public.js';
import { explore } from '../../../src/package/start.js';
import { errorOf, firstFailure, ioredis, newCluster, newServer, PATIENT } from './helpers.js';
import { captureReports } from '../explore-output.js';

captureReports();

vi.setConfig({ testTimeout: 60_000 });

async function incrementLocked(client: Redis): Promise<void> {
  while ((await client.set('lock', 1, 'EX', 60, 'NX')) === null) await sleep(1);
  await client.set('n', Number(await client.get('n')) + 1);
  await client.del('lock');
}

describe.each([
  ['a server', () => newServer()],
  ['a cluster', () => newCluster({ replicas: 1 })],
])('on %s', (_, start) => {
  test('a key that expires between two commands loses its TTL', async () => {
    const target = await start();
    const client = ioredis(target);
    await target.command('SET', 'n', 1, 'EX', 3600);
    const increment = async () => (await client.exists('n')) && client.incr('n');
    const check = async () => assert.notEqual(await target.command('TTL', 'n'), -1);
    const run = ({ together }: ExploreContext) => together(increment);
    expect((await errorOf(explore(target, run, { ...PATIENT, check }))).message).toMatch(
      /expiry@3.*-- n expires --\n +> 3 +INCR n -> 1/s,
    );
    for (const options of [PATIENT, { ...PATIENT, only: 'expiry@3' }])
      await expect(explore(target, run, options)).rejects.toThrow('n has lost its TTL');
    await explore(target, run, { ...PATIENT, accept: ['expiry INCR n (assertion: has lost its TTL)'] });
    expect(await firstFailure(explore(target, increment, { ...PATIENT, check, faults: ['expiry'] }))).toBe('expiry@2');
    expect(await target.command('TTL', 'n')).toBeGreaterThan(3000);
  });

  test('a pause ends a lock, but the expiry of an older key does not', async () => {
    const target = await start();
    await target.command('SET', 'cached', 1, 'EX', 3600);
    const client = ioredis(target);
    async function work(): Promise<void> {
      await client.set('lock', 1, 'EX', 60);
      await client.get('cached');
      assert.equal(await target.command('EXISTS', 'lock'), 1);
    }
    const run = ({ together }: ExploreContext) => together(work);
    expect((await explore(target, run, PATIENT)).text).toContain('expiry)');
    expect(await firstFailure(explore(target, run, { ...PATIENT, faults: ['pause'] }))).toBe('pause@3');
    expect(await firstFailure(explore(target, work, { ...PATIENT, faults: ['pause'] }))).toBe('pause@2');
  });
});

test('another actor takes the lock during a pause', async () => {
  const server = await newServer();
  const actors = [ioredis(server), ioredis(server)].map((client) => () => incrementLocked(client));
  const check = async () => assert.equal(await server.command('GET', 'n'), '2');
  expect(
    await firstFailure(
      explore(server, ({ together }) => together(...actors), { ...PATIENT, check, faults: ['pause'] }),
    ),
  ).toBe('pause@4B');
});

test('`finally` does not help a crashed actor, and the check can use its client', async () => {
  const server = await newServer();
  const client = ioredis(server);
  const work = () =>
    client
      .set('lock', 1)
      .then(() => client.incr('n'))
      .finally(() => client.del('lock'));
  const options: ExploreOptions = {
    ...PATIENT,
    faults: ['crash'],
    check: async () => assert.equal(await client.get('lock'), null),
  };
  const failed = async (run: (context: ExploreContext) => unknown) =>
    (await errorOf(explore(server, run, options))).failures!.map((each) => each.case);
  expect(await failed(({ together }) => together(work))).toEqual(['crash@3', 'crash@4']);
  expect(await failed(work)).toEqual(['crash@2', 'crash@3']);
  const pipeline = () => client.pipeline().set('lock', 1).del('lock').exec();
  expect((await explore(server, ({ together }) => together(pipeline), options)).cases).toBe(1);
  expect((await explore(server, pipeline, options)).cases).toBe(1);
  await expect(explore(server, work, { faults: ['crash'] })).rejects.toThrow('check');
});

test.each(['separate', 'shared'])('with %s clients, the survivor gets the lock after its TTL', async (sharing) => {
  const server = await newServer();
  const first = ioredis(server);
  const actors = [first, sharing === 'shared' ? first : ioredis(server)].map(
    (client) => () => incrementLocked(client).then(() => 'done'),
  );
  const seen = new Set<string>();
  await explore(
    server,
    async ({ together, crashed }) => {
      seen.add(JSON.stringify([await together(...actors), crashed]));
      assert(Number(await first.get('n')) >= 2 - crashed.length);
    },
    { ...PATIENT, faults: ['race', 'crash'] },
  );
  expect([...seen]).toEqual(['[["done","done"],[]]', '[[null,"done"],[0]]', '[["done",null],[1]]']);
});

test("'all' has the faults that apply", async () => {
  const server = await newServer();
  await server.command('SET', 'k', 1, 'EX', 60);
  const gets = [ioredis(server), ioredis(server)].map((client) => () => Promise.race([client.get('k'), sleep(300)]));
  const options = { ...PATIENT, faults: 'all', mayFail: true } as const;
  expect((await explore(server, ({ together }) => together(...gets), { ...options, depth: 1 })).text).toContain(
    '(race, late-reply, expiry, pause, crash, lost-request, lost-reply',
  );
  const { text } = await explore(server, gets[0]!, options);
  expect(text).toContain('expiry, pause)');
  expect(text).toContain("'crash' was not tried");
});
