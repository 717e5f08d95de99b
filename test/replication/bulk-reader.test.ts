/** Parsing the RDB framing of a full sync, in chunks of any size. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { BulkReader } from '../../src/replication/bulk-reader.js';

const MARK = `${'m'.repeat(39)}!`;

/** Feeds `text` in chunks of `sizes`. Returns the reader's events, followed by the unconsumed bytes. */
function read(text: string, sizes: readonly number[]): string[] {
  const actual: string[] = [];
  let body = '';
  const reader = new BulkReader({
    onHeader: (size) => actual.push(`header ${size}`),
    onBody: (bytes) => (body += bytes.toString('latin1')),
    onEnd: () => actual.push(`end of ${body}`),
    onRefused: (line) => actual.push(`refused: ${line}`),
  });
  const bytes = Buffer.from(text, 'latin1');
  let rest = '';
  for (let at = 0, i = 0; at < bytes.length; i++) {
    const chunk = bytes.subarray(at, at + (sizes[i % sizes.length] ?? 1));
    at += chunk.length;
    rest += chunk.subarray(reader.feed(chunk)).toString('latin1');
  }
  return rest === '' ? actual : [...actual, `rest ${rest}`];
}

describe('BulkReader', () => {
  // biome-ignore format: a table
  test.each<[string, string, string[]]>([
    ['a known size',           '$5\r\nhelloPING',               ['header 5', 'end of hello', 'rest PING']],
    ['leading keepalives',     '\n\n\n$2\r\nhi',                ['header 2', 'end of hi']],
    ['an EOF mark',            `$EOF:${MARK}\r\nhello${MARK}`,  ['header null', 'end of hello']],
    ['an empty RDB with an EOF mark', `$EOF:${MARK}\r\n${MARK}`,       ['header null', 'end of ']],
    ['a partial EOF mark',     `$EOF:${MARK}\r\n${'m'.repeat(60)}${MARK}`, ['header null', `end of ${'m'.repeat(60)}`]],
    ['a size of 0',            '$0\r\nPING',                    ['header 0', 'end of ', 'rest PING']],
    ['an error reply',         '-NOAUTH no\r\n',                ['refused: -NOAUTH no']],
    ['an HTTP response',       'HTTP/1.1 400\r\n',              ['refused: HTTP/1.1 400']],
    ['a non-numeric size',     '$x\r\n',                        ['refused: $x']],
  ])('produces the same events for %s whether it is fed at once or byte by byte', (_, text, expected) => {
    expect(read(text, [100_000])).toEqual(expected);
    expect(read(text, [1])).toEqual(expected);
  });
});

test('a zero-length RDB ends right after its header line', () => {
  expect(read('$0\r\n', [100])).toEqual(['header 0', 'end of ']);
});

test('BulkReader delivers the same payload for any chunk sizes', () => {
  const body = fc.string({ minLength: 0, maxLength: 300, unit: fc.constantFrom('m', '!', '\n', 'x') });
  const sizes = fc.array(fc.integer({ min: 1, max: 90 }), { minLength: 1 });
  fc.assert(
    fc.property(
      body.filter((text) => !text.includes(MARK)),
      sizes,
      (text, cuts) => {
        expect(read(`\n$EOF:${MARK}\r\n${text}${MARK}`, cuts)).toEqual(['header null', `end of ${text}`]);
        const sized = [`header ${text.length}`, `end of ${text}`, 'rest *1\r\n'];
        expect(read(`$${text.length}\r\n${text}*1\r\n`, cuts)).toEqual(sized);
      },
    ),
  );
});
