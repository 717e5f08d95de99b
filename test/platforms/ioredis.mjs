/**
 * Runs a program that uses `sextet/ioredis` with several versions of ioredis.
 *
 *   node test/platforms/ioredis.mjs [RANGE ...]     Default: the oldest supported and the newest of each major version
 */
import { spawnSync } from 'node:child_process';
import { copyFileSync, cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Checks, expect } from '../support/checks.mjs';
import { PROJECT } from '../support/programs.mjs';
import { buildIfMissing, installLibrary, resolveVersion } from './npm-cache.mjs';

/** 5.2.4 is the last version without the export `Redis`, which the types need. */
const RANGES = ['4.28.5', '4', '5.0.0', '5.2.4', '5.3.0', '5', '6.0.0', '6'];
const TIMEOUT_MS = 60_000;

buildIfMissing();
const project = mkdtempSync(join(tmpdir(), 'sextet-ioredis-'));
const modules = join(project, 'node_modules');
// A copy, because a linked package would find the checkout's own ioredis.
for (const name of ['package.json', 'bin', 'dist', 'lib'])
  cpSync(join(PROJECT, name), join(modules, 'sextet', name), { recursive: true });
copyFileSync(join(PROJECT, 'test/e2e/package/ioredis-user.mjs'), join(project, 'user.mjs'));

/** Imports each name that the installed ioredis declares, in both module systems. */
function checkTypes() {
  const index = readFileSync(join(modules, 'ioredis/built/index.d.ts'), 'utf8');
  const names = index.match(/\w+(?=,? }|, \w.*})|(?<=declare \w+ )\w+/g).filter((name) => name !== 'default');
  const files = ['names.cts', 'names.mts'];
  const program = `export type { ${names} } from 'sextet/ioredis';
    import Mock, { Cluster as MockCluster } from 'sextet/ioredis';
    class Subclass extends MockCluster {}
    const clients: [Mock, MockCluster] = [new Mock({ data: {} }), new Subclass([], { data: {} })];`;
  for (const file of files) writeFileSync(join(project, file), program);
  const flags = [
    '--noEmit',
    '--module',
    'node16',
    '--types',
    'node',
    '--typeRoots',
    join(PROJECT, 'node_modules/@types'),
  ];
  const args = [join(PROJECT, 'node_modules/typescript/bin/tsc'), ...flags, ...files];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: project, encoding: 'utf8' });
  expect(status === 0 && names.includes('RedisOptions'), stdout + stderr);
}

const ranges = process.argv.length > 2 ? process.argv.slice(2) : RANGES;
const checks = new Checks();
for (const version of ranges.map((range) => resolveVersion('ioredis', range))) {
  rmSync(join(modules, 'ioredis'), { force: true });
  symlinkSync(installLibrary('ioredis', version), join(modules, 'ioredis'), 'junction');
  const options = { cwd: project, encoding: 'utf8', timeout: TIMEOUT_MS };
  await checks.check(`ioredis ${version}`, () => {
    const { status, stdout, stderr } = spawnSync(process.execPath, ['user.mjs'], options);
    expect(status === 0 && stdout === 'done\n' && stderr === '', `exit code ${status}\n${stdout}${stderr}`);
  });
  if (!/^(4|5\.[0-2])\./.test(version)) await checks.check(`the types of ioredis ${version}`, checkTypes);
}
rmSync(project, { recursive: true });
checks.printSummary();
