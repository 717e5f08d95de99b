/**
 * Streams that were made wrong, byte by byte: what is refused, in Redis' words where it has some, and what is set
 * right.
 */
import { describe, expect, test } from 'vitest';
import { contentOf } from '../content.js';
import { handMade, startLoading } from '../files.js';

/** An entry of a listpack: a number up to 127, or a short text. */
const element = (x: number | string): number[] =>
  typeof x === 'number' ? [x, 1] : [0x80 + x.length, ...Buffer.from(x), x.length + 1];

function listpack(...elements: (number | string)[]): number[] {
  const bytes = elements.flatMap(element);
  return [bytes.length + 7, 0, 0, 0, elements.length, 0, ...bytes, 255];
}

/** The first byte of an integer of 64 bits. */
const INT_64 = 0xf4;
/** What `handMade` puts behind a file. */
const FILE_END_BYTES = 9;
const SAME = 2;
const DELETED = 3;
/** One entry with the field f, so many ms behind the master's id. */
const entry = (ms: number, flags = SAME): (number | string)[] => [flags, ms, 0, 'v', 4];
const master = (live: number, deleted = 0): (number | string)[] => [live, deleted, 1, 'f', 0];
const id = (ms: number): number[] => [0, 0, 0, 0, 0, 0, 0, ms, 0, 0, 0, 0, 0, 0, 0, 0];
const node = (ms: number, pack: readonly number[]): number[] => [16, ...id(ms), pack.length, ...pack];

const TWO = node(1, listpack(...master(2), ...entry(0), ...entry(4)));
/** Length 2, last id 5-0, first 1-0, none deleted, 2 added. */
const FACTS = [2, 5, 0, 1, 0, 0, 0, 2];
const pending = (ms: number): number[] => [...id(ms), 1, 0, 0, 0, 0, 0, 0, 0, 1];
const consumer = (name: string, ...owned: number[]): number[] => [
  ...[1, ...Buffer.from(name), 1, 0, 0, 0, 0, 0, 0, 0, owned.length],
  ...owned.flatMap(id),
];
/** Last id 5-0, two read. */
const group = (name: string, waits: number[], ...consumers: number[][]): number[] => [
  ...[1, ...Buffer.from(name), 5, 0, 2, waits.length],
  ...waits.flatMap(pending),
  ...[consumers.length, ...consumers.flat()],
];
const stream = (nodes: readonly number[][], facts: readonly number[], ...groups: number[][]): Buffer =>
  handMade([19, 1, 97, nodes.length, ...nodes.flat(), ...facts, groups.length, ...groups.flat()]);

function load(file: Buffer): string {
  const { server, loader } = startLoading();
  const fed = loader.feed(file);
  return fed.kind === 'broken' ? fed.reason : (contentOf(server.engine)[0]?.get('a') ?? fed.kind);
}

test('a sound one', () => {
  const text = load(stream([TWO], FACTS, group('g', [1, 5], consumer('c', 1), consumer('d', 5))));
  expect(text).toContain('1-0 f=v, 5-0 f=v │ length 2 last 5-0 first 1-0 deleted 0-0 added 2 │ group g 5-0 2 ');
});

const LISTPACK = 'Stream listpack integrity check failed.';

describe('refused', () => {
  test.each<[string, Buffer, string]>([
    ['an id of two bytes', stream([[2, 1, 1, 0]], FACTS), 'Stream node key entry is not the size of a stream ID'],
    ['no listpack', stream([[16, ...id(1), 3, 1, 2, 3]], FACTS), LISTPACK],
    ['a listpack of nothing', stream([node(1, listpack())], FACTS), LISTPACK],
    [
      'more entries than there are',
      stream([node(1, listpack(...master(3), ...entry(0), ...entry(4)))], FACTS),
      LISTPACK,
    ],
    ['fewer', stream([node(1, listpack(...master(1), ...entry(0), ...entry(4)))], FACTS), LISTPACK],
    ['a field too few', stream([node(1, listpack(1, 0, 2, 'f', 'g', 0, ...entry(0)))], FACTS), LISTPACK],
    ['an unknown flag', stream([node(1, listpack(...master(1), ...entry(0, 6)))], FACTS), LISTPACK],
    ['text for an id', stream([node(1, listpack(...master(1), SAME, 'x', 0, 'v', 4))], FACTS), LISTPACK],
    ['a node twice', stream([TWO, TWO], FACTS), LISTPACK],
    ['a length without entries', stream([], FACTS), 'Stream length inconsistent with rax entries'],
    ['a group twice', stream([TWO], FACTS, group('g', []), group('g', [])), 'Duplicated consumer group name g'],
    [
      'an entry pending twice',
      stream([TWO], FACTS, group('g', [1, 1])),
      'Duplicated global PEL entry loading stream consumer group',
    ],
    [
      'a consumer twice',
      stream([TWO], FACTS, group('g', [], consumer('c'), consumer('c'))),
      'Duplicate stream consumer detected.',
    ],
    [
      'an entry pending to nobody',
      stream([TWO], FACTS, group('g', [1], consumer('c'))),
      'Stream CG PEL entry without consumer',
    ],
    [
      'one that is not pending',
      stream([TWO], FACTS, group('g', [1], consumer('c', 5))),
      'Consumer entry not found in group global PEL',
    ],
    [
      'one that two consumers own',
      stream([TWO], FACTS, group('g', [1], consumer('c', 1), consumer('d', 1))),
      'Stream consumer PEL entry already has a consumer assigned',
    ],
  ])('%s', (_, file, reason) => {
    expect(load(file)).toContain(reason);
  });
});

test('an id of 64 bits that breaks off where all bytes end is refused', () => {
  const elements = [...master(1), SAME].flatMap(element);
  const pack = [elements.length + 8, 0, 0, 0, 7, 0, ...elements, INT_64, 255];
  const file = handMade([19, 1, 97, 1, ...node(1, pack)]);
  expect(load(file.subarray(0, -FILE_END_BYTES))).toContain(LISTPACK);
});

test('a length that does not fit is set right; the first and the last id are those of the file', () => {
  expect(load(stream([TWO], [9, 2, 0, 3, 0, 0, 0, 2]))).toContain('length 2 last 2-0 first 3-0 ');
});

test('ids may fall: XSETID can set a stream back behind deleted entries', () => {
  const pack = listpack(...master(2, 1), ...entry(0), ...entry(9, DELETED), ...entry(4));
  expect(load(stream([node(1, pack)], FACTS))).toContain('1-0 f=v, 5-0 f=v │ length 2 last 5-0');
  const fallen = listpack(...master(2), ...entry(4), ...entry(0));
  expect(load(stream([node(1, fallen)], FACTS))).toContain('5-0 f=v, 1-0 f=v │ length 2 last 5-0');
});
