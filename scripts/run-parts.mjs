/**
 * `npm run test:long`: runs the parts of `test/parts.mjs`, and ends with the line `N passed, N failed`.
 *
 *   NAMES      only these parts; `rdb` also selects `rdb-fuzz` and the like
 *   --except A leaves out the parts that this name selects
 *   --list     prints the parts and their commands
 *   --ci       only the commands of `.ci/run`, three parts at a time
 *   --again    also runs the parts and the official units that have already passed on these files
 *   --jobs N   units of an official suite in parallel, up to 12. Default: 1 for clusters and Sentinel, otherwise 2
 *
 * A failing part does not stop the others. The output of each part is kept in `build/parts/<name>.txt`.
 */
import { join } from 'node:path';
import { PARTS } from '../test/parts.mjs';
import { printSummary, skipRun } from '../test/support/checks.mjs';
import { exitWithUsageError, parseCommandLine } from './command-line.mjs';
import { runParts, selectParts, stopParts } from './part-runner.mjs';
import { openPassedParts } from './passed-parts.mjs';
import { checkJobs, ROOT } from './release/run.mjs';

/** A limit only ends a hang. Parts often wait, so two cores serve three. More would cause timeouts. */
const CI = { lanes: 3, limitSeconds: 4200 };
const LONG_LIMIT_SECONDS = 4 * 3600;

function commandsOf(part, { ci, again, jobs }) {
  const commands = ci ? part.ci : [...new Set([...part.ci, ...part.long])];
  const flags = `${ci || again ? '' : ' --resume'}${jobs ? ` --jobs ${jobs}` : ''}`;
  return part.hasUnits ? commands.map((command) => command + flags) : commands;
}

function readOptions() {
  const flag = { type: 'boolean', default: false };
  const options = { ci: flag, list: flag, again: flag, jobs: { type: 'string' }, except: { type: 'string' } };
  const { values, positionals } = parseCommandLine(import.meta.filename, { options, allowPositionals: true });
  checkJobs(values.jobs);
  const parts = PARTS.map((part) => ({ ...part, commands: commandsOf(part, values) }));
  const available = parts.filter(({ commands }) => commands.length > 0);
  try {
    const omitted = values.except === undefined ? [] : selectParts(available, [values.except]);
    return { ...values, parts: selectParts(available, positionals).filter((part) => !omitted.includes(part)) };
  } catch (error) {
    exitWithUsageError(`${values.ci ? 'With --ci: ' : ''}${error.message}`);
  }
}

const { ci, list, again, parts } = readOptions();
if (list) {
  for (const { name, about, commands } of parts) {
    console.log(`${name.padEnd(25)} ${about}`);
    for (const command of commands) console.log(`${' '.repeat(27)} ${command.replace(/^(\w+=\S* )*/, '$&node ')}`);
  }
} else {
  // The caller has built dist/. One lane must not rebuild it while the other copies it.
  process.env.SEXTET_SKIP_BUILD = '1';
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, stopParts);
  const tier = ci ? CI : { limitSeconds: LONG_LIMIT_SECONDS, passes: openPassedParts(ROOT, again) };
  const logDirectory = join(ROOT, 'build', 'parts');
  const { passed, failed } = await runParts(parts, { ...tier, cwd: ROOT, logDirectory, print: console.log });
  console.log(failed > 0 ? `\nTo repeat a part: npm run test:long -- ${ci ? '--ci ' : ''}NAME\n` : '');
  // A part without a test has counted as a failure, unless it was skipped.
  if (passed + failed === 0) skipRun('no selected part can run on this machine');
  printSummary(passed, failed);
}
