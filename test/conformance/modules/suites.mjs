/**
 * Runs other projects' tests of Redis 8's types. It downloads the sources of redis-py, fakeredis and Redis.
 *
 *   node test/conformance/modules/suites.mjs [--server redis8] [--types vector-sets] [--sources redis-py,fakeredis]
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { parseArgs } from 'node:util';
import { fetchPackages } from '../../../scripts/fetch-packages.mjs';
import { printSummary } from '../../support/checks.mjs';
import { PROJECT, stopAll } from '../../support/launcher.mjs';
import { finish, runGroup } from '../../support/harness.mjs';
import { getArchive, SUITES } from '../official/profiles/suites.mjs';
import { startWithModules } from './real-modules.mjs';
import { fetchRedisPy } from './redis-py-source.mjs';

const FAKEREDIS_ARRAYS = 'test/test_mixins/test_specific_redis_versions/test_redis_8_8_array_commands.py';
const RESP2_ONLY = 'tests/test_vsets.py::test_vadd_vrem_vsetattr_reply_types[default]';
const SERIES = ['timeseries'];
/** These expect that LATEST has no effect outside database 0, and that an empty series has allocated a chunk. */
const SERIES_QUIRKS = ['-k', 'Strict2 and not _latest and not test_uncompressed'];
/** `passes` is the count for Redis 8.8, whose TimeSeries is newer than our reference. Fewer is a failure. */
// biome-ignore format: a table
const ROWS = [
  // type          modules  source       passes  arguments
  ['vector-sets',  [],      'redis-py',  61,     ['tests/test_vsets.py', '--protocol', '2']],
  ['vector-sets',  [],      'redis-py',  60,     ['tests/test_vsets.py', '--protocol', '3', '--deselect', RESP2_ONLY]],
  ['vector-sets',  [],      'fakeredis', 77,     ['test/test_stack/test_vectorset.py']],
  ['vector-sets',  [],      'redis',     37,     ['test.py']],
  ['timeseries',   SERIES,  'redis-py',  70,     ['tests/test_timeseries.py', '--protocol', '2']],
  ['timeseries',   SERIES,  'redis-py',  70,     ['tests/test_timeseries.py', '--protocol', '3']],
  ['timeseries',   SERIES,  'fakeredis', 57,     ['test/test_stack/test_timeseries.py', ...SERIES_QUIRKS]],
  ['arrays',       [],      'redis-py',  90,     ['tests/test_commands.py', '-k', 'test_ar', '--protocol', '2']],
  ['arrays',       [],      'fakeredis', 51,     [FAKEREDIS_ARRAYS]],
];
const LIMIT_MS = 900_000;

const { values: options } = parseArgs({
  options: { server: { type: 'string', default: 'ours' }, types: { type: 'string' }, sources: { type: 'string' } },
});
const work = mkdtempSync(join(tmpdir(), 'sextet-suites-'));

function pip(pins, command) {
  const directory = join(PROJECT, 'build/modules', pins.replace('.txt', ''));
  fetchPackages(directory, [join(import.meta.dirname, pins)], `python3 -m pip ${command} -q --no-deps -r ${pins}`);
  return directory;
}

function unpack(archive, ...members) {
  const directory = mkdtempSync(join(work, 'source-'));
  execFileSync('tar', ['-xzf', archive, '-C', directory, '--strip-components=1', '--wildcards', ...members]);
  return directory;
}

async function python(cwd, args, ...paths) {
  const { env } = fetchRedisPy();
  const PYTHONPATH = [...paths, env.PYTHONPATH, pip('suites-requirements.txt', 'install --no-compile --target .')].join(
    delimiter,
  );
  return (await runGroup('python3', args, { cwd, env: { ...env, PYTHONPATH }, limitMs: LIMIT_MS })).text;
}

/** Each runs tests and returns their output. `start` starts a server and returns its port. */
const SOURCES = {
  async 'redis-py'(args, start) {
    const url = `redis://127.0.0.1:${await start()}/0`;
    return python(fetchRedisPy().cwd, ['-m', 'pytest', '-q', ...args, '--redis-url', url, '--redis-mod-url', url]);
  },
  async fakeredis(args, start) {
    const cwd = unpack(join(pip('fakeredis-source.txt', 'download --no-binary fakeredis'), 'fakeredis-2.42.0.tar.gz'));
    // The suite has a fixed port, and the package reads its version from its installed metadata.
    const conftest = join(cwd, 'test/conftest.py');
    writeFileSync(conftest, readFileSync(conftest, 'utf8').replaceAll('6390', await start()));
    writeFileSync(join(cwd, 'fakeredis.egg-info'), readFileSync(join(cwd, 'PKG-INFO')));
    writeFileSync(join(cwd, 'redis.egg-info'), readFileSync(join(fetchRedisPy().cwd, 'PKG-INFO')));
    return python(cwd, ['-m', 'pytest', '-q', '-m', 'real', '-k', 'Strict2', ...args]);
  },
  async redis(args, start) {
    const cwd = join(unpack(getArchive(SUITES['redis-8']), '*/modules/vector-sets'), 'modules/vector-sets');
    writeFileSync(join(cwd, 'tests/__init__.py'), ''); // or redis-py's package `tests` would be found first
    const client = pip('redis-py-7.txt', 'install --target .');
    const text = await python(cwd, [...args, '--primary-port', await start(), '--replica-port', await start()], client);
    return `${text}\n${/(\d+)\/\d+ tests passed/.exec(text)?.[1] ?? 0} passed`;
  },
};

async function main() {
  const kind = options.server;
  const config = {
    'enable-debug-command': 'yes',
    'repl-diskless-sync-delay': 0,
    ...(kind === 'ours' ? { compat: 'redis-8' } : {}),
  };
  const isChosen = (list, name) => list?.split(',').includes(name) ?? true;
  const totals = { passed: 0, failed: 0 };
  for (const [type, modules, source, passes, args] of ROWS) {
    if (!isChosen(options.types, type) || !isChosen(options.sources, source)) continue;
    const text = await SOURCES[source](args, async () =>
      String((await startWithModules(modules, { kind, config })).port),
    );
    await stopAll();
    const summary = text.trim().split('\n').at(-1);
    const count = (word) => Number(new RegExp(`(\\d+) ${word}`).exec(summary)?.[1] ?? 0);
    const failed = Math.max(count('failed') + count('error'), passes - count('passed'));
    console.log(failed > 0 ? text : `${source} ${args.join(' ')}: ${summary}`);
    totals.passed += count('passed');
    totals.failed += failed;
  }
  printSummary(totals.passed, totals.failed);
}

await finish(main, async () => {
  await stopAll();
  rmSync(work, { recursive: true, force: true });
});
