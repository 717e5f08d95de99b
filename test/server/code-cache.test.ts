import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CodeCache, cacheDirectory } from '../../src/server/bundle/code-cache.js';

const DATA = Buffer.alloc(100, 'code');
let home: string;
let dir: string;
let cache: CodeCache;
const pathOf = (key: string): string => join(dir, `${key}.v8cache`);
const becomeAnotherUser = () => vi.spyOn(process, 'geteuid').mockReturnValue(fs.statSync(home).uid + 1);

beforeEach(() => {
  home = fs.mkdtempSync(join(tmpdir(), 'sextet-cache-'));
  dir = join(home, '.cache', 'sextet');
  cache = new CodeCache(dir, 250);
  cache.write('a', 2, () => DATA);
});

afterEach(() => {
  vi.restoreAllMocks();
  fs.rmSync(home, { recursive: true });
});

test.each<[string, () => unknown]>([
  ['is empty', () => fs.truncateSync(pathOf('a'))],
  ['is truncated', () => fs.truncateSync(pathOf('a'), 50)],
  ['has a changed byte', () => fs.writeFileSync(pathOf('a'), fs.readFileSync(pathOf('a')).fill(0, 60, 61))],
  ['is writable by its group', () => fs.chmodSync(pathOf('a'), 0o660)],
  ['is in a directory that others can write', () => fs.chmodSync(dir, 0o757)],
  ['belongs to another user', becomeAnotherUser],
])('a file is ignored if it %s', (_, change) => {
  expect(cache.read('a')).toEqual({ generation: 2, data: DATA });
  change();
  expect(cache.read('a')).toBeNull();
});

test('a file is ignored under another name', () => {
  fs.renameSync(pathOf('a'), pathOf('b'));
  expect(cache.read('b')).toBeNull();
});

test('a reader sees the old file during a write, and the last of two writers wins', () => {
  let seen: unknown;
  cache.write('a', 3, () => {
    seen = cache.read('a')?.generation;
    cache.write('a', 1, () => DATA);
    return DATA;
  });
  expect([seen, cache.read('a')?.generation, fs.readdirSync(dir)]).toEqual([2, 3, ['a.v8cache']]);
});

test("nothing is serialized or created in an impossible directory or another user's", () => {
  const serialize = vi.fn(() => DATA);
  new CodeCache(join(pathOf('a'), 'sextet')).write('b', 0, serialize);
  becomeAnotherUser();
  new CodeCache(join(home, 'other')).write('b', 0, serialize);
  expect(serialize).not.toHaveBeenCalled();
  expect(fs.readdirSync(home)).toEqual(['.cache']);
});

test('the oldest files are removed beyond the size limit, and unrelated files stay', () => {
  fs.writeFileSync(join(dir, 'notes'), DATA);
  for (const path of [pathOf('a'), join(dir, 'notes')]) fs.utimesSync(path, 1, 1);
  for (const key of ['b', 'c']) cache.write(key, 0, () => DATA);
  expect(fs.readdirSync(dir).sort()).toEqual(['b.v8cache', 'c.v8cache', 'notes']);
});

test.each([
  [{ HOME: '/h' }, 'linux', '/h/.cache/sextet'],
  [{ HOME: '/h' }, 'darwin', '/h/Library/Caches/sextet'],
  [{ HOME: '/h', XDG_CACHE_HOME: '/x' }, 'linux', '/x/sextet'],
  [{ XDG_CACHE_HOME: '/x', LOCALAPPDATA: '/l' }, 'win32', '/l/sextet'],
  [{ XDG_CACHE_HOME: 'relative' }, 'linux', null],
  [{ HOME: '/h', SEXTET_DISABLE_CODE_CACHE: '1' }, 'linux', null],
  [{ HOME: '/h', NODE_DISABLE_COMPILE_CACHE: '1' }, 'linux', null],
])('the directory for %j on %s is %s', (env, platform, expected) => {
  expect(cacheDirectory(env, platform)).toBe(expected);
});
