/** `seed` fills a new deployment, and `sextet reset` returns to that start. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CLI_PATH } from '../cli/cli-runner.js';
import { Project } from './project.js';

const library = (name: string) => `#!lua name=${name}\\nredis.register_function('${name}', function() return 7 end)`;
const COMMANDS = `\uFEFF# users\r\nMSET a Émile b 2\r\n\r\nHSET "h 1" f v\r\nFUNCTION LOAD "${library('seven')}"\r\n`;
const rolesOf = (project: Project) =>
  project
    .status()
    .nodes.map(({ name, role, port }) => [name, role, port])
    .sort();

test('reset returns the keys, functions and roles of a cluster to its seed, which no later start loads', () => {
  const project = new Project();
  project.write(COMMANDS, 'seed.redis');
  project.write('[main]\nprimaries = 2\nreplicas = 1\nport = 0\nseed = "seed.redis"\npassword = "secret"\n');
  expect(project.ok('up --detach')).toContain('Loaded 3 keys and 1 function library from seed.redis.');
  project.ok('backup start');
  project.ok('cli -c del a');
  project.ok('cli -c set c 3');
  project.ok('down');
  project.ok('up --detach');
  expect(project.ok('cli -c exists a')).toBe('0');
  const roles = rolesOf(project);
  project.ok('cli function delete seven');
  project.ok('failover node-3');
  project.ok('node kill node-4');

  project.write('SET a 1\nINCR a b\n', 'seed.redis');
  expect(project.run('reset')).toMatchObject({ code: 1, err: expect.stringContaining('seed.redis:2: ERR wrong') });
  expect(project.ok('cli -c get c')).toBe('3');
  project.write(COMMANDS, 'seed.redis');
  expect(project.ok('reset')).toContain('node-1 is a primary again.');
  expect(rolesOf(project)).toEqual(roles);
  expect(project.ok('cli -c fcall seven 1 b')).toBe('7');
  expect(['a', 'c'].map((key) => project.ok(`cli -c get ${key}`))).toEqual(['Émile', '']);

  project.write('[copy]\nstandalone = true\nseed = "start"\n');
  expect(project.ok(`exec -- ${process.execPath} ${CLI_PATH} cli dbsize`)).toBe('3');
});

test.each([
  ['CONFIG SET hz 20', 'seed.redis:1: a seed can only have commands for keys'],
  ['SET a 1\nSET b "2', 'seed.redis:2: the line has unbalanced quotes'],
  ['HSET h f v\nHEXPIRE h 1000 FIELDS 1 f', 'seed.redis:2: ERR unknown command'],
  ['MULTI\nSET a 1', 'has MULTI without EXEC'],
])('a first start fails with the seed %j, and leaves nothing behind', (text, message) => {
  const project = new Project();
  project.write(text, 'seed.redis');
  const result = project.run('up --detach --standalone --port 0 --seed seed.redis');
  expect(result).toMatchObject({ code: 1, err: expect.stringContaining(message) });
  expect(existsSync(join(project.path, 'sextet-data'))).toBe(false);
});

test('a seed that is added later waits for reset, and without a seed reset deletes everything', () => {
  const project = new Project();
  project.write('[cache]\nstandalone = true\nport = 0\n');
  project.ok('up --detach');
  project.write(`FUNCTION LOAD "${library('own')}"\nSET own 1\n`, 'seed.redis');
  project.write('[cache]\nstandalone = true\nport = 0\nseed = "seed.redis"\n');
  project.ok('up --detach');
  expect(project.ok('cli dbsize')).toBe('0');
  project.ok('reset');
  expect(project.ok('cli fcall own 0')).toBe('7');
  project.write('[cache]\nstandalone = true\nport = 0\n');
  project.ok('up --detach');
  project.ok('reset');
  expect([project.ok('cli dbsize'), project.ok('cli function list')]).toEqual(['0', '']);
});

test('inside exec, reset returns to the seed, which the cluster check does not count', () => {
  const project = new Project();
  project.write('SELECT 1\nSET other 1\nSELECT 0\nSET a 1\n', 'seed.redis');
  const script = ['cli del a', 'reset', 'cli get a'].map((line) => [CLI_PATH, ...line.split(' ')]);
  const run = "child_process.spawnSync(process.execPath, args, { stdio: 'inherit' })";
  project.write(
    `const child_process = require('child_process');\n${JSON.stringify(script)}.map((args) => ${run});`,
    'a.cjs',
  );
  expect(project.ok(`exec --tls --seed seed.redis -- ${process.execPath} a.cjs`)).toBe('1\n1');
  project.ok(`exec --check-cluster --seed seed.redis -- ${process.execPath} ${CLI_PATH} cli get a`);
});

test('reset deletes nothing if the servers cannot hold a value of the backup', () => {
  const project = new Project();
  project.write('HSET h f v\nHEXPIRE h 1000 FIELDS 1 f\n', 'seed.redis');
  project.ok(`exec --like redis:8 --seed seed.redis -- ${process.execPath} ${CLI_PATH} backup newer`);
  project.ok('up --detach --standalone --port 0');
  project.ok('cli set own 1');
  project.ok('up --detach --seed newer');
  expect([project.run('reset').code, project.ok('cli keys *')]).toEqual([1, 'own']);
});
