/** `npm run test:long`, with the real queue and a runner whose units only record that they ran. */
import { spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { PROJECT } from './programs.mjs';

const QUEUE = ['unit-queue.mjs', 'passes.mjs', 'baseline.mjs', 'stalls.mjs', 'durations.json'];
const RUNNER = `
import { appendFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { readList } from './test/conformance/baseline.mjs';
import { queueOptions, runUnits, summarize } from './test/conformance/unit-queue.mjs';
import { skipRun } from './test/support/checks.mjs';
const { values: options } = parseArgs({ options: { ...queueOptions(1), mode: { type: 'string' } } });
const run = (unit) => {
  const name = options.mode + unit;
  appendFileSync('ran.txt', name + ' ');
  const event = process.env[name];
  if (event === 'throws') throw new Error('no server');
  if (event === 'skips') skipRun('needs root');
  if (event === 'killed') process.kill(process.pid, 'SIGKILL');
  if (event === 'edited') appendFileSync('new.txt', 'new');
  if (event === 'rebuilt') appendFileSync('dist/server.cjs', 'new');
  return { unit, passed: event === 'fails' ? [] : ['a', 'b'], failed: [], seconds: 0 };
};
const lists = { baseline: readList('passing.txt'), retries: [] };
summarize(await runUnits({ suite: '', units: ['1', '2'], options, lists, prepare: () => run }));`;

function project() {
  const cwd = mkdtempSync(join(tmpdir(), 'sextet-suites-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const path of ['bin', 'scripts', 'test/support', ...QUEUE.map((name) => `test/conformance/${name}`)])
    cpSync(join(PROJECT, path), join(cwd, path), { recursive: true });
  const append = (path: string, text = '\n') => {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    appendFileSync(join(cwd, path), text);
  };
  const parts = ['official-x', 'profile-official-y', 'z'].map((name) => ({
    name,
    hasUnits: name !== 'z',
    ci: name === 'z' ? ['run.mjs --mode z'] : [],
    long: [`run.mjs --mode ${name.at(-1)}`],
  }));
  append('test/parts.mjs', `export const PARTS = ${JSON.stringify(parts)};`);
  append('run.mjs', RUNNER);
  append('passing.txt', '1 :: a\n2 :: a\n');
  append('dist/server.cjs');
  append('.gitignore', 'ran.txt\n.cache\nbuild\ndist\n');
  spawnSync('git', ['init'], { cwd });
  const run = (events = {}, ...args: string[]) => {
    writeFileSync(join(cwd, 'ran.txt'), '');
    const options = { cwd, env: { ...process.env, ...events } };
    const { status, stdout } = spawnSync(process.execPath, ['scripts/run-parts.mjs', ...args], options);
    return { status, output: `${stdout}`, ran: readFileSync(join(cwd, 'ran.txt'), 'utf8').trim() };
  };
  return { append, run, remove: (path) => rmSync(join(cwd, path)) };
}

test('the run continues after a failure and lists all failures, and the next run repeats only those', () => {
  const { run } = project();
  const first = run({ x1: 'throws', y2: 'fails' });
  expect(first).toMatchObject({ status: 1, ran: 'x1 x2 y1 y2 z1 z2' });
  expect(first.output).toMatch(/\nofficial-x: .*1 :: Error: no server\n.*\nprofile-official-y: .*2 :: a\n/s);
  const second = run({}, '--jobs', '2');
  expect(second).toMatchObject({ status: 0, ran: 'x1 y2' });
  expect(second.output).toMatch(/^ok +z +4 passed, 0 failed in an earlier run.*\n\n12 passed, 0 failed\n$/m);
});

test('a run whose only part lacks a privilege is skipped, and does not fail its job of the workflow', () => {
  const { run } = project();
  const output = expect.stringMatching(/z: SKIPPED: needs root\n.*\n0 passed, 0 failed\n$/s);
  expect(run({ z1: 'skips' }, 'z')).toMatchObject({ status: 0, output });
});

test('a killed run keeps its passes, and a pass during a rebuild does not count', () => {
  const { run } = project();
  expect(run({ x2: 'killed' }, 'official-x').status).toBe(1);
  expect(run({ x2: 'rebuilt' }, 'official-x')).toMatchObject({ status: 1, ran: 'x2' });
  expect(run({}, 'official-x')).toMatchObject({ status: 0, ran: 'x1 x2' });
});

test("a pass depends on the runner's imports and on its own lines of the baseline, not on other files", () => {
  const { append, run } = project();
  run({}, 'official-x');
  for (const path of ['docs/API.md', 'bench/bench.mjs', 'dist/lab/index.html']) append(path);
  append('passing.txt', '2 :: b\n');
  expect(run({}, 'official-x').ran).toBe('x2');
  append('test/conformance/stalls.mjs');
  expect(run({}, 'official-x').ran).toBe('x1 x2');
});

test('a suite fails if it would leave out a unit of its baseline', () => {
  const { append, run } = project();
  append('passing.txt', '3 :: a\n');
  expect(run({}, 'official-x')).toMatchObject({ status: 1, output: expect.stringContaining('would not run: 3') });
});

test('a part runs again after any change, after a later failure, and always in CI', () => {
  const { append, remove, run } = project();
  run({ z1: 'edited' }, 'z');
  remove('new.txt');
  expect([run({}, 'z').ran, run({}, 'z').ran, run({}, '--ci').ran]).toEqual(['z1 z2', '', 'z1 z2']);
  expect(run({ z1: 'fails' }, 'z', '--again').status).toBe(1);
  expect(run({}, 'z').ran).toBe('z1 z2');
  append('README.md');
  expect(run({}, 'z').ran).toBe('z1 z2');
});
