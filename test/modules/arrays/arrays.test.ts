import { expect, test } from 'vitest';
import { Slice } from '../../../src/base/slice.js';
import { Arena } from '../../../src/keyspace/arena.js';
import { INDEX_LIMIT, type Index, indexOf, plus } from '../../../src/modules/arrays/indexes.js';
import { NO_CELL } from '../../../src/modules/arrays/layout.js';
import { SparseArray } from '../../../src/modules/arrays/sparse-array.js';
import { drawFrom, times } from '../../conformance/vectors/draw.mjs';
import { decode } from '../../support/resp.mjs';
import { TestNode } from '../../support/test-node.js';

test.each([256, 4096])('an array with slices of %i behaves like a Map and frees all its memory', (arraySliceSize) => {
  const { below, pick } = drawFrom(arraySliceSize);
  const arena = new Arena();
  const array = new SparseArray(arena, { arraySliceSize, arraySparseKmax: 10, arraySparseKmin: 5 }).open(
    arena.alloc(32),
  );
  const empty = arena.used;
  const model = new Map<Index, string>();
  const anyIndex = () =>
    indexOf(pick(0n, 0n, 2n ** 32n - 300n, 2n ** 53n - 300n, 2n ** 64n - 20_000n) + BigInt(below(pick(600, 9000))));
  const between = (a: Index, b: Index) => [...model].filter(([i]) => (i >= a && i <= b) || (i >= b && i <= a));
  for (let step = 0; step < 1500; step++) {
    const from = anyIndex();
    const to = plus(from, below(pick(1, 5, step % 3 === 0 ? 2000 : 90)));
    if (step % 3 === 0) {
      array.delete(from, to);
      for (const [index] of between(from, to)) model.delete(index);
    } else {
      for (let index = from; index <= to; index = plus(index, 1)) {
        model.set(index, `${pick('-', 'x')}${step}.0123456789`.slice(0, below(18)));
        array.set(index, Slice.of(model.get(index)!));
      }
    }
    const probe = anyIndex();
    const cell = array.find(probe);
    expect(cell === NO_CELL ? undefined : String(array.cells.read(cell))).toBe(model.get(probe));
    expect([array.count, array.bytes]).toEqual([model.size, arena.used - empty]);
    if (step % 20 !== 1) continue;
    const found: unknown[] = [];
    array.scan(from, probe, (at) => found.push([array.visited, array.cells.read(at).toString()]) > 0);
    expect(found.join()).toBe(
      between(from, probe)
        .sort(([a], [b]) => (a < b === from < probe ? -1 : 1))
        .join(),
    );
    expect(array.length).toBe(
      plus(
        [...model.keys()].reduce((a, b) => (a > b ? a : b)),
        1,
      ),
    );
  }
  array.delete(0, INDEX_LIMIT, 10);
  expect(array.count).toBeGreaterThan(0);
  array.delete(0, INDEX_LIMIT);
  expect(arena.used).toBe(empty);
});

test('array-slice-size is a power of two, and applies to new arrays', () => {
  const client = new TestNode('compat redis-8').connect();
  client.cmd('ARMSET old 0 a 300 b');
  expect(client.cmd('CONFIG SET array-slice-size 300')).toContain('array-slice-size must be a power of two');
  client.cmd('CONFIG SET array-slice-size 256');
  client.cmd('ARMSET new 0 a 300 b');
  expect(client.cmd('ARINFO old')).toContain('slices\r\n:1');
  expect(client.cmd('ARINFO new')).toContain('slices\r\n:2');
});

test('ARGREP refuses invalid and huge expressions', () => {
  const client = new TestNode('compat redis-8').connect();
  expect(client.cmd('ARGREP k - + RE (')).toContain('invalid regular expression');
  expect(client.cmd(`ARGREP k - + RE ${'a{999}b'.repeat(11)}`)).toContain('too complex');
});

test('ARGREP does not take a NUL byte for the end of a value', () => {
  const client = new TestNode('compat redis-8').connect();
  client.run('ARINSERT', 'k', '11\0x', '11');
  expect(client.run('ARGREP', 'k', '-', '+', 'RE', '^[0-9]+$')).toBe('*1\r\n:1\r\n');
});

