/**
 * `npm run check`: types, lint and the tests affected by the change, in parallel. Exits with 1 if any of them fails.
 * It ends with the command for the slower checks of the areas that the change touches.
 *
 *   npm run check              checks what differs from the upstream branch (or from `main`), committed or not
 *   npm run check -- vote      runs the tests whose path contains "vote" instead of the affected ones
 *   npm run check -- --all     runs every affected test, however many there are
 *   npm run check -- --fix     first applies formatting and safe lint fixes
 */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, normalize } from 'node:path';
import { howToBuild, mayWrite } from '../bin/run-bundle.js';
import { AREAS, areasOf } from '../test/areas.mjs';
import { affectedTests } from './affected-tests.mjs';
import { parseCommandLine } from './command-line.mjs';

const ROOT = join(import.meta.dirname, '..');
const TOOLS = { tsc: 'typescript/bin/tsc', biome: '@biomejs/biome/bin/biome', vitest: 'vitest/vitest.mjs' };
/** Beyond this many changed files biome checks everything, which keeps its command line short enough for Windows. */
const MAX_LINT_PATHS = 200;

/** These check the layers, and the other rules of `test/lint/config.ts`. */
const LAYER_TESTS = ['test/lint/style.test.ts', 'test/lint/module-boundary.test.ts'];

const toolPath = (tool) => join(ROOT, 'node_modules', TOOLS[tool]);

function exitWith(message) {
  console.error(`check: ${message}`);
  process.exit(1);
}

/** Resolves to whether the tool succeeded, and its output. Vitest takes longest, so its output shows the progress. */
function run(tool, ...args) {
  const options = { cwd: ROOT, env: { ...process.env, NO_COLOR: '1' }, stdio: ['ignore', 'pipe', 'pipe'] };
  const child = spawn(process.execPath, [toolPath(tool), ...args], options);
  const chunks = [];
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk) => chunks.push(chunk));
    if (tool === 'vitest') stream.pipe(process.stdout);
  }
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code) => resolve({ ok: code === 0, output: Buffer.concat(chunks).toString() }));
  });
}

/** Returns the lines that git prints, or undefined if it fails. */
function git(...args) {
  const { status, stdout } = spawnSync('git', ['-c', 'core.quotePath=off', ...args], { cwd: ROOT, encoding: 'utf8' });
  return status === 0 ? stdout.split('\n').filter(Boolean) : undefined;
}

/** Returns all files, the changed ones and the deleted ones, or undefined outside a git checkout. */
function findChange() {
  const [base] = git('merge-base', 'HEAD', '@{upstream}') ?? git('merge-base', 'HEAD', 'main') ?? ['HEAD'];
  const modified = git('diff', '--name-only', '--no-renames', '--relative', base);
  if (modified === undefined) return undefined;
  const untracked = git('ls-files', '--others', '--exclude-standard');
  const existing = (paths) => [...new Set([...paths, ...untracked])].filter((path) => existsSync(join(ROOT, path)));
  const changed = existing(modified);
  return { files: existing(git('ls-files')), changed, deleted: modified.filter((path) => !changed.includes(path)) };
}

function lintPaths(change) {
  const lintAll = !change || change.changed.length > MAX_LINT_PATHS || change.changed.includes('biome.json');
  return lintAll ? ['.'] : change.changed;
}

async function lint(paths, ...flags) {
  if (paths.length === 0) return { ok: true };
  return run('biome', 'check', '--error-on-warnings', '--no-errors-on-unmatched', ...flags, ...paths);
}

/** The user's patterns run by themselves, because `-t` would filter the layer tests too. */
async function runTests(filters, arePatterns) {
  const runs = arePatterns ? [LAYER_TESTS, filters] : [[...LAYER_TESTS, ...filters]];
  const results = await Promise.all(runs.map((args) => run('vitest', 'run', ...args)));
  const counts = results.map(({ output }) => /^ +Tests +(.*?)(?: \(\d+\))?$/m.exec(output)?.[1] ?? 'none run');
  return { ok: results.every(({ ok }) => ok), counts: counts.join(', then ') };
}

