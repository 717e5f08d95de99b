import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { findDevDirectory } from '../../src/embed/dev/location.js';

const LOCK = '.sextet/sextet-dev.lock';

// biome-ignore format: a table
test.for([
  // the directory is                     files in the home directory                   dir           result from a/b/c
  ["in the project's root",               ['a/package.json'],                           undefined,    'a/.sextet'],
  ['in the root if it is named',          ['a/manage.py'],                              '.sextet',    'a/.sextet'],
  ['in the nearest package',              ['a/.git', `a/${LOCK}`, 'a/b/package.json'],  undefined,    'a/b/.sextet'],
  ['the existing one of this folder',     ['a/.git', `a/${LOCK}`, `a/b/c/${LOCK}`],     undefined,    'a/b/c/.sextet'],
  ['an existing one below the root',      ['a/.git', `a/b/${LOCK}`],                    undefined,    'a/b/.sextet'],
  ['never that of the home directory',    ['package.json', LOCK],                       undefined,    'a/b/c/.sextet'],
  ['not searched for if it is a path',    ['a/package.json'],                           './.sextet',  'a/b/c/.sextet'],
])('the development directory is %s', ([, files, dir, expected]) => {
  const home = mkdtempSync(join(tmpdir(), 'sextet-location-'));
  vi.stubEnv('HOME', home);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(home, { recursive: true });
  });
  for (const file of files) {
    mkdirSync(dirname(join(home, file)), { recursive: true });
    writeFileSync(join(home, file), '');
  }
  expect(findDevDirectory(dir, join(home, 'a/b/c'))).toBe(join(home, expected));
});
