import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { expiring, SextetError, sortedSet, startCluster, startServer, stream } from '../../src/package/start.js';
import { startTestServer } from './scenarios/helpers.js';

const failureOf = (call: () => unknown): Promise<SextetError> =>
  (async () => call())().then(
    () => expect.unreachable(),
    (error) => error,
  );

test.each([
  [startServer, { pasword: 'x' }, "startServer() has no option 'pasword'. Did you mean 'password'?"],
  [startServer, { replicas: 1 }, "has no option 'replicas'. Use one of: config"],
  [startServer, { port: '6379' }, "must be an integer from 0 to 65535, not '6379'"],
  [startServer, 6379, 'must be an object, not 6379'],
  [startServer, { clock: () => new Date() }, 'a function that returns the Unix time in milliseconds'],
  [startServer, { tls: { cert: 'a.pem' } }, 'an object with the paths cert, key and ca'],
  [startServer, { config: { maxmemory: null } }, "The directive 'maxmemory' must be"],
  [startServer, { data: new Map() }, "The option 'data' of startServer() must be a plain object"],
  [startServer, { isolation: 'process', clock: 'manual' }, "'clock' is not supported with isolation: 'process'"],
  [startCluster, { primaries: 0 }, 'must be an integer from 1'],
  [startCluster, { port: 65_535 }, 'needs 3 ports from 65535'],
])('invalid options are rejected: %#', async (start, options, message) => {
  const error = await failureOf(() => start(options as never));
  expect([error.code, error.message]).toEqual(['INVALID_OPTION', expect.stringContaining(message)]);
});

test("an invalid argument is rejected with the caller's stack, and the server keeps working", async () => {
  const server = await startTestServer();
  const calls = [
    () => server.advance('200' as never),
    () => server.advance(-1),
    () => server.command('SET', 'k', undefined as never),
    () => server.command(),
    () => server.fill({ first: 'v', when: new Date() as never }),
    () => server.fill({ nested: { a: {} } as never }),
    () => server.fill({ board: sortedSet({ a: '1' as never }) }),
    () => server.fill({ session: expiring('v', 0) }),
  ];
  for (const call of calls) {
    const error = await failureOf(call);
    expect(error).toBeInstanceOf(SextetError);
    expect([error.code, error.stack]).toEqual(['INVALID_ARGUMENT', expect.stringContaining('input.test.ts')]);
  }
  expect(() => server.disturb('GET', { time: 2 } as never)).toThrow("Did you mean 'times'?");
  expect(await server.command('DBSIZE')).toBe(0);
});

test('an error reply has the stack of a call that was not awaited directly', async () => {
  const server = await startTestServer();
  const namedCaller = () => server.command('NOPE').catch((error) => error);
  expect(await namedCaller()).toMatchObject({ code: 'REPLY_ERROR', stack: expect.stringContaining('namedCaller') });
});

test('data accepts every type of value, also from another realm', async () => {
  const bytes = Buffer.from([0, 0xff]);
  const foreign = runInNewContext("({ set: new Set(['a']), map: new Map([['f', 1]]), hash: { f: 2 } })");
  const data = {
    ...foreign,
    bytes,
    long: Array.from({ length: 5000 }, (_, i) => i),
    board: expiring(sortedSet(new Map([['top', Number.POSITIVE_INFINITY]])), 900),
    events: stream({ '1-1': { a: bytes } }),
  };
  const server = await startTestServer({ data, clock: 'manual' });
  const types = {
    set: 'set',
    map: 'hash',
    hash: 'hash',
    bytes: 'string',
    long: 'list',
    board: 'zset',
    events: 'stream',
  };
  expect(Object.fromEntries(await server.keys())).toEqual(types);
  expect(await server.commandBuffer('GET', 'bytes')).toEqual(bytes);
  expect(await server.command('LRANGE', 'long', 0, -1)).toEqual(data.long.map(String));
  expect([await server.command('ZSCORE', 'board', 'top'), await server.command('PTTL', 'board')]).toEqual(['inf', 900]);
  expect(await server.commandBuffer('XRANGE', 'events', '-', '+')).toEqual([
    [Buffer.from('1-1'), [Buffer.from('a'), bytes]],
  ]);
});
