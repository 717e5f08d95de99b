/** Compares the manual's counts of official tests with the baselines. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readList } from '../conformance/baseline.mjs';

const page = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8').replace(/\s+/g, ' ');
const list = (path) => readList(new URL(`../conformance/${path}.txt`, import.meta.url));
const total = (counts) => counts.reduce((sum, count) => sum + count, 0).toLocaleString('en-US');

test('the README counts the tests that sextet and Redis 7.0 pass', () => {
  const [ours, real] = [list('passing-spawned'), list('real-spawned')];
  const both = [...real].map(([name, times]) => Math.min(times, ours.get(name) ?? 0));
  const stated = page('README.md').match(/It passes (\S+) of the (\S+) tests/);
  expect(stated.slice(1)).toEqual([total(both), total([...real.values()])]);
});

test.each(['valkey-9', 'redis-8'])('PROFILES.md counts the distinct test names of %s', (profile) => {
  const cells = ['external', 'spawned', 'cluster'].map((mode) => {
    const [ours, real] = ['passing', 'real'].map((kind) => list(`profiles/${profile}/${kind}-${mode}`));
    const both = [...real.keys()].filter((name) => ours.has(name));
    return [both.length, real.size].map((count) => count.toLocaleString('en-US')).join(' / ');
  });
  const row = page('docs/PROFILES.md').match(new RegExp(`distinct test names.*?\`${profile}\`([\\d,/| ]+)`))[1];
  expect(row.match(/[\d,]+ \/ [\d,]+/g)).toEqual(cells);
});
