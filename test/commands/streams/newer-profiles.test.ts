/** The stream behaviour of newer profiles that depends on time or on several clients. */
import { expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';

function withPendingEntry(profile: string) {
  const server = new TestNode(`compat ${profile}`);
  const [client, reader] = [server.connect(), server.connect()];
  for (const line of ['XADD s 1-0 f v', 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g first STREAMS s >'])
    client.cmd(line);
  return { server, client, reader };
}

test('a blocked XREADGROUP CLAIM is served once a pending entry has been idle long enough', () => {
  const { server, client, reader } = withPendingEntry('redis-8');
  expect(reader.cmd('XREADGROUP GROUP g second BLOCK 0 CLAIM 1000 STREAMS s >')).toBe('');
  server.advance(900);
  expect(reader.take()).toBe('');
  server.advance(300);
  expect(reader.take()).toMatch(/1-0\r\n.*:1\d{3}\r\n:1\r\n$/s);
  expect(client.cmd('XPENDING s g')).toContain('second');
});

test('a blocked XREADGROUP CLAIM is served after XNACK', () => {
  const { server, client, reader } = withPendingEntry('redis-8');
  reader.cmd('XREADGROUP GROUP g second BLOCK 0 CLAIM 100000 STREAMS s >');
  client.cmd('XNACK s g FAIL IDS 1 1-0');
  server.advance(200);
  expect(reader.take()).toContain('1-0');
});

test.each([
  ['DEL s', /^-NOGROUP No such key 's' or consumer group 'g' in XREADGROUP/],
  ['XGROUP DESTROY s g', /^-NOGROUP No such key 's' or consumer group 'g' in XREADGROUP/],
  ['SET s text', /^-WRONGTYPE/],
])('%s fails a blocked XREADGROUP with the error of a new call', (line, error) => {
  const { server, client, reader } = withPendingEntry('valkey-9');
  reader.cmd('XREADGROUP GROUP g second BLOCK 0 STREAMS s >');
  client.cmd(line);
  server.advance(1);
  expect(reader.take()).toMatch(error);
});

test('an idempotent ID is forgotten after stream-idmp-duration', () => {
  const server = new TestNode('compat redis-8', 'stream-idmp-duration 2');
  const client = server.connect();
  const first = client.cmd('XADD s IDMP p i * f v');
  server.advance(1900);
  expect(client.cmd('XADD s IDMP p i * f v')).toBe(first);
  server.advance(200);
  client.cmd('XADD s IDMP p i * f v');
  expect(client.cmd('XLEN s')).toBe(':2\r\n');
});

test.each([
  ['redis-7.0', 'SET c text', /^\*1\r\n.*1-0/s],
  ['redis-8', 'PING', /^\*2\r\n.*2-0.*1-0/s],
  ['valkey-9', 'PING', /^\*2\r\n.*2-0.*1-0/s],
  ['redis-8', 'SET c text', /^-WRONGTYPE/],
])('under %s, a transaction with two XADDs and %s wakes the readers of several streams', (profile, line, reply) => {
  const server = new TestNode(`compat ${profile}`);
  const [client, reader, consumer] = [server.connect(), server.connect(), server.connect()];
  for (const key of 'abc') client.cmd(`XGROUP CREATE ${key} g $ MKSTREAM`);
  reader.cmd('XREAD BLOCK 0 STREAMS a b c $ $ $');
  consumer.cmd('XREADGROUP GROUP g c BLOCK 0 STREAMS a b c > > >');
  for (const one of ['MULTI', 'XADD b 1 f v', 'XADD a 2 f v', line, 'EXEC']) client.cmd(one);
  server.advance(1);
  expect(reader.take()).toMatch(reply);
  expect(consumer.take()).toMatch(reply);
});
