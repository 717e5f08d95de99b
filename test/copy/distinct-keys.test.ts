import { expect, test } from 'vitest';
import { distinctKeys } from '../../src/copy/distinct-keys.js';

test.each([10_000, 700])('each key of a scan is yielded once, with %i keys in memory', async (keysPerPart) => {
  const keys = ['', '\xff\r\n', ...Array.from({ length: 5000 }, (_, i) => `a rather long name ${i}`)];
  async function* scan() {
    for (const batch of [keys, keys.slice(0, 9), keys.toReversed()])
      yield batch.map((key) => Buffer.from(key, 'latin1'));
  }
  const found: string[] = [];
  for await (const batch of distinctKeys(scan(), keys.length, keysPerPart))
    found.push(...batch.map((key) => key.toString('latin1')));
  expect(found.sort()).toEqual(keys.sort());
});
