/** What a search finds, leaves out and says when it cannot or should not run every case. */
import { Redis } from 'ioredis';
import { createClientPool } from 'redis';
import { expect, onTestFinished, test, vi } from 'vitest';
import { showValue } from '../../../src/explore/schedule/output.js';
import type { ExploreContext } from '../../../src/embed/public.js';
import { explore } from '../../../src/package/start.js';
import { errorOf, firstFailure, ioredis, newServer, PATIENT } from './helpers.js';
import { captureReports } from '../explore-output.js';

captureReports();

function watchWarnings() {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  return warn;
}

test('a search with cases that never happened is incomplete, and names a remedy', async () => {
  const server = await newServer();
  const client = ioredis(server);
  const warn = watchWarnings();
  const run = ({ together }: ExploreContext) => {
    let flight: Promise<unknown> | undefined;
    const load = () => (flight ??= client.get('k'));
    return together(load, load);
  };
  const { text } = await explore(server, run, { ...PATIENT, faults: ['race'] });
  expect(text).toMatch(/was incomplete at depth 2.*never happened.*its own client/s);
  expect(warn).toHaveBeenCalledOnce();
});

test.each(['a pool of one', 'an auto-pipeline'])('a lost update is found through %s', async (kind) => {
  const server = await newServer();
  const pool = createClientPool({ url: server.url }, { minimum: 1, maximum: 1 });
  await pool.on('error', () => {}).connect();
  const pipelining = new Redis(server.url, { enableAutoPipelining: true });
  onTestFinished(() => pool.destroy());
  onTestFinished(() => pipelining.disconnect());
  const client = kind === 'a pool of one' ? pool : pipelining;
  const increment = async () => client.set('n', Number(await client.get('n')) + 1);
  const run = async ({ together }: ExploreContext) => {
    await together(increment, increment);
    expect(await server.command('GET', 'n')).toBe('2');
  };
  expect(await firstFailure(explore(server, run, PATIENT))).toBe('race@2B');
});

test.each([
  ['a plain function', false, 'pause@2'],
  ['an actor', true, 'pause@3'],
])("'all' does not outlast a long TTL that %s has set", async (_, isActor, name) => {
  const server = await newServer();
  const client = new Redis(server.url, { retryStrategy: () => 1, socketTimeout: 500 }).on('error', () => {});
  onTestFinished(() => client.disconnect());
  const logIn = async () => {
    await client.set('session', 'a', 'EX', 86_400);
    expect(await client.get('session')).toBe('a');
  };
  const run = ({ together }: ExploreContext) => (isActor ? together(logIn) : logIn());
  const all = { ...PATIENT, faults: 'all', mayFail: true } as const;
  expect((await explore(server, run, all)).text).toContain(`Left out ${name}:`);
  expect(await firstFailure(explore(server, run, { ...all, faults: ['pause'] }))).toBe(name);
  expect(await firstFailure(explore(server, run, { ...all, only: name }))).toBe(name);
});

test("'all' ends a short TTL, and a long one from before the run", async () => {
  const server = await newServer();
  const client = new Redis(server.url, { retryStrategy: () => 1, socketTimeout: 500 }).on('error', () => {});
  onTestFinished(() => client.disconnect());
  await client.set('old', 'a', 'EX', 86_400);
  const run = async () => {
    expect(await client.get('old')).toBe('a');
    await client.set('lock', 'a', 'EX', 60);
    expect(await client.get('lock')).toBe('a');
  };
  const { failures } = await errorOf(explore(server, run, { ...PATIENT, faults: 'all', mayFail: true }));
  expect(failures?.map((each) => each.case)).toEqual(expect.arrayContaining(['expiry@1', 'expiry@3']));
});

test('a command that only the first run sends causes a warning, because no case races it', async () => {
  const server = await newServer();
  const client = ioredis(server);
  const warn = watchWarnings();
  let setUp: Promise<unknown> | undefined;
  const add = async () => {
    await (setUp ??= client.hset('meta', 'version', 1));
    await client.incr('id');
  };
  const { text } = await explore(server, ({ together }) => together(add, add), PATIENT);
  expect(text).toContain('HSET meta');
  expect(warn).toHaveBeenCalledOnce();
});

test('a diagram shows UTF-8 as text', async () => {
  const server = await newServer();
  const client = ioredis(server);
  const swap = (value: string) => () => client.getset('Émile', value);
  const run = async ({ together }: ExploreContext) =>
    expect((await together(swap(`a${'é'.repeat(30)}a`), swap('Zoë')))[0]).toBeNull();
  expect((await errorOf(explore(server, run, PATIENT))).message).toMatch(/GETSET Émile aé+\.\.\.é+a#.*-> Zoë/s);
});

test.each([
  ['é "\x1b\u202e', '"é \\"\\x1b\\xe2\\x80\\xae"'],
  [`a${'é'.repeat(30)}`, `a${'é'.repeat(19)}...`],
  [[0xc3, 0x89, 0xff], '"\\xc3\\x89\\xff"'],
])('a shown value has no control characters and no partial ones (%#)', (value, shown) => {
  expect(showValue(Buffer.from(value))).toBe(shown);
});
