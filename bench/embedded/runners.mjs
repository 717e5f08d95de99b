/**
 * Measures the time from loading the modules to the first SET inside a test file, for Jest and Vitest.
 *
 * Each round is a test file of one run. Jest evaluates all modules again in the same process, and Vitest starts a new
 * process. sextet is copied into `node_modules`, because both runners would transform a linked package.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROJECT } from '../../test/support/launcher.mjs';
import { median } from '../numbers.mjs';

/** Each script defines `client`, and may set `server`. */
const SCRIPTS = {
  sextet: (load) => `const [{ startServer }, Redis] = [${load('sextet')}, ${load('ioredis')}];
    server = await startServer();
    const client = new Redis(server.port, server.host);`,
  'sextet/ioredis': (load) => `const client = new (${load('sextet/ioredis')})();`,
  'ioredis-mock': (load) => `const client = new (${load('ioredis-mock')})();`,
};

const RUNNERS = {
  Jest: { program: 'jest/bin/jest.js', args: ['--runInBand'], load: (name) => `require('${name}')` },
  Vitest: {
    program: 'vitest/vitest.mjs',
    args: ['run', '--globals', '--no-file-parallelism'],
    load: (name) => `(await import('${name}')).default`,
  },
};

const testFile = (name, load) => `test('first SET', async () => {
  let server;
  const startedAt = performance.now();
  ${SCRIPTS[name](load)}
  await client.set('k', 'v');
  const ms = performance.now() - startedAt;
  ${load('node:fs')}.appendFileSync('times', '${name} ' + ms + '\\n');
  client.disconnect();
  await server?.close();
}, 60_000);`;

/** Returns the median ms by runner and provider. `packageDir` has the providers, and `runnerDir` has the runners. */
export function measureInRunners(rounds, packageDir, runnerDir) {
  const dir = mkdtempSync(join(packageDir, 'project-'));
  try {
    for (const path of ['package.json', 'bin', 'lib', 'dist'])
      cpSync(join(PROJECT, path), join(dir, 'node_modules/sextet', path), { recursive: true });
    const measure = ([name, runner]) => [name, runTests(runner, rounds, join(dir, name), runnerDir)];
    return Object.fromEntries(Object.entries(RUNNERS).map(measure));
  } finally {
    rmSync(dir, { recursive: true });
  }
}

function runTests({ program, args, load }, rounds, cwd, runnerDir) {
  const names = Object.keys(SCRIPTS);
  mkdirSync(cwd);
  // Without these, the runners would find this project's configuration.
  writeFileSync(join(cwd, 'package.json'), '{}');
  writeFileSync(join(cwd, 'vitest.config.mjs'), 'export default {};');
  for (let i = 0; i < rounds * names.length; i++)
    writeFileSync(join(cwd, `${i}.test.js`), testFile(names[i % names.length], load));
  execFileSync(process.execPath, [join(runnerDir, 'node_modules', program), ...args], { cwd, stdio: 'pipe' });
  const lines = readFileSync(join(cwd, 'times'), 'utf8').split('\n');
  const timesOf = (name) => lines.filter((line) => line.startsWith(`${name} `)).map((line) => +line.split(' ')[1]);
  return Object.fromEntries(names.map((name) => [name, median(timesOf(name))]));
}
