import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { gradeInWorker } from '../../../src/learn/homework/worker.js';
import { SOLUTIONS } from '../../../src/learn/exercises/solutions.js';
import { delayFormation } from '../../learn/exercises/answers.js';
import { SYNTAX_ERRORS } from '../../learn/exercises/syntax-errors.js';
import { CLI_PATH, ENVIRONMENT, ROOT } from '../cli/cli-runner.js';

const cwd = mkdtempSync(join(tmpdir(), 'sextet-exercise-'));
afterAll(() => rmSync(cwd, { recursive: true }));

const sextet = (...args) =>
  spawnSync(process.execPath, [CLI_PATH, ...args], { cwd, env: ENVIRONMENT, encoding: 'utf8' });

function grade(contents, name = 'slot') {
  writeFileSync(join(cwd, 'answer.js'), contents);
  const { status, stdout, stderr } = sextet('exercise', 'grade', name, 'answer.js', '--json');
  return { status, stderr, ...JSON.parse(stdout) };
}

test('list names the exercises, and an unknown name is a usage error', () => {
  expect(sextet('exercise', 'list').stdout.trim().split('\n')).toHaveLength(9);
  expect(sextet('exercise', 'start', 'voting')).toMatchObject({ status: 2, stderr: expect.stringContaining('vote,') });
});

test('the starting file fails with a link that replays, and is never overwritten', () => {
  expect(sextet('exercise', 'start', 'slot').status).toBe(0);
  const verdict = grade(readFileSync(join(cwd, 'slot.js')));
  expect(verdict).toMatchObject({ status: 1, outcome: 'failed' });
  expect(sextet('sim', verdict.link).stdout).toContain(`checksum ${verdict.checksum}`);
  writeFileSync(join(cwd, 'slot.js'), 'my work');
  expect(sextet('exercise', 'start', 'slot').status).toBe(1);
  expect(readFileSync(join(cwd, 'slot.js'), 'utf8')).toBe('my work');
});

test('a right answer passes as PowerShell saves it, and its output stays out of the JSON', () => {
  const source = `\ufeffconsole.log('Émile\\x1b[2J'); Promise.reject(1);\n${SOLUTIONS.slot.source}`;
  const verdict = grade(Buffer.from(source.replaceAll('\n', '\r\n'), 'utf16le'));
  expect(verdict).toMatchObject({ status: 0, outcome: 'passed', stderr: expect.stringContaining('Émile\\x1b[2J') });
});

test.each(['rank', 'redirect'])('the reference passes %s, whose situations name nodes by ID', (name) => {
  expect(grade(SOLUTIONS[name].source, name)).toMatchObject({ status: 0, outcome: 'passed' });
});

test.each([
  ['exits with 0', 'process.exit(0)', 'crash'],
  ['ends the whole process, as a full heap can', "process.kill(process.pid, 'SIGKILL')", 'crash'],
  ['is rich text', '{\\rtf1 function}', 'file'],
  ['is too large', ' '.repeat(100_001), 'file'],
])('an answer that %s does not pass', (_, source, kind) => {
  expect(grade(source)).toMatchObject({ status: 1, outcome: 'error', kind });
});

test('several files each get the verdict that they get alone, and all must pass', () => {
  const { status, stderr, ...alone } = grade(SOLUTIONS.slot.source);
  writeFileSync(join(cwd, 'exits.js'), 'process.exit(0)');
  const json = sextet('exercise', 'grade', 'slot', 'exits.js', 'missing.js', 'answer.js', '--json');
  expect(JSON.parse(json.stdout)).toMatchObject([{ file: 'exits.js', kind: 'crash' }, { kind: 'file' }, alone]);
  expect(json.status).toBe(1);
  expect(sextet('exercise', 'grade', 'slot', 'answer.js', 'a\nb.js')).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/answer\.js +passed\n +a\\nb\.js +error .*\n\n1 of 2 files passed/),
  });
  expect(sextet('exercise', 'grade', 'slot', 'answer.js', 'answer.js').status).toBe(0);
});

test('an endless loop is ended, even if it prints', async () => {
  const output = [];
  const task = { name: 'slot', source: "for (;;) console.log('x'.repeat(15_000));", root: ROOT };
  const listener = { onProgress() {}, onOutput: (text) => output.push(text) };
  expect(await gradeInWorker(task, listener, { cpuMs: 500, wallMs: 60_000 })).toMatchObject({ kind: 'timeout' });
  expect(output).toEqual([expect.any(String), expect.stringContaining('further output is omitted')]);
});

test.each([
  ['is not counted against the answer', 3000, { cpuMs: 500, wallMs: 120_000 }, { outcome: 'passed' }],
  ['has its own deadline', 600_000, { cpuMs: 500, wallMs: 2000 }, { message: expect.stringContaining('outside your') }],
])('time in the simulation %s', async (_, ms, limits, verdict) => {
  const task = { name: 'slot', source: delayFormation(ms) + SOLUTIONS.slot.source, root: ROOT };
  expect(await gradeInWorker(task, { onProgress() {}, onOutput() {} }, limits)).toMatchObject(verdict);
});

test.each(SYNTAX_ERRORS)('the syntax error in %j gets its line', (source, message) => {
  expect(grade(source)).toMatchObject({ status: 1, kind: 'syntax', message: expect.stringContaining(message) });
});

test("list prints a lesson's number and title, and its name in JSON", () => {
  expect(sextet('exercise', 'list').stdout).toMatch(/failure .* 4\. PFAIL and FAIL/);
  expect(JSON.parse(sextet('exercise', 'list', '--json').stdout)[1].lesson).toBe('suspicion');
});

test('sextet lab names the exercises or lessons when a link has an unknown one', () => {
  expect(sextet('lab', 'lesson=voting')).toMatchObject({ status: 2, stderr: expect.stringContaining('election,') });
  expect(sextet('lab', 'exercise=voting')).toMatchObject({ status: 2, stderr: expect.stringContaining('vote,') });
});
