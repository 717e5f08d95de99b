/** Compares BITCOUNT, BITPOS and BITOP on short and long strings with a simple loop over their bytes. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { PROFILES } from '../../../src/base/profiles.js';
import { wasmKernel, CHUNK_BYTES, jsKernel, MEMORY_BYTES } from '../../../src/commands/bits/kernel.js';
import { Random } from '../../../src/sim/random.js';
import { CommandRunner } from '../../support/command-runner.js';
import { tries } from '../../support/tries.js';

const OPERATIONS = { and: (a, b) => a & b, or: (a, b) => a | b, xor: (a, b) => a ^ b } as const satisfies Record<
  string,
  (a: number, b: number) => number
>;

/** The operations of Redis 8, on the first byte and the others. */
const SET_OPERATIONS: Record<string, (x: number, others: number[]) => number> = {
  diff: (x, others) => x & ~others.reduce(OPERATIONS.or),
  diff1: (x, others) => ~x & others.reduce(OPERATIONS.or),
  andor: (x, others) => x & others.reduce(OPERATIONS.or),
  one: (x, others) =>
    [x, ...others]
      .map((byte, i, all) => byte & ~all.filter((_, k) => k !== i).reduce(OPERATIONS.or))
      .reduce(OPERATIONS.or),
};

const aString = fc
  .tuple(
    fc.constantFrom(0, 1, 511, 512, 520, CHUNK_BYTES, MEMORY_BYTES, MEMORY_BYTES + 600),
    fc.integer({ min: -9, max: 9 }),
    fc.nat(),
  )
  .map(([length, more, seed]) =>
    Buffer.from(Array.from({ length: Math.max(0, length + more) }, (_, i) => ((i * i * 31 + seed) >> 3) & 255)),
  );

function onesOf(bytes: Uint8Array): number {
  return bytes.reduce((sum, byte) => sum + byte.toString(2).replaceAll('0', '').length, 0);
}

function combined(operation: keyof typeof OPERATIONS, strings: readonly Uint8Array[]): Buffer {
  const length = Math.max(...strings.map((each) => each.length));
  const byteAt = (i: number): number => strings.map((each) => each[i] ?? 0).reduce(OPERATIONS[operation]);
  return Buffer.from(Array.from({ length }, (_, i) => byteAt(i)));
}

function stored(server: CommandRunner, key: string): Buffer {
  const reply = server.runBytes(['GET', key]);
  return reply.subarray(reply.indexOf('\n') + 1, -2);
}

test('BITCOUNT matches a bytewise count, with and without a range', () => {
  fc.assert(
    fc.property(aString, fc.nat(20), fc.nat(20), (bytes, start, tail) => {
      const server = new CommandRunner();
      server.run('SET', 'k', bytes);
      const range = bytes.subarray(start, bytes.length - tail);
      expect(server.run('BITCOUNT', 'k')).toBe(`:${onesOf(bytes)}\r\n`);
      expect(server.run('BITCOUNT', 'k', `${start}`, `${bytes.length - tail - 1}`)).toBe(`:${onesOf(range)}\r\n`);
    }),
    { numRuns: tries(16) },
  );
});

test('BITOP matches a bytewise computation, even if the destination is also a source key', () => {
  const strings = fc.array(aString, { minLength: 1, maxLength: 4 });
  const operations = fc.constantFrom(...(Object.keys(OPERATIONS) as (keyof typeof OPERATIONS)[]));
  fc.assert(
    fc.property(operations, strings, fc.constantFrom('to', 'k0'), (operation, sources, to) => {
      const server = new CommandRunner();
      for (const [i, bytes] of sources.entries()) server.run('SET', `k${i}`, bytes);
      const expected = combined(operation, sources);
      const reply = server.run('BITOP', operation, to, ...sources.map((_, i) => `k${i}`), 'none');
      expect(reply).toBe(`:${expected.length}\r\n`);
      const withNone = combined(operation, [...sources, Buffer.alloc(0)]);
      if (expected.length > 0) expect(stored(server, to).equals(withNone)).toBe(true);
    }),
    { numRuns: tries(16) },
  );
});

test.each(Object.entries(SET_OPERATIONS))('BITOP %s matches a bytewise computation', (operation, model) => {
  const server = new CommandRunner(1, { profile: PROFILES['redis-8'] });
  const random = new Random(1);
  for (const most of [1, 255, 257, CHUNK_BYTES, CHUNK_BYTES + 1, 2 * CHUNK_BYTES + 77])
    for (const count of [2, 4]) {
      const longest = random.below(count);
      const sources = Array.from({ length: count }, (_, i) =>
        Buffer.alloc(i === longest ? most : random.below(most)).map(() => random.below(256)),
      );
      const keys = sources.map((_, i) => `k${i}`);
      for (const [i, key] of keys.entries()) server.run('SET', key, sources[i]);
      const others = (at: number): number[] => sources.slice(1).map((bytes) => bytes[at] ?? 0);
      const expected = Buffer.alloc(most).map((_, at) => model(sources[0][at] ?? 0, others(at)));
      server.run('SETRANGE', keys[longest], '0', sources[longest]); // BITOP reuses a raw string
      server.run('BITOP', operation, keys[longest], ...keys);
      expect(stored(server, keys[longest]).equals(expected)).toBe(true);
    }
});

