import { isUtf8 as nodeIsUtf8 } from 'node:buffer';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { isUtf8 } from '../../../src/modules/json/document/utf8.js';
import { tries } from '../../support/tries.js';
import { JsonFixture } from './fixture.js';

const fixture = new JsonFixture();
const { arena, json } = fixture;

/** Parses and prints a text, and checks that no memory is left over. Returns null for an invalid text. */
function roundTrip(text: string | Uint8Array): string | null {
  const s = fixture.tryParse(text);
  const printed = typeof s === 'string' ? null : fixture.print(s);
  if (typeof s !== 'string') {
    expect(arena.used).toBe(8 + json.trees.memory(s));
    json.trees.release(s);
  }
  expect(arena.used).toBe(0);
  return printed;
}

function parseWithNode(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

test('any JSON value keeps its meaning, and printing it again gives the same text', () => {
  const property = fc.property(fc.jsonValue({ stringUnit: 'binary' }), fc.nat(2), (value, indent) => {
    const text = JSON.stringify(value, null, indent);
    const printed = roundTrip(text) as string;
    expect(JSON.parse(printed)).toEqual(JSON.parse(text));
    expect(roundTrip(printed)).toBe(printed);
  });
  fc.assert(property, { numRuns: tries(20_000, 400) });
});

test('a sequence of JSON tokens is accepted exactly if JSON.parse accepts it', () => {
  const tokens = [...'[]{}",:-.e+ 01\\\n', '[]', '"a"', '"a":', 'true', 'null', 'nul', '\\u00', '\\n', '1.5', 'é'];
  const property = fc.property(fc.array(fc.constantFrom(...tokens), { maxLength: 7 }), (parts) => {
    const text = parts.join('');
    const printed = roundTrip(text);
    expect(printed === null ? undefined : JSON.parse(printed)).toEqual(parseWithNode(text));
  });
  fc.assert(property, { numRuns: tries(200_000, 2000) });
});

test('a document with a changed byte is refused or valid, and leaks nothing', () => {
  const property = fc.property(fc.json(), fc.nat(), fc.nat(255), (text, at, byte) => {
    const bytes = Buffer.from(text);
    bytes[at % bytes.length] = byte;
    const printed = roundTrip(bytes);
    if (printed === null) return;
    expect(nodeIsUtf8(bytes)).toBe(true);
    expect(JSON.parse(printed)).toEqual(JSON.parse(bytes.toString()));
  });
  fc.assert(property, { numRuns: tries(50_000, 500) });
});

test('UTF-8 validation agrees with Node', () => {
  const edges = [0, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc1, 0xc2, 0xdf, 0xe0, 0xed, 0xef, 0xf0, 0xf4, 0xf5];
  const property = fc.property(fc.array(fc.constantFrom(...edges), { maxLength: 4 }), (list) => {
    const bytes = Uint8Array.from(list);
    return isUtf8(bytes, 0, bytes.length) === nodeIsUtf8(bytes);
  });
  fc.assert(property, { numRuns: tries(200_000, 5000) });
});

test('every signed and unsigned 64-bit integer keeps its digits', () => {
  const near = (power: bigint) => fc.bigInt(-2n, 2n).map((offset) => power + offset);
  const integers = fc.oneof(
    fc.bigInt(-(2n ** 63n), 2n ** 64n - 1n),
    near(2n ** 47n),
    near(-(2n ** 47n)),
    near(2n ** 63n),
  );
  fc.assert(
    fc.property(integers, (integer) => roundTrip(String(integer)) === String(integer)),
    { numRuns: tries(20_000, 400) },
  );
});

test('a dump keeps every bit of a double', () => {
  const property = fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (value) => {
    const s = json.trees.temporary(0);
    json.slots.setDouble(s, value);
    const loaded = fixture.parse(fixture.print(s));
    expect(json.slots.number(loaded)).toBe(value);
    expect(json.slots.type(loaded)).toBe(json.slots.type(s));
    for (const slot of [s, loaded]) json.trees.release(slot);
  });
  fc.assert(property, { numRuns: tries(50_000, 400) });
});

test('127 levels nest, and the parser stops at the next one', () => {
  const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);
  expect(roundTrip(nested(127))).toBe(nested(127));
  expect(fixture.tryParse(nested(100_000))).toBe('recursion limit exceeded at line 1 column 128');
});

test('of duplicate names in a large object, the first keeps its position and takes the last value', () => {
  const members = (count: number, value: string): string[] =>
    Array.from({ length: count }, (_, i) => `"member number ${i}":"${value} ${i}"`);
  const text = `{${[...members(400, 'the old value'), ...members(600, 'the new value')]}}`;
  expect(roundTrip(text)).toBe(`{${members(600, 'the new value')}}`);
});

test('running out of memory while parsing leaks nothing', () => {
  const small = new JsonFixture();
  small.arena.segmentLimit = 1;
  const s = small.json.trees.temporary(0);
  const bytes = Buffer.from(`[${Array(60_000).fill('["a long string"]')}]`);
  const text = small.json.text.set(bytes, new DataView(bytes.buffer, bytes.byteOffset), 0, bytes.length);
  expect(() => small.json.parser.parse(text, s, 'value')).toThrow(/limit/);
  small.json.trees.release(s);
  expect(small.arena.used).toBe(0);
});
