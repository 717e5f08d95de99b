/**
 * `npm run release:suites`: runs every official suite whole, as a release does. CI runs only a share of them.
 *
 *   NAMES      only these parts of test/parts.mjs, such as official-sentinel
 *   --jobs N   units in parallel, up to 12. Default: 1 for the cluster and Sentinel suites, otherwise 2
 *
 * A unit that has passed with the same server, runner and lists is not run again. Delete .cache/passed-units to
 * forget the passes. A failure does not stop the run. The output of each suite is kept in build/suites.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PARTS } from '../../test/parts.mjs';
import { printSummary } from '../../test/support/checks.mjs';
import { exitWithUsageError, parseCommandLine } from '../command-line.mjs';
import { runParts, selectParts, stopParts } from '../part-runner.mjs';
import { checkJobs, ROOT } from './run.mjs';

const LOGS = 'build/suites';
/** The lines that unit-queue.mjs prints for a unit. */
const UNIT = /^\S+: \d+ passed, \d+ failed in (?:\d+ s|(?<earlier>an earlier run))(?:\n +first: (?<first>.*))?/gm;

/** Returns a part for each command, named after its arguments, so that each has its own totals. */
function readSuites() {
  const config = { options: { jobs: { type: 'string' } }, allowPositionals: true };
  const { values, positionals } = parseCommandLine(import.meta.filename, config);
  checkJobs(values.jobs);
  const official = selectParts(PARTS, ['official', 'profile-official']);
  const unknown = positionals.find((wanted) => !official.some(({ name }) => name === wanted));
  if (unknown !== undefined)
    exitWithUsageError(`No suite is named "${unknown}". There are ${official.map(({ name }) => name).join(', ')}`);
  const flags = values.jobs === undefined ? '--resume' : `--resume --jobs ${values.jobs}`;
  return official
    .filter(({ name }) => positionals.length === 0 || positionals.includes(name))
    .flatMap(({ name, long }) =>
      long.map((command) => {
        const ownWords = command.split(' ').filter((word) => !long.every((other) => other.split(' ').includes(word)));
        return { name: [name, ...ownWords].join('-').replace(/-+/g, '-'), long: [`${command} ${flags}`] };
      }),
    );
}

async function runSuite(suite) {
  const options = { ci: false, cwd: ROOT, logDirectory: join(ROOT, LOGS), print: console.log };
  const totals = await runParts([suite], options);
  const log = `${LOGS}/${suite.name}.txt`;
  const units = [...readFileSync(join(ROOT, log), 'utf8').matchAll(UNIT)].map(({ groups }) => groups);
  return { name: suite.name, log, units, ...totals };
}

function printReport(results) {
  const printRow = (name, ...cells) => console.log(name.padEnd(56) + cells.map((n) => `${n}`.padStart(14)).join(''));
  console.log('');
  printRow('suite', 'units', 'remembered', 'tests passed', 'tests failed');
  for (const { name, units, passed, failed } of results)
    printRow(name, units.length, units.filter(({ earlier }) => earlier).length, passed, failed);
  for (const { name, log, units } of results.filter(({ failed }) => failed > 0)) {
    console.log(`\nFAILED ${name}, see ${log}`);
    for (const { first } of units) if (first !== undefined) console.log(`    ${first}`);
  }
  console.log('');
}

const waiting = readSuites();
const results = [];
let isInterrupted = false;
for (const signal of ['SIGINT', 'SIGTERM'])
  process.on(signal, () => {
    isInterrupted = true;
    stopParts();
  });
while (waiting.length > 0 && !isInterrupted) results.push(await runSuite(waiting.shift()));
printReport(results);
for (const { name } of waiting) console.log(`NOT RUN ${name}`);
const sum = (field) => results.reduce((total, result) => total + result[field], 0);
const failed = sum('failed') + waiting.length;
if (failed > 0) console.log('Another run repeats only the units that have not passed.');
printSummary(sum('passed'), failed);
