/**
 * `npm run test:long`: runs the parts of `test/parts.mjs`, and ends with the line `N passed, N failed`.
 *
 *   NAMES      only these parts; `rdb` also selects `rdb-fuzz` and the like
 *   --except A leaves out the parts that this name selects
 *   --list     prints the parts and their commands
 *   --ci       only the commands of `.ci/run`
 *   --release  only the commands that a release requires besides `.ci/run`
 *   --area     NAMES are areas: runs what `.ci/run` and a release run of their parts. `npm run test:area` passes this
 *   --build    first builds dist/ and the lab. The npm scripts pass this
 *   --jobs N   parts or workers at a time, up to 12. Default: one for each CPU core, which is also the limit
 *              for the official suite with twenty nodes
 *
 * A failing part does not stop the others. The output of each part is kept in `build/parts/<name>.txt`.
 */
import { spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { AREAS, partsOfAreas } from '../test/areas.mjs';
import { PARTS } from '../test/parts.mjs';
import { printSummary, skipRun } from '../test/support/checks.mjs';
import { exitWithUsageError, parseCommandLine } from './command-line.mjs';
import { runParts, selectParts, stopParts } from './part-runner.mjs';
import { checkJobs, MAX_JOBS, ROOT } from './release/run.mjs';

/** `columns` are those of the table of parts. A limit only ends a hang. */
const TIERS = {
  ci: { columns: ['ci'], limitSeconds: 3600 },
  release: { columns: ['release'], limitSeconds: 2 * 3600 },
  area: { columns: ['ci', 'release'], limitSeconds: 2 * 3600 },
  long: { columns: ['ci', 'release', 'long'], limitSeconds: 4 * 3600 },
};

function exitWithAreas(problem) {
  const lines = Object.entries(AREAS).map(
    ([name, { about, minutes }]) => `  ${name.padEnd(12)} ${String(minutes).padStart(3)} min  ${about}`,
  );
  console.error(`${problem} Use \`npm run test:area NAME\` with one or more of:\n${lines.join('\n')}`);
  process.exit(2);
}

function readOptions() {
  const [flag, text] = [{ type: 'boolean', default: false }, { type: 'string' }];
  const options = { ci: flag, release: flag, area: flag, list: flag, build: flag, jobs: text, except: text };
  const { values, positionals: names } = parseCommandLine(import.meta.filename, { options, allowPositionals: true });
  checkJobs(values.jobs);
  const [tier = 'long', second] = ['ci', 'release', 'area'].filter((name) => values[name]);
  if (second) exitWithUsageError(`Use either --${tier} or --${second}`);
  if (values.area && names.length === 0) exitWithAreas('Name an area.');
  for (const name of values.area ? names : []) if (!Object.hasOwn(AREAS, name)) exitWithAreas(`No such area: ${name}.`);
  const available = (values.area ? partsOfAreas(names) : PARTS)
    .map((part) => ({ ...part, commands: [...new Set(TIERS[tier].columns.flatMap((column) => part[column]))] }))
    .filter(({ commands }) => commands.length > 0);
  try {
    const omitted = values.except === undefined ? [] : selectParts(available, [values.except]);
    const parts = selectParts(available, values.area ? [] : names).filter((part) => !omitted.includes(part));
    return { ...values, tier, parts, jobs: Number(values.jobs ?? Math.min(availableParallelism(), MAX_JOBS)) };
  } catch (error) {
    exitWithUsageError(`${tier === 'long' ? '' : `With --${tier}: `}${error.message}`);
  }
}

const { tier, list, build, parts, jobs } = readOptions();
if (list) {
  for (const { name, about, commands } of parts) {
    console.log(`${name.padEnd(25)} ${about}`);
    for (const command of commands) console.log(`${' '.repeat(27)} ${command.replace(/^(\w+=\S* )*/, '$&node ')}`);
  }
} else {
  for (const script of build ? ['scripts/build.mjs', 'scripts/build-lab.mjs'] : [])
    if (spawnSync(process.execPath, [script], { cwd: ROOT, stdio: 'inherit' }).status !== 0) process.exit(1);
  // A test that finds no redis-server or redis-py of the known version fails, instead of being skipped.
  process.env.SEXTET_GATE = '1';
  // One lane must not rebuild dist/ while another copies it.
  process.env.SEXTET_SKIP_BUILD = '1';
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, stopParts);
  const logDirectory = join(ROOT, 'build', 'parts');
  const { limitSeconds } = TIERS[tier];
  const { passed, failed } = await runParts(parts, { limitSeconds, jobs, cwd: ROOT, logDirectory, print: console.log });
  const flags = { area: '--ci NAME, or --release NAME', long: 'NAME' }[tier] ?? `--${tier} NAME`;
  console.log(failed > 0 ? `\nTo repeat a part: npm run test:long -- ${flags}\n` : '');
  // A part without a test has counted as a failure, unless it was skipped.
  if (passed + failed === 0) skipRun('no selected part can run on this machine');
  printSummary(passed, failed);
}
