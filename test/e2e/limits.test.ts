/** Nothing that a client sends ends the server: a short search with little memory (test/conformance/limits). */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const SEARCH = join(import.meta.dirname, '..', 'conformance', 'limits', 'run.mjs');

test('a server with little memory outlives what it is asked', () => {
  const { stdout } = spawnSync(process.execPath, [SEARCH, '--rounds', '1', '--requests', '400'], { encoding: 'utf8' });
  expect(stdout).toMatch(/1 passed, 0 failed\n$/);
});
