/**
 * `npm run test:long`: runs the parts of `test/parts.mjs`, and ends with the line `N passed, N failed`.
 *
 *   NAMES      only these parts; `rdb` also selects `rdb-fuzz` and the like
 *   --except A leaves out the parts that this name selects
 *   --list     prints the parts and their commands
 *   --ci       only the commands of `.ci/run`, three parts at a time
 *   --release  only the commands that a release requires besides `.ci/run`
 *   --jobs N   units of an official suite in parallel, up to 12
 *
 * A failing part does not stop the others. The output of each part is kept in `build/parts/<name>.txt`.
 */
import { join } from 'node:path';
import { PARTS } from '../test/parts.mjs';
import { printSummary, skipRun } from '../test/support/checks.mjs';
import { exitWithUsageError, parseCommandLine } from './command-line.mjs';
import { runParts, selectParts, stopParts } from './part-runner.mjs';
import { checkJobs, ROOT } from './release/run.mjs';

/**
 * A limit only ends a hang. Parts often wait, so two cores serve three. More would cause timeouts. In a release, the
 * units of one official suite already occupy all cores.
 */
const TIERS = {
  ci: { lanes: 3, limitSeconds: 4200 },
  release: { lanes: 3, limitSeconds: 2 * 3600, runsAlone: (part) => part.hasUnits },
  long: { limitSeconds: 4 * 3600 },
};

function commandsOf(part, tier, jobs) {
  const commands = tier === 'long' ? [...new Set([...part.ci, ...part.release, ...part.long])] : part[tier];
  return commands.map((command) =>
    part.hasUnits && jobs ? `${command.replace(/ --jobs \d+/, '')} --jobs ${jobs}` : command,
  );
}

function readOptions() {
  const flag = { type: 'boolean', default: false };
  const options = { ci: flag, list: flag, release: flag, jobs: { type: 'string' }, except: { type: 'string' } };
  const { values, positionals } = parseCommandLine(import.meta.filename, { options, allowPositionals: true });
  checkJobs(values.jobs);
  if (values.ci && values.release) exitWithUsageError('Use either --ci or --release. `npm run test:release` runs both');
  const tier = ['ci', 'release'].find((name) => values[name]) ?? 'long';
  const parts = PARTS.map((part) => ({ ...part, commands: commandsOf(part, tier, values.jobs) }));
  const available = parts.filter(({ commands }) => commands.length > 0);
  try {
    const omitted = values.except === undefined ? [] : selectParts(available, [values.except]);
    return { ...values, tier, parts: selectParts(available, positionals).filter((part) => !omitted.includes(part)) };
  } catch (error) {
    exitWithUsageError(`${tier === 'long' ? '' : `With --${tier}: `}${error.message}`);
  }
}

const { tier, list, parts } = readOptions();
if (list) {
  for (const { name, about, commands } of parts) {
    console.log(`${name.padEnd(25)} ${about}`);
    for (const command of commands) console.log(`${' '.repeat(27)} ${command.replace(/^(\w+=\S* )*/, '$&node ')}`);
  }
} else {
  // The caller has built dist/. One lane must not rebuild it while the other copies it.
  process.env.SEXTET_SKIP_BUILD = '1';
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, stopParts);
  const logDirectory = join(ROOT, 'build', 'parts');
  const { passed, failed } = await runParts(parts, { ...TIERS[tier], cwd: ROOT, logDirectory, print: console.log });
  console.log(
    failed > 0 ? `\nTo repeat a part: npm run test:long -- ${tier === 'long' ? '' : `--${tier} `}NAME\n` : '',
  );
  // A part without a test has counted as a failure, unless it was skipped.
  if (passed + failed === 0) skipRun('no selected part can run on this machine');
  printSummary(passed, failed);
}
