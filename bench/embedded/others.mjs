/**
 * Runs trial.mjs against sextet and its alternatives. The alternatives are not dependencies: they are installed on the
 * first run, and skipped if that fails.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { Missing, pathOf } from '../../scripts/apt.mjs';
import { fetchPackages, NPM_CALL } from '../../scripts/fetch-packages.mjs';
import { PROJECT } from '../../test/support/launcher.mjs';
import { fixed, median } from '../numbers.mjs';

const PACKAGE_DIR = join(PROJECT, 'build/packages/alternatives');
const NAMES = ['sextet', 'redis-memory-server', 'ioredis-mock'];

export function compareWithOthers(rounds) {
  try {
    const pins = ['package.json', 'package-lock.json'].map((name) => join(import.meta.dirname, name));
    fetchPackages(PACKAGE_DIR, pins, NPM_CALL);
  } catch (error) {
    if (!(error instanceof Missing)) throw error;
    console.log(`\nSkipping ${NAMES.slice(1).join(' and ')}, which could not be installed: ${error.message}`);
    return {};
  }
  const trials = Array.from({ length: rounds }, () => NAMES.map(runTrial));
  console.log(
    `\nwith ioredis, in ms: ${'first SET'.padStart(12)}${'second server'.padStart(14)}${'clear'.padStart(14)}`,
  );
  return Object.fromEntries(
    NAMES.map((name, i) => [
      name,
      printMedians(
        name,
        trials.map((round) => round[i]),
      ),
    ]),
  );
}

function runTrial(name) {
  const env = { ...process.env, REDISMS_SYSTEM_BINARY: pathOf('redis-server') };
  return JSON.parse(
    execFileSync(process.execPath, [join(import.meta.dirname, 'trial.mjs'), name, PACKAGE_DIR], { env }),
  );
}

function printMedians(name, trials) {
  const [first, further, clear] = ['first', 'further', 'clear'].map((figure) => median(trials.map((t) => t[figure])));
  console.log(
    `${name.padEnd(21)}${fixed(first, 0).padStart(12)}${fixed(further, 0).padStart(14)}${fixed(clear, 1).padStart(14)}`,
  );
  return { first, further, clear };
}
