import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { pathOf } from '../../scripts/apt.mjs';

test.runIf(pathOf('flock'))('parts that fetch the same packages at the same time install them once', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'sextet-fetch-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(join(cwd, 'install.sh'), 'echo installed >> ../log; sleep 0.3');
  const module = JSON.stringify(new URL('../../scripts/fetch-packages.mjs', import.meta.url));
  const program = `import(${module}).then((m) => m.fetchPackages('packages', ['install.sh'], 'sh install.sh'))`;
  await Promise.all([1, 2].map(() => promisify(execFile)(process.execPath, ['-e', program], { cwd })));
  expect(readFileSync(join(cwd, 'log'), 'utf8')).toBe('installed\n');
});
