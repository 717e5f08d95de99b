/** Pipeline produces the same bytes as encoding each request separately, in few writes. */
import { expect, test } from 'vitest';
import { Pipeline } from '../../src/resp/pipeline.js';
import { encodeRequest } from '../../src/resp/reply-reader.js';

function writesOf(requests: readonly (string | Uint8Array)[][]): Uint8Array[] {
  const writes: Uint8Array[] = [];
  const pipeline = new Pipeline((bytes) => writes.push(bytes));
  for (const request of requests) pipeline.add(request);
  pipeline.flush();
  expect(Buffer.concat(writes).equals(Buffer.concat(requests.map(encodeRequest)))).toBe(true);
  return writes;
}

test.each([
  [0, 0],
  [10, 1],
  [1000, 2],
])('Pipeline sends %i requests of about 100 bytes in %i writes', (count, writes) => {
  const requests = Array.from({ length: count }, (_, i) => ['SET', `key:${i}`, Buffer.alloc(80, i)]);
  expect(writesOf(requests)).toHaveLength(writes);
});

test('Pipeline writes a long argument without copying it', () => {
  const long = Buffer.alloc(100_000, 'x');
  expect(writesOf([['SET', 'k', long, 'y'.repeat(70_000), '5']])[1]).toBe(long);
});
