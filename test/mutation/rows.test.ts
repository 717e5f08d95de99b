/** The mutation runners are slow, so these tests notice early when a change to the source outdates a row. */
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ADMIN_MUTATIONS } from './admin-rows.mjs';
import { CLUSTER_MUTATIONS } from './cluster-rows.mjs';
import { COPY_MUTATIONS } from './copy-rows.mjs';
import { DURABLE_MUTATIONS } from './durable-rows.mjs';
import { chosenRows, mutatedFiles } from './exchange.mjs';
import { FEATURE_MUTATIONS } from './feature-rows.mjs';
import { INSTRUMENTATION, TESTS } from './profile-rows.mjs';
import { PROXY_MUTATIONS } from './proxy-rows.mjs';
import { SEARCH_MUTATIONS } from './search-rows.mjs';

/** The rows of `proveBySeeds`, which may have further edits after their seed. */
const SEEDED_ROWS = [...DURABLE_MUTATIONS, ...FEATURE_MUTATIONS, ...PROXY_MUTATIONS, ...SEARCH_MUTATIONS];
const ROWS = [...INSTRUMENTATION, ...CLUSTER_MUTATIONS, ...COPY_MUTATIONS, ...ADMIN_MUTATIONS, ...SEEDED_ROWS];

test('the pattern of every mutation occurs exactly once in its source file', () => {
  for (const row of ROWS)
    expect.soft(() => mutatedFiles(row, SEEDED_ROWS.includes(row) ? row.slice(5) : [])).not.toThrow();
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
