import fc from 'fast-check';
import { expect, test } from 'vitest';
import { CommandReader } from '../../src/rest/json-commands.js';

const read = (body) => new CommandReader(body, () => true).readOne()[0]?.[0] ?? null;
const bytesOf = (text) => Buffer.from(text).toString('latin1');

test('a string is decoded or refused as by JSON.parse', () => {
  const part = fc.constantFrom(...String.raw`\ \\ \n \/ \" \u \ud83d \uDE00 \u00e9 00 g é`.split(' '), '\t');
  const property = fc.property(fc.array(part, { maxLength: 5 }), (parts) => {
    const body = `["${parts.join('')}"]`;
    let expected = null;
    try {
      expected = bytesOf(JSON.parse(body)[0]);
    } catch (error) {
      expect(error).toBeInstanceOf(SyntaxError);
    }
    expect(read(bytesOf(body))).toBe(expected);
  });
  fc.assert(property, { numRuns: 2000 });
});

test('bytes that are not UTF-8 are kept beside a Unicode escape', () => {
  expect(read('["\xff\\u00e9"]')).toBe('\xff\xc3\xa9');
});
