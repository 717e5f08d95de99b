/**
 * `--parts suites`: the wall time of three test suites, from the start of their process to its exit.
 *
 * Each suite in suites/ starts the server that PROVIDER names, so the time includes loading, starting and stopping it.
 * sextet runs once with an empty code cache, as in a CI job, and once with the cache that earlier runs have left.
 */
import { spawnSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fetchPackages, NPM_CALL } from '../../scripts/fetch-packages.mjs';
import { fetchForNode } from '../../test/integration/packages/install.mjs';
import { withTempDir } from '../../test/conformance/cluster/nodes.mjs';
import { freePort, PROJECT } from '../../test/support/launcher.mjs';
import { fixed, median } from '../numbers.mjs';

const SUITE_DIR = join(import.meta.dirname, 'suites');
const packageDir = (name) => join(PROJECT, 'build/packages', name);
const RUN_LIMIT_MS = 120_000;
/** The first run writes the code cache, and three more extend it (src/server/bundle/loader.ts). */
const CACHING_RUNS = 4;

const SUITES = {
  // ioredis-mock lacks cmsgpack, which BullMQ's scripts need.
  jobs: { hasMock: false, command: () => [process.execPath, 'jobs.cjs'] },
  limiter: { hasMock: true, command: () => [process.execPath, 'limiter.cjs'] },
  pytest: {
    hasMock: true,
    command: (provider) => [
      ...'python3 -m pytest -q -p no:cacheprovider test_shop.py'.split(' '),
      ...(provider === 'sextet' ? ['-p', 'pytest_sextet.plugin'] : []),
    ],
  },
};

function fetchAll() {
  fetchForNode();
  const pins = ['package.json', 'package-lock.json'].map((name) => join(PROJECT, 'bench/embedded', name));
  fetchPackages(packageDir('alternatives'), pins, NPM_CALL);
  const pip = 'python3 -m pip install --quiet --target . --requirement requirements.txt';
  fetchPackages(packageDir('bench-pytest'), [join(SUITE_DIR, 'requirements.txt')], pip);
}

/** Lays out the suites, the npm package and the wheel's contents as a project that has installed them. */
function createProject(dir) {
  const copy = (from, to) => cpSync(join(PROJECT, from), join(dir, to), { recursive: true });
  cpSync(SUITE_DIR, dir, { recursive: true });
  for (const name of ['sextet', 'pytest_sextet']) copy(`python/${name}`, name);
  for (const path of ['package.json', 'bin', 'lib', 'dist'])
    for (const to of ['node_modules/sextet', 'sextet/server']) copy(path, join(to, path));
}

async function timeSuite(suite, provider, cwd, cacheDir) {
  const [program, ...args] = suite.command(provider);
  const env = {
    ...process.env,
    PROVIDER: provider,
    FREE_PORT: String(await freePort()),
    XDG_CACHE_HOME: cacheDir,
    NODE_EXTRA_CA_CERTS: undefined, // see ../server/start.mjs
    NODE_PATH: ['node', 'alternatives'].map((name) => join(packageDir(name), 'node_modules')).join(delimiter),
    PYTHONPATH: packageDir('bench-pytest'),
    PYTEST_DISABLE_PLUGIN_AUTOLOAD: '1',
  };
  const startedAt = performance.now();
  const { status, stdout, stderr } = spawnSync(program, args, { cwd, env, timeout: RUN_LIMIT_MS, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${args.join(' ')} fails with ${provider}:\n${stdout}${stderr}`);
  return performance.now() - startedAt;
}

async function measureSuite(suite, cwd, cacheDir, rounds) {
  const trials = {
    uncached: () => withTempDir((empty) => timeSuite(suite, 'sextet', cwd, empty)),
    cached: () => timeSuite(suite, 'sextet', cwd, cacheDir),
    real: () => timeSuite(suite, 'redis', cwd, cacheDir),
    ...(suite.hasMock && { mock: () => timeSuite(suite, 'mock', cwd, cacheDir) }),
  };
  for (let run = 0; run < CACHING_RUNS; run++) await trials.cached();
  const rows = Object.entries(trials).map(([name, run]) => ({ name, run, times: [] }));
  for (let round = 0; round < rounds; round++) for (const { run, times } of rows) times.push(await run());
  return Object.fromEntries(rows.map(({ name, times }) => [name, median(times)]));
}

export function measureSuites({ rounds }) {
  fetchAll();
  const print = (title, cells) => console.log(title.padEnd(20) + cells.map((cell) => cell.padStart(16)).join(''));
  console.log();
  print('test suites, in ms', ['no code cache', 'code cache', 'redis', 'mock']);
  return withTempDir(async (dir) => {
    const cwd = join(dir, 'project');
    createProject(cwd);
    const figures = {};
    for (const [name, suite] of Object.entries(SUITES)) {
      figures[name] = await withTempDir((cacheDir) => measureSuite(suite, cwd, cacheDir, rounds));
      const cells = Object.values(figures[name]).map((ms) => fixed(ms, 0));
      print(name, cells);
    }
    return figures;
  });
}
