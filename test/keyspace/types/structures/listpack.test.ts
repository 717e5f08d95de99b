/** Listpack entries: golden bytes derived from listpack.c of Redis 7.0.15, and round trips at each size boundary. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { viewOf } from '../../../../src/base/bytes.js';
import { Slice } from '../../../../src/base/slice.js';
import {
  backlenBytes,
  checkListpack,
  entryBefore,
  entryNumber,
  isText,
  ListpackValue,
  readEntry,
  skipEntry,
  writeListpackHeader,
} from '../../../../src/keyspace/types/structures/listpack.js';
import { tries } from '../../../support/tries.js';

function encode(value: string | Uint8Array): Buffer {
  const encoded = new ListpackValue();
  const out = Buffer.alloc(encoded.measure(Slice.of(value)));
  expect(encoded.write(out, viewOf(out), 0)).toBe(out.length);
  return out;
}

// biome-ignore format: a table
test.each([
  ['0',                    '0001'],
  ['127',                  '7f01'],
  ['128',                  'c08002'],
  ['-1',                   'dfff02'],
  ['-4096',                'd00002'],
  ['4095',                 'cfff02'],
  ['4096',                 'f1001003'],
  ['-32768',               'f1008003'],
  ['32768',                'f200800004'],
  ['-8388608',             'f200008004'],
  ['8388608',              'f30000800005'],
  ['-2147483648',          'f30000008005'],
  ['2147483648',           'f4000000800000000009'],
  ['-2147483649',          'f4ffffff7fffffffff09'],
  ['9007199254740993',     'f4010000000000200009'],
  ['9223372036854775807',  'f4ffffffffffffff7f09'],
  ['-9223372036854775808', 'f4000000000000008009'],
  ['9223372036854775808',  '9339323233333732303336383534373735383038' + '14'],
  ['-9223372036854775809', '942d39323233333732303336383534373735383039' + '15'],
  ['',                     '8001'],
  ['-',                    '812d02'],
  ['-0',                   '822d3003'],
  ['00',                   '82303003'],
  ['+1',                   '822b3103'],
  ['1a',                   '82316103'],
  ['hello',                '8568656c6c6f06'],
])('the value "%s" is encoded in a listpack as the hex bytes %s', (text, hex) => {
  const entry = encode(text);
  expect(entry.toString('hex')).toBe(hex);
  const out = new Slice();
  expect(readEntry(entry, viewOf(entry), 0, out)).toBe(entry.length);
  expect(out.toString()).toBe(text);
  expect(isText(entry, 0)).toBe(hex[0] === '8' || hex[0] === '9');
  const number = entryNumber(entry, viewOf(entry), 0);
  expect(number).toBe(isText(entry, 0) ? Number.NaN : Number(text));
});

test.each([
  0, 1, 63, 64, 125, 126, 127, 128, 4095, 4096, 16376, 16377, 16378, 16379, 2097144, 2097145, 2097146, 2097147,
])('a string entry of %d bytes can be skipped in both directions and read back', (length) => {
  const text = Buffer.alloc(length, 'x');
  const entry = encode(text);
  const buf = Buffer.concat([Buffer.from('0001', 'hex'), entry, Buffer.from('7f01', 'hex')]);
  expect(skipEntry(buf, viewOf(buf), 2)).toBe(2 + entry.length);
  expect(entryBefore(buf, 2 + entry.length)).toBe(2);
  const out = new Slice();
  expect(readEntry(buf, viewOf(buf), 2, out)).toBe(2 + entry.length);
  expect(out.copy().equals(text)).toBe(true);
  const encoded = new ListpackValue();
  encoded.measure(Slice.of(text));
  expect(encoded.equals(buf, viewOf(buf), 2)).toBe(true);
  expect(encoded.equals(buf, viewOf(buf), 0)).toBe(false);
});

test.each([
  [127, 1],
  [128, 2],
  [16_382, 2],
  [16_383, 3],
  [2_097_150, 3],
  [2_097_151, 4],
  [268_435_454, 4],
  [268_435_455, 5],
])('the backlen field of a %d-byte entry takes %d bytes', (n, bytes) => expect(backlenBytes(n)).toBe(bytes));

const value = fc.oneof(
  fc.bigInt({ min: -(2n ** 64n), max: 2n ** 64n }).map(String),
  fc.integer({ min: -70_000, max: 70_000 }).map(String),
  fc.string({ maxLength: 300 }),
);

describe('a complete listpack', () => {
  test('passes validation and returns its values in both directions', () => {
    fc.assert(
      fc.property(fc.array(value, { maxLength: 40 }), (values) => {
        const entries = values.map(encode);
        const body = Buffer.concat(entries);
        const listpack = Buffer.concat([Buffer.alloc(6), body, Buffer.alloc(1)]);
        writeListpackHeader(listpack, viewOf(listpack), body.length, values.length);
        expect(checkListpack(listpack, viewOf(listpack), 0, listpack.length)).toBe(values.length);
        const out = new Slice();
        const encoded = new ListpackValue();
        let p = 6;
        for (const text of values) {
          encoded.measure(Slice.of(text));
          expect(encoded.equals(listpack, viewOf(listpack), p)).toBe(true);
          p = readEntry(listpack, viewOf(listpack), p, out);
          expect(out.copy().toString()).toBe(text);
        }
        for (let i = values.length - 1, q = p; i >= 0; i--) {
          q = entryBefore(listpack, q);
          encoded.measure(Slice.of(values[i] ?? ''));
          expect(encoded.equals(listpack, viewOf(listpack), q)).toBe(true);
        }
      }),
      { numRuns: tries(100) },
    );
  });

  test('is rejected without an out-of-bounds read if it is corrupt', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
        const listpack = Buffer.concat([Buffer.alloc(6), bytes, Buffer.from([255])]);
        listpack.writeUInt32LE(listpack.length, 0);
        listpack.writeUInt16LE(65_535, 4);
        const count = checkListpack(listpack, viewOf(listpack), 0, listpack.length);
        expect(count).toBeGreaterThanOrEqual(-1);
      }),
      { numRuns: tries(500) },
    );
    const good = Buffer.concat([
      Buffer.from('0b0000000200', 'hex'),
      Buffer.from('0001', 'hex'),
      Buffer.from('7f01ff', 'hex'),
    ]);
    expect(checkListpack(good, viewOf(good), 0, good.length)).toBe(2);
    for (const [at, byte] of [
      [0, 9],
      [4, 3],
      [7, 2],
      [6, 0xf5],
      [10, 0xfe],
    ] as const) {
      const bad = Buffer.from(good);
      bad[at] = byte;
      expect(checkListpack(bad, viewOf(bad), 0, bad.length), `byte ${at}`).toBe(-1);
    }
  });
});
