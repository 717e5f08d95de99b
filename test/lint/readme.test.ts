/** Each command line of README.md is there; `test/e2e/toolbox/readme.test.ts` runs those that are cheap. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseCommandLine } from '../../src/cli/command-line.js';
import { commandsOfReadme, waysOf } from './readme-commands.js';

const PACKAGE = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
const OF_NPM = ['ci', 'install'];

function problemOf(command: string): string | null {
  const [program = '', first = '', second = '', ...rest] = command.split(' ');
  if (program === 'npm') {
    const script = first === 'run' ? second : first;
    return OF_NPM.includes(first) || script in PACKAGE.scripts ? null : `no script ${script}`;
  }
  if (program === 'npx' && first === 'sextet') {
    parseCommandLine([second, ...rest], {}); // throws
    return null;
  }
  const isKnown = program === 'redis-cli' || (program === 'npx' && first in PACKAGE.bin);
  return isKnown ? null : `nobody knows ${program} ${first}`;
}

test.each(commandsOfReadme().flatMap(waysOf))('%s', (command) => expect(problemOf(command)).toBeNull());

test('there are some', () => expect(commandsOfReadme().length).toBeGreaterThan(15));
