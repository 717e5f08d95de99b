/**
 * Tests which commands redis.set_repl propagates to replicas and to the AOF. The expected values were recorded from
 * Redis 7.0.15. The replication stream and the AOF both start in database 0, and a SET after each script shows which
 * database each of them has selected.
 */
import { expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';
import { linesOf } from '../support/stream-text.js';

function sinkFor(server: TestNode, name: 'stream' | 'log'): () => string {
  let bytes = Buffer.alloc(0);
  server.node.dispatcher.propagation.setSink(name, {
    append: (more, from, to) => {
      bytes = Buffer.concat([bytes, more.subarray(from, to)]);
    },
  });
  return () => {
    const lines = linesOf(bytes, server.node.engine.now);
    bytes = Buffer.alloc(0);
    return lines.join(' · ');
  };
}

const WORDS: Readonly<Record<string, string>> = {
  none: 'redis.set_repl(redis.REPL_NONE)',
  log: 'redis.set_repl(redis.REPL_AOF)',
  stream: 'redis.set_repl(redis.REPL_REPLICA)',
  all: 'redis.set_repl(redis.REPL_ALL)',
  a: "redis.call('set','a',1)",
  b: "redis.call('set','b',1)",
  publish: "redis.call('publish','c','m')",
  in3: "redis.call('select',3)",
  in4: "redis.call('select',4)",
};

const SET = ' · SET x 1';

const CASES: [script: string, stream: string, log: string][] = [
  ['log a', 'SET x 1', `set a 1${SET}`],
  ['stream a', `set a 1${SET}`, 'SET x 1'],
  ['none a', 'SET x 1', 'SET x 1'],
  ['a none b', `set a 1${SET}`, `set a 1${SET}`],
  ['none a all b', `set b 1${SET}`, `set b 1${SET}`],
  ['log a b', `MULTI · EXEC${SET}`, `MULTI · set a 1 · set b 1 · EXEC${SET}`],
  ['log a stream b', `MULTI · set b 1 · EXEC${SET}`, `MULTI · set a 1 · EXEC${SET}`],
  ['log a all b', `MULTI · set b 1 · EXEC${SET}`, `MULTI · set a 1 · set b 1 · EXEC${SET}`],
  ['in3 log a', 'SET x 1', `SELECT 3 · set a 1 · SELECT 0${SET}`],
  [
    'in3 log a in4 all a b',
    `SELECT 3 · MULTI · SELECT 4 · set a 1 · set b 1 · EXEC · SELECT 0${SET}`,
    `SELECT 3 · MULTI · set a 1 · SELECT 4 · set a 1 · set b 1 · EXEC · SELECT 0${SET}`,
  ],
  [
    'in3 stream a b',
    `SELECT 3 · MULTI · set a 1 · set b 1 · EXEC · SELECT 0${SET}`,
    `SELECT 3 · MULTI · EXEC · SELECT 0${SET}`,
  ],
];

test.each(CASES)(
  'redis.set_repl propagates the same commands as in Redis for the script steps "%s"',
  (script, stream, log) => {
    const server = new TestNode();
    const client = server.connect();
    const propagated = { stream: sinkFor(server, 'stream'), log: sinkFor(server, 'log') };
    client.cmd('SET x 0');
    propagated.stream();
    propagated.log();
    const words = script.split(' ').map((word) => WORDS[word]);
    expect(client.run('EVAL', words.join(' '), '0')).toBe('$-1\r\n');
    client.cmd('SET x 1');
    expect({ stream: propagated.stream(), log: propagated.log() }).toEqual({ stream, log });
  },
);
