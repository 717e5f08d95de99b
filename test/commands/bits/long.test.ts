/** Compares BITCOUNT and BITOP on strings longer than one kernel chunk with a simple loop over their bytes. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { wasmKernel, CHUNK_BYTES, jsKernel } from '../../../src/commands/bits/kernel.js';
import { CommandRunner } from '../../support/command-runner.js';
import { tries } from '../../support/tries.js';

const OPERATIONS = { and: (a, b) => a & b, or: (a, b) => a | b, xor: (a, b) => a ^ b } as const satisfies Record<
  string,
  (a: number, b: number) => number
>;

const aString = fc
  .tuple(fc.constantFrom(0, 1, 511, 512, 520, CHUNK_BYTES, CHUNK_BYTES * 2), fc.integer({ min: -9, max: 9 }), fc.nat())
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

  test.each(['and', 'or', 'xor'] as const)('matches the WebAssembly kernel for "%s" and bit counts', (operation) => {
    const results = [fast, plain].map((kernel) => {
      if (kernel === null) throw new Error('the WebAssembly kernel is unavailable');
      fill(kernel.into, 7);
      fill(kernel.from, 13);
      kernel[operation](1024);
      return [Buffer.from(kernel.into.subarray(0, 1024)).toString('hex'), kernel.ones(1024)];
    });
    expect(results[0]).toEqual(results[1]);
  });
});
