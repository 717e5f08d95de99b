/** A test uses an installed program only in the version that it knows. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const SCRIPT = `import { needProgram } from ${JSON.stringify(new URL('programs.mjs', import.meta.url))};
  needProgram({ task: { name: 'title' }, skip: () => process.exit(3) }, 'redis-server');`;

test.skipIf(process.platform === 'win32').for([
  ['7.0.15', 'a checkout', 0, /^$/],
  ['8.12.0', 'a checkout', 3, /^SKIPPED: "title" needs redis-server 7.0.15, but found 8.12.0\n$/],
  ['none', 'a checkout', 3, /^SKIPPED: .* but found none/],
  ['8.12.0', 'the gate', 1, /Error: The gate needs redis-server 7.0.15, but found 8.12.0/],
] as const)('redis-server %s in %s', ([version, where, code, message]) => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-programs-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  if (version !== 'none')
    writeFileSync(join(dir, 'redis-server'), `#!/bin/sh\necho Redis server v=${version} malloc=jemalloc-5.3.0`, {
      mode: 0o755,
    });
  const env = { PATH: dir, SEXTET_GATE: where === 'the gate' ? '1' : '' };
  const run = spawnSync(process.execPath, ['--input-type=module', '-e', SCRIPT], { env, encoding: 'utf8' });
  expect([run.status, run.stderr]).toEqual([code, expect.stringMatching(message)]);
});

test('the gate sets the variable that forbids a skip', () => {
  expect(readFileSync(new URL('../../scripts/run-parts.mjs', import.meta.url), 'utf8')).toContain("SEXTET_GATE = '1'");
});
