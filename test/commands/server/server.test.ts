/** Server commands: golden replies from Redis, plus behaviour that a golden file cannot cover. */
import { describe, expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';
import { playOnNode } from '../../support/play-on-node.js';

playOnNode('server');

describe('LOLWUT', () => {
  test.each([[[]], [['VERSION', '5', '1', '1']], [['VERSION', '6', '2000', '3']], [['VERSION', '7']]])(
    'prints a picture followed by the version: %j',
    (args) => {
      const reply = new TestNode().connect().run('LOLWUT', ...args);
      expect(reply).toMatch(/^\$\d+\r\n[ .@o\n]*[@o][ .@o\n]*\nRedis ver\. 7\.0\.15\n\r\n$/);
      expect(Math.max(...reply.split('\n').map((line) => line.length))).toBeLessThanOrEqual(1000);
    },
  );

  test('prints a different picture each time', () => {
    const client = new TestNode().connect();
    expect(client.run('LOLWUT')).not.toBe(client.run('LOLWUT'));
  });
});

test('TIME returns the wall clock in seconds and microseconds', () => {
  const server = new TestNode();
  server.advance(1234);
  expect(server.connect().run('TIME')).toBe('*2\r\n$10\r\n1700000001\r\n$6\r\n234000\r\n');
});

test('LASTSAVE returns the start time if the server has never saved', () => {
  const server = new TestNode();
  server.advance(5000);
  expect(server.connect().run('LASTSAVE')).toBe(':1700000000\r\n');
});

describe('WATCH with FLUSHDB, FLUSHALL and SWAPDB', () => {
  const TOUCHED = '*-1\r\n';
  const UNTOUCHED = '*1\r\n+PONG\r\n';

  // biome-ignore format: a table
  test.each<[what: string, before: string, watching: string, command: string, outcome: string]>([
    ['is flushed',                       'SET k 1', 'WATCH k', 'FLUSHDB',    TOUCHED],
    ['is flushed by FLUSHALL',           'SET k 1', 'WATCH k', 'FLUSHALL',   TOUCHED],
    ['is missing during FLUSHDB',        'PING',    'WATCH k', 'FLUSHDB',    UNTOUCHED],
    ['is missing during FLUSHALL',       'PING',    'WATCH k', 'FLUSHALL',   UNTOUCHED],
    ['is swapped by SWAPDB 0 3',         'SET k 1', 'WATCH k', 'SWAPDB 0 3', TOUCHED],
    ['is swapped by SWAPDB 3 0',         'SET k 1', 'WATCH k', 'SWAPDB 3 0', TOUCHED],
    ['is missing during SWAPDB',         'PING',    'WATCH k', 'SWAPDB 0 3', UNTOUCHED],
    ['is outside the swapped databases', 'SET k 1', 'WATCH k', 'SWAPDB 2 3', UNTOUCHED],
  ])('EXEC aborts only if the watched key changed (the key %s)', (_, before, watching, command, outcome) => {
    const client = new TestNode().connect();
    for (const line of [before, watching, command, 'MULTI', 'PING']) client.cmd(line);
    expect(client.cmd('EXEC')).toBe(outcome);
  });

  test('EXEC succeeds after FLUSHDB on a database that does not hold the watched key', () => {
    const client = new TestNode().connect();
    for (const line of ['SET k 1', 'WATCH k', 'SELECT 1', 'SET k 2', 'FLUSHDB', 'MULTI', 'PING']) client.cmd(line);
    expect(client.cmd('EXEC')).toBe(UNTOUCHED);
  });
});
