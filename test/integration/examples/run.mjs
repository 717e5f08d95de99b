/**
 * Runs the projects in `examples/` outside the checkout, with the tarball or the wheel:
 * `node test/integration/examples/run.mjs`.
 *
 * `--only node`, `django`, `fastapi` and `go` share the pinned downloads of other parts. `--only fresh` gives each
 * JavaScript example its own `npm install`, as a user does.
 */
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { needPrograms } from '../../../scripts/apt.mjs';
import { fetchPackages, NPM_CALL } from '../../../scripts/fetch-packages.mjs';
import { expectMatch } from '../../support/checks.mjs';
import { startPostgres } from '../../support/databases.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { withTempDir } from '../../conformance/cluster/nodes.mjs';
import { endRuns } from '../../support/harness.mjs';
import { expectPassed, fetchPinned, fetchRunners, installWheel, packTarball, run } from '../installed.mjs';
import { fetchForPython, PYTHON_DIR } from '../packages/install.mjs';
import { runSuites } from '../../support/suites.mjs';
import { nextjsDevelopment, nextjsProduction } from './nextjs.mjs';

/** The default of five seconds is too short for a busy machine. */
const TIMEOUT = '--testTimeout=120000';

/** What running an example inside the checkout leaves there. */
const LEFTOVERS = ['node_modules', 'package-lock.json', 'venv', '.sextet', '.next'];

const NODE_EXAMPLES = {
  vitest: (app) => npmTest(app, 2, TIMEOUT),
  jest: (app) => npmTest(app, 2, TIMEOUT),
  bullmq: (app) => npmTest(app, 1, TIMEOUT),
  nestjs: (app) => npmTest(app, 1, TIMEOUT),
  failover: (app) => npmTest(app, 1),
  upstash: (app) => npmTest(app, 1),
  development: startTwice,
};

/** Each test also runs under redis-8, where Search has other error texts, scores and checks. */
function search(app) {
  for (const name of readdirSync(app).filter((file) => file.endsWith('.test.js'))) {
    const source = readFileSync(join(app, name), 'utf8');
    const copy = source.replaceAll('startServer({ ', "startServer({ compat: 'redis-8', ");
    expectMatch(copy, /compat: 'redis-8'/, `the copy of ${name}`);
    writeFileSync(join(app, `redis-8-${name}`), copy);
  }
  return npmTest(app, 6);
}

const manifestOf = (dir) => JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8'));

async function npmTest(app, count, ...args) {
  return expectPassed(await run(app, 'npm', ['test', '--', ...args]), count);
}

/** The second start is inside `sextet exec`, which stops the server before the directory is removed. */
async function startTwice(app) {
  const variables = { REDIS_URL: '' };
  expectMatch(await run(app, 'npm', ['start'], { variables }), /^Start number 1$/m, 'the first start');
  const exec = 'node_modules/.bin/sextet exec --dir .sextet -- npm start'.split(' ');
  expectMatch(await run(app, process.execPath, exec, { variables }), /^Start number 2$/m, 'the second start');
}

function copyExample(name, dir) {
  const filter = (path) => !LEFTOVERS.includes(basename(path));
  cpSync(join(PROJECT, 'examples', name), join(dir, name), { recursive: true, filter });
  return join(dir, name);
}

function link(target, path) {
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(target, path);
}

function unpack(app, tarball) {
  const installed = join(app, 'node_modules', 'sextet');
  mkdirSync(installed, { recursive: true });
  return run(installed, 'tar', ['-xzf', tarball, '--strip-components=1']);
}

/** Links only the packages that the example declares, so that a missing declaration fails. */
async function linkPackages(app, tarball, downloads = fetchRunners()) {
  const modules = join(app, 'node_modules');
  await unpack(app, tarball);
  const { dependencies, devDependencies } = manifestOf(app);
  const names = Object.keys({ ...dependencies, ...devDependencies });
  const shared = join(downloads, 'node_modules');
  for (const name of names) link(join(shared, name), join(modules, name));
  for (const name of [...names, 'sextet']) {
    const { bin = {} } = manifestOf(join(modules, name));
    for (const [command, path] of Object.entries(typeof bin === 'string' ? { [name]: bin } : bin))
      link(join(modules, name, path), join(modules, '.bin', command));
  }
}

