/**
 * V8 stores a field as a small integer until one object of its class gets a double, such as a whole number that was
 * read from a Float64Array. If that happens to an offset of the hot path, every later command of the process is slower.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readGolden } from '../support/golden-file.js';
import { SEXTET_SERVER, withServer } from '../support/launcher.mjs';

const GROUPS = ['geo', 'sort', 'sets', 'sorted-sets', 'hashes'];
const BLOCKING = /^b[lrz]/i;

test.skipIf(process.platform === 'win32')('no command turns an offset into a double', async () => {
  // V8 drops its trace when a pipe is full, and what its optimizers do depends on timing.
  const path = join(mkdtempSync(join(tmpdir(), 'sextet-trace-')), 'trace.txt');
  onTestFinished(() => rmSync(dirname(path), { recursive: true }));
  const node = [process.execPath, '--trace-generalization', '--jitless'];
  const command = ['sh', '-c', 'exec "$@" > "$0"', path, ...node, SEXTET_SERVER, '{conf}'];
  const config = { compat: 'redis-8' };
  await withServer({ command, config }, async (_, client) => {
    for (const { steps } of GROUPS.flatMap(readGolden)) {
      const commands = steps.filter(({ kind, text }) => kind === 'command' && !BLOCKING.test(text));
      for (const { args } of commands) await client.callRaw(...args);
      await client.call('FLUSHALL');
    }
  });
  const trace = readFileSync(path, 'latin1');
  expect(trace).toMatch(/\]score:s\S*->d/);
  expect(trace.match(/\](pos|off|len):s\S*->d.*/g)).toBeNull();
});
