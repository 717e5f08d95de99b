/** TIME in a long script under the profiles that freeze the clock. Valkey 9.1 and Redis 8.8 give the same results. */
import { describe, expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';

/** Returns whether TIME advanced by 300 ms, whether its first step reached the threshold, and the TTL of a key. */
const WAIT = `
  local function now() local t = redis.call('time') return t[1] * 1000 + t[2] / 1000 end
  redis.call('set', 'k', 'v', 'px', 50)
  local start, first = now(), 0
  for i = 1, 100 do
    for j = 1, 1e5 do end
    local passed = now() - start
    if first == 0 then first = passed end
    if passed >= 300 then break end
  end
  return {now() - start >= 300 and 1 or 0, first >= 100 and 1 or 0, redis.call('pttl', 'k')}`;
const ADVANCED = '*3\r\n:1\r\n:1\r\n:50\r\n';

describe.each(['valkey-9', 'redis-8'])('%s', (profile) => {
  function lastReplyOf(threshold: number, ...commands: string[][]): string {
    const server = new TestNode(`compat ${profile}`, `busy-reply-threshold ${threshold}`);
    const client = server.connect();
    server.host.keepsClockReadTime = true;
    server.host.clockReadMicros = 5000;
    let reply = '';
    for (const command of commands) reply = client.run(...command);
    for (let i = 0; reply === '' && i < 1000; i++) {
      server.advance(1);
      reply = client.take();
    }
    return reply;
  }

  test('TIME advances once a script is busy, and TTLs do not', () => {
    expect(lastReplyOf(100, ['EVAL', WAIT, '0'])).toBe(ADVANCED);
  });

  test('so it does in a function and in a transaction', () => {
    const library = `#!lua name=l\nredis.register_function('f', function() ${WAIT} end)`;
    expect(lastReplyOf(100, ['FUNCTION', 'LOAD', library], ['FCALL', 'f', '0'])).toBe(ADVANCED);
    expect(lastReplyOf(100, ['MULTI'], ['EVAL', WAIT, '0'], ['EXEC'])).toBe(`*1\r\n${ADVANCED}`);
  });

  test.each([0, 600_000])('TIME stands still with busy-reply-threshold %i', (threshold) => {
    expect(lastReplyOf(threshold, ['EVAL', WAIT, '0'])).toBe('*3\r\n:0\r\n:0\r\n:50\r\n');
  });
});
