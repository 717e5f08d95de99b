/** The startup log of each profile. The expected texts and fields are those of the real servers. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { logStartup, readyLines, warnIfOpen } from '../../src/server/banner.js';
import { openLog } from '../../src/server/start/steps.js';
import { TestNode } from '../support/test-node.js';

function startupLog(...conf: string[]) {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'log');
  const { config } = new TestNode(`logfile ${JSON.stringify(path)}`, ...conf).node;
  const log = openLog(config, () => 'M');
  logStartup(config, 1, log);
  warnIfOpen(config, false, log);
  return { text: readFileSync(path, 'utf8'), ready: readyLines(config) };
}

test.each([
  ['redis-7.0', '# oO0OoO0OoO0Oo Redis is starting', 'Ready to accept connections', false],
  ['valkey-9', '* oO0OoO0OoO0Oo Valkey is starting', 'Ready to accept connections tcp', false],
  ['redis-8', '* oO0OoO0OoO0Oo Redis is starting', 'Ready to accept connections tcp', true],
])(
  '%s logs its product name, its listeners and any warning about a missing password',
  (profile, first, last, warns) => {
    const { text, ready } = startupLog(`compat ${profile}`);
    expect(text).toContain(first);
    expect(ready).toEqual([last]);
    expect(text.includes('# WARNING: Redis does not require authentication')).toBe(warns);
  },
);

test("log-format json has Valkey's fields under valkey-9", () => {
  const line = JSON.parse(startupLog('compat valkey-9', 'log-format json').text.split('\n')[0]);
  expect(Object.keys(line)).toEqual(['pid', 'role', 'timestamp', 'level', 'message']);
  expect(line.role).toBe('primary');
});
