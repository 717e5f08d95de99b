/** Follows docs/testing/FINDING-BUGS.md as a reader does, and compares the output with the page. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../cli/cli-runner.js';

const PAGE = readFileSync(join(ROOT, 'docs/testing/FINDING-BUGS.md'), 'utf8');
const BLOCKS = [...PAGE.matchAll(/^```\w+\n(.*?)^```/gms)].map(([, text]) => text);
const [shop, shopTranscript, shopFix, shopSuccess, sleeper, pairs, pairsReport] = BLOCKS;
const [program, transcript, replay, fix, success] = BLOCKS.slice(7);
const [, failure] = transcript.split(/^\.\.\.\n/m);

function run(input: string) {
  return spawnSync(process.execPath, ['--input-type=module'], { cwd: ROOT, input, encoding: 'utf8', timeout: 60_000 });
}

test('the shop sells its last item twice, until it is fixed', () => {
  const [, diagram] = shopTranscript.split(/^\.\.\.\n/m);
  expect(run(shop)).toMatchObject({ status: 1, stderr: expect.stringContaining(diagram) });
  const fixed = shop.replace(/^async function buy\(.*?^}\n/ms, shopFix);
  expect(run(fixed)).toMatchObject({ status: 0, stdout: shopSuccess, stderr: '' });
});

test('a sleep hides the broken lock, and others() exposes it', () => {
  const missed = shop.replace(/^async function sellsOnce\(.*?^}\n/ms, sleeper);
  expect(run(missed).status).toBe(0);
  expect(run(missed.replace(/await new Promise.*/, 'await others();')).stderr).toContain("{ only: 'race@3B' }");
});

test('explorePairs finds the race of the shop without an assertion', () => {
  const { stderr } = run(shop.replace('explore,', 'explorePairs,').replace(/^console\.log.*\n/m, pairs));
  for (const part of pairsReport.split('...\n')) expect(stderr).toContain(part);
});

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
