/** Follows docs/FINDING-BUGS.md as a reader does, and compares the output with the page. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CLI_PATH, ROOT } from './cli/cli-runner.js';

const PAGE = readFileSync(join(ROOT, 'docs/FINDING-BUGS.md'), 'utf8');
const BLOCKS = [...PAGE.matchAll(/^```\w+\n(.*?)^```/gms)].map(([, text]) => text);
const [program, transcript, replay, fix, success, checkCommand, report] = BLOCKS;
const [, failure] = transcript.split(/^\.\.\.\n/m);

function run(input: string) {
  return spawnSync(process.execPath, ['--input-type=module'], { cwd: ROOT, input, encoding: 'utf8', timeout: 60_000 });
}

test('the program fails with the report on the page', () => {
  expect(run(program)).toMatchObject({ status: 1, stderr: expect.stringContaining(failure) });
});

test('the replay runs only the failing case', () => {
  const { stderr } = run(program.replace(/^const summary = .*\n/m, replay));
  expect(stderr).toContain(failure.replace(/\d+ cases/, '1 case'));
});

test('the fixed program passes and exits', () => {
  const fixed = program.replace(/^async function pay\(.*?^}\n/ms, fix);
  expect(run(fixed)).toMatchObject({ status: 0, stdout: success, stderr: '' });
});

function checkCluster(...flags: string[]) {
  const suite = `
    const options = { protocol: 2, enableReadyCheck: false, disableClientInfo: true }; // a handshake would be counted
    const redis = new (require('ioredis'))(process.env.REDIS_URL, options);
    redis.mget('user:1:name', 'user:1:cart');
    redis.mget('user:2:name', 'user:2:cart').then(() => redis.disconnect());`;
  const words = /^npx sextet (.*) -- npm test$/m.exec(checkCommand)![1].split(' ');
  const args = [CLI_PATH, ...words, ...flags, '--', process.execPath, '-e', suite];
  return spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8', timeout: 60_000 });
}

test('the cluster check prints the report on the page, whose last line accepts the finding', () => {
  expect(checkCluster()).toMatchObject({ status: 1, stderr: expect.stringContaining(report) });
  const [, flag, rule] = /(--check-accept) "(.*)"/.exec(report)!;
  expect(checkCluster(flag, rule)).toMatchObject({ status: 0 });
});
