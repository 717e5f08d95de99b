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

const MAY_LOAD = 'enable-module-command yes';

test.each(['redis-7.0', 'redis-8'])(
  'after MODULE LOAD in %s, a node is as if it had started with the module',
  (name) => {
    const conf = [
      `compat ${name}`,
      MAY_LOAD,
      'rename-command FT.TAGVALS ""',
      'rename-command ECHO ""',
      'user a on nopass ~* +@all -@dangerous',
      'user b on nopass ~* -@all +get (~x* +@read -ft.info +ft.explain)',
    ];
    const started = new TestNode(...conf, 'loadmodule redisearch.so MINPREFIX 5').connect();
    const loaded = new TestNode(...conf).connect();
    expect(loaded.cmd('ACL LIST')).toContain('user b');
    expect(loaded.cmd('MODULE LOAD redisearch.so MINPREFIX 5')).toBe('+OK\r\n');
    const lines = [
      'MODULE LIST',
      'COMMAND LIST',
      'CONFIG GET search-*',
      'ACL CAT',
      'ACL LIST',
      'FT.TAGVALS i g',
      'ECHO x',
    ];
    for (const user of ['a', 'b'])
      for (const command of ['FT.DROPINDEX', 'FT.INFO', 'FT.EXPLAIN', 'FT.SEARCH'])
        lines.push(`ACL DRYRUN ${user} ${command} i`);
    for (const line of [...lines, 'FT.CREATE i SCHEMA g TAG']) expect(loaded.cmd(line), line).toBe(started.cmd(line));
  },
);

test('a rule against a module that was off applies to a connected client after MODULE LOAD', () => {
  const client = new TestNode(MAY_LOAD, 'compat redis-8', 'user default on nopass ~* &* +@all -@json').connect();
  client.cmd('MODULE LOAD rejson.so');
  expect(client.cmd('JSON.GET k')).toMatch(/^-NOPERM/);
});

test('MODULE LOADEX sets directives, also those for the start, and changes nothing if it fails', () => {
  const client = new TestNode(MAY_LOAD).connect();
  for (const rest of [
    'CONFIG port 1',
    'CONFIG search-timeout x',
    'ARGS TIMEOUT x',
    'CONFIG search-timeout',
    'TIMEOUT 1',
  ])
    expect(client.cmd(`MODULE LOADEX redisearch.so CONFIG search-min-prefix 7 ${rest}`)).toMatch(/^-ERR Error loading/);
  expect(client.cmd('MODULE LIST')).toBe('*0\r\n');
  client.cmd('MODULE LOADEX redisearch.so CONFIG search-no-gc yes CONFIG search-timeout 9 ARGS TIMEOUT 8 WORKERS 3');
  for (const [name, value] of Object.entries({ NOGC: 'true', TIMEOUT: '9', WORKERS: '3', MINPREFIX: '2' }))
    expect(client.cmd(`FT.CONFIG GET ${name}`)).toContain(`\n${value}\r`);
  expect(client.cmd('MODULE LOAD redisearch.so')).toMatch(/^-ERR Error loading/);
});