/** Vitest would answer a mistyped pattern with the whole configuration of each project. */
function checkPatterns(patterns, files) {
  const firstOption = patterns.findIndex((pattern) => pattern.startsWith('-'));
  const tests = files.filter((path) => path.endsWith('.test.ts')).map((path) => join(ROOT, path).toLowerCase());
  for (const pattern of firstOption < 0 ? patterns : patterns.slice(0, firstOption)) {
    const part = normalize(pattern.replace(/:\d+$/, '')).toLowerCase();
    if (!tests.some((path) => path.includes(part))) exitWith(`no test file has "${pattern}" in its path.`);
  }
}

/** Returns the path filters for vitest, and a sentence about the tests that they leave out. */
function selectTests(patterns, change, isAll) {
  if (patterns.length > 0) return { filters: patterns, note: '`npx vitest run` runs every Vitest file.' };
  if (!change) return { filters: [], note: 'Cannot find the change without a git checkout. Run `npx vitest run`.' };
  const { selected, deferred } = affectedTests(change, ROOT);
  if (isAll || deferred.length === 0)
    return { filters: [...selected, ...deferred], note: 'The change affects no other Vitest file.' };
  const areas = [...new Set(deferred.map((test) => test.split('/')[1]))].sort().join(', ');
  const note = `Left to \`npm run check -- --all\`: ${deferred.length} more affected files (${areas}).`;
  return { filters: selected, note };
}

function describeAreas(change) {
  if (!change) return '`npm run test:area` lists the areas, whose checks use real processes and real servers.';
  const names = areasOf([...change.changed, ...change.deleted]);
  if (names.length === 0) return 'The change touches no area of `npm run test:area`.';
  const durations = names.map((name) => `${name}: ${AREAS[name].minutes} minutes`).join(', ');
  return `Before you submit, run the checks with real processes (${durations}):\n  npm run test:area ${names.join(' ')}`;
}

const flag = { type: 'boolean' };
const { values } = parseCommandLine(import.meta.filename, { options: { fix: flag, all: flag }, strict: false });
// Other options, such as `-t`, go to Vitest.
const patterns = process.argv.slice(2).filter((arg) => arg !== '--fix' && arg !== '--all');
if (values.all && patterns.length > 0) exitWith('--all selects the tests, so it takes no pattern.');
if (!existsSync(toolPath('vitest'))) exitWith(`the development tools are not installed: ${howToBuild()}`);
if (!mayWrite(ROOT)) exitWith(`cannot write to ${ROOT}, where the tools keep their caches. Check a writable copy.`);

const change = findChange();
if (change) checkPatterns(patterns, change.files);
if (values.fix) await lint(lintPaths(change), '--write');
const { filters, note } = selectTests(patterns, change, values.all);
const others = filters.filter((filter) => !LAYER_TESTS.includes(filter));
const count = patterns.length > 0 ? 'the matching' : `${others.length} more`;
console.log(`check: running types, lint, the layer tests and ${count} test files`);
if (patterns.length === 0) for (const file of others) console.log(`  ${file}`);

const [types, style, tests] = await Promise.all([
  run('tsc', '-b'),
  lint(lintPaths(change)),
  runTests(patterns.length > 0 ? patterns : others, patterns.length > 0),
]);

for (const { ok, output } of [types, style]) if (!ok) console.log(output.trimEnd());
const verdict = ({ ok }) => (ok ? 'ok' : 'FAILED');
console.log(
  `check: types ${verdict(types)}, lint ${verdict(style)}, tests ${verdict(tests)} (${tests.counts}). ${note}`,
);
console.log(describeAreas(change));
process.exitCode = types.ok && style.ok && tests.ok ? 0 : 1;
