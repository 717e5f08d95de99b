/**
 * A script or a transaction is atomic with respect to key expiry, push messages and client tracking, even if it is
 * suspended.
 */
import { describe, expect, test } from 'vitest';
import { TestNode, type TestConnection } from '../support/test-node.js';
import { playDialogues } from '../support/play-dialogues.js';

playDialogues('script-pushes');

/** A loop that runs for several time slices, because each clock read takes 1 ms in these tests. */
const LOOP = 'for i = 1, 2e7 do end';

function start(...conf: string[]) {
  const server = new TestNode(...conf);
  server.host.clockReadMicros = 1000;
  server.host.keepsClockReadTime = true;
  const [client, other] = [server.connect(), server.connect()];
  client.cmd('HELLO 3');
  /** Sends a command, and returns everything that the client receives until the command has ended. */
  const finish = (...args: string[]): string => {
    client.sendCommand(args);
    while (server.node.scripting.runningProgram !== null) server.advance(1);
    return client.take();
  };
  return { server, client, other, finish };
}

function multi(client: TestConnection, ...commands: string[][]): void {
  for (const command of [['MULTI'], ...commands]) client.run(...command);
}

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const message = (channel: string, text: string): string => `>3\r\n${bulk('message')}${bulk(channel)}${bulk(text)}`;
const invalidate = (key: string): string => `>2\r\n${bulk('invalidate')}*1\r\n${bulk(key)}`;

describe('key expiry during a script', () => {
  const BODY = `local a = redis.call('get', 'k') ${LOOP} return {a, redis.call('incr', 'k'), redis.call('pttl', 'k')}`;
  const REPLY = '*3\r\n$1\r\n5\r\n:6\r\n:0\r\n';

  test.each([
    ['EVAL', BODY],
    ['FCALL', 'f'],
  ])('a key does not expire during a long %s, and expires after it', (command, program) => {
    const { client, finish } = start();
    client.run('FUNCTION', 'LOAD', `#!lua name=l\nredis.register_function('f', function() ${BODY} end)`);
    client.cmd('SET k 5 PX 30');
    expect(finish(command, program, '0')).toBe(REPLY);
    expect(client.cmd('GET k')).toBe('_\r\n');
  });

  test('a key does not expire in a transaction with a long script', () => {
    const { client, finish } = start();
    multi(client, ['SET', 'k', '5', 'PX', '30'], ['EVAL', BODY, '0'], ['GET', 'k']);
    expect(finish('EXEC')).toBe(`*3\r\n+OK\r\n${REPLY}$1\r\n6\r\n`);
  });

  test('requests from other clients do not advance the clock that a suspended script sees', () => {
    const { server, client, other } = start();
    client.cmd('SET k 5 PX 30');
    client.run('EVAL', BODY, '0');
    other.cmd('GET k');
    while (server.node.scripting.runningProgram !== null) server.advance(1);
    expect([client.take(), other.take()]).toEqual([REPLY, '$-1\r\n']);
  });
});

describe('push messages to the client that runs a script', () => {
  const publish = (text: string): string => `redis.call('publish', 'foo', '${text}')`;

  test('the messages of a long script arrive in order, before its reply', () => {
    const { client, finish } = start();
    client.cmd('SUBSCRIBE foo');
    expect(finish('EVAL', `${publish('a')} ${LOOP} return ${publish('b')}`, '0')).toBe(
      `${message('foo', 'a')}${message('foo', 'b')}:1\r\n`,
    );
  });

  test('messages published by a long script arrive after earlier messages of the same transaction', () => {
    const { client, finish } = start();
    client.cmd('SUBSCRIBE foo');
    multi(client, ['PUBLISH', 'foo', 'a'], ['EVAL', `${publish('b')} ${LOOP} return ${publish('c')}`, '0']);
    expect(finish('EXEC')).toBe(`*2\r\n${message('foo', 'a')}:1\r\n${message('foo', 'b')}${message('foo', 'c')}:1\r\n`);
  });

  test("a script runs to completion even if its messages exceed the client's output buffer limit", () => {
    const { client, other, finish } = start('client-output-buffer-limit pubsub 1mb 0 0');
    client.cmd('SUBSCRIBE foo');
    finish('EVAL', "for i = 1, 30 do redis.call('publish', 'foo', ('x'):rep(1e5)) redis.call('incr', 'n') end", '0');
    expect(client.open).toBe(false);
    expect(other.cmd('GET n')).toBe(bulk('30'));
  });

  test('replies that only the script reads do not count against the output buffer limit', () => {
    const { client, finish } = start('client-output-buffer-limit normal 1mb 0 0');
    client.cmd('SETRANGE k 999999 x');
    expect(finish('EVAL', "return #redis.call('mget', 'k', 'k', 'k', 'k')[4]", '0')).toBe(':1000000\r\n');
  });
});

describe('client tracking', () => {
  // Valkey 9.1 invalidates only `read`, and Redis 7.0.15 only `declared`.
  test.each([
    ['EVAL', "redis.call('get', 'read')"],
    ['EVAL_RO', "redis.call('get', 'read')"],
    ['FCALL', 'f'],
  ])('%s tracks the keys that the script reads and the keys that it declares', (command, program) => {
    const { client, other, finish } = start();
    client.run(
      'FUNCTION',
      'LOAD',
      "#!lua name=l\nredis.register_function('f', function() redis.call('get', 'read') end)",
    );
    client.cmd('CLIENT TRACKING ON');
    finish(command, program, '1', 'declared');
    other.cmd('MSET read 1 declared 1 unrelated 1');
    expect(client.take()).toBe(invalidate('read') + invalidate('declared'));
  });

  test("an invalidation message caused by a long script is sent after the script's reply", () => {
    const { client, finish } = start();
    client.cmd('CLIENT TRACKING ON');
    const script = `local old = redis.call('get', 'k') redis.call('set', 'k', 1) ${LOOP} return old`;
    expect(finish('EVAL', script, '1', 'k')).toBe(`_\r\n${invalidate('k')}`);
  });

  test('CLIENT CACHING YES applies to all reads of a long script, but not to the next command', () => {
    const { client, other, finish } = start();
    client.cmd('CLIENT TRACKING ON OPTIN');
    client.cmd('CLIENT CACHING YES');
    finish('EVAL', `${LOOP} redis.call('get', 'a')`, '1', 'a');
    client.cmd('GET b');
    other.cmd('MSET a 1 b 1');
    expect(client.take()).toBe(invalidate('a'));
  });
});
