/**
 * The command line of runners that consist of named suites of checks. It selects the suites, verifies prerequisites,
 * prints `N passed, N failed`, and sets the exit code.
 *
 * `--only a,b` selects suites. `--server real` runs against Redis, to validate the checks themselves. `--tls` enables
 * TLS between servers. A suite that throws counts as one failed check, and the others still run. A missing prerequisite
 * is a failure.
 *
 * `--cases N --seed S` runs N of the suites (or all that `--only` names), and N rows of each table of server pairings
 * in them. The seed also determines the generated traffic.
 */
import { parseArgs } from 'node:util';
import { Missing, needPrograms } from '../../scripts/apt.mjs';
import { Checks, printSummary } from './checks.mjs';
import { stopAll } from './launcher.mjs';
import { SLICE_OPTIONS, sliceOf } from './slice.mjs';
import { encryptAll } from './tls.mjs';

/** @param {Record<string, (checks: Checks, kind: string, slice: object) => Promise<void>>} suites by name, in order */
export async function runSuites(title, programs, suites) {
  endOn(['SIGINT', 'SIGTERM'], stopAll);
  const sum = await runAll(title, programs, suites, async (chosen, kind, slice) => {
    const checks = new Checks();
    for (const name of chosen) await attempt(checks, name, () => suites[name](checks, kind, slice));
    return [checks];
  });
  console.log();
  printSummary(sum.passed, sum.failed);
}

/**
 * Runs `--jobs` suites at a time, and prints the output of each when it ends. `leave` cleans up when the run is
 * interrupted.
 */
export async function runSideBySide(title, programs, suites, leave) {
  endOn(['SIGINT', 'SIGTERM'], leave);
  const run = async (chosen, kind, options) => {
    if (!/^[1-9]\d*$/.test(options.jobs)) throw new Missing('--jobs must be a whole number above 0');
    const [waiting, all] = [chosen.values(), []];
    const work = async () => {
      for (const name of waiting) {
        const lines = [];
        const checks = new Checks((line) => lines.push(line));
        await attempt(checks, name, () => suites[name](checks, kind, options));
        console.log(lines.join('\n'));
        all.push(checks);
      }
    };
    await Promise.all(Array.from({ length: Number(options.jobs) }, work));
    return all;
  };
  const sum = await runAll(title, programs, suites, run, { jobs: { type: 'string', default: '1' } });
  console.log();
  printSummary(sum.passed, sum.failed);
}

async function runAll(title, programs, suites, run, moreOptions = {}) {
  const names = Object.keys(suites);
  const { values: options } = parseArgs({
    options: {
      ...SLICE_OPTIONS,
      ...moreOptions,
      only: { type: 'string' },
      server: { type: 'string', default: 'ours' },
      tls: { type: 'boolean', default: false },
    },
  });
  const chosen = options.only?.split(',') ?? sliceOf(names, options);
  try {
    const unknown = chosen.find((name) => !names.includes(name));
    if (unknown !== undefined) throw new Missing(`unknown suite ${unknown}; use one of ${names.join(', ')}`);
    needPrograms(...programs);
    if (options.tls) await encryptAll();
    const all = await run(chosen, options.server, options);
    return { passed: total(all, 'passed'), failed: total(all, 'failed') };
  } catch (failure) {
    console.error(failure instanceof Missing ? `${title}: ${failure.message}` : failure);
    return { passed: 0, failed: 1 };
  } finally {
    await stopAll();
  }
}

export function endOn(signals, leave) {
  for (const signal of signals) process.once(signal, () => leave().finally(() => process.exit(130)));
}

async function attempt(checks, name, runSuite) {
  try {
    await runSuite();
  } catch (failure) {
    const { message, stack } = failure;
    await checks.check(`${name} completes without an exception`, () => {
      throw new Error(failure instanceof Missing ? message : stack);
    });
  }
}

function total(all, what) {
  return all.reduce((sum, checks) => sum + checks[what], 0);
}
