/**
 * Installs the package in a project outside the checkout, and runs that project's suites (`project/`) in Vitest, Jest,
 * node:test, Mocha and pytest: `node test/integration/runners/run.mjs`.
 *
 * The JavaScript runners run twice, with real and with fake timers. `--only tarball` installs the output of `npm pack`.
 * `--only git` installs the last commit from a git URL, which downloads the build tools. `--only slice` is the tarball
 * with each runner once. The first run also downloads the runners, at the versions pinned in this directory.
 */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { fetchPackages } from '../../../scripts/fetch-packages.mjs';
import { expectMatch } from '../../support/checks.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { withTempDir } from '../../conformance/cluster/nodes.mjs';
import { endRuns } from '../../support/harness.mjs';
import { expectPassed, fetchRunners, installWheel, packTarball, run } from '../installed.mjs';
import { runSuites } from '../../support/suites.mjs';

const PYTHON_DIR = join(PROJECT, 'build/packages/pytest');
const PYTEST = '-- python3 -m pytest -q -p no:cacheprovider';
const MOCHA = 'mocha/bin/mocha.js --timeout 120000';

/** `tests` is the number that must pass, so that a suite that finds no tests fails. */
// biome-ignore format: a table
const RUNS = [
  // name                 fake   tests  arguments of node; a program is in node_modules
  ['Vitest',              false, 13,    'vitest/vitest.mjs run --maxWorkers=1'],
  ['Vitest',              true,  14,    'vitest/vitest.mjs run --maxWorkers=1'],
  ['Jest',                false, 14,    'jest/bin/jest.js --runInBand'],
  ['Jest',                true,  15,    'jest/bin/jest.js --runInBand'],
  ['node:test',           false, 9,     '--test --test-reporter=tap node/scenarios.test.cjs'],
  ['node:test',           true,  10,    '--test --test-reporter=tap node/scenarios.test.cjs'],
  ['Mocha',               false, 12,    `${MOCHA} --require sextet/mocha mocha`],
  ['Mocha',               true,  13,    `${MOCHA} --require sextet/mocha mocha`],
  ['pytest',              false, 5,     `sextet/bin/sextet.js exec ${PYTEST} pytest/test_server.py`],
  ['pytest on a cluster', false, 2,     `sextet/bin/sextet.js exec --cluster --replicas 1 ${PYTEST} pytest/test_cluster.py`],
];

/** The runs in which `checkCluster` fails one of two tests. */
// biome-ignore format: a table
const CHECKED_RUNS = [
  // fixtures   stdout or stderr, which arrive in any order   arguments of node
  ['vitest',    /× crosses slots.*1 failed \| 1 passed/s,     'vitest/vitest.mjs run --dir check-cluster'],
  ['jest',      /› crosses slots.*1 failed, 1 passed/s,       'jest/bin/jest.js hooks --runInBand --roots check-cluster'],
  ['node-test', /not ok 1 - crosses.*# pass 1\n# fail 1/s,    '--test --test-reporter=tap check-cluster/hooks.test.cjs'],
  ['mocha',     /1\) crosses slots.*stays in.*1 failing/s,    `${MOCHA} check-cluster/hooks.test.cjs`],
];

const localPath = (name) => join(import.meta.dirname, name);

async function gitUrl() {
  const commit = await run(PROJECT, 'git', ['rev-parse', 'HEAD']);
  return `git+${pathToFileURL(PROJECT).href.replace(/\/$/, '')}#${commit.trim()}`;
}

async function install(dir, source) {
  const pip = 'python3 -m pip install --quiet --target . --requirement requirements.txt';
  fetchPackages(PYTHON_DIR, [localPath('requirements.txt')], pip);
  const app = join(dir, 'app');
  await run(dir, 'cp', ['-R', '-P', fetchRunners(), app]);
  cpSync(localPath('project'), app, { recursive: true });
  await run(app, 'npm', ['install', '--no-audit', '--no-fund', '--prefer-offline', source]);
  return app;
}

function runNode(app, command, options) {
  const [first, ...args] = command.split(' ');
  return run(app, process.execPath, [first.startsWith('-') ? first : join('node_modules', first), ...args], options);
}

/** The package stays in Yarn's archive. The application starts in a subfolder, and is an ES module. */
async function plugAndPlay(dir, tarball) {
  const [app, subfolder] = [join(dir, 'yarn'), join(dir, 'yarn', 'src')];
  const variables = {
    REDIS_URL: '',
    YARN_NODE_LINKER: 'pnp',
    YARN_GLOBAL_FOLDER: join(dir, 'yarn-cache'),
    YARN_ENABLE_NETWORK: '0',
    YARN_ENABLE_TELEMETRY: '0',
  };
  const program = join(fetchRunners(), 'node_modules/@yarnpkg/cli-dist/bin/yarn.js');
  const yarn = (cwd, ...args) => run(cwd, process.execPath, [program, ...args], { variables });
  mkdirSync(subfolder, { recursive: true });
  writeFileSync(join(app, 'package.json'), '{}');
  writeFileSync(join(app, 'yarn.lock'), '');
  writeFileSync(join(subfolder, 'app.mjs'), "import { redisUrl } from 'sextet/dev'; console.log(await redisUrl());");
  await yarn(app, 'add', `sextet@file:${tarball}`);
  expectMatch(await yarn(subfolder, 'node', 'app.mjs'), /^redis:\/\/127/m, 'the URL');
  expectMatch(await yarn(app, 'run', 'sextet', 'down'), /development server in .sextet/, 'sextet down');
}

function suiteFor(sourceIn, runs) {
  return (checks) =>
    withTempDir(async (dir) => {
      const source = await sourceIn(dir);
      checks.heading(`installed from ${source}`);
      const app = await install(dir, source);
      for (const [name, isFake, tests, command] of runs)
        await checks.check(`${name}${isFake ? ' with fake timers' : ''}`, async () => {
          const variables = { PYTHONPATH: PYTHON_DIR, FAKE_TIMERS: isFake ? 'yes' : 'no' };
          return expectPassed(await runNode(app, command, { variables }), tests);
        });
      for (const [RUNNER, output, command] of CHECKED_RUNS)
        await checks.check(`sextet/${RUNNER} fails the test that crosses slots`, async () => {
          const text = await runNode(app, command, { exitCode: 1, variables: { RUNNER } });
          for (const pattern of [output, /error: cross-slot MGET a b/]) expectMatch(text, pattern, 'the output');
        });
      if (sourceIn === packTarball)
        await checks.check("development mode under Yarn Plug'n'Play", () => plugAndPlay(dir, source));
      await checks.check('pytest with the plugin', async () => {
        await installWheel(dir);
        return expectPassed(await run(app, join(dir, 'venv/bin/pytest'), ['-q', 'pytest/test_explore.py']), 2);
      });
    });
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, endRuns);
const SLICE = RUNS.filter(([name, isFake]) => isFake || name.startsWith('pytest'));
await runSuites('runners', ['npm', 'git', 'python3'], {
  slice: suiteFor(packTarball, SLICE),
  tarball: suiteFor(packTarball, RUNS),
  git: suiteFor(gitUrl, RUNS),
});
