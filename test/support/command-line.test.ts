import { spawnSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { PROJECT } from './programs.mjs';

describe.each([
  ['bench', 'bench/bench.mjs'],
  ['bench:publish', 'bench/publish/publish.mjs'],
  ['check', 'scripts/check.mjs'],
  ['conformance', 'test/conformance/official/run.mjs'],
  ['release', 'scripts/release/release.mjs'],
  ['release:prepare', 'scripts/release/prepare.mjs'],
  ['test:long', 'scripts/run-parts.mjs'],
])('npm run %s', (name, path) => {
  const run = (option: string) => spawnSync(process.execPath, [path, option], { cwd: PROJECT, encoding: 'utf8' });

  test('prints its usage for --help', () => {
    expect(run('--help')).toMatchObject({ status: 0, stdout: expect.stringContaining(`npm run ${name}`), stderr: '' });
  });

  if (name === 'check') return; // it passes unknown options to Vitest

  test('reports an unknown option in one line', () => {
    const stderr = "Unknown option '--nope'. Use --help to list the options.\n";
    expect(run('--nope')).toMatchObject({ status: 2, stdout: '', stderr });
  });
});
