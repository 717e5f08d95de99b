import { expect, test } from 'vitest';
import { seeded } from '../../golden/seeded.mjs';
import { playOnNode } from '../../support/play-on-node.js';
import { decode } from '../../support/resp.mjs';
import { TestNode } from '../../support/test-node.js';
import { tries } from '../../support/tries.js';

const ON = 'loadmodule redisearch.so';

playOnNode('search-words', ON);

/** Whether `text` starts with something that is at most `edits` edits from `prefix`. */
function isNear(text, prefix, edits) {
  if (prefix === '') return true;
  if (text[0] === prefix[0]) return isNear(text.slice(1), prefix.slice(1), edits);
  return (
    edits > 0 &&
    [
      [1, 1],
      [0, 1],
      [1, 0],
    ].some(([a, b]) => isNear(text.slice(a), prefix.slice(b), 0))
  );
}

test('FT.SUGGET returns what ranking every suggestion would', () => {
  const client = new TestNode(ON).connect();
  const random = seeded(3);
  const below = (n) => Math.floor(random() * n);
  const word = (length) => Array.from({ length }, () => 'abc'[below(3)]).join('');
  const model = new Map();
  for (let i = 0; i < tries(8000, 500); i++) {
    const [added, deleted, prefix, edits, max] = [word(1 + below(6)), word(3), word(below(5)), below(2), 1 + below(8)];
    model.set(added, below(4) || -1);
    expect(client.cmd(`FT.SUGADD s ${added} ${model.get(added)}`)).toBe(`:${model.size}\r\n`);
    expect(client.cmd(`FT.SUGDEL s ${deleted}`)).toBe(`:${Number(model.delete(deleted))}\r\n`);
    expect(client.cmd('FT.SUGLEN s')).toBe(`:${model.size}\r\n`);
    const rankOf = (text) => {
      const score = text === prefix ? 2 ** 31 : model.get(text) * (text.startsWith(prefix) ? 1 : Math.exp(-2));
      return Math.fround(Math.fround(score) / Math.sqrt(1 + Math.abs(text.length - prefix.length)));
    };
    const matches = [...model.keys()].filter((text) => isNear(text, prefix, edits)).sort();
    const reply = client.runBytes(['FT.SUGGET', 's', prefix, 'MAX', String(max), ...(edits ? ['FUZZY'] : [])]);
    expect(decode(reply)).toEqual(matches.sort((a, b) => rankOf(b) - rankOf(a)).slice(0, max));
  }
});

test.each(['SUGADD k a 1', 'SUGGET k a', 'SUGDEL k a', 'SUGLEN k'])('FT.%s refuses a string', (line) => {
  const client = new TestNode(ON).connect();
  client.cmd('SET k 1');
  expect(client.cmd(`FT.${line}`)).toMatch(/^-WRONGTYPE/);
});

test('FT.SUGADD refuses a text that is too long', () => {
  const client = new TestNode(ON).connect();
  expect([255, 256].map((n) => client.cmd(`FT.SUGADD s ${'a'.repeat(n)} 1`))).toEqual([
    ':1\r\n',
    '-ERR a suggestion has at most 255 characters\r\n',
  ]);
});

test('FT.SPELLCHECK offers no stems, and no words of keys that the user may not read', () => {
  const client = new TestNode(ON, 'user u on nopass ~open +@all').connect();
  for (const line of ['FT.CREATE i SCHEMA t TEXT', 'HSET open t cars', 'HSET secret t cart', 'AUTH u x'])
    client.cmd(line);
  const expected = ['car', 'cart'].map((word) => ['TERM', word, [['1', 'cars']]]);
  expect(decode(client.runBytes(['FT.SPELLCHECK', 'i', 'car cart']))).toEqual(expected);
});

test('TRIM drops the suggestions below a tenth of the best rank', () => {
  const client = new TestNode(ON).connect();
  for (const entry of ['aa 100', 'ab 11', 'ac 9']) client.cmd(`FT.SUGADD s ${entry}`);
  expect(decode(client.runBytes(['FT.SUGGET', 's', 'a', 'TRIM']))).toEqual(['aa', 'ab']);
});
