/**
 * Baselines for the official suite: a test that has passed must keep passing, and any other test needs a reason.
 *
 *    passing*.txt   the baselines: one sorted `unit :: name` per line, with `×n` if the unit has n tests of that name
 *    real*.txt      the same for redis-server
 *    missing.txt    tests that do not pass, or not reliably
 *    skip*.txt      tests that are not run because they would break later tests
 *
 * `--update` adds names to a baseline and never removes one. A commit that removes a name says why.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';

const SEPARATOR = ' :: ';

/** Parts of test names that vary between runs, and their form in the lists. */
const VARIABLE_PARTS = [
  [/#\d to replicate from #\d$/, '#a to replicate from #b'],
  [/Set #\d as master$/, 'Set #a as master'],
  [/\(x = \d+\)$/, '(x = n)'],
  [/--- CYCLE \d+ ---$/, '--- CYCLE n ---'],
  [/kill (first|chained) replica$/, 'kill a replica'],
];
/**
 * Units that repeat their tests until a number of seconds has passed, so that a slow machine gets fewer passes. Their
 * names count once. A failure in any repetition still fails the run.
 */
const TIME_BOUNDED_UNITS = new Set(['integration/psync2', 'integration/psync2-reg']);

/** Valkey's failover unit kills random nodes and names them. Some of its tests run only if the node is a primary. */
const RANDOM_NODES = {
  unit: 'unit/cluster/failover',
  part: /(?<=^(Terminating node|Restarting node) #)\d$|(?<=#)\d(?= is now a slave$| to sync$)|\d with old epoch \d+$/,
  isOptional: /^Wait (for slave of|failover by) #/,
};

/** @returns {Map<string, number>} how often each `unit :: name` passed */
export function countNames(unit, names) {
  const counts = new Map();
  for (const name of names) {
    const key = keyOf(unit, name);
    const countsOnce =
      TIME_BOUNDED_UNITS.has(unit) || (unit === RANDOM_NODES.unit && RANDOM_NODES.isOptional.test(name));
    counts.set(key, countsOnce ? 1 : (counts.get(key) ?? 0) + 1);
  }
  return counts;
}

export function unitOf(key) {
  return key.slice(0, key.indexOf(SEPARATOR));
}

/** A missing file is an error, because an empty baseline requires nothing. Create a new one as an empty file. */
export function readList(path) {
  const counts = new Map();
  for (const line of readFileSync(path, 'utf8').split('\n')) {
    if (line === '' || line.startsWith('#')) continue;
    const [, name, times] = /^(.*?)(?: ×(\d+))?$/.exec(line);
    counts.set(name, Number(times ?? 1));
  }
  return counts;
}

export function writeList(path, counts, head) {
  const lines = [...counts].map(([name, times]) => (times === 1 ? name : `${name} ×${times}`));
  // A concurrent run that read a half-written list would write it back without the other names.
  const temp = `${path}.${process.pid}`;
  writeFileSync(temp, `${[...head.map((line) => `# ${line}`), ...lines.sort()].join('\n')}\n`);
  renameSync(temp, path);
}

/** The baseline with the new names added. */
export function grown(baseline, passing) {
  const counts = new Map(baseline);
  for (const [key, times] of passing) counts.set(key, Math.max(times, counts.get(key) ?? 0));
  return counts;
}

/**
 * Reads a list in which each group of tests follows a comment with its reason. A name that starts with `/` is a regular
 * expression, as in the `--skiptest` option of the suite.
 *
 *    # Waits forever.
 *    unit/type/list :: BLPOP: single existing list
 */
export function readReasons(path) {
  const entries = [];
  let reason = '';
  for (const line of readFileSync(path, 'utf8').split('\n')) {
    if (line.startsWith('#')) reason = `${reason} ${line.slice(1).trim()}`.trim();
    else if (line === '') reason = '';
    else {
      if (!line.includes(SEPARATOR) || reason === '')
        throw new Error(`${path}: expected \`unit :: name\` under a reason: ${line}`);
      entries.push({ unit: unitOf(line), name: nameOf(line), reason });
    }
  }
  return entries;
}

/** The reason that `entries` gives for a `unit :: name`, or undefined. */
export function reasonFor(entries, key) {
  const matches = ({ name }) =>
    name.startsWith('/') ? new RegExp(name.slice(1)).test(nameOf(key)) : name === nameOf(key);
  return entries.find((entry) => entry.unit === unitOf(key) && matches(entry))?.reason;
}

/**
 * Everything that is wrong with one run of a unit, starting with crashes, and then the failures in their order.
 *
 *    crashed     a server has logged a crash report; no list excuses that
 *    failed      the test failed, and has no reason
 *    aborted     the unit ended early; the name is the harness' message
 *    lost        the test is on the baseline and did not run
 *    not run     the test passes with redis-server, did not run here, and has no reason
 *
 * With `onlyReference`, the failure of a test that the real server does not pass either is no problem.
 */
export function findProblems({ unit, passed, failed, ending = '', crashReports = [] }, lists) {
  const { baseline, reference = new Map(), reasons = [], onlyReference = false } = lists;
  const problems = new Map();
  const add = (kind, key, details) => problems.has(key) || problems.set(key, { kind, key, ...details });
  const isExplained = (key) => reasonFor(reasons, key) !== undefined || (onlyReference && !reference.has(key));
  for (const { log, text } of crashReports) add('crashed', keyOf(unit, `crash report in ${log}`), { report: text });
  for (const { name } of failed) if (!isExplained(keyOf(unit, name))) add('failed', keyOf(unit, name));
  if (ending !== '') add('aborted', keyOf(unit, ending.split('\n')[0]));
  const counts = countNames(unit, passed);
  for (const [key, times] of baseline) if (unitOf(key) === unit && (counts.get(key) ?? 0) < times) add('lost', key);
  for (const key of reference.keys())
    if (unitOf(key) === unit && !counts.has(key) && !isExplained(key)) add('not run', key);
  return [...problems.values()];
}

/** Returns the failed test that a problem refers to, if there is one. */
export function failureOf(failed, key) {
  return failed.find(({ name }) => keyOf(unitOf(key), name) === key);
}

/** The lines that report the problems of a result of `runUnits`. */
export function describeProblems({ problems, failed }) {
  const detail = (key) => failureOf(failed, key)?.why.trim().split('\n')[0];
  const indented = (text) => text.replace(/^/gm, ' '.repeat(15));
  return problems.map(
    ({ kind, key, report }) => `failed     ${key}\n${indented(report ?? detail(key)?.slice(0, 200) ?? kind)}`,
  );
}

function nameOf(key) {
  return key.slice(key.indexOf(SEPARATOR) + SEPARATOR.length);
}

function keyOf(unit, name) {
  const parts = unit === RANDOM_NODES.unit ? [[RANDOM_NODES.part, 'n']] : VARIABLE_PARTS;
  return unit + SEPARATOR + parts.reduce((text, [part, fixed]) => text.replace(part, fixed), name.trim());
}
