/** JSON.SET FPHA. The values are those that the clients of Redis 8.8 expect of it. */
import { expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';

const connect = (profile = 'redis-8') => new TestNode(`compat ${profile}`, 'loadmodule rejson.so').connect();

// biome-ignore format: a table
test.each([
  ['FP16', '[[1,2,3,4e3],[5,6.0,7,8]]',     '[[1.0,2.0,3.0,4000.0],[5.0,6.0,7.0,8.0]]'],
  ['FP16', '[0.123456789,1.0009766,65504]', '[0.1235,1.001,65504.0]'],
  ['fp16', '[2049,2051,-2049,1e-8,6e-8,0]', '[2048.0,2052.0,-2048.0,0.0,6e-8,0.0]'],
  ['BF16', '[100.7,3.1415927,1048576,-0.3]', '[100.5,3.14,1048576.0,-0.3]'],
  ['FP32', '[0.123456789,3.4e38,1e-10,0.1]', '[0.12345679,3.4e38,1e-10,0.1]'],
  ['FP64', '[0.123456789,1,9007199254740993]', '[0.123456789,1.0,9007199254740992.0]'],
  ['FP16', '{"v":[1],"n":70000,"e":[]}',    '{"v":[1.0],"n":70000,"e":[]}'],
  ['FP16', '[1.5,"a long text",70000,[1]]', '[1.5,"a long text",70000,[1.0]]'],
])('FPHA %s stores %s as %s', (type, value, stored) => {
  const client = connect();
  expect(client.run('JSON.SET', 'k', '$', value, 'FPHA', type, 'NX')).toBe('+OK\r\n');
  expect(client.cmd('JSON.GET k').split('\r\n')[1]).toBe(stored);
  client.run('JSON.SET', 'k', '$', '[0.123456789,1]');
  expect(client.cmd('JSON.GET k')).toContain('[0.123456789,1]');
});

test.each([
  ['[1.5,70000.0] FPHA FP16', 'value out of range for F16 at line 1 column 13'],
  ['[-70000.0] FPHA FP16', 'value out of range for F16 at line 1 column 10'],
  ['[1.5,1e39] FPHA BF16', 'value out of range for BF16 at line 1 column 10'],
  ['[1.5,1e39] FPHA FP32', 'value out of range for F32 at line 1 column 10'],
  ['[1] FPHA FP8', 'ERR invalid FPHA type'],
  ['[1] FPHA', "ERR wrong number of arguments for 'json.set' command"],
])('JSON.SET k $ %s fails and writes nothing', (args, error) => {
  const client = connect();
  expect(client.cmd(`JSON.SET k $ ${args}`)).toBe(`-${error}\r\n`);
  expect(client.cmd('EXISTS k')).toBe(':0\r\n');
});

test('other profiles accept FPHA only from a primary or an AOF', () => {
  const client = connect('redis-7.0');
  expect(client.cmd('JSON.SET k $ [1] FPHA FP32')).toBe('-ERR syntax error\r\n');
  Object.assign(client.client!, { fromPrimary: true });
  client.cmd('JSON.SET k $ [1] FPHA FP32');
  expect(client.cmd('JSON.GET k')).toContain('[1.0]');
});

test('COMMAND DOCS shows the option', () => {
  expect(connect().cmd('COMMAND DOCS json.set')).toContain('FPHA');
});
