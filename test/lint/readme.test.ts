/** Checks that every shell command in README.md is valid. `test/e2e/readme.test.ts` executes the cheap ones. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseCommandLine } from '../../src/cli/command-line.js';
import { readmeCommands } from './readme-commands.js';

const PACKAGE = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
const NPM_COMMANDS = ['ci', 'install', 'pack'];

test.each(readmeCommands())('%s is a valid command', (command) => {
  const [program, first = '', ...rest] = command.split(' ');
  if (program === 'npm') {
    expect([...NPM_COMMANDS, ...Object.keys(PACKAGE.scripts)]).toContain(first === 'run' ? rest[0] : first);
  } else if (program === 'npx') {
    expect(Object.keys(PACKAGE.bin)).toContain(first);
    if (first === 'sextet') expect(() => parseCommandLine(rest, {})).not.toThrow();
  } else {
    expect(program).toBe('redis-cli');
  }
});

test('the README installs the tarball of the current version', () => {
  expect(readmeCommands()).toContain(`npm install --save-dev ../sextet/sextet-${PACKAGE.version}.tgz`);
});
