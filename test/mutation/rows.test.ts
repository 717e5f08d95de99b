/** The mutation runners are slow, so these tests notice early when a change to the source outdates a row. */
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DURABLE_MUTATIONS } from './durable-rows.mjs';
import { chosenRows, exchanged } from './exchange.mjs';
import { FEATURE_MUTATIONS } from './feature-rows.mjs';
import { INSTRUMENTATION, TESTS } from './profile-rows.mjs';

const ROWS = [...INSTRUMENTATION, ...DURABLE_MUTATIONS, ...FEATURE_MUTATIONS];

test('the pattern of every mutation occurs exactly once in its source file', () => {
  for (const row of ROWS) expect.soft(() => exchanged(row)).not.toThrow();
});

test('every test file that a mutation names exists', () => {
  const paths = readdirSync(new URL('..', import.meta.url), { recursive: true, encoding: 'utf8' });
  const files = paths.filter((path) => path.endsWith('.test.ts')).map((path) => path.replaceAll('\\', '/'));
  expect(TESTS.filter((prefix) => !files.some((path) => path.startsWith(prefix)))).toEqual([]);
});

test.each([1, 7, ROWS.length])('%i shards contain every row once, and none is empty', (count) => {
  const shards = Array.from({ length: count }, (_, at) => chosenRows(ROWS, ['--shard', `${at + 1}/${count}`]));
  expect(shards.flat()).toEqual(ROWS);
  expect(shards).not.toContainEqual([]);
});

test.each(['0/3', '4/3', '2'])('the shard %s is rejected', (shard) => {
  expect(() => chosenRows(ROWS, ['--shard', shard])).toThrow('Invalid shard');
});
