/** A client that blocks repeatedly reuses the copy of its request. */
import { expect, test } from 'vitest';
import { encodeRequest } from '../../../src/resp/reply-reader.js';
import { TestNode } from '../../support/test-node.js';

test('a client is served from the keys of its latest request, whatever the size of the earlier ones', () => {
  const server = new TestNode();
  const [consumer, producer] = [server.connect(), server.connect()];
  for (const keys of [
    ['a'.repeat(40)],
    ['b'],
    ['c', 'd', 'e', 'f'],
    ['g'.repeat(300)],
    ['h'.repeat(100), 'i'],
    ['j'],
  ]) {
    expect(consumer.run('BLPOP', ...keys, '0')).toBe('');
    producer.run('RPUSH', keys.at(-1)!, 'job');
    expect(consumer.take()).toBe(encodeRequest([keys.at(-1)!, 'job']).toString());
  }
});
