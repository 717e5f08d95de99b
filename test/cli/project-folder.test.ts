/** Tests which project a command means, and where its paths start. */
import { chownSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseCommandLine } from '../../src/cli/command-line.js';
import { entriesOf } from '../../src/cli/deployment/keys.js';
import { findProject } from '../../src/cli/deployment/project.js';
import { deploymentsOf } from '../../src/cli/deployment/selection.js';

/** A name that ends in a slash is a directory. */
function treeWith(names: string): string {
  const top = realpathSync(mkdtempSync(join(tmpdir(), 'sextet-tree-')));
  onTestFinished(() => rmSync(top, { recursive: true }));
  for (const name of ['a/b/c/', ...names.split(' ')]) {
    mkdirSync(dirname(join(top, name, name.endsWith('/') ? 'x' : '')), { recursive: true });
    if (!name.endsWith('/')) writeFileSync(join(top, name), '');
  }
  return top;
}

// biome-ignore format: a table
test.each([
  ['a/.git/ a/sextet.toml',                     'up',   'a'],
  ['a/.git a/sextet-data/',                     'down', 'a'],
  ['a/.git a/sextet.toml a/b/sextet-data/',     'up',   'a/b'],
  ['a/.git a/sextet-data/ a/b/sextet.toml',     'down', 'a/b'],
  ['a/.git sextet.toml',                        'up',   'a/b/c'],
  ['.git/ sextet.toml a/b/.git',                'up',   'a/b/c'],
  ['a/sextet.toml',                             'up',   'a'],
  ['a/sextet.toml a/b/.sextet/sextet-dev.lock', 'up',   'a'],
  ['a/sextet.toml a/b/.sextet/sextet-dev.lock', 'down', 'a/b'],
])('with %s, %s in a/b/c means the project in %s', (names, command, expected) => {
  const top = treeWith(names);
  expect(relative(top, findProject(join(top, 'a/b/c'), { isStart: command === 'up' }).folder)).toBe(expected);
});

test.runIf(process.getuid?.() === 0)("another user's file further up is not used", () => {
  const top = treeWith('a/sextet.toml');
  const [from, file] = [join(top, 'a/b'), join(top, 'a/sextet.toml')];
  chownSync(file, 4242, 4242);
  expect(findProject(from, { isStart: true })).toEqual({ folder: from, text: null, foreign: file });
  chownSync(from, 4242, 4242);
  expect(findProject(from, { isStart: true }).folder).toBe(join(top, 'a'));
});

test("the file's paths start at the file, and the record of a start does not depend on the working directory", () => {
  const folder = treeWith('redis.conf');
  const text = `conf = "redis.conf"
    config = { aclfile = "my users.acl", logfile = "redis.log" }
    [one]
    standalone = true
    dir = "data"
    [many]`;
  const args = ['up', '--config', 'tls-cert-file=a.crt'];
  const [one, many] = deploymentsOf(parseCommandLine(args, {}, () => ({ folder, text })).options);
  const settings = { aclfile: `"${join(folder, 'my users.acl')}"`, 'tls-cert-file': 'a.crt' };
  expect(one.options).toMatchObject({ dir: join(folder, 'data'), conf: join(folder, 'redis.conf') });
  expect(Object.fromEntries(one.options.settings)).toEqual({ ...settings, logfile: join(folder, 'redis.log') });
  expect(many.options.dir).toBe(join(folder, 'sextet-data', 'many'));
  expect(Object.fromEntries(many.options.settings)).toEqual({ ...settings, logfile: 'redis.log' });
  expect(entriesOf(one.source.table())).toMatchObject({ conf: 'redis.conf', 'config logfile': 'redis.log' });
  expect(entriesOf(one.source.flags)).toEqual({ 'config tls-cert-file': relative(folder, resolve('a.crt')) });
});
