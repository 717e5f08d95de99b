/** Runs `bin/sextet.js` to check each exit code and which stream gets the output. */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { CLI_PATH, ENVIRONMENT } from './cli-runner.js';

// biome-ignore format: a table
test.each([
  ['--help',                     0, /^Usage: sextet <command> /],
  ['up --help',                  0, /^Usage: sextet up /],
  ['--version',                  0, /^sextet \d+\.\d+\.\d+\S*\n$/],
  ['status --dir missing',       1, /^sextet: No cluster found in missing\. .*\n$/],
  ['check-rdb missing.rdb',      1, /^sextet: Cannot open file missing\.rdb: .*\n$/],
  ['proxy -c missing.conf',      1, /^sextet: Cannot read missing\.conf: .*\n$/],
  ['start',                      2, /^sextet: unknown command 'start'\n.*up\?\)\nRun ".*sextet(\.js'?)? --help" for usage\.\n$/],
  ['up --port',                  2, /^sextet: option .* missing\nRun ".* up --help" for usage\.\n$/],
  ['rdb',                        2, /^sextet: missing file argument\nRun ".* rdb --help" for usage\.\n$/],
  ['rdb a redis://joe:secret@b', 2, /^sextet: expected one file, got the extra argument "redis:\/\/…@b"\n/],
])('sextet %s exits with %i', (line, code, output) => {
  const options = { cwd: import.meta.dirname, env: ENVIRONMENT, encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, [CLI_PATH, ...line.split(' ')], options);
  expect(status).toBe(code);
  expect(code === 0 ? stdout : stderr).toMatch(output);
  expect(code === 0 ? stderr : stdout).toBe('');
});
