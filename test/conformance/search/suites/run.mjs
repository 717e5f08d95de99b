/**
 * Runs redis-py's test_search.py and RedisVL's integration tests. It downloads both. See baseline.mjs for the lists.
 *
 *   node test/conformance/search/suites/run.mjs [--server redis8] [--only redisvl] [--update] [--verbose]
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { parseArgs } from 'node:util';
import { fetchPackages } from '../../../../scripts/fetch-packages.mjs';
import { printSummary } from '../../../support/checks.mjs';
import { PROJECT, stopAll } from '../../../support/launcher.mjs';
import { countNames, findProblems, grown, readList, readReasons, writeList } from '../../official/baseline.mjs';
import { finish, runGroup } from '../../../support/harness.mjs';
import { startWithModules } from '../../modules/real-modules.mjs';
import { fetchRedisPy } from '../../modules/redis-py-source.mjs';

const LIMIT_MS = 900_000;
const INSTALL = 'install --no-compile --target .';
/** The tests of indexes and queries, which need no embedding model. */
const REDISVL_FILES = /^test_(query|(async_)?search|aggreg|flow|hybrid|embedcache\.|multi_|stop|text|unf|with|field)/;

const { values: options } = parseArgs({
  options: {
    server: { type: 'string', default: 'ours' },
    only: { type: 'string' },
    update: { type: 'boolean' },
    verbose: { type: 'boolean' },
  },
});
const isOurs = options.server === 'ours';
const work = mkdtempSync(join(tmpdir(), 'sextet-search-'));
const local = (name) => join(import.meta.dirname, name);

function pip(name, command, folder = '.') {
  const directory = join(PROJECT, 'build/modules', name);
  fetchPackages(directory, [local(`${folder}/${name}.txt`)], `python3 -m pip ${command} -q --no-deps -r ${name}.txt`);
  return directory;
}

function redisPy(protocol, url) {
  const servers = ['--redis-url', url, '--redis-mod-url', url];
  const args = ['tests/test_search.py', '-m', 'not onlycluster', '--protocol', protocol, ...servers];
  return { cwd: fetchRedisPy().cwd, args, paths: [] };
}

function redisVl() {
  const archive = join(pip('redisvl-source', 'download --no-binary redisvl'), 'redisvl-0.30.0.tar.gz');
  execFileSync('tar', ['-xzf', archive, '-C', work, '--strip-components=1']);
  const files = readdirSync(join(work, 'tests/integration')).filter((name) => REDISVL_FILES.test(name));
  const args = files.map((name) => `tests/integration/${name}`);
  return { cwd: work, args, paths: [pip('redisvl-requirements', INSTALL)] };
}

const UNITS = {
  'redis-py-resp2': (url) => redisPy('2', url),
  'redis-py-resp3': (url) => redisPy('3', url),
  redisvl: redisVl,
};

async function runUnit(unit) {
  const config = isOurs ? { compat: 'redis-8' } : {};
  const { port } = await startWithModules(['search', 'json'], { kind: options.server, config });
  const REDIS_URL = `redis://127.0.0.1:${port}/0`;
  const { env } = fetchRedisPy();
  const { cwd, args, paths } = UNITS[unit](REDIS_URL);
  const numpy = pip('suites-requirements', INSTALL, '../../modules');
  const PYTHONPATH = [import.meta.dirname, env.PYTHONPATH, numpy, ...paths].join(delimiter);
  const { text } = await runGroup('python3', ['-m', 'pytest', '-q', '--tb=native', '-p', 'adapter', ...args], {
    cwd,
    env: { ...env, PYTHONPATH, REDIS_URL },
    limitMs: LIMIT_MS,
  });
  await stopAll();
  const outcomes = /^outcomes (.*)$/m.exec(text);
  if (outcomes === null) throw new Error(`pytest did not finish:\n${text}`);
  const { passed, failed, skipped } = JSON.parse(outcomes[1]);
  console.log(`${unit}: ${passed.length} pass, ${failed.length} fail, ${skipped.length} are skipped`);
  return { unit, passed: passed.map(({ name }) => name), failed };
}

async function main() {
  const path = local(isOurs ? 'passing.txt' : 'real.txt');
  const totals = { passed: 0, failed: 0 };
  for (const unit of options.only?.split(',') ?? Object.keys(UNITS)) {
    const result = await runUnit(unit);
    const baseline = readList(path);
    const reasons = readReasons(local('missing.txt'));
    const reference = readList(local('real.txt'));
    // No reason excuses a test that passes with the real module.
    const problems = findProblems(result, {
      baseline: grown(baseline, reference),
      reference,
      reasons,
      onlyReference: !isOurs,
    });
    for (const { kind, key } of problems) console.log(`${kind}: ${key}`);
    for (const { name, why } of result.failed)
      if (options.verbose || problems.some(({ key }) => key.endsWith(name)))
        console.log(`\n${name}\n${why.slice(Math.max(0, why.lastIndexOf('/tests/')))}`);
    const head = `The tests that pass with ${isOurs ? 'sextet' : 'RediSearch 2.10.5'}. Written by run.mjs --update.`;
    if (options.update) writeList(path, grown(baseline, countNames(unit, result.passed)), [head]);
    totals.passed += result.passed.length;
    totals.failed += problems.length;
  }
  printSummary(totals.passed, totals.failed);
}

await finish(main, async () => {
  await stopAll();
  rmSync(work, { recursive: true, force: true });
});
