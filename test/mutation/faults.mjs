/**
 * Do the unit tests see anything? Each row puts a fault of a tired day into one file, while it is read and never in the
 * tree; then the tests that are to see it run, and one of them has to fail.
 *
 *   src/ ──vite, one text exchanged──▶ the tests of the row ──▶ who saw it, or NOT CAUGHT and exit code 1
 *
 *   node test/mutation/faults.mjs                  all rows
 *   node test/mutation/faults.mjs keyspace expire  rows whose name or file has one of these words
 *
 * First all these tests run without a fault: who fails anyway sees nothing. The table is in fault-rows.mjs.
 */
import { join } from 'node:path';
import { createVitest } from 'vitest/node';
import { chosenRows, exchanged, proveRows, ROOT } from './exchange.mjs';
import { FAULTS } from './fault-rows.mjs';

/** A fault may make a test loop for ever, and nobody can stop it from within. */
const LIMIT_MS = 5 * 60_000;

/** Who saw it: the names of tests that fail, and what went wrong beside all tests. */
const failures = [];
const troubles = [];

const reporter = {
  onTestCaseResult: (test) => void (test.result().state === 'failed' && failures.push(test.fullName)),
  onTestModuleEnd: (module) => void troubles.push(...module.errors().map(({ message }) => message)),
  onTestRunEnd: (_modules, errors) => void troubles.push(...errors.map(({ message }) => message)),
};

/** The file that is read with a fault just now. */
let present = null;

const plugin = {
  name: 'fault',
  enforce: 'pre',
  transform: (_code, id) => (id === present?.path ? { code: present.contents, map: null } : null),
};

/** As the project `unit` of vitest.config.ts has it with `--mode quick`, for which no plugin can be named from here. */
const options = {
  root: ROOT,
  config: false,
  watch: false,
  pool: 'threads',
  isolate: false,
  bail: 1,
  testTimeout: 30_000,
  include: ['test/**/*.test.ts'],
  reporters: [reporter],
};
const vitest = await createVitest('test', options, { plugins: [plugin] });

/** The first test of these files that fails; null where all pass. */
async function firstFailure(words) {
  const specifications = await vitest.globTestSpecifications(words.map((word) => join('test', word)));
  if (specifications.length === 0) throw new Error(`no tests: ${words}`);
  failures.length = troubles.length = 0;
  await vitest.runTestSpecifications(specifications);
  return failures[0] ?? (troubles.length === 0 ? null : `beside all tests: ${troubles[0]}`);
}

async function seek(row) {
  const overdue = setTimeout(() => {
    console.log(`${row[0]}: its tests do not end`);
    process.exit(1);
  }, LIMIT_MS);
  present = exchanged(row);
  vitest.invalidateFile(present.path);
  const by = await firstFailure(row[4].split(' '));
  vitest.invalidateFile(present.path);
  present = null;
  clearTimeout(overdue);
  return by === null ? { missedAs: '' } : { by };
}

const rows = chosenRows(FAULTS, process.argv.slice(2));
const anyway = rows.length === 0 ? 'no such row' : await firstFailure(rows.flatMap((row) => row[4].split(' ')));
if (anyway === null) await proveRows(rows, seek);
else {
  console.log(`fails without a fault: ${anyway}`);
  process.exitCode = 1;
}
await vitest.close();
