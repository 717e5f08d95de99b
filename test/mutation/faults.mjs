/**
 * Mutation test of the unit tests. Each row injects a bug into one source file as it is loaded, and at least one of the
 * row's tests must fail.
 *
 *   src/ ──vite, one string replaced──▶ the row's tests ──▶ the failing test, or NOT CAUGHT and exit code 1
 *
 *   node test/mutation/faults.mjs                  all rows
 *   node test/mutation/faults.mjs keyspace expire  rows whose name or file contains one of these words
 *
 * The tests first run without a mutation, because a test that always fails proves nothing. The table is in
 * fault-rows.mjs.
 */
import { join } from 'node:path';
import { createVitest } from 'vitest/node';
import { chosenRows, exchanged, proveRows, ROOT } from './exchange.mjs';
import { FAULTS } from './fault-rows.mjs';

/** A mutation can cause an infinite loop, which vitest cannot interrupt. */
const LIMIT_MS = 5 * 60_000;

/** The names of the failed tests, and the errors that occurred outside any test. */
const failures = [];
const troubles = [];

const reporter = {
  onTestCaseResult: (test) => void (test.result().state === 'failed' && failures.push(test.fullName)),
  onTestModuleEnd: (module) => void troubles.push(...module.errors().map(({ message }) => message)),
  onTestRunEnd: (_modules, errors) => void troubles.push(...errors.map(({ message }) => message)),
};

/** The mutation that is currently applied. */
let present = null;

const plugin = {
  name: 'fault',
  enforce: 'pre',
  transform: (_code, id) => (id === present?.path ? { code: present.contents, map: null } : null),
};

/** Mirrors the `unit` project of vitest.config.ts, which cannot be given a plugin from here. */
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

/** Returns the first failing test of these files, or null if all pass. */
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
