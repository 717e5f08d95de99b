/** `npm run test:long`, with the real queue and a runner whose units only record that they ran. */
import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { deservesSecondRun } from '../conformance/official/unit-queue.mjs';
import { PROJECT } from './programs.mjs';

const QUEUE = ['unit-queue.mjs', 'baseline.mjs', 'crash-reports.mjs', 'durations.json'];
const RUNNER = `
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { readList } from './test/conformance/official/baseline.mjs';
import { queueOptions, runUnits, summarize } from './test/conformance/official/unit-queue.mjs';
import { skipRun } from './test/support/checks.mjs';
const { values: options } = parseArgs({ options: { ...queueOptions(1), mode: { type: 'string' } } });
let running = 0;
const run = async (unit) => {
  const name = options.mode + unit;
  const isFirstRun = !readFileSync('ran.txt', 'utf8').includes(name);
  // A plus sign marks a unit that starts beside another.
  appendFileSync('ran.txt', name + (running > 0 ? '+ ' : ' '));
  const event = process.env[name];
  if (event === 'throws') throw new Error('no server');
  if (event === 'skips') skipRun('needs root');
  running++;
  while (isFirstRun && options.jobs === '2' && !readFileSync('ran.txt', 'utf8').includes('+')) await setImmediate();
  running--;
  const passes = event === undefined || event === 'logs a crash' || (event === 'fails once' && !isFirstRun);
  const why = { 'loses its server': 'I/O error reading reply',
    'finds different data': 'Master and slave data digest are different' }[event];
  const failed = why ? [{ name: 'b', why: 'a wrong reply' }, { name: 'a', why }] : [];
  if (event === 'is terminated') await new Promise((resolve) => process.once('SIGTERM', resolve).emit('SIGTERM'));
  writeFileSync('tmp/server/log.txt', 'the log of ' + name);
  return { unit, passed: passes ? ['a', 'b'] : [], failed, logs: { dir: 'tmp', output: 'the output of ' + name },
    crashReports: event === 'logs a crash' ? [{ log: 'stdout', text: 'TypeError' }] : [],
    hasCrashed: event === 'crashes', timedOut: event === 'hangs', seconds: 0 };
};
const lists = { baseline: readList('passing.txt') };
summarize(await runUnits({ suite: '', units: ['1', '2'], options, lists, prepare: () => run }));`;

function project() {
  const cwd = mkdtempSync(join(tmpdir(), 'sextet-suites-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const path of [
    'scripts',
    'test/support',
    'test/areas.mjs',
    ...QUEUE.map((name) => `test/conformance/official/${name}`),
  ])
    cpSync(join(PROJECT, path), join(cwd, path), { recursive: true });
  const append = (path: string, text: string) => {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    appendFileSync(join(cwd, path), text);
  };
  const command = (mode) => [`run.mjs --mode ${mode}`];
  const parts = [
    { name: 'official-x', workersOption: '--jobs', ci: [], release: command('x'), long: [] },
    { name: 'profile-official-y', workersOption: '--jobs', ci: [], release: [], long: command('y') },
    { name: 'z', ci: command('z'), release: [], long: command('z') },
    { name: 'sized', ci: command('small'), release: command('medium'), long: command('large') },
  ];
  append('test/parts.mjs', `export const PARTS = ${JSON.stringify(parts)};`);
  append('run.mjs', RUNNER);
  for (const name of ['dump.rdb', 'nodes.conf']) append(`tmp/server/${name}`, 'data');
  append('passing.txt', '1 :: a\n2 :: a\n');
  const run = (events = {}, ...args: string[]) => {
    writeFileSync(join(cwd, 'ran.txt'), '');
    const options = { cwd, env: { ...process.env, ...events } };
    const { status, stdout } = spawnSync(process.execPath, ['scripts/run-parts.mjs', ...args], options);
    return { status, output: `${stdout}`, ran: readFileSync(join(cwd, 'ran.txt'), 'utf8').trim() };
  };
  return { cwd, append, run };
}

test('the run continues after a failure, and lists all failures', () => {
  const { status, ran, output } = project().run({ x1: 'throws', y2: 'fails' }, '--except', 'sized', '--jobs', '1');
  expect({ status, ran }).toEqual({ status: 1, ran: 'z1 z2 x1 x2 x1 y1 y2 y2' });
  expect(output).toMatch(/\nofficial-x: .*1 :: Error: no server\n.*\nprofile-official-y: .*2 :: a\n/s);
});