test('array-sparse-kmax stays above array-sparse-kmin, and decides when a slice becomes dense', () => {
  const client = new TestNode('compat redis-8').connect();
  expect(client.cmd('CONFIG SET array-sparse-kmin 10')).toContain('must be less');
  expect(client.cmd('CONFIG SET array-sparse-kmax 5')).toContain('must be greater');
  for (const [kmax, dense] of [
    [10, 1],
    [100, 0],
  ]) {
    client.cmd(`CONFIG SET array-sparse-kmax ${kmax}`);
    client.cmd(`ARINSERT ${kmax}${' x'.repeat(30)}`);
    expect(client.cmd(`ARINFO ${kmax} FULL`)).toContain(`dense-slices\r\n:${dense}`);
  }
});

test('a value that resembles a number keeps its text, also in a snapshot that is written in steps', () => {
  const client = new TestNode('compat redis-8', 'enable-debug-command yes').connect();
  const texts = '0 00 . 0. .0 0.0 0.05 1.50 01.5 1.2.3 - 2147483648 4294967296 9007199254740991 9007199254740993';
  const values = ['x'.repeat(70_000), ...`${texts} 0.0000000000001`.split(' ').flatMap((text) => [text, `-${text}`])];
  client.cmd('CONFIG SET rdbcompression no');
  client.run('ARINSERT', 'k', ...values);
  expect(client.cmd('DEBUG RELOAD')).toBe('+OK\r\n');
  expect(decode(client.runBytes(['ARLASTITEMS', 'k', '99']))).toEqual(values);
});

// The replies of Redis 8.8.
test.each([
  ['ARGREP k - + RE [\\1]', [1]],
  ['ARGREP k - + RE [\\d]', [1, 2]],
  ['ARGREP k - + RE [\\]', [1]],
  ['ARGREP k - + RE a{,2}b', [0, 1]],
  ['AROP k 3 3 SUM', '-0'],
])('%s', (line, expected) => {
  const client = new TestNode('compat redis-8').connect();
  client.run('ARINSERT', 'k', 'ab', 'a\\b', 'd', '-0.0');
  expect(decode(client.runBytes(line.split(' ')))).toEqual(expected);
});

test.each([
  ['Ea', 'arset armset arinsert arseek arring ardel ardelrange'],
  ['Egdnm', 'new keymiss del'],
])('the notification classes %s have the events of Redis 8.8', (classes, events) => {
  const server = new TestNode('compat redis-8', `notify-keyspace-events ${classes}`);
  const [client, listener] = [server.connect(), server.connect()];
  listener.cmd('PSUBSCRIBE *');
  const writes = ['ARSET k 0 a b c', 'ARMSET k 9 x', 'ARINSERT k y', 'ARSEEK k 2', 'ARRING k 5 z', 'ARDEL k 0'];
  for (const line of [...writes, 'ARDEL k 77', 'ARSEEK no 1', 'ARGET no 1', 'ARDELRANGE k 0 99']) client.cmd(line);
  server.advance(1);
  expect(listener.take().match(/(?<=__:)\w+/g)).toEqual(events.split(' '));
});

test('AROP equals its model on runs of integers between gaps, words and wider integers', () => {
  const client = new TestNode('compat redis-8', 'array-slice-size 256').connect();
  const { below, pick } = drawFrom(2);
  const values = times(700, () => (below(20) === 0 ? pick(null, 'word', 2 ** 31, -(2 ** 40)) : below(2 ** 32) | 0));
  for (const [i, value] of values.entries()) if (value !== null) client.cmd(`ARSET k ${i} ${value}`);
  const models = {
    SUM: (a, b) => a + b,
    MIN: (a, b) => (a < b ? a : b),
    MAX: (a, b) => (a > b ? a : b),
    AND: (a, b) => a & b,
    OR: (a, b) => a | b,
    XOR: (a, b) => a ^ b,
  };
  for (let from = 0; from < values.length; from++) {
    const to = from + below(pick(3, 400));
    const numbers = values
      .slice(from, to + 1)
      .filter(Number.isInteger)
      .map(BigInt);
    const range = pick(`${from} ${to}`, `${to} ${from}`);
    for (const [name, combine] of Object.entries(models)) {
      const line = `AROP k ${range} ${name}`;
      const expected = numbers.length === 0 ? null : numbers.reduce(combine);
      expect(String(decode(client.runBytes(line.split(' ')))), line).toBe(String(expected));
    }
  }
});

test.each([
  ['1e20 3 3 3 -1e20', '0'],
  ['0.1 2000000000 -2000000000', '0.099999999976716936'],
])('AROP SUM of %s rounds after each term, as Redis 8.8 does', (values, sum) => {
  const client = new TestNode('compat redis-8').connect();
  client.cmd(`ARSET k 0 ${values}`);
  expect(decode(client.runBytes('AROP k 0 9 SUM'.split(' ')))).toBe(sum);
});
