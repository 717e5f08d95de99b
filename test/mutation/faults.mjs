/**
 * Mutation test of the unit tests. Each row injects a bug into one source file as it is loaded, and at least one of the
 * row's tests must fail.
 *
 *   src/ ──vite, one string replaced──▶ the row's tests ──▶ the failing test, or NOT CAUGHT and exit code 1
 *
 *   node test/mutation/faults.mjs                  all rows
 *   node test/mutation/faults.mjs keyspace expire  rows whose name or file contains one of these words
 *   node test/mutation/faults.mjs --shard 2/30     the second of 30 slices
 *
 * The tests first run without a mutation, because a test that always fails proves nothing. A row is BROKEN if its code
 * does not load or its tests time out. The table is in fault-rows.mjs.
 */
import { chosenRows, exchanged, proveRows } from './exchange.mjs';
import { FAULTS } from './fault-rows.mjs';
import { startVitest } from './vitest.mjs';

const testsOf = (row) => row[4].split(' ');
const rows = chosenRows(FAULTS, process.argv.slice(2));
const vitest = await startVitest();

async function seek(row) {
  const { failed, errors } = await vitest.run(testsOf(row), exchanged(row));
  return errors.length > 0 ? { broken: errors[0] } : { by: failed[0], missedAs: '' };
}

const { failed, errors } = await vitest.run(rows.flatMap(testsOf));
const problems = [...failed, ...errors].map((text) => `fails without a mutation: ${text}`);
await proveRows(problems.length === 0 ? rows : [], seek, problems);
await vitest.close();
