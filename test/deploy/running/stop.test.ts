import { expect, test } from 'vitest';
import { ShutdownWatch } from '../../../src/deploy/running/stop.js';

// biome-ignore format: a table
test.each<[string, (second: number) => number, boolean, number | undefined]>([
  ['a save that grows for an hour',   (second) => second,                       true,  undefined],
  ['an AOF rewrite that grows',       (second) => second,                       false, undefined],
  ['a second, slower save',           (second) => (second < 5 ? 1e9 : second),  true,  undefined],
  ['a final save that hangs',         () => 100,                                true,  301],
  ['an abandoned temporary file',     () => 100,                                false, 16],
  ['a save that fails and restarts',  (second) => second % 3,                   true,  24],
])('ShutdownWatch judges %s', (_, bytesAt, isFinalSave, stuckAt) => {
  const watch = new ShutdownWatch(bytesAt(0), 0);
  const seconds = Array.from({ length: 3600 }, (_, i) => i + 1);
  expect(seconds.find((second) => watch.judge(bytesAt(second), isFinalSave, second * 1000) === 'stuck')).toBe(stuckAt);
});
