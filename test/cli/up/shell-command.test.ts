/** Tests that the commands suggested in messages work in the user's shell, however sextet is installed. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { formatCommand, invocationDir } from '../../../src/cli/up/shell-command.js';
import { shellQuote } from '../../../src/system/shell-quote.js';

const onPosix = test.skipIf(process.platform === 'win32');

/** A temporary tree with the package, a project that depends on it, and a directory for PATH. */
let tree = '';
beforeAll(() => {
  tree = realpathSync(mkdtempSync(join(tmpdir(), 'sextet-typed-')));
  for (const dir of ['package/bin', 'package/docs', 'project/node_modules/.bin', 'project/src', 'programs', 'home']) {
    mkdirSync(join(tree, dir), { recursive: true });
  }
  for (const file of ['package/bin/sextet.js', 'package/package.json', 'project/package.json']) {
    writeFileSync(join(tree, file), '');
  }
  if (process.platform === 'win32') return; // creating a symbolic link needs a privilege on Windows
  for (const dir of ['project/node_modules/.bin', 'programs']) {
    symlinkSync(join(tree, 'package/bin/sextet.js'), join(tree, dir, 'sextet'));
  }
});
afterAll(() => rmSync(tree, { recursive: true }));

onPosix.each<[string, string, string, string, string]>([
  // case, cwd, PATH, cluster directory, expected command
  ['a global installation', 'home', 'programs', 'home/sextet-data', 'sextet down'],
  ['a non-default directory', 'home', 'programs', 'home/other', 'sextet down --dir other'],
  ['a directory with spaces', 'home', 'programs', "home/it's mine", "sextet down --dir 'it'\\''s mine'"],
  ['a project dependency', 'project/src', '', 'project/src/data', 'npx sextet down --dir data'],
  ['an npm script', 'project', 'project/node_modules/.bin', 'project/sextet-data', 'npx sextet down'],
  ['a checkout', 'package/docs', '', 'package/sextet-data', 'npx sextet down --dir ROOT/package/sextet-data'],
  ['no installation', 'home', '', 'home/sextet-data', 'node ROOT/package/bin/sextet.js down'],
])('formats the command for %s', (_, cwd, path, dir, expected) => {
  const environment = { PATH: path === '' ? '/nowhere' : join(tree, path) };
  const shell = { cwd: join(tree, cwd), environment, root: join(tree, 'package') };
  expect(formatCommand(shell, 'down', join(tree, dir))).toBe(expected.replaceAll('ROOT', tree));
});

onPosix.each([
  ["npx's cache", '/cache/_npx/1/node_modules/sextet', 'node /cache/_npx/1/node_modules/sextet/bin/sextet.js down'],
  ["Yarn's archive", '/cache/sextet.zip/node_modules/sextet', 'yarn run sextet down'],
])('does not suggest npx for a package in %s', (_, root, expected) => {
  const cwd = join(tree, 'home');
  expect(formatCommand({ cwd, environment: {}, root }, 'down', join(cwd, 'sextet-data'))).toBe(expected);
});

onPosix('includes --dir when SEXTET_DIR is set, because another shell may not set it', () => {
  const shell = {
    cwd: join(tree, 'home'),
    environment: { PATH: join(tree, 'programs'), SEXTET_DIR: 'x' },
    root: tree,
  };
  const usual = join(tree, 'home', 'sextet-data');
  expect(formatCommand({ ...shell, root: join(tree, 'package') }, 'up', usual)).toBe('sextet up --dir sextet-data');
});

test('invocationDir returns INIT_CWD only when npm changed to the directory of package.json', () => {
  expect(invocationDir('/project', { npm_package_json: '/project/package.json', INIT_CWD: '/project/src' })).toBe(
    '/project/src',
  );
  expect(invocationDir('/tmp/test', { npm_package_json: '/project/package.json', INIT_CWD: '/project' })).toBe(
    '/tmp/test',
  );
  expect(invocationDir('/home', {})).toBe('/home');
});

onPosix.each([
  ['plain-1.2', 'plain-1.2'],
  ['~/data', "'~/data'"],
  ['a b', "'a b'"],
  ['$HOME', "'$HOME'"],
  ['', "''"],
])('shellQuote quotes %j only if needed', (word, expected) => expect(shellQuote(word)).toBe(expected));
