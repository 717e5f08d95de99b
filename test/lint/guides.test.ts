/** Checks the shape of the guides and the size of the manual. The part `guides` runs the examples. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { listPages } from '../../scripts/manual.mjs';
import { freeRange } from '../release/guides/ports.mjs';
import { exitCodeOf, firstMissingLine, matchesOutput, stepsOf } from '../release/guides/transcript.mjs';

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

const GUIDE_FOLDERS = /^docs\/(cluster|learn|testing|operate|data-types)\//;
/** These are for looking things up, although they are beside the guides that they belong to. */
const REFERENCES = ['docs/learn/ANSWERS.md', 'docs/learn/PROJECT-FORMATS.md'];
const GUIDES = listPages().filter((path) => GUIDE_FOLDERS.test(path) && !REFERENCES.includes(path));
/** Their examples need installations, so the parts `examples` and `pytest-plugin` run them. */
const RUN_ELSEWHERE = ['docs/testing/RECIPES.md', 'docs/testing/PYTEST.md'];

describe.each(GUIDES)('%s', (path) => {
  const sections = read(path).split(/^## /m);

  test.skipIf(RUN_ELSEWHERE.includes(path))('opens with a task and its output', () => {
    const steps = stepsOf(sections.slice(0, 2).join(''));
    expect(steps.some(({ output }) => output?.some((line) => /\w/.test(line)))).toBe(true);
  });

  test('ends with its limits', () => expect(sections.at(-1)).toMatch(/^Limits\b/));
});

test('a page has files, commands, input and output', () => {
  const page = [
    'Save this as `a.mjs`:\n\n```js\nrun();\n```',
    'See `b.mjs`:\n\n```js\nother();\n```',
    '```console\n$ sextet cli \\\n-c\n> PING\nPONG\n$ npm test # exits with 1\n> test\n```',
  ].join('\n\n');
  const steps = stepsOf(page);
  expect(steps).toEqual([
    { file: 'a.mjs', text: 'run();\n' },
    { command: 'sextet cli -c', input: ['PING'], output: ['PONG'] },
    { command: 'npm test # exits with 1', input: [], output: ['> test'] },
  ]);
  expect(steps.slice(1).map(({ command }) => exitCodeOf(command))).toEqual([0, 1]);
});

test('a block that starts with input continues the last command', () => {
  const [first, second] = ['$ sextet exec -- sh\n> echo a\na', '> echo b\nb'].map(
    (text) => `\`\`\`console\n${text}\n\`\`\``,
  );
  expect(stepsOf(`${first}\n\nText.\n\n${second}`)).toEqual([
    { command: 'sextet exec -- sh', input: ['echo a', 'echo b'], output: ['a', 'b'] },
  ]);
  expect(() => stepsOf(second)).toThrow('no command to continue');
});

test.each([
  ['127.0.0.1:7000@17000', 13_800],
  ['(integer) 13899', 13_900],
  ['[0,23800,60000]', 13_900],
])('a page that prints %s gets the ports from %i', async (output, first) => {
  expect(await freeRange(output, async () => true)).toBe(first);
});

test('a mismatch names the first line that is missing', () =>
  expect(firstMissingLine(['a', '...', 'c', 'd'], 'a\nb\nd')).toBe('c'));

test.each([
  [['a', 'b'], 'a \n\nb\n', true],
  [['a'], 'a\nb\n', false],
  [['a.c (1)'], 'abc (1)', false],
  [['a ... c'], 'a b c', true],
  [['a ... c'], 'a b\nb c', false],
  [['...', 'c', '...'], 'a\nb\nc', true],
  [[], 'a', false],
])('the output %j matches %j: %s', (expected, text, isMatch) => expect(matchesOutput(expected, text)).toBe(isMatch));