test('a unit that fails runs once more, alone, and the summary names it although it has passed', () => {
  const { status, ran, output } = project().run({ x1: 'fails once' }, 'official-x', '--jobs', '2');
  expect({ status, ran }).toEqual({ status: 0, ran: 'x1 x2+ x1' });
  expect(output).toMatch(/\nofficial-x: SECOND RUN: passed after 1 :: a\n+4 passed, 0 failed\n$/);
});

test('a unit that always fails fails the run', () => {
  const { status, output } = project().run({ x1: 'fails' }, 'official-x', '--jobs', '1');
  expect(status).toBe(1);
  expect(output).toMatch(/\nofficial-x: SECOND RUN: failed again after 1 :: a\n.*\n2 passed, 1 failed\n$/s);
});

test('the logs of each failed run are kept, and the summary says where', () => {
  const { cwd, run } = project();
  const { output } = run({ x1: 'fails' }, 'official-x', '--jobs', '1');
  const kept = readdirSync(join(cwd, 'build/parts/failed-units')).map((name) => `build/parts/failed-units/${name}`);
  expect(kept).toHaveLength(2);
  for (const dir of kept) {
    expect(output).toContain(`logs: ${dir}\n`);
    expect(readdirSync(join(cwd, dir, 'server'))).toEqual(['log.txt', 'nodes.conf']);
    const texts = ['server/log.txt', 'output.txt'].map((path) => readFileSync(join(cwd, dir, path), 'utf8'));
    expect(texts).toEqual(['the log of x1', 'the output of x1']);
  }
});

test.each(['crashes', 'logs a crash', 'hangs', 'loses its server', 'finds different data', 'is terminated'])(
  'a unit that %s gets no second run',
  (event) => {
    expect(project().run({ x1: event }, 'official-x', '--jobs', '1')).toMatchObject({ status: 1, ran: 'x1 x2' });
  },
);

const [DIGEST, OTHER_DIGEST] = ['1a', '2b'].map((byte) => byte.repeat(20));

test.each([
  [`Expected '${DIGEST}' to be equal to '${OTHER_DIGEST}'`, false],
  [`Expected ${DIGEST} eq ${OTHER_DIGEST} (context: type eval line 9 cmd {assert {$d1 eq $d2}})`, false],
  ['Master - Replica inconsistency, Run diff -u against /tmp/repldump*.txt for more info', false],
  ['The three instances have different data sets', false],
  ['cluster config did not reach a consistent state', true],
  [`Node ${DIGEST} was not marked as failing`, true],
])('the failure "%s" gets a second run: %s', (why, expected) => {
  expect(deservesSecondRun({ problems: [{ key: '1 :: a' }], failed: [{ name: 'a', why }] })).toBe(expected);
});

test('each tier runs its own commands, also if they have just passed', () => {
  const { run } = project();
  expect(run({}, 'sized').ran).toBe('small1 small2 medium1 medium2 large1 large2');
  expect(run({}, 'sized', '--ci').ran).toBe('small1 small2');
  expect(run({}, '--ci', '--release')).toMatchObject({ status: 2, ran: '' });
});

test('a release runs its official suites last, and says how to repeat a part that has failed', () => {
  const output = expect.stringContaining('npm run test:long -- --release NAME');
  const result = project().run({ medium1: 'fails' }, '--release', '--jobs', '1');
  expect(result).toEqual({ status: 1, output, ran: 'medium1 medium2 medium1 x1 x2' });
});

test('a run whose only part lacks a privilege is skipped, and does not fail its job of the workflow', () => {
  const { run } = project();
  const output = expect.stringMatching(/z: SKIPPED: needs root\n.*\n0 passed, 0 failed\n$/s);
  expect(run({ z1: 'skips' }, 'z')).toMatchObject({ status: 0, output });
});

test('a suite fails if it would leave out a unit of its baseline', () => {
  const { append, run } = project();
  append('passing.txt', '3 :: a\n');
  expect(run({}, 'official-x')).toMatchObject({ status: 1, output: expect.stringContaining('would not run: 3') });
});
