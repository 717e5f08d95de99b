/** Values that the real modules accept and sextet does not. The payloads are from Redis 8.8. */
import { expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';

test.each([
  [
    'TS.ADD k 1700000000000000000 1 CHUNK_SIZE 48',
    'a timestamp',
    'B4FNIMH5Ng8QCAUBawIAAjACAgKBF5ec/jYqAAAEAAAAAAAA8D8CAQIAAgACAAQAAAAAAAAAAAIAAgACAQIwAgECAAKBP/AAAAAAAAACgReXnP42KgAAAoEXl5z+NioAAAIAAoE/8AAAAAAAAAIgAiAFwwkwAQAA4CMAAQAAAA4AGCAoBsdIi7c=',
  ],
  [
    'TS.ADD k 1700000000000000000 1 CHUNK_SIZE 48 UNCOMPRESSED',
    'a timestamp',
    'B4FNIMH5Ng8QCAUBawIAAjACAQKBF5ec/jYqAAAEAAAAAAAA8D8CAQIAAgACAAQAAAAAAAAAAAIAAgACAQKBF5ec/jYqAAACAQIwBcMqMAgAACo2/pyXFwBgAA3wP9CXAwgQfwAA6MteB0AHASBmgA8BGMxADwEAAAAOAJSadoMan8Vx',
  ],
  [
    'TOPK.RESERVE k 1 1 101 0.9',
    'the depth',
    'B4FOikr5Ng8QAAIBAgECQGUEzczMzMzM7D8FwxJDKAEAAOD/AOD/AOD/AOADAAEAAAXDCRgBAADgCwABAAAFAQAADgCi+q5N6UWYrg==',
  ],
  [
    'TDIGEST.CREATE k COMPRESSION 100001',
    'the compression',
    'B4FMMhL5Ng8QAAQAAAAAEGr4QAT////////vfwT////////v/wKAAAkn0AIAAgACAAQAAAAAAAAAAAQAAAAAAAAAAAAOAKLBkE9issUB',
  ],
])('RESTORE of the result of %s names the limit', (_, what, base64) => {
  const client = new TestNode('loadmodule redistimeseries.so', 'loadmodule redisbloom.so', 'compat redis-8').connect();
  const restore = (bytes) => String(client.runBytes(['RESTORE', 'k', '0', bytes]));
  const payload = Buffer.from(base64, 'base64');
  // A checksum of zero is not verified.
  const footer = Buffer.concat([payload.subarray(-10, -8), Buffer.alloc(8)]);
  for (const damaged of [[], [0, 0xff], [7, 0], payload.subarray(0, 11)]) {
    expect(restore(payload)).toMatch(new RegExp(`^-ERR Bad data format: .* ${what} exceeds the limit of \\d+`));
    expect(restore(Buffer.concat([Buffer.from(damaged), footer]))).toBe('-ERR Bad data format\r\n');
  }
  expect(client.cmd('EXISTS k')).toBe(':0\r\n');
});
