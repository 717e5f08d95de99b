/** The AOF parser: the commands it returns, the valid prefix, and the first error. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type AofError, AofReader, type AofErrorReason, isRdb } from '../../../src/persistence/aof/aof-reader.js';
import { aof, readAof, record } from './files.js';

interface Reading {
  readonly commands: string[];
  readonly annotations: string[];
  readonly damage: AofError | null;
  readonly validUpTo: number;
  readonly validBeforeMulti: number;
  readonly okUpTo: number;
}

/** Reads a file in chunks of the given size, starting at file offset `offset`. */
function read(text: string | Buffer, piece: number, offset = 0): Reading {
  const bytes = Buffer.from(text);
  const reader = new AofReader(offset);
  const commands: string[] = [];
  const annotations: string[] = [];
  reader.onAnnotation = (line, at) => annotations.push(`${at} ${line}`);
  for (let at = 0; at < bytes.length; at += piece) {
    reader.feed(bytes.subarray(at, at + piece));
    for (let one = reader.next(); one !== null; one = reader.next())
      commands.push(Array.from({ length: one.argc }, (_, i) => one.text(i)).join(' '));
  }
  const damage = reader.end();
  const { validUpTo, validBeforeMulti, okUpTo } = reader;
  return { commands, annotations, damage, validUpTo, validBeforeMulti, okUpTo };
}

const SET = aof('SET k v');
const WHOLE = aof('#TS:1700000000', 'SELECT 0', 'SET k v', 'MULTI', 'SET a b', 'EXEC', '#TS:1700000001', 'DEL a');

const NO_LINE: AofErrorReason = { why: 'truncated', missing: 'line', found: null };
const HALF_A_LINE: AofErrorReason = { why: 'truncated', missing: 'line', found: [0, 0] };
const short = (expected: number, got: number): AofErrorReason => ({
  why: 'truncated',
  missing: 'bytes',
  expected,
  got,
});

describe.each([1, 2, 7, 64, 10_000])('AofReader, fed in chunks of %i bytes', (piece) => {
  test('reads a complete file', () => {
    const reading = read(WHOLE, piece);
    expect(reading.commands).toEqual(['SELECT 0', 'SET k v', 'MULTI', 'SET a b', 'EXEC', 'DEL a']);
    expect(reading.annotations[0]).toBe('0 #TS:1700000000\r');
    expect(reading.damage).toBeNull();
    expect(reading.validUpTo).toBe(WHOLE.length);
    expect(reading.validBeforeMulti).toBe(WHOLE.length);
    expect(reading.okUpTo).toBe(WHOLE.length);
  });

  test('reports a MULTI without EXEC as truncated', () => {
    const before = aof('SET k v', '#TS:1');
    const reading = read(before + aof('MULTI', 'SET a b'), piece);
    expect(reading.damage).toEqual({
      why: 'truncated',
      missing: 'exec',
      at: before.length + aof('MULTI', 'SET a b').length - 'b\r\n'.length,
    });
    expect(reading.validUpTo).toBe(before.length + aof('MULTI', 'SET a b').length);
    expect(reading.validBeforeMulti).toBe(SET.length);
    expect(reading.okUpTo).toBe(before.length);
  });

  // biome-ignore format: a table
  test.each<[string, string, number, AofErrorReason]>([
    ['text that is not RESP',         'hello\r\n',                   0,    { why: 'no-record', found: 0x68 }],
    ['an inline command',             'PING\r\n',                    0,    { why: 'no-record', found: 0x50 }],
    ['an empty line',                 '\r\n',                        0,    { why: 'no-record', found: 13 }],
    ['an argument count of 0',        '*0\r\n',                      0,    { why: 'wrong-count', stated: 0 }],
    ['a negative argument count',     '*-1\r\n',                     0,    { why: 'wrong-count', stated: -1 }],
    ['too many arguments',            '*2147483648\r\n',             0,    { why: 'wrong-count', stated: 2 ** 31 }],
    ['a non-numeric argument count',  '*x\r\n',                      0,    { why: 'no-line-end', found: [0x78, 13] }],
    ['an LF without a CR',            '*1\n$4\r\nPING\r\n',          0,    { why: 'no-line-end', found: [10, 0] }],
    ['a missing $',                   '*1\r\nPING\r\n',              4,    { why: 'wrong-prefix', found: 0x50 }],
    ['a negative length',             '*1\r\n$-1\r\n',               4,    { why: 'wrong-length', stated: -1 }],
    ['a huge negative length', '*1\r\n$-9999999999\r\n', 4, { why: 'wrong-length', stated: -0x7fff0000 }],
    ['an oversized length',           '*1\r\n$2147483648\r\n',       4,    { why: 'wrong-length', stated: 0x80000000 }],
    ['a length that is too short',    '*1\r\n$3\r\nPING\r\n',        8,    { why: 'no-line-end', found: [0x47, 13] }],
    ['a length that ends at a CR',    '*1\r\n$1\r\na\rb\r\n',        8,    { why: 'no-line-end', found: [13, 0x62] }],
    ['a length that ends before LF',  '*1\r\n$1\r\nab\n\r\n',        8,    { why: 'no-line-end', found: [0x62, 10] }],
    ['a nested MULTI',                aof('MULTI', 'multi'),         23,   { why: 'nested-multi' }],
    ['EXEC without MULTI',            aof('exec'),                   8,    { why: 'stray-exec' }],
    ['a truncated count line',        '*',                           0,    HALF_A_LINE],
    ['a count line without LF', '*3\r', 0, { why: 'truncated', missing: 'line', found: [13, 0] }],
    ['EOF after the count line',      '*1\r\n',                      4,    NO_LINE],
    ['a truncated length line',       '*1\r\n$4',                    4,    HALF_A_LINE],
    ['a length cut after a 0',        '*1\r\n$10',                   4,    HALF_A_LINE],
    ['a length cut after a 9',        '*1\r\n$19',                   4,    HALF_A_LINE],
    ['EOF after a length line',       '*1\r\n$4\r\n',                8,    short(6, 0)],
    ['a truncated argument',          '*1\r\n$4\r\nPI',              8,    short(6, 2)],
    ['an argument without LF',        '*1\r\n$4\r\nPING\r',          8,    short(6, 5)],
    ['a missing argument',            '*2\r\n$4\r\nPING\r\n',        14,   NO_LINE],
    ['a truncated annotation',        '#TS:17',                      0,    { why: 'truncated', missing: 'annotation' }],
    ['an annotation that is too long',`#${'x'.repeat(1023)}\n`,      1023, { why: 'no-record', found: 0x78 }],
    ['a line that ends in a letter',  '*1x',                         0,    { why: 'no-line-end', found: [0x78, 0] }],
    ['an overlong number',            `*${'1'.repeat(200)}`,         0,    { why: 'no-line-end', found: [0x31, 0x31] }],
  ])('reports the error and its offset for %s', (_, tail, behind, damage) => {
    const reading = read(SET + tail, piece);
    expect(reading.commands[0]).toBe('SET k v');
    expect(reading.damage).toEqual({ ...damage, at: SET.length + behind });
    expect(reading.validBeforeMulti).toBe(SET.length);
  });

  test('includes the length of an RDB preamble in the offsets it reports', () => {
    expect(read(`${SET}*`, piece, 1000)).toMatchObject({
      validUpTo: 1000 + SET.length,
      damage: { at: 1000 + SET.length },
    });
  });
});

