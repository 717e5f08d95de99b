import { expect, test } from 'vitest';
import { moduleOfPath } from '../../src/base/modules.js';
import { BUILTIN_MODULES } from '../../src/modules/builtin.js';
import { moduleRefusal } from '../../src/node/modules.js';
import { TestNode } from '../support/test-node.js';

test.each([
  ['/opt/redis-stack/lib/rejson.so', 'json'],
  ['/usr/lib/valkey/libjson.so', 'json'],
  ['librejson.dylib', 'json'],
  ['C:\\modules\\RedisBloom.dll', 'bloom'],
  ['./redisbloom.Linux-x86_64.2.8.2.so', 'bloom'],
  ['/rejson.so/redisgears.so', null],
])('the file %s stands for the module %s', (path, module) => {
  expect(moduleOfPath(path)).toBe(module);
});

test.each([
  [[['redisgears.so']], 'only rejson.so, redisbloom.so, '],
  [[['rejson.so'], ['libjson.so']], 'the json module is already loaded'],
  [[['redisbloom.so', 'ERROR_RATE', '2']], "'ERROR_RATE 2' is not INITIAL_SIZE n, ERROR_RATE p or CF_MAX_EXPANSIONS n"],
])('the directives %j prevent the start', (directives, reason) => {
  expect(moduleRefusal(directives, BUILTIN_MODULES)?.[0]).toContain(reason);
});

test('MODULE LIST, HELLO, INFO and COMMAND name a module that is on', () => {
  const client = new TestNode('loadmodule /lib/redisbloom.so INITIAL_SIZE 5', 'enable-module-command yes').connect();
  const list =
    '*1\r\n*8\r\n$4\r\nname\r\n$2\r\nbf\r\n$3\r\nver\r\n:20802\r\n$4\r\npath\r\n$18\r\n/lib/redisbloom.so\r\n' +
    '$4\r\nargs\r\n*2\r\n$12\r\nINITIAL_SIZE\r\n$1\r\n5\r\n';
  expect(client.cmd('MODULE LIST')).toBe(list);
  expect(client.cmd('HELLO').endsWith(list)).toBe(true);
  expect(client.cmd('INFO modules')).toContain(
    'module:name=bf,ver=20802,api=1,filters=0,usedby=[],using=[],options=[]',
  );
  expect(client.cmd('COMMAND LIST FILTERBY MODULE bf')).toMatch(/^\*52\r\n/);
  expect(client.cmd('COMMAND DOCS bf.insert')).toContain('$6\r\nmodule\r\n$2\r\nbf\r\n');
  expect(client.cmd('MODULE UNLOAD bf')).toContain("can't unload");
  expect(client.cmd('JSON.GET k')).toMatch(/^-ERR unknown command/);
});

test('under redis-8, the loadable modules have the version of Redis', () => {
  const client = new TestNode('compat redis-8', 'loadmodule redisearch.so', 'loadmodule rejson.so').connect();
  for (const line of ['MODULE LIST', 'HELLO'])
    expect(client.cmd(line).match(/(?<=\nver\r\n:)\d+/g)).toEqual(['1', '80800', '80800']);
  expect(client.cmd('INFO modules')).toContain('name=search,ver=80800,');
  expect(client.cmd('INFO modules')).toContain('search_version:8.8.0\r\n');
});

test('while a module is off, its commands are unknown and the log says how to switch it on', () => {
  const node = new TestNode();
  const client = node.connect();
  expect(client.cmd('BF.ADD k a')).toMatch(/^-ERR unknown command 'BF.ADD'/);
  expect(node.log.at(-1)).toContain("Start the server with 'loadmodule redisbloom.so'; no such file is needed.");
  expect([client.cmd('MODULE LIST'), client.cmd('COMMAND INFO bf.add')]).toEqual(['*0\r\n', '*1\r\n$-1\r\n']);
});

test('as in Redis 7.0, an ACL category does not include module commands, but a rule can name them', () => {
  const client = new TestNode('user default on nopass ~* +@write +bf.exists', 'loadmodule redisbloom.so').connect();
  expect(client.cmd('BF.ADD k a')).toMatch(/^-NOPERM/);
  expect(client.cmd('BF.EXISTS k a')).toBe(':0\r\n');
});

test('a script can call module commands', () => {
  const client = new TestNode('loadmodule redisbloom.so').connect();
  expect(client.run('EVAL', "return redis.call('BF.MADD', KEYS[1], 'a', 'a')", '1', 'k')).toBe('*2\r\n:1\r\n:0\r\n');
  expect(client.run('EVAL_RO', "return redis.call('BF.ADD', KEYS[1], 'b')", '1', 'k')).toMatch(/^-ERR Write commands/);
});