/** No other part needs these frameworks, so they have a lock file of their own. */
function fetchOwnPackages(app) {
  const downloads = join(PROJECT, 'build/packages', basename(app));
  const lockFile = join(import.meta.dirname, basename(app), 'package-lock.json');
  fetchPackages(downloads, [join(app, 'package.json'), lockFile], NPM_CALL);
  return downloads;
}

const linkSearchPackages = (app, tarball) => linkPackages(app, tarball, fetchOwnPackages(app));

/** Turbopack follows no link out of the project. */
async function copyNextPackages(app, tarball) {
  await run(app, 'cp', ['-R', '-P', join(fetchOwnPackages(app), 'node_modules'), '.']);
  await unpack(app, tarball);
}

const npmInstall = (app, tarball) => run(app, 'npm', ['install', '--no-audit', '--no-fund', '--save-dev', tarball]);

async function npmExamples(checks, examples, install) {
  await withTempDir(async (dir) => {
    const tarball = await packTarball(dir);
    for (const [name, check] of Object.entries(examples))
      await checks.check(name, async () => {
        const app = copyExample(name, dir);
        await install(app, tarball);
        return check(app);
      });
  });
}

async function django(dir) {
  fetchForPython();
  await installWheel(dir);
  const variables = { PYTHONPATH: PYTHON_DIR };
  return expectPassed(await run(copyExample('django', dir), join(dir, 'venv/bin/pytest'), ['-q'], { variables }), 1);
}

/** Makes the edit that docs/testing/RECIPES.md suggests. */
function plantRace(path, correct, racy) {
  writeFileSync(path, readFileSync(path, 'utf8').replace(correct, racy));
}

async function fastapi(dir) {
  const packages = fetchPinned('recipes', 'install --no-compile --target .');
  await installWheel(dir);
  const app = copyExample('fastapi', dir);
  const postgres = await startPostgres();
  const variables = { PYTHONPATH: packages, DATABASE_URL: postgres.url };
  const pytest = (exitCode) => run(app, join(dir, 'venv/bin/pytest'), ['-q'], { variables, exitCode });
  try {
    expectPassed(await pytest(0), 1);
    plantRace(join(app, 'prices.py'), 'incr(f"version:{item}")', 'delete(f"price:{item}:0")');
    expectMatch(await pytest(1), /race@.*SELECT cents.*INSERT INTO.*the cache is stale/s, 'the report');
  } finally {
    await postgres.stop();
  }
}

function testWithGo(app, exitCode = 0) {
  needPrograms('go');
  // Without cgo, the build needs no C compiler. Inlining and vet only add to the time of a cold build.
  return run(app, 'npm', ['test'], { exitCode, variables: { CGO_ENABLED: '0', GOFLAGS: '-gcflags=all=-l -vet=off' } });
}

async function go(app) {
  expectMatch(await testWithGo(app), /^--- PASS: TestLockExpires/m, 'go test');
}

async function goServer(app) {
  expectPassed(await testWithGo(app), 1);
  plantRace(join(app, 'main.go'), 'GetDel(ctx, key).Int()', 'Get(ctx, key).Int(); client.Del(ctx, key)');
  expectMatch(await testWithGo(app, 1), /race@.*returns 200.*returns 200/s, 'the report');
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, endRuns);
await runSuites('examples', ['npm', 'tar'], {
  node: (checks) => npmExamples(checks, NODE_EXAMPLES, linkPackages),
  django: (checks) => checks.check('django', () => withTempDir(django)),
  fastapi: (checks) => checks.check('fastapi', () => withTempDir(fastapi)),
  go: (checks) => npmExamples(checks, { go, 'go-server': goServer }, npmInstall),
  search: (checks) => npmExamples(checks, { search }, linkSearchPackages),
  nextjs: (checks) => npmExamples(checks, { nextjs: nextjsProduction }, copyNextPackages),
  'nextjs-dev': (checks) => npmExamples(checks, { nextjs: nextjsDevelopment }, copyNextPackages),
  fresh: (checks) => npmExamples(checks, { ...NODE_EXAMPLES, search }, npmInstall),
});
