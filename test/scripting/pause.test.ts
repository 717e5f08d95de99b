/** Read-only scripts run during CLIENT PAUSE WRITE, and all others wait. */
import { expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';

const READER = '#!lua flags=no-writes\nreturn 7';
const LIBRARY = `#!lua name=f
  redis.register_function{function_name='reader', callback=function() return 7 end, flags={'no-writes'}}
  redis.register_function('writer', function() return 7 end)`;

function paused(): TestNode {
  const server = new TestNode();
  const client = server.connect();
  client.run('FUNCTION', 'LOAD', LIBRARY);
  client.run('CLIENT', 'PAUSE', '1000', 'WRITE');
  return server;
}

test.each([
  ['EVAL', READER],
  ['EVAL_RO', 'return 7'],
  ['FCALL', 'reader'],
  ['FCALL_RO', 'reader'],
])('%s %s runs during CLIENT PAUSE WRITE', (command, program) => {
  expect(paused().connect().run(command, program, '0')).toBe(':7\r\n');
});

test.each([
  ['EVAL', 'return 7'],
  ['EVAL', '#!lua\nreturn 7'],
  ['FCALL', 'writer'],
])('%s %s waits until CLIENT PAUSE WRITE has ended', (command, program) => {
  const server = paused();
  const client = server.connect();
  expect(client.run(command, program, '0')).toBe('');
  server.advance(1500);
  expect(client.take()).toBe(':7\r\n');
});

test('EVALSHA and EXEC run during CLIENT PAUSE WRITE if their script is read-only', () => {
  const server = new TestNode();
  const client = server.connect();
  client.run('CLIENT', 'PAUSE', '1000', 'WRITE');
  const digest = client.run('SCRIPT', 'LOAD', READER).split('\r\n')[1] ?? '';
  expect(client.run('EVALSHA', digest, '0')).toBe(':7\r\n');
  client.run('MULTI');
  expect(client.run('EVAL', READER, '0')).toBe('+QUEUED\r\n');
  expect(client.run('EXEC')).toBe('*1\r\n:7\r\n');
});

test('EVAL_RO rejects PUBLISH, because PUBLISH is replicated', () => {
  const reply = new TestNode().connect().run('EVAL_RO', "return redis.call('publish', 'c', 'm')", '0');
  expect(reply).toMatch(/^-ERR Write commands are not allowed from read-only scripts\. script: /);
});
