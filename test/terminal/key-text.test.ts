/** Tests that key names are printed unambiguously and without characters that a terminal interprets. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { splitArguments } from '../../src/base/quoting.js';
import { csvKey, jsonKey, printable, printableBytes, formatKey } from '../../src/terminal/key-text.js';
import { Terminal } from '../../src/terminal/terminal.js';
import { widthOf } from '../../src/terminal/text-width.js';
import { tries } from '../support/tries.js';
import { FakeStream } from './fake-stream.js';

const bytes = fc.oneof(
  fc.uint8Array(),
  fc.string({ unit: 'binary' }).map((text) => new Uint8Array(Buffer.from(text))),
  fc.string({ unit: 'grapheme' }).map((text) => new Uint8Array(Buffer.from(text))),
);
/** Control characters, bidirectional marks, and zero-width or non-breaking spaces. */
const UNSAFE = /[^\P{C}]|[\u2028\u2029\u00a0\u200b-\u200f\u202a-\u202e\u2066-\u2069]/u;

const parseAsRedisCli = (text: string): Buffer | undefined =>
  splitArguments(Buffer.from(`"${text.replaceAll('"', '\\"')}"`))?.[0];

test('jsonKey() encodes any key as one line of printable characters that decodes to the same bytes', () => {
  fc.assert(
    fc.property(bytes, (key) => {
      const text = `{${jsonKey(key)}}`;
      const { key: name, keyBase64 } = JSON.parse(text);
      expect(Buffer.from(name ?? keyBase64, name === null ? 'base64' : 'utf8')).toEqual(Buffer.from(key));
      expect(text).not.toMatch(UNSAFE);
    }),
    { numRuns: tries(2000) },
  );
});

test('csvKey() encodes any key reversibly, and the cell never starts like a spreadsheet formula', () => {
  fc.assert(
    fc.property(bytes, (key) => {
      const cell = csvKey(key);
      const text = cell.slice(1, -1).replaceAll('""', '"');
      expect(cell).toMatch(/^"([^"]|"")*"$/);
      expect(cell).not.toMatch(UNSAFE);
      expect(text).not.toMatch(/^[=+@＝＋－＠-]/);
      expect(parseAsRedisCli(text)).toEqual(Buffer.from(key));
    }),
    { numRuns: tries(2000) },
  );
});

test('the output of formatKey() parses back to the same bytes if it is not truncated', () => {
  fc.assert(
    fc.property(bytes, (key) => {
      const text = formatKey(key, 1000);
      expect(text).not.toMatch(UNSAFE);
      expect(parseAsRedisCli(text)).toEqual(Buffer.from(key));
    }),
    { numRuns: tries(2000) },
  );
});

// biome-ignore format: a table
test.each<[string, string | number[], string]>([
  ['printable UTF-8',       'größe:日本語:❤️',           'größe:日本語:❤️'],
  ['a bidirectional mark',  'a\u202eb',                'a\\xe2\\x80\\xaeb'],
  ['a zero-width space',    'a\u200bb',                'a\\xe2\\x80\\x8bb'],
  ['a no-break space',      'a\u00a0b',                'a\\xc2\\xa0b'],
  ['a C1 control',          'a\u009b2Jb',              'a\\xc2\\x9b2Jb'],
  ['an escape sequence',    '\x1b[2J',                 '\\x1b[2J'],
  ['latin1 text',           [0xfc, 0x62],              '\\xfcb'],
  ['truncated UTF-8',       [0x61, 0xe6, 0x97],        'a\\xe6\\x97'],
  ['a lone surrogate',      [0xed, 0xa0, 0x80],        '\\xed\\xa0\\x80'],
  ['an overlong encoding',  [0xe0, 0x81, 0x81],        '\\xe0\\x81\\x81'],
])('formatKey() escapes only unsafe or invalid bytes in a key with %s', (_, key, output) => {
  expect(formatKey(Buffer.from(key as string), 60)).toBe(output);
});

describe('messages that contain names', () => {
  test('printable() keeps printable characters and escapes the rest', () => {
    expect(printable('a\x1b[\xe9~\u65e5\u202e')).toBe('a\\x1b[\xe9~\u65e5\\u202e');
  });

  test('printableBytes() decodes valid UTF-8 and escapes other bytes', () => {
    const latin1 = Buffer.from('größe\x1b').toString('latin1');
    expect([printableBytes(latin1), printableBytes('gr\xf6')]).toEqual(['größe\\x1b', 'gr\\xf6']);
  });
});

describe('tables', () => {
  test.each([
    ['abc', 3, 'abc'],
    ['abcd', 3, 'abc…'],
    ['\x1b\x1b', 5, '\\x1b…'],
    ['"', 5, '"'],
    ['日本語', 6, '日本語'],
    ['日本語', 5, '日本…'],
    ['e\u0301'.repeat(9), 4, `${'e\u0301'.repeat(4)}…`],
  ])('formatKey() limits %j to %i terminal columns, adding an ellipsis if it truncates', (key, columns, output) => {
    expect(formatKey(Buffer.from(key), columns)).toBe(output);
  });

  test('columns stay aligned with wide and combining characters', () => {
    const rows = ['ab', '日本', 'é́', '🚀x'].map((name) => [name, '|']);
    const lines = new Terminal(new FakeStream(false), new FakeStream(false), {}).table(['name', 'x'], rows).split('\n');
    expect(lines.slice(1).map((line) => widthOf(line.slice(0, line.indexOf('|'))))).toEqual([8, 8, 8, 8]);
  });
});
