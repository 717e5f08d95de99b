/** Tests that the readers of the output of `sextet env` get exactly the value. */
import { execFileSync } from 'node:child_process';
import { parseEnv } from 'node:util';
import { expect, test } from 'vitest';
import { FORMATS } from '../../src/cli/env/formats.js';

const VALUES = ['plain', 'a b#c', '$HOME `id`', "it's", 'say "hi"', `a'b"c`, `a' "b`, 'a\\nb\\\\', 'Émile', 'a\nb'];

test.each(VALUES)('a .env file and a shell give back %j', (value) => {
  expect(parseEnv(`${FORMATS.dotenv('A', value)}\nB=1\n`)).toEqual({ A: value, B: '1' });
  if (process.platform === 'win32') return;
  expect(execFileSync('sh', ['-c', `${FORMATS.shell('A', value)}; printenv A`], { encoding: 'utf8' })).toBe(
    `${value}\n`,
  );
});

test('a value that no quotes of a .env file can hold is refused', () => {
  expect(() => FORMATS.dotenv('A', '\' " `')).toThrow('cannot hold the quotes in A');
});

test('$GITHUB_ENV gets no quotes, and a delimiter for several lines', () => {
  expect(FORMATS.github('A', `it's "a" $b`)).toBe(`A=it's "a" $b`);
  expect(FORMATS.github('A', 'a\nB=c')).toMatch(/^A<<(\S+)\na\nB=c\n\1$/);
});
