/** The build, which runs while the package is installed. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { PROJECT } from '../../support/programs.mjs';

test('the build succeeds without a code cache if the warm-up run fails', () => {
  const copy = mkdtempSync(join(tmpdir(), 'sextet-build-test-'));
  onTestFinished(() => rmSync(copy, { recursive: true, force: true }));
  for (const name of ['bin', 'scripts', 'src', 'package.json', 'LICENSE'])
    cpSync(join(PROJECT, name), join(copy, name), { recursive: true });
  symlinkSync(join(PROJECT, 'node_modules'), join(copy, 'node_modules'), 'junction');
  const missing = join(copy, 'missing'); // the warm-up needs a temporary directory
  const options = { cwd: copy, env: { ...process.env, TMPDIR: missing, TEMP: missing }, encoding: 'utf8' } as const;

  const build = spawnSync(process.execPath, ['scripts/build.mjs'], options);
  expect(build).toMatchObject({ status: 0, stderr: expect.stringContaining('dist/server.cjs has no code cache') });
  expect(readdirSync(join(copy, 'dist')).filter((name) => name.startsWith('server.'))).toEqual(['server.cjs']);
  expect(spawnSync(process.execPath, ['bin/sextet-server.js', '--version'], options).stdout).toContain('v=7.0.15');
});
