/** Which outcomes `expiry` may produce, and which errors `mayFail` covers under `together`. */
import { expect, test, vi } from 'vitest';
import type { ExploreContext } from '../../../src/embed/public.js';
import { explore } from '../../../src/package/start.js';
import { errorOf, ioredis, newServer, PATIENT } from './helpers.js';
import { captureReports } from '../explore-output.js';

captureReports();

vi.setConfig({ testTimeout: 60_000 });

const EXPIRY = { ...PATIENT, faults: ['expiry'] } as const;

// Before the actor starts, `short` has 100 seconds left and `long` has 1,000.
test.each([
  ['GET short', 'short', false],
  ['EXPIRE short 100', 'short', false],
  ['EXPIRE short 950', 'short', true],
  ['EXPIRE short 950 NX', 'short', false],
  ['SET short 1 EX 100', 'short', true],
  ['RENAME short new', 'new', false],
  ['SET new 1 EX 60, GET long', 'new', true],
  ['SET new 1 EX 60, GET short', 'new', false],
  ['GET short, SET new 1 EX 60', 'new', true],
  ['SET new 1 EX 60, TTL long', 'new', false],
  ['SET lock 1 EX 60, GET short, SET new 1 EX 60, DEL lock', 'new', false],
  ['SET lock 1 EX 60, GET short, DEL lock, SET new 1 EX 60', 'new', true],
])('after %s, `%s` can outlive `long`: %s', async (commands, key, isPossible) => {
  const server = await newServer();
  const client = ioredis(server);
  await client.multi().set('short', 1, 'EX', 100).set('long', 1, 'EX', 1000).exec();
  let hasOutlived = false;
  async function actor(): Promise<void> {
    for (const [name, ...args] of commands.split(', ').map((command) => command.split(' ')))
      if ([null, -2].includes((await client.call(name!, args).catch(() => null)) as null)) return;
    const [long, other] = [await client.get('long'), await client.get(key)];
    hasOutlived ||= long === null && other !== null;
  }
  await explore(server, ({ together }) => together(actor), PATIENT);
  expect(hasOutlived).toBe(isPossible);
});

test('the diagram names the other keys that expire', async () => {
  const server = await newServer();
  const client = ioredis(server);
  await client.multi().set('short', 1, 'EX', 100).set('long', 1, 'EX', 1000).exec();
  const read = async () => expect(await client.get('long')).toBe('1');
  const { message } = await errorOf(explore(server, ({ together }) => together(read), EXPIRY));
  expect(message).toContain('-- long expires, along with [short] --');
});

test.each([
  [0, ['expiry@3']],
  [1, ['expiry@2', 'expiry@3']],
])('equal TTLs that were set %i ms apart differ in %j', async (ms, cases) => {
  const server = await newServer({ clock: 'manual' });
  const client = ioredis(server);
  async function run({ together }: ExploreContext): Promise<void> {
    await client.set('a', 1, 'EX', 60);
    await server.advance(ms);
    await client.set('b', 1, 'EX', 60);
    await together(async () => expect(await client.get('a')).toBe(await client.get('b')));
  }
  expect((await errorOf(explore(server, run, EXPIRY))).failures?.map((each) => each.case)).toEqual(cases);
});

test('mayFail covers an error after an expiry, but not one that a race has caused', async () => {
  const server = await newServer();
  const [reader, writer] = [ioredis(server), ioredis(server)];
  await writer.set('name', 'Ada', 'EX', 1000);
  const read = async () => (await reader.exists('name')) && (await reader.get('name'))!.length;
  const options = { ...PATIENT, mayFail: true };
  expect((await explore(server, ({ together }) => together(read), options)).text).toContain('an allowed error');
  const race = ({ together }: ExploreContext) => together(read, () => writer.del('name'));
  const { message } = await errorOf(explore(server, race, options));
  expect(message).toMatch(/race@3B.*late-reply@2B.*catch it in the actor/s);
});
