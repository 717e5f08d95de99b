import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { CLI_PATH, ENVIRONMENT, RunningProcess } from '../cli/cli-runner.js';

const cwd = mkdtempSync(join(tmpdir(), 'sextet-like-'));
afterAll(() => rmSync(cwd, { recursive: true, force: true, maxRetries: 5 }));

async function sextet(line, variables = {}, ...args) {
  const env = { ...ENVIRONMENT, ...variables };
  const running = new RunningProcess(process.execPath, [CLI_PATH, ...line.split(' '), ...args], { env, cwd });
  return `${await running.ended} ${running.out}${running.err}`;
}

test('up --like replaces the modules of an earlier image, but not on running nodes', async () => {
  onTestFinished(async () => void (await sextet('down')));
  const up = (like) => sextet(`up --standalone --detach --port 0 --like ${like}`);
  const modules = () => sextet('cli --dir sextet-data module list');
  await up('redis:8');
  expect(await modules()).toContain('ReJSON');
  expect(await up('redis:7')).toMatch(/^1 .*Cannot apply --like:/s);
  await sextet('down');
  expect(await up('redis:7')).toMatch(/^0 .*No profile matches redis:7/s);
  expect(await modules()).toMatch(/^0 (?!.*ReJSON).*vectorset/s);
  const release = () => sextet('cli --dir sextet-data config get warn-newer-than');
  expect(await release()).toContain('7.4');
  await sextet('down');
  await up('redis:8');
  expect(await release()).toContain('none');
});

test('exec reads SEXTET_LIKE', async () => {
  const command = [process.execPath, '-p', 'process.env.KV_REST_API_URL'];
  expect(await sextet('exec --', { SEXTET_LIKE: 'upstash' }, ...command)).toMatch(/^0 http:..127.0.0.1:\d+\n$/);
});

test('exec runs and reports a command that the image lacks', async () => {
  const command = [process.execPath, CLI_PATH, 'cli', 'DELEX', 'k'];
  expect(await sextet('exec --like redis:7-alpine --', {}, ...command)).toMatch(/^0 0\n.*DELEX needs Redis 8.4/s);
});
