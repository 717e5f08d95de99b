/**
 * The time limit for loading a function library depends on where the library comes from. Each clock read takes 10 ms in
 * these tests.
 */
import { expect, test } from 'vitest';
import { Libraries } from '../../src/persistence/functions/libraries.js';
import { TestNode } from '../support/test-node.js';

const library = (name: string, code: string): string =>
  `#!lua name=${name}\n${code} redis.register_function('${name}', function() return 1 end)`;
const SLOW = library('slow', 'for i = 1, 1e7 do end');
const TIMEOUT = '-ERR Error registering functions: ERR FUNCTION LOAD timeout\r\n';

function start(...conf: string[]) {
  const server = new TestNode('enable-debug-command yes', ...conf);
  return { server, client: server.connect(), slowDown: () => void (server.host.clockReadMicros = 10_000) };
}

function payloadOf(server: TestNode, code: string): Uint8Array {
  const libraries = new Libraries();
  libraries.load(Buffer.from(code), 'append');
  return server.node.dumps.payloadOfLibraries(libraries);
}

test('FUNCTION LOAD from a client times out after 500 ms', () => {
  const { client, slowDown } = start();
  slowDown();
  expect(client.run('FUNCTION', 'LOAD', SLOW)).toBe(TIMEOUT);
});

test.each([
  ['an RDB file', 'DEBUG RELOAD', 'appendonly no'],
  ['the AOF', 'DEBUG LOADAOF', 'appendonly yes'],
])('a library that is slow to load does not time out when it comes from %s', (_, reload, conf) => {
  const { server, client, slowDown } = start(conf);
  server.advance(200);
  client.run('FUNCTION', 'LOAD', SLOW);
  slowDown();
  expect(client.cmd(reload)).toBe('+OK\r\n');
  expect(client.cmd('FCALL slow 0')).toBe(':1\r\n');
});

test('a library that is slow to load does not time out when it comes from the primary', () => {
  const { server, client, slowDown } = start();
  const primary = server.connect();
  Object.assign(primary.client ?? {}, { fromPrimary: true });
  slowDown();
  primary.run('FUNCTION', 'LOAD', SLOW);
  expect(client.cmd('FCALL slow 0')).toBe(':1\r\n');
});

test.each(['APPEND', 'REPLACE', 'FLUSH'])(
  'FUNCTION RESTORE %s accepts a library that loads slowly, but times out on an endless loop',
  (policy) => {
    const { server, client, slowDown } = start();
    slowDown();
    expect(client.run('FUNCTION', 'RESTORE', payloadOf(server, SLOW), policy)).toBe('+OK\r\n');
    server.host.clockReadMicros = 1_000_000;
    const endless = payloadOf(server, library('endless', 'while true do end'));
    expect(client.run('FUNCTION', 'RESTORE', endless, policy)).toBe(TIMEOUT);
    expect(client.cmd('FCALL slow 0')).toBe(':1\r\n');
  },
);

test('time in which the process has no CPU does not count against FUNCTION LOAD and FUNCTION RESTORE', () => {
  const { server, client } = start();
  Object.assign(server.host, { clockReadMicros: 1_000_000, cpuShare: 0.0001 });
  expect(client.run('FUNCTION', 'LOAD', SLOW)).toBe('$4\r\nslow\r\n');
  expect(client.run('FUNCTION', 'RESTORE', payloadOf(server, SLOW), 'REPLACE')).toBe('+OK\r\n');
});

test('10,000 function libraries can be loaded, reloaded, listed and flushed', () => {
  const { client } = start();
  for (let i = 0; i < 10_000; i++) client.run('FUNCTION', 'LOAD', library(`f${i}`, ''));
  expect(client.cmd('DEBUG RELOAD')).toBe('+OK\r\n');
  expect(client.cmd('FUNCTION LIST')).toMatch(/^\*10000\r\n/);
  expect(client.cmd('FCALL f9999 0')).toBe(':1\r\n');
  expect(client.cmd('FUNCTION FLUSH')).toBe('+OK\r\n');
  expect(client.cmd('FCALL f9999 0')).toBe('-ERR Function not found\r\n');
});
