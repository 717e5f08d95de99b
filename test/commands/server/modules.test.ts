/** MODULE replies as in Redis 7.0.15 when no module is loaded and loading fails. */
import { expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';

test.each([
  ['MODULE LIST', '*0\r\n'],
  ['MODULE LOAD /tmp/any.so', '-ERR Error loading the extension. Please check the server logs.\r\n'],
  ['MODULE LOADEX /tmp/any.so', '-ERR Error loading the extension. Please check the server logs.\r\n'],
  ['MODULE UNLOAD any', '-ERR Error unloading module: no such module with that name\r\n'],
])('%s returns the same reply as a Redis server that cannot load any module', (line, reply) => {
  expect(new TestNode('enable-module-command yes').connect().cmd(line)).toBe(reply);
});

test('without enable-module-command, MODULE LIST works and MODULE LOAD is rejected', () => {
  const client = new TestNode().connect();
  expect(client.cmd('MODULE LIST')).toBe('*0\r\n');
  expect(client.cmd('MODULE LOAD /tmp/any.so')).toMatch(/^-ERR MODULE command not allowed\./);
});
