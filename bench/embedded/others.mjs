/**
 * Runs trial.mjs against sextet and its alternatives. The alternatives are not dependencies: they are installed on the
 * first run, and skipped if that fails.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Missing, pathOf } from '../../scripts/apt.mjs';
import { fetchPackages, NPM_CALL } from '../../scripts/fetch-packages.mjs';
import { PROJECT } from '../../test/support/launcher.mjs';
import { fixed, median } from '../numbers.mjs';
import { measureInRunners } from './runners.mjs';

const PACKAGE_DIR = join(PROJECT, 'build/packages/alternatives');
const RUNNER_DIR = join(PROJECT, 'build/packages/bench-runners');
const NAMES = ['sextet', 'sextet/ioredis', 'redis-memory-server', 'ioredis-mock'];

export function compareWithOthers(rounds, verdicts) {
  try {
    const pinsIn = (dir) => ['package.json', 'package-lock.json'].map((name) => join(dir, name));
    fetchPackages(PACKAGE_DIR, pinsIn(import.meta.dirname), NPM_CALL);
    fetchPackages(RUNNER_DIR, pinsIn(join(PROJECT, 'test/integration/runners')), NPM_CALL);
  } catch (error) {
    if (!(error instanceof Missing)) throw error;
    console.log(`\nSkipping ${NAMES.slice(2).join(' and ')}, which could not be installed: ${error.message}`);
    return {};
  }
  const trials = Array.from({ length: rounds }, () => NAMES.map((name) => runTrial(name)));
  printRow('\nwith ioredis, in ms: ', ['first SET', 'second server', 'clear', 'reset 1,000 keys']);
  const medians = Object.fromEntries(
    NAMES.map((name, i) => [
      name,
      printMedians(
        name,
        trials.map((round) => round[i]),
      ),
    ]),
  );
  const largeMs = median(trials.map(([ours]) => ours.large));
  judgeResets(medians, largeMs, verdicts);
  const runners = measureInRunners(rounds, PACKAGE_DIR, RUNNER_DIR);
  judgeStarts(medians, runners, verdicts);
  const [uncached] = measureUncached(rounds);
  return { ...medians, runners, sextet: { ...medians.sextet, large: largeMs, uncached } };
}

function judgeStarts(medians, runners, verdicts) {
  const ours = NAMES.slice(0, 2);
  const plain = Object.fromEntries(NAMES.map((name) => [name, medians[name].first]));
  console.log();
  printRow('ms, ratio to the mock', [...ours, 'ioredis-mock']);
  for (const [runner, ms] of Object.entries({ 'Node.js': plain, ...runners })) {
    const cells = ours.map((name) => {
      const ratio = ms[name] / ms['ioredis-mock'];
      return `${fixed(ms[name], 0)}, ${fixed(ratio, 2)} ${verdicts.judge('first SET', `${name} in ${runner}`, ratio)}`;
    });
    printRow(`first SET in ${runner}`, [...cells, fixed(ms['ioredis-mock'], 0)]);
  }
  const second = (name) => fixed(medians[name].further, 1);
  const cells = ours.map((name) => `${second(name)} ${verdicts.judge('second server', name, medians[name].further)}`);
  printRow('second server', [...cells, second('ioredis-mock')]);
}

/** The first start in a fresh container or CI job, which finds no code cache and writes one. */
function measureUncached(rounds) {
  const firstMs = (name) => {
    const dir = mkdtempSync(join(tmpdir(), 'sextet-bench-'));
    try {
      return runTrial(name, { XDG_CACHE_HOME: dir, FIRST_ONLY: '1' }).first;
    } finally {
      rmSync(dir, { recursive: true });
    }
  };
  const times = NAMES.slice(0, 2).map((name) => median(Array.from({ length: rounds }, () => firstMs(name))));
  const cells = times.map((ms) => fixed(ms, 0));
  printRow('first SET, no cache', cells);
  return times;
}

function judgeResets({ sextet, 'ioredis-mock': mock }, largeMs, verdicts) {
  for (const [bar, title, ms, baseMs, base] of [
    ['embedded reset', 'reset 1,000 keys', sextet.reset, mock.reset, 'ioredis-mock'],
    ['embedded large reset', 'reset 200,000 keys', largeMs, sextet.reset, '1,000 keys'],
  ])
    console.log(
      `${title.padEnd(20)} ${fixed(ms, 1)} ms, ${fixed(ms / baseMs, 2)} of ${base}  ${verdicts.judge(bar, '', ms / baseMs)}`,
    );
}

function runTrial(name, variables = {}) {
  const env = { ...process.env, ...variables, REDISMS_SYSTEM_BINARY: pathOf('redis-server') };
  return JSON.parse(
    execFileSync(process.execPath, [join(import.meta.dirname, 'trial.mjs'), name, PACKAGE_DIR], { env }),
  );
}

function printRow(title, cells) {
  console.log(title.padEnd(21) + cells.map((cell) => cell.padStart(18)).join(''));
}

function printMedians(name, trials) {
  const figures = ['first', 'further', 'clear', 'reset'];
  const [first, further, clear, reset] = figures.map((figure) => median(trials.map((trial) => trial[figure])));
  printRow(name, [fixed(first, 0), fixed(further, 0), fixed(clear, 1), fixed(reset, 1)]);
  return { first, further, clear, reset };
}
