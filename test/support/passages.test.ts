import { expect, test } from 'vitest';
import { PassageIndex } from '../release/words/passages.mjs';
import { textOf } from '../release/words/texts.mjs';

const SENTENCE = 'The kettle boiled %lld times before anybody came to pour the tea.';
const index = new PassageIndex(40);
index.add('kitchen', SENTENCE);
const found = (path: string, content: string) => [...index.find(textOf(path, content))].map(({ text }) => text);

test.each([
  ['a template', 'a.ts', `log(\`The kettle boiled \${count('x')} times before anybody came to pour the tea\`)`],
  ['a concatenation', 'a.cjs', "log('The kettle boiled ' + n + ' times before ' +\n'anybody came to pour the tea')"],
  ['an array of lines', 'a.ts', "['The kettle boiled 3 times before', '  anybody came to pour the tea']"],
  ['a wrapped paragraph', 'a.md', 'Then the `kettle` boiled 3 times before\nanybody came to pour the tea!'],
  ['escaped line ends', 'a.json', '"The kettle boiled 3 times before\\r\\nanybody came to pour the tea"'],
])('a shared passage is found in %s', (_, path, content) => {
  expect(found(path, content)).toEqual([SENTENCE]);
});

test('part of a string counts from 40 characters', () => {
  expect(found('a.md', 'Many times before anybody came to pour the tea')).toHaveLength(1);
  expect(found('a.md', 'Long before anybody came to pour the tea')).toEqual([]);
});
