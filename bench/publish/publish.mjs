/**
 * `npm run bench:publish`: runs the published parts of the benchmark, and rewrites the tables of
 * docs/reference/PERFORMANCE.md and bench/RESULTS.md, and the chart.
 *
 * It takes one to two hours, and needs an idle machine and a tree without changes. The result of each part is kept in
 * build/bench/COMMIT, so a run that was interrupted continues with the next part.
 *
 *    --commit HASH      writes the tables from the kept results of that commit, and measures nothing
 *    --tables a,b       measures and writes only these tables, such as everyday,explore
 *    --except a,b       leaves these tables as they are, and names the commit at which they were measured
 *    --baseline DIR     also measures the build in this checkout where a part can; the page does not show it
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { join, resolve } from 'node:path';
import { parseCommandLine } from '../../scripts/command-line.mjs';
import { PROJECT } from '../../test/support/programs.mjs';
import { CHART, drawChart } from './chart.mjs';
import { PAGES, PUBLISHED, readTables, SEPARATE_TABLES, writeSomeTables, writeTables } from './tables.mjs';

const text = { type: 'string' };
const { values: options } = parseCommandLine(import.meta.filename, {
  options: { commit: text, tables: text, except: text, baseline: text },
});
const git = (...args) => execFileSync('git', args, { cwd: PROJECT, encoding: 'utf8' }).trim();

function exitWith(message) {
  console.error(`bench:publish: ${message}`);
  process.exit(1);
}

/** Returns the JSON that the benchmark prints last. Its exit code also reports missed targets, which are published. */
function measure(part) {
  const args = ['bench/bench.mjs', '--json', '--parts', part, ...PUBLISHED[part].split(' ').filter(Boolean)];
  if (options.baseline !== undefined) args.push('--baseline', resolve(options.baseline));
  console.log(`node ${args.join(' ')}`);
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: undefined }; // see ../server/start.mjs
  const stdio = ['ignore', 'pipe', 'inherit'];
  const { stdout } = spawnSync(process.execPath, args, { cwd: PROJECT, env, stdio, encoding: 'utf8' });
  const lines = stdout.trimEnd().split('\n');
  if (!lines.at(-1).startsWith('{')) exitWith(`the part ${part} has failed:\n${stdout}`);
  const { figures, bars } = JSON.parse(lines.pop());
  console.log(lines.join('\n'));
  return { figures: figures[part], bars };
}

const describeMachine = () => ({ node: process.versions.node, cores: availableParallelism(), cpu: cpus()[0].model });

const tables = options.tables?.split(',');
const except = options.except?.split(',') ?? [];
if (tables !== undefined && except.length > 0) exitWith('give --tables or --except, not both.');
if ((tables ?? except).some((name) => !Object.hasOwn(SEPARATE_TABLES, name)))
  exitWith(`--tables and --except accept ${Object.keys(SEPARATE_TABLES).join(', ')}.`);

const commit = git('rev-parse', '--short=8', options.commit ?? 'HEAD');
const dir = join(PROJECT, 'build', 'bench', commit);

function kept(name, produce) {
  const path = join(dir, `${name}.json`);
  if (!existsSync(path)) {
    if (options.commit !== undefined) exitWith(`${path} is missing. Leave out --commit to measure the current commit.`);
    writeFileSync(path, JSON.stringify(produce()));
  }
  return JSON.parse(readFileSync(path, 'utf8'));
}

if (options.commit === undefined) {
  if (git('status', '--porcelain', '--', '.', ...[...PAGES, CHART].map((path) => `:!${path}`)) !== '')
    exitWith('the tree has changes. Commit them first, because the page names the commit that was measured.');
  execFileSync(process.execPath, ['scripts/build.mjs'], { cwd: PROJECT, stdio: 'inherit' });
  mkdirSync(dir, { recursive: true });
}
const results = { machine: { commit, ...kept('machine', describeMachine) } };
const partsOf = (names) => names.flatMap((name) => SEPARATE_TABLES[name]);
const parts = tables ? partsOf(tables) : Object.keys(PUBLISHED).filter((part) => !partsOf(except).includes(part));
for (const part of parts) results[part] = kept(part, () => measure(part));
const { method } = readTables(readFileSync(join(PROJECT, PAGES[0]), 'utf8'));
for (const path of PAGES.map((page) => join(PROJECT, page))) {
  const page = readFileSync(path, 'utf8');
  writeFileSync(
    path,
    tables === undefined ? writeTables(page, results, except, method) : writeSomeTables(page, results, tables),
  );
}
const { applications } = readTables(readFileSync(join(PROJECT, PAGES[0]), 'utf8'));
writeFileSync(join(PROJECT, CHART), drawChart(applications));
console.log(`Wrote ${PAGES.join(' and ')}. Update the figures in README.md; test/lint/figures.test.ts compares them.`);
