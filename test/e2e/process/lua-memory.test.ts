/** Lua's memory goes back to the system after the server's one forced garbage collection. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, onTestFinished, test } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { PROJECT, startServer } from '../../support/launcher.mjs';
import { residentKiB } from '../../support/process-stats.mjs';

/** Needs 150 MB. The second loop makes V8 optimize the callers of Lua's API, and optimized code can retain memory. */
const BODY = `
  local t = {}
  for i = 1, 150 do t[i] = string.rep('x', 1e6) .. i end
  for i = 1, 20000 do redis.sha1hex(i) end
  return 1`;
const LIBRARY = `#!lua name=lib\nredis.register_function('big', function() ${BODY} end)`;
const SLACK_KIB = 75 * 1024;
const TIMEOUT_MS = 60_000;

const IN_PROCESS = `
const { setTimeout: delay } = require('node:timers/promises');
const [library, code, ...command] = process.argv.slice(1);
require(library).startServer().then(async (server) => {
  await server.command('FUNCTION', 'LOAD', code);
  const limit = process.memoryUsage.rss() + ${SLACK_KIB} * 1024;
  await server.command(...command);
  for (let i = 0; i < ${TIMEOUT_MS / 50} && process.memoryUsage.rss() > limit; i++) await delay(50);
  console.log(process.memoryUsage.rss() > limit ? 'held' : 'released');
  await server.close();
});`;

describe.each([
  ['EVAL', BODY, '0'],
  ['FCALL', 'big', '0'],
])('the memory that %s has needed', (...command) => {
  test.runIf(process.platform === 'linux')('leaves the resident set of sextet-server', async () => {
    const server = await startServer();
    onTestFinished(() => server.stop());
    await callOnce(server.port, 'FUNCTION', 'LOAD', LIBRARY);
    const limit = residentKiB(server.pid) + SLACK_KIB;
    expect(await callOnce(server.port, ...command)).toBe(1);
    expect(residentKiB(server.pid, 'VmHWM')).toBeGreaterThan(limit);
    await expect.poll(() => residentKiB(server.pid)).toBeLessThan(limit);
  });

  test('leaves the resident set of a process that has called startServer()', async () => {
    const args = ['-e', IN_PROCESS, join(PROJECT, 'lib/sextet.cjs'), LIBRARY, ...command];
    expect((await promisify(execFile)(process.execPath, args)).stdout).toBe('released\n');
  });
});
