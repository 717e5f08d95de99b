/** The folder of a cluster: prepared without a loss, taken back without a trace. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ClusterFolder } from '../../src/tools/folder.js';
import { UserError } from '../../src/tools/trouble.js';

const TWO = {
  replicas: 0,
  members: [
    { name: 'node-1', port: 7000 },
    { name: 'node-2', port: 7001 },
  ],
};

let above = '';
let folder = new ClusterFolder('.');
beforeEach(() => {
  above = mkdtempSync(join(tmpdir(), 'sextet-folder-'));
  folder = new ClusterFolder(join(above, 'data'));
});
afterEach(() => rmSync(above, { recursive: true }));

const read = (...names: string[]) => readFileSync(join(folder.path, ...names), 'utf8');

test('an empty folder goes when nothing runs any more', () => {
  folder.make();
  folder.noteRunning({ launcher: 1, detached: false, pids: {} });
  folder.forgetRunning();
  expect(existsSync(folder.path)).toBe(false);
});

test.skipIf(process.platform === 'win32')('a place where no folder can be is told in one sentence', () => {
  const file = join(above, 'file');
  writeFileSync(file, '');
  expect(() => new ClusterFolder(file).make()).toThrow(/File exists$/);
  expect(() => new ClusterFolder(file).make()).toThrow(UserError);
  const below = new ClusterFolder(join(file, 'data'));
  expect(() => below.make()).toThrow(/as the data directory: Not a directory$/);
  expect(below.describe()).toBeNull();
});

test('folders above are made, too', () => {
  const deep = new ClusterFolder(join(above, 'a', 'b', 'c'));
  deep.make();
  deep.make(); // is no mistake
  expect(existsSync(deep.path)).toBe(true);
});

test.runIf(existsSync('/proc/self'))('a folder that the system does not allow ends the wait', () => {
  expect(() => new ClusterFolder('/proc/sextet/data').make()).toThrow(/No such file or directory$/);
});

test('a description comes back as it was', () => {
  expect(folder.describe()).toBeNull();
  folder.prepare(TWO, []);
  expect(folder.describe()).toEqual(TWO);
});

test.each([
  ['no JSON', '{'],
  ['no members', '{"replicas":1,"members":[]}'],
  ['a name that leads out of the folder', '{"replicas":1,"members":[{"name":"../x","port":7000}]}'],
])('a damaged description is refused: %s', (_, text) => {
  folder.prepare(TWO, []);
  writeFileSync(join(folder.path, 'cluster.json'), text);
  expect(() => folder.describe()).toThrow('is corrupt');
});

test('who runs is noted, and a note that was cut short is none', () => {
  folder.make();
  expect(folder.running()).toBeNull();
  folder.noteRunning({ launcher: 1, pids: { 'node-1': 2 } });
  expect(folder.running()).toEqual({ launcher: 1, pids: { 'node-1': 2 } });
});

test('a copy does not run where the original does, after CONFIG REWRITE has noted the place', () => {
  folder.prepare(TWO, []);
  const conf = join(folder.path, 'node-1', 'redis.conf');
  const written = readFileSync(conf, 'utf8');
  writeFileSync(conf, `${written}dir /somewhere/else/node-1\n`);
  folder.prepare(TWO, []);
  expect(readFileSync(conf, 'utf8')).not.toContain('dir ');
  writeFileSync(conf, `${written}dir /a/large/disk\n`); // the choice of a person
  folder.prepare(TWO, []);
  expect(readFileSync(conf, 'utf8')).toContain('dir /a/large/disk\n');
});

test('a second preparation changes ports and settings and nothing else', () => {
  folder.prepare(TWO, [['maxmemory', '64mb']]);
  writeFileSync(join(folder.path, 'node-1', 'redis.conf'), `${read('node-1', 'redis.conf')}# mine\n`);
  const moved = { ...TWO, members: TWO.members.map(({ name, port }) => ({ name, port: port + 100 })) };
  folder.prepare(moved, [['maxmemory', '32mb']]);
  const conf = read('node-1', 'redis.conf');
  expect(conf).toContain('# mine\n');
  expect(conf).toContain('port 7100\nmaxmemory 32mb\n');
  expect(conf).not.toContain('7000');
  expect(folder.describe()).toEqual(moved);
});

test('taken back, a first preparation leaves no trace and a second one the first', () => {
  folder.make();
  folder.prepare(TWO, [])();
  folder.forgetRunning();
  expect(existsSync(folder.path)).toBe(false);

  folder.prepare(TWO, [['requirepass', 'a']]);
  const before = read('node-2', 'redis.conf');
  folder.prepare({ ...TWO, replicas: 1 }, [['requirepass', 'b']])();
  expect(read('node-2', 'redis.conf')).toBe(before);
  expect(folder.describe()).toEqual(TWO);
  expect(folder.loginOf(TWO).password).toBe('a');
});

test('the password may stand in the file of the users', () => {
  folder.prepare(TWO, [['aclfile', 'users.acl']]);
  expect(folder.loginOf(TWO).password).toBeNull();
  writeFileSync(join(folder.path, 'node-1', 'users.acl'), 'user joe on >a\nuser default on >b ~* &* +@all\n');
  expect(folder.loginOf(TWO).password).toBe('b');
});
