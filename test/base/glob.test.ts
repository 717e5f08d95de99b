/** Glob matches like `stringmatchlen` in Redis 7.0.15, including its quirks. */

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { Glob } from '../../src/base/glob.js';

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');
const matches = (pattern: string, text: string): boolean => new Glob(bytes(pattern)).matches(bytes(text));

test('Glob agrees with 800 results recorded from stringmatchlen() in Redis', () => {
  const table = readFileSync(new URL('../golden/glob/stringmatchlen-7.0.15.txt', import.meta.url), 'latin1');
  const rows = table
    .trim()
    .split('\n')
    .map((line) => line.split(' '));
  expect(rows).toHaveLength(800);
  const ours = rows.map(([pattern, text, casing]) => {
    const glob = new Glob(Buffer.from(pattern!, 'hex'), casing as 'exact' | 'any-case');
    return [pattern, text, casing, glob.matches(Buffer.from(text!, 'hex')) ? '1' : '0'];
  });
  expect(ours).toEqual(rows);
});

// biome-ignore format: a table
test.each<[string, string, boolean]>([
  ['',            '',         true],
  ['',            'a',        false],
  ['*',           '',         false],
  ['*',           'a',        true],
  ['a*',          'a',        true],
  ['a**',         'a',        true],
  ['h?llo',       'hello',    true],
  ['h?llo',       'hllo',     false],
  ['h*llo',       'heeeello', true],
  ['*lo*wo*',     'hello world', true],
  ['*lo*wx*',     'hello world', false],
  ['h[ae]llo',    'hallo',    true],
  ['h[^e]llo',    'hello',    false],
  ['h[a-c]llo',   'hbllo',    true],
  ['h[c-a]llo',   'hbllo',    true],
  ['h[ae',        'ha',       true],
  ['a\\*',        'a*',       true],
  ['a\\*',        'ab',       false],
  ['a\\',         'a\\',      true],
  ['a?',          'a',        false],
  ['[\\]]',       ']',        true],
  ['[]',          'a',        false],
  ['[^]',         'a',        true],
])('glob %j tested on %j returns %s', (pattern, text, expected) => expect(matches(pattern, text)).toBe(expected));

describe('matching a range of a buffer', () => {
  test('ignores the bytes outside the range', () => {
    const buffer = bytes('xxhelloyy');
    expect(new Glob(bytes('h*o')).matches(buffer, 2, 5)).toBe(true);
    expect(new Glob(bytes('h*oy')).matches(buffer, 2, 5)).toBe(false);
    expect(new Glob(bytes('*o')).matches(buffer, 2, 6)).toBe(false);
    expect(new Glob(bytes('')).matches(buffer, 2, 0)).toBe(true);
  });
});

test('patterns with many stars do not take exponential time', () => {
  const text = `${'a'.repeat(20_000)}b`;
  expect(matches(`${'a*'.repeat(200)}c`, text)).toBe(false);
  expect(matches(`${'*a'.repeat(200)}*b`, text)).toBe(true);
  expect(matches(`${'[a-z]*'.repeat(200)}c`, text)).toBe(false);
});

test('a pattern with more than 1000 stars matches nothing', () => {
  expect(matches(`${'*a'.repeat(1000)}`, 'a'.repeat(2000))).toBe(true);
  expect(matches(`${'*a'.repeat(1001)}`, 'a'.repeat(2000))).toBe(false);
});
