/** Tests that the commands suggested in messages work in the user's shell, however sextet is installed. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { quoted, typed, whereTyped } from '../../../src/cli/cluster/typed.js';

const onPosix = test.skipIf(process.platform === 'win32');

/** A temporary tree with the package, a project that depends on it, and a directory for PATH. */
let disk = '';
beforeAll(() => {
  disk = realpathSync(mkdtempSync(join(tmpdir(), 'sextet-typed-')));
  for (const folder of [
    'package/bin',
    'package/docs',
    'project/node_modules/.bin',
    'project/src',
    'programs',
    'home',
  ]) {
    mkdirSync(join(disk, folder), { recursive: true });
  }
  for (const file of ['package/bin/sextet.js', 'package/package.json', 'project/package.json']) {
    writeFileSync(join(disk, file), '');
  }
  if (process.platform === 'win32') return; // creating a symbolic link needs a privilege on Windows
  for (const folder of ['project/node_modules/.bin', 'programs']) {
    symlinkSync(join(disk, 'package/bin/sextet.js'), join(disk, folder, 'sextet'));
  }
});
afterAll(() => rmSync(disk, { recursive: true }));

onPosix.each<[string, string, string, string, string]>([
  // case, cwd, PATH, cluster directory, expected command
  ['a global installation', 'home', 'programs', 'home/sextet-data', 'sextet down'],
  ['a non-default directory', 'home', 'programs', 'home/other', 'sextet down --dir other'],
  ['a directory with spaces', 'home', 'programs', "home/it's mine", "sextet down --dir 'it'\\''s mine'"],
  ['a project dependency', 'project/src', '', 'project/src/data', 'npx sextet down --dir data'],
  ['an npm script', 'project', 'project/node_modules/.bin', 'project/sextet-data', 'npx sextet down'],
  ['a checkout', 'package/docs', '', 'package/sextet-data', 'npx sextet down --dir DISK/package/sextet-data'],
  ['no installation', 'home', '', 'home/sextet-data', 'node DISK/package/bin/sextet.js down'],
])('formats the command for %s', (_, here, path, folder, expected) => {
  const environment = { PATH: path === '' ? '/nowhere' : join(disk, path) };
  const desk = { here: join(disk, here), environment, root: join(disk, 'package') };
  expect(typed(desk, 'down', join(disk, folder))).toBe(expected.replaceAll('DISK', disk));
});

onPosix('includes --dir when SEXTET_DIR is set, because another shell may not set it', () => {
  const desk = { here: join(disk, 'home'), environment: { PATH: join(disk, 'programs'), SEXTET_DIR: 'x' }, root: disk };
  const usual = join(disk, 'home', 'sextet-data');
  expect(typed({ ...desk, root: join(disk, 'package') }, 'up', usual)).toBe('sextet up --dir sextet-data');
});

test('invocationDir returns INIT_CWD only when npm changed to the directory of package.json', () => {
  expect(whereTyped('/project', { npm_package_json: '/project/package.json', INIT_CWD: '/project/src' })).toBe(
    '/project/src',
  );
  expect(whereTyped('/tmp/test', { npm_package_json: '/project/package.json', INIT_CWD: '/project' })).toBe(
    '/tmp/test',
  );
  expect(whereTyped('/home', {})).toBe('/home');
});

onPosix.each([
  ['plain-1.2', 'plain-1.2'],
  ['~/data', "'~/data'"],
  ['a b', "'a b'"],
  ['$HOME', "'$HOME'"],
  ['', "''"],
])('shellQuote quotes %j only if needed', (word, expected) => expect(quoted(word)).toBe(expected));
