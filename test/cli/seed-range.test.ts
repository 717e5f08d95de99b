/** The worker threads of `sextet sim --seeds`, in a package whose bundle has scripted results. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runSeedRange } from '../../src/cli/sim/range.js';
import { Terminal } from '../../src/terminal/terminal.js';
import { FakeStream } from '../terminal/fake-stream.js';

/** Runs the seeds 1 to 4. `script` runs before each result, and the odd seeds fail. */
async function runRange(jobs: number, script: string, onFailure = () => {}) {
  const root = mkdtempSync(join(tmpdir(), 'sextet-seeds-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'bin'));
  const loader = `
    const [{ parentPort }, fs] = [require('node:worker_threads'), require('node:fs')];
    exports.loadBundle = () => ({ serveSeeds: () => parentPort.on('message', async ({ seed }) => {
      ${script};
      const hasFailed = seed % 2 === 1;
      parentPort.postMessage({ hasFailed, text: 'seed ' + seed, virtualMs: 60000, counts: { faults: seed }, allowances: { 'kept-keys': seed } });
    }) });`;
  writeFileSync(join(root, 'bin', 'run-bundle.js'), loader);
  const [out, err] = [new FakeStream(false), new FakeStream(false)];
  const commandFor = (seed: number) => {
    onFailure();
    return `rerun ${seed}`;
  };
  const code = await runSeedRange(
    { setting: { kind: 'copy' }, from: 1, count: 4, jobs, commandFor },
    new Terminal(out, err, {}),
    root,
  );
  return { code, text: out.text, notes: err.text };
}

test('the output does not depend on the order in which seeds finish', async () => {
  const firstWaits = `const flag = __dirname + '/flag';
    if (seed === 4) fs.writeFileSync(flag, '');
    while (seed === 1 && !fs.existsSync(flag));`;
  const serial = await runRange(1, '');
  expect(await runRange(2, firstWaits)).toEqual(serial);
  expect(serial.text).toContain('allowed (kept-keys), in 4 seeds: 10 keys that');
  expect(serial.code).toBe(1);
  expect(serial.text).toMatch(/4 seeds, 4.0 minutes .* 10 faults, 2 seeds failed: 1 3\n2 passed, 2 failed\n$/);
});

test.each([
  ["throw new Error('broken')", 'Error: broken'],
  ['process.exit(7)', 'exit code 7'],
])('after %s, that seed fails and the others run', async (crash, reason) => {
  const { text } = await runRange(1, `if (seed === 2) ${crash}`);
  expect(text).toContain(`seed 2: the simulation crashed: ${reason}\nfull trace with all faults: rerun 2\n`);
  expect(text).toMatch(/failed: 1 2 3\n1 passed, 3 failed\n$/);
});

test('Ctrl-C ends a seed that hangs, and reports the finished ones', async () => {
  const interrupt = () => void setImmediate(() => process.listeners('SIGINT').at(-1)?.('SIGINT'));
  const { code, text, notes } = await runRange(1, 'while (seed === 2);', interrupt);
  expect(code).toBe(130);
  expect(notes).toBe('Interrupted. To continue, use --from 2 --seeds 3.\n');
  expect(text).toMatch(/\n0 passed, 1 failed\n$/);
});
