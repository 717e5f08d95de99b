/**
 * Loading handmade corrupt streams. Some are rejected, with Redis' error message if Redis has one, and others are
 * repaired.
 */
import { describe, expect, test } from 'vitest';
import { contentOf } from '../content.js';
import { handMade, startLoading } from '../files.js';

/** Encodes a listpack entry: an integer up to 127, or a short string. */
const element = (x: number | string): number[] =>
  typeof x === 'number' ? [x, 1] : [0x80 + x.length, ...Buffer.from(x), x.length + 1];

function listpack(...elements: (number | string)[]): number[] {
  const bytes = elements.flatMap(element);
  return [bytes.length + 7, 0, 0, 0, elements.length, 0, ...bytes, 255];
}

/** The first byte of a 64-bit listpack integer. */
const INT_64 = 0xf4;
/** The size of the trailer that `handMade` appends. */
const FILE_END_BYTES = 9;
const SAME = 2;
const DELETED = 3;
/** An entry with the field f, `ms` milliseconds after the master ID. */
const entry = (ms: number, flags = SAME): (number | string)[] => [flags, ms, 0, 'v', 4];
const master = (live: number, deleted = 0): (number | string)[] => [live, deleted, 1, 'f', 0];
const id = (ms: number): number[] => [0, 0, 0, 0, 0, 0, 0, ms, 0, 0, 0, 0, 0, 0, 0, 0];
const node = (ms: number, pack: readonly number[]): number[] => [16, ...id(ms), pack.length, ...pack];

const TWO = node(1, listpack(...master(2), ...entry(0), ...entry(4)));
/** Length 2, last ID 5-0, first ID 1-0, none deleted, 2 added. */
const INFO = [2, 5, 0, 1, 0, 0, 0, 2];
const pending = (ms: number): number[] => [...id(ms), 1, 0, 0, 0, 0, 0, 0, 0, 1];
const consumer = (name: string, ...owned: number[]): number[] => [
  ...[1, ...Buffer.from(name), 1, 0, 0, 0, 0, 0, 0, 0, owned.length],
  ...owned.flatMap(id),
];
/** A group with last ID 5-0 and two entries read. */
const group = (name: string, waits: number[], ...consumers: number[][]): number[] => [
  ...[1, ...Buffer.from(name), 5, 0, 2, waits.length],
  ...waits.flatMap(pending),
  ...[consumers.length, ...consumers.flat()],
];
const stream = (nodes: readonly number[][], info: readonly number[], ...groups: number[][]): Buffer =>
  handMade([19, 1, 97, nodes.length, ...nodes.flat(), ...info, groups.length, ...groups.flat()]);

function load(file: Buffer): string {
  const { server, loader } = startLoading();
  const fed = loader.feed(file);
  return fed.kind === 'broken' ? fed.reason : (contentOf(server.engine)[0]?.get('a') ?? fed.kind);
}

test('a valid handmade stream loads', () => {
  const text = load(stream([TWO], INFO, group('g', [1, 5], consumer('c', 1), consumer('d', 5))));
  expect(text).toContain('1-0 f=v, 5-0 f=v │ length 2 last 5-0 first 1-0 deleted 0-0 added 2 │ group g 5-0 2 ');
});

const LISTPACK = 'Stream listpack integrity check failed.';

describe('loading fails for a stream with', () => {
  test.each<[string, Buffer, string]>([
    ['a two-byte node ID', stream([[2, 1, 1, 0]], INFO), 'A stream node has an ID that is not 16 bytes long'],
    ['an invalid listpack', stream([[16, ...id(1), 3, 1, 2, 3]], INFO), LISTPACK],
    ['an empty listpack', stream([node(1, listpack())], INFO), LISTPACK],
    ['too high an entry count', stream([node(1, listpack(...master(3), ...entry(0), ...entry(4)))], INFO), LISTPACK],
    ['too low an entry count', stream([node(1, listpack(...master(1), ...entry(0), ...entry(4)))], INFO), LISTPACK],
    ['a missing field', stream([node(1, listpack(1, 0, 2, 'f', 'g', 0, ...entry(0)))], INFO), LISTPACK],
    ['an unknown flag', stream([node(1, listpack(...master(1), ...entry(0, 6)))], INFO), LISTPACK],
    ['a non-numeric entry ID', stream([node(1, listpack(...master(1), SAME, 'x', 0, 'v', 4))], INFO), LISTPACK],
    ['a duplicate node', stream([TWO, TWO], INFO), LISTPACK],
    ['a non-zero length but no entries', stream([], INFO), 'The length of a stream contradicts its nodes'],
    ['a duplicate group', stream([TWO], INFO, group('g', []), group('g', [])), 'A stream has two groups named g'],
    [
      'a duplicate pending entry',
      stream([TWO], INFO, group('g', [1, 1])),
      'A consumer group lists a pending entry twice',
    ],
    [
      'a duplicate consumer',
      stream([TWO], INFO, group('g', [], consumer('c'), consumer('c'))),
      'Duplicate stream consumer detected.',
    ],
    [
      'a pending entry without a consumer',
      stream([TWO], INFO, group('g', [1], consumer('c'))),
      'A pending entry belongs to no consumer',
    ],
    [
      'a consumer entry that is not pending',
      stream([TWO], INFO, group('g', [1], consumer('c', 5))),
      'A consumer has a pending entry that its group lacks',
    ],
    [
      'a pending entry with two consumers',
      stream([TWO], INFO, group('g', [1], consumer('c', 1), consumer('d', 1))),
      'Stream consumer PEL entry already has a consumer assigned',
    ],
  ])('%s', (_, file, reason) => {
    expect(load(file)).toContain(reason);
  });
});

test('a truncated 64-bit ID at the end of the input is rejected', () => {
  const elements = [...master(1), SAME].flatMap(element);
  const pack = [elements.length + 8, 0, 0, 0, 7, 0, ...elements, INT_64, 255];
  const file = handMade([19, 1, 97, 1, ...node(1, pack)]);
  expect(load(file.subarray(0, -FILE_END_BYTES))).toContain(LISTPACK);
});

test('loading corrects a wrong stream length, but keeps the first and last IDs stored in the file', () => {
  expect(load(stream([TWO], [9, 2, 0, 3, 0, 0, 0, 2]))).toContain('length 2 last 2-0 first 3-0 ');
});

test('loading corrects the counters that XSETID and XGROUP CREATE would refuse in a rewritten AOF', () => {
  const minusTwo = [0x81, 255, 255, 255, 255, 255, 255, 255, 254];
  for (const added of [[1], minusTwo])
    expect(load(stream([TWO], [...INFO.slice(0, -1), ...added]))).toMatch(/ added 2\b/);
  expect(load(stream([TWO], INFO, [1, ...Buffer.from('g'), 5, 0, ...minusTwo, 0, 0]))).toContain('group g 5-0 -1');
});

test('descending entry IDs are accepted, because XSETID can cause them', () => {
  const pack = listpack(...master(2, 1), ...entry(0), ...entry(9, DELETED), ...entry(4));
  expect(load(stream([node(1, pack)], INFO))).toContain('1-0 f=v, 5-0 f=v │ length 2 last 5-0');
  const fallen = listpack(...master(2), ...entry(4), ...entry(0));
  expect(load(stream([node(1, fallen)], INFO))).toContain('5-0 f=v, 1-0 f=v │ length 2 last 5-0');
});
