/** Compares what the manual says of the official suites with their baselines and runners. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readList } from '../conformance/official/baseline.mjs';
import { HARNESS_CHANGES } from '../conformance/official/suite.mjs';
import { PARTS } from '../parts.mjs';

const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const list = (path) => readList(new URL(`../conformance/official/${path}.txt`, import.meta.url));
const format = (count) => count.toLocaleString('en-US');

const page = read('docs/conformance/CONFORMANCE.md');

/** The counts of a suite with a reference: the tests that both servers pass, and those that the real one passes. */
function compared(baseline) {
  const [ours, real] = [list(baseline), list(baseline.replace('passing', 'real'))];
  return [[...real.keys()].filter((name) => ours.has(name)).length, real.size].map(format);
}

const alone = (baseline) => [format(list(baseline).size), 'not recorded'];

const COUNTS = {
  'Redis 7.0, spawned': compared('passing-spawned'),
  'Redis 7.0, external': compared('passing'),
  'Redis 7.0, external on one cluster node': compared('passing-cluster'),
  'Redis 7.0, `runtest-cluster`': alone('passing-runtest-cluster'),
  'Redis 7.0, `runtest-cluster`, half of the nodes real': alone('passing-runtest-cluster-alternate'),
  'Redis 7.0, `runtest-sentinel`': alone('../sentinel/passing'),
  'Valkey 9, spawned': compared('profiles/valkey-9/passing-spawned'),
  'Valkey 9, `unit/cluster`': compared('profiles/valkey-9/passing-cluster'),
  'Valkey 9, `runtest-sentinel`': alone('profiles/valkey-9/passing-sentinel'),
  'Redis 8, spawned': compared('profiles/redis-8/passing-spawned'),
  'Redis 8, `unit/cluster`': compared('profiles/redis-8/passing-cluster'),
  'Redis 8, `runtest-cluster`': alone('profiles/redis-8/passing-runtest-cluster'),
  'Redis 8, `runtest-sentinel`': alone('profiles/redis-8/passing-sentinel'),
};

test('CONFORMANCE.md has the counts of each suite, the part that runs it, and whether a release requires it', () => {
  const rows = page.match(/^\| (Redis|Valkey) .*/gm).map((line) => line.slice(2, -2).split(' | '));
  expect(Object.fromEntries(rows.map(([suite, ours, real]) => [suite, [ours, real]]))).toEqual(COUNTS);
  const parts = PARTS.filter(({ hasUnits }) => hasUnits).map(({ name }) => `\`${name}\``);
  expect(new Set(rows.map((cells) => cells[3]))).toEqual(new Set(parts));
  const released = PARTS.filter(({ hasUnits, release }) => hasUnits && release.length > 0);
  const expected = released.map(({ name, release }) => [name, /--unit /.test(release[0]) ? 'sampled' : 'each release']);
  const marked = rows.filter((cells) => ['sampled', 'each release'].includes(cells[4]));
  expect(new Map(marked.map((cells) => [cells[3].slice(1, -1), cells[4]]))).toEqual(new Map(expected));
});

test('CONFORMANCE.md counts the tests of redis-cli and the patches', () => {
  const ofClient = [...list('real-spawned').keys()].filter((name) => name.startsWith('integration/redis-cli ::'));
  expect(page).toContain(`all ${ofClient.length} tests of \`integration/redis-cli\``);
  expect(page.replace(/\s+/g, ' ')).toContain(`That harness has ${HARNESS_CHANGES.length} patches`);
});

test('the README repeats the counts of Redis 7.0', () => {
  const stated = read('README.md').match(/It passes (\S+) of the (\S+) /);
  expect(stated.slice(1)).toEqual(COUNTS['Redis 7.0, spawned']);
});