describe.each([100, 300, CHUNK_BYTES + 5])('BITOP with a result of %i bytes', (length) => {
  const [a, b] = [7, 13].map((seed) => Buffer.alloc(length).map((_, i) => (i * seed) >> 2));

  test.each([
    ['an earlier result', 'BITOP NOT to a'],
    ['a volatile result', 'BITOP NOT to a; EXPIRE to 100'],
    ['a string with spare capacity', `SETRANGE to 0 x; SETRANGE to ${length - 1} x`],
    ['a shorter string', `SETRANGE to ${length - 2} x`],
    ['a list', 'RPUSH to x'],
  ])('replaces %s as if the key were new', (_, script) => {
    const [fresh, used] = [[], script.split('; ')].map((lines) => {
      const server = new CommandRunner();
      server.run('MSET', 'a', a, 'b', b);
      for (const line of lines) server.run(...line.split(' '));
      server.run('BITOP', 'XOR', 'to', 'a', 'b');
      return ['GET to', 'TTL to', 'OBJECT ENCODING to', 'MEMORY USAGE to'].map((line) =>
        server.run(...line.split(' ')),
      );
    });
    expect(used).toEqual(fresh);
  });

  test('can take its earlier result as a source', () => {
    const server = new CommandRunner();
    server.run('MSET', 'a', a, 'b', b);
    server.run('BITOP', 'XOR', 'to', 'a', 'b');
    server.run('BITOP', 'XOR', 'to', 'a', 'to');
    expect(stored(server, 'to').equals(b)).toBe(true);
  });
});

test('BITOP pads short strings of different lengths with zeros', () => {
  const server = new CommandRunner();
  const strings = fc.array(fc.uint8Array({ minLength: 1, maxLength: 270, size: 'max' }), {
    minLength: 1,
    maxLength: 3,
  });
  fc.assert(
    fc.property(fc.constantFrom(...Object.keys(OPERATIONS)), strings, (operation, sources) => {
      for (const [i, bytes] of sources.entries()) server.run('SET', `k${i}`, Buffer.from(bytes));
      server.run('BITOP', 'NOT', 'inverted', 'k0');
      server.run('BITOP', operation, 'k0', ...sources.map((_, i) => `k${i}`));
      expect(stored(server, 'inverted').equals(sources[0].map((byte) => ~byte))).toBe(true);
      expect(stored(server, 'k0').equals(combined(operation, sources))).toBe(true);
    }),
    { numRuns: tries(10_000, 100) },
  );
});

test('BITPOS finds the first of a few bits in any range', () => {
  const server = new CommandRunner();
  const random = new Random(1);
  for (let run = 0; run < tries(20_000, 200); run++) {
    const bit = random.below(2);
    const length = 1 + random.below(2 ** random.below(20));
    const anywhere = () => random.below(length * 8);
    const positions = Array.from({ length: random.below(3) }, anywhere).sort((a, b) => a - b);
    server.run('SET', 'k', Buffer.alloc(length, bit === 1 ? 0 : 0xff));
    for (const at of positions) server.run('SETBIT', 'k', `${at}`, `${bit}`);
    const edges = [0, length * 8 - 1, anywhere(), ...positions.flatMap((at) => [Math.max(0, at - 1), at, at + 1])];
    const ranges = edges.flatMap((from) => edges.map((to) => [from, to]));
    expect(ranges.map(([from, to]) => server.run('BITPOS', 'k', `${bit}`, `${from}`, `${to}`, 'BIT'))).toEqual(
      ranges.map(([from, to]) => `:${positions.find((at) => at >= from && at <= to) ?? -1}\r\n`),
    );
  }
});

test('BITOP NOT inverts a string longer than one chunk', () => {
  const server = new CommandRunner();
  const bytes = Buffer.from(Array.from({ length: CHUNK_BYTES + 5 }, (_, i) => i & 255));
  server.run('SET', 'k', bytes);
  server.run('BITOP', 'NOT', 'to', 'k');
  expect(stored(server, 'to').equals(bytes.map((byte) => ~byte))).toBe(true);
});

describe('the JavaScript bit kernel', () => {
  const fast = wasmKernel();
  const plain = jsKernel();
  const fill = (bytes: Uint8Array, seed: number): void => {
    for (let i = 0; i < bytes.length; i++) bytes[i] = (i * seed) >> 2;
  };

  test.each(['not', 'and', 'or', 'xor', 'andNot', 'once'] as const)(
    'matches the WebAssembly kernel for "%s" and bit counts',
    (operation) => {
      const results = [fast, plain].map((kernel) => {
        if (kernel === null) throw new Error('the WebAssembly kernel is unavailable');
        fill(kernel.into, 7);
        fill(kernel.from, 13);
        fill(kernel.repeated, 29);
        kernel[operation](1024);
        return [kernel.into.slice(0, 1024), kernel.repeated.slice(0, 1024), kernel.ones(1024)];
      });
      expect(results[0]).toEqual(results[1]);
    },
  );
});
