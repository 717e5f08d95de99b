/**
 * Tests the data directory of `sextet up`. `prepare()` must preserve existing content, and its undo function must
 * restore the previous state.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ClusterDirectory } from '../../src/tools/up/cluster-directory.js';
import { UserError } from '../../src/tools/user-error.js';

const TWO = {
  replicas: 0,
  members: [
    { name: 'node-1', port: 7000 },
    { name: 'node-2', port: 7001 },
  ],
};

let tempDir = '';
let dir = new ClusterDirectory('.');
beforeEach(() => {
  tempDir = mkdtempSync(join(tmpdir(), 'sextet-folder-'));
  dir = new ClusterDirectory(join(tempDir, 'data'));
});
afterEach(() => rmSync(tempDir, { recursive: true }));

const read = (...names: string[]) => readFileSync(join(dir.path, ...names), 'utf8');

test('ClusterDirectory.clearRunning() removes the directory if it contains only running.json', () => {
  dir.make();
  dir.recordRunning({ launcher: 1, detached: false, pids: {} });
  dir.clearRunning();
  expect(existsSync(dir.path)).toBe(false);
});

test.skipIf(process.platform === 'win32')(
  'ClusterDirectory.make() throws a UserError if the path or its parent is a regular file',
  () => {
    const file = join(tempDir, 'file');
    writeFileSync(file, '');
    expect(() => new ClusterDirectory(file).make()).toThrow(/File exists$/);
    expect(() => new ClusterDirectory(file).make()).toThrow(UserError);
    const below = new ClusterDirectory(join(file, 'data'));
    expect(() => below.make()).toThrow(/as the data directory: Not a directory$/);
    expect(below.describe()).toBeNull();
  },
);

test('ClusterDirectory.make() creates missing parent directories', () => {
  const deep = new ClusterDirectory(join(tempDir, 'a', 'b', 'c'));
  deep.make();
  deep.make(); // idempotent
  expect(existsSync(deep.path)).toBe(true);
});

test.runIf(existsSync('/proc/self'))('ClusterDirectory.make() throws instead of looping for a path under /proc', () => {
  expect(() => new ClusterDirectory('/proc/sextet/data').make()).toThrow(/No such file or directory$/);
});

test('ClusterDirectory.describe() returns the description that prepare() wrote', () => {
  expect(dir.describe()).toBeNull();
  dir.prepare(TWO, []);
  expect(dir.describe()).toEqual(TWO);
});

test.each([
  ['no JSON', '{'],
  ['no members', '{"replicas":1,"members":[]}'],
  ['a node name with path traversal', '{"replicas":1,"members":[{"name":"../x","port":7000}]}'],
])('a corrupt cluster.json is rejected: %s', (_, text) => {
  dir.prepare(TWO, []);
  writeFileSync(join(dir.path, 'cluster.json'), text);
  expect(() => dir.describe()).toThrow('is corrupt');
});

test('ClusterDirectory.running() returns the recorded pids, or null if running.json does not exist', () => {
  dir.make();
  expect(dir.running()).toBeNull();
  dir.recordRunning({ launcher: 1, pids: { 'node-1': 2 } });
  expect(dir.running()).toEqual({ launcher: 1, pids: { 'node-1': 2 } });
});

test('ClusterDirectory.prepare() removes a stale dir directive left by CONFIG REWRITE but keeps a custom one', () => {
  dir.prepare(TWO, []);
  const conf = join(dir.path, 'node-1', 'redis.conf');
  const written = readFileSync(conf, 'utf8');
  writeFileSync(conf, `${written}dir /somewhere/else/node-1\n`);
  dir.prepare(TWO, []);
  expect(readFileSync(conf, 'utf8')).not.toContain('dir ');
  writeFileSync(conf, `${written}dir /a/large/disk\n`); // set by the user
  dir.prepare(TWO, []);
  expect(readFileSync(conf, 'utf8')).toContain('dir /a/large/disk\n');
});

test('calling ClusterDirectory.prepare() again changes only the ports and the given settings', () => {
  dir.prepare(TWO, [['maxmemory', '64mb']]);
  writeFileSync(join(dir.path, 'node-1', 'redis.conf'), `${read('node-1', 'redis.conf')}# mine\n`);
  const moved = { ...TWO, members: TWO.members.map(({ name, port }) => ({ name, port: port + 100 })) };
  dir.prepare(moved, [['maxmemory', '32mb']]);
  const conf = read('node-1', 'redis.conf');
  expect(conf).toContain('# mine\n');
  expect(conf).toContain('port 7100\nmaxmemory 32mb\n');
  expect(conf).not.toContain('7000');
  expect(dir.describe()).toEqual(moved);
});

test('the undo function returned by ClusterDirectory.prepare() restores the previous state', () => {
  dir.make();
  dir.prepare(TWO, [])();
  dir.clearRunning();
  expect(existsSync(dir.path)).toBe(false);

  dir.prepare(TWO, [['requirepass', 'a']]);
  const before = read('node-2', 'redis.conf');
  dir.prepare({ ...TWO, replicas: 1 }, [['requirepass', 'b']])();
  expect(read('node-2', 'redis.conf')).toBe(before);
  expect(dir.describe()).toEqual(TWO);
  expect(dir.loginOf(TWO).password).toBe('a');
});

test('ClusterDirectory.loginOf() reads the password of the default user from the ACL file', () => {
  dir.prepare(TWO, [['aclfile', 'users.acl']]);
  expect(dir.loginOf(TWO).password).toBeNull();
  writeFileSync(join(dir.path, 'node-1', 'users.acl'), 'user joe on >a\nuser default on >b ~* &* +@all\n');
  expect(dir.loginOf(TWO).password).toBe('b');
});
