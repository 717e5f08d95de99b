/** Connections that an actor wakes, and state that only `others()` makes visible. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import type { ExploreContext } from '../../../src/embed/public.js';
import { explore } from '../../../src/package/start.js';
import { errorOf, firstFailure, ioredis, newServer, PATIENT } from './helpers.js';
import { captureReports } from '../explore-output.js';

captureReports();

test.each(['a pop', 'a subscription'])('a worker that waits in %s has a column, and can go first', async (kind) => {
  const server = await newServer();
  const [redis, listener, worker] = [ioredis(server), ioredis(server), ioredis(server)];
  let onJob = () => false;
  const work = () => worker.copy('order', 'mail').then(onJob);
  const loop = async () => {
    for (;;) if (await listener.blpop('jobs', 5)) await work();
  };
  await listener.ping();
  if (kind === 'a pop') loop().catch(() => {});
  else await listener.on('message', work).subscribe('jobs');
  const enqueue = () => (kind === 'a pop' ? redis.rpush('jobs', 1) : redis.publish('jobs', '1'));
  const save = () => redis.set('order', 1);
  const check = async () => assert.equal(await server.command('GET', 'mail'), '1');
  const search = (actor: () => unknown) => explore(server, ({ together }) => together(actor), { ...PATIENT, check });
  expect((await errorOf(search(() => enqueue().then(save)))).message).toMatch(
    /\| Z \(worker\).*\| COPY order mail -> 0/s,
  );
  let isSaved = false;
  let wasSaved = false;
  onJob = () => (wasSaved = isSaved);
  async function savesInProcess({ together }: ExploreContext) {
    isSaved = false;
    await together(() => enqueue().then(() => (isSaved = true)));
    assert(wasSaved);
  }
  expect(await firstFailure(explore(server, savesInProcess, PATIENT))).toBe('late-reply@2Z');
  expect((await search(() => save().then(enqueue))).text).toContain('was complete');
});

test('a job takes part even if the actor has not awaited its enqueueing', async () => {
  const server = await newServer();
  const [redis, listener, worker] = [ioredis(server), ioredis(server), ioredis(server)];
  await listener.on('message', () => worker.copy('order', 'mail')).subscribe('jobs');
  await Promise.all([redis.ping(), worker.ping()]);
  const order = () => void redis.publish('jobs', '1').then(() => redis.set('order', 1));
  const check = async () => assert.equal(await server.command('GET', 'mail'), '1');
  const search = explore(server, ({ together }) => together(order), { ...PATIENT, check });
  expect(await firstFailure(search)).toBe('race@3Z');
});

test('jobs that overlap in one worker are reported as a race', async () => {
  const server = await newServer();
  const [redis, listener] = [ioredis(server), ioredis(server)];
  await listener.on('message', async () => redis.set('n', Number(await redis.get('n')) + 1)).subscribe('jobs');
  const enqueue = () => redis.publish('jobs', '1');
  const check = async () => assert.equal(await server.command('GET', 'n'), '2');
  const search = explore(server, ({ together }) => together(enqueue, enqueue), { ...PATIENT, check });
  expect(await firstFailure(search)).toBe('race@1A');
});

test('a message that an actor waits for neither ends its turn nor takes a number', async () => {
  const server = await newServer();
  const [a, b, listener] = [ioredis(server), ioredis(server), ioredis(server)];
  await listener.subscribe('news');
  async function announce() {
    await Promise.all([once(listener, 'message'), a.publish('news', '1')]);
    await a.incr('n');
    await a.incr('n');
  }
  const run = ({ together }: ExploreContext) => together(announce, async () => assert.notEqual(await b.get('n'), '1'));
  expect(await firstFailure(explore(server, run, { ...PATIENT, only: 'race@4B' }))).toBe('race@4B');
});

test('a worker that never runs out of jobs does not keep together() from returning', async () => {
  const server = await newServer();
  const [redis, listener] = [ioredis(server), ioredis(server)];
  let isOn = false;
  await listener.on('message', () => isOn && redis.publish('jobs', '1')).subscribe('jobs');
  async function run({ together }: ExploreContext) {
    isOn = true;
    await together(() => redis.publish('jobs', '1'));
    isOn = false;
  }
  expect((await explore(server, run, { ...PATIENT, depth: 0 })).cases).toBe(1);
});

test('more calls of others() never lose an order', async () => {
  const server = await newServer();
  const clients = [ioredis(server), ioredis(server)];
  const appending = (calls: number) => (context: ExploreContext) =>
    context.together(
      ...clients.map((redis, id) => async () => {
        for (let i = 0; i < 3; i++) {
          for (let call = 0; call < calls; call++) await context.others();
          await redis.append('order', id);
        }
      }),
    );
  const options = { ...PATIENT, faults: ['race'], depth: 1 } as const;
  async function ordersWith(calls: number) {
    const orders: unknown[] = [];
    const check = async () => orders.push(await server.command('GET', 'order'));
    await explore(server, appending(calls), { ...options, check });
    return orders;
  }
  expect(await ordersWith(2)).toEqual(expect.arrayContaining(await ordersWith(0)));
  const check = async () => assert.notEqual(await server.command('GET', 'order'), '011100');
  const only = await firstFailure(explore(server, appending(2), { ...options, check }));
  expect(only).toMatch(/^stay,race@/);
  expect(await firstFailure(explore(server, appending(2), { ...options, check, only }))).toBe(only);
});
