import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { CLI_PATH, ENVIRONMENT, RunningProcess } from './cli-runner.js';

const CLIENT = `
  const [, commands, code] = process.argv;
  require('node:net').connect(process.env.REDIS_PORT, process.env.REDIS_HOST).end(commands).resume();
  process.exitCode = Number(code);`;

async function exec(options: string[], commands: string, exitCode = 0) {
  const args = [CLI_PATH, 'exec', ...options, '--', process.execPath, '-e', CLIENT, commands, String(exitCode)];
  const running = new RunningProcess(process.execPath, args, { env: ENVIRONMENT });
  return { code: await running.ended, err: running.err };
}

test('--check-cluster prints its errors, writes them as JSON and exits with 1', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-check-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const file = join(dir, 'report.json');
  const { code, err } = await exec(['--check-cluster', '--check-json', file], 'MGET a b\nKEYS *\n');
  expect([code, err]).toEqual([1, expect.stringContaining('\n  Example: "a" (slot 15495), "b" (slot 3300)\n')]);
  expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({
    commands: 2,
    errors: [{ id: 'cross-slot MGET a b', count: 1 }],
    notes: [{ id: 'one-node KEYS' }],
  });
});

test('--check-update keeps the lines of the file, and the next run fails only for a new finding', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-check-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const file = join(dir, 'known.txt');
  const options = ['--check-cluster', '--check-accept-file', file];
  writeFileSync(file, '\ufeff# known\r\none-node', 'utf16le');
  expect((await exec([...options, '--check-update'], 'MGET 1 2\nKEYS *\n')).code).toBe(1);
  expect(readFileSync(file, 'utf8')).toBe('# known\r\none-node\r\nexactly cross-slot MGET *\r\n');
  expect((await exec(options, 'MGET 3 4\n')).code).toBe(0);
  expect((await exec(options, 'MGET a b\n')).code).toBe(1);
});

test.each([
  ['--check-cluster --check-accept-file missing.txt', '', 0, 2, 'missing.txt: the file does not exist'],
  ['--check-cluster --check-update', '', 0, 2, 'needs --check-accept-file'],
  ['--check-cluster --check-accept cross-slot', 'MGET a b\nKEYS *\n', 0, 0, '1 note in 2 commands (1 accepted)'],
  ['--check-cluster', 'SELECT 1\n', 7, 7, 'error: database SELECT'],
  ['--check-cluster', '', 0, 1, 'Nothing was checked'],
  ['--check-cluster --sentinel', '', 0, 2, 'cannot be combined with --sentinel'],
  ['--check-accept cross-slot', '', 0, 2, 'needs --check-cluster'],
])('exec %s with %j turns the exit code %d into %d', async (options, commands, own, code, text) => {
  expect(await exec(options.split(' '), commands, own)).toEqual({ code, err: expect.stringContaining(text) });
});

test('a rule with a misspelled command is a usage error', async () => {
  const result = await exec(['--check-cluster', '--check-accept', 'cross-slot MGTE'], '');
  expect(result).toEqual({ code: 2, err: expect.stringContaining('Did you mean MGET?') });
});
