/** Limits on work use real time, so that a clock that stands still cannot freeze the test process. */
import { describe, expect, test } from 'vitest';
import type { Clock } from '../../src/embed/public.js';
import { until } from '../support/until.mjs';
import { ioredis, startTestServer } from './scenarios/helpers.js';

const LOOP = 'while true do end';
const LIBRARY = `#!lua name=lib\nredis.register_function('spin', function() ${LOOP} end)`;

describe.each<[string, Clock]>([
  ['a manual clock', 'manual'],
  ['a function that stands still', () => 1e12],
])('with %s', (_, clock) => {
  test.each([
    ['SCRIPT', 'EVAL', LOOP],
    ['SCRIPT', 'EVAL_RO', `while true do redis.call('GET', 'a') end`],
    ['FUNCTION', 'FCALL', 'spin'],
  ])('%s KILL ends %s %s, and the time has not moved', async (killer, command, program) => {
    const server = await startTestServer({ clock, config: { 'busy-reply-threshold': 20 } });
    const [caller, other] = [ioredis(server), ioredis(server)];
    await Promise.all([caller.function('LOAD', LIBRARY), other.ping()]);
    const time = await other.time();
    const result = caller.call(command, program, 0).catch(String);
    await until(async () => (await other.ping().catch(String)).includes('BUSY'));
    await other.call(killer, 'KILL');
    expect(await result).toContain('Script killed by user');
    expect(await other.time()).toEqual(time);
  });

  test('a server closes during an endless script', async () => {
    const server = await startTestServer({ clock });
    const result = server.command('EVAL', LOOP, 0).catch((error) => error);
    await new Promise((resolve) => setImmediate(resolve));
    await server.close();
    expect(await result).toBeInstanceOf(Error);
  });

  test('FUNCTION LOAD ends an endless library', async () => {
    const server = await startTestServer({ clock });
    await expect(server.command('FUNCTION', 'LOAD', `#!lua name=lib\n${LOOP}`)).rejects.toThrow('LOAD timeout');
  });

  test('the debugger stops an endless script', async () => {
    const server = await startTestServer({ clock, config: { 'busy-reply-threshold': 20 } });
    const client = ioredis(server);
    await client.script('DEBUG', 'SYNC');
    await client.eval(`local i = 0\nwhile true do\ni = i + 1\nend`, 0);
    expect(String(await client.call('continue'))).toContain('timeout');
    await client.call('abort');
  });

  test('a search query ends at its TIMEOUT', async () => {
    const server = await startTestServer({ clock, modules: ['search'] });
    await server.command('FT.CREATE', 'i', 'SCHEMA', 'n', 'NUMERIC');
    await server.command('EVAL', `for i = 1, 20000 do redis.call('HSET', i, 'n', i) end`, 0);
    const steps = Array.from({ length: 20 }, () => ['APPLY', 'format("%s", @n)', 'AS', 'text']).flat();
    const query = ['FT.AGGREGATE', 'i', '*', 'TIMEOUT', 1, 'LOAD', 1, 'n', ...steps] as const;
    await expect(server.command(...query)).rejects.toThrow('Timeout limit was reached');
  });
});

test('advance() counts towards busy-reply-threshold', async () => {
  const server = await startTestServer({ clock: 'manual', config: { 'busy-reply-threshold': 3_600_000 } });
  const [caller, other] = [ioredis(server), ioredis(server)];
  await Promise.all([caller.ping(), other.subscribe('started')]);
  const started = new Promise((resolve) => other.once('message', resolve));
  const result = caller.eval(`redis.call('PUBLISH', 'started', '') ${LOOP}`, 0).catch(String);
  await started;
  await server.advance(3_600_000);
  await server.command('SCRIPT', 'KILL');
  expect(await result).toContain('Script killed by user');
}, 60_000);
