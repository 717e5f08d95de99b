/** Checks that every shell command in README.md is valid. `test/e2e/readme.test.ts` executes the cheap ones. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseCommandLine } from '../../src/cli/command-line.js';
import { readmeCommands } from './readme-commands.js';

const PACKAGE = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
const NPM_COMMANDS = ['ci', 'install', 'pack'];

const COMMANDS = new Set([...readmeCommands(), ...readmeCommands('docs/start/GETTING-STARTED.md')]);

test.each([...COMMANDS])('%s is a valid command', (command) => {
  const [program, first = '', ...rest] = command.split(' ');
  if (program === 'npm') {
    expect([...NPM_COMMANDS, ...Object.keys(PACKAGE.scripts)]).toContain(first === 'run' ? rest[0] : first);
  } else {
    expect(program).toBe('npx');
    expect(Object.keys(PACKAGE.bin)).toContain(first);
    if (first === 'sextet') expect(() => parseCommandLine(rest, {})).not.toThrow();
  }
});

test('the README and COMMANDS.md give the same total of commands', () => {
  const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
  const [, total] = /\(docs\/reference\/COMMANDS\.md\) has (\d+)/.exec(read('README.md'))!;
  expect(read('docs/reference/COMMANDS.md')).toContain(`${total} commands`);
});
