import { expect, test } from 'vitest';
import { parseCommandLine } from '../../src/cli/command-line.js';
import { logListener } from '../../src/cli/exec/log.js';

test.each([
  ['--primaries 2 --sentinel', '--primaries needs --cluster'],
  ['--replicas 1', '--replicas needs --cluster'],
  ['--sentinel --port 26379', '--port needs a server or a cluster'],
  ['--sentinel --port 26380', 'sextet shims'],
])('exec %s is a usage error', async (flags, message) => {
  const { command, options } = parseCommandLine(['exec', ...flags.split(' '), 'true'], {});
  await expect(command.run(options)).rejects.toThrow(message);
});

test('exec stops showing warnings after 50, and says so once', () => {
  const lines = [];
  const log = logListener(null, { printError: (line) => lines.push(line) });
  for (let i = 1; i <= 60; i++) log({ level: 'warning', message: `problem ${i}`, port: 1, role: 'primary' });
  expect(lines.slice(49)).toEqual(['sextet: problem 50', expect.stringContaining('--config logfile=FILE')]);
});

test('exec refuses a log file that it cannot write', () => {
  expect(() => logListener(import.meta.dirname, { printError() {} })).toThrow('Cannot open file');
});
