/** Checks each module of the package with @arethetypeswrong/cli, in all of TypeScript's resolution modes. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Checks, expect } from '../support/checks.mjs';
import { PROJECT } from '../support/programs.mjs';
import { buildIfMissing, installLibrary } from './npm-cache.mjs';

buildIfMissing();
const attw = join(installLibrary('@arethetypeswrong/cli', '0.18.5'), 'dist', 'index.js');
const { exports } = JSON.parse(readFileSync(join(PROJECT, 'package.json'), 'utf8'));
/** The other exports are package.json and the programs. */
const modules = Object.keys(exports).filter((name) => /^\.(\/[a-z-]+)?$/.test(name));

const cwd = mkdtempSync(join(tmpdir(), 'sextet-types-'));
for (const name of ['package.json', 'lib', 'dist/index.d.cts'])
  cpSync(join(PROJECT, name), join(cwd, 'package', name), { recursive: true });
execFileSync('tar', ['-czf', 'sextet.tgz', 'package'], { cwd });

const checks = new Checks();
await checks.check(modules.join(' '), () => {
  const args = [attw, 'sextet.tgz', '--no-definitely-typed', '--format', 'ascii', '--entrypoints', ...modules];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  expect(status === 0 && stdout.includes('No problems found'), stdout + stderr);
});
rmSync(cwd, { recursive: true });
checks.printSummary();
