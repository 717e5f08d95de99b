/** The runners of the official suites recognize the crash reports that the server really writes. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { describeProblems, findProblems } from '../conformance/official/baseline.mjs';
import { crashReportsIn, findCrashReports } from '../conformance/official/crash-reports.mjs';
import { callOnce } from '../support/client.mjs';
import { startServer } from '../support/launcher.mjs';
import { until } from '../support/until.mjs';

async function logAfter(subcommand: string): Promise<string> {
  const server = await startServer({ config: { 'enable-debug-command': 'yes', loglevel: 'notice' } });
  await callOnce(server.port, 'DEBUG', subcommand).catch(() => {});
  await server.stop();
  await until(() => server.process.stdout?.readableEnded);
  return server.log();
}

let [clean, panic, segfault] = ['', '', ''];
beforeAll(async () => {
  [clean, panic, segfault] = await Promise.all([logAfter('HELP'), logAfter('PANIC'), logAfter('SEGFAULT')]);
});

test.each(['stdout', 'stdout.1700000000.42', 'log.txt'])('a report in %s fails a unit whose tests pass', (name) => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-crash-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  mkdirSync(join(dir, 'server'));
  const linesFor = (log: string): string[] => {
    writeFileSync(join(dir, 'server', name), log);
    const result = { unit: 'u', passed: ['a'], failed: [], crashReports: findCrashReports('u', dir) };
    const excuses = { reasons: [{ unit: 'u', name: '/.', reason: 'why' }], onlyReference: true };
    return describeProblems({ ...result, problems: findProblems(result, { baseline: new Map(), ...excuses }) });
  };
  expect(linesFor(clean)).toEqual([]);
  expect(linesFor(panic + clean)).toEqual([
    expect.stringMatching(/^failed +u :: crash report in server.*DEBUG PANIC/s),
  ]);
});

test('a full JavaScript heap counts as a crash, and an error in the configuration does not', () => {
  const text = 'FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory';
  expect(crashReportsIn('u', 'stderr', `\n${text}\n`)).toEqual([{ log: 'stderr', text }]);
  expect(crashReportsIn('u', 'stderr', '*** FATAL CONFIG FILE ERROR ***\n')).toEqual([]);
});

test('a unit that crashes a server on purpose is excused only for that crash', () => {
  expect(crashReportsIn('unit/other', 'stdout', segfault)).toHaveLength(1);
  expect(crashReportsIn('integration/logging', 'stdout', segfault + panic + segfault)).toEqual([
    { log: 'stdout', text: expect.stringContaining('DEBUG PANIC') },
  ]);
});
