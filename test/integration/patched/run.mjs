/**
 * Runs the README's failover and the tests in `project/` on Node.js 24, beside packages that patch Node's modules or
 * globals: `node test/integration/patched/run.mjs`.
 *
 * `--only nock,msw` runs the short checks beside these two. `--only features` runs every feature that opens sockets
 * beside them, also in the imitation of a Mac. `--only others` runs the short checks beside the remaining packages.
 * `--only unhooked` shows that sextet does not depend on the interceptors' undocumented hook.
 *
 * The first run downloads the packages, at the versions pinned in this directory.
 */
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fetchPackages, NPM_CALL } from '../../../scripts/fetch-packages.mjs';
import { nodeOfLine } from '../../platforms/npm-cache.mjs';
import { expectMatch } from '../../support/checks.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { withTempDir } from '../../conformance/cluster/nodes.mjs';
import { endRuns } from '../../support/harness.mjs';
import { expectPassed, run } from '../installed.mjs';
import { runSuites } from '../../support/suites.mjs';

const INTERCEPTORS = ['nock', 'msw'];
const OTHERS = ['jsdom', 'happy-dom', 'opentelemetry', 'sentry', 'zone.js'];
const LIKE_MACOS = `--require ${JSON.stringify(join(PROJECT, 'test/platforms/like-macos.cjs'))}`;

const localPath = (name) => join(import.meta.dirname, name);
const readProject = (name) => readFileSync(join(PROJECT, name), 'utf8');
const setupOf = (name) => `./setups/${name}.mjs`;

/** The other packages are development dependencies, so that the gate does not download them. */
function fetchPatchers(withOthers) {
  const dir = join(PROJECT, 'build/packages', withOthers ? 'patched-all' : 'patched');
  const pins = ['package.json', 'package-lock.json'].map(localPath);
  fetchPackages(dir, pins, `${NPM_CALL} --${withOthers ? 'include' : 'omit'}=dev`);
  return join(dir, 'node_modules');
}

function createApp(app, patchers) {
  const modules = join(app, 'node_modules');
  mkdirSync(modules);
  for (const name of readdirSync(patchers)) symlinkSync(join(patchers, name), join(modules, name));
  for (const name of ['ioredis', 'vitest']) symlinkSync(join(PROJECT, 'node_modules', name), join(modules, name));
  for (const name of ['package.json', 'bin', 'dist', 'lib'])
    cpSync(join(PROJECT, name), join(modules, 'sextet', name), { recursive: true });
  cpSync(localPath('project'), app, { recursive: true });
  writeFileSync(join(app, 'failover.mjs'), /## Test a failover.*?```js\n(.*?)```/s.exec(readProject('README.md'))[1]);
}

/** Each check gets the set-up file, and a function that runs Node.js in the application's directory. */
const inNodeTest = (file, count, variables) => async (setup, node) =>
  expectPassed(await node(['--import', setup, '--test-reporter=tap', file], variables), count);

const SHORT_CHECKS = {
  "the README's failover": async (setup, node) =>
    expectMatch(await node(['--import', setup, 'failover.mjs']), /The replica took over/, 'the output'),
  'the fixtures of Vitest': async (SETUP, node) =>
    expectPassed(await node(['node_modules/vitest/vitest.mjs', 'run', '--maxWorkers=1'], { SETUP }), 3),
  'the fixtures of node:test, relay() and development mode': inNodeTest('short.test.mjs', 4),
};

const FEATURE_CHECKS = {
  'the other features': inNodeTest('features.test.mjs', 10),
  'the short tests on a Mac': inNodeTest('short.test.mjs', 4, { NODE_OPTIONS: LIKE_MACOS }),
  'the other features on a Mac': inNodeTest('features.test.mjs', 10, { NODE_OPTIONS: LIKE_MACOS }),
};

function suiteFor(names, table) {
  return (checks) =>
    withTempDir(async (app) => {
      createApp(app, fetchPatchers(names === OTHERS));
      const program = nodeOfLine(24);
      const node = (args, variables) => run(app, program, args, { variables: { REDIS_URL: '', ...variables } });
      for (const name of names) {
        checks.heading(`beside ${name}`);
        for (const [title, check] of Object.entries(table)) await checks.check(title, () => check(setupOf(name), node));
      }
    });
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, endRuns);
await runSuites('patched', ['npm'], {
  nock: suiteFor(['nock'], SHORT_CHECKS),
  msw: suiteFor(['msw'], SHORT_CHECKS),
  features: suiteFor(INTERCEPTORS, FEATURE_CHECKS),
  unhooked: suiteFor(['nock-without-hook'], { 'the short tests': inNodeTest('short.test.mjs', 4) }),
  others: suiteFor(OTHERS, SHORT_CHECKS),
});
