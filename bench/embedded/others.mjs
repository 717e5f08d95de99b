/**
 * The same small test with a Redis of ours and with those of others (trial.mjs), side by side. The others are no
 * packages of ours: they are fetched at the first run, and left out where they cannot be had.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { Missing, pathOf } from '../../scripts/apt.mjs';
import { fetchPackages, NPM_CALL } from '../../scripts/fetch-packages.mjs';
import { PROJECT } from '../../test/support/launcher.mjs';
import { fixed, median } from '../numbers.mjs';

const SHELF = join(PROJECT, 'build/packages/imitations');
const NAMES = ['sextet', 'redis-memory-server', 'ioredis-mock'];

export function compareWithOthers(rounds) {
  try {
    const pins = ['package.json', 'package-lock.json'].map((name) => join(import.meta.dirname, name));
    fetchPackages(SHELF, pins, NPM_CALL);
  } catch (error) {
    if (!(error instanceof Missing)) throw error;
    console.log(`\nnot compared with ${NAMES.slice(1).join(' and ')}, which cannot be fetched: ${error.message}`);
    return {};
  }
  const trials = Array.from({ length: rounds }, () => NAMES.map(tryOut));
  console.log(
    `\nwith ioredis, in ms: ${'first SET'.padStart(12)}${'further one'.padStart(14)}${'empty again'.padStart(14)}`,
  );
  return Object.fromEntries(
    NAMES.map((name, i) => [
      name,
      summed(
        name,
        trials.map((round) => round[i]),
      ),
    ]),
  );
}

function tryOut(name) {
  const env = { ...process.env, REDISMS_SYSTEM_BINARY: pathOf('redis-server') };
  return JSON.parse(execFileSync(process.execPath, [join(import.meta.dirname, 'trial.mjs'), name, SHELF], { env }));
}

function summed(name, trials) {
  const [first, further, clear] = ['first', 'further', 'clear'].map((figure) => median(trials.map((t) => t[figure])));
  console.log(
    `${name.padEnd(21)}${fixed(first, 0).padStart(12)}${fixed(further, 0).padStart(14)}${fixed(clear, 1).padStart(14)}`,
  );
  return { first, further, clear };
}