test('an annotation can span the end of a large chunk', () => {
  const before = SET.repeat(100);
  const { commands, damage } = read(before + aof('#TS:1700000000', 'DEL k'), before.length + 5);
  expect([commands.at(-1), damage]).toEqual(['DEL k', null]);
});

test('an annotation does not make an unfinished transaction part of the valid prefix', () => {
  expect(read(SET + aof('MULTI', 'SET a b', '#TS:1'), 100).okUpTo).toBe(SET.length);
});

test('isRdb recognizes an RDB preamble by its first five bytes', () => {
  expect(isRdb(Buffer.from('REDIS0010'))).toBe(true);
  expect(isRdb(Buffer.from('REDIS'))).toBe(true);
  expect(isRdb(Buffer.from('REDI'))).toBe(false);
  expect(isRdb(Buffer.from('*2\r\n$6'))).toBe(false);
});

test.each([[[60, 100_000]], [[25, 20_000]], [[100]]])(
  'AofReader grows its buffer in the middle of a command (chunks of %j bytes)',
  (sizes) => {
    const long = (n: number): Buffer => Buffer.alloc(n, `${n} `);
    const commands = [
      ['DEL', 'a'],
      ['MSET', 'b', long(7000), 'c', long(90_000)],
      ['SET', 'a', long(30_000)],
      ['GET', 'b'],
    ];
    const bytes = Buffer.concat(commands.map(record));
    const reading = readAof(bytes, sizes);
    expect([reading.damage, reading.commands.length]).toEqual([null, commands.length]);
    expect(Buffer.concat(reading.commands.map(record)).equals(bytes)).toBe(true);
  },
);

test('AofReader returns arbitrary commands unchanged for arbitrary chunk sizes', () => {
  const word = fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes));
  const command = fc.array(word, { minLength: 1, maxLength: 20 });
  const sizes = fc.array(fc.integer({ min: 1, max: 200 }), { minLength: 1, maxLength: 20 });
  fc.assert(
    fc.property(fc.array(command, { maxLength: 30 }), sizes, (commands, split) => {
      const bytes = Buffer.concat(commands.map(record));
      const reading = readAof(bytes, split);
      expect(reading.damage).toBeNull();
      expect(reading.commands).toEqual(commands);
      expect(reading.reader.validUpTo).toBe(bytes.length);
    }),
  );
});
