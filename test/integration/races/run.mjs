/**
 * `together` on published packages: `node test/integration/races/run.mjs`. It must separate the versions before and
 * after a fix, replay each failure every time, and pass correct programs.
 *
 * `--only` selects `pairs` or `correct`. `--cases N --seed S` selects N programs of each.
 */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { loadavg } from 'node:os';
import { delimiter, join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import sextet from '../../../lib/sextet.cjs';
import { fetchPackages, NPM_CALL } from '../../../scripts/fetch-packages.mjs';
import { expect } from '../../support/checks.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { withTempDir } from '../../conformance/cluster/nodes.mjs';
import { pinnedPip, run } from '../installed.mjs';
import { fetchForNode } from '../packages/install.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { runSuites } from '../../support/suites.mjs';
import { CORRECT } from './correct.mjs';
import { PAIRS } from './pairs.mjs';

const PACKAGES = join(PROJECT, 'build/packages/races');
const REPLAYS = 10;
const localPath = (name) => join(import.meta.dirname, name);

function load(name) {
  const pins = ['package.json', 'package-lock.json'].map(localPath);
  fetchPackages(PACKAGES, pins, `${NPM_CALL} --legacy-peer-deps --omit=optional`);
  return createRequire(join(PACKAGES, 'package.json'))(name);
}

function contextOf(target, atEnd) {
  function connect(redisOptions = {}) {
    const client = target.nodes ? new Cluster(target.addresses, { redisOptions }) : new Redis(target.url, redisOptions);
    atEnd(() => client.disconnect());
    return client;
  }
  return { target, address: { host: '127.0.0.1', port: target.port }, connect, load, atEnd };
}

/** Uses a new server and new clients, as a replay by a user does. `runs` says for each run whether it passed. */
async function search({ name, version, start, isCluster }, options) {
  const target = await (isCluster ? sextet.startCluster() : sextet.startServer());
  const cleanups = [() => target.close()];
  try {
    const context = contextOf(target, (cleanup) => cleanups.unshift(cleanup));
    const loadFile = (path) => load(`${name}-${version}/${path}`);
    const test = await start({ ...context, loadFile }, version && load(`${name}-${version}`));
    const runs = [];
    async function counted(argument) {
      const index = runs.push(false) - 1;
      await test(argument);
      runs[index] = true;
    }
    const beganAt = performance.now();
    const result = await sextet.explore(target, counted, { timeoutMs: 30_000, ...options }).then(
      ({ text }) => ({ text, hasPassed: true }),
      ({ message, failures }) => ({ text: message, failed: failures?.[0]?.case }),
    );
    return { ...result, runs, ms: performance.now() - beganAt };
  } finally {
    for (const cleanup of cleanups) await cleanup();
  }
}

function fetchForPython(pins) {
  const dir = `${PACKAGES}-${pins.replace(/[= ]+/g, '-')}`;
  fetchPackages(dir, [], `python3 -m pip install --quiet --no-deps --no-compile --target . ${pins}`);
  return dir;
}

async function searchInPython({ name, version, start, needs, isCluster, dir }, options, count) {
  if (!existsSync(join(dir, 'sextet')))
    await pinnedPip(dir)('install', '--no-deps', '--target', '.', join(PROJECT, 'python'));
  const dirs = [needs, ...(version ? [`${name}==${version}`] : [])].map(fetchForPython);
  const variables = { PYTHONPATH: [...dirs, dir].join(delimiter) };
  const args = [localPath('programs.py'), JSON.stringify([start, isCluster, options, count])];
  return JSON.parse(/^results: (.*)/m.exec(await run(dir, 'python3', args, { variables }))[1]);
}

async function searches(program, count = 1, options = program.options ?? {}) {
  if (program.needs) return searchInPython(program, options, count);
  const results = [];
  while (results.length < count) results.push(await search(program, options));
  return results;
}

const costOf = ({ runs, ms }) => `${runs.length} runs, ${(ms / 1000).toFixed(1)} s, load ${loadavg()[0].toFixed(1)}`;

async function expectPass(program) {
  const [result] = await searches(program);
  expect(result.hasPassed && !result.runs.includes(false), result.text);
  return [costOf(result), ...(/\d+ cases? never happened/.exec(result.text) ?? [])].join(', ');
}

async function expectFailure(program) {
  const [result] = await searches(program);
  const { failed, text, runs } = result;
  expect(failed?.includes(`${program.fault}@`) && text.includes(program.error), text);
  for (const replay of await searches(program, REPLAYS, { only: failed }))
    expect(replay.failed === failed && replay.text.includes(program.error), `${failed} again:\n${replay.text}`);
  return `${failed} in run ${runs.indexOf(false) + 1} of ${costOf(result)}`;
}

async function pairs(checks, dir, slice) {
  for (const pair of sliceOf(PAIRS, slice)) {
    const [before, after] = pair.versions.map((version) => ({ ...pair, version, dir }));
    await checks.check(`${pair.name} ${before.version} fails, also in ${REPLAYS} replays`, () => expectFailure(before));
    await checks.check(`${pair.name} ${after.version} passes`, () => expectPass(after));
  }
}

async function correct(checks, dir, slice) {
  for (const program of sliceOf(CORRECT, slice)) {
    if (!program.needs) fetchForNode();
    await checks.check(`${program.name} on a server`, () => expectPass({ ...program, dir }));
    if (program.lacksCluster) continue;
    await checks.check(`${program.name} on a cluster`, () => expectPass({ ...program, dir, isCluster: true }));
  }
}

const inTempDir = (suite) => (checks, _, slice) => withTempDir((dir) => suite(checks, dir, slice));
await runSuites('races', ['python3', 'pip3'], { pairs: inTempDir(pairs), correct: inTempDir(correct) });
